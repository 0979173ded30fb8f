#include "service/attachments/file_report.h"

#include <algorithm>
#include <set>

#include "service/access/user_view.h"
#include "service/attachments/file_words.h"

namespace syncline::service {
namespace {

constexpr std::size_t shown_transfers_max = 10;

constexpr std::pair<const char*, std::uint64_t AttachmentReport::*> file_counts[] = {
    {"files", &AttachmentReport::files},
    {"bytes", &AttachmentReport::bytes},
    {"unsent", &AttachmentReport::unsent},
    {"unsent_bytes", &AttachmentReport::unsent_bytes},
    {"fetching", &AttachmentReport::fetching},
    {"missing", &AttachmentReport::missing},
    {"refused", &AttachmentReport::refused},
    {"damaged", &AttachmentReport::damaged},
    {"unreferenced", &AttachmentReport::unreferenced}};

// Returns null for an obstacle that passes by itself.
const char* advice_for_files(FileObstacle obstacle) {
  switch (obstacle) {
    case FileObstacle::wrong_hash:
      return "Run syncline scrub on the sender, and attach the file again.";
    case FileObstacle::disk_full:
      return "Make room on the receiver's disk, or lower its --files-free-mib.";
    case FileObstacle::too_large:
      return "Raise --files-size-mib on the hubs, or remove the reference.";
    case FileObstacle::keyspace_quota:
      return "Raise --files-keyspace-mib on the hubs, or remove references and run syncline purge there.";
    case FileObstacle::daily_quota:
      return "Wait for a day, or raise --files-daily-mib on the hubs.";
    case FileObstacle::storage:
      return "Check the hub's folder or bucket. There, syncline doctor names the error.";
    case FileObstacle::no_access:
      return "Give the device the right to write in this keyspace.";
    case FileObstacle::no_hub:
      return "Connect a hub that holds this keyspace.";
    case FileObstacle::older_hub:
      return "Upgrade the hub. The files stay here until then.";
    default:
      return nullptr;
  }
}

}  // namespace

FilesReport::FilesReport(const Call& call)
    : files_(call.daemon.replica.files()),
      keyspaces_(files_.reports()),
      storage_error_(files_.storage_error()) {
  const std::string prefix = call.request.parameter("prefix").value_or("");
  std::erase_if(keyspaces_, [&](const AttachmentReport& each) {
    return !each.keyspace.starts_with(prefix) || !call.caller.may(Access::read, each.keyspace);
  });
  for (const AttachmentReport& each : keyspaces_)
    for (const auto& count : file_counts) total_.*count.second += each.*count.second;
  if (call.caller.is_user()) storage_error_.reset();
  if (storage_error_ && !call.caller.is_operator && call.caller.proof.rules.is_limited())
    storage_error_->detail = hidden_detail;
}

std::uint64_t FilesReport::unequal() const {
  std::uint64_t sum = 0;
  for (const AttachmentReport& each : keyspaces_)
    sum += each.lacking - std::min(each.missing, each.lacking) + each.only_here;
  return sum;
}

std::string FilesReport::text() const {
  std::string text =
      fmt::format("{} here, with {}", file_count_text(total_.files), file_size_text(total_.bytes));
  for (const auto& [word, count] :
       {std::pair("unsent", total_.unsent), std::pair("fetching", total_.fetching),
        std::pair("missing", total_.missing), std::pair("refused", total_.refused),
        std::pair("damaged", total_.damaged)})
    if (count > 0) text += fmt::format("; {} {}", count, word);
  return storage_error_ ? text + "; their storage fails" : text;
}

Json FilesReport::json() const {
  Json transfers = Json::array();
  for (const AttachmentReport& each : keyspaces_) {
    if (each.unsent + each.fetching + each.refused == 0 || transfers.size() == shown_transfers_max) continue;
    std::vector<AttachmentStatus> all = files_.list(each.keyspace);
    std::erase_if(all, [](const AttachmentStatus& file) {
      return file.state != AttachmentState::unsent && file.state != AttachmentState::fetching &&
             file.state != AttachmentState::refused;
    });
    std::stable_partition(all.begin(), all.end(),
                          [](const AttachmentStatus& file) { return file.bytes_done > 0; });
    all.resize(std::min(all.size(), shown_transfers_max - transfers.size()));
    for (const AttachmentStatus& file : all) transfers.push_back(Json::parse(attachment_json(file)));
  }
  Json json = {{"text", text()}, {"transfers", std::move(transfers)}};
  for (const auto& count : file_counts) json[count.first] = total_.*count.second;
  return json;
}

void FilesReport::diagnose(std::vector<Finding>& found) const {
  if (storage_error_)
    found.push_back(
        {LogLevel::error, "The storage of files fails: " + storage_error_->detail,
         "Remove that cause. Senders keep their bytes and try again, and other data still syncs."});
  std::set<FileObstacle> reported;
  const auto report = [&](FileObstacle obstacle, const char* what, const std::string& keyspace) {
    if (const char* const advice = advice_for_files(obstacle);
        advice != nullptr && reported.insert(obstacle).second)
      found.push_back({LogLevel::warning,
                       fmt::format("{} in \"{}\": {}", what, keyspace, file_error(obstacle).detail), advice});
  };
  if (storage_error_) reported.insert(FileObstacle::storage);
  for (const AttachmentReport& each : keyspaces_) {
    report(each.turned_away, "This hub has refused a file", each.keyspace);
    report(each.obstacle, "Files are held up", each.keyspace);
  }
  const auto count = [&](std::uint64_t AttachmentReport::*kind, LogLevel level, const char* what,
                         const char* advice) {
    const auto first = std::find_if(keyspaces_.begin(), keyspaces_.end(),
                                    [&](const AttachmentReport& each) { return each.*kind > 0; });
    if (first == keyspaces_.end()) return;
    found.push_back(
        {level,
         fmt::format("{} {}, for example in \"{}\"", what, file_count_text(total_.*kind), first->keyspace),
         advice});
  };
  count(&AttachmentReport::damaged, LogLevel::error, "The storage has damaged or lost",
        "Connect a peer that has them, or attach their copies from a backup with syncline file attach.");
  count(&AttachmentReport::missing, LogLevel::warning, "No connected peer has",
        "Their writers send them when they connect. After a restore, also restore the files of the backup. "
        "syncline file list names them.");
}

}  // namespace syncline::service
