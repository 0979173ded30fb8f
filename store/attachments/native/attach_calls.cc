// The calls that add a file to a keyspace.
#include <atomic>
#include <istream>
#include <utility>

#include "fmt/core.h"
#include "store/attachments/file_connector.h"
#include "store/attachments/native/file_workers.h"
#include "store/core/replica_state.h"
#include "store/system/files.h"
#include "store/system/write_back.h"
#include "sync/delivery/delivery_tracker.h"

namespace syncline {
namespace {

constexpr std::size_t attached_block_bytes = std::size_t{256} * 1024;
constexpr std::uint64_t room_check_bytes = std::uint64_t{8} << 20;

std::atomic<std::uint64_t> last_file_draft{0};

tl::unexpected<Error> moved_writer() {
  return failure(Errc::closed, "this writer was moved: use the one that it was moved to");
}

}  // namespace

class AttachmentWriter::Impl {
 public:
  Impl(std::shared_ptr<ReplicaState> state, KeyspaceSlot& slot, std::string_view type, AttachOptions options)
      : state_(std::move(state)),
        workers_(FileWorkers::of(state_->files)),
        slot_(slot),
        options_(std::move(options)),
        reference_{.type = std::string(type)},
        draft_(fmt::format("{}{}", FileFolder::draft_prefix, ++last_file_draft)) {}
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;
  ~Impl() { discard(); }

  Result<void> begin() {
    if (auto checked = FileReference::check_type(reference_.type); !checked) return checked;
    Result<void> admitted =
        workers_.with([this](FileExchange& files, const WriteAccess& access) -> Result<void> {
          if (auto allowed = check_keyspace(access); !allowed) return allowed;
          const FileObstacle limit =
              files.admits(slot_.name, options_.size.value_or(0), options_.uploader, access.now());
          if (limit != FileObstacle::none) return tl::unexpected(file_error(limit));
          return {};
        });
    if (!admitted) return admitted;
    const Result<std::string> path = workers_.folder().partial_path(draft_);
    if (!path) return tl::unexpected(path.error());
    if (auto room = workers_.folder().check_room(options_.size.value_or(0)); !room) return room;
    auto file = os::File::open(*path, os::File::Use::create_new, workers_.folder().rights());
    if (!file) return folder_failure("creating", *path, file.error());
    file_ = std::move(*file);
    path_ = *path;
    return {};
  }

  // Makes finish() fail unless the bytes have this hash.
  void expect(const FileHash& hash) { expected_ = hash; }

  Result<void> write(std::string_view bytes) {
    if (state_->gate.is_inherited()) return tl::unexpected(state_->gate.refusal());
    if (usable_) usable_ = append(bytes);
    if (!usable_) discard();
    return usable_;
  }

  Result<std::string> finish() {
    if (usable_) usable_ = store();
    discard();
    if (!usable_) return tl::unexpected(usable_.error());
    usable_ = failure(Errc::closed, "the file is finished: begin another one");
    return reference_.text();
  }

 private:
  Result<void> check_keyspace(const WriteAccess& access) const {
    const KeyspaceState* const keyspace = slot_.find(access);
    if (keyspace == nullptr) return tl::unexpected(slot_.problem());
    if (!has_delivery(slot_.name))
      return failure(Errc::invalid_argument, "a keyspace of Syncline itself takes no files: use another one");
    if (access.engine().access(*keyspace) < Access::write)
      return tl::unexpected(file_error(FileObstacle::no_access));
    return {};
  }

  tl::unexpected<Error> wrong_size() const {
    return failure(
        Errc::invalid_argument,
        fmt::format("the file doesn't have the {} bytes that were announced", options_.size.value_or(0)));
  }

  Result<void> append(std::string_view bytes) {
    const std::uint64_t end = reference_.size + bytes.size();
    if (end > options_.size.value_or(end)) return wrong_size();
    if (end > state_->files.limits().file_bytes_max)
      return tl::unexpected(file_error(FileObstacle::too_large));
    if (end / room_check_bytes != reference_.size / room_check_bytes)
      if (auto room = workers_.folder().check_room(bytes.size()); !room) return room;
    if (const std::error_code error = file_.write_at(static_cast<std::int64_t>(reference_.size), bytes))
      return folder_failure("writing", path_, error);
    if (!workers_.folder().has_storage() && os::is_write_back_due(reference_.size, end))
      os::begin_write_back(path_);
    hash_->add(bytes);
    reference_.size = end;
    return {};
  }

