// Where an agreed keyspace has its leases.
//
// - The register at the key has the holder's value. It is written only when the key gets a new holder. So the
//   counter of its dot is the lease's fence: all changes of an agreed keyspace have one actor, whose counter
//   only grows.
// - The map `syncline.leases` has the ttl in milliseconds, under the same key. Each renewal writes it again,
//   which gives it a new dot. Watchers of the key don't notice that, and Lease::require() doesn't conflict
//   with it.
//
// Internal to store/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/error.h"
#include "crdt/home.h"
#include "crdt/value.h"
#include "store/agreed/leases/boot_clock.h"
#include "store/agreed/leases/lease_terms.h"
#include "store/keyspace.h"
#include "store/reader.h"
#include "store/update.h"

namespace syncline {

inline constexpr std::string_view leases_key = "syncline.leases";

// Finds the newest write of a register or field. Reader::at() and Update::at() make it like a data type.
struct NewestWrite {
  template <class Home>
  class View {
   public:
    explicit View(Home home) : home_(std::move(home)) {}

    // Returns the counter of its dot, or 0 if there is no value.
    std::uint64_t counter(Type type, std::string_view element = {}) const {
      return home_.look([&](auto& reader, Place place) {
        std::uint64_t newest = 0;
        const std::string leaf = leaf_key(place, type, element);
        reader.for_each_live(std::string_view(leaf),
                             [&](const LiveDotView& live) { newest = std::max(newest, live.dot.counter); });
        return newest;
      });
    }

   private:
    Home home_;
  };
  template <LeafAccess A>
  using Writer = View<WriteHome<A>>;
};

// Returns the fence of the key's holder, or 0 if the key has no value. `Source` is a Reader or an Update.
template <class Source>
std::uint64_t fence_of(Source& source, std::string_view key) {
  return source.template at<NewestWrite>(key).counter(Type::lww_register);
}

// Returns the ttl that an entry of the map names. Any entry leads to one that a lease can have.
std::chrono::milliseconds ttl_in(const std::optional<Value>& entry);

// Returns the newest renewal of the key's lease, or nothing if the key is free. A value that was written
// without a lease is held forever.
template <class Source>
std::optional<Renewal> newest_renewal(Source& source, std::string_view key) {
  const std::uint64_t dot = source.template at<NewestWrite>(leases_key).counter(Type::lww_map, key);
  if (dot != 0) return Renewal{dot, ttl_in(source.map(leases_key).find(key))};
  const std::uint64_t fence = fence_of(source, key);
  return fence == 0 ? std::nullopt : std::optional(Renewal{fence, Renewal::forever});
}

// Returns all keys that have a lease.
std::vector<std::string> leased_keys(Reader& reader);

// Write within a change.
void take_key(Update& tx, std::string_view key, const Value& value, std::chrono::milliseconds ttl);
void renew_key(Update& tx, std::string_view key, std::chrono::milliseconds ttl);
void free_key(Update& tx, std::string_view key);

// Makes a change like Keyspace::agree(). Returns when its request left, by `clock`: before the voters could
// answer, and before any other replica could see the change.
Result<std::chrono::milliseconds> agree_timed(Keyspace& keyspace, absl::FunctionRef<void(Update&)> write,
                                              std::chrono::milliseconds timeout, const LeaseClock& clock);

}  // namespace syncline
