// References to files, and the keeper's exchange of files. src/files/ calls it, and stores the bytes.
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bindings/js/module/boundary.h"
#include "store/attachments/file_host.h"
#include "sync/state/sha256.h"

namespace syncline::web {

// In the order of COMMANDS in src/files/keeper-files.ts.
enum class FileCommand { attach, fetch, pin, unpin, evict, use, check, found };

namespace {

std::vector<FileRecord> restored_records;

std::string stored_prefix(std::string_view keyspace) { return hash_text(Sha256::of(keyspace)).substr(0, 32); }

std::string stored_name(const FileId& file) {
  return stored_prefix(file.keyspace)
      .append("-")
      .append(hash_text(file.hash))
      .append("-")
      .append(std::to_string(file.size));
}

void write_job(Output& out, const FileJob& job) {
  out.begin_object().text("number").number(static_cast<double>(job.number));
  out.text("kind").number(static_cast<double>(job.kind));
  out.text("name").text(stored_name(job.file));
  out.text("reference").text(FileReference{job.file.hash, job.file.size}.text());
  out.text("size").number(static_cast<double>(job.file.size));
  out.text("partial").text(job.partial);
  out.text("offset").number(static_cast<double>(job.offset));
  out.text("length").number(static_cast<double>(job.length));
  out.text("bytes").bytes(job.bytes).end();
}

// Writes the file's name, and then the arguments of files_restore() unless the record is void.
void write_record(Output& out, const FileRecord& record) {
  out.begin_array().text(stored_name(record.file));
  if (!record.is_void()) {
    out.text(record.file.keyspace)
        .text(FileReference{record.file.hash, record.file.size, record.type}.text());
    out.number(static_cast<double>(record.bytes)).number(record.copies);
    out.flag(record.is_safe).flag(record.is_pinned).flag(record.is_dropped);
    out.integer(record.idle.count()).integer(record.touched.count());
    // An older package ignores a longer record, and so takes its file for unsent.
    if (record.was_referenced && record.copies == 0) out.flag(true);
  }
  out.end();
}

void write_file_news(Output& out, const FileExchange& exchange, const AttachmentStatus& now) {
  const FileRecord record = exchange.record(now.file).value_or(FileRecord());
  const Error error = file_error(now.obstacle);
  const bool has_obstacle = now.obstacle != FileObstacle::none;
  out.begin_object().text("name").text(stored_name(now.file));
  out.text("keyspace").text(now.file.keyspace).text("reference").text(now.reference);
  out.text("isUnsent")
      .flag(record.bytes != FileRecord::Bytes::none && record.copies == 0 && !record.is_dropped &&
            !now.is_erased);
  out.text("code").text(name(error.code));
  out.text("status").begin_object().text("state").text(name(now.state));
  out.text("obstacle").value(has_obstacle ? Value(name(now.obstacle)) : Value());
  out.text("message").value(has_obstacle ? Value(error.detail) : Value());
  out.text("size").number(static_cast<double>(now.file.size));
  out.text("bytesDone").number(static_cast<double>(now.bytes_done));
  out.text("copies").number(static_cast<double>(now.copies));
  out.text("readable").flag(now.is_readable).text("pinned").flag(now.is_pinned).end().end();
}

}  // namespace

// ---- references ----

// Input: a keyspace. Answer: what the names of its stored files begin with.
SYNCLINE_CALL(file_prefix) void file_prefix() { answer().text(stored_prefix(Input().bytes())); }

// Input: a keyspace and a reference. Answer: the stored file's name, its size, its type, and the type under
// which a page may show it.
SYNCLINE_CALL(file_describe) int file_describe() {
  Input in;
  const std::string_view keyspace = in.bytes();
  const auto parts = FileReference::parse(in.bytes());
  if (!parts) return fail(parts.error());
  Output& out = answer().text(stored_name(parts->in(keyspace)));
  out.number(static_cast<double>(parts->size)).text(parts->type);
  const std::string essence = FileReference::essence_of(parts->type);
  out.text(FileReference::is_shown_inline(essence) ? essence : FileReference::default_type);
  return 0;
}

// Input: a type. Fails if no file can have it, or this size.
SYNCLINE_CALL(file_admit) int file_admit(double size) {
  if (size > static_cast<double>(FileLimits().file_bytes_max))
    return fail(file_error(FileObstacle::too_large));
  return status(FileReference::check_type(Input().bytes()));
}

SYNCLINE_CALL(hash_begin) Sha256* hash_begin() { return Sha256::begin().release(); }

// Input: the next bytes.
SYNCLINE_CALL(hash_add) void hash_add(Sha256* hash) { hash->add(Input().bytes()); }

// Frees the hash. Input: a type. Answer: the reference.
SYNCLINE_CALL(hash_finish) void hash_finish(Sha256* hash, double size) {
  const std::unique_ptr<Sha256> owned(hash);
  answer().text(
      FileReference{owned->finish(), static_cast<std::uint64_t>(size), std::string(Input().bytes())}.text());
}

// ---- the exchange ----

// Adds a record for the next files_open(). Input: a keyspace and a reference.
SYNCLINE_CALL(files_restore)
void files_restore(unsigned bytes, unsigned copies, int is_safe, int is_pinned, int is_dropped, double idle,
                   double touched, int was_referenced) {
  Input in;
  const std::string_view keyspace = in.bytes();
  const auto parts = FileReference::parse(in.bytes());
  if (!parts || bytes > static_cast<unsigned>(FileRecord::Bytes::damaged)) return;
  FileRecord& record = restored_records.emplace_back();
  record.file = parts->in(keyspace);
  record.type = parts->type;
  record.bytes = static_cast<FileRecord::Bytes>(bytes);
  record.copies = static_cast<std::uint8_t>(copies);
  record.is_safe = is_safe != 0;
  record.is_pinned = is_pinned != 0;
  record.is_dropped = is_dropped != 0;
  record.was_referenced = was_referenced != 0;
  record.idle = std::chrono::milliseconds(static_cast<std::int64_t>(idle));
  record.touched = std::chrono::milliseconds(static_cast<std::int64_t>(touched));
}

SYNCLINE_CALL(files_open) FileHost* files_open(Replica* keeper) {
  return new FileHost(*keeper, std::exchange(restored_records, {}));
}

SYNCLINE_CALL(files_close) void files_close(FileHost* host) { delete host; }

// Input: a keyspace, a reference, and the name of a draft.
SYNCLINE_CALL(files_command) int files_command(const FileHost* host, FileCommand command) {
  Input in;
  const std::string_view keyspace = in.bytes();
  const auto parts = FileReference::parse(in.bytes());
  if (!parts) return fail(parts.error());
  const FileId file = parts->in(keyspace);
  int done = 0;
  host->with([&](FileExchange& exchange, Time now) {
    using enum FileCommand;
    if (command == attach)
      done = status(exchange.attach(file, parts->type, std::string(in.bytes()), {}, now));
    if (command == fetch) done = status(exchange.fetch(file, parts->type, now));
    if (command == pin || command == unpin) exchange.pin(file, command == pin, now);
    if (command == evict) done = status(exchange.evict(file, now));
    if (command == use) exchange.note_use(file);
    if (command == found) exchange.handle_found(file, now);
    if (command == check || command == found) exchange.check(file, now);
  });
  return done;
}

SYNCLINE_CALL(files_doubt) void files_doubt(const FileHost* host) { host->doubt_receipts(); }

SYNCLINE_CALL(files_await_answers) bool files_await_answers(const FileHost* host) {
  bool awaits = false;
  host->with([&](FileExchange& exchange, Time /*now*/) { awaits = exchange.awaits_answers(); });
  return awaits;
}

// Input: the bytes that the job has read.
SYNCLINE_CALL(files_result)
void files_result(const FileHost* host, double number, FileObstacle obstacle, bool is_absent, double length) {
  host->with([&](FileExchange& exchange, Time now) {
    exchange.handle_result({static_cast<std::uint64_t>(number), obstacle, is_absent,
                            static_cast<std::uint64_t>(length), std::string(Input().bytes())},
                           now);
  });
}

// Does what is due, and returns the milliseconds until more is. Answer: the new jobs, the changed records,
// and news about the files that have changed, or about all.
SYNCLINE_CALL(files_take) double files_take(const FileHost* host, Replica* keeper, bool wants_all) {
  if (keeper->deadline() <= keeper->now().monotonic) keeper->run();
  host->with([wants_all](FileExchange& exchange, Time /*now*/) {
    Output& out = answer().begin_array();
    while (const auto job = exchange.poll_job()) write_job(out, *job);
    out.end().begin_array();
    for (const FileRecord& record : exchange.take_records()) write_record(out, record);
    out.end().begin_array();
    for (const FileId& file : exchange.take_changed()) write_file_news(out, exchange, exchange.status(file));
    for (const std::string& keyspace : wants_all ? exchange.keyspaces() : std::vector<std::string>())
      for (const AttachmentStatus& each : exchange.list(keyspace)) write_file_news(out, exchange, each);
    out.end();
  });
  return static_cast<double>(keeper->deadline().count()) -
         static_cast<double>(keeper->now().monotonic.count());
}

}  // namespace syncline::web
