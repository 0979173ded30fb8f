// Converts a store between the formats with and without blocks.
//
// Each row of format 6 is valid in format 7. So a store has format 7 from before its first block until after
// its last one, and a conversion may end anywhere.
#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "store/file/sqlite_store.h"

namespace syncline {

Result<void> SqliteStore::begin_conversion(int format) {
  if (format != store_format && format != store_format_without_blocks)
    return failure(Errc::invalid_argument,
                   fmt::format("a store can't get format {}: choose {}, or {} for release 0.6", format,
                               store_format, store_format_without_blocks));
  if (conversion_) return failure(Errc::aborted, "the store is being converted: wait until that has ended");
  const bool has_blocks = format == store_format;
  conversion_ =
      Conversion{format, Repacking(has_blocks ? Repacking::Goal::only_blocks : Repacking::Goal::no_blocks)};
  database_->set_leaving_blocks(!has_blocks);
  return {};
}

Result<bool> SqliteStore::convert_slice() {
  Result<bool> has_more = state_ == State::stopped ? tl::unexpected(failure_) : write_conversion_slice();
  leaves_.forget_searches();
  if (has_more == true) return has_more;
  conversion_.reset();
  database_->set_leaving_blocks(false);
  if (has_more) return upkeep_.plan().map([] { return false; });
  Error& why = has_more.error();
  if (why.code == Errc::disk_full) {
    make_room();
    why.detail =
        "the disk is too full to convert the store, which stays usable: make room, and convert it again";
  } else if (why.code != Errc::damaged && state_ != State::stopped) {
    stop(why);
  }
  return has_more;
}

Result<bool> SqliteStore::write_conversion_slice() {
  Conversion& conversion = conversion_.value();
  const bool has_blocks = conversion.format == store_format;
  if (!has_blocks && !database_->allows_blocks()) return false;
  if (!leaves_.damage().is_none())
    return damaged("the store has damaged data: let a peer repair it or give it up, and convert it again");
  if (const auto opened = finish_opening(); !opened) return tl::unexpected(opened.error());
  if (!database_->allows_blocks()) return set_format(store_format).map([] { return true; });
  if (conversion.walk.has_ended()) return has_blocks ? false : leave_blocks();
  const std::size_t pages = std::max<std::size_t>(database_->options().upkeep_pages / 2, 1);
  Result<void> done = transact([&] {
    return conversion.walk.after_slice(*database_, leaves_.damage(), pages).map([&](Repacking rest) {
      conversion.walk = std::move(rest);
    });
  });
  if (done && is_merge_due()) done = database_->merge_log(SQLITE_CHECKPOINT_PASSIVE);
  reserve_.fit();
  return done.map([] { return true; });
}

// Returns true if the walk begins again, because a commit has put a part of a block behind it.
Result<bool> SqliteStore::leave_blocks() {
  const auto has_block = sweep_dropped().and_then([&] {
    return database_->connection().integer(
        "SELECT EXISTS (SELECT 1 FROM leaves WHERE bundle < 0 AND value = x'' AND keyspace IN (SELECT id "
        "FROM keyspaces))");
  });
  if (!has_block) return tl::unexpected(has_block.error());
  if (*has_block == 0) return set_format(store_format_without_blocks).map([] { return false; });
  conversion_.value().walk = Repacking(Repacking::Goal::no_blocks);
  return true;
}

// Release 0.6 takes an unknown fact for damage.
Result<void> SqliteStore::set_format(int format) {
  Result<void> done = await_disk().and_then([&] { return database_->sync_commits(true); });
  if (done)
    done = transact([&] {
      return database_->connection().execute(
          fmt::format("DELETE FROM bundles WHERE number < 0; DELETE FROM meta WHERE name = 'compressed'; "
                      "PRAGMA user_version={}",
                      format));
    });
  if (done) database_->note_format(format);
  return done;
}

}  // namespace syncline
