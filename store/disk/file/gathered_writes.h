// Joins consecutive writes to one file.
//
// SQLite writes each page of its write-ahead log in two calls, so a small commit takes ten. One call for all
// of them saves that time. Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace syncline {

// Calls return 0, or the error code of a write. Bytes whose write failed are dropped.
class GatheredWrites {
 public:
  // Writes to the file. Returns 0, or an error code.
  using Write = std::function<int(std::string_view bytes, std::int64_t offset)>;
  static constexpr std::size_t bytes_max = 64 * 1024;  // SQLite's own files refuse twice as much.

  explicit GatheredWrites(Write write) : write_(std::move(write)) {}

  // Keeps bytes for later. If they don't continue the waiting bytes or don't fit, first writes those.
  [[nodiscard]] int add(std::string_view bytes, std::int64_t offset) {
    if (offset != end() || waiting_.size() + bytes.size() > bytes_max) {
      if (const int code = flush(); code != 0) return code;
      begin_ = offset;
    }
    waiting_.append(bytes);
    return 0;
  }
  // Writes the waiting bytes.
  [[nodiscard]] int flush() {
    const int code = waiting_.empty() ? 0 : write_(waiting_, begin_);
    waiting_.clear();
    return code;
  }
  // Like flush(), but only if a read of this part of the file would miss waiting bytes.
  [[nodiscard]] int flush_for_read(std::int64_t offset, std::int64_t size) {
    return offset < end() && begin_ < offset + size ? flush() : 0;
  }

 private:
  std::int64_t end() const { return begin_ + static_cast<std::int64_t>(waiting_.size()); }

  Write write_;
  std::string waiting_;
  std::int64_t begin_ = 0;  // Where the waiting bytes belong.
};

}  // namespace syncline
