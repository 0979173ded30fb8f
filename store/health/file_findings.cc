// The findings about attached files. Each cause gets one, however many keyspaces have it.
#include <algorithm>
#include <set>

#include "fmt/core.h"
#include "store/health/diagnosis.h"
#include "store/health/words.h"
#include "store/system/files.h"

namespace syncline {
namespace {

// Returns null for an obstacle that passes by itself.
const char* remedy_for_files(FileObstacle obstacle) {
  switch (obstacle) {
    case FileObstacle::wrong_hash:
      return "Scrub the sender, and attach the file again.";
    case FileObstacle::disk_full:
      return "Make room on the receiver's disk, or let it keep less room free.";
    case FileObstacle::too_large:
      return "Let the hubs take larger files, or remove the reference.";
    case FileObstacle::keyspace_quota:
      return "Raise the hubs' quota for a keyspace, or remove references and purge there.";
    case FileObstacle::daily_quota:
      return "Wait for a day, or raise the hubs' daily quota.";
    case FileObstacle::storage:
      return "Check the hub's folder or bucket. Its findings name the error.";
    case FileObstacle::no_access:
      return "Give the device the right to write in this keyspace.";
    case FileObstacle::no_hub:
      return "Connect a hub that replicates this keyspace.";
    case FileObstacle::older_hub:
      return "Upgrade the hub. The files stay here until then.";
    default:
      return nullptr;
  }
}

}  // namespace

void Diagnosis::check_file_room() {
  if (facts_.files_path.empty()) return;
  const auto free = os::free_bytes(facts_.files_path);
  if (!free || *free >= facts_.file_room_min) return;
  add(Code::files_no_room, facts_.uses_files ? Level::warning : Level::notice, {},
      fmt::format(
          "No file can be attached or received: the disk has {} MiB left, and files leave {} MiB free",
          *free >> 20, facts_.file_room_min >> 20),
      "Make room on the disk, or let files leave less room free.");
}

void Diagnosis::check_files() {
  const Attachments files = replica_.files();
  std::set<FileObstacle> reported;
  if (const auto error = files.storage_error()) {
    add(Code::files_storage_failed, Level::error, {},
        "The storage of files fails: " + quote(Code::files_storage_failed, error->detail),
        "Remove that cause. Senders keep their bytes and try again, and other data still syncs.")
        .cause = error->code;
    reported.insert(FileObstacle::storage);
  }
  std::vector<AttachmentReport> reports = files.reports();
  std::erase_if(reports, [&](const AttachmentReport& each) { return !shows(each.keyspace); });
  const auto report = [&](FileObstacle obstacle, Level level, const char* what, const std::string& keyspace) {
    const char* const remedy = remedy_for_files(obstacle);
    if (remedy == nullptr || !reported.insert(obstacle).second) return;
    found_.push_back({Code::files_held_up, level, keyspace,
                      fmt::format("{} in \"{}\": {}", what, keyspace, file_error(obstacle).detail), remedy,
                      keyspace, "", obstacle});
  };
  for (const AttachmentReport& each : reports)
    report(each.obstacle, Level::warning, "Files are held up", each.keyspace);
  // That is one sender's affair. If this hub is the cause, another finding says so for as long as it is.
  for (const AttachmentReport& each : reports)
    report(each.turned_away, Level::notice, "This hub has refused a file", each.keyspace);

  const auto count = [&](auto count_in, Code code, Level level, const char* what, const char* remedy) {
    const auto first =
        std::ranges::find_if(reports, [&](const AttachmentReport& each) { return count_in(each) > 0; });
    if (first == reports.end()) return;
    std::uint64_t total = 0;
    for (const AttachmentReport& each : reports) total += count_in(each);
    add(code, level, first->keyspace,
        fmt::format("{} {}, for example in \"{}\"", what, file_count_text(total), first->keyspace), remedy)
        .keyspace = first->keyspace;
  };
  count(std::mem_fn(&AttachmentReport::damaged), Code::files_damaged, Level::error,
        "The storage has damaged or lost",
        "Connect a peer that has them, or attach their copies from a backup.");
  count([](const AttachmentReport& each) { return each.missing - each.awaited; }, Code::files_lost,
        Level::warning, "No connected peer has",
        "Their writers send them when they connect. After a restore, also restore the files of the backup.");
  count(std::mem_fn(&AttachmentReport::awaited), Code::files_awaited, Level::notice, "This hub still awaits",
        "Their writers send them when they connect.");
}

}  // namespace syncline
