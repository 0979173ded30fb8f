// Holds many short texts without an allocation for each. Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include "crdt/bytes.h"

namespace syncline {

// Memory that is freed all at once. Until then, views into it stay valid.
class Arena {
 public:
  std::string_view copy(std::string_view text) {
    if (text.size() > static_cast<std::size_t>(end_ - at_)) add_block(text.size());
    at_ = copy_bytes(at_, text);
    return {at_ - text.size(), text.size()};
  }
  // Like copy(), but leaves room for the text to grow to `capacity`.
  std::string_view copy(std::string_view text, std::size_t capacity) {
    if (capacity > static_cast<std::size_t>(end_ - at_)) add_block(capacity);
    const std::string_view copied = copy(text);
    at_ += capacity - text.size();
    return copied;
  }
  // Frees everything but keeps the first block for later.
  void clear() {
    if (!further_.empty()) further_.clear();
    at_ = first_.get();
    end_ = at_ + block_bytes;
  }

 private:
  static constexpr std::size_t block_bytes = 64 * 1024;

  [[gnu::noinline]] void add_block(std::size_t bytes_min) {
    const std::size_t bytes = std::max(bytes_min, block_bytes);
    at_ = further_.emplace_back(std::make_unique_for_overwrite<char[]>(bytes)).get();
    end_ = at_ + bytes;
  }

  std::unique_ptr<char[]> first_ = std::make_unique_for_overwrite<char[]>(block_bytes);
  std::vector<std::unique_ptr<char[]>> further_;
  char* at_ = first_.get();  // The newest block is free from here to `end_`.
  char* end_ = at_ + block_bytes;
};

}  // namespace syncline
