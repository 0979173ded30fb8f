#include "store/attachments/native/file_backup.h"

#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "store/attachments/native/file_ledger.h"

namespace syncline {
namespace {

// Returns false if the file is absent.
Result<bool> copy_attached_file(const FileFolder& from, FileFolder& to, const FileId& file) {
  constexpr std::uint64_t block_bytes = std::uint64_t{1} << 20;
  const auto run = [&](FileJob::Kind kind, std::uint64_t offset = 0, std::string bytes = {}) {
    return to.run(
        {.kind = kind, .file = file, .partial = "copy", .offset = offset, .bytes = std::move(bytes)});
  };
  Result<FileJobResult> done = run(FileJob::Kind::discard);
  if (done) done = run(FileJob::Kind::open);
  for (std::uint64_t at = 0; done && at < file.size; at += block_bytes) {
    auto block = from.read(file, at, static_cast<std::size_t>(std::min(block_bytes, file.size - at)));
    if (!block) return tl::unexpected(block.error());
    if (!*block) return false;
    done = run(FileJob::Kind::append, at, std::move(**block));
  }
  if (done) done = run(FileJob::Kind::finish);
  if (!done) return tl::unexpected(done.error());
  if (done->obstacle == FileObstacle::none) return true;
  return failure(Errc::damaged, fmt::format("{} of \"{}\" is damaged", hash_text(file.hash), file.keyspace));
}

}  // namespace

Result<void> copy_files_beside(const std::string& backup, const FileFolder& from,
                               std::vector<FileRecord> files,
                               absl::FunctionRef<bool(const FileId&)> counts_on) {
  FileFolder to({.folder = backup + "-files", .limits = {.disk_free_bytes_min = 0}}, false);
  if (auto claimed = to.claim(backup); !claimed) return claimed;
  Result<void> outcome;
  FileLedger ledger;  // Without it, a restored device would take all its files for unsent.
  for (FileRecord& each : files) {
    Result<bool> copied = copy_attached_file(from, to, each.file);
    if (copied == false && counts_on(each.file))
      copied = failure(Errc::damaged,
                       fmt::format("{} of \"{}\" is gone", hash_text(each.file.hash), each.file.keyspace));
    if (!copied && outcome) outcome = tl::unexpected(copied.error());
    if (copied == true) ledger.add({std::move(each)});
  }
  // On error, the partial file only takes room.
  static_cast<void>(to.run({.kind = FileJob::Kind::discard, .partial = "copy"}));
  const Result<void> saved = ledger.has_unsaved() ? ledger.save(to.root(), to.rights()) : Result<void>();
  to.close();
  return outcome ? saved : outcome;
}

}  // namespace syncline
