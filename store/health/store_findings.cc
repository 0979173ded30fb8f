// The findings about the store and its data.
#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "store/health/diagnosis.h"
#include "store/health/lost_keys.h"
#include "store/health/words.h"
#include "store/system/files.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

constexpr std::uint64_t store_room_min = std::uint64_t{256} << 20;

const char* repair_of(const std::string& keyspace) {
  if (is_agreed(keyspace))
    return "Check the disk. Connect another hub, or a replica that you open from a backup. If that repairs "
           "nothing, drop the keyspace here, and fetch that replica's older copy.";
  return has_votes(keyspace)
             ? "Check the disk. Connect another hub, or restore a backup."
             : "Check the disk. Adopt a device that differs, or connect a hub or device that has the data, "
               "such as a second replica that you open from a backup. A device needs write access for that. "
               "If none has the data, give it up.";
}

}  // namespace

Finding hanging_disk_finding(std::chrono::milliseconds length) {
  return {.code = Finding::Code::disk_hangs,
          .level = Finding::Level::error,
          .what = "The store takes no writes: the disk hasn't answered for " + duration_text(length),
          .remedy = "Check the disk or its mount. The waiting writes go on when it answers."};
}

void Diagnosis::check_store(const FileHealth& file) {
  if (const auto writable = replica_.check_writable(); !writable) {
    const auto refuse = [&](Code code, const char* remedy) {
      add(code, Level::error, {}, "The store takes no writes: " + quote(code, writable.error().detail),
          remedy)
          .cause = writable.error().code;
    };
    if (file.is_overwritten) {
      refuse(Code::store_overwritten,
             "Try a backup before you close the replica. Then restore that, or else the copy, into an empty "
             "folder.");
    } else if (file.is_removed) {
      refuse(Code::store_removed, "Save the data with a backup before you close the replica.");
    } else if (writable.error().code == Errc::disk_full) {
      refuse(Code::disk_full,
             "Make room on the disk, or erase keys or drop a keyspace here. Reads still work.");
    } else if (file.damaged_pages > 0) {
      refuse(Code::disk_failed, "Check the disk, and save the rest with a backup. Reads may fail, too.");
      found_.back().cause = Errc::damaged;
    } else {
      refuse(Code::disk_failed, "Check the disk, and then open the replica again. Reads still work.");
    }
  }
  if (facts_.store_path.empty()) return;
  if (const auto free = os::free_bytes(facts_.store_path); free && *free < store_room_min)
    add(Code::disk_low, Level::warning, {}, fmt::format("The disk has only {} MiB left", *free >> 20),
        "Make room, or the replica will refuse new data. The store reuses the room of erased data, and a "
        "purge "
        "returns that room to the disk.");
  else if (os::free_inodes(facts_.store_path) == 0U)
    add(Code::disk_low, Level::warning, {}, "The disk can take no further file, because it has no free inode",
        "Remove files, or grow the file system.");
}

