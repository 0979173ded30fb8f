// Moves the bytes of files between links and jobs.
#include <algorithm>
#include <utility>

#include "sync/attachments/exchange_impl.h"
#include "sync/state/sha256.h"

namespace syncline {
namespace {

// All links share these amounts, but each gets at least Pace::window_min.
constexpr std::uint64_t arriving_file_bytes_max = std::uint64_t{16} << 20;
constexpr std::uint64_t read_file_bytes_max = std::uint64_t{8} << 20;
constexpr std::uint64_t file_block_bytes_max = std::uint64_t{1} << 20;

constexpr std::chrono::milliseconds file_stall_period = std::chrono::seconds(30);
// A sender that brings less in a period gives way to another one.
constexpr std::uint64_t file_trickle_bytes = std::uint64_t{32} * 1024;

// A peer can claim any store, but no other name. So it can't spoil the partial file of another user.
std::string partial_name_of(const FileId& file, const FilePeer& sender) {
  const std::unique_ptr<Sha256> hash = Sha256::begin();
  hash->add(FileMessage{FileMessage::Kind::want, file, sender.store}.body());
  hash->add(sender.name);
  return hash_text(hash->finish()).substr(0, 32);
}

}  // namespace

std::optional<FileJob> FileExchange::poll_job() {
  if (impl_->jobs_.empty()) return std::nullopt;
  FileJob job = std::move(impl_->jobs_.front());
  impl_->jobs_.pop_front();
  return job;
}

void FileExchange::handle_result(FileJobResult result, Time now) {
  Impl& self = impl_->at(now);
  const auto found = self.errands_.find(result.number);
  if (found == self.errands_.end()) return;
  const Impl::Errand errand = std::move(found->second);
  self.errands_.erase(found);
  switch (errand.job.kind) {
    case FileJob::Kind::open:
    case FileJob::Kind::append:
      self.handle_pull_result(errand, result);
      break;
    case FileJob::Kind::finish:
    case FileJob::Kind::adopt:
      self.handle_landing(errand, result.obstacle);
      break;
    case FileJob::Kind::read:
      if (errand.link == 0) {
        self.handle_probed(self.enter(errand.job.file), result);
      } else {
        self.handle_read(errand, std::move(result));
      }
      break;
    case FileJob::Kind::check:
      self.handle_checked(self.enter(errand.job.file), result);
      break;
    case FileJob::Kind::remove:
      if (self.doomed_.erase(errand.job.file) > 0) self.unsaved_.insert(errand.job.file);
      if (result.obstacle != FileObstacle::none) self.handle_unremoved(self.enter(errand.job.file));
      break;
    case FileJob::Kind::discard:
      break;
  }
  self.settle();
}

attaching::Errand& FileExchange::Impl::begin_job(FileJob job, FileLinkId link) {
  Errand& errand = errands_[job.number];
  errand.job = {job.number, job.kind, job.file, job.partial, job.offset, job.length};
  errand.link = link;
  jobs_.push_back(std::move(job));
  return errand;
}

attaching::Errand& FileExchange::Impl::begin_job(FileJob::Kind kind, const FileId& file,
                                                 std::string partial) {
  return begin_job(FileJob{++last_job_, kind, file, std::move(partial)});
}

void FileExchange::Impl::advance(Channel& channel) {
  // One at a time, because the quota must count each before the next one begins.
  if (channel.pulls.size() < Channel::pulls_max && channel.sources.size() > 0) {
    begin_pull(channel, *channel.sources.take());
    stirred_channels_.insert(channel.id);
  }
  if (channel.pulls.empty() && channel.supply.is_idle()) {
    transferring_.erase(channel.id);
    return;
  }
  transferring_.insert(channel.id);
  for (Pull& pull : channel.pulls)
    if (pull.has_to_write()) begin_job(pull.write(++last_job_), channel.id);
  ask_for_pieces(channel);
  if (!channel.supply.has_to_read()) return;
  const std::uint64_t share = read_file_bytes_max / transferring_.size();
  const std::uint64_t block = std::clamp(share, attaching::Pace::window_min, file_block_bytes_max);
  begin_job(channel.supply.read(++last_job_, block), channel.id);
}

// ---- receiving ----

void FileExchange::Impl::begin_pull(Channel& channel, Entry& entry) {
  const FileId& file = entry.file();
  std::string partial = partial_name_of(file, channel.peer);
  const bool resumes = std::any_of(entry.partials.begin(), entry.partials.end(),
                                   [&](const attaching::Partial& each) { return each.name == partial; });
  // What another hub has taken must reach this one, whatever its quotas are.
  const bool is_charged = !resumes && !channel.peer.is_hub;
  if (is_charged) {
    const FileObstacle limit = limit_for(file.keyspace, file.size, channel.peer.name, entry.is_counted());
    if (limit != FileObstacle::none) return fail_source(entry, channel.id, limit);
    uploads_.add(channel.peer.name, attaching::quota_cost(file.size), now_.monotonic);
  }
  if (!resumes) entry.partials.push_back({partial, now_.monotonic});
  std::uint64_t reserved = 0;
  for (const FileLinkId link : transferring_)
    for (const Pull& pull : find_channel(link)->pulls) reserved += pull.unwritten();
  Errand& errand =
      begin_job(FileJob{++last_job_, FileJob::Kind::open, file, partial, 0, reserved}, channel.id);
  errand.was_resumed = resumes;
  if (is_charged) errand.payer = channel.peer.name;
  channel.pulls.emplace_back(entry, std::move(partial), last_job_);
  entry.pulled_from = channel.id;
  entry.record.is_dropped = false;
  stall_check_at_ = std::min(stall_check_at_, now_.monotonic + file_stall_period);
  stir(entry);
}

void FileExchange::Impl::ask_for_pieces(Channel& channel) {
  const std::uint64_t memory =
      std::clamp<std::uint64_t>(arriving_file_bytes_max / transferring_.size(), attaching::Pace::window_min,
                                FileMessage::want_bytes_max);
  const std::uint64_t window = std::min(channel.pace.window(now_.monotonic), memory);
  std::uint64_t under_way = 0, in_memory = 0;
  for (const Pull& pull : channel.pulls) {
    under_way += pull.under_way();
    in_memory += pull.in_memory();
  }
  for (;;) {
    const auto next = std::find_if(channel.pulls.begin(), channel.pulls.end(),
                                   [](const Pull& pull) { return pull.unasked() > 0; });
    if (next == channel.pulls.end()) return;
    const std::uint64_t length = std::min(next->unasked(), window / 4);
    if (under_way + length > window || under_way + in_memory + length > memory) return;
    if (under_way == 0) channel.pace.note_first_request(now_.monotonic);
    channel.send(next->ask(length));
    under_way += length;
    channel.pulls.splice(channel.pulls.end(), channel.pulls, next);  // A small file waits for no large one.
  }
}

bool FileExchange::Impl::handle_piece(Channel& channel, const FileMessage& piece) {
  for (Pull& pull : channel.pulls) {
    if (pull.entry().file() != piece.file) continue;
    const std::size_t taken = pull.take(piece.offset, piece.bytes);
    if (taken == 0) return false;
    channel.pace.note_arrival(taken, now_.monotonic);
    pull.entry().bytes_done = pull.received();
    pull.entry().obstacle = FileObstacle::none;
    changed_.insert(piece.file);
    stirred_channels_.insert(channel.id);
    return taken == piece.bytes.size();
  }
  return false;
}

void FileExchange::Impl::handle_pull_result(const Errand& errand, const FileJobResult& result) {
  Channel* const channel = find_channel(errand.link);
  if (channel == nullptr) return;
  const auto pull = std::find_if(channel->pulls.begin(), channel->pulls.end(),
                                 [&](const Pull& each) { return each.job() == result.number; });
  if (pull == channel->pulls.end()) return;
  Entry& entry = pull->entry();
  const bool has_opened = errand.job.kind == FileJob::Kind::open;
  stirred_channels_.insert(channel->id);
  if (result.obstacle != FileObstacle::none) {
    if (has_opened && !errand.was_resumed) forget_partial(entry, errand.job.partial);
    uploads_.refund(errand.payer, attaching::quota_cost(entry.file().size));
    return fail_source(entry, channel->id, result.obstacle);
  }
  has_opened ? pull->handle_opened(result.length) : pull->handle_written();
  entry.bytes_done = pull->received();
  if (!pull->is_complete()) return;
  Errand& landing = begin_job(FileJob::Kind::finish, entry.file(), pull->partial());
  landing.link = channel->id;
  landing.was_resumed = pull->was_resumed();
  ++entry.landings;
  end_pull(entry);
}

void FileExchange::Impl::handle_landing(const Errand& errand, FileObstacle obstacle) {
  Entry& entry = enter(errand.job.file);
  --entry.landings;
  if (obstacle == FileObstacle::none) {
    forget_partial(entry, errand.job.partial);
    // The other hub's bytes have just proved to be sound.
    if (Talk* const with = entry.find_talk(errand.link);
        with != nullptr && with->is_hub && role_ == Role::hub)
      with->heard.copies = 1;
    return note_stored(entry);
  }
  if (errand.job.kind == FileJob::Kind::adopt)
    return uploads_.refund(errand.payer, attaching::quota_cost(entry.file().size));
  if (obstacle == FileObstacle::wrong_hash) {
    begin_job(FileJob::Kind::discard, entry.file(), errand.job.partial);
    forget_partial(entry, errand.job.partial);
    entry.bytes_done = 0;
    if (errand.was_resumed) return;  // A power failure here may be the cause, so the sender gets another try.
  }
  fail_source(entry, errand.link, obstacle);
}

void FileExchange::Impl::end_pull(Entry& entry) {
  Channel* const channel = find_channel(std::exchange(entry.pulled_from, 0));
  if (channel == nullptr) return;
  const auto pull = std::find_if(channel->pulls.begin(), channel->pulls.end(),
                                 [&](const Pull& each) { return &each.entry() == &entry; });
  for (attaching::Partial& each : entry.partials)
    if (each.name == pull->partial()) each.used = now_.monotonic;
  channel->pulls.erase(pull);
  stirred_channels_.insert(channel->id);
  stir(entry);
}

void FileExchange::Impl::fail_source(Entry& entry, FileLinkId link, FileObstacle why) {
  if (entry.pulled_from == link) end_pull(entry);
  stir(entry);
  if (entry.is_here()) return;
  entry.obstacle = why;
  Talk* const with = entry.find_talk(link);
  if (with == nullptr) return;
  const FileObstacle told = why == FileObstacle::none ? FileObstacle::busy : why;
  if (with->has_offered || why == FileObstacle::wrong_hash) find_channel(link)->refuse(entry.file(), told);
  if (with->has_offered && told != FileObstacle::busy) shelf(entry.file().keyspace).turned_away = why;
  with->is_source = with->has_offered = false;
}

void FileExchange::Impl::forget_partial(Entry& entry, const std::string& name) {
  std::erase_if(entry.partials, [&](const attaching::Partial& each) { return each.name == name; });
  stir(entry);
}

void FileExchange::Impl::end_stalled_pulls() {
  std::vector<Entry*> stalled;
  for (const FileLinkId link : transferring_) {
    const auto is_rival = [link](const Talk& each) { return each.is_source && each.link != link; };
    for (Pull& pull : find_channel(link)->pulls) {
      const std::vector<Talk>& talks = pull.entry().talks;
      const std::uint64_t least = std::any_of(talks.begin(), talks.end(), is_rival) ? file_trickle_bytes : 1;
      if (pull.take_gain().value_or(least) < least) stalled.push_back(&pull.entry());
    }
  }
  for (Entry* const entry : stalled) fail_source(*entry, entry->pulled_from, FileObstacle::busy);
  stall_check_at_ = transferring_.empty() ? attaching::never : now_.monotonic + file_stall_period;
}

// ---- sending ----

void FileExchange::Impl::handle_want(Channel& channel, const FileMessage& want) {
  Entry* const entry = find(want.file);
  if (entry == nullptr || !channel.may_see(*entry))
    return channel.send({FileMessage::Kind::lacking, want.file});
  if (!channel.supply.add(want)) return channel.refuse(want.file, FileObstacle::busy);
  stirred_channels_.insert(channel.id);
  // The hub's check has found no sound copy, and the upload may take longer than the caller waits.
  if (channel.peer.is_hub && entry->doubt != Entry::Doubt::none && !entry->is_unsent())
    withdraw_receipt(*entry, channel.id);
  if (!channel.peer.is_hub || !entry->is_unsent() || entry->obstacle == FileObstacle::none) return;
  // The hub tries again by itself. Only an open offer makes it report the outcome.
  forget_obstacle(*entry);
}

void FileExchange::Impl::handle_read(const Errand& errand, FileJobResult result) {
  const FileId& file = errand.job.file;
  const bool is_whole = result.obstacle == FileObstacle::none && result.bytes.size() == errand.job.length;
  const bool is_lost = !is_whole && (result.is_absent || result.obstacle != FileObstacle::storage);
  if (Entry* const entry = find(file); entry != nullptr && is_lost) begin_check(*entry);
  Channel* const channel = find_channel(errand.link);
  if (channel == nullptr) return;
  channel->supply.handle_read(errand.job, is_whole ? std::move(result.bytes) : std::string());
  stirred_channels_.insert(channel->id);
  to_wake_.insert(channel->id);
  if (is_whole) return;
  is_lost ? channel->send({FileMessage::Kind::lacking, file}) : channel->refuse(file, FileObstacle::storage);
}

}  // namespace syncline
