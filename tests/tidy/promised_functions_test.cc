// Pins the public functions of Engine and Session. Their headers are installed, so each is part of the API.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <set>
#include <sstream>
#include <string>

#include "tests/support/source_path.h"
#include "tests/tidy/source_text.h"

namespace syncline::tidy {
namespace {

// Returns the names of a class's public functions, once for each overload.
std::multiset<std::string> public_functions(std::string_view header, const std::string& name) {
  const std::string code = code_of(header);
  std::multiset<std::string> names;
  const std::size_t begin = code.find(" " + name + " {");
  if (begin == std::string::npos) return names;
  bool is_public = false;
  std::string word;
  int depth = 0;  // Of all kinds of brackets inside the class.
  for (std::size_t at = code.find('{', begin) + 1; depth >= 0 && at < code.size(); ++at) {
    const char next = code[at];
    if (depth == 0 && next == ':' && (word == "public" || word == "private" || word == "protected"))
      is_public = word == "public";
    if (depth == 0 && next == '(' && is_public && !word.empty()) names.insert(word);
    if (std::string_view("({[<").find(next) != std::string_view::npos) ++depth;
    if (std::string_view(")}]").find(next) != std::string_view::npos) --depth;
    if (next == '>' && code[at - 1] != '-') --depth;
    const bool continues = is_word(next) || next == '~' || (next == '=' && word == "operator");
    if (continues) {
      word += next;
    } else {
      word.clear();
    }
  }
  return names;
}

void expect_promised(const std::string& name, std::string_view header, std::string_view list) {
  std::ostringstream text;
  text << std::ifstream(source_path(header)).rdbuf();
  std::ifstream words(source_path(list));
  const std::multiset<std::string> promised{std::istream_iterator<std::string>(words), {}};
  ASSERT_FALSE(promised.empty()) << list;
  EXPECT_THAT(public_functions(text.str(), name), testing::ContainerEq(promised))
      << "Remove no public function. Add what only the library calls to " << name
      << "Internals, and what apps need to " << list;
}

TEST(PromisedFunctions, OfEngineStayAsListed) {
  expect_promised("Engine", "sync/engine.h", "tests/tidy/promised_by_engine.txt");
}

TEST(PromisedFunctions, OfSessionStayAsListed) {
  expect_promised("Session", "sync/session.h", "tests/tidy/promised_by_session.txt");
}

TEST(PromisedFunctions, AreThePublicOnesWithTheirOverloads) {
  const char* const header = R"(
class Shop {
  void hidden();
 public:
  ~Shop();
  // Like close().
  [[deprecated("no")]] std::function<void(int)> open(int hour = first()) const { return door->open(); }
  void open();
 private:
  void close();
};
void outside();
)";
  EXPECT_THAT(public_functions(header, "Shop"), testing::ElementsAre("open", "open", "~Shop"));
}

}  // namespace
}  // namespace syncline::tidy
