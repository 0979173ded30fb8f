// Presence in one keyspace. src/linked/presence.ts has the other side.
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "bindings/js/module/boundary.h"
#include "bindings/js/module/keyspace_handle.h"

namespace syncline::web {

// Keeps this replica's value, and notes that the others have changed until JavaScript asks.
class PresenceHandle {
 public:
  explicit PresenceHandle(Keyspace keyspace)
      : keyspace_(std::move(keyspace)),
        others_(keyspace_.watch_presence([this] { has_changed_ = true; })),
        drops_(keyspace_.watch_drop([this] { show_again(); })) {}

  const Keyspace& keyspace() const { return keyspace_; }
  Result<void> set(std::string_view value) {
    value_ = value;
    return keyspace_.set_presence(value);
  }
  void clear() {
    value_.reset();
    keyspace_.clear_presence();
  }
  bool take_change() { return std::exchange(has_changed_, false); }

 private:
  // A front drops its keyspace to start over, and the tab is still there.
  void show_again() {
    if (value_) static_cast<void>(keyspace_.set_presence(*value_));
  }

  Keyspace keyspace_;
  std::optional<std::string> value_;
  bool has_changed_ = true;
  Subscription others_;
  Subscription drops_;
};

SYNCLINE_CALL(presence_open) PresenceHandle* presence_open(KeyspaceHandle* handle) {
  return new PresenceHandle(handle->keyspace());
}

// Also clears this replica's value.
SYNCLINE_CALL(presence_close) void presence_close(PresenceHandle* handle) {
  handle->clear();
  delete handle;
}

// Takes the value.
SYNCLINE_CALL(presence_set) int presence_set(PresenceHandle* handle) {
  return status(handle->set(Input().bytes()));
}

SYNCLINE_CALL(presence_clear) void presence_clear(PresenceHandle* handle) { handle->clear(); }

// Returns false if the others are as they were. Otherwise answers the id, the name and the value of each.
SYNCLINE_CALL(presence_take) bool presence_take(PresenceHandle* handle) {
  if (!handle->take_change()) return false;
  Output& out = answer();
  for (const PeerPresence& other : handle->keyspace().others_present())
    out.text(to_string(other.id)).text(other.name).text(other.value);
  return true;
}

}  // namespace syncline::web
