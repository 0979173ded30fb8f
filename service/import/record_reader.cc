#include "service/import/record_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <new>
#include <utility>

#include "service/import/messages.h"

namespace syncline::service {
namespace {

// A document has up to 512 levels, and in an export it can stand inside 32 maps of three levels each.
constexpr std::size_t record_levels_max = 640;

bool is_json_space(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

// Follows strings and brackets, to find the end of a value. It leaves the rest of the grammar to the parser.
class ValueScanner {
 public:
  bool is_outside() const { return state_ == State::between && open_.empty(); }
  // Returns how many bytes the open string has at least, without its escapes.
  std::int64_t string_bytes() const { return string_bytes_; }

  // Sees the bytes at the front of `text` that are inside the value and on this line, and that are no
  // brackets. Returns their number. It is faster than see() for each.
  std::size_t see_ordinary(std::string_view text) {
    if (is_outside() || state_ == State::escaped) return 0;
    if (open_.empty()) text = text.substr(0, text.find('"'));  // The value ends with this string.
    bool is_in_string = state_ == State::in_string;
    char last = last_;
    std::int64_t string_bytes = string_bytes_;
    std::size_t size = 0;
    for (const char c : text) {
      if (static_cast<unsigned char>(c) < ' ' || c == '\\') break;
      if (!is_in_string) {
        if (c == '{' || c == '}' || c == '[' || c == ']') break;
        if (c != ' ') last = c;
        string_bytes = -1;
      }
      is_in_string = is_in_string != (c == '"');
      ++string_bytes;
      ++size;
    }
    string_bytes_ = is_in_string ? string_bytes : 0;
    state_ = is_in_string ? State::in_string : State::between;
    last_ = last;
    return size;
  }

  // Returns false if the value is broken here, so that it doesn't swallow the lines after it.
  bool see(char c) {
    if (state_ != State::between) {
      if (c != '\\' || state_ == State::escaped)
        string_bytes_ += state_ == State::escaped && c == 'u' ? -3 : 1;
      state_ = state_ == State::escaped ? State::in_string
               : c == '\\'              ? State::escaped
               : c == '"'               ? State::between
                                        : State::in_string;
      if (state_ == State::between) string_bytes_ = 0;
      return static_cast<unsigned char>(c) >= ' ';
    }
    if (is_json_space(c)) return true;
    const char before = std::exchange(last_, c);
    if (c == '"') state_ = State::in_string;
    if (c == '{' || c == '[') {
      const bool may_begin =
          open_.empty() || before == ':' || (open_.back() == ']' && (before == '[' || before == ','));
      open_ += c == '{' ? '}' : ']';
      return may_begin && open_.size() <= record_levels_max;
    }
    if (c != '}' && c != ']') return c != '\0';
    if (open_.empty() || open_.back() != c) return false;
    open_.pop_back();
    return true;
  }

 private:
  enum class State { between, in_string, escaped };

  State state_ = State::between;
  std::int64_t string_bytes_ = 0;
  std::string open_;  // The brackets that must still close.
  char last_ = '\0';  // The last character outside of strings that isn't white space.
};

// Returns the number behind `word` in a message of the parser, or 1.
std::size_t number_after(std::string_view word, std::string_view detail) {
  std::size_t number = 1;
  if (const std::size_t at = detail.find(word); at != std::string_view::npos)
    std::from_chars(detail.data() + at + word.size(), detail.data() + detail.size(), number);
  return number;
}

// The parser counts lines from the record's beginning. Returns its message with the line of the whole input,
// and with the text around the mistake, because one line may have all records.
std::string explained(std::string_view detail, std::string_view record, std::size_t first_line) {
  constexpr std::size_t around = 20;
  if (!detail.starts_with("line ")) return fmt::format("line {}: {}", first_line, detail);
  const std::size_t line = number_after("line ", detail);
  const std::size_t column = number_after("column ", detail);
  for (std::size_t i = 1; i < line; ++i) record.remove_prefix(record.find('\n') + 1);
  record = record.substr(0, record.find('\n'));
  record.remove_prefix(std::min(record.size(), std::max(column, around) - around));
  const std::string what =
      line == 1 ? "this isn't JSON"
                : fmt::format("this record isn't JSON, as line {} shows", first_line + line - 1);
  detail.remove_prefix(detail.find(": ") + 2);
  if (constexpr std::string_view repeated = "invalid JSON, "; detail.starts_with(repeated))
    detail.remove_prefix(repeated.size());
  return fmt::format("line {}: {}: {}, near {}", first_line, what, detail,
                     cited(record.substr(0, 2 * around)));
}

// Returns how many members the objects in valid JSON have.
std::size_t count_members(std::string_view json) {
  std::size_t count = 0;
  bool is_in_string = false;
  for (std::size_t at = 0; at < json.size(); at += json[at] == '\\' ? 2U : 1U) {
    if (json[at] == '"') is_in_string = !is_in_string;
    if (json[at] == ':' && !is_in_string) ++count;
  }
  return count;
}

}  // namespace

bool RecordReader::has_bytes(std::size_t count) {
  while (text_.size() - at_ < count && !has_ended_) {
    const std::string_view bytes = source_();
    has_ended_ = bytes.empty();
    text_.erase(0, std::exchange(at_, 0));
    text_ += bytes;
  }
  return text_.size() - at_ >= count;
}

char RecordReader::take() {
  const char c = text_[at_++];
  const bool has_ended_line = std::exchange(follows_return_, c == '\r');
  if ((c == '\r' || c == '\n') && !has_ended_line) ++line_;
  return c;
}

// Files that were joined have a byte order mark at each beginning. The `copy` of Windows appends Ctrl-Z.
std::optional<char> RecordReader::peek_token() {
  constexpr std::string_view mark = "\xef\xbb\xbf";
  while (has_bytes(1)) {
    const char c = text_[at_];
    if (is_json_space(c) || c == '\x1a') {
      take();
    } else if (c == mark.front() && has_bytes(mark.size()) && text_.compare(at_, mark.size(), mark) == 0) {
      at_ += mark.size();
    } else {
      return c;
    }
  }
  return std::nullopt;
}

std::string RecordReader::peek_opening() {
  constexpr std::size_t spaces_max = 65'536;
  const std::optional<char> token = peek_token();
  if (!token) return {};
  constexpr std::string_view hole = "null";
  bool has_hole = false;
  for (std::size_t ahead = 1; token == '[' && ahead < spaces_max && has_bytes(ahead + 1); ++ahead) {
    const char c = text_[at_ + ahead];
    if (c == hole.front() && has_bytes(ahead + hole.size()) &&
        text_.compare(at_ + ahead, hole.size(), hole) == 0) {
      ahead += hole.size() - 1;
      has_hole = true;
    } else if (!is_json_space(c) && !(has_hole && c == ',')) {
      return {'[', has_hole && c != '{' ? hole.front() : c};
    }
  }
  return {*token};
}

void RecordReader::refuse(std::string_view why) const { throw wrong_line(line_, why, Errc::malformed); }

// Takes all before the value of an object's next member. At the object's end, takes that and returns nothing.
std::optional<std::string> RecordReader::take_name(bool is_first) {
  const auto take_token = [this](char wanted) {
    if (!peek_token()) refuse("this isn't JSON: the input ends before its closing }");
    if (take() != wanted) refuse(fmt::format("this isn't JSON: expected '{}'", wanted));
  };
  if (is_first) take_token('{');
  if (peek_token() == '}') {
    take();
    return std::nullopt;
  }
  if (!is_first) take_token(',');
  const auto name = document::JsonTree::parse(peek_token() == '"' ? take_value(false) : "");
  if (!name) refuse("this isn't JSON: expected the name of a member");
  take_token(':');
  peek_token();
  return name->root().string();
}

bool RecordReader::add_members(const std::vector<std::string>& steps, std::vector<Member>& members) {
  constexpr std::size_t members_max = 1'000;
  for (auto name = take_name(true); name; name = take_name(false)) {
    if (members.size() == members_max) return false;
    Member member{steps, peek_opening()};
    member.steps.push_back(*name);
    members.push_back(member);
    if (!steps.empty() || member.opening != "{") {
      take_value(false, false);
    } else if (!add_members(member.steps, members)) {
      return false;
    }
  }
  return true;
}

std::optional<std::vector<RecordReader::Member>> RecordReader::outline() {
  try {
    if (std::vector<Member> members; add_members({}, members)) return members;
  } catch (const Refusal& refusal) {
    if (std::string_view(refusal.error) != name(Errc::malformed)) throw;
  }
  return std::nullopt;
}

// Takes all before an array's next element. At the array's end, takes that and returns false.
bool RecordReader::reach_element(bool is_first) {
  if (is_first) take();
  if (!peek_token()) refuse("this isn't JSON: the input ends before its closing ]");
  if (peek_token() == ']') {
    take();
    return false;
  }
  if (!is_first && take() != ',') refuse("this isn't JSON: expected ',' or ']'");
  peek_token();
  return true;
}

void RecordReader::enter_member(const std::string& step) {
  auto name = peek_token() == '{' ? take_name(true) : std::nullopt;
  for (; name && *name != step; name = take_name(false)) take_value(false, false);
  if (!name) refuse(fmt::format("there is no member {}: check --records", cited(step)));
}

void RecordReader::enter_element(const std::string& step) {
  std::size_t count = 0;
  for (; reach_element(count == 0); ++count) {
    if (std::to_string(count) == step) return;
    take_value(false, false);
  }
  refuse(fmt::format("there is no element {} in this array of {}, which counts from 0: check --records",
                     cited(step), count));
}

void RecordReader::enter_wrapper() {
  entered_arrays_.clear();
  for (const std::string& step : *wrapper_) {
    entered_arrays_.push_back(peek_token() == '[');
    entered_arrays_.back() ? enter_element(step) : enter_member(step);
  }
  if (peek_token() != '[' && peek_token() != '{') refuse("--records must lead to an array or an object");
  input_ = peek_token() == '{' ? Input::members : Input::records;
}

void RecordReader::leave_wrapper() {
  for (std::size_t level = wrapper_->size(); level-- > 0;) {
    if (entered_arrays_[level]) {
      while (reach_element(false)) take_value(false, false);
      continue;
    }
    while (const auto name = take_name(false)) {
      if (*name == (*wrapper_)[level])
        refuse(fmt::format("the member {} occurs twice: merge the two into one", cited(*name)));
      take_value(false, false);
    }
  }
}

// Takes the brackets and commas before the next record. Returns false at the end.
bool RecordReader::find_record() {
  for (;;) {
    if (wrapper_ && state_ == State::outside) {
      if (!peek_token()) return false;
      enter_wrapper();
    }
    const bool has_members = input_ == Input::members;
    const char closing = has_members ? '}' : ']';
    const std::optional<char> token = peek_token();
    if (state_ == State::closed) {
      if (token) refuse("more JSON follows the export. For JSON Lines, name the key with --key-member");
      return false;
    }
    if (state_ == State::outside) {
      if (has_members && token != '{') refuse("this isn't JSON of an export, which is an object");
      if (!has_members && token != '[') return token.has_value();
      state_ = State::opened;
      position_ = 0;
    } else if (!token) {
      refuse(fmt::format("this isn't JSON: the input ends before its closing {}", closing));
    } else if (token == closing) {
      state_ = has_members && !wrapper_ ? State::closed : State::outside;
    } else if (std::exchange(state_, State::inside) == State::opened) {
      return true;
    } else {
      if (token != ',')
        refuse(fmt::format("this isn't JSON: a comma or {} must follow each record", closing));
      take();
      if (peek_token() == closing) refuse("this isn't JSON: no record follows the last comma");
      return true;
    }
    take();
    if (wrapper_ && state_ == State::outside) leave_wrapper();
  }
}

// Returns the text with "\n" at the ends of lines. Without `keeps_text`, only skips the value.
std::string RecordReader::take_value(bool is_member, bool keeps_text) {
  const std::size_t first_line = line_;
  std::string record = is_member ? "{" : "";
  for (ValueScanner scanner; has_bytes(1);) {
    if (keeps_text && scanner.string_bytes() > limits_.string_bytes_max)
      throw wrong_line(line_, "a string may have 16 MiB: split it, or attach it as a file", Errc::too_large);
    const std::size_t room = limits_.record_bytes_max - std::min(record.size(), limits_.record_bytes_max);
    if (const std::size_t size = scanner.see_ordinary(std::string_view(text_).substr(at_, room)); size > 0) {
      if (keeps_text) record.append(text_, at_, size);
      at_ += size;
      follows_return_ = false;
      continue;
    }
    const char c = text_[at_];
    const bool separates = c == ',' || c == ']' || c == '}' || (!is_member && is_json_space(c));
    if (scanner.is_outside() && separates && !record.empty()) break;
    if (record.size() >= limits_.record_bytes_max)
      throw Refusal(Errc::too_large, fmt::format("line {}: a record may have {} bytes: split it", first_line,
                                                 limits_.record_bytes_max));
    const std::size_t line = line_;
    take();
    if (c != '\r' && c != '\n') record += c;
    if (line_ != line) record += '\n';
    if (!keeps_text) record.resize(1);
    if (!scanner.see(c)) {
      if (!keeps_text) refuse("this isn't JSON: check its brackets and quotes");
      return record;
    }
    if (!is_member && scanner.is_outside() && (c == '}' || c == ']' || c == '"')) break;
  }
  return is_member ? std::move(record) + "}" : std::move(record);
}

RecordReader::Record RecordReader::parse_record() {
  const std::size_t line = line_;
  const std::string text = take_value(input_ == Input::members);
  auto tree = document::JsonTree::parse(text, {record_levels_max, limits_.values_max});
  if (!tree)
    throw Refusal(tree.error().code == Errc::too_large ? Errc::too_large : Errc::malformed,
                  explained(tree.error().detail, text, line));
  if (input_ == Input::members && tree->root().children().empty())
    refuse("this isn't JSON: a member is missing");
  const std::string_view kept = tree->root().text();
  const bool repeats_name = kept.size() != text.size() && count_members(kept) != count_members(text);
  const bool is_element = input_ == Input::records && state_ == State::inside;
  return {*std::move(tree), line, input_ == Input::members, repeats_name,
          is_element ? std::optional(position_++) : std::nullopt};
}

std::optional<RecordReader::Record> RecordReader::next() {
  if (!find_record()) return std::nullopt;
  const std::size_t line = line_;
  try {
    return parse_record();
  } catch (const std::bad_alloc&) {
    throw wrong_line(line, "this record needs more memory than the command may take: split it",
                     Errc::too_large);
  }
}

}  // namespace syncline::service