void Diagnosis::check_damage(const FileHealth& file) {
  if (file.has_lost_commits)
    add(Code::commits_lost, Level::error, {},
        "The write-ahead log was damaged or deleted, or an older file was put back: acknowledged commits are "
        "lost",
        "Check the disk. Peers bring back what they had received. Then give up the lost commits.");
  if (file.damaged_pages > 0)
    add(Code::pages_damaged, Level::error, {},
        fmt::format("{} pages of the store are damaged", file.damaged_pages),
        "Save the rest with a backup, and restore that on a sound disk. If that fails, restore an older "
        "backup, "
        "or start with an empty store. Peers bring the data back.");
  const auto add_damage = [&](std::string what, const std::string& keyspace) {
    add(Code::values_damaged, Level::error, {}, std::move(what), repair_of(keyspace)).keyspace = keyspace;
  };
  const bool has_block = std::ranges::any_of(
      file.quarantined, [](const QuarantinedLeaf& each) { return last_key_of_block(each).has_value(); });
  if (!file.quarantined.empty())
    add_damage(fmt::format("{} {} are damaged and in quarantine", file.quarantined.size(),
                           has_block ? "values or blocks of many documents" : "values"),
               file.quarantined.front().keyspace);
  if (!facts_.withheld.empty()) {
    const std::string& first = facts_.withheld.front();
    Finding& mixed = add(
        Code::values_damaged, Level::error, {},
        fmt::format("This store was copied while it was written. {} keyspaces mix several states, and "
                    "can't be read or written",
                    facts_.withheld.size()),
        has_votes(first) ? "Connect another hub, or restore a backup. Otherwise recover the agreed keyspace."
        : is_agreed(first)
            ? "Connect another hub, or restore a backup."
            : "Connect a hub that has the data, or adopt a device that has it. Otherwise restore a backup, "
              "or give the damage up and keep what is left.");
    mixed.keyspace = first;
    mixed.cause = Errc::damaged;
  }
  if (file.unsound.size() > facts_.withheld.size())
    add_damage(fmt::format("The data of {} keyspaces doesn't match its digest", file.unsound.size()),
               file.unsound.front());
  if (!file.scrub_error.empty())
    add(Code::scrub_failed, Level::error, {}, "The store can't be checked: " + file.scrub_error,
        "Check the disk, and scrub the store. If that fails again, restore a backup.");
  if (file.origin.begins_restore())
    add(Code::restored, Level::notice, {}, std::string(describe(file.origin)),
        "Other hubs bring the newer changes. A device that has more gets a finding of its own.");
}

// The usual remedies would let a device start over, although it may have the only good copy.
void Diagnosis::protect_good_copies(const FileHealth& file) {
  for (Finding& each : found_) {
    const bool blames_peer =
        each.code == Code::changes_lost || each.code == Code::peer_differs ||
        each.code == Code::peer_stalled ||
        (each.code == Code::work_refused && each.cause == Finding::Cause(Obstacle::hub_lost_data));
    if (!blames_peer || !facts_.is_hub || !std::ranges::binary_search(file.unsound, each.keyspace)) continue;
    each.cause = Errc::damaged;
    each.remedy =
        "The data here is damaged, so keep the peer's data. If it is a device that you trust, adopt it.";
  }
}

std::optional<Finding> past_fault_of(const Notice& notice) {
  const auto past = [&](const char* what, const char* remedy) {
    return Finding{Finding::Code::past_fault,
                   Finding::Level::notice,
                   notice.keyspace,
                   fmt::format("{} ({})", what, notice.detail),
                   remedy,
                   notice.keyspace};
  };
  using enum Notice::Kind;
  switch (notice.kind) {
    case divergence_detected:
    case repair_kept:
      return past("Two replicas differed and needed a repair",
                  "Check the disks and the memory of both machines. This report ends after an hour.");
    case dot_reused:
    case amnesia:
    case store_copied:
      return past("A store was copied or restored",
                  "Start each new machine with an empty data folder, or from a backup.");
    case clock_drift:
      return past("A writer's clock is far ahead of the clock here", "Set the clocks, for example by NTP.");
    case commit_failed:
      return past("The disk failed", "Check its free room and its health. This report ends after an hour.");
    case delivery_lost:
      return past("The hubs have refused changes for too long", "Check the policy of the hubs.");
    case change_refused:
      return past("A hub has refused a change", "Check the policy and the log of the hub.");
    case name_limited:
      return past("A device has created too many writer ids or keyspaces",
                  "Repair that device, or take its access away.");
    default:
      return std::nullopt;
  }
}

void Diagnosis::check_past() {
  const auto has_no_room = [](const PassProgress& pass) {
    return pass.problem && pass.problem->code == Errc::disk_full;
  };
  for (const Notice& notice : facts_.notices) {
    // Other findings say whether these still hold.
    const bool is_refusal =
        notice.kind == Notice::Kind::change_refused || notice.kind == Notice::Kind::delivery_lost;
    if (is_refusal && has_delivery(notice.keyspace) && !facts_.is_hub) continue;
    if (notice.kind == Notice::Kind::commit_failed && std::ranges::any_of(passes_, has_no_room)) continue;
    if (auto finding = past_fault_of(notice); finding && shows(notice.keyspace))
      found_.push_back(*std::move(finding));
  }
}

}  // namespace syncline
