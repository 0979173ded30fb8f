// Gives an older store today's format, and packs its documents into blocks.
//
// Each row of format 6 is valid in format 7. So only the number must change before the first block is
// written, and a conversion may end anywhere.
#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "store/disk/file/sqlite_store.h"

namespace syncline {

Result<void> SqliteStore::raise_format() {
  if (database_->format() == store_format) return {};
  const auto raise = [this] {
    return database_->connection().execute(fmt::format("PRAGMA user_version={}", store_format));
  };
  return transact(raise).map([this] { database_->note_raised_format(); });
}

Result<void> SqliteStore::begin_conversion() {
  if (conversion_) return failure(Errc::aborted, "the store is being converted: wait until that has ended");
  conversion_.emplace(Repacking::Goal::only_blocks);
  return {};
}

Result<bool> SqliteStore::convert_slice() {
  Result<bool> has_more = state_ == State::stopped ? tl::unexpected(failure_) : write_conversion_slice();
  leaves_.forget_searches();
  if (has_more == true) return has_more;
  conversion_.reset();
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
  Repacking& walk = conversion_.value();
  if (!leaves_.damage().is_none())
    return damaged("the store has damaged data: let a peer repair it or give it up, and convert it again");
  if (const auto opened = finish_opening(); !opened) return tl::unexpected(opened.error());
  if (walk.has_ended()) return false;
  const std::size_t pages = std::max<std::size_t>(database_->options().upkeep_pages / 2, 1);
  Result<void> done = transact([&] {
    return walk.after_slice(*database_, leaves_.damage(), pages).map([&](Repacking rest) {
      walk = std::move(rest);
    });
  });
  if (done && is_merge_due()) done = database_->merge_log(SQLITE_CHECKPOINT_PASSIVE);
  reserve_.fit();
  return done.map([] { return true; });
}

}  // namespace syncline
