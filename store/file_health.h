// The health of a replica's file.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/export.h"

namespace syncline {

// A stored leaf that fails its checksum. It can't be read or written until a peer has sent it again.
struct QuarantinedLeaf {
  std::string keyspace;
  std::string key;
  std::string leaf;  // The leaf key, with its whole path (crdt/leaf_key.h).

  friend bool operator==(const QuarantinedLeaf&, const QuarantinedLeaf&) = default;
};

// What a store was when its replica opened it. See docs/operate/durability.md. Later releases may add values.
struct StoreOrigin {
  enum class Verdict : std::uint8_t {
    created,   // The store is new, or it is no file.
    same,      // It continues its last run, and has kept its votes.
    unproven,  // Nothing has changed its files, but a snapshot of its disk would look alike.
    changed,   // Another program has changed its files, and may have put old ones back.
    copy,      // Its files are copies, which may be old.
    restored,  // It lacks changes that it had, or it was a backup.
    declared,  // See Replica::declare_restored().
  };
  enum class Evidence : std::uint8_t {
    none,
    // ---- same ----
    note,
    seal,
    witness,
    // ---- unproven ----
    other_start,  // The machine has restarted, or it is another one.
    other_disk,
    coarse_times,
    no_boot_id,
    // ---- changed ----
    touched,  // The database's time of modification.
    side_files,
    // ---- copy ----
    new_files,
    put_back,
    // ---- restored ----
    backup,
    emptied,
    lost_commits,
    // ---- declared ----
    mark,
  };

  Verdict verdict = Verdict::created;
  Evidence evidence = Evidence::none;
  // The store has lost its votes as `unproven`, now or earlier, and no later opening has found a sign of old
  // files.
  bool lost_votes_unchanged = false;

  bool may_be_old() const { return verdict >= Verdict::changed; }
  // Returns whether a restore is due. Lost commits have a report of their own.
  bool begins_restore() const { return verdict >= Verdict::restored && evidence != Evidence::lost_commits; }

  friend bool operator==(const StoreOrigin&, const StoreOrigin&) = default;
};

// Return the names as they are written above.
SYNCLINE_EXPORT std::string_view to_string(StoreOrigin::Verdict verdict);
SYNCLINE_EXPORT std::string_view to_string(StoreOrigin::Evidence evidence);
// Returns a sentence for people, without a full stop.
SYNCLINE_EXPORT std::string_view describe(const StoreOrigin& origin);

// Counts start when the replica is opened.
struct FileHealth {
  std::uint64_t pages = 0;                   // In the file, 4,096 bytes each.
  std::uint64_t pages_checked = 0;           // By scrubs.
  std::uint64_t scrubs = 0;                  // How often all pages were checked.
  std::uint64_t mended_pages = 0;            // Repaired: one byte or an empty sector was wrong.
  std::uint64_t damaged_pages = 0;           // Their content is lost, so the replica writes nothing any more.
  std::uint64_t mended_leaves = 0;           // Written again after they were quarantined.
  std::vector<QuarantinedLeaf> quarantined;  // The current ones, sorted. At most 4,096.
  int migrated_percent = 100;                // Below 100 while the data of an older format is converted.
  // The database, its log or the folder of attached files was removed or replaced while it was open.
  // Replica::check_writable() says which one, and what to do.
  bool is_removed = false;
  bool is_from_backup = false;  // The file was a backup until this replica opened it.
  // Keyspaces whose data doesn't match its digest, sorted. Keys may be missing or outdated until a peer
  // repairs them.
  std::vector<std::string> unsound{};
  // The write-ahead log has lost acknowledged commits. It stays set until Replica::give_up_lost_commits().
  bool has_lost_commits = false;
  std::uint64_t rebuilds = 0;  // How often the file was written anew because of damaged pages.
  // When a scrub last ended that had checked the log, all pages and all digests. On the wall clock.
  std::optional<std::chrono::milliseconds> verified_at{};
  std::string scrub_error{};  // Why the last step of a scrub failed. Empty if it didn't.
  // A kind of `is_removed`: a copy was written into an open file, so reads may mix two states.
  bool is_overwritten = false;
  StoreOrigin origin{};
};

// What is damaged in a backup. It is known as damaged there, too, so peers can repair a restored replica.
struct DamagedData {
  std::vector<QuarantinedLeaf> quarantined;  // For a lost page, the key before the lost ones.
  std::vector<std::string> unsound;          // See FileHealth::unsound.

  bool empty() const { return quarantined.empty() && unsound.empty(); }
};

}  // namespace syncline
