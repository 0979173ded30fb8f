#include "bridges/postgres/rows/keyspace_update.h"

#include <algorithm>
#include <limits>

#include "bridges/postgres/edits/judge.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/json_tree.h"

namespace syncline::postgres {
namespace {

using document::JsonNode;
using document::JsonTree;

const std::string& key_of_target(KeyspaceUpdate::Target target) { return target->first; }

// A forged record may have a type that Update::erase() refuses, which would hold up the keyspace for good.
void erase_record(Update& tx, const std::string& key) {
  Transaction& change = tx.leaves();
  std::vector<std::string> leaves;
  change.scan(Place(key).path(), [&](std::string_view leaf, std::span<const LiveDotView> /*live*/) {
    leaves.emplace_back(leaf);
    return true;
  });
  for (const std::string& leaf : leaves) change.remove(change.open(leaf));
}

// Returns the row, but with these members as the document has them.
std::string with_members_of(const JsonNode& row, const JsonNode& shown,
                            const std::set<std::string, std::less<>>& members) {
  std::string json;
  const auto add = [&](const JsonNode& member) {
    json += json.empty() ? '{' : ',';
    document::append_string(json, member.name());
    json.append(":").append(member.text());
  };
  for (const JsonNode& member : row.children())
    if (!members.contains(member.name())) add(member);
  for (const JsonNode& member : shown.children())
    if (members.contains(member.name())) add(member);
  return json.empty() ? "{}" : json + '}';
}

}  // namespace

void KeyspaceUpdate::write(Update& tx) {
  tx.leaves().make_no_edit_record();
  outcome_ = {};
  read_records(tx);
  std::ranges::sort(targets_, std::less<>(), key_of_target);
  for (const Target target : targets_)
    if (!tx.failed()) write_document(tx, target);
  waiting_.clear();
}

bool KeyspaceUpdate::has_target(const std::string& key) const {
  return std::ranges::binary_search(targets_, key, std::less<>(), key_of_target);
}

bool KeyspaceUpdate::was_read(const std::string& key) const {
  const auto row = rows_->find(key);
  return row != rows_->end() && row->second.state != Row::State::unread;
}

// A record goes only together with its rejection, because an app takes its absence for an acceptance.
void KeyspaceUpdate::read_records(Update& tx) {
  for (const StoredEdit& edit : JudgeAccess::edits(tx, std::numeric_limits<std::size_t>::max())) {
    const auto judged = judged_->find(edit.key);
    if (judged != judged_->end() && judged->second == Dot{edit.actor, edit.counter} &&
        was_read(rejection_key(*keyspace_, edit))) {
      if (erases_records_) erase_record(tx, edit.key);
      continue;
    }
    ++outcome_.remainder.edits;
    for (const EditRow& row : parse_edit_record(edit.text).value_or(EditRecord()).rows) {
      outcome_.remainder.edited.insert(row.key);
      Waiting& waiting = waiting_[row.key];
      const auto after = JsonTree::parse(row.after.value_or(""));
      waiting.is_whole = waiting.is_whole || !row.before || !after;
      if (waiting.is_whole) continue;
      for (const JsonNode& member : after->root().children()) waiting.members.emplace(member.name());
    }
  }
}

void KeyspaceUpdate::write_document(Update& tx, Target target) {
  const auto& [key, row] = *target;
  const auto waiting = waiting_.find(key);
  const bool is_edited = waiting != waiting_.end();
  if (is_edited) outcome_.remainder.left_alone.push_back(key);
  if (is_edited && waiting->second.is_whole) return;
  const auto note_written = [&] {
    if (is_edited) return;
    outcome_.written.push_back(target);
    if (target->second.cause == Cause::document) ++outcome_.unexplained;
  };
  DocumentWriter document = tx.doc(key);
  if (row.keyspace != *keyspace_) {
    if (document.erase()) note_written();
    return;
  }
  const std::optional<std::string> shown = document.json();
  if (shown == row.json) return;
  if (!shown) {
    document.put(row.json);
    return note_written();
  }
  const auto wanted = JsonTree::parse(row.json);
  if (!wanted) return tx.fail(wanted.error());
  if (wanted->root().text() == *shown) return;
  // With a base, a put takes no small change of a long number for rounding.
  const auto base = JsonTree::parse(is_edited ? *shown : "null");
  const bool keeps_members = is_edited && base && base->root().is_object();
  document.put(
      keeps_members ? with_members_of(wanted->root(), base->root(), waiting->second.members) : row.json,
      *shown);
  note_written();
}

std::pair<KeyspaceUpdate, KeyspaceUpdate> KeyspaceUpdate::split() const {
  const auto middle = targets_.begin() + static_cast<std::ptrdiff_t>(targets_.size() / 2);
  KeyspaceUpdate front(*keyspace_, {targets_.begin(), middle}, *judged_, *rows_);
  KeyspaceUpdate back(*keyspace_, {middle, targets_.end()}, *judged_, *rows_);
  front.erases_records_ = back.erases_records_ = false;
  return {std::move(front), std::move(back)};
}

}  // namespace syncline::postgres
