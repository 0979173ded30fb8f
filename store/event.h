// What the watchers of a keyspace receive.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../crdt/dot.h"
#include "../crdt/leaf_key.h"
#include "../crdt/sequence/parts.h"
#include "../crdt/value.h"
#include "../crdt/version.h"

namespace syncline {

// A change of one place, with its value before and after. The two differ, except for types that only newer
// code knows, which have neither.
//
// Events by the shape of the type:
//   counters, registers, flags  one, with the value; a flag is `true` or has no value
//   Uniques, Histogram          one, with the number of values
//   sets, MvRegister            one for each element, or concurrent value, that was added or removed
//   LwwMap                      one for each field
//   OrMap, GMap                 one for each name that appeared (`true`) or disappeared, before those of
//                               the objects under it
//   Text, List                  one, with edits instead of values
//   Document                    one, with a patch instead of values
struct Event {
  // In a replayed batch, a text or list has one edit, which erases this much and inserts what is there now.
  static constexpr std::size_t everything = std::string::npos;

  std::string key;
  std::vector<std::string>
      path;     // The names in maps, and ids in lists, that lead from the key to the object.
  Type type{};  // The object's type.
  // For a set: the element's canonical bytes. For a map: the name of the field or child.
  std::string element;
  std::optional<Value> before;
  std::optional<Value> after;  // Empty if there is no value, for example after a removal.
  // The writer, and the time on its clock, like those of the batch. If the batch has no origin, they are
  // those of the new writes at this place. Then they are empty if several actors wrote, if the time is
  // unknown, or if something was only removed.
  std::optional<ActorId> origin;
  std::optional<std::chrono::milliseconds> time;
  // Apply these edits in their order to the text or list as it was after the previous event.
  std::vector<TextEdit> text{};
  std::vector<ListEdit> list{};
  bool has_new_spans = false;  // Formats of the text were added or removed: read its spans() again.
  // Only `key` and `type` are set, because no watcher needed more; see WatchOptions. What readers see under
  // the key may be the same as before.
  bool lacks_details = false;
  // A JSON Patch (RFC 6902) that turns the document as it was after the previous event into what it is now.
  // A new or replayed document has one "add" with the path "", and an erased one has one "remove".
  std::string patch{};
  // For each edit of `text`, the range that it erases in units of UTF-16, as JavaScript, Java and Qt count.
  // The edit inserts at the beginning of this range.
  std::vector<TextRange> text_utf16{};
  // The document reads as before, but its conflicts() differ. The patch is "[]", or for an erased document
  // its "remove" again. Any other event of a document may come with other conflicts, too.
  bool only_conflicts = false;
};

// The events of a batch. Owns its data, so that a batch can be copied and kept.
class Events {
 public:
  using value_type = Event;
  using const_iterator = std::span<const Event>::iterator;
  using iterator = const_iterator;

  Events() = default;
  // `shown` must be a part of `all`.
  Events(std::shared_ptr<const std::vector<Event>> all, std::span<const Event> shown)
      : all_(std::move(all)), shown_(shown) {}
  // Copies the events of a vector, an array or a span.
  template <class Range>
  requires(!std::same_as<Range, Events> && std::convertible_to<const Range&, std::span<const Event>>)
      Events(const Range& events)
      : all_(std::make_shared<const std::vector<Event>>(std::begin(events), std::end(events))),
        shown_(*all_) {}

  const_iterator begin() const { return shown_.begin(); }
  const_iterator end() const { return shown_.end(); }
  std::size_t size() const { return shown_.size(); }
  bool empty() const { return shown_.empty(); }
  const Event& operator[](std::size_t at) const { return shown_[at]; }
  const Event& front() const { return shown_.front(); }
  const Event& back() const { return shown_.back(); }
  const Event* data() const { return shown_.data(); }
  std::size_t size_bytes() const { return shown_.size_bytes(); }
  auto rbegin() const { return shown_.rbegin(); }
  auto rend() const { return shown_.rend(); }
  // These parts are valid as long as this object or a copy of it.
  std::span<const Event> first(std::size_t count) const { return shown_.first(count); }
  std::span<const Event> last(std::size_t count) const { return shown_.last(count); }
  std::span<const Event> subspan(std::size_t offset, std::size_t count = std::dynamic_extent) const {
    return shown_.subspan(offset, count);
  }

 private:
  std::shared_ptr<const std::vector<Event>> all_;
  std::span<const Event> shown_;
};

// The effect of one change, made here or by a peer, on the keys that the watcher watches. It has
// events unless it `is_too_large` or `is_snapshot`.
//
// A replica that is new or far behind gets state from a peer instead of changes. This comes as one batch with
// the effect of many changes by many replicas. So the batch has no origin and no time, but its events may.
struct EventBatch {
  std::optional<ActorId> origin;                  // The actor that made the change.
  std::optional<std::chrono::milliseconds> time;  // In milliseconds since 1970, on that actor's clock.
  bool local = false;                             // This replica made the change.
  // The batch tells what happened before the watch began; see Keyspace::watch() with a version. Its events
  // have no `before`.
  bool replayed = false;
  // What the keyspace had after this change. The watcher has received every change up to this version, and
  // none beyond it. A program that passes events on can store it to know how far it came.
  Version version;
  Events events;  // Sorted by key. Each place comes once.
  // The batch has no events, because of WatchOptions::leaves_max. Any watched key may have changed.
  bool is_too_large = false;
  // The replayed batch has all that is there now, and perhaps no events. Clear what you mirror, and then
  // apply it. Only Keyspace::watch_or_snapshot() gives such a batch.
  bool is_snapshot = false;
};

// Lets a watcher do without events that are expensive to make. It may still get them if another watcher of
// the keyspace needs them.
struct WatchOptions {
  // A change or a peer's state that touches more leaves comes as a batch that `is_too_large`, and takes no
  // memory for events. Changes that were committed with it may do so, too. A leaf is a value, an element of a
  // set, a field, or a page of a text or list. Use 0 if the watcher only needs to wake up.
  std::size_t leaves_max = std::numeric_limits<std::size_t>::max();
  // If it is set and returns false for a key, that key's events have `lacks_details`. It runs under the
  // replica's lock. If it throws or calls the replica, the events keep their details.
  std::function<bool(std::string_view key)> needs_details{};
};

// Keeps a watch alive. Destroying or resetting it ends the watch: then the watcher isn't running and won't be
// called. If the watcher runs on another thread, this waits for it, so don't hold a lock that the watcher
// takes. On the watcher's own thread, it doesn't wait. An update or a read of another replica holds such a
// lock if the watcher uses that replica.
//
// May outlive the replica. Inside a function that runs under the replica's lock, the wait for a running
// watcher comes at the end of the enclosing call, such as update().
class [[nodiscard]] Subscription {
 public:
  Subscription() = default;
  explicit Subscription(std::shared_ptr<void> hold) : hold_(std::move(hold)) {}
  Subscription(Subscription&&) noexcept = default;
  Subscription& operator=(Subscription&&) noexcept = default;
  Subscription(const Subscription&) = delete;
  Subscription& operator=(const Subscription&) = delete;
  ~Subscription() = default;

  void reset() { hold_.reset(); }

 private:
  std::shared_ptr<void> hold_;
};

}  // namespace syncline
