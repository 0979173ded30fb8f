// Holds many short texts without an allocation for each. Internal to sync/.
#pragma once

#include <cstddef>
#include <memory>
#include <memory_resource>
#include <string_view>

#include "crdt/bytes.h"

namespace syncline {

// Memory that is freed all at once. Until then, views into it stay valid.
class Arena {
 public:
  std::string_view copy(std::string_view text) {
    if (text.empty()) return {};
    auto* const bytes = static_cast<char*>(memory_.allocate(text.size(), 1));
    copy_bytes(bytes, text);
    return {bytes, text.size()};
  }
  // Frees everything but keeps the first block for later.
  void clear() { memory_.release(); }

 private:
  static constexpr std::size_t block_bytes = 64 * 1024;
  std::unique_ptr<char[]> first_ = std::make_unique_for_overwrite<char[]>(block_bytes);
  std::pmr::monotonic_buffer_resource memory_{first_.get(), block_bytes};
};

}  // namespace syncline
