// The inside of a FileExchange. An event only changes facts and stirs their entries. settle() then derives
// what follows: who is asked and told, what is pulled, and when to try again.
//
// Internal to sync/attachments/.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "sync/attachments/daily_uploads.h"
#include "sync/attachments/file_exchange.h"
#include "sync/attachments/file_line.h"
#include "sync/attachments/file_pace.h"
#include "sync/attachments/file_pull.h"
#include "sync/attachments/file_supply.h"

namespace syncline {
namespace attaching {

// The files of one keyspace.
struct Shelf {
  std::map<std::pair<FileHash, std::uint64_t>, Entry> entries;
  Line unsent;
  Line refused;  // Those of `unsent` that are damaged, or that a hub has refused.
  Line to_ask_writers;
  std::uint64_t used_bytes = 0;  // Stored and reserved, without garbage.
  std::uint64_t garbage_bytes = 0;
  std::optional<Millis> searched_at;
  bool had_records = false;   // An earlier run had files here, so it would have a record of each.
  std::size_t leavers = 0;    // Calls of begin_leaving() without their end.
  bool is_announced = false;  // Linked hubs have heard that there are files.
  FileObstacle turned_away = FileObstacle::none;
};

// One link.
struct Channel {
  static constexpr std::size_t pulls_max = 8;
  static constexpr std::size_t device_talks_max = 1'024;  // Offers may take as many again.
  static constexpr std::size_t device_answers_max = 4'096;

  Channel(FileLinkId number, FilePeer its_peer, const Line& to_offer, const Line& to_seek,
          std::set<FileLinkId>& woken)
      : id(number), peer(std::move(its_peer)), offers(to_offer), questions(to_seek), to_wake(woken) {}

  // Returns whether the file exists for the peer.
  bool may_see(const Entry& entry) const { return entry.is_here() && !(entry.is_erased && peer.is_user()); }
  // Returns whether the peer may hear that the file is here. A reserve hub gets a new file from the active
  // one, or the device would upload it twice.
  bool may_pull(const Entry& entry) const {
    return may_see(entry) && (peer.takes_uploads || !entry.is_unsent());
  }
  // Only a device that asks without reading reaches the limit.
  void send(FileMessage message) {
    if (peer.reads_files && (peer.is_hub || outbox.size() < device_answers_max))
      outbox.push_back(std::move(message));
    to_wake.insert(id);
  }
  void refuse(const FileId& file, FileObstacle why) {
    send({.kind = FileMessage::Kind::refused, .file = file, .obstacle = why});
  }
  void confirm(const FileId& file, Receipt receipt) {
    send({.kind = FileMessage::Kind::stored,
          .file = file,
          .copies = receipt.copies,
          .is_safe = receipt.is_safe});
  }

