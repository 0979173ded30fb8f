// Keeps the indexes of the texts and lists that were used last.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "../bytes.h"
#include "index.h"

namespace syncline::sequence {

// `Entry` is what the user keeps for each object: its index, and perhaps more. An `owner` tells keyspaces
// apart.
template <class Entry>
class IndexCache {
 public:
  static constexpr std::size_t entries_max = 256;

  IndexCache() = default;
  IndexCache(const IndexCache&) = delete;
  IndexCache& operator=(const IndexCache&) = delete;

  std::size_t size() const { return entries_.size(); }

  // Returns null if the object has no entry.
  Entry* find(const void* owner, std::string_view object) {
    if (is_last(owner, object)) return &last_->second.entry;
    const auto found = entries_.find(KeyView(owner, object));
    return found == entries_.end() ? nullptr : &found->second.entry;
  }
  // Like find(), but only looks at the entry that was used last.
  Entry* find_last(const void* owner, std::string_view object) {
    return is_last(owner, object) ? &last_->second.entry : nullptr;
  }
  // Returns the object's entry. To make room for a new one, drops the entry that was unused for longest.
  Entry& use(const void* owner, std::string_view object) {
    if (!is_last(owner, object)) make_last(owner, object);
    return last_->second.entry;
  }
  // Drops the entries for which drops(owner, entry) returns true.
  template <class Drops>
  void drop_if(const Drops& drops) {
    last_ = nullptr;
    std::erase_if(entries_, [&](const auto& each) { return drops(each.first.first, each.second.entry); });
  }
  void drop(const void* owner) {
    drop_if([owner](const void* each, const Entry&) { return each == owner; });
  }

 private:
  using Key = std::pair<const void*, std::string>;
  using KeyView = std::pair<const void*, std::string_view>;
  struct Less {
    using is_transparent = void;
    bool operator()(KeyView a, KeyView b) const {
      return a.first != b.first ? std::less<>()(a.first, b.first) : a.second < b.second;
    }
  };
  struct Used {
    Entry entry;
    std::uint64_t used = 0;
  };

  bool is_last(const void* owner, std::string_view object) const {
    return last_ != nullptr && last_->first.first == owner && equal_bytes(last_->first.second, object);
  }
  void make_last(const void* owner, std::string_view object) {
    auto found = entries_.find(KeyView(owner, object));
    if (found == entries_.end()) {
      const auto by_use = [](const auto& a, const auto& b) { return a.second.used < b.second.used; };
      if (size() == entries_max) entries_.erase(std::min_element(entries_.begin(), entries_.end(), by_use));
      found = entries_.try_emplace(Key(owner, object)).first;
    }
    found->second.used = ++uses_;
    last_ = &*found;
  }

  std::map<Key, Used, Less> entries_;
  std::pair<const Key, Used>* last_ = nullptr;  // The entry that was used last.
  std::uint64_t uses_ = 0;
};

}  // namespace syncline::sequence
