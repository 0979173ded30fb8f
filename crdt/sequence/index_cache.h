// Keeps the indexes of the texts and lists that were used last.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/sequence/index.h"

namespace syncline::sequence {

// `Entry` is what the user keeps for each object: its index, and perhaps more. An `owner` tells keyspaces
// apart.
template <class Entry>
class IndexCache {
 public:
  // So many entries stay, however large they are.
  static constexpr std::size_t entries_max = 256;
  using Weigh = std::size_t (*)(const Entry&);

  IndexCache() = default;
  IndexCache(const IndexCache&) = delete;
  IndexCache& operator=(const IndexCache&) = delete;

  // Also keeps the entries that were used before those, up to this many bytes.
  void keep_older(std::size_t bytes_max, Weigh weigh) { older_bytes_max_ = bytes_max, weigh_ = weigh; }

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
  // Returns the object's entry. To make room for a new one, drops those that were unused for longest.
  Entry& use(const void* owner, std::string_view object) {
    if (!is_last(owner, object)) make_last(owner, object);
    return last_->second.entry;
  }
  // Runs `work`, which may use other entries, but drop none. The entry that was used last stays, and is the
  // last one again afterwards.
  template <class Work>
  void keep_last_during(const Work& work) {
    Node* const kept = last_;
    if (kept == nullptr) return work();
    ++kept->second.pins;
    work();
    make_last(*kept);
    --kept->second.pins;
  }
  // Drops the entries for which drops(owner, entry) returns true.
  template <class Drops>
  void drop_if(const Drops& drops) {
    for (auto each = entries_.begin(); each != entries_.end();)
      each = drops(each->first.first, std::as_const(each->second.entry)) ? erase(each) : std::next(each);
  }
  void drop(const void* owner) {
    auto each = entries_.lower_bound(KeyView(owner, {}));
    while (each != entries_.end() && each->first.first == owner) each = erase(each);
  }
  // Calls visit(Entry&), first for the entry that was used last, until it returns false.
  template <class Visit>
  void for_each_by_use(const Visit& visit) {
    for (const Uses* const uses : {&recent_, &older_})
      for (Node* const node : *uses)
        if (!visit(node->second.entry)) return;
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
  struct Used;
  using Node = std::pair<const Key, Used>;
  using Uses = std::list<Node*>;  // The first one was used last.
  struct Used {
    Entry entry;
    typename Uses::iterator place;
    std::size_t older_bytes = 0;  // Zero while it is among the recent ones.
    unsigned pins = 0;            // While it has any, it stays among them.
  };
  using Entries = std::map<Key, Used, Less>;

  bool is_last(const void* owner, std::string_view object) const {
    return last_ != nullptr && last_->first.first == owner && equal_bytes(last_->first.second, object);
  }
  void make_last(const void* owner, std::string_view object) {
    auto found = entries_.find(KeyView(owner, object));
    if (found == entries_.end()) {
      found = entries_.try_emplace(Key(owner, object)).first;
      found->second.place = recent_.insert(recent_.begin(), &*found);
    }
    make_last(*found);
  }
  void make_last(Node& node) {
    recent_.splice(recent_.begin(), uses_of(node.second), node.second.place);
    older_bytes_ -= std::exchange(node.second.older_bytes, 0);
    last_ = &node;
    const auto is_free = [](const Node* each) { return each->second.pins == 0; };
    if (recent_.size() > entries_max) make_older(**std::find_if(recent_.rbegin(), recent_.rend(), is_free));
  }
  void make_older(Node& node) {
    Used& used = node.second;
    older_.splice(older_.begin(), recent_, used.place);
    used.older_bytes = sizeof node + node.first.second.size() + (weigh_ != nullptr ? weigh_(used.entry) : 0);
    older_bytes_ += used.older_bytes;
    while (older_bytes_ > older_bytes_max_) erase(entries_.find(older_.back()->first));
  }
  Uses& uses_of(const Used& used) { return used.older_bytes == 0 ? recent_ : older_; }
  typename Entries::iterator erase(typename Entries::iterator entry) {
    if (last_ == &*entry) last_ = nullptr;
    uses_of(entry->second).erase(entry->second.place);
    older_bytes_ -= entry->second.older_bytes;
    return entries_.erase(entry);
  }

  Entries entries_;
  Uses recent_;
  Uses older_;
  Node* last_ = nullptr;  // The entry that was used last.
  std::size_t older_bytes_ = 0;
  std::size_t older_bytes_max_ = 0;
  Weigh weigh_ = nullptr;
};

}  // namespace syncline::sequence
