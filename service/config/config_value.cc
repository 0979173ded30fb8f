// The only source that includes toml++.
#include "service/config/config_value.h"

#include <fmt/core.h>
#include <toml++/toml.h>

#include <algorithm>
#include <utility>

#include "net/text/saved_text.h"

namespace syncline::service {
namespace {

tl::unexpected<Error> wrong_line(std::size_t line, std::string_view why) {
  return failure(Errc::invalid_argument, fmt::format("line {}: {}", line, why));
}

tl::unexpected<Error> wrong_byte(std::string_view text, std::size_t at, std::string_view why) {
  const std::string_view before = text.substr(0, at);
  return wrong_line(1 + static_cast<std::size_t>(std::count(before.begin(), before.end(), '\n')), why);
}

// Returns the place behind the string that begins at `at`.
std::size_t behind_toml_string(std::string_view text, std::size_t at) {
  const char quote = text[at];
  const std::string three(3, quote);
  const bool has_lines = text.substr(at).starts_with(three);
  for (at += has_lines ? 3 : 1; at < text.size(); ++at) {
    if (quote == '"' && text[at] == '\\') {
      ++at;
    } else if (has_lines && text.substr(at).starts_with(three)) {
      return std::min(text.find_first_not_of(quote, at), at + 5);  // Its content may end with two quotes.
    } else if (!has_lines && (text[at] == quote || text[at] == '\n')) {
      return at + 1;
    }
  }
  return at;
}

// Looks at what stands outside of strings and comments. toml++ recurses for each part of a key, without a
// limit. It also has no defined behaviour for some letters beyond ASCII there.
Result<void> check_toml_outline(std::string_view text) {
  std::size_t brackets = 0;
  std::size_t dots = 0;
  for (std::size_t at = 0; at < text.size();) {
    const char next = text[at];
    if (static_cast<unsigned char>(next) >= 0x80) {
      const std::string_view rest = text.substr(at);
      if (blank_size(rest) > 0) return wrong_byte(text, at, "here is an invisible character: type a space");
      return wrong_byte(text, at,
                        fmt::format("{} may only stand between straight quotes, like \"text\"",
                                    rest.substr(0, character_size(rest))));
    }
    if (next == '[' || next == '{') ++brackets;
    if ((next == ']' || next == '}') && brackets > 0) --brackets;
    if (next == '.') ++dots;
    if (next == '=' || next == ',' || next == '\n') dots = 0;
    if (brackets > config_depth_max || dots >= config_depth_max)
      return wrong_byte(text, at, fmt::format("this is nested more than {} deep", config_depth_max));
    at = next == '#'                   ? text.find('\n', at)
         : next == '"' || next == '\'' ? behind_toml_string(text, at)
                                       : at + 1;
  }
  return {};
}

ConfigValue plain_value_of(const toml::node& node) {
  using Kind = ConfigValue::Kind;
  ConfigValue value{.line = node.source().begin.line};
  if (const auto* const table = node.as_table()) {
    for (const auto& [key, member] : *table) {
      ConfigValue& child = value.children.emplace_back(plain_value_of(member));
      child.key = key.str();
      child.line = key.source().begin.line;
    }
    std::stable_sort(value.children.begin(), value.children.end(),
                     [](const ConfigValue& a, const ConfigValue& b) { return a.line < b.line; });
  } else if (const auto* const list = node.as_array()) {
    value.kind = Kind::list;
    for (const toml::node& item : *list) value.children.push_back(plain_value_of(item));
  } else if (const auto* const text = node.as_string()) {
    value.kind = Kind::text;
    value.text = text->get();
  } else if (const auto* const integer = node.as_integer()) {
    value.kind = Kind::integer;
    value.integer = integer->get();
  } else if (const auto* const flag = node.as_boolean()) {
    value.kind = Kind::flag;
    value.integer = flag->get() ? 1 : 0;
  } else {
    value.kind = node.is_floating_point() ? Kind::fraction : Kind::time;
  }
  return value;
}

// The words of toml++ describe its parser. The usual causes are missing quotes, and paths of Windows.
std::string toml_error_text(std::string_view description) {
  const auto says = [&](std::string_view words) { return description.find(words) != std::string_view::npos; };
  std::string text = fmt::format("this isn't TOML ({})", description);
  if (says("escape sequence") || says("unicode scalar"))
    return text + ": write a backslash twice, or use single quotes";
  if (says("redefine")) return text + ": keep only one of the two";
  if (says("parsing string") || says("table header")) return text;
  return text + R"(: a line looks like name = "text", with the quotes)";
}

}  // namespace

Result<ConfigValue> parse_toml(std::string_view bytes) {
  const Result<std::string> text = decode_saved_json(bytes);
  if (!text) return tl::unexpected(text.error());
  if (const auto good = check_toml_outline(*text); !good) return tl::unexpected(good.error());
  try {
    return plain_value_of(toml::parse(*text + "\n"));
  } catch (const toml::parse_error& error) {
    return wrong_line(error.source().begin.line, toml_error_text(error.description()));
  }
}

}  // namespace syncline::service
