#include "service/cli/importer.h"

#include <unistd.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "crdt/document/json_scalars.h"
#include "service/cli/key_pieces.h"
#include "service/cli/output.h"
#include "service/cli/updates.h"
#include "service/data/exact_json.h"
#include "sync/names/names.h"

namespace syncline::service {
namespace {

constexpr std::size_t import_body_bytes_max = std::size_t{16} << 20;  // The daemon reads no larger request.
// Under random keys, each commit writes much of the file's index again. So a long import makes larger ones.
constexpr std::size_t import_batch_bytes_max = std::size_t{1} << 20;

std::string shown_key(const std::string& key) { return fmt::format("{:.100}", printable(json_text(key))); }

// Returns whether the daemon has refused what it got, and changed nothing.
bool is_about_content(const Failure& failure) {
  return failure.error == "too_large" || failure.error == "invalid_argument" || failure.error == "wrong_type";
}

}  // namespace

// A proxy, a quota or the timeout of a confirmation may not allow larger batches.
Importer::Importer(const CommandLine& line, Source source)
    : line_(line),
      source_(source),
      batch_bytes_(import_bytes),
      client_(line),
      may_grow_(!line.has("url") && !line.has("confirm") && !is_agreed(line.argument(0))) {}

void Importer::add(Entry entry, std::optional<std::size_t> percent) {
  const std::size_t bytes = entry.key.size() + entry.form.size();
  if (waiting_bytes_ + bytes > batch_bytes_) send_waiting();
  waiting_percent_ = percent;
  waiting_bytes_ += bytes;
  waiting_.push_back(std::move(entry));
}

void Importer::flush() {
  send_waiting();
  wait_for_sent();
}

void Importer::send_waiting() {
  if (waiting_.empty()) return;
  wait_for_sent();
  waiting_bytes_ = 0;
  batch_bytes_ = may_grow_ ? std::min(batch_bytes_ + batch_bytes_ / 4, import_batch_bytes_max) : import_bytes;
  percent_ = waiting_percent_;
  sent_ = std::async(std::launch::async, [this, batch = std::exchange(waiting_, {})] { write(batch); });
}

void Importer::wait_for_sent() {
  if (sent_.valid()) sent_.get();
}

// Halves a batch that is refused, to get by the limits of a change, or to find the line of a bad record.
void Importer::write(std::span<const Entry> entries) {
  if (entries.size() == 1) return write_alone(entries.front());
  try {
    return put(entries);
  } catch (const Failure& failure) {
    if (source_ == Source::records ? !is_about_content(failure) : failure.error != "too_large") throw;
  }
  may_grow_ = false;
  write(entries.first(entries.size() / 2));
  write(entries.subspan(entries.size() / 2));
}

// Tries one change first, because peers then never see a part of the key.
void Importer::write_alone(const Entry& entry) {
  const auto where = [&](const std::exception& error) {
    return fmt::format("line {}, key {}: {}", entry.line, shown_key(entry.key), error.what());
  };
  try {
    try {
      put({&entry, 1});
    } catch (const Failure& failure) {
      if (failure.error != "too_large" || !write_in_pieces(entry)) throw;
    }
  } catch (const Failure& failure) {
    if (!is_about_content(failure)) throw;
    throw Failure(failure.exit, failure.error, where(failure));
  } catch (const Refusal& refusal) {
    throw Failure(failed, refusal.error, where(refusal));
  }
}

// The daemon is faster if the keys of a change ascend.
void Importer::put(std::span<const Entry> entries) {
  std::vector<std::reference_wrapper<const Entry>> sorted(entries.begin(), entries.end());
  std::stable_sort(sorted.begin(), sorted.end(),
                   [](const Entry& a, const Entry& b) { return a.key < b.key; });
  std::string body = "[";
  for (const Entry& entry : sorted) {
    body.append(entry.form, 0, entry.form.size() - 1);
    document::append_string(body.append(R"(,"put":)"), entry.key);
    body += "},";
  }
  body.back() = ']';
  if (body.size() > import_body_bytes_max)
    throw Failure(failed, "too_large", "the key doesn't fit into a request");
  send(std::move(body));
  note_written(entries);
}

// Returns false if pieces wouldn't help, because a single value or name is too large.
bool Importer::write_in_pieces(const Entry& entry) {
  const Json wanted = parse_exact(entry.form);
  Json present = present_form(entry);
  if (!is_large_form(entry.key, wanted) && !is_large_form(entry.key, present)) return false;
  send_pieces(entry, value_updates(entry.key, present, wanted));
  if (wanted.contains("formats")) present = present_form(entry);  // The pieces have shifted its formats.
  send_pieces(entry, format_updates(entry.key, present, wanted));
  partial_key_.reset();
  note_written({&entry, 1});
  return true;
}

void Importer::send_pieces(const Entry& entry, std::vector<std::string> updates) {
  for (const std::string& each : updates)
    if (each.size() > import_body_bytes_max)
      throw Failure(failed, "too_large", "a value may have 16 MiB: split it, or attach it as a file");
  for (std::size_t i = 0; i < updates.size(); ++i) {
    show_progress(fmt::format(", and {} of {} pieces of a large key", i, updates.size()));
    send(std::move(updates[i]));
    partial_key_ = entry.key;
  }
}

Json Importer::present_form(const Entry& entry) {
  const Fields query = {{"keyspace", line_.argument(0)},
                        {"key", name_of(entry.key).value_or(entry.key)},
                        {"types", ""},
                        {"formats", ""}};
  try {
    return client_.ask({Client::Method::get, "/v1/data", query, {}, whole_key_patience});
  } catch (const Failure& failure) {
    if (failure.error != "not_found") throw;
  }
  return nullptr;
}

void Importer::send(std::string update) {
  if (send_update(client_, line_, std::move(update), whole_key_patience).contains("version"))
    is_judged_ = true;
}

void Importer::note_written(std::span<const Entry> entries) {
  written_ += entries.size();
  last_written_ = "the key " + shown_key(entries.back().key);
  if (source_ == Source::records) last_written_ += fmt::format(" in line {}", entries.back().line);
  show_progress({});
}

void Importer::show_progress(const std::string& detail) {
  shows_progress_ = ::isatty(STDERR_FILENO) != 0;
  if (shows_progress_)
    fmt::print(stderr, "\r{}{} {}{}\x1b[K", percent_ ? fmt::format("{} %, ", *percent_) : "", written_,
               source_ == Source::records ? "records" : "keys", detail);
}

void Importer::end_progress() {
  if (std::exchange(shows_progress_, false)) fmt::print(stderr, "\r\x1b[K");
}

Failure Importer::stopped_by(const Failure& failure) {
  end_progress();
  const bool is_untouched = written_ == 0 && !partial_key_ && failure.exit != uncertain;
  if (is_untouched)
    return {failure.exit, failure.error, fmt::format("{}; nothing was imported", failure.what())};
  std::string text = fmt::format("{}; {} {} were imported", failure.what(), written_,
                                 source_ == Source::records ? "records" : "keys");
  if (written_ > 0) text += ", up to " + last_written_;
  if (failure.exit == uncertain) text += ", and perhaps some more";
  if (partial_key_)
    text += fmt::format("; the key {} has only a part of its new value", shown_key(*partial_key_));
  const bool needs_correction = is_about_content(failure) || failure.error == "malformed";
  text +=
      needs_correction ? "; correct the cause, and then repeat the import" : "; the import is safe to repeat";
  return {uncertain, failure.error, text};
}

}  // namespace syncline::service
