// Keeps the entries of an exchange, and derives the work that follows from each.
#include <algorithm>
#include <utility>

#include "sync/attachments/exchange_impl.h"

namespace syncline {
namespace {

constexpr std::chrono::milliseconds file_retry_min = std::chrono::seconds(1);
constexpr std::chrono::milliseconds refused_file_retry_max = std::chrono::minutes(1);
// Peers say by themselves when they get a missing file, so this is only a second line of defence.
constexpr std::chrono::milliseconds missing_file_retry_max = std::chrono::hours(1);

}  // namespace

FileExchange::FileExchange(const FileLimits& limits, const FileSurroundings& surroundings,
                           std::vector<FileRecord> records, Time now)
    : impl_(std::make_unique<Impl>(limits, surroundings)) {
  Impl& self = impl_->at(now);
  std::multimap<Impl::Millis, FileRecord*> by_age;  // The cache evicts the oldest first.
  for (FileRecord& record : records) by_age.emplace(record.touched, &record);
  // A crash may have lost the record of an offer. Its reference then has an hour to arrive.
  const Impl::Millis idle_max = std::max(limits.keep_unreferenced - std::chrono::hours(1), Impl::Millis(0));
  for (const auto& [touched, record] : by_age) {
    Impl::Entry& entry = self.enter(record->file);
    entry.idle_since = now.monotonic - std::clamp(record->idle, Impl::Millis(0), idle_max);
    entry.record = std::move(*record);
    self.requested_.set(entry, entry.record.absence == FileRecord::Absence::requested);
    self.shelf(entry.file().keyspace).had_records = true;
    self.settle();
    self.changed_.clear();
  }
}

FileExchange::~FileExchange() = default;

void FileExchange::set_role(Role role, Time now) {
  Impl& self = impl_->at(now);
  if (role == Role::unknown || std::exchange(self.role_, role) == role) return;
  for (auto& [name, shelf] : self.shelves_) {
    for (auto& [key, entry] : shelf.entries) {
      self.stir(entry);
      if (role == Role::hub && entry.record.absence == FileRecord::Absence::requested) {
        entry.record.absence = FileRecord::Absence::none;
        self.save(entry);
      }
      if (!entry.takes_room() || entry.record.is_on_hub == (role == Role::hub)) continue;
      entry.record.is_on_hub = role == Role::hub;
      self.withdraw_receipt(entry, 0);
    }
  }
  self.settle();
}

void FileExchange::handle_timeout(Time now) {
  Impl& self = impl_->at(now);
  while (!self.retries_.empty() && self.retries_.begin()->first <= now.monotonic)
    self.retry(*self.find(self.retries_.begin()->second));
  if (self.stall_check_at_ <= now.monotonic) self.end_stalled_pulls();
  if (self.hourly_at_ <= now.monotonic) self.do_hourly_work();
  self.settle();
}

std::chrono::milliseconds FileExchange::poll_deadline() const {
  const Impl::Millis retry = impl_->retries_.empty() ? attaching::never : impl_->retries_.begin()->first;
  return std::min({retry, impl_->stall_check_at_, impl_->hourly_at_});
}

FileExchange::Impl& FileExchange::Impl::at(Time now) {
  now_ = now;
  return *this;
}

attaching::Shelf& FileExchange::Impl::shelf(std::string_view keyspace) {
  if (Shelf* const found = find_shelf(keyspace)) return *found;
  hourly_at_ = std::min<Millis>(hourly_at_, now_.monotonic + std::chrono::hours(1));
  return shelves_[new_keyspaces_.emplace_back(keyspace)];
}

attaching::Shelf* FileExchange::Impl::find_shelf(std::string_view keyspace) {
  const auto found = shelves_.find(keyspace);
  return found == shelves_.end() ? nullptr : &found->second;
}

std::vector<attaching::Entry*> FileExchange::Impl::entries_of(std::string_view keyspace) {
  std::vector<Entry*> all;
  if (Shelf* const found = find_shelf(keyspace))
    for (auto& [key, entry] : found->entries) all.push_back(&entry);
  return all;
}

attaching::Entry* FileExchange::Impl::find(const FileId& file) {
  Shelf* const home = find_shelf(file.keyspace);
  if (home == nullptr) return nullptr;
  const auto found = home->entries.find({file.hash, file.size});
  return found == home->entries.end() ? nullptr : &found->second;
}

attaching::Entry& FileExchange::Impl::enter(const FileId& file) {
  const auto [found, is_new] = shelf(file.keyspace).entries.try_emplace({file.hash, file.size});
  if (is_new) {
    found->second.record.file = file;
    found->second.idle_since = now_.monotonic;
  }
  stir(found->second);
  return found->second;
}

void FileExchange::Impl::save(Entry& entry) {
  unsaved_.insert(entry.file());
  stir(entry);
}

bool FileExchange::Impl::is_wanted(const Entry& entry) const {
  const auto waits = [](const Talk& each) { return each.has_offered || (each.awaits_news && !each.is_hub); };
  return !entry.is_here() &&
         (entry.record.is_pinned || requested_.has(entry) ||
          (entry.is_damaged() && !entry.record.is_dropped) || (role_ == Role::hub && entry.is_referenced()) ||
          std::any_of(entry.talks.begin(), entry.talks.end(), waits));
}

void FileExchange::Impl::settle() {
  for (;;) {
    if (Entry* const entry = stirred_.take()) {
      settle(*entry);
    } else if (!stirred_channels_.empty()) {
      const FileLinkId link = *stirred_channels_.begin();
      stirred_channels_.erase(link);
      if (Channel* const channel = find_channel(link)) advance(*channel);
    } else if (role_ == Role::device && cache_bytes_ > limits_.cache_bytes_max && cache_.size() > 1) {
      Entry& oldest = *cache_.all().begin()->second;
      oldest.is_leaving = true;
      stir(oldest);
    } else if (!sought_in_.empty()) {
      for (const std::string& keyspace : std::exchange(sought_in_, {})) call_writers(keyspace);
    } else {
      return;
    }
  }
}

void FileExchange::Impl::settle(Entry& entry) {
  const FileRecord& record = entry.record;
  Shelf& home = shelf(record.file.keyspace);
  changed_.insert(record.file);
  settle_erasure(entry, home);
  settle_cache(entry);

  const bool wants = is_wanted(entry);
  if (!wants) {
    end_pull(entry);
    requested_.set(entry, false);
    entry.quest = Entry::Quest::hubs;
  }
  settle_talks(entry, wants && entry.pulled_from == 0 && entry.landings == 0);
  const bool is_served = entry.is_here() && !record.is_dropped;
  if (!is_served || !entry.is_referenced()) entry.doubt = Entry::Doubt::none;
  // An offer makes the hub check its copy. A question doesn't, but brings no erased file back.
  const bool needs_proof = home.leavers > 0 || entry.doubt == Entry::Doubt::offering ||
                           (entry.is_leaving && entry.is_referenced());
  const bool offers = is_served && (!record.is_safe || needs_proof) && (record.is_on_hub || !entry.is_erased);
  to_offer_.set(entry, offers);
  const bool doubts = entry.doubt == Entry::Doubt::asking || entry.doubt == Entry::Doubt::waiting;
  to_ask_hubs_.set(entry, wants || doubts || (entry.is_leaving && !offers));
  // A reader's question alone must not reach the writers.
  const bool seeks = entry.quest == Entry::Quest::writers_too && role_ == Role::hub &&
                     (entry.is_referenced() || entry.is_damaged());
  if (home.to_ask_writers.set(entry, seeks) && seeks) sought_in_.insert(record.file.keyspace);
  if (!wants && !offers) entry.obstacle = FileObstacle::none;
  home.unsent.set(entry, entry.is_unsent());
  home.refused.set(entry, entry.is_unsent() && (entry.is_damaged() || attaching::is_refusal(entry.obstacle)));
  plan_retry(entry, wants ? !entry.is_coming()
                          : entry.obstacle != FileObstacle::none || entry.check == Entry::Check::failed ||
                                entry.is_leaving || entry.doubt == Entry::Doubt::waiting);

  if (is_served && !std::exchange(home.is_announced, true)) {
    for (const FileLinkId hub : hubs_)
      if (find_channel(hub)->may_pull(entry) &&
          surroundings_.right_of(hub, record.file.keyspace) != FileRight::none)
        find_channel(hub)->confirm(record.file, {});
  }

  settle_quota(entry, home);
  stirred_.set(entry, false);
  if (!entry.is_counted() && !wants && entry.talks.empty() && !entry.is_referenced() &&
      entry.check != Entry::Check::running && record.absence == FileRecord::Absence::none)
    home.entries.erase({record.file.hash, record.file.size});
}

void FileExchange::Impl::settle_erasure(Entry& entry, const Shelf& home) {
  FileRecord& record = entry.record;
  if (entry.is_referenced() && entry.takes_room() && !std::exchange(record.was_referenced, true))
    unsaved_.insert(record.file);
  entry.is_erased =
      record.was_referenced && home.searched_at && !entry.is_referenced() && !held_.contains(record.file);
}

// An app attaches a file before it writes the reference.
bool FileExchange::Impl::awaits_reference(const Entry& entry) const {
  return !entry.record.was_referenced && entry.record.touched > now_.wall - std::chrono::hours(1);
}

void FileExchange::Impl::settle_cache(Entry& entry) {
  const FileRecord& record = entry.record;
  const bool may_go = entry.is_here() && !record.is_dropped && record.is_safe && !record.is_pinned &&
                      !record.is_on_hub && entry.landings == 0 && !held_.contains(record.file) &&
                      !awaits_reference(entry);
  entry.is_leaving = entry.is_leaving && may_go;
  const bool is_cached = may_go && !entry.is_leaving;
  const std::uint64_t cost = attaching::quota_cost(record.file.size);
  if (cache_.set(entry, is_cached)) cache_bytes_ = is_cached ? cache_bytes_ + cost : cache_bytes_ - cost;
}

void FileExchange::Impl::settle_quota(Entry& entry, Shelf& home) {
  using Quota = Entry::Quota;
  const std::uint64_t cost = attaching::quota_cost(entry.file().size);
  const auto sum = [&]() -> std::uint64_t& {
    return entry.quota == Quota::garbage ? home.garbage_bytes : home.used_bytes;
  };
  if (entry.is_counted()) sum() -= cost;
  const bool is_unused = home.searched_at && !entry.is_referenced() && !awaits_reference(entry);
  entry.quota = !entry.takes_room() ? Quota::none : is_unused ? Quota::garbage : Quota::in_use;
  if (entry.landings > 0 || !entry.partials.empty()) entry.quota = Quota::in_use;
  if (entry.is_counted()) sum() += cost;
}

void FileExchange::Impl::plan_retry(Entry& entry, bool is_needed) {
  if (is_needed == (entry.retry_at != attaching::never)) return;
  if (!is_needed) {
    retries_.erase({std::exchange(entry.retry_at, attaching::never), entry.file()});
    return;
  }
  const bool is_lasting = entry.obstacle == FileObstacle::none || entry.obstacle == FileObstacle::wrong_hash;
  const Millis longest =
      is_lasting && entry.check != Entry::Check::failed ? missing_file_retry_max : refused_file_retry_max;
  entry.retry_pause = std::clamp(2 * entry.retry_pause, file_retry_min, longest);
  entry.retry_at = now_.monotonic + entry.retry_pause;
  retries_.emplace(entry.retry_at, entry.file());
}

// Only an obstacle makes a refused offer come again, so it must come now.
void FileExchange::Impl::forget_obstacle(Entry& entry) {
  if (std::exchange(entry.obstacle, FileObstacle::none) != FileObstacle::none) to_offer_.renew(entry);
  stir(entry);
}

void FileExchange::Impl::retry(Entry& entry) {
  plan_retry(entry, false);
  stir(entry);
  if (entry.check == Entry::Check::failed) begin_check(entry);
  to_offer_.renew(entry);
  if (entry.is_leaving || entry.doubt == Entry::Doubt::waiting) to_ask_hubs_.renew(entry);
  if (entry.is_here() || is_asking_hubs(entry)) return;
  if (role_ == Role::hub) entry.quest = Entry::Quest::writers_too;
  if (role_ == Role::hub) requested_.set(entry, false);  // Its callers can ask for any hash.
  to_ask_hubs_.renew(entry);
  shelf(entry.file().keyspace).to_ask_writers.set(entry, false);  // settle() appends it again.
}

}  // namespace syncline
