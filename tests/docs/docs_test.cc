// Compares the documentation with the code. Its programs must be parts of sources that are compiled, its
// links must lead somewhere, and the tests that it names must exist.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdio.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tests/docs/document.h"
#include "tests/support/source_path.h"

namespace syncline::docs {
namespace {

using ::testing::ContainerEq;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::filesystem::path root() { return source_root(); }

std::string read(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

// Returns the files that may name pages. Programs of earlier releases stay as they were written.
std::vector<std::filesystem::path> files_beside_the_docs() {
  std::vector<std::filesystem::path> files = {"CMakeLists.txt", "CMakePresets.json", "Makefile"};
  for (const char* folder :
       {".ci", "bench", "bindings", "bridges", "calls", "cmake", "crdt", "demos", "net", "packaging", "query",
        "service", "sim", "store", "sync", "tests", "tools", "wire"}) {
    for (std::filesystem::recursive_directory_iterator walk(root() / folder), end; walk != end; ++walk) {
      const std::filesystem::directory_entry& entry = *walk;
      if (entry.path().filename() == "node_modules") walk.disable_recursion_pending();
      const auto path = entry.path().lexically_relative(root());
      const bool exempt = path.generic_string().starts_with("tests/releases/") || path.extension() == ".pyc";
      if (entry.is_regular_file() && !exempt) files.push_back(path);
    }
  }
  return files;
}

// Returns all pages by their path from the root, also those beside the code.
std::map<std::string, std::string> pages() {
  std::map<std::string, std::string> pages;
  for (const char* name : {"README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md"})
    pages[name] = read(root() / name);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root() / "docs")) {
    if (entry.path().extension() != ".md") continue;
    pages[entry.path().lexically_relative(root()).generic_string()] = read(entry.path());
  }
  for (const auto& file : files_beside_the_docs())
    if (file.extension() == ".md") pages[file.generic_string()] = read(root() / file);
  return pages;
}

// Returns the sources in these folders. Each source is named in its folder's CMakeLists.txt, so it is
// compiled.
std::vector<std::string> sources(const std::vector<std::string>& folders) {
  std::vector<std::string> texts;
  for (const std::string& folder : folders) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root() / folder)) {
      const auto extension = entry.path().extension();
      if (entry.is_regular_file() && (extension == ".c" || extension == ".cc" || extension == ".h"))
        texts.push_back(read(entry.path()));
    }
  }
  return texts;
}

std::string place(const std::string& page, std::size_t line) { return page + ":" + std::to_string(line); }

TEST(Docs, EveryProgramIsPartOfACompiledSource) {
  const auto texts =
      sources({"crdt", "wire", "sync", "store", "net", "bridges", "bindings", "demos", "tests", "bench"});
  // tests/consumer/manual_test.py compiles and runs these pages themselves, and those of the types.
  const std::set<std::string> run = {"docs/apps/delivery.md", "docs/apps/presence.md", "docs/guide.md",
                                     "docs/tutorials/cpp.md"};
  std::size_t programs = 0;
  for (const auto& [page, text] : pages()) {
    if (run.contains(page) || page.starts_with("docs/types/")) continue;
    for (const Block& block : blocks_of(text)) {
      if (block.language != "c" && block.language != "cpp") continue;
      ++programs;
      const bool compiled = std::any_of(
          texts.begin(), texts.end(),
          [&block = block](const std::string& source) { return contains_lines(source, block.text); });
      EXPECT_TRUE(compiled) << place(page, block.line) << ": no source has these lines\n" << block.text;
    }
  }
  EXPECT_GT(programs, 0U);
}

TEST(Docs, EveryBlockHasAKnownLanguage) {
  for (const auto& [page, text] : pages()) {
    for (const Block& block : blocks_of(text)) {
      EXPECT_THAT((std::set<std::string>{"",     "c",   "cpp",   "sh",   "cmake",  "text", "json", "js",
                                         "ts",   "tsx", "nginx", "toml", "python", "html", "sql",  "kotlin",
                                         "java", "xml", "css",   "yaml", "go",     "rust"}),
                  Contains(block.language))
          << place(page, block.line);
    }
  }
}

TEST(Docs, EveryLinkLeadsSomewhere) {
  const auto all = pages();
  for (const auto& [page, text] : all) {
    for (const Link& link : links_of(text)) {
      if (link.target.starts_with("https://")) continue;
      const auto hash = std::min(link.target.find('#'), link.target.size());
      const std::string path = link.target.substr(0, hash);
      const auto folder = std::filesystem::path(page).parent_path();
      const std::string target = path.empty() ? page : (folder / path).lexically_normal().generic_string();
      EXPECT_TRUE(std::filesystem::exists(root() / target)) << place(page, link.line) << ": " << link.target;
      if (hash == link.target.size() || !all.contains(target)) continue;
      EXPECT_THAT(anchors_of(all.at(target)), Contains(link.target.substr(hash + 1)))
          << place(page, link.line) << ": " << link.target;
    }
  }
}

TEST(Docs, EveryPageThatASourceNamesExists) {
  constexpr const char* in_paths = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-/";
  std::size_t named = 0;
  for (const auto& file : files_beside_the_docs()) {
    const std::string text = read(root() / file);
    for (auto end = text.find(".md"); end != std::string::npos; end = text.find(".md", end + 1)) {
      const auto at = text.find_last_not_of(in_paths, end - 1) + 1;
      const std::string page = text.substr(at, end - at) + ".md";
      const auto slash = page.find('/');
      const bool is_link = file.extension() == ".md" && std::string_view(text).substr(0, at).ends_with("](");
      // A path from the root begins with one of its folders. A page's links begin at its own folder.
      if (slash == 0 || slash == std::string::npos || page.starts_with("build/") ||
          !std::filesystem::exists(root() / page.substr(0, slash)) || is_link)
        continue;
      ++named;
      EXPECT_TRUE(std::filesystem::exists(root() / page)) << file << " names " << page;
    }
  }
  EXPECT_GT(named, 0U);
}

