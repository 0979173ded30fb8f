// The keyspace that a mirror fills.
//
// Internal to bridges/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"
#include "store/keyspace.h"

namespace syncline::bridges {

// A key of the other system, as it is since a revision.
struct MirroredKey {
  std::string key;
  std::optional<std::string> value;  // Empty if the key was removed.
  std::int64_t revision = 0;
};

// What a mirror has copied. It is stored with the copy, under the empty key, which no system has.
struct MirrorPlace {
  std::string source;                        // Names the system whose revisions these are.
  std::int64_t revision = 0;                 // 0 if nothing was copied yet.
  std::chrono::milliseconds complete_at{0};  // When the copy was last known to be complete, since 1970.
};

// How a state of the system relates to the copy.
enum class Continuity {
  followed,  // The mirror has watched the system since it last wrote.
  resumed,   // The mirror hasn't seen what happened in between.
  broken,    // The system's history contradicts the copy.
};

// Each value is a register, whose timestamp is the revision. So if two mirrors fill one keyspace by mistake,
// they agree on the values. A value that is too large for the replica is *skipped*: its key reads as absent.
class SYNCLINE_EXPORT MirroredKeyspace {
 public:
  explicit MirroredKeyspace(Keyspace keyspace) : keyspace_(std::move(keyspace)) {}

  Result<MirrorPlace> place() const;
  // Returns how many keys there are, with the skipped ones.
  Result<std::size_t> size() const;
  // Returns the keys that are here, but not in `all`.
  Result<std::vector<std::string>> missing_in(std::span<const MirroredKey> all) const;
  // Returns whether the keyspace has just these keys with these values, apart from skipped values.
  Result<bool> equals(std::span<const MirroredKey> all) const;

  // Binds the keyspace to `next.source`. Call it before you write `keys` and erase `gone`, which is null for
  // all other keys. Fails like Binding::allow() if that would lose values of another source or of an app, or
  // if the system seems to have lost most of its keys.
  Result<void> bind(const MirrorPlace& next, Continuity continuity, std::span<const MirroredKey> keys,
                    const std::span<const std::string>* gone, std::string_view confirm);
  // Returns the keys whose values were skipped since the last call. Each value comes once.
  std::vector<std::string> take_skipped() { return std::exchange(newly_skipped_, {}); }

  // Each of the next three is one update, unless more than `update_bytes_max` must change, or more than the
  // replica takes at once. The last update stores the place.

  // Applies everything that changed up to `place.revision`, in order. Splits a revision only if it doesn't
  // fit into an update. Does nothing if the keyspace has that revision already.
  Result<void> apply(const MirrorPlace& place, std::span<const MirroredKey> changes);
  // Makes the keyspace equal to `all`, which may have keys in any order.
  Result<void> replace(const MirrorPlace& place, std::span<const MirroredKey> all);
  // Like replace(), but erases only the keys in `gone`, and leaves the place as it is.
  Result<void> replace_part(std::span<const MirroredKey> keys, std::span<const std::string> gone);
  // Stores that nothing changed up to `place.revision`.
  Result<void> keep(const MirrorPlace& place);

  static constexpr std::size_t update_bytes_max = std::size_t{8} << 20;

 private:
  Result<void> write_state(const MirrorPlace* place, std::span<const MirroredKey> keys,
                           std::span<const std::string> gone);
  // Returns the keys that the replica can write or erase. Notes those whose values it can't take as skipped.
  Result<std::vector<const MirroredKey*>> sift(std::span<const MirroredKey> keys);
  // Returns the keys that have a register here, and another value in `keys`.
  Result<std::vector<std::string>> differing_in(std::span<const MirroredKey> keys) const;

  Keyspace keyspace_;
  std::map<std::string, std::int64_t, std::less<>> skipped_;  // The revisions of skipped values, by key.
  std::vector<std::string> newly_skipped_;
};

}  // namespace syncline::bridges
