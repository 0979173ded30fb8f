// Finds integers in JSON that would be rounded.
#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>

#include "fmt/core.h"
#include "store/core/json/json.h"

namespace syncline {
namespace {

// An integer with fewer digits always fits into 64 bits.
bool has_many_digits_in_a_row(std::string_view text) {
  std::size_t digits = 0;
  for (const char c : text)
    if ((digits = c >= '0' && c <= '9' ? digits + 1 : 0) == 19) return true;
  return false;
}

// JavaScript prints a large double as its shortest digits and zeros. Other languages print all its digits.
bool prints_as(double real, std::string_view integer) {
  std::array<char, 32> buffer{};
  char* const end =
      std::to_chars(buffer.data(), buffer.data() + buffer.size(), real, std::chars_format::scientific).ptr;
  std::string shortest(buffer.data(), std::find(buffer.data(), end, 'e'));
  std::erase(shortest, '.');
  return integer.substr(0, integer.find_last_not_of('0') + 1) == shortest ||
         integer == fmt::format("{:.0f}", real);
}

// The parser takes an integer of more than 64 bits for a real number. This stops at the first one that
// changes.
class RoundingFinder final : public nlohmann::json_sax<Json> {
 public:
  const std::string& found() const { return found_; }

  bool number_float(double real, const std::string& text) override {
    if (text.find_first_not_of("-0123456789") == std::string::npos && !prints_as(real, text)) found_ = text;
    return found_.empty();
  }
  bool number_unsigned(std::uint64_t) override { return true; }  // value_from() refuses large ones.
  bool number_integer(std::int64_t) override { return true; }
  bool null() override { return true; }
  bool boolean(bool) override { return true; }
  bool string(std::string&) override { return true; }
  bool binary(Json::binary_t&) override { return true; }
  bool start_object(std::size_t) override { return true; }
  bool key(std::string&) override { return true; }
  bool end_object() override { return true; }
  bool start_array(std::size_t) override { return true; }
  bool end_array() override { return true; }
  bool parse_error(std::size_t, const std::string&, const Json::exception&) override { return false; }

 private:
  std::string found_;
};

}  // namespace

Result<void> check_integers(std::string_view json) {
  RoundingFinder finder;
  if (has_many_digits_in_a_row(json)) Json::sax_parse(json, &finder);
  if (finder.found().empty()) return {};
  return failure(
      Errc::invalid_argument,
      fmt::format("{:.40} is a number of more than 64 bits, and would be rounded: write it as a string",
                  finder.found()));
}

}  // namespace syncline
