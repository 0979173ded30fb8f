// The calls on one file, and on all files of a replica.
#include <algorithm>
#include <set>
#include <utility>

#include "fmt/core.h"
#include "store/attachments/file_connector.h"
#include "store/attachments/native/file_workers.h"
#include "store/attachments/reference_search.h"
#include "store/core/async/promise.h"
#include "store/core/replica_state.h"
#include "sync/delivery/delivery_tracker.h"

namespace syncline {
namespace {

// Returns why a wait for this file can't end yet. Only `timeout` lets the wait go on.
Error file_wait_error(const AttachmentStatus& status) {
  if (status.state == AttachmentState::refused || status.obstacle == FileObstacle::older_hub)
    return file_error(status.obstacle);
  if (status.state == AttachmentState::missing)
    return {Errc::timeout,
            "no connected hub has the file: it was erased, or its writer has yet to upload it"};
  return {Errc::timeout, file_error(status.obstacle).detail};
}

Result<void> check_file_keyspace(const WriteAccess& access, const FileId& file) {
  if (access.engine().find_keyspace(file.keyspace) != nullptr) return {};
  return failure(Errc::closed, fmt::format("the keyspace \"{}\" isn't open: open it first", file.keyspace));
}

// Lets the states of files follow the references that the caller has just written or erased.
void catch_up_files(const std::shared_ptr<ReplicaState>& state) {
  if (state->gate.is_barred()) return;
  CallTurn turn(state);
  if (const auto access = turn.access()) turn->files.catch_up(*access);
  turn.finish();
}

// Keeps a hub that has just started from showing erased files. Other calls run between its slices.
void finish_first_search(const std::shared_ptr<ReplicaState>& state, const std::string& keyspace) {
  for (bool has_more = !state->gate.is_barred(); has_more;) {
    CallTurn turn(state);
    const auto access = turn.access();
    const FileExchange* const files = access ? turn->files.exchange() : nullptr;
    has_more = files != nullptr && files->awaits_first_search(keyspace) &&
               turn->files.collect(*access, keyspace, FileExchange::Garbage::expired).value_or(false);
    turn.finish();
  }
}

AwaitedState download_of(const FileId& file, FileConnector& connector) {
  const auto why_not = [file, &connector](const WriteAccess& access) -> std::optional<Error> {
    const AttachmentStatus now = connector.exchange()->status(file);
    if (now.is_readable) return std::nullopt;
    if (const auto open = check_file_keyspace(access, file); !open) return open.error();
    if (now.state == AttachmentState::elsewhere)
      return Error{Errc::aborted, "the file was evicted meanwhile: pin it, or enlarge the cache"};
    return file_wait_error(now);
  };
  return {nullptr, AwaitedState::Trigger::peers, why_not};
}

// `pick` chooses the unsent file whose state decides whether the wait goes on.
AwaitedState uploads_of(KeyspaceSlot& slot, FileConnector& connector,
                        decltype(&FileExchange::worst_unsent) pick = &FileExchange::worst_unsent) {
  const auto awaited = std::make_shared<std::vector<AttachmentStatus>>();
  const auto why_not = [&slot, &connector, awaited, pick](const WriteAccess&) -> std::optional<Error> {
    const FileExchange* const files = connector.exchange();
    if (files == nullptr) return std::nullopt;
    if (const std::optional<AttachmentStatus> picked = (files->*pick)(slot.name)) {
      if (awaited->empty()) *awaited = files->unsent(slot.name);
      return file_wait_error(*picked);
    }
    for (const AttachmentStatus& each : *awaited) {
      if (const AttachmentStatus now = files->status(each.file);
          now.is_readable && now.copies == 0 && !now.is_erased)
        return Error{Errc::denied,
                     "a file was set aside with its changes before a hub had it: restore those changes"};
    }
    return std::nullopt;
  };
  return {&slot, AwaitedState::Trigger::peers, why_not};
}

}  // namespace

// ---- one file ----

Attachment::Attachment(const detail::ReplicaHandle& state, std::string_view keyspace,
                       std::string_view reference)
    : state_(state),
      reference_(FileReference::parse(reference)),
      file_(reference_.value_or(FileReference()).in(keyspace)) {}

AttachmentStatus Attachment::status() const {
  AttachmentStatus status{.file = file_, .state = AttachmentState::missing};
  if (!reference_) return status;
  bool is_unsearched = false;
  const auto look = [&] {
    if (auto lock = state_->gate.lock(); lock.is_open()) {
      const FileExchange& files = state_->files.open(lock.open_access());
      status = files.status(file_);
      is_unsearched = status.is_readable && files.awaits_first_search(file_.keyspace);
    }
  };
  look();
  if (status.is_erased || is_unsearched) {
    catch_up_files(state_);
    if (is_unsearched) finish_first_search(state_, file_.keyspace);
    look();
  }
  status.reference = reference_->text();
  return status;
}

Result<void> Attachment::fetch() const {
  if (!reference_) return tl::unexpected(reference_.error());
  return FileWorkers::of(state_->files).with([this](FileExchange& files, const WriteAccess& access) {
    if (auto open = check_file_keyspace(access, file_); !open && !files.status(file_).is_readable)
      return open;
    Result<void> asked =
        files.fetch(file_, reference_->type.substr(0, FileReference::type_bytes_max), access.now());
    files.keep_request(file_);
    return asked;
  });
}

Result<void> Attachment::fetch(std::chrono::milliseconds timeout) const {
  if (auto asked = fetch(); !asked) return asked;
  return state_->notifier.wait(download_of(file_, state_->files), timeout);
}

PendingCall Attachment::fetch_async(std::chrono::milliseconds timeout, Completion<void> done) const {
  const Attachment self = *this;
  const Promise<void> promise(self.state_, std::move(done));
  promise->post([self, promise, timeout] {
    if (const auto asked = self.fetch(); !asked) return promise.finish(asked);
    promise.await({download_of(self.file_, self.state_->files)}, timeout);
  });
  return promise.pending();
}

Result<std::string> Attachment::read(std::uint64_t offset, std::size_t size) const {
  if (!reference_) return tl::unexpected(reference_.error());
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  FileWorkers& workers = FileWorkers::of(state_->files);
  const auto look = [this]() -> Result<FileRecord::Bytes> {
    auto lock = state_->gate.lock();
    if (!lock.is_open()) return tl::unexpected(closed_error());
    if (state_->keyspaces.is_locked(file_.keyspace))
      return tl::unexpected(state_->keyspaces.slot(file_.keyspace).problem());
    FileExchange& files = state_->files.open(lock.open_access());
    files.note_use(file_);
    const FileRecord::Bytes bytes = files.record(file_).value_or(FileRecord()).bytes;
    if (bytes == FileRecord::Bytes::none)
      return failure(Errc::no_peer, "the file isn't here: fetch it first");
    if (bytes == FileRecord::Bytes::damaged) return tl::unexpected(file_error(FileObstacle::wrong_hash));
    return bytes;
  };
  const auto check_and_look = [&] { return workers.check(file_).and_then([&](bool) { return look(); }); };
  Result<FileRecord::Bytes> stored = look();
  if (stored && *stored == FileRecord::Bytes::unchecked) stored = check_and_look();
  if (!stored) return tl::unexpected(stored.error());
  size = std::min(size, clamped_size(file_.size - std::min(offset, file_.size)));
  if (size == 0) return std::string();
  auto bytes = workers.folder().read(file_, offset, size);
  if (!bytes) {
    workers.report(bytes.error(), true);
    return tl::unexpected(bytes.error());
  }
  if (const auto lock = state_->gate.lock(); lock.is_open()) workers.note_read();
  if (*bytes && (*bytes)->size() == size && (size < file_.size || Sha256::of(**bytes) == file_.hash))
    return std::move(**bytes);
  stored = check_and_look();
  return tl::unexpected(stored ? file_error(FileObstacle::wrong_hash) : stored.error());
}

Result<void> Attachment::verify() const {
  if (!reference_) return tl::unexpected(reference_.error());
  const Result<bool> is_sound = FileWorkers::of(state_->files).check(file_);
  if (is_sound.value_or(false)) return {};
  return tl::unexpected<Error>(is_sound ? file_error(FileObstacle::wrong_hash) : is_sound.error());
}

bool Attachment::is_verify_due() const {
  const auto lock = state_->gate.lock();
  const FileExchange* const files = lock.is_open() ? state_->files.exchange() : nullptr;
  return files != nullptr && files->status(file_).is_readable && !files->was_checked(file_) &&
         !FileWorkers::of(state_->files).folder().has_storage();
}

Result<void> Attachment::pin(bool is_pinned) const {
  if (!reference_) return tl::unexpected(reference_.error());
  FileWorkers& workers = FileWorkers::of(state_->files);
  Result<void> done = workers.with([&](FileExchange& files, const WriteAccess& access) {
    Result<void> open = check_file_keyspace(access, file_);
    if (open) files.pin(file_, is_pinned, access.now());
    return open;
  });
  if (done && is_pinned) done = fetch();
  return done ? workers.save_records() : done;
}

Result<void> Attachment::evict() const {
  if (!reference_) return tl::unexpected(reference_.error());
  return FileWorkers::of(state_->files)
      .perform(&file_, FileJob::Kind::remove, [this](FileExchange& files, const WriteAccess& access) {
        state_->files.catch_up(access);
        return files.evict(file_, access.now());
      });
}

Attachment Keyspace::file(std::string_view reference) const {
  return Attachments(state_).file(slot_->name, reference);
}

Result<void> Keyspace::uploaded(std::chrono::milliseconds timeout) const {
  catch_up_files(state_);
  return state_->notifier.wait(uploads_of(*slot_, state_->files), timeout);
}

PendingCall Keyspace::uploaded_async(std::chrono::milliseconds timeout, Completion<void> done) const {
  const Keyspace self = *this;
  const Promise<void> promise(self.state_, std::move(done));
  promise->post([self, promise, timeout] {
    catch_up_files(self.state_);
    promise.await({uploads_of(*self.slot_, self.state_->files)}, timeout);
  });
  return promise.pending();
}

Result<void> Keyspace::finish_uploads(std::chrono::milliseconds timeout) const {
  catch_up_files(state_);
  return state_->notifier.wait(uploads_of(*slot_, state_->files, &FileExchange::best_unsent), timeout);
}

PendingCall Keyspace::finish_uploads_async(std::chrono::milliseconds timeout, Completion<void> done) const {
  const Keyspace self = *this;
  const Promise<void> promise(self.state_, std::move(done));
  promise->post([self, promise, timeout] {
    catch_up_files(self.state_);
    promise.await({uploads_of(*self.slot_, self.state_->files, &FileExchange::best_unsent)}, timeout);
  });
  return promise.pending();
}

// ---- all files ----

Attachments Replica::files() const { return Attachments(state_); }

Attachments::Attachments(const detail::ReplicaHandle& state) : state_(state) {}

Attachment Attachments::file(std::string_view keyspace, std::string_view reference) const {
  return {state_, keyspace, reference};
}

std::vector<AttachmentStatus> Attachments::list(std::string_view keyspace) const {
  catch_up_files(state_);
  finish_first_search(state_, std::string(keyspace));
  const auto lock = state_->gate.lock();
  const FileExchange* const files = lock.is_open() ? state_->files.exchange() : nullptr;
  return files != nullptr ? files->list(keyspace) : std::vector<AttachmentStatus>();
}

std::vector<AttachmentReport> Attachments::reports() const {
  std::vector<AttachmentReport> all;
  const auto lock = state_->gate.lock();
  const FileExchange* const files = lock.is_open() ? state_->files.exchange() : nullptr;
  if (files == nullptr) return all;
  for (const std::string& keyspace : files->keyspaces()) all.push_back(files->report(keyspace));
  std::erase_if(all, [](const AttachmentReport& each) {
    return each.files + each.fetching + each.missing + each.refused == 0 &&
           each.turned_away == FileObstacle::none;
  });
  return all;
}

std::optional<Error> Attachments::storage_error() const {
  const auto lock = state_->gate.lock();
  if (lock.is_barred() || state_->files.driver() == nullptr) return std::nullopt;
  return FileWorkers::of(state_->files).last_error();
}

FileLimits Attachments::limits() const { return state_->files.limits(); }

Subscription Attachments::watch(std::function<void(const AttachmentStatus&)> notify) const {
  FileWatch& watch = FileWorkers::of(state_->files).watch();
  const auto watcher = watcher_for(state_);
  watcher->signal = [state = state_.get(), &watch, self = watcher.get(), tell = std::move(notify)] {
    std::optional<AttachmentStatus> status;
    if (const auto held = state->gate.lock(); held.is_open())
      if (const std::optional<FileId> changed = watch.take(*self))
        status = state->files.exchange()->status(*changed);
    if (status) tell(*status);
  };
  const auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  watch.add(watcher);
  return subscription_of(state_, watcher, [&watch, watcher](ReplicaLock&) { watch.remove(watcher); });
}

Result<std::vector<FileId>> Attachments::referenced() const {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  std::vector<std::string> keyspaces;
  std::set<FileId> all;
  {
    auto lock = state_->gate.lock();
    if (!lock.is_open()) return tl::unexpected(closed_error());
    Result<std::vector<FileId>> aside = state_->files.set_aside(lock.open_access());
    if (!aside) return aside;
    all.insert(aside->begin(), aside->end());
    keyspaces = lock.open_access().engine().keyspace_names();
  }
  for (const std::string& keyspace : keyspaces) {
    ReferenceWalk walk;
    for (Result<bool> has_more = has_delivery(keyspace); *has_more;) {
      auto lock = state_->gate.lock();
      if (!lock.is_open()) return tl::unexpected(closed_error());
      std::vector<FileId> found;
      has_more = walk.step(lock.open_access().engine(), keyspace, found);
      if (!has_more) return tl::unexpected(has_more.error());
      all.insert(found.begin(), found.end());
    }
  }
  return std::vector<FileId>(all.begin(), all.end());
}

Result<void> Attachments::search() const {
  if (const auto lock = state_->gate.lock(); lock.is_open()) state_->files.suspect_loss();
  return FileWorkers::of(state_->files).search();
}

std::optional<std::chrono::milliseconds> Attachments::surveyed_at() const {
  const auto lock = state_->gate.lock();
  return lock.is_barred() ? std::nullopt : FileWorkers::of(state_->files).surveyed_at();
}

Result<std::uint64_t> Attachments::collect() const {
  return search().and_then(
      [this] { return FileWorkers::of(state_->files).collect(FileExchange::Garbage::expired); });
}

Result<ScrubbedAttachments> Attachments::scrub() const {
  FileWorkers& workers = FileWorkers::of(state_->files);
  const Result<void> open = workers.with([](FileExchange&, const WriteAccess&) { return Result<void>(); });
  return open ? workers.scrub() : tl::unexpected(open.error());
}

Subscription Attachments::pause_deletion() const {
  const auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  state_->files.pause_deletion(true);
  return subscription_of(state_, watcher_for(state_),
                         [&files = state_->files](ReplicaLock&) { files.pause_deletion(false); });
}

}  // namespace syncline
