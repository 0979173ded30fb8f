// Checks a store's file for damage, page by page. Reads past SQLite's cache, because what counts is what the
// disk has now.
//
// Internal to store/.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "store/disk/file/leaves/leaf_damage.h"
#include "store/disk/file/sqlite_database.h"

namespace syncline {

class PageScrub {
 public:
  PageScrub(SqliteDatabase& database, LeafDamage& damage) : database_(database), damage_(damage) {}

  // Continues after this page. With 0, begins at the first one.
  void continue_after(std::int64_t page) { last_ = page; }
  // Returns the page that was checked last.
  std::int64_t last() const { return last_; }
  // Returns whether all pages of the file were checked. Then the next call of check_next() begins again.
  bool finish_round(std::int64_t page_count);

  // Checks the next page and the leaves on it, and quarantines damaged leaves. If the page is damaged but its
  // rows are known, returns them. Fails with `damaged` if the content of the page is lost, and with
  // `storage`.
  Result<std::optional<CheckedFiles::Suspect>> check_next();
  // Writes one of these rows again in the running transaction, so that their page gets a new checksum.
  Result<void> write_again(const CheckedFiles::Suspect& suspect);

  // Count since the store was opened.
  std::uint64_t pages_checked() const { return pages_checked_; }
  std::uint64_t rounds() const { return rounds_; }

 private:
  Result<std::optional<CheckedFiles::Suspect>> check(std::int64_t number);
  Result<void> check_leaves(const std::string& page);
  Result<std::optional<CheckedFiles::Suspect>> check_damaged(std::int64_t number, std::string& page);
  Result<bool> is_free(std::int64_t number) const;

  SqliteDatabase& database_;
  LeafDamage& damage_;
  std::int64_t last_ = 0;
  std::uint64_t pages_checked_ = 0;
  std::uint64_t rounds_ = 0;
};

}  // namespace syncline
