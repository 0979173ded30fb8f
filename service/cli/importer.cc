#include "service/cli/importer.h"

#include <unistd.h>

#include <algorithm>
#include <array>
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
constexpr std::size_t import_batch_bytes_max = std::size_t{1} << 20;
// The first run is one batch, so that most failures show at once. Each run may rewrite the whole keyspace, so
// runs grow fast. Two of them are in memory.
constexpr std::size_t run_growth = 16;
constexpr std::size_t run_bytes_max = std::size_t{32} << 20;

std::size_t bytes_of(const Importer::Entry& entry) { return entry.key.size() + entry.form.size(); }

// Keeps the order of equal keys, so that the last one wins.
void sort_by_key(std::vector<const Importer::Entry*>& entries) {
  std::stable_sort(entries.begin(), entries.end(),
                   [](const auto* a, const auto* b) { return a->key < b->key; });
}

std::string shown_key(const std::string& key) { return fmt::format("{:.100}", printable(json_text(key))); }

// Returns whether the daemon has refused what it got, and changed nothing.
bool is_about_content(const Failure& failure) {
  return failure.error == "too_large" || failure.error == "invalid_argument" || failure.error == "wrong_type";
}

}  // namespace

// A proxy, a quota or the timeout of a confirmation may not allow larger batches.
Importer::Importer(const CommandLine& line, Source source, SignalNotice& notice)
    : line_(line),
      source_(source),
      notice_(notice),
      run_bytes_(import_bytes),
      client_(line),
      may_grow_(!line.has("url") && !line.has("confirm") && !is_agreed(line.argument(0))),
      batch_bytes_(import_bytes) {}

void Importer::add(Entry entry, std::optional<std::size_t> percent) {
  entry.form.shrink_to_fit();
  const std::size_t bytes = sizeof entry + bytes_of(entry);
  if (waiting_bytes_ + bytes > run_bytes_) send_waiting();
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
  run_bytes_ = std::min(run_bytes_ * run_growth, run_bytes_max);
  percent_before_ = std::exchange(percent_, waiting_percent_).value_or(0);
  run_ = std::exchange(waiting_, {});
  is_written_.assign(run_.size(), false);
  unbroken_ = 0;
  sent_ = std::async(std::launch::async, [this] { write_run(); });
}

void Importer::wait_for_sent() {
  if (sent_.valid()) sent_.get();
}

// A database that judges edits may need them in the order of the input, as for a foreign key. The answers to
// a repeated import don't show such a database, because they name no edit.
bool Importer::needs_order() {
  if (is_judged_) return true;
  if (needs_order_) return *needs_order_;
  try {
    client_.ask(
        {Client::Method::get, "/v1/edits", {{"keyspace", line_.argument(0)}}, {}, whole_key_patience});
    needs_order_ = true;
  } catch (const Failure& failure) {
    needs_order_ = failure.error != "invalid_argument";
  }
  return *needs_order_;
}

void Importer::write_run() {
  std::vector<const Entry*> entries;
  entries.reserve(run_.size());
  for (const Entry& entry : run_) entries.push_back(&entry);
  if (written_ > 0 && !needs_order()) {
    std::vector<const Entry*> sorted = entries;
    sort_by_key(sorted);
    try {
      return write_batches(sorted);
    } catch (const Failure& failure) {
      if (!is_about_content(failure)) throw;
    }
    // In the order of the input, the rest fails at the first bad entry, and all before it are written.
    std::erase_if(entries, [this](const Entry* entry) { return is_written_[place_of(*entry)]; });
  }
  write_batches(entries);
}

void Importer::write_batches(Entries entries) {
  while (!entries.empty()) {
    std::size_t count = 1;
    for (std::size_t bytes = bytes_of(*entries.front()); count < entries.size(); ++count)
      if (bytes += bytes_of(*entries[count]); bytes > batch_bytes_) break;
    write(entries.first(count));
    entries = entries.subspan(count);
    batch_bytes_ =
        may_grow_ ? std::min(batch_bytes_ + batch_bytes_ / 4, import_batch_bytes_max) : import_bytes;
  }
}

// Halves a batch that is refused, to get by the limits of a change, or to find the line of a bad record.
void Importer::write(Entries entries) {
  if (entries.size() == 1) return write_alone(*entries.front());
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
      put(std::array{&entry});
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
void Importer::put(Entries entries) {
  std::vector<const Entry*> sorted(entries.begin(), entries.end());
  sort_by_key(sorted);
  std::string body = "[";
  for (const Entry* const entry : sorted) {
    body.append(entry->form, 0, entry->form.size() - 1);
    document::append_string(body.append(R"(,"put":)"), entry->key);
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
  const std::optional<std::string> partial_before = partial_key_;
  send_pieces(entry, value_updates(entry.key, present, wanted));
  if (wanted.contains("formats")) present = present_form(entry);  // The pieces have shifted its formats.
  send_pieces(entry, format_updates(entry.key, present, wanted));
  partial_key_ = partial_before;
  note_written(std::array{&entry});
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
  update_notice(true);
  if (send_update(client_, line_, std::move(update), whole_key_patience).contains("version"))
    is_judged_ = true;
}

void Importer::note_written(Entries entries) {
  for (const Entry* const entry : entries) is_written_[place_of(*entry)] = true;
  ahead_ += entries.size();
  for (; unbroken_ < run_.size() && is_written_[unbroken_]; ++unbroken_) ++written_, --ahead_;
  if (unbroken_ > 0) {
    const Entry& last = run_[unbroken_ - 1];
    last_written_ = "the key " + shown_key(last.key);
    if (source_ == Source::records) last_written_ += fmt::format(" in line {}", last.line);
  }
  update_notice(false);
  show_progress({});
}

std::string Importer::progress(bool is_uncertain) const {
  std::string text =
      fmt::format("{} {} were imported", written_, source_ == Source::records ? "records" : "keys");
  if (written_ > 0) text += ", up to " + last_written_;
  if (ahead_ > 0) text += fmt::format(", and {} later ones", ahead_);
  if (is_uncertain) text += ", and perhaps some more";
  if (partial_key_)
    text += fmt::format("; the key {} has only a part of its new value", shown_key(*partial_key_));
  return text;
}

void Importer::update_notice(bool is_uncertain) {
  notice_.set_progress(progress(is_uncertain) + "; the import is safe to repeat");
}

void Importer::show_progress(const std::string& detail) {
  shows_progress_ = ::isatty(STDERR_FILENO) != 0;
  if (!shows_progress_) return;
  const std::size_t of_run = percent_.value_or(0) - std::min(percent_before_, percent_.value_or(0));
  const std::size_t percent = percent_before_ + of_run * (unbroken_ + ahead_) / run_.size();
  fmt::print(stderr, "\r{}{} {}{}\x1b[K", percent_ ? fmt::format("{} %, ", percent) : "", written_ + ahead_,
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
  std::string text = fmt::format("{}; {}", failure.what(), progress(failure.exit == uncertain));
  const bool needs_correction = is_about_content(failure) || failure.error == "malformed";
  text +=
      needs_correction ? "; correct the cause, and then repeat the import" : "; the import is safe to repeat";
  return {uncertain, failure.error, text};
}

}  // namespace syncline::service
