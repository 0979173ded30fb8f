// Turns the bytes of a file into UTF-8, a part at a time, and as often as a reader needs it.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "net/text/saved_text.h"
#include "service/import/messages.h"

namespace syncline::service {

// Both calls may throw a Refusal.
class ImportBytes {
 public:
  virtual ~ImportBytes() = default;

  // Returns the next bytes, or none at the end. They are valid until the next call.
  virtual std::string_view read() = 0;
  // Begins again. `is_last` promises that no other rewind() follows.
  virtual void rewind(bool is_last) = 0;
};

// All calls may throw a Refusal.
class ImportText {
 public:
  // Without `encoding`, takes UTF-8, UTF-16 and UTF-32. Refuses workbooks and archives by their names.
  // `bytes` must outlive the text.
  ImportText(ImportBytes& bytes, const std::string& encoding);

  // Like the calls of ImportBytes. What doesn't fit the encoding becomes a zero, or stays invalid UTF-8.
  std::string_view read();
  void rewind(bool is_last = false);
  // Refuses text that isn't Unicode, unless its encoding was named: the bytes don't tell which one it is.
  // Reads up to a line that is too long.
  void check_utf8(std::size_t line_bytes_max);

 private:
  void convert_from(const std::string& encoding);
  std::string converted(std::string_view bytes);

  ImportBytes& bytes_;
  SavedStream unicode_;
  std::shared_ptr<void> converter_;  // An iconv_t, which replaces `unicode_`.
  std::string unconverted_;          // The first bytes of a character.
  std::string part_;
  bool has_ended_ = false;
};

}  // namespace syncline::service
