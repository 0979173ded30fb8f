// Decides which files stay: quotas, checks, the cache, garbage and drops.
#include <algorithm>
#include <utility>

#include "sync/attachments/exchange_impl.h"

namespace syncline {
namespace {

constexpr std::size_t file_requests_max = 65'536;
constexpr std::chrono::hours partial_file_life{24};

}  // namespace

// ---- new files ----

FileObstacle FileExchange::Impl::limit_for(std::string_view keyspace, std::uint64_t size,
                                           std::string_view name, bool is_counted) {
  if (size > std::min(limits_.file_bytes_max, FileId::size_max)) return FileObstacle::too_large;
  const std::uint64_t cost = attaching::quota_cost(size);
  const Shelf* const home = find_shelf(keyspace);
  const std::uint64_t most = limits_.keyspace_bytes_max;
  // Garbage has a quota of the same size, and only its excess counts here.
  const std::uint64_t taken =
      home != nullptr ? home->used_bytes + (std::max(home->garbage_bytes, most) - most) : 0;
  if (!is_counted && taken + cost > most) return FileObstacle::keyspace_quota;
  if (!name.empty() && uploads_.of(name, now_.monotonic) + cost > limits_.daily_bytes_max)
    return FileObstacle::daily_quota;
  return FileObstacle::none;
}

// A device leaves the keyspace's quota to its hubs.
FileObstacle FileExchange::admits(std::string_view keyspace, std::uint64_t size, std::string_view name,
                                  Time now) const {
  return impl_->at(now).limit_for(keyspace, size, name, impl_->role_ != Role::hub);
}

Result<std::uint64_t> FileExchange::attach(const FileId& file, std::string_view type, std::string draft,
                                           std::string_view name, Time now) {
  Impl& self = impl_->at(now);
  const Impl::Entry* const known = self.find(file);
  const bool is_counted = self.role_ != Role::hub || (known != nullptr && known->is_counted());
  const FileObstacle limit = self.limit_for(file.keyspace, file.size, name, is_counted);
  if (limit != FileObstacle::none) return tl::unexpected(file_error(limit));
  self.uploads_.add(name, attaching::quota_cost(file.size), now.monotonic);
  Impl::Entry& entry = self.enter(file);
  entry.record.type = type;
  entry.record.is_dropped = entry.record.was_referenced = false;
  ++entry.landings;
  // The hubs may have deleted the file since their receipts, and must restart its time otherwise.
  for (Impl::Talk& each : entry.talks) each.heard = {};
  if (entry.takes_room()) self.withdraw_receipt(entry, 0);
  self.begin_job(FileJob::Kind::adopt, file, std::move(draft)).payer = name;
  const std::uint64_t number = self.last_job_;
  self.settle();
  return number;
}

void FileExchange::Impl::note_stored(Entry& entry) {
  FileRecord& record = entry.record;
  if (!entry.is_here()) forget_bytes(entry);
  record.bytes = Bytes::whole;
  if (record.is_dropped && !held_.contains(record.file) && entry.landings == 0) return remove(entry);
  record.is_on_hub = role_ == Role::hub;
  forget_obstacle(entry);
  entry.retry_pause = {};
  restart_idle_time(entry);
  add_receipts(entry);
  discard_partials(entry, attaching::never);
  Shelf& home = shelf(record.file.keyspace);
  home.turned_away = FileObstacle::none;
  // This file has replaced a truncated one of the same name.
  for (auto other = home.entries.lower_bound({record.file.hash, 0});
       other != home.entries.end() && other->first.first == record.file.hash; ++other)
    if (&other->second != &entry && other->second.takes_room()) forget_bytes(other->second);
}

void FileExchange::Impl::restart_idle_time(Entry& entry) {
  entry.idle_since = now_.monotonic;
  entry.record.idle = {};
  entry.record.touched = now_.wall;
  entry.record.is_dropped = false;
  save(entry);
}

void FileExchange::Impl::discard_partials(Entry& entry, Millis used_until) {
  end_pull(entry);
  std::erase_if(entry.partials, [&](const attaching::Partial& each) {
    if (each.used > used_until) return false;
    begin_job(FileJob::Kind::discard, entry.file(), each.name);
    stir(entry);
    return true;
  });
}

// ---- records and checks ----

std::vector<FileRecord> FileExchange::take_records() {
  std::vector<FileRecord> records;
  for (const FileId& file : std::exchange(impl_->unsaved_, {})) {
    records.push_back(record(file).value_or(FileRecord{file}));
    // After a crash, only this record would still know the keyspace's name.
    if (records.back().is_void() && impl_->doomed_.contains(file))
      records.back() = {.file = file, .bytes = Impl::Bytes::unchecked, .is_dropped = true};
  }
  return records;
}

bool FileExchange::has_records() const { return !impl_->unsaved_.empty(); }

void FileExchange::handle_found(const FileId& file, Time now) {
  Impl& self = impl_->at(now);
  if (const Impl::Shelf* const home = self.find_shelf(file.keyspace)) {
    for (auto each = home->entries.lower_bound({file.hash, 0});
         each != home->entries.end() && each->first.first == file.hash; ++each)
      if (each->second.takes_room() || each->second.landings > 0) return;
  }
  Impl::Entry& entry = self.enter(file);
  entry.record.bytes = Impl::Bytes::unchecked;
  entry.record.is_on_hub = self.role_ == Role::hub;
  self.restart_idle_time(entry);
  self.add_receipts(entry);
  if (!entry.talks.empty()) self.begin_check(entry);
  self.settle();
}

void FileExchange::check(const FileId& file, Time now) {
  Impl& self = impl_->at(now);
  if (Impl::Entry* const entry = self.find(file)) self.begin_check(*entry);
  self.settle();
}

bool FileExchange::was_checked(const FileId& file) const {
  const Impl::Entry* const entry = impl_->find(file);
  return entry != nullptr && entry->check == Impl::Entry::Check::recent;
}

void FileExchange::forget_checks(std::string_view keyspace) {
  using Check = Impl::Entry::Check;
  for (Impl::Entry* const entry : impl_->entries_of(keyspace))
    if (entry->check == Check::recent || entry->check == Check::probing) entry->check = Check::due;
}

void FileExchange::Impl::begin_check(Entry& entry) {
  if (!entry.takes_room() || std::exchange(entry.check, Entry::Check::running) == Entry::Check::running)
    return;
  begin_job(FileJob::Kind::check, entry.file());
}

// Hashes a file at most once an hour. In between, it reads the last byte, which finds a lost volume.
void FileExchange::Impl::begin_cheap_check(Entry& entry) {
  if (entry.check == Entry::Check::due) return begin_check(entry);
  if (entry.check != Entry::Check::recent || !entry.is_here() || entry.file().size == 0) return;
  entry.check = Entry::Check::probing;
  begin_job(FileJob{++last_job_, FileJob::Kind::read, entry.file(), {}, entry.file().size - 1, 1});
}

void FileExchange::Impl::handle_probed(Entry& entry, const FileJobResult& result) {
  if (entry.check == Entry::Check::probing) entry.check = Entry::Check::recent;
  if (result.bytes.empty()) begin_check(entry);
}

void FileExchange::Impl::handle_checked(Entry& entry, const FileJobResult& result) {
  const bool is_damaged = result.is_absent || result.obstacle == FileObstacle::wrong_hash;
  const bool is_sound = !is_damaged && result.obstacle == FileObstacle::none;
  entry.check = is_sound ? Entry::Check::recent : Entry::Check::due;
  if (!entry.takes_room()) return;
  if (!is_damaged && !is_sound) {
    entry.check = Entry::Check::failed;
    return refuse_offers(entry, result.obstacle);
  }
  // The system may clear a device's cache. That is like an eviction.
  const FileRecord& record = entry.record;
  const bool is_spare =
      record.is_safe && !record.is_on_hub && !record.is_pinned && !held_.contains(record.file);
  if (result.is_absent && is_spare && entry.landings == 0) return forget_bytes(entry);
  const Bytes found = is_sound ? Bytes::whole : Bytes::damaged;
  if (std::exchange(entry.record.bytes, found) == found) return;
  forget_obstacle(entry);
  entry.bytes_done = 0;
  for (Talk& each : entry.talks) each.told.reset();
  save(entry);
}

// ---- the cache ----

Result<void> FileExchange::fetch(const FileId& file, std::string_view type, Time now) {
  Impl& self = impl_->at(now);
  if (self.requested_.size() >= file_requests_max && self.find(file) == nullptr)
    return failure(Errc::limit, "65536 files are being fetched: wait for some of them, or evict them");
  Impl::Entry& entry = self.enter(file);
  if (entry.record.type.empty()) entry.record.type = type;
  if (entry.record.is_dropped && !self.held_.contains(file)) self.restart_idle_time(entry);
  self.cache_.renew(entry);
  entry.is_leaving = false;
  if (std::exchange(entry.obstacle, FileObstacle::none) != FileObstacle::none) self.retry(entry);
  self.requested_.set(entry, true);
  self.settle();
  return {};
}

void FileExchange::keep_request(const FileId& file) {
  Impl::Entry* const entry = impl_->find(file);
  if (entry == nullptr || entry->takes_room() || impl_->role_ == Role::hub) return;
  if (!impl_->requested_.has(*entry) || entry->record.absence != FileRecord::Absence::none) return;
  entry->record.absence = FileRecord::Absence::requested;
  impl_->unsaved_.insert(file);
}

void FileExchange::note_use(const FileId& file) {
  if (Impl::Entry* const entry = impl_->find(file)) impl_->cache_.renew(*entry);
}

// Takes a hub's answer about a file that leaves the cache. An earlier receipt is no proof, because the hub
// may have been restored or purged since. A hub also takes a file for garbage while its reference waits here.
void FileExchange::Impl::end_eviction(Entry& entry, bool is_on_hubs) {
  const std::string& keyspace = entry.file().keyspace;
  const bool is_unused = !entry.is_referenced() && shelf(keyspace).searched_at;
  if ((is_on_hubs || is_unused) && !surroundings_.has_waiting_work(keyspace)) remove(entry);
}

void FileExchange::pin(const FileId& file, bool is_pinned, Time now) {
  Impl& self = impl_->at(now);
  Impl::Entry& entry = self.enter(file);
  if (std::exchange(entry.record.is_pinned, is_pinned) != is_pinned) self.save(entry);
  self.settle();
}

Result<void> FileExchange::evict(const FileId& file, Time now) {
  Impl& self = impl_->at(now);
  Impl::Entry* const entry = self.find(file);
  if (self.role_ == Role::hub || (entry != nullptr && entry->record.is_on_hub))
    return failure(Errc::denied, "a hub evicts no file: remove its references, and purge the hub");
  if (entry == nullptr) return {};
  if (self.held_.contains(file) && entry->takes_room())
    return failure(Errc::denied, "the file belongs to changes that were set aside: dismiss them first");
  const bool is_unused = !entry->is_referenced() && self.shelf(file.keyspace).searched_at;
  const FileObstacle obstacle = self.status_of(*entry).obstacle;
  const bool is_given_up = entry->is_erased || (is_unused && attaching::is_refusal(obstacle));
  if (entry->is_here() && !is_unused && self.surroundings_.has_refused_work(file.keyspace))
    return failure(Errc::no_peer,
                   "changes that no hub has may need the file: deliver them, or set them aside");
  if ((entry->is_here() && !entry->record.is_safe && !is_given_up) || entry->landings > 0) {
    std::string why = "the file can't be evicted until two hubs, or the only one, have stored it";
    if (attaching::is_refusal(obstacle)) why.append(", but ").append(file_error(obstacle).detail);
    return failure(Errc::no_peer, std::move(why));
  }
  self.remove(*entry);
  self.settle();
  return {};
}

void FileExchange::Impl::forget_bytes(Entry& entry) {
  if (entry.check == Entry::Check::failed) entry.check = Entry::Check::due;
  entry.record.bytes = Bytes::none;
  entry.record.absence = FileRecord::Absence::none;
  entry.record.copies = 0;
  entry.record.is_safe = entry.record.is_on_hub = entry.record.was_referenced = false;
  entry.bytes_done = 0;
  save(entry);
}

void FileExchange::Impl::remove(Entry& entry) {
  discard_partials(entry, attaching::never);
  refuse_offers(entry, FileObstacle::busy);
  for (Talk& each : entry.talks) each = {each.link, each.is_hub};
  requested_.set(entry, false);
  if (entry.takes_room()) begin_job(FileJob::Kind::remove, entry.file());
  if (!entry.record.is_void()) forget_bytes(entry);
  entry.record.is_pinned = false;
}

// The next search tries again.
void FileExchange::Impl::handle_unremoved(Entry& entry) {
  if (entry.takes_room() || entry.is_coming()) return;
  entry.record.bytes = Bytes::unchecked;
  entry.record.is_dropped = !entry.is_referenced();
  entry.record.is_on_hub = role_ == Role::hub;
  add_receipts(entry);
  save(entry);
}

// ---- garbage ----

void FileExchange::handle_reference(const FileId& file, Time now) {
  Impl& self = impl_->at(now);
  Impl::Entry* entry = self.find(file);
  if (entry == nullptr || !entry->is_referenced()) entry = &self.enter(file);
  entry->reference = Impl::Entry::Reference::found;
  if (entry->record.idle.count() > 0 || (entry->record.is_dropped && entry->takes_room())) self.save(*entry);
  entry->record.idle = {};
  entry->record.is_dropped = false;
  if (self.role_ == Role::hub && !entry->takes_room() && entry->record.absence == FileRecord::Absence::none) {
    const Impl::Shelf& home = self.shelf(file.keyspace);
    const bool may_be_lost = !home.searched_at && (home.had_records || self.suspects_loss_);
    entry->record.absence = may_be_lost ? FileRecord::Absence::lost : FileRecord::Absence::awaited;
    self.save(*entry);
  }
  self.settle();
}

void FileExchange::suspect_loss() { impl_->suspects_loss_ = true; }

void FileExchange::begin_search(std::string_view keyspace) {
  for (Impl::Entry* const entry : impl_->entries_of(keyspace))
    if (entry->is_referenced()) entry->reference = Impl::Entry::Reference::stale;
}

void FileExchange::end_search(std::string_view keyspace, Time now) {
  Impl& self = impl_->at(now);
  Impl::Shelf* const home = self.find_shelf(keyspace);
  const bool is_first = home != nullptr && !std::exchange(home->searched_at, now.monotonic);
  for (Impl::Entry* const entry : self.entries_of(keyspace)) {
    if (is_first && !entry->is_referenced()) self.stir(*entry);
    if (entry->reference != Impl::Entry::Reference::stale) continue;
    entry->reference = Impl::Entry::Reference::none;
    entry->idle_since = now.monotonic;
    self.stir(*entry);
  }
  self.settle();
}

bool FileExchange::Impl::is_garbage(const Entry& entry, Garbage garbage) const {
  if (entry.record.is_void() || entry.is_referenced() || entry.is_coming() || held_.contains(entry.file()))
    return false;
  if (entry.record.is_dropped) return true;
  if (garbage >= Garbage::expired && now_.monotonic - entry.idle_since >= limits_.keep_unreferenced)
    return true;
  // Beyond the quota for garbage, erased files go early.
  if (garbage >= Garbage::expired && entry.is_erased && role_ == Role::hub &&
      shelves_.find(entry.file().keyspace)->second.garbage_bytes > limits_.keyspace_bytes_max)
    return true;
  return garbage == Garbage::older_than_an_hour && entry.takes_room() &&
         entry.record.touched <= now_.wall - std::chrono::hours(1);
}

// A record may move to another keyspace without its file. This copy is then the only one, so it stays.
bool FileExchange::Impl::is_missed_elsewhere(const Entry& entry) const {
  return entry.is_here() && !entry.record.is_dropped && std::ranges::any_of(shelves_, [&](const auto& each) {
           const auto other = each.second.entries.find({entry.file().hash, entry.file().size});
           return other != each.second.entries.end() && other->second.is_referenced() &&
                  !other->second.is_here();
         });
}

bool FileExchange::has_garbage(std::string_view keyspace, Garbage garbage, Time now) const {
  const std::vector<Impl::Entry*> all = impl_->at(now).entries_of(keyspace);
  return std::any_of(all.begin(), all.end(),
                     [&](const auto* each) { return impl_->is_garbage(*each, garbage); });
}

std::size_t FileExchange::collect(std::string_view keyspace, Garbage garbage, Time now) {
  Impl& self = impl_->at(now);
  std::size_t count = 0;
  std::multimap<Impl::Millis, Impl::Entry*> by_age;
  for (Impl::Entry* const entry : self.entries_of(keyspace))
    if (self.is_garbage(*entry, garbage) && !self.is_missed_elsewhere(*entry))
      by_age.emplace(entry->idle_since, entry);
  for (const auto& [since, entry] : by_age) {
    if (!self.is_garbage(*entry, garbage)) continue;  // The older ones have made enough room.
    if (entry->takes_room()) ++count;
    self.remove(*entry);
    self.settle_quota(*entry, self.shelf(keyspace));
  }
  self.settle();
  return count;
}

void FileExchange::Impl::do_hourly_work() {
  hourly_at_ = now_.monotonic + std::chrono::hours(1);
  uploads_.forget_past(now_.monotonic);
  for (auto& [name, home] : shelves_) {
    for (auto& [key, entry] : home.entries) {
      if (entry.check == Entry::Check::recent) entry.check = Entry::Check::due;
      if (!entry.is_coming()) discard_partials(entry, now_.monotonic - partial_file_life);
      if (entry.record.is_void() || entry.is_referenced()) continue;
      entry.record.idle = now_.monotonic - entry.idle_since;
      save(entry);
    }
  }
}

// ---- drops ----

void FileExchange::hold(std::set<FileId> files, Time now) {
  Impl& self = impl_->at(now);
  std::swap(self.held_, files);
  for (const std::set<FileId>* const group : {&files, &self.held_})
    for (const FileId& file : *group)
      if (Impl::Entry* const entry = self.find(file)) self.stir(*entry);
  self.settle();
}

void FileExchange::handle_drop(std::string_view keyspace, bool starts_over, Time now) {
  Impl& self = impl_->at(now);
  for (Impl::Entry* const entry : self.entries_of(keyspace)) {
    const bool is_held = entry->takes_room() && self.held_.contains(entry->file());
    entry->reference = Impl::Entry::Reference::none;
    entry->idle_since = now.monotonic;
    std::exchange(entry->record.was_referenced, false) ? self.save(*entry) : self.stir(*entry);
    if (starts_over && !is_held) continue;
    if (!is_held && entry->takes_room()) self.doomed_.insert(entry->file());
    is_held ? self.save(*entry) : self.remove(*entry);
    entry->record.is_dropped = is_held || entry->landings > 0;
  }
  self.settle();
  const auto home = self.shelves_.find(keyspace);
  if (home != self.shelves_.end() && home->second.entries.empty() && home->second.leavers == 0)
    self.shelves_.erase(home);
}

void FileExchange::begin_leaving(std::string_view keyspace, Time now) {
  Impl& self = impl_->at(now);
  ++self.shelf(keyspace).leavers;
  for (Impl::Entry* const entry : self.entries_of(keyspace)) {
    for (Impl::Talk& each : entry->talks) each.heard = {};
    self.to_offer_.renew(*entry);
    self.stir(*entry);
  }
  self.settle();
}

void FileExchange::end_leaving(std::string_view keyspace, Time now) {
  Impl& self = impl_->at(now);
  --self.shelf(keyspace).leavers;
  for (Impl::Entry* const entry : self.entries_of(keyspace)) self.stir(*entry);
  self.settle();
}

// Looks from the end, because the answers come from the beginning.
bool FileExchange::has_all(FileLinkId link, std::string_view keyspace) const {
  const Impl::Shelf* const home = impl_->find_shelf(keyspace);
  return home == nullptr ||
         std::all_of(home->entries.rbegin(), home->entries.rend(), [link](const auto& each) {
           const Impl::Entry& entry = each.second;
           // A device offers no erased file, so no hub would ever confirm it.
           const bool is_garbage = entry.is_erased && !entry.record.is_on_hub;
           return !entry.is_here() || entry.record.is_dropped || is_garbage || entry.is_confirmed_by(link);
         });
}

}  // namespace syncline
