// Loops over keys and documents, in a Reader or an Update:
//
//   for (auto [key, doc] : reader.docs({.prefix = "order/", .reverse = true, .limit = 50})) ...
#pragma once

#include <cstddef>
#include <iterator>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "../crdt/export.h"
#include "../crdt/leaf_key.h"

namespace syncline {

class Reader;
class Update;

// Which keys a loop visits. All conditions hold together. `from` and `after` are whole keys, which needn't
// exist.
struct KeyRange {
  std::string prefix{};                // Only keys that start with these bytes.
  std::optional<std::string> from{};   // Starts at this key.
  std::optional<std::string> after{};  // Starts past this key, such as the last one of the previous page.
  bool reverse = false;                // Goes from the greatest key down, instead of up in byte order.
  std::size_t limit = std::numeric_limits<std::size_t>::max();  // Ends after this many keys.
};

// What a loop over documents yields. `doc` is what doc(key) returns.
template <class Doc>
struct KeyedDocument {
  std::string key;
  Doc doc;
};

namespace detail {
// Finds the keys of a KeyLoop.
class SYNCLINE_EXPORT KeyCursor {
 public:
  // With a `type`, these skip the keys that have no object of it.
  static std::unique_ptr<KeyCursor> open(Reader& reader, const KeyRange& range, std::optional<Type> type);
  static std::unique_ptr<KeyCursor> open(Update& update, const KeyRange& range, std::optional<Type> type);
  virtual ~KeyCursor() = default;

  // Returns the next key, or nothing at the end.
  virtual std::optional<std::string> next() = 0;

 protected:
  // Sets what Reader::rendered() returns for this key.
  static void show_rendered(Reader& reader, std::string_view key, std::string_view json);
};
}  // namespace detail

// One pass over keys or documents, for a `for` loop. It must not outlive its Reader or Update. A reference to
// an item is valid until the next step.
//
// The body may read, write and run other loops. A key that it erases isn't visited later. A key that it adds
// ahead of the loop may be visited or not. If the disk or the update fails, the loop ends, and read() or
// update() returns the error.
//
// A loop costs O(log leaves) for each key that it passes, in both directions. It also passes the keys that it
// skips: those of other types, erased counters, and keys whose erasure isn't on disk yet.
template <class Owner, class Item>
class KeyLoop {
 public:
  // An input iterator. All iterators of a loop move together.
  class Iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = Item;
    using difference_type = std::ptrdiff_t;
    using pointer = Item*;
    using reference = Item&;

    Iterator() = default;
    explicit Iterator(KeyLoop& loop) : loop_(&loop) {}

    Item& operator*() const { return loop_->item_.value(); }
    Item* operator->() const { return &**this; }
    Iterator& operator++() {
      loop_->advance();
      return *this;
    }
    void operator++(int) { ++*this; }
    bool operator==(const Iterator& other) const { return is_at_end() == other.is_at_end(); }

   private:
    bool is_at_end() const { return loop_ == nullptr || loop_->empty(); }

    KeyLoop* loop_ = nullptr;
  };

  KeyLoop(Owner& owner, const KeyRange& range)
      : owner_(&owner),
        cursor_(detail::KeyCursor::open(owner, range,
                                        yields_keys ? std::nullopt : std::optional(Type::document))) {
    advance();
  }

  Iterator begin() { return Iterator(*this); }
  Iterator end() { return {}; }
  // Returns whether no item is left.
  bool empty() const { return !item_; }

 private:
  static constexpr bool yields_keys = std::is_same_v<Item, std::string>;

  void advance() {
    if constexpr (yields_keys) {
      item_ = cursor_->next();
    } else if (auto key = cursor_->next()) {
      auto doc = owner_->doc(*key);
      item_.emplace(Item{std::move(*key), std::move(doc)});
    } else {
      item_.reset();
    }
  }

  Owner* owner_;
  std::unique_ptr<detail::KeyCursor> cursor_;
  std::optional<Item> item_;
};

}  // namespace syncline
