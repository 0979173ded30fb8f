#include "bridges/postgres/rows/row_writer.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "bridges/postgres/database/failure.h"
#include "store/core/keyspaces/update_batch.h"

namespace syncline::postgres {
namespace {

// Returns whether the error comes from what the update writes. Otherwise no update can succeed.
bool is_fault_of_data(const Error& error) {
  return error.code == Errc::too_large || error.code == Errc::invalid_argument ||
         error.code == Errc::wrong_type || error.code == Errc::unknown_type || error.code == Errc::overflow ||
         error.code == Errc::denied;
}

}  // namespace

void RowWriter::skip(const std::string& key, std::string reason) {
  if (skipped_.size() < skipped_max) skipped_[key] = std::move(reason);
}

void RowWriter::forget_skipped(const Table& table) {
  skipped_.erase(skipped_.lower_bound(table.prefix + '/'), skipped_.lower_bound(table.prefix + '0'));
}

// If the update fails afterwards, the session ends, and the places with it.
void RowWriter::place(const RowsByKey::value_type& keyed, Targets& targets) {
  const auto& [key, row] = keyed;
  if (row.state == Row::State::unread) return;
  if (!skipped_.empty()) skipped_.erase(key);
  if (row.state == Row::State::too_large)
    skip(key, fmt::format("its JSON exceeds {} MiB", RowSource::json_bytes_max >> 20));
  if (row.state == Row::State::present) targets[row.keyspace].push_back(&keyed);
  if (row.is_swept) return scratch_.confirm_place(key, row.keyspace);
  bool is_placed = row.state == Row::State::absent;
  for (const std::string& keyspace : scratch_.keyspaces_of(key)) {
    is_placed = is_placed || keyspace == row.keyspace;
    if (keyspace == row.keyspace) continue;
    targets[keyspace].push_back(&keyed);
    scratch_.remove_place(key, keyspace);
  }
  if (!is_placed) scratch_.add_place(key, row.keyspace);
}

RowWriter::Tally RowWriter::write(const RowsByKey& rows, std::map<std::string, JudgedRecords> judged) {
  tally_ = {};
  Targets targets;
  for (const auto& [keyspace, records] : judged) targets[keyspace];
  // The scratch file and the store are sorted by key, so each of their pages is then read once.
  std::vector<KeyspaceUpdate::Target> sorted;
  sorted.reserve(rows.size());
  for (const auto& keyed : rows) sorted.push_back(&keyed);
  std::ranges::sort(sorted, std::less<>(), KeyspaceUpdate::key_of);
  for (const KeyspaceUpdate::Target keyed : sorted) place(*keyed, targets);
  std::vector<KeyspaceUpdate> updates;
  for (auto& [keyspace, its_targets] : targets) {
    const auto has_row = [&name = keyspace](KeyspaceUpdate::Target each) {
      return each->second.keyspace == name;
    };
    if (std::ranges::any_of(its_targets, has_row) || replica_.find_keyspace(keyspace)) {
      updates.emplace_back(keyspace, std::move(its_targets), judged[keyspace], rows);
    } else {
      backlog_.settle(keyspace, {});  // It was dropped.
    }
  }
  std::vector<KeyspaceUpdate> last;
  while (!updates.empty()) updates = run(std::move(updates), last);
  run(std::exchange(last, {}), last);
  return tally_;
}

std::vector<KeyspaceUpdate> RowWriter::run(std::vector<KeyspaceUpdate> updates,
                                           std::vector<KeyspaceUpdate>& last) {
  UpdateBatch batch;
  for (KeyspaceUpdate& update : updates)
    batch.add(replica_.keyspace(update.keyspace()), std::nullopt,
              [&update](Update& tx) { update.write(tx); });
  const std::vector<Result<Version>> results = batch.run();
  std::vector<KeyspaceUpdate> smaller;
  for (std::size_t i = 0; i < updates.size(); ++i) {
    KeyspaceUpdate& update = updates[i];
    if (results[i]) {
      finish(update, *results[i]);
      continue;
    }
    const Error& error = results[i].error();
    if (!is_fault_of_data(error))
      give_up(error.code, "the bridge can't write to the replica: " + error.detail);
    if (update.erases_records() && !update.targets().empty()) last.push_back(update.without_documents());
    if (update.targets().size() > 1 || (update.targets().size() == 1 && update.erases_records())) {
      auto [front, back] = update.split();
      if (!front.targets().empty()) smaller.push_back(std::move(front));
      smaller.push_back(std::move(back));
    } else if (update.targets().size() == 1) {
      skip(update.targets().front()->first, fmt::format("the replica refuses it as {}", name(error.code)));
    } else {
      backlog_.delay(update.keyspace(),
                     fmt::format("the replica refuses to erase its records as {}", name(error.code)));
    }
  }
  return smaller;
}

void RowWriter::finish(KeyspaceUpdate& update, const Version& version) {
  KeyspaceUpdate::Outcome outcome = update.take_outcome();
  const std::string& keyspace = update.keyspace();
  tally_.written += outcome.written;
  tally_.undone += outcome.unexplained;
  if (version.contains(outcome.first))
    changes_.note_own_update(keyspace, version.counter(outcome.first.actor) - outcome.first.counter + 1);
  for (const std::string& key : backlog_.settle(keyspace, std::move(outcome.remainder))) {
    if (update.has_target(key)) continue;
    scratch_.add_place(key, keyspace);
    marks_.add(key);
  }
}

}  // namespace syncline::postgres
