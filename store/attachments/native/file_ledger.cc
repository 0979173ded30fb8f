#include "store/attachments/native/file_ledger.h"

#include <cstring>
#include <utility>

#include "store/disk/file/sqlite.h"
#include "store/system/files.h"
#include "sync/attachment.h"

namespace syncline {
namespace {

constexpr const char* ledger_name = "/files.db";
constexpr std::int64_t ledger_format = 1;

Result<Connection> open_ledger(const std::string& folder, unsigned rights) {
  // SQLite would let all users read a new database. It reports a failure.
  static_cast<void>(os::File::open(folder + ledger_name, os::File::Use::create_new, rights));
  Result<Connection> db = Connection::open(folder + ledger_name, {});
  if (!db) return db;
  const Result<std::int64_t> format = db->integer("PRAGMA user_version");
  if (!format) return tl::unexpected(format.error());
  if (*format > ledger_format)
    return failure(Errc::unsupported, folder + ledger_name + " is from a newer release: upgrade");
  Result<void> done = db->execute("PRAGMA secure_delete = ON; PRAGMA synchronous = EXTRA");
  if (done && *format != ledger_format) {
    done = db->execute(
        "BEGIN; CREATE TABLE IF NOT EXISTS files(keyspace BLOB, hash BLOB, size INTEGER, type TEXT, "
        "bytes INTEGER, copies INTEGER, safe INTEGER, pinned INTEGER, on_hub INTEGER, dropped INTEGER, "
        "idle_ms INTEGER, touched_ms INTEGER, PRIMARY KEY(keyspace, hash, size)) WITHOUT ROWID; "
        "PRAGMA user_version = 1; COMMIT");
  }
  if (done)
    done = db->execute(
        "SELECT keyspace, hash, size, type, bytes, copies, safe, pinned, on_hub, dropped, idle_ms, "
        "touched_ms "
        "FROM files LIMIT 0");
  // Only a changed schema makes these statements wrong.
  if (!done && sqlite3_errcode(db->get()) == SQLITE_ERROR) done.error().code = Errc::damaged;
  if (!done) return tl::unexpected(done.error());
  return db;
}

// The numbers of the column `dropped`. Releases before 0.6 read the last three like `none`.
enum class LedgerMark : std::uint8_t {
  none = 0,
  dropped = 1,
  referenced = 2,
  awaited = 3,
  lost = 4,
  requested = 5
};

LedgerMark mark_of(const FileRecord& record) {
  if (record.is_dropped) return LedgerMark::dropped;
  if (record.was_referenced) return LedgerMark::referenced;
  if (record.absence == FileRecord::Absence::none) return LedgerMark::none;
  if (record.absence == FileRecord::Absence::requested) return LedgerMark::requested;
  return record.absence == FileRecord::Absence::awaited ? LedgerMark::awaited : LedgerMark::lost;
}

// Leaves out a row that no release writes. Its file is then found without a record.
void add_ledger_row(const Statement& row, std::vector<FileRecord>& records) {
  const auto count = [&](int column) { return static_cast<std::uint64_t>(row.integer(column)); };
  if (row.bytes(0).empty() || row.bytes(1).size() != sizeof(FileHash) || count(2) > FileId::size_max ||
      !FileReference::check_type(row.bytes(3)) ||
      count(4) > static_cast<std::uint64_t>(FileRecord::Bytes::damaged) || count(5) > UINT8_MAX)
    return;
  const auto has = [&](LedgerMark mark) { return count(9) == static_cast<std::uint64_t>(mark); };
  records.push_back({.file = {std::string(row.bytes(0)), {}, count(2)},
                     .type = std::string(row.bytes(3)),
                     .bytes = static_cast<FileRecord::Bytes>(count(4)),
                     .copies = static_cast<std::uint8_t>(count(5)),
                     .is_safe = count(6) == 1 && count(5) > 0,
                     .is_pinned = count(7) == 1,
                     .is_on_hub = count(8) == 1,
                     .is_dropped = has(LedgerMark::dropped),
                     .idle = std::chrono::milliseconds(row.integer(10)),
                     .touched = std::chrono::milliseconds(row.integer(11)),
                     .was_referenced = has(LedgerMark::referenced)});
  if (has(LedgerMark::awaited)) records.back().absence = FileRecord::Absence::awaited;
  if (has(LedgerMark::lost)) records.back().absence = FileRecord::Absence::lost;
  if (has(LedgerMark::requested)) records.back().absence = FileRecord::Absence::requested;
  std::memcpy(records.back().file.hash.data(), row.bytes(1).data(), sizeof(FileHash));
}

Result<void> read_ledger(const std::string& folder, unsigned rights, std::vector<FileRecord>& records) {
  Result<Connection> db = open_ledger(folder, rights);
  if (!db) return tl::unexpected(db.error());
  Result<Statement> rows = db->prepare("SELECT * FROM files");
  if (!rows) return tl::unexpected(rows.error());
  return rows->each([&] {
    add_ledger_row(*rows, records);
    return Result<void>();
  });
}

// Closing the connection rolls a failed transaction back.
Result<void> write_ledger(const std::string& folder, unsigned rights,
                          const std::map<FileId, FileRecord>& records) {
  Result<Connection> db = open_ledger(folder, rights);
  if (!db) return tl::unexpected(db.error());
  Result<Statement> put = db->prepare("REPLACE INTO files VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
  Result<Statement> erase = db->prepare("DELETE FROM files WHERE keyspace = ? AND hash = ? AND size = ?");
  if (!put || !erase) return tl::unexpected(put ? erase.error() : put.error());
  if (auto begun = db->execute("BEGIN"); !begun) return begun;
  const auto number = [](auto value) { return static_cast<std::int64_t>(value); };
  for (const auto& [file, each] : records) {
    const std::string_view keyspace = file.keyspace;
    const std::string_view hash(reinterpret_cast<const char*>(file.hash.data()), file.hash.size());
    Statement& change = each.is_void()
                            ? erase->bind(keyspace, hash, number(file.size))
                            : put->bind(keyspace, hash, number(file.size), SqlText{each.type},
                                        number(each.bytes), number(each.copies), number(each.is_safe),
                                        number(each.is_pinned), number(each.is_on_hub), number(mark_of(each)),
                                        number(each.idle.count()), number(each.touched.count()));
    if (auto changed = change.run(); !changed) return changed;
  }
  return db->execute("COMMIT");
}

}  // namespace

Result<std::vector<FileRecord>> FileLedger::load(const std::string& folder, unsigned rights) {
  std::vector<FileRecord> records;
  const Result<void> read =
      os::exists(folder + ledger_name) ? read_ledger(folder, rights, records) : Result<void>();
  if (read) return records;
  if (read.error().code == Errc::damaged) static_cast<void>(os::remove_file(folder + ledger_name));
  return tl::unexpected(read.error());
}

void FileLedger::add(std::vector<FileRecord> records) {
  for (FileRecord& record : records) std::swap(unsaved_[record.file], record);
}

Result<void> FileLedger::save(const std::string& folder, unsigned rights) {
  Result<void> saved = write_ledger(folder, rights, unsaved_);
  if (saved) unsaved_.clear();
  if (!saved && saved.error().code == Errc::damaged) static_cast<void>(os::remove_file(folder + ledger_name));
  return saved;
}

}  // namespace syncline
