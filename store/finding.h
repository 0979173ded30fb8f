// What is wrong with a replica, or worth knowing. See Replica::findings() and docs/operate/health.md.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../sync/delivery.h"
#include "../wire/file_message.h"

namespace syncline {

// Why a connection to a peer couldn't be made, or has ended. Later releases may add values.
enum class LinkFault : std::uint8_t {
  none,
  other,
  unknown_name,         // The name server says that the host doesn't exist.
  unresolved,           // The name server failed, or didn't answer.
  nobody_listens,       // The host refused the connection.
  ended,                // The peer closed or reset the connection.
  no_greeting,          // The peer took the connection, and said nothing.
  silent,               // The peer had greeted, and then stopped sending or reading.
  wrong_cluster,        // The peer, or its certificate, belongs to another cluster.
  other_protocol,       // The peer speaks another version of the protocol.
  malformed,            // The peer's bytes aren't those of a replica.
  answers_http,         // A node has dialled a port for HTTP.
  asks_http,            // A client of HTTP has dialled a node.
  not_http,             // A URL leads to something else than a web server.
  one_side_encrypts,    // Only one end has keys.
  needs_keys,           // The peer is on another machine, and this node has no keys.
  other_secret,         // The ends have different secrets.
  no_secret,            // This node has a secret, and the peer has answered with a certificate.
  other_authority,      // The ends trust different authorities.
  certificate_expired,  // The peer's.
  own_certificate_expired,
  certificate_early,    // The peer's certificate isn't valid yet.
  certificate_missing,  // One end demands a certificate, and the other has none.
  certificate_invalid,  // For another reason.
  wrong_host,           // The hub's certificate doesn't name the host that was dialled.
  bad_token,            // The hub doesn't accept the device's token.
  no_access,            // The hub's policy gives the device no access.
  refused_by_peer,      // For a reason that only the peer knows.
};

struct Finding {
  enum class Level : std::uint8_t {
    notice,   // The replica can do its job. This is about one user's device, another machine, or the past.
    warning,  // The replica may soon be unable to do its job, or can't do a part of it.
    error,
  };
  // docs/operate/health.md explains each. Later releases may add values.
  enum class Code : std::uint8_t {
    // ---- the store ----
    disk_full,
    disk_failed,
    disk_hangs,
    disk_low,
    store_removed,
    store_overwritten,
    // ---- its data ----
    commits_lost,
    pages_damaged,
    values_damaged,
    scrub_failed,
    restored,
    past_fault,
    // ---- peers ----
    joining,
    seed_missing,
    hub_away,
    hub_indirect,
    hubs_vanished,
    cut_off,
    stranger_refused,
    store_cloned,
    peer_stalled,
    peer_differs,
    changes_lost,
    work_refused,
    work_undelivered,
    sync_hindered,
    pass_failed,
    keyspace_unheld,
    // ---- voters and grants ----
    voters_missing,
    voters_silent,
    voters_undecided,
    vote_lost,
    votes_stranded,
    founded_twice,
    grants_undecidable,
    grants_few_voters,
    grants_missing,
    grants_behind,
    grants_outdated,
    role_ignored,
    eviction_stuck,
    deletion_held,
    deletion_failed,
    // ---- attached files ----
    files_no_room,
    files_storage_failed,
    files_held_up,
    files_damaged,
    files_lost,
    files_awaited,
    // ---- the setup ----
    clock_wrong,
    peer_clock_wrong,
    member_unknown,
    member_away,
    members_missing,
    credentials_expire,
    writers_many,
    expiry_needs_members,
    expiry_failed,
    expiry_late,
    // ---- peers ----
    cluster_begun,
  };
  // Tells apart the findings of some codes.
  using Cause = std::variant<std::monostate, Errc, Obstacle, FileObstacle, LinkFault>;

  Code code{};
  Level level{};
  // What it is about: a peer's name or address, a member's id, or a keyspace. Empty for this replica as a
  // whole.
  std::string subject{};
  // Both texts are for people, and may change.
  std::string what{};
  std::string remedy{};
  std::string keyspace{};  // Empty unless it concerns keyspaces. Of several, this is the first.
  std::string store{};     // If it concerns one peer whose store is known: Replica::member_id() there.
  Cause cause{};

  friend bool operator==(const Finding&, const Finding&) = default;
};

// Return the names as they are written above.
SYNCLINE_EXPORT std::string_view to_string(Finding::Code code);
SYNCLINE_EXPORT std::string_view to_string(Finding::Level level);
SYNCLINE_EXPORT std::string_view to_string(LinkFault fault);

// Returns whether no finding is a warning or an error.
SYNCLINE_EXPORT bool is_healthy(std::span<const Finding> findings);
// Returns a JSON array, as all interfaces show it.
SYNCLINE_EXPORT std::string findings_json(std::span<const Finding> findings);

}  // namespace syncline
