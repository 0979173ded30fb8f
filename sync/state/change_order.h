// Keeps items in the order of their last changes.
//
// A reader remembers how far it has read, and later visits only what changed since then. So its cost depends
// on the changes, not on the number of items. The order has each item once.
//
// Internal to sync/. Not thread-safe.
#pragma once

#include <cstdint>

namespace syncline {

class ChangeOrder {
 public:
  // The base class of items. An item leaves the order when it is destroyed. The order must outlive it.
  class Item {
   public:
    Item() = default;
    ~Item() { unlink(); }
    Item(const Item&) = delete;
    Item& operator=(const Item&) = delete;

   private:
    friend class ChangeOrder;
    void unlink() {
      older_->newer_ = newer_;
      newer_->older_ = older_;
      older_ = newer_ = this;
    }
    Item* older_ = this;
    Item* newer_ = this;
    std::uint64_t number_ = 0;  // The number of its last change.
  };

  // Notes a change: moves the item to the end. O(1).
  void note(Item& item) {
    item.unlink();
    item.older_ = ends_.older_;
    item.newer_ = &ends_;
    ends_.older_->newer_ = &item;
    ends_.older_ = &item;
    item.number_ = ++count_;
  }
  // Returns the number of the last change. A reader that has read everything continues there.
  std::uint64_t end() const { return count_; }
  // Calls fn(Item&) for each item that changed after `since`, in the order of their last changes. `fn` may
  // not note changes. O(items visited).
  template <class Fn>
  void for_each_since(std::uint64_t since, Fn&& fn) {
    Item* item = &ends_;
    while (item->older_ != &ends_ && item->older_->number_ > since) item = item->older_;
    for (; item != &ends_; item = item->newer_) fn(*item);
  }

 private:
  Item ends_;  // Links the newest item to the oldest.
  std::uint64_t count_ = 0;
};

}  // namespace syncline
