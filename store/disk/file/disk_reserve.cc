#include "store/disk/file/disk_reserve.h"

#include <algorithm>
#include <random>
#include <string>

namespace syncline {
namespace {

constexpr std::int64_t reserve_block_bytes = 16 << 10;

std::int64_t bytes_of_pages(Connection& connection, const char* query) {
  return connection.integer(query).value_or(0) * std::int64_t{SqliteDatabase::page_bytes};
}

}  // namespace

void DiskReserve::open() {
  auto file = os::File::open(database_.path() + "-reserve", os::File::Use::read_and_write_or_create,
                             os::rights_like(database_.path()));
  const auto facts = file ? file->facts() : std::nullopt;
  if (!facts) return;
  file_ = std::move(*file);
  // A copy of the file may be sparse.
  const bool is_hollow = facts->size > 0 && os::is_lack_of_space(file_->allocate(0, facts->size));
  bytes_ = is_hollow && !file_->resize(0) ? 0 : facts->size;
  opened_bytes_ = bytes_of_pages(database_.connection(), "PRAGMA page_count");
  state_ = State::kept;
  fit();
}

std::int64_t DiskReserve::database_bytes() const {
  const std::int64_t committed = database_.files().database_bytes();
  return committed > 0 ? committed : opened_bytes_;
}

std::int64_t DiskReserve::wanted_bytes() const {
  return std::min(bytes_max, (1 + database_bytes() / 8 / step_bytes) * step_bytes);
}

std::int64_t DiskReserve::free_page_bytes() {
  return bytes_of_pages(database_.connection(), "PRAGMA freelist_count");
}

void DiskReserve::fit() {
  if (!exists() || is_lent()) return;
  const std::int64_t wanted = wanted_bytes();
  if (bytes_ > wanted && !file_->resize(wanted)) bytes_ = wanted;
  if (bytes_ < wanted)
    grow_to(wanted - (state_ == State::shared ? std::min(wanted, free_page_bytes()) / 2 : 0));
}

// Takes as much as the disk has, in ever smaller parts.
void DiskReserve::grow_to(std::int64_t bytes) {
  for (std::int64_t part = bytes - bytes_; part > 0; part = std::min(part, bytes - bytes_)) {
    if (add(part)) {
      bytes_ += part;
    } else {
      static_cast<void>(file_->resize(bytes_));
      part = part > std::int64_t{SqliteDatabase::page_bytes} ? part / 2 : 0;
    }
  }
}

bool DiskReserve::add(std::int64_t bytes) {
  const std::error_code error = file_->allocate(bytes_, bytes);
  if (!error) return !file_->resize(bytes_ + bytes);
  if (os::is_lack_of_space(error)) return false;
  std::minstd_rand noise;  // A file system that compresses would keep no room for zeros.
  std::string block;
  for (std::int64_t at = 0; at < bytes; at += reserve_block_bytes) {
    block.resize(static_cast<std::size_t>(std::min(reserve_block_bytes, bytes - at)));
    for (char& byte : block) byte = static_cast<char>(noise());
    if (file_->write_at(bytes_ + at, block)) return false;
  }
  return true;
}

void DiskReserve::lend() {
  if (!exists() || is_lent() || file_->resize(0)) return;
  static_cast<void>(file_->sync());  // Some file systems reuse the room only after that.
  state_ = State::lent;
}

void DiskReserve::take_back() {
  if (!is_lent()) return;
  state_ = State::shared;
  bytes_ = 0;
  fit();
}

bool DiskReserve::is_whole() {
  if (!exists()) return true;
  fit();
  const std::int64_t lacking = wanted_bytes() - bytes_;
  // The database grows only when no page is free, and it must not grow into the room that was lent.
  if (is_lent()) return free_page_bytes() > std::max<std::int64_t>(lacking, 0);
  return lacking <= 0 || free_page_bytes() >= lacking;
}

bool DiskReserve::has_room_for(std::int64_t bytes) {
  if (!exists()) return true;
  const std::int64_t needed = bytes + wanted_bytes() - (is_lent() ? 0 : bytes_) - free_page_bytes();
  if (needed <= 0) return true;
  // The system's figure ignores quotas and the blocks that only root may use, so narrow cases are tried out.
  const auto has_free_bytes = [&] {
    return os::free_bytes(database_.path()).value_or(0) >= static_cast<std::uint64_t>(needed);
  };
  if (needed > step_bytes / 4 && has_free_bytes()) return true;
  const bool fits = needed <= bytes_max && add(needed);
  static_cast<void>(file_->resize(is_lent() ? 0 : bytes_));
  return fits;
}

}  // namespace syncline
