// Writes names and texts into SQL. Only the catalog and the options go through here; values are bound.
//
// Internal to bridges/postgres/.
#pragma once

#include <string>
#include <string_view>

namespace syncline::postgres {

inline std::string quoted_name(std::string_view name) {
  std::string sql = "\"";
  for (const char c : name) sql.append(c == '"' ? 2 : 1, c);
  return sql + '"';
}

// Takes a name that may follow a schema and a dot.
inline std::string quoted_path(std::string_view path) {
  const std::size_t dot = path.find('.');
  if (dot == std::string_view::npos) return quoted_name(path);
  return quoted_name(path.substr(0, dot)) + '.' + quoted_name(path.substr(dot + 1));
}

// Returns a text as it stands in the value of an array or an hstore.
inline std::string quoted_element(std::string_view text) {
  std::string element = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') element += '\\';
    element += c;
  }
  return element + '"';
}

// The result means the same whatever standard_conforming_strings says.
inline std::string quoted_text(std::string_view text) {
  std::string sql = text.find('\\') == std::string_view::npos ? "'" : "E'";
  for (const char c : text) sql.append(c == '\'' || c == '\\' ? 2 : 1, c);
  return sql + '\'';
}

// Collects the value of a parameter that is an array.
class ArrayValue {
 public:
  void add(std::string_view element) {
    text_.append(text_.empty() ? "{" : ",").append(quoted_element(element));
  }
  bool empty() const { return text_.empty(); }
  std::string text() const { return text_.empty() ? "{}" : text_ + '}'; }

 private:
  std::string text_;
};

// Appends an item to a list such as "a, b".
inline void append_item(std::string& list, std::string_view item, std::string_view separator = ", ") {
  if (!list.empty()) list += separator;
  list += item;
}

}  // namespace syncline::postgres
