#include "service/queries/text_matches.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

namespace syncline::service {
namespace {

struct SqlToken {
  std::string gap;  // The spaces and comments before it.
  std::string text;
};

bool is_sql_letter(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return absl::ascii_isalnum(byte) || c == '_' || c == '$' || byte >= 0x80;
}

bool is_sql_parameter(std::string_view token) { return token.find_first_of("?:@$") == 0; }

// A doubled quote ends one token and begins the next, which does no harm here.
std::size_t size_of_sql_token(std::string_view rest) {
  const auto through = [rest](std::string_view end, std::size_t from) {
    return std::min(rest.find(end, from), rest.size() - end.size()) + end.size();
  };
  if (rest.starts_with("--")) return through("\n", 2);
  if (rest.starts_with("/*")) return through("*/", 2);
  if (rest.starts_with('[')) return through("]", 1);
  if (rest.find_first_of("'\"`") == 0) return through(rest.substr(0, 1), 1);
  for (const std::string_view pair : {"==", "!=", "<>", "<=", ">="})
    if (rest.starts_with(pair)) return pair.size();
  if (!is_sql_letter(rest[0]) && !is_sql_parameter(rest.substr(0, 1))) return 1;
  return static_cast<std::size_t>(std::find_if_not(rest.begin() + 1, rest.end(), is_sql_letter) -
                                  rest.begin());
}

// The first and the last token are empty.
std::vector<SqlToken> sql_tokens(std::string_view sql) {
  std::vector<SqlToken> tokens(2);
  while (!sql.empty()) {
    const std::string_view part = sql.substr(0, size_of_sql_token(sql));
    sql.remove_prefix(part.size());
    if (absl::ascii_isspace(static_cast<unsigned char>(part[0])) || part.starts_with("--") ||
        part.starts_with("/*")) {
      tokens.back().gap += part;
    } else {
      tokens.back().text = part;
      tokens.emplace_back();
    }
  }
  return tokens;
}

// Numbers the parameters as SQLite does, and finds their texts.
class ParameterTexts {
 public:
  ParameterTexts(const Query& query, const Json& texts) : query_(query), texts_(texts) {}

  // Returns the parameter's text as a literal of SQL. Call it for each parameter, in their order.
  std::optional<std::string> take(const std::string& token) {
    const Json* const text = texts_.is_array() ? by_position(token) : by_name(token);
    if (text == nullptr || !text->is_string()) return std::nullopt;
    return "'" + absl::StrReplaceAll(text->get<std::string>(), {{"'", "''"}}) + "'";
  }

 private:
  const Json* by_name(const std::string& token) const {
    for (const std::string& name : {token.substr(1), token})
      if (const auto found = texts_.find(name); found != texts_.end()) return &*found;
    return nullptr;
  }
  const Json* by_position(const std::string& token) {
    std::size_t number = last_ + 1;
    if (token[0] != '?') {
      number = numbers_.try_emplace(token, number).first->second;
    } else if (token.size() > 1 && !absl::SimpleAtoi(token.substr(1), &number)) {
      return nullptr;
    }
    last_ = std::max(last_, number);
    if (query_.keyspace && token.substr(1) == "keyspace") keyspace_ = number;  // It takes no value.
    if (number == keyspace_) return nullptr;
    const std::size_t place = number - (keyspace_ != 0 && keyspace_ < number ? 2 : 1);
    return place < texts_.size() ? &texts_[place] : nullptr;
  }

  const Query& query_;
  const Json& texts_;
  std::map<std::string, std::size_t> numbers_;
  std::size_t last_ = 0;
  std::size_t keyspace_ = 0;
};

// Returns whether this token makes the parameter before it a part of a longer operand.
bool continues_operand(const std::string& next) {
  return (next.find_first_of("|-*/%+<>&") == 0 && next != "<>") || absl::EqualsIgnoreCase(next, "collate");
}

}  // namespace

std::string with_text_matches(std::string_view sql, const Query& query, const Json& texts) {
  std::vector<SqlToken> tokens = sql_tokens(sql);
  ParameterTexts parameters(query, texts);
  std::vector<bool> lists{false};  // Whether each open bracket follows IN.
  for (std::size_t at = 1; at + 1 < tokens.size(); ++at) {
    std::string& before = tokens[at - 1].text;
    std::string& token = tokens[at].text;
    const std::string& next = tokens[at + 1].text;
    if (token == "(")
      lists.push_back(absl::EqualsIgnoreCase(before, "in") && !absl::EqualsIgnoreCase(next, "select") &&
                      !absl::EqualsIgnoreCase(next, "with"));
    if (token == ")" && lists.size() > 1) lists.pop_back();
    const std::optional<std::string> text = is_sql_parameter(token) ? parameters.take(token) : std::nullopt;
    if (!text || continues_operand(next)) continue;
    if (before == "=" || before == "==" || before == "!=" || before == "<>") {
      before = before[0] == '=' ? " IN " : " NOT IN ";
      token.insert(0, "(").append(", ").append(*text).append(")");
    } else if (lists.back() && (before == "(" || before == ",") && (next == "," || next == ")")) {
      token += ", " + *text;
    }
  }
  std::string result;
  for (const SqlToken& each : tokens) result.append(each.gap).append(each.text);
  return result;
}

}  // namespace syncline::service