  Result<void> store() {
    if (reference_.size != options_.size.value_or(reference_.size)) return wrong_size();
    file_ = os::File();
    reference_.hash = hash_->finish();
    if (expected_ && *expected_ != reference_.hash)
      return tl::unexpected(file_error(FileObstacle::wrong_hash));
    const FileId file = reference_.in(slot_.name);
    bool had_record = false;
    const auto adopt = [&](FileExchange& files, const WriteAccess& access) -> Result<void> {
      if (auto allowed = check_keyspace(access); !allowed) return allowed;
      const FileRecord earlier = files.record(file).value_or(FileRecord());
      had_record = earlier.bytes != FileRecord::Bytes::none || earlier.is_pinned;
      const auto job = files.attach(file, reference_.type, draft_, options_.uploader, access.now());
      return job ? Result<void>() : tl::unexpected(job.error());
    };
    if (auto adopted = workers_.perform(&file, FileJob::Kind::adopt, adopt); !adopted) return adopted;
    // After a crash, a file without a record counts as unsent. But an old record might let it be deleted.
    if (had_record)
      if (auto saved = workers_.save_records(); !saved) return saved;
    // A drop in the meantime has deleted the file.
    return workers_.with([this](FileExchange&, const WriteAccess& access) {
      return slot_.find(access) != nullptr ? Result<void>() : tl::unexpected(slot_.problem());
    });
  }

  void discard() {
    file_ = os::File();
    if (!path_.empty() && !state_->gate.is_inherited())
      static_cast<void>(os::remove_file(std::exchange(path_, {})));
  }

  const std::shared_ptr<ReplicaState> state_;
  FileWorkers& workers_;
  KeyspaceSlot& slot_;
  const AttachOptions options_;
  FileReference reference_;  // With the size so far.
  const std::string draft_;
  const std::unique_ptr<Sha256> hash_ = Sha256::begin();
  std::optional<FileHash> expected_;
  std::string path_;
  os::File file_;
  Result<void> usable_;
};

AttachmentWriter::AttachmentWriter(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
AttachmentWriter::AttachmentWriter(AttachmentWriter&&) noexcept = default;
AttachmentWriter& AttachmentWriter::operator=(AttachmentWriter&&) noexcept = default;
AttachmentWriter::~AttachmentWriter() = default;

Result<void> AttachmentWriter::write(std::string_view bytes) {
  return impl_ ? impl_->write(bytes) : moved_writer();
}
Result<std::string> AttachmentWriter::finish() { return impl_ ? impl_->finish() : moved_writer(); }

Result<AttachmentWriter> Keyspace::begin_attach(std::string_view type, AttachOptions options) {
  auto writer = std::make_unique<AttachmentWriter::Impl>(state_, *slot_, type, std::move(options));
  if (const Result<void> begun = writer->begin(); !begun) return tl::unexpected(begun.error());
  return AttachmentWriter(std::move(writer));
}

Result<std::string> Keyspace::attach(std::string_view bytes, std::string_view type) {
  Result<AttachmentWriter> writer = begin_attach(type, {.size = bytes.size()});
  if (!writer) return tl::unexpected(writer.error());
  static_cast<void>(writer->write(bytes));  // finish() returns the error.
  return writer->finish();
}

Result<std::string> Keyspace::attach(std::istream& stream, std::string_view type) {
  const auto unreadable = [] {
    return failure(Errc::invalid_argument, "the stream of the file can't be read: check that it is open");
  };
  if (!stream) return unreadable();
  Result<AttachmentWriter> writer = begin_attach(type);
  if (!writer) return tl::unexpected(writer.error());
  for (std::string block(attached_block_bytes, '\0'); stream;) {
    try {
      stream.read(block.data(), static_cast<std::streamsize>(block.size()));
    } catch (...) {
      if (!stream.eof()) return unreadable();  // A stream may be set to throw at its end.
    }
    if (stream.bad()) return unreadable();
    if (!writer->write({block.data(), static_cast<std::size_t>(stream.gcount())})) break;
  }
  return writer->finish();
}

Result<void> Keyspace::copy_file(const Attachment& from) {
  if (const Result<std::string> readable = from.read(0, 0); !readable)
    return tl::unexpected(readable.error());
  const FileReference& reference = *from.reference();
  Result<AttachmentWriter> writer =
      begin_attach(reference.type.substr(0, FileReference::type_bytes_max), {.size = reference.size});
  if (!writer) return tl::unexpected(writer.error());
  writer->impl_->expect(reference.hash);
  for (std::uint64_t at = 0; at < reference.size; at += 4 * attached_block_bytes) {
    const Result<std::string> block = from.read(at, 4 * attached_block_bytes);
    if (!block) return tl::unexpected(block.error());
    if (!writer->write(*block)) break;
  }
  const Result<std::string> copied = writer->finish();
  return copied ? Result<void>() : tl::unexpected(copied.error());
}

}  // namespace syncline
