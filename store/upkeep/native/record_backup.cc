#include "store/upkeep/native/record_backup.h"

#include <utility>

#include "crdt/hlc.h"
#include "store/disk/file/compacting.h"
#include "store/disk/file/sqlite_backup.h"
#include "store/system/files.h"

namespace syncline {
namespace {

// Limits for what is copied while the lock is held once.
constexpr std::size_t slice_leaves = 4'096;
constexpr std::size_t slice_bytes = std::size_t{1} << 20;

}  // namespace

Result<std::unique_ptr<RecordBackup>> RecordBackup::begin(const WriteAccess& access,
                                                          const SlotTable& keyspaces,
                                                          const KnownCluster& cluster, std::string path) {
  if (os::exists(path))
    return failure(Errc::invalid_argument, path + " already exists, and a backup overwrites nothing");
  std::unique_ptr<RecordBackup> backup(new RecordBackup(keyspaces, cluster, std::move(path)));
  backup->generation_ = access.engine().generation();
  backup->waiting_ = access.engine().keyspace_names();
  return backup;
}

RecordBackup::~RecordBackup() = default;

Result<bool> RecordBackup::step(const WriteAccess& access) {
  if (!waiting_.empty() && access.engine().generation() == generation_) {
    KeyspaceState* const keyspace = access.engine().find_keyspace(waiting_.back());
    SYNCLINE_ASSERT(keyspace != nullptr);
    if (auto done = read_slice(access, *keyspace); !done) return tl::unexpected(done.error());
    return true;
  }
  if (auto done = read_last_slice(access); !done) return tl::unexpected(done.error());
  return false;
}

Result<void> RecordBackup::save_step() {
  if (!copy_) {
    auto draft = begin_backup_draft(path_);
    if (!draft) return tl::unexpected(draft.error());
    draft_ = std::move(*draft);
    auto opened = SqliteStore::open({.path = draft_->name(), .side_files = false});
    if (!opened) return tl::unexpected(opened.error());
    copy_ = std::move(*opened);
  }
  return copy_->commit(std::exchange(slice_, {}));
}

Result<void> RecordBackup::read_slice(const WriteAccess& access, KeyspaceState& keyspace) {
  KeyspaceRecord part;
  part.name = waiting_.back();
  if (from_.empty()) begun_.emplace(part.name, access.engine().version(keyspace));
  std::size_t bytes = 0;
  bool more = false;
  const auto scanned =
      access.engine().scan(keyspace, from_, [&](std::string_view leaf, std::string_view value) {
        more = part.leaves.size() == slice_leaves || bytes >= slice_bytes;
        if (more) return false;
        part.leaves.emplace_back(leaf, value);
        bytes += leaf.size() + value.size();
        return true;
      });
  if (!scanned) return scanned;
  if (more) {
    from_ = part.leaves.back().first + '\0';
  } else {
    from_.clear();
    waiting_.pop_back();
  }
  slice_.keyspaces.push_back(std::move(part));
  return {};
}

Result<void> RecordBackup::read_last_slice(const WriteAccess& access) {
  Record record;
  record.hlc = Hlc::from_wall(access.now().wall);
  record.cluster = cluster_.name;
  record.addresses = cluster_.addresses;
  record.tokens = keyspaces_.valid_tokens();
  const auto drop = [&record](const std::string& name) {
    KeyspaceRecord& dropped = record.keyspaces.emplace_back();
    dropped.name = name;
    dropped.dropped = true;
  };
  for (const auto& [name, version] : begun_)
    if (access.engine().find_keyspace(name) == nullptr) drop(name);
  for (const std::string& name : access.engine().keyspace_names()) {
    bool again = false;
    auto part = read_rest(access, *access.engine().find_keyspace(name), again);
    if (!part) return tl::unexpected(part.error());
    if (again && begun_.contains(name)) drop(name);
    changes_kept_ += part->log.size();
    record.keyspaces.push_back(std::move(*part));
  }
  slice_ = std::move(record);
  return {};
}

// Returns what was written since copying of the keyspace began. If that is unknown, returns everything and
// sets `again`.
Result<KeyspaceRecord> RecordBackup::read_rest(const WriteAccess& access, KeyspaceState& keyspace,
                                               bool& again) const {
  const Engine& engine = access.engine();
  KeyspaceRecord part = engine.head_record(keyspace);
  const auto begun = begun_.find(part.name);
  Result<std::vector<std::string>> touched;
  if (begun != begun_.end()) touched = engine.touched_since(keyspace, begun->second);
  again = begun == begun_.end() || !touched || engine.generation() != generation_;
  if (again) {
    auto scanned = engine.scan(keyspace, {}, [&part](std::string_view leaf, std::string_view value) {
      part.leaves.emplace_back(leaf, value);
      return true;
    });
    if (!scanned) return tl::unexpected(scanned.error());
    return part;
  }
  for (const std::string& leaf : *touched) {
    const auto found = engine.find(keyspace, leaf);
    if (!found) return tl::unexpected(found.error());
    part.leaves.emplace_back(leaf, found->value_or(std::string_view()));
  }
  return part;
}

// The unfinished copy still has the bytes of leaves that the last step replaced.
Result<void> RecordBackup::finish() { return publish_rows(*copy_, *draft_, path_); }

}  // namespace syncline
