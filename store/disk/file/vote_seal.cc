#include "store/disk/file/vote_seal.h"

#include <algorithm>

#include "crdt/bytes.h"
#include "store/disk/file/side_files.h"
#include "store/system/files.h"
#include "store/system/machine.h"
#include "sync/state/digest.h"

namespace syncline {
namespace {

std::chrono::milliseconds time_of_file(std::chrono::nanoseconds time) {
  return std::chrono::floor<std::chrono::milliseconds>(time);
}

}  // namespace

std::optional<SealedFiles> SealedFiles::of(const std::string& path) {
  const auto real = os::real_path(path);  // SQLite follows symbolic links, too.
  const auto database = real ? os::facts_of(*real) : std::nullopt;
  if (!database) return std::nullopt;
  // Leaves out the number of the device, because a restart may change it.
  std::string place;
  put_varint(place, database->inode);
  if (database->born) put_varint(place, static_cast<std::uint64_t>(time_of_file(*database->born).count()));
  const auto log = os::facts_of(*real + "-wal");
  return SealedFiles{.place = hash_bytes(place, machine_hash()),
                     .changed = time_of_file(std::max(database->changed, log.value_or(*database).changed)),
                     .has_log = log.has_value()};
}

bool VoteSeal::holds(const SealedFiles& files, std::uint64_t start_now) const {
  return start != start_now && place == files.place && files.changed <= until && (is_closed || files.has_log);
}

std::string VoteSeal::to_bytes() const {
  std::string bytes;
  put_varint(bytes, start);
  put_varint(bytes, place);
  put_varint(bytes, static_cast<std::uint64_t>(until.count()));
  put_varint(bytes, is_closed ? 1 : 0);
  return bytes;
}

std::optional<VoteSeal> VoteSeal::from_bytes(std::string_view bytes) {
  ByteReader in(bytes);
  const auto started = in.varint();
  const auto file = in.varint();
  const auto end = in.varint();
  const auto closed = in.varint();
  if (!started || !file || !end || !closed || in.left() != 0) return std::nullopt;
  return VoteSeal{*started, *file, std::chrono::milliseconds(static_cast<std::int64_t>(*end)), *closed == 1};
}

void VoteSealer::use(std::optional<SealedFiles> found, std::optional<std::uint64_t> start) {
  found_ = found;
  start_ = start;
}

Result<bool> VoteSealer::load(SqliteDatabase& database) {
  auto row = database.connection().prepare("SELECT value FROM meta WHERE name = 'votes'");
  if (!row) return tl::unexpected(row.error());
  const auto found = row->step();
  if (!found || !*found) return found;
  has_old_ = true;
  old_ = VoteSeal::from_bytes(row->bytes(0));
  return old_ && found_ && start_ && old_->holds(*found_, *start_);
}

Result<void> VoteSealer::begin(SqliteDatabase& database) {
  const auto files = SealedFiles::of(database.options().path);
  // A power failure may take votes from a store whose commits don't wait for the disk.
  if (!files || database.options().relaxed) give_up();
  if (start_) seal_ = {.start = *start_, .place = files->place};
  state_ = State::beginning;
  Result<void> done = database.end_reading();
  if (done)
    done = start_ ? renew(database) : database.connection().execute("DELETE FROM meta WHERE name = 'votes'");
  if (done) done = database.merge_log(SQLITE_CHECKPOINT_PASSIVE);
  if (done) state_ = State::begun;
  if (!done) undo();
  return done;
}

Result<void> VoteSealer::renew(SqliteDatabase& database) {
  if (state_ == State::idle || !start_) return {};
  // Not the replica's clock: the system's clock sets the times of files.
  const auto now = os::wall_time();
  if (!seal_.is_due(now)) return {};
  seal_.until = now + 2 * VoteSeal::margin;
  const std::string bytes = seal_.to_bytes();
  return database[Sql::put_meta].bind(SqlText{"votes"}, std::string_view(bytes)).run();
}

Result<void> VoteSealer::close(SqliteDatabase& database) {
  seal_.is_closed = true;
  seal_.until = {};
  return renew(database);
}

}  // namespace syncline
