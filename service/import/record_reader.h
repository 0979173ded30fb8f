// Cuts a stream of JSON into records, without holding more than one of them.
//
// The stream is an array of records, or records one after the other as in JSON Lines. An export counts, too:
// each of its members is a record. It is UTF-8, and may have a byte order mark and any line ends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/json_tree.h"

namespace syncline::service {

class RecordReader {
 public:
  enum class Input { records, members };
  // Returns the next bytes, or none at the end. They are valid until the next call.
  using Source = std::function<std::string_view()>;
  struct Record {
    document::JsonTree json;  // Of a member: an object with only this member.
    std::size_t line;         // Where it begins, from 1 on.
    bool is_member = false;
    bool repeats_name = false;              // An object in it had two members of one name.
    std::optional<std::size_t> position{};  // If it is an element of an array.
  };
  struct Member {
    std::vector<std::string> steps;  // The names that lead to it.
    std::string opening;             // See peek_opening().
  };
  struct Limits {
    std::size_t record_bytes_max = std::size_t{1} << 30;
    std::size_t values_max = 16'000'000;
    std::int64_t string_bytes_max = std::int64_t{16} << 20;  // A longer one fits into no change.
  };

  RecordReader(Source source, Input input, Limits limits)
      : source_(std::move(source)), input_(input), limits_(limits) {}

  // Returns the next record, or nothing at the end. Throws a Refusal that names the line, or what the source
  // threw. The reader is unusable then.
  std::optional<Record> next();
  // Returns the first character that isn't white space, or nothing at the end. Doesn't take it.
  std::optional<char> peek_token();
  // Like peek_token(), but for an array it also returns the next such character, as in "[{". That also stands
  // for an array whose first object follows nulls.
  std::string peek_opening();

  // Makes next() return the elements or members of what these steps lead to, in each value of the stream.
  void unwrap(std::vector<std::string> steps) { wrapper_ = std::move(steps); }
  // Takes an object, and returns its members and theirs, without holding their values. Returns nothing if the
  // object is malformed, or has too many members for a wrapper. Only peek_token() works afterwards.
  std::optional<std::vector<Member>> outline();

 private:
  // outside -> opened -> inside -> outside for each array, and -> closed for an export.
  enum class State { outside, opened, inside, closed };

  bool has_bytes(std::size_t count);
  char take();
  bool find_record();
  std::string take_value(bool is_member, bool keeps_text = true);
  std::optional<std::string> take_name(bool is_first);
  bool add_members(const std::vector<std::string>& steps, std::vector<Member>& members);
  bool reach_element(bool is_first);
  void enter_member(const std::string& step);
  void enter_element(const std::string& step);
  void enter_wrapper();
  void leave_wrapper();
  Record parse_record();
  [[noreturn]] void refuse(std::string_view why) const;

  Source source_;
  Input input_;
  Limits limits_;
  std::optional<std::vector<std::string>> wrapper_;
  std::vector<bool> entered_arrays_;  // For each step of `wrapper_`: whether it has named an element.
  std::string text_;                  // The reader has taken what is before `at_`.
  std::size_t at_ = 0;
  bool has_ended_ = false;
  State state_ = State::outside;
  std::size_t position_ = 0;  // Of the next element.
  std::size_t line_ = 1;
  bool follows_return_ = false;  // The last character was "\r", which has ended its line.
};

}  // namespace syncline::service