  FileLinkId id;
  FilePeer peer;
  std::list<FileMessage> outbox;
  Canvass offers;
  Canvass questions;  // Only a hub is asked along its line.
  // For a device: how far it was asked along Shelf::to_ask_writers of each shared keyspace, and where more
  // waits.
  std::map<std::string, Line::Place, std::less<>> asked_until;
  std::set<std::string> to_ask_in;
  Line talks;    // The entries that have a Talk with this link.
  Line sources;  // Those that wait to be pulled here.
  std::list<Pull> pulls;
  Pace pace;
  Supply supply;
  std::set<FileLinkId>& to_wake;
};

// A job that waits for its result.
struct Errand {
  FileJob job;  // Without its bytes.
  FileLinkId link = 0;
  bool was_resumed = false;  // Its partial file existed before.
  std::string payer{};       // The name that gets its quota back if the job fails.
};

// Even an empty file takes memory and a place in a folder.
constexpr std::uint64_t quota_cost(std::uint64_t size) { return std::max<std::uint64_t>(size, 4'096); }

}  // namespace attaching

class FileExchange::Impl {
 public:
  Impl(const FileLimits& limits, const FileSurroundings& surroundings)
      : limits_(limits), surroundings_(surroundings) {}

 private:
  friend class FileExchange;
  using Bytes = FileRecord::Bytes;
  using Channel = attaching::Channel;
  using Entry = attaching::Entry;
  using Errand = attaching::Errand;
  using Line = attaching::Line;
  using Millis = attaching::Millis;
  using Pull = attaching::Pull;
  using Receipt = attaching::Receipt;
  using Shelf = attaching::Shelf;
  using Talk = attaching::Talk;

  // ---- entries, and what follows from them (file_settling.cc) ----
  Impl& at(Time now);
  Shelf& shelf(std::string_view keyspace);
  Shelf* find_shelf(std::string_view keyspace);
  std::vector<Entry*> entries_of(std::string_view keyspace);
  Entry* find(const FileId& file);
  // Finds or adds an entry, and stirs it.
  Entry& enter(const FileId& file);
  void stir(Entry& entry) { stirred_.set(entry, true); }
  void save(Entry& entry);
  bool is_wanted(const Entry& entry) const;
  // Only this function erases entries.
  void settle();
  void settle(Entry& entry);
  void settle_erasure(Entry& entry, const Shelf& home);
  void settle_cache(Entry& entry);
  void settle_quota(Entry& entry, Shelf& home);
  bool awaits_reference(const Entry& entry) const;
  void plan_retry(Entry& entry, bool is_needed);
  void retry(Entry& entry);
  void forget_obstacle(Entry& entry);

  // ---- offers, questions and receipts (file_talks.cc) ----
  Channel* find_channel(FileLinkId link);
  Talk& talk(Entry& entry, Channel& channel);
  void stir_waiting(bool forgets_obstacles);
  void handle_offer(Channel& channel, const FileId& file, FileRight right);
  void handle_question(Channel& channel, const FileId& file);
  void handle_stored(Channel& channel, const FileMessage& message);
  void handle_denial(Channel& channel, const FileMessage& message);
  void add_receipts(Entry& entry);
  void withdraw_receipt(Entry& entry, FileLinkId link);
  Receipt receipt_of(const Entry& entry) const;
  void settle_talks(Entry& entry, bool needs_source);
  void refuse_offers(Entry& entry, FileObstacle why);
  bool is_asking_hubs(const Entry& entry) const;
  std::optional<FileMessage> next_question(Channel& channel);
  const Entry* next_sought(Channel& channel);
  void call_writers(const std::string& keyspace);

  // ---- pieces and jobs (file_transfers.cc) ----
  Errand& begin_job(FileJob job, FileLinkId link = 0);
  Errand& begin_job(FileJob::Kind kind, const FileId& file, std::string partial = {});
  void advance(Channel& channel);
  void begin_pull(Channel& channel, Entry& entry);
  void ask_for_pieces(Channel& channel);
  void end_pull(Entry& entry);
  void fail_source(Entry& entry, FileLinkId link, FileObstacle why);
  void forget_partial(Entry& entry, const std::string& name);
  bool handle_piece(Channel& channel, const FileMessage& piece);
  void handle_want(Channel& channel, const FileMessage& want);
  void handle_pull_result(const Errand& errand, const FileJobResult& result);
  void handle_landing(const Errand& errand, FileObstacle obstacle);
  void handle_read(const Errand& errand, FileJobResult result);
  void end_stalled_pulls();

  // ---- what is stored (file_keeping.cc) ----
  FileObstacle limit_for(std::string_view keyspace, std::uint64_t size, std::string_view name,
                         bool is_counted);
  void note_stored(Entry& entry);
  void restart_idle_time(Entry& entry);
  void begin_check(Entry& entry);
  void begin_cheap_check(Entry& entry);
  void handle_probed(Entry& entry, const FileJobResult& result);
  void handle_checked(Entry& entry, const FileJobResult& result);
  void forget_bytes(Entry& entry);
  void end_eviction(Entry& entry, bool is_on_hubs);
  void remove(Entry& entry);
  void handle_unremoved(Entry& entry);
  void discard_partials(Entry& entry, Millis used_until);
  bool is_garbage(const Entry& entry, Garbage garbage) const;
  bool is_missed_elsewhere(const Entry& entry) const;
  void do_hourly_work();

  // ---- file_status.cc ----
  FileObstacle obstacle_of_links(std::string_view keyspace, bool uploads) const;
  AttachmentStatus status_of(const Entry& entry) const;

  const FileLimits limits_;
  const FileSurroundings& surroundings_;
  Role role_ = Role::unknown;
  bool suspects_loss_ = false;
  Time now_;

  std::map<std::string, Shelf, std::less<>> shelves_;
  std::set<FileId> held_;
  std::set<FileId> doomed_;  // Files of dropped keyspaces whose deletion isn't done yet.
  attaching::DailyUploads uploads_;
  Line stirred_;
  Line requested_;  // By fetch().
  Line to_offer_;   // To hubs.
  Line to_ask_hubs_;
  std::set<std::string> sought_in_;  // Keyspaces whose Shelf::to_ask_writers has grown.
  Line cache_;                       // Files that may be evicted, by their last use.
  std::uint64_t cache_bytes_ = 0;

  std::map<FileLinkId, Channel> channels_;
  std::set<FileLinkId> hubs_;
  std::map<std::string, std::set<FileLinkId>, std::less<>> devices_;  // By shared keyspace.
  std::set<FileLinkId> stirred_channels_;
  std::set<FileLinkId> transferring_;  // These share the memory for pieces.

  std::set<std::pair<Millis, FileId>> retries_;
  Millis stall_check_at_ = attaching::never;
  Millis hourly_at_ = attaching::never;

  std::uint64_t last_job_ = 0;
  std::map<std::uint64_t, Errand> errands_;
  // What waits to be polled.
  std::list<FileJob> jobs_;
  std::set<FileId> unsaved_;
  std::set<FileId> changed_;
  std::set<FileLinkId> to_wake_;
  std::vector<std::string> new_keyspaces_;
};

}  // namespace syncline
