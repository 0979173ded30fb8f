#include "service/queries/spooled_rows.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

namespace syncline::service {
namespace {

constexpr std::size_t spools_of_caller_max = 4;

tl::unexpected<Error> spool_failure(int error) {
  return failure(error == ENOSPC || error == EDQUOT ? Errc::disk_full : Errc::storage,
                 fmt::format("the result can't be kept on disk ({}): make room, or ask for fewer rows",
                             std::generic_category().message(error)));
}

}  // namespace

SpooledRows::SpooledRows(ResultReader reader, const std::string& folder, milliseconds time_max)
    : reader_(std::move(reader)),
      share_(reader_.allowances.take_bytes(reader_.name,
                                           QueryAllowances::bytes_of_caller_max / spools_of_caller_max)),
      folder_(folder.empty() ? std::filesystem::temp_directory_path().string() : folder),
      time_max_(time_max) {}

SpooledRows::~SpooledRows() {
  if (file_ >= 0) ::close(file_);
}

std::uint64_t SpooledRows::free_bytes() const {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(folder_, error);
  return error ? 0 : space.available;
}

RowSink::Limits SpooledRows::limits() const {
  return {time_max_, static_cast<std::size_t>(std::min<std::uint64_t>(free_bytes() / 4, SIZE_MAX))};
}

Result<void> SpooledRows::begin(const std::vector<std::string>& columns) {
  written_ = 0;
  tail_ = dump_json(columns) + "\n";
  return {};
}

Result<void> SpooledRows::add(const std::vector<Value>& row) {
  tail_.append(query_json::row_text(row)).push_back('\n');
  return tail_.size() < RowsStream::part_bytes ? Result<void>() : write_tail();
}

Result<void> SpooledRows::write_tail() {
  // Leaves half of the room to the store.
  if (written_ + tail_.size() > free_bytes()) return spool_failure(ENOSPC);
  if (file_ < 0) {
    std::string path = folder_ + "/result-XXXXXX";
    file_ = ::mkostemp(path.data(), O_CLOEXEC);
    if (file_ < 0 || ::unlink(path.c_str()) != 0) return spool_failure(errno);
  }
  while (!tail_.empty()) {
    const ssize_t size = ::pwrite(file_, tail_.data(), tail_.size(), static_cast<off_t>(written_));
    if (size < 0) return spool_failure(errno);
    tail_.erase(0, static_cast<std::size_t>(size));
    written_ += static_cast<std::uint64_t>(size);
  }
  return {};
}

std::optional<std::string> SpooledRows::poll() {
  if (sent_ == written_ && tail_.empty()) return std::nullopt;
  if (!reader_.is_allowed()) throw access_has_changed();
  if (sent_ == written_) return std::exchange(tail_, {});
  std::string part(
      static_cast<std::size_t>(std::min<std::uint64_t>(written_ - sent_, RowsStream::part_bytes)), '\0');
  const ssize_t size = ::pread(file_, part.data(), part.size(), static_cast<off_t>(sent_));
  if (size <= 0) throw Refusal(Errc::storage, "the result can't be read from disk: try again");
  part.resize(static_cast<std::size_t>(size));
  sent_ += part.size();
  return part;
}

}  // namespace syncline::service
