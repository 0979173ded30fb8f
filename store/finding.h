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
#include "../wire/values.h"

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
  // Later releases may add values. The remedies name the daemon's commands, which have calls of similar
  // names. The manual's page of findings comes from these comments.
  enum class Code : std::uint8_t {
    // ---- the store ----
    // Error: The disk has no room, so the store takes no writes. Reads still work.
    // Remedy: Make room on the disk. Or erase keys or drop a keyspace at this replica, which still works. See
    // docs/operate/durability.md.
    disk_full,
    // Error: A write to the disk has failed, so the store takes no more writes. Reads still work, unless
    // pages
    // are damaged.
    // Remedy: Check the disk. Then open the replica again, or restart the daemon. If pages are damaged, save
    // the
    // rest with `syncline backup`. See docs/operate/durability.md.
    disk_failed,
    // Error: The disk hasn't answered a write for a minute. The replica reports nothing else meanwhile.
    // Remedy: Check the disk or its mount. The waiting writes go on when it answers. See
    // docs/operate/durability.md.
    disk_hangs,
    // Warning: The store's disk has less than 256 MiB left, or no free inode.
    // Remedy: Make room before the disk is full. The store reuses the room of erased data, and `syncline
    // purge` returns that room to the disk. See docs/operate/removing.md.
    disk_low,
    // Error: A file of the open store was removed or replaced, so the store takes no writes.
    // Remedy: Save the data with `syncline backup` before you close the replica. Then restore that backup.
    // See docs/operate/durability.md.
    store_removed,
    // Error: A file of the open store was overwritten, for example with an earlier copy. The store takes no
    // writes, and reads may mix both states.
    // Remedy: Try `syncline backup` before you close the replica. Then restore that backup, or else the copy,
    // into an empty folder. See docs/operate/durability.md.
    store_overwritten,
    // ---- its data ----
    // Error: The store has lost writes that it had acknowledged. Its write-ahead log was damaged or deleted,
    // or an older file was put back.
    // Remedy: Check the disk, and let peers bring back what they had received. Then accept the loss of the
    // rest with `syncline give-up --commits`. See docs/operate/durability.md.
    commits_lost,
    // Error: Pages of the store's file are damaged.
    // Remedy: Save the rest with `syncline backup`, and restore that on a sound disk. If that fails, restore
    // an older backup, or start with an empty store. Peers bring the data back. See
    // docs/operate/durability.md.
    pages_damaged,
    // Error: Some values fail their checksums, or a keyspace doesn't match its digest. The disk has damaged
    // the data, or the store was copied while it was written.
    // Remedy: Check the disk, and list the damage with `syncline scrub`. Connect a hub that has the data, or
    // one that you start from a backup, or adopt a device. Otherwise keep what is left with `syncline give-up
    // KEYSPACE`. An agreed keyspace needs another hub or a backup. See docs/operate/repair.md.
    values_damaged,
    // Error: The scrub, which checks all stored data, couldn't finish. So damage may go unnoticed.
    // Remedy: Check the disk, and run `syncline scrub`. If that fails again, restore a backup. See
    // docs/operate/durability.md.
    scrub_failed,
    // Notice or warning: The store comes from a backup, or was declared as restored, so it may lack newer
    // changes. A daemon warns if it began without its data, if its grants are older, or if an offline device
    // has more.
    // Remedy: Other hubs bring the newer changes. If roles are paused, set or remove each of them. On a
    // daemon, `syncline restored` lists what is left to do, and `syncline restored --done` ends the finding.
    // See docs/operate/recovery.md#restore-a-hub-from-a-backup.
    restored,
    // Notice: Something went wrong in the last hour. For example, a write to the disk failed, or two replicas
    // differed and needed a repair.
    // Remedy: Remove the cause that the finding names, so that the fault doesn't return. The finding ends by
    // itself.
    past_fault,
    // ---- peers ----
    // Warning: This new replica hasn't received its cluster's data yet, so it isn't ready.
    // Remedy: Wait, or check the links to the other hubs. If no data exists anywhere, or this hub has all
    // that is left, run `syncline bootstrap`. See docs/operate/bootstrap.md.
    joining,
    // Warning: The cluster has begun without a hub that `join` names. That hub doesn't answer, and may have
    // other data.
    // Remedy: Start that hub, and its data will be merged. If it is gone for good, run `syncline forget
    // ADDRESS`. See docs/operate/bootstrap.md.
    seed_missing,
    // Warning: A known hub isn't connected. The `cause` says why, such as `nobody_listens` or `other_secret`.
    // Remedy: Check that the hub runs, that its port is open, and that both ends have the same cluster and
    // matching keys. If it is gone for good, take it out of each `join`, and run `syncline forget ADDRESS`.
    // See docs/troubleshooting.md.
    hub_away,
    // Notice: This replica can't connect to a hub, but syncs with it through another hub.
    // Remedy: No data is held up. To get the direct link back, remove the `cause`, as for `hub_away`.
    hub_indirect,
    // Notice: Ephemeral hubs have stopped answering without leaving. They were probably killed.
    // Remedy: If they still run, check the network. Otherwise do nothing: they are forgotten after a while,
    // unless `join` names them. See docs/operate/instances.md.
    hubs_vanished,
    // Warning: This hub reaches too few of the hubs that it knows, so a partition may hide newer data from
    // it. A device reports this if all its hubs do.
    // Remedy: Check the network. If the others are gone for good, start new hubs, or run `syncline forget
    // ADDRESS`. See docs/operate/instances.md.
    cut_off,
    // Notice: Another machine has dialled this node, and was refused. The `cause` says why.
    // Remedy: Ignore this unless it is one of your machines. If it is, compare its cluster and its keys with
    // those here. See docs/troubleshooting.md.
    stranger_refused,
    // Warning: A connected hub runs on a copy of this store, for example because a machine was cloned.
    // Remedy: Stop one of the two. Start it again with an empty data folder, or from a backup. See
    // docs/operate/durability.md.
    store_cloned,
    // Warning or notice: A connected peer and this replica have differed for at least a minute, and come no
    // closer. A slow link or a large difference gets more time. For a user's device, this is a notice.
    // Remedy: Check the link, and the disks at both ends. The peer's own findings may say more.
    peer_stalled,
    // Error or notice: A peer has the same changes as this replica, but other data. So one of the two copies
    // is damaged. For a user's device, this is a notice.
    // Remedy: Run `syncline scrub` on both. Keep both until then, because either may have the only good copy.
    // See docs/operate/durability.md.
    peer_differs,
    // Error or warning: A device has changes that this hub has lost, for example in a restore. While that
    // device is offline, this is a warning.
    // Remedy: Connect a hub that has the changes. If there is none and you trust the device, run `syncline
    // adopt NAME KEYSPACE`. For an agreed keyspace, run `syncline recover KEYSPACE` instead. See
    // docs/operate/recovery.md#devices-have-changes-that-the-hubs-lost.
    changes_lost,
    // Error or notice: This hub refuses a device's changes, which stay on the device. The `cause` says why,
    // such as `read_only`. For a user's device, this is a notice, unless the hub is at fault.
    // Remedy: Remove the cause, for example with `syncline grant KEYSPACE USER ROLE`. The changes then arrive
    // by themselves. Or let the device set them aside. See docs/apps/delivery.md.
    work_refused,
    // Error: The hubs refuse this device's changes in a keyspace, or have lost changes that it has. The
    // `cause` says why.
    // Remedy: Remove the cause on the hubs. The changes then arrive by themselves. Or set them aside with
    // `syncline start-over KEYSPACE`. See docs/apps/delivery.md.
    work_undelivered,
    // Warning: This device can't sync a keyspace, although no hub has refused a change. For example, it needs
    // a new token, or has no access. The `cause` says which.
    // Remedy: Remove the cause. The keyspace's delivery has a remedy for each one. See docs/apps/delivery.md.
    sync_hindered,
    // Error: A peer sends the whole state of a keyspace, and this replica can't store it.
    // Remedy: If the `cause` is `disk_full`, make room for two more copies of that data. If it is `limit`,
    // split the keyspace, or don't replicate it here. Otherwise check the disks at both ends. See
    // docs/limits.md.
    pass_failed,
    // Warning: This replica's data is over 30 s older than that of a connected hub, so reads here give old
    // answers. The text names the cause, such as a link that carries less than is written.
    // Remedy: Give the link more bandwidth, or write less. After an outage, wait until the replica has caught
    // up. See docs/operate/health.md#old-data.
    data_stale,
    // Warning: No connected hub holds a keyspace, so changes to it reach no hub. A hub inside an app also
    // reports this if it keeps none of its peers' keyspaces.
    // Remedy: Check the spelling of the name. Start a hub that holds it, or let two hubs hold a prefix of it.
    // In an app, open the keyspaces, or set the option `hold`. See
    // docs/operate/groups.md#keyspaces-without-a-hub.
    keyspace_unheld,
    // Error: This replica has reached its limit of keyspaces, so it lacks some that its peers offer and that
    // it
    // should hold. A new replica doesn't become ready.
    // Remedy: Drop keyspaces that are no longer needed, or split them among groups of hubs. In an app, you
    // can
    // also raise the option `hold_max`. See docs/limits.md.
    keyspaces_declined,
    // ---- voters and grants ----
    // Warning or error: Voters of an agreed keyspace are away. If no majority is left, this is an error, and
    // no change can be decided.
    // Remedy: Start those voters, or check the links to them. If one has a new disk, name its new id with
    // `syncline voters KEYSPACE ID ID ID`. If most are lost for good, run `syncline recover KEYSPACE` on one
    // hub. See docs/apps/agreed.md#if-most-voters-are-lost.
    voters_missing,
    // Warning or error: A voter of an agreed keyspace is connected, but doesn't vote. If no majority is left,
    // this is an error.
    // Remedy: Read that voter's findings. It may have lost its vote, or its disk may be full. See
    // docs/apps/agreed.md#restarts-and-restores.
    voters_silent,
    // Error: A majority of the voters seems to be there, but didn't decide the last change in time.
    // Remedy: Read the findings of each voter. If they can write and this is a device, run `syncline rejoin
    // KEYSPACE` here. See docs/apps/agreed.md.
    voters_undecided,
    // Error: This store may no longer vote in an agreed keyspace, because its files were moved, copied or
    // changed.
    // Remedy: The other voters name a hub again within seconds. If they don't, name its new id with `syncline
    // voters`. If no majority is left and these files are the newest, stop the daemon and run `syncline vouch
    // KEYSPACE`. See docs/apps/agreed.md#restarts-and-restores.
    vote_lost,
    // Warning: This device has votes that its hubs lack, because it got them from a hub that is now away.
    // They do no harm, but the device doesn't become equal to its hubs.
    // Remedy: If that hub is lost for good, run `syncline rejoin KEYSPACE` on the device. See
    // docs/apps/agreed.md.
    votes_stranded,
    // Error: An agreed keyspace was founded on two replicas. It has two histories, which never merge.
    // Remedy: Choose the data to keep. On each replica with the other data, run `syncline rejoin KEYSPACE`.
    // See docs/apps/agreed.md#if-a-keyspace-was-founded-twice.
    founded_twice,
    // Error: The voters of the grants can't decide, so no user can be invited or removed.
    // Remedy: Start the voters that are away. If most are lost for good or were restored, run `syncline
    // recover-grants` on one hub. See docs/users/grants.md#if-most-voters-are-lost.
    grants_undecidable,
    // Notice: The grants have two voters, or one among several hubs. The loss of one voter would stop all
    // changes of roles.
    // Remedy: Make three hubs the voters, with `syncline voters KEYSPACE ID ID ID`. See
    // docs/users/grants.md#several-hubs.
    grants_few_voters,
    // Error: This hub lacks the grants, so its users get no keyspace with roles.
    // Remedy: Connect it to the other hubs, whose policy must let it carry that keyspace. In a new cluster,
    // run `syncline voters KEYSPACE --found` once. See docs/users/grants.md#several-hubs.
    grants_missing,
    // Error: This new or restored hub hasn't caught up with the grants, so its users get no keyspace with
    // roles.
    // Remedy: Connect it to a majority of the voters of the grants. See docs/users/grants.md#several-hubs.
    grants_behind,
    // Warning or notice: A device knows a later change of a role than this hub, so removed users may have
    // their roles again. If the hub doubts the device's claim, this is a notice.
    // Remedy: If the hub's disk went back to a snapshot, stop the daemon and run `syncline restored
    // --declare`. Then repeat the later changes of roles. If the device is wrong, set that user's role again.
    // See docs/operate/recovery.md#a-device-knows-newer-grants.
    grants_outdated,
    // Warning: This device's user has a role in a keyspace, but the hub gives no access to it.
    // Remedy: If the hub was restored, give the role again, because the device may have the last copy.
    // Otherwise check the hub's policy. See docs/users/access.md.
    role_ignored,
    // Warning: This device's user has lost a keyspace. The device can't remove its copy, because it can't set
    // its unsent changes aside.
    // Remedy: Make room on the disk. Or list what was set aside earlier with `syncline set-aside`, and remove
    // items with `syncline dismiss`. See docs/users/grants.md#on-a-device.
    eviction_stuck,
    // Warning: A user was deleted during a restore. The user is shut out, but the hub has kept that user's
    // keyspaces.
    // Remedy: Finish the restore, and then repeat `syncline delete-user USER`. See
    // docs/operate/deletion.md#after-a-restore.
    deletion_held,
    // Warning: A keyspace was deleted, but this hub couldn't remove its copy.
    // Remedy: Check the disk. The hub keeps trying. See docs/users/grants.md#delete.
    deletion_failed,
    // ---- attached files ----
    // Warning or notice: The disk has less room than attached files must leave free, so no file can be
    // attached or received. While the replica uses no files, this is a notice.
    // Remedy: Make room on the disk, or lower `--files-free-mib`. See docs/operate/file-storage.md#limits.
    files_no_room,
    // Error: The folder or bucket for attached files fails. The finding quotes the error.
    // Remedy: Repair the folder or the bucket. Senders keep their files and try again, and other data still
    // syncs. See docs/operate/file-storage.md.
    files_storage_failed,
    // Warning or notice: Attached files can't be transferred. The `cause` says why, such as a size limit, a
    // quota or a full disk. On the hub that has refused a file, this is a notice.
    // Remedy: Remove the cause, for example by raising the hubs' limit. Or remove the reference to the file.
    // See docs/operate/file-storage.md#limits.
    files_held_up,
    // Error: Attached files that this replica had stored are damaged or gone.
    // Remedy: Connect a peer that has them, or attach their copies from a backup with `syncline file attach
    // KEYSPACE FILE`. See docs/operate/file-storage.md.
    files_damaged,
    // Warning: The data refers to attached files that no connected peer has.
    // Remedy: List them with `syncline file list KEYSPACE`. Their writers send them when they connect. After
    // a restore, also restore the files of the backup. See docs/operate/file-storage.md.
    files_lost,
    // Notice: The data refers to attached files that their writers haven't sent to this hub yet.
    // Remedy: Wait until the writers connect. `syncline file list KEYSPACE` lists the files. See
    // docs/apps/attachments.md.
    files_awaited,
    // ---- the setup ----
    // Warning: The clock here differs from those of most connected hubs, by default by more than 10 minutes.
    // Keys then expire, and tokens end, at the wrong time.
    // Remedy: Set the wrong clock, for example by NTP. If there are two hubs, both warn, so check both.
    clock_wrong,
    // Notice: The clock of a connected hub differs from the clock here, by default by more than 10 minutes.
    // Remedy: Set that hub's clock, for example by NTP.
    peer_clock_wrong,
    // Warning: The list of members has an id that has never answered.
    // Remedy: Start that replica. If the id is wrong, run `syncline members remove ID`. See
    // docs/concepts/consistency.md#members.
    member_unknown,
    // Warning or notice: A member isn't connected. Writes that all members must confirm wait for it, and so
    // does the erasing of expired keys. For a device, this is a notice.
    // Remedy: Start it. If it is gone for good or has a new store, run `syncline members remove ID`. Then add
    // its successor with `syncline members add ID`. See docs/concepts/consistency.md#members.
    member_away,
    // Error or warning: So many members are away that no majority can confirm a write. This is a warning if
    // the absent hubs alone would leave a majority, because devices may only be asleep. A member that may
    // have
    // lost writes also warns if too few others are left for it to catch up.
    // Remedy: Start each of them, or replace them as for `member_away`. See
    // docs/concepts/consistency.md#members.
    members_missing,
    // Warning or error: This node's certificate or token expires within 30 days. Once it has expired, this is
    // an error.
    // Remedy: Make a new one with `syncline-keys`, and run `syncline reload`. See
    // docs/users/security.md#certificates.
    credentials_expire,
    // Warning: A keyspace has had at least half of the 1,048,576 writers that it can have.
    // Remedy: Copy its values into a keyspace with a new name, let all writers use that one, and drop the old
    // one. See docs/operate/instances.md.
    writers_many,
    // Warning: Several hubs have keys that expire, but no members are listed, so expired keys are hidden but
    // not erased. Or this hub is no member, so others can erase a key that was renewed here.
    // Remedy: Add each lasting hub with `syncline members add ID`. Start hubs that are replaced with
    // `--ephemeral` instead. See docs/apps/expiry.md.
    expiry_needs_members,
    // Warning: Expired keys are hidden, but erasing them has failed. The finding quotes the error.
    // Remedy: Remove the cause of that error. The replica keeps trying. See docs/apps/expiry.md.
    expiry_failed,
    // Warning: Expired keys are hidden, but not erased, because other hubs haven't confirmed the time for 5
    // minutes.
    // Remedy: Check that they run and can be reached, with the same rules and a correct clock. If one is gone
    // for good, run `syncline members remove ID`, or `syncline forget ADDRESS` for an ephemeral hub. See
    // docs/apps/expiry.md.
    expiry_late,
    // ---- peers ----
    // Notice: This hub began a new cluster in the last hour, because it found no data or was told to.
    // Remedy: If the cluster is new, do nothing. If it had data before, connect a replica that has the data.
    // See docs/operate/bootstrap.md#what-you-see.
    cluster_begun,
    // ---- the setup ----
    // Notice: A keyspace has had many writers, and each new instance adds one for good.
    // Remedy: Set `reuse_ids` on all instances and their hubs, unless running machines are cloned. See
    // docs/operate/writer-ids.md.
    ids_growing,
    // Warning or notice: A name has used three quarters of its quota of ids in a keyspace. For a user's
    // devices, this is a notice.
    // Remedy: Set `reuse_ids` on that name's instances and on their hubs. See docs/operate/writer-ids.md.
    ids_near_quota,
    // Warning or notice: Rights of a bounded counter belong to an id under which no store seems to write. The
    // instance that asked this replica for them is away, or they belong to a former id of this store. For a
    // former id, this is a notice.
    // Remedy: If no store writes under that id any more, wait until this replica has the changes of all its
    // peers. Then take the rights over on one replica. See
    // docs/types/bounded_counter.md#recover-rights-from-a-lost-store.
    rights_stranded,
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