// Returns the output of `ctest -N`.
std::string list_of_tests() {
  std::string out;
  FILE* const pipe = ::popen(SYNCLINE_CTEST " -N", "r");
  if (pipe == nullptr) return out;
  char buffer[4096];
  for (std::size_t size; (size = ::fread(buffer, 1, sizeof(buffer), pipe)) > 0;) out.append(buffer, size);
  ::pclose(pipe);
  return out;
}

TEST(Docs, EveryTestToRunExists) {
  const std::string tests = list_of_tests() + "\n";
  std::size_t named = 0;
  for (const auto& [page, text] : pages()) {
    for (const std::string& name : ctest_names_of(text)) {
      ++named;
      EXPECT_NE(tests.find(": " + name + "\n"), std::string::npos) << page << ": " << name;
    }
  }
  EXPECT_GT(named, 0U);
}

TEST(Docs, EveryNamedCaseExists) {
  const auto texts = sources({"tests"});
  std::size_t named = 0;
  for (const auto& [page, text] : pages()) {
    for (const std::string& name : cases_of(text)) {
      ++named;
      const auto dot = name.find('.');
      const std::string declared = "(" + name.substr(0, dot) + ", " + name.substr(dot + 1) + ")";
      const bool exists = std::any_of(texts.begin(), texts.end(), [&](const std::string& source) {
        return source.find("TEST" + declared) != std::string::npos ||
               source.find("TEST_F" + declared) != std::string::npos ||
               source.find("TEST_P" + declared) != std::string::npos;
      });
      EXPECT_TRUE(exists) << page << ": " << name;
    }
  }
  EXPECT_GT(named, 0U);
}

TEST(Docs, RequirementsAreListedAndTested) {
  const auto listed = requirements_of(read(root() / "tests/requirements.md"));
  ASSERT_FALSE(listed.empty());
  std::set<std::string> tested;
  for (const std::string& text : sources({"tests"})) tested.merge(requirements_of(text));
  EXPECT_THAT(tested, ContainerEq(listed));
  for (const std::string& text : sources({"crdt", "wire", "sync", "store", "net", "sim", "query", "service"}))
    for (const std::string& id : requirements_of(text)) EXPECT_THAT(listed, Contains(id));
}

// The functions that the checks above use must find what is there, and nothing else.

constexpr const char* sample =
    "# A `page`, of sorts\n"
    "See [here](other.md#part), run `ctest --preset release -R 'some_test|other_test'`.\n"
    "```cpp\n"
    "if (a) {\n"
    "  b();  // [no](link.md)\n"
    "}\n"
    "```\n"
    "It is `Suite.CaseOne` that shows it, not `file.md`.\n";

TEST(Document, PartsAreFound) {
  ASSERT_EQ(blocks_of(sample).size(), 1U);
  EXPECT_EQ(blocks_of(sample)[0].language, "cpp");
  EXPECT_EQ(blocks_of(sample)[0].line, 3U);
  EXPECT_EQ(blocks_of(sample)[0].text, "if (a) {\n  b();  // [no](link.md)\n}\n");
  ASSERT_EQ(links_of(sample).size(), 1U);
  EXPECT_EQ(links_of(sample)[0].target, "other.md#part");
  EXPECT_THAT(anchors_of(sample), ElementsAre("a-page-of-sorts"));
  EXPECT_THAT(ctest_names_of(sample), ElementsAre("some_test", "other_test"));
  EXPECT_THAT(cases_of(sample), ElementsAre("Suite.CaseOne"));
  EXPECT_THAT(blocks_of("no block"), IsEmpty());
}

TEST(Document, RequirementsAreFoundInBothSpellings) {
  // The ids get their R only here, so that this file cites none.
  const std::string r = "R";
  EXPECT_THAT(requirements_of("Name_" + r + "_A_1_" + r + "_BC_23 (" + r + "-D-4)"),
              ElementsAre(r + "-A-1", r + "-BC-23", r + "-D-4"));
  EXPECT_THAT(requirements_of("ERROR_CODE_1 R_OK R__1 R_A-1 R_A_ R"), IsEmpty());
}

TEST(Document, LinesAreFoundWhateverTheirIndentation) {
  const char* source = "int main() {\n  if (a) {\n    b();\n  }\n\n  c();\n}\n";
  EXPECT_TRUE(contains_lines(source, "if (a) {\n  b();\n}\n\nc();\n"));
  EXPECT_TRUE(contains_lines(source, "  c();\n"));
}

TEST(Document, LinesThatDifferAreNotFound) {
  const char* source = "int main() {\n  if (a) {\n    b();\n  }\n  c();\n}\n";
  EXPECT_FALSE(contains_lines(source, "if (a) {\n  c();\n}\n"));     // A different line.
  EXPECT_FALSE(contains_lines(source, "if (a) {\nb();\n}\n"));       // Different indentation.
  EXPECT_FALSE(contains_lines(source, "if (a) {\n    b();\nc();"));  // A line is missing.
  EXPECT_FALSE(contains_lines(source, "// b();\n"));
  EXPECT_FALSE(contains_lines(source, ""));
}

}  // namespace
}  // namespace syncline::docs
