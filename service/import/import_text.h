// Turns the bytes of a file into UTF-8, a part at a time, and as often as a reader needs it.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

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
  // The file's byte order mark names the encoding, or else `encoding` does, or else it is UTF-8. Refuses
  // workbooks and archives by their names. `bytes` must outlive the text.
  ImportText(ImportBytes& bytes, const std::string& encoding);

  // Like the calls of ImportBytes. read() returns all text before a zero, or before bytes that don't fit the
  // encoding. Its next call throws.
  std::string_view read();
  void rewind(bool is_last = false);

 private:
  void convert(std::string_view bytes);

  ImportBytes& bytes_;
  std::string encoding_;
  std::shared_ptr<void> converter_;  // An iconv_t.
  std::string unconverted_;          // The first bytes of a character.
  std::string part_;
  std::optional<std::string> flaw_;  // What is wrong with the bytes behind `part_`.
  std::size_t line_ = 1;             // At the end of `part_`.
  char last_ = '\0';
  bool has_ended_ = false;
};

}  // namespace syncline::service
