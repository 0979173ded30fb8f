#include "store/disk/file/damage/overwrite_check.h"

#include <array>
#include <cstring>
#include <utility>

#include "store/disk/file/foreign_merge.h"

namespace syncline {
namespace {

// It has a new mark after each merge, while the pages before it rarely change.
constexpr std::int64_t first_table_page = offset_of_page(root_page_of_meta);
constexpr std::int64_t salts_in_frame = 8;

}  // namespace

void OverwriteCheck::begin() {
  has_begun_ = true;
  watch_page(first_table_page);
  if (frames_.committed() > 0) read_salts(frames_.committed() - 1, salts_);
}

OverwriteCheck::Found OverwriteCheck::run() {
  if (!has_begun_) return Found::nothing;
  due_ = std::chrono::steady_clock::now() + period;
  if (is_database_overwritten()) return Found::database;
  if (frames_.committed() == 0) return Found::nothing;
  // The newest commits may have been written after the copy.
  const std::size_t newest = frames_.committed() - 1;
  const std::size_t earlier = std::exchange(checked_frame_, newest);
  const bool is_overwritten =
      is_frame_overwritten(newest) || (earlier < newest && is_frame_overwritten(earlier));
  return is_overwritten ? Found::log : Found::nothing;
}

// ---- the database ----

void OverwriteCheck::note_database_write(std::int64_t offset) {
  page_.reset();
  if (!first_written_ && offset >= first_table_page) first_written_ = offset;
}

void OverwriteCheck::note_database_sync() {
  const std::int64_t offset = std::exchange(first_written_, std::nullopt).value_or(first_table_page);
  if (has_begun_ && !page_) watch_page(offset);
}

// Until its first merge, a new database has only its first page.
void OverwriteCheck::watch_page(std::int64_t offset) {
  for (const std::int64_t each : {offset, offset_of_page(1)}) {
    if (const auto sum = sum_of_whole_page(each)) {
      page_ = {each, *sum};
      return;
    }
  }
}

std::optional<std::uint64_t> OverwriteCheck::sum_of_whole_page(std::int64_t offset) const {
  std::array<char, file_page_bytes> bytes{};
  if (io_.read(io_.database(), bytes.data(), int{file_page_bytes}, offset) != SQLITE_OK) return std::nullopt;
  const std::string_view page(bytes.data(), bytes.size());
  const std::uint64_t sum = stored_page_sum(page);
  return sum == page_sum(page, offset) ? std::optional(sum) : std::nullopt;
}

bool OverwriteCheck::is_database_overwritten() const {
  if (!page_) return false;
  std::uint64_t sum = 0;
  const int code =
      io_.read(io_.database(), &sum, sizeof sum, page_->offset + std::int64_t{usable_page_bytes});
  if (code != SQLITE_OK) return code == SQLITE_IOERR_SHORT_READ;
  return sum != page_->sum && sum_of_whole_page(page_->offset).has_value();
}

// ---- the log ----

void OverwriteCheck::note_log_write(std::string_view bytes, std::int64_t offset) {
  if (offset == 0) checked_frame_ = 0;
  if (std::ssize(bytes) != LogFrames::frame_header_bytes ||
      offset % LogFrames::frame_bytes != LogFrames::header_bytes)
    return;
  std::uint64_t salts = 0;
  std::memcpy(&salts, bytes.data() + salts_in_frame, sizeof salts);
  if (salts != 0) salts_ = salts;  // The frames of a large transaction get theirs at its end.
}

int OverwriteCheck::read_salts(std::size_t frame, std::uint64_t& salts) const {
  return io_.read(io_.log(), &salts, sizeof salts, LogFrames::offset_of(frame) + salts_in_frame);
}

// An earlier copy ends before the frame, or has the frames of a former log in its place.
bool OverwriteCheck::is_frame_overwritten(std::size_t frame) const {
  std::uint64_t found = 0;
  if (const int code = read_salts(frame, found); code != SQLITE_OK) return code == SQLITE_IOERR_SHORT_READ;
  const auto has_them_too = [&](std::size_t neighbour) {
    std::uint64_t salts = 0;
    return read_salts(neighbour, salts) == SQLITE_OK && salts == found;
  };
  return found != salts_ && (has_them_too(frame + 1) || (frame > 0 && has_them_too(frame - 1)));
}

}  // namespace syncline
