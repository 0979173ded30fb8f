// The bytes by which replicas ask for spare writers' ids, and give them. See wire/README.md.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"
#include "sync/access_rules.h"
#include "sync/names/spare_id.h"

namespace syncline {

struct SYNCLINE_EXPORT IdMessage {
  // The numbers are part of the protocol.
  enum class Kind : std::uint8_t { want = 1, give = 2 };
  static constexpr std::size_t entries_max = 1'024;
  static constexpr std::size_t keyspace_bytes_max = 1'024;

  // Returns nothing for a kind of a later release. Fails with `malformed` or `limit`.
  static Result<std::optional<IdMessage>> parse(std::string_view body);
  // The message must be within the limits.
  std::string body() const;

  Kind kind = Kind::want;
  // A want asks for one id of this name in each keyspace.
  std::optional<ActorPrefix> name{};
  std::vector<std::string> keyspaces{};
  // A gift that answers a want may be empty.
  bool is_answer = false;
  std::vector<SpareId> ids{};

  friend bool operator==(const IdMessage&, const IdMessage&) = default;
};

}  // namespace syncline
