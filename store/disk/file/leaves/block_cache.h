// The compressed blocks that were read lately, expanded.
//
// It finds a block by its stored bytes. So no write, undone transaction or repair can make it wrong.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "store/disk/file/leaves/block.h"

namespace syncline {

class BlockCache {
 public:
  explicit BlockCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns the block with these bytes, or null if they are malformed.
  std::shared_ptr<const Block> decode(std::string_view bytes, Compressor& compressor) {
    if (!Block::is_compressed(bytes)) return decoded(bytes, compressor);
    if (const auto found = newer_.find(bytes); found != newer_.end()) return found->second;
    const auto old = older_.extract(bytes);
    auto block = old ? old.mapped() : decoded(bytes, compressor);
    if (!block) return block;
    if (newer_bytes_ > bytes_max_ / 2) {
      older_ = std::exchange(newer_, {});
      newer_bytes_ = 0;
    }
    newer_bytes_ += bytes.size() + block->memory_bytes();
    newer_.emplace(std::string(bytes), block);
    return block;
  }

  void release() { *this = BlockCache(bytes_max_); }

 private:
  // A sample of compressed bytes is as good a hash as all of them.
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view bytes) const {
      return std::hash<std::string_view>()(bytes.substr(bytes.size() / 2, 64));
    }
  };
  using Blocks = absl::flat_hash_map<std::string, std::shared_ptr<const Block>, Hash, std::equal_to<>>;

  static std::shared_ptr<const Block> decoded(std::string_view bytes, Compressor& compressor) {
    auto block = std::make_shared<Block>();
    return block->decode(bytes, compressor) ? std::move(block) : nullptr;
  }

  std::size_t bytes_max_;
  // When the newer half is full, it replaces the older one.
  Blocks newer_, older_;
  std::size_t newer_bytes_ = 0;
};

}  // namespace syncline
