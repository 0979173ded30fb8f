// Why a device can't trust what its hubs have acknowledged. Calls that also work offline ask this, because
// they can't wait for a CopyProof.
//
// Internal to store/. Call these functions under the replica's lock.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "store/core/links/links.h"

namespace syncline {

enum class HubDoubt : std::uint8_t {
  none,
  differs,    // A hub has the same changes, but other data. So the copy here may be the only good one.
  lost_role,  // The hubs deny a keyspace in which no manager has ended the user's role.
  unserved,   // The last hubs left the keyspace out without a word. They may be new, or restored.
  fleeting,   // No hub is connected, and the last ones were ephemeral. So they may have ended.
};

// Returns `none` unless this replica is a device, and has the keyspace.
HubDoubt doubt_about_hubs(Engine& engine, const Links& links, std::string_view keyspace, Time now);
// Like doubt_about_hubs(), but takes only what the device remembers. A session may be at work meanwhile.
HubDoubt remembered_doubt(Engine& engine, std::string_view keyspace, Time now);
// Returns whether changes wait, the hubs have lost some, or there is a doubt. The keyspace must exist.
bool may_have_last_copy(Engine& engine, const Links& links, std::string_view keyspace, Time now);

// Returns what a linked hub has whose store takes no writes, if it lacks changes of this device's copy. These
// have fewer copies than the links suggest, and the other hub may have died unnoticed.
std::optional<Version> version_of_failing_hub(Engine& engine, const Links& links, std::string_view keyspace);

// Remembers for offline use that hubs differ in these keyspaces. Forgets those in which a hub is equal again.
void remember_differences(Engine& engine, const Links& links, std::span<const std::string> keyspaces);
// Remembers for offline use which keyspaces the linked hubs leave out. Call it when a hub has sent its lists.
void remember_unserved(Engine& engine, const Links& links, Time now);
// Ends that doubt in the keyspaces that this session's hub lists. Call it after the session has worked.
void forget_served(Engine& engine, const Session& session);
// Remembers whether all hubs of a device are ephemeral. Call it after this session has worked.
void remember_kind_of_hubs(Engine& engine, const Links& links, const Session& session);
// Forgets the stored doubts about a keyspace. Call it when the device gives up its copy.
void forget_difference(Engine& engine, std::string_view keyspace);

}  // namespace syncline
