// What a keeper gives to one of its fronts, so that the front can write to a keyspace.
//
// A front is a replica in memory, such as that of a browser's tab. It is linked only to its keeper, a replica
// with a store. sync/border/README.md explains the rules.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "crdt/dot.h"
#include "crdt/error.h"
#include "crdt/export.h"
#include "crdt/version.h"

namespace syncline {

struct SYNCLINE_EXPORT Loan {
  // How many fronts of one keeper can write at once. One message must be able to name all their actors.
  static constexpr std::uint32_t slots_max = 48;

  ActorId actor;
  Version version;  // What the keeper had. The front writes only once it has the actor's changes in it.
  std::uint64_t last_front = 0;  // The store id of the front that made the actor's last change.
  std::string terms{};           // The write rules that bind the keeper. Later ones come over the link.

  std::string to_bytes() const;
  // Returns the loan in `bytes`, or `malformed`.
  static Result<Loan> from_bytes(std::string_view bytes);

  friend bool operator==(const Loan&, const Loan&) = default;
};

}  // namespace syncline
