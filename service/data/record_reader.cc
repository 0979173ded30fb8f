#include "service/data/record_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "service/data/key_form.h"
#include "service/data/refusal.h"

namespace syncline::service {
namespace {

// A document has up to 512 levels, and in an export it can stand inside 32 maps of three levels each.
constexpr std::size_t record_levels_max = 640;

bool is_json_space(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

// Follows strings and brackets, to find the end of a value. It leaves the rest of the grammar to the parser.
class ValueScanner {
 public:
  bool is_outside() const { return state_ == State::between && open_.empty(); }

  // Returns false if the value is broken here, so that it doesn't swallow the lines after it.
  bool see(char c) {
    if (state_ != State::between) {
      state_ = state_ == State::escaped ? State::in_string
               : c == '\\'              ? State::escaped
               : c == '"'               ? State::between
                                        : State::in_string;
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
                     json_text(record.substr(0, 2 * around)));
}

}  // namespace

bool RecordReader::has_bytes(std::size_t count) {
  while (text_.size() - at_ < count && !has_ended_) {
    const std::string_view bytes = source_();
    has_ended_ = bytes.empty();
    text_.erase(0, std::exchange(at_, 0));
    text_ += has_ended_ ? decoder_.finish() : decoder_.add(bytes);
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

void RecordReader::refuse(std::string_view why) const {
  throw Refusal(Errc::malformed, fmt::format("line {}: {}", line_, why));
}

// Takes the brackets and commas before the next record. Returns false at the end.
bool RecordReader::find_record() {
  const bool has_members = input_ == Input::members;
  const char closing = has_members ? '}' : ']';
  for (;;) {
    const std::optional<char> token = peek_token();
    if (state_ == State::closed) {
      if (token && *token != '\0')
        refuse("more JSON follows the export. For JSON Lines, name the key with --key-member");
      return false;
    }
    if (state_ == State::outside) {
      if (has_members && token != '{') refuse("this isn't JSON of an export, which is an object");
      if (!has_members && token != '[') return token.has_value();
      state_ = State::opened;
    } else if (!token) {
      refuse(fmt::format("this isn't JSON: the input ends before its closing {}", closing));
    } else if (token == closing) {
      state_ = has_members ? State::closed : State::outside;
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
  }
}

// Returns the text with "\n" at the ends of lines.
std::string RecordReader::take_record() {
  const bool is_member = input_ == Input::members;
  const std::size_t first_line = line_;
  std::string record = is_member ? "{" : "";
  for (ValueScanner scanner; has_bytes(1);) {
    const char c = text_[at_];
    const bool separates = c == ',' || c == ']' || c == '}' || (!is_member && is_json_space(c));
    if (scanner.is_outside() && separates && !record.empty()) break;
    if (c == '\0') refuse("this isn't text, or its encoding changes here: save the whole file as UTF-8");
    if (record.size() >= limits_.record_bytes_max)
      throw Refusal(Errc::too_large, fmt::format("line {}: a record may have {} bytes: split it", first_line,
                                                 limits_.record_bytes_max));
    const std::size_t line = line_;
    take();
    if (c != '\r' && c != '\n') record += c;
    if (line_ != line) record += '\n';
    if (!scanner.see(c)) return record;
    if (!is_member && scanner.is_outside() && (c == '}' || c == ']' || c == '"')) break;
  }
  return is_member ? std::move(record) + "}" : std::move(record);
}

RecordReader::Record RecordReader::parse_record() {
  const std::size_t line = line_;
  const std::string text = take_record();
  auto tree = document::JsonTree::parse(text, {record_levels_max, limits_.values_max});
  if (!tree)
    throw Refusal(tree.error().code == Errc::too_large ? Errc::too_large : Errc::malformed,
                  explained(tree.error().detail, text, line));
  if (input_ == Input::members && tree->root().children().empty())
    refuse("this isn't JSON: a member is missing");
  return {*std::move(tree), line};
}

std::optional<RecordReader::Record> RecordReader::next() {
  return find_record() ? std::optional(parse_record()) : std::nullopt;
}

}  // namespace syncline::service
