#include "bridges/postgres/rows/keyspace_update.h"

#include <algorithm>
#include <limits>

#include "bridges/postgres/edits/judge.h"
#include "crdt/document/json_tree.h"
#include "crdt/document/pointer.h"

namespace syncline::postgres {
namespace {

using document::JsonNode;
using document::JsonTree;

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

void keep_code(Update& tx, const std::string& field, const std::string& code) {
  auto codes = tx.map(rejection_codes_key);
  if (!codes.find(field)) codes.set(field, code);
}

// A bridge of 0.4 has kept no code for the rejections that it made.
void keep_code_of_row(Update& tx, const std::string& json) {
  const auto row = JsonTree::parse(json);
  if (!row) return;
  const auto text = [&](const char* name) { return row->root().member(name)->string(); };
  keep_code(tx, text("actor") + '-' + text("counter"), text("code"));
}

// Makes the members that aren't `kept` read as in the row. Returns whether one of them has differed.
bool write_members(const DocumentWriter& document, const JsonNode& shown, const JsonNode& row,
                   const std::set<std::string, std::less<>>& kept) {
  bool has_differed = false;
  const auto place_of = [&](const JsonNode& member) {
    has_differed = true;
    std::string pointer;
    document::append_step(pointer, member.name());
    return document.at(pointer);
  };
  for (const JsonNode& member : shown.children())
    if (row.member(member.name()) == nullptr && !kept.contains(member.name())) place_of(member).erase();
  for (const JsonNode& member : row.children()) {
    const JsonNode* const was = shown.member(member.name());
    if ((was != nullptr && was->text() == member.text()) || kept.contains(member.name())) continue;
    // With a base, a put takes no small change of a long number for rounding.
    if (was != nullptr && was->levels() > 0) {
      place_of(member).put(member.text(), was->text());
    } else {
      place_of(member).put(member.text());
    }
  }
  return has_differed;
}

// Returns whether the document has differed from its row.
bool write_row(DocumentWriter document, const std::string& json,
               const std::set<std::string, std::less<>>& kept) {
  const std::optional<std::string> shown = document.json();
  if (shown == json) return false;
  if (shown && shown->starts_with('{')) {
    const auto before = JsonTree::parse(*shown);
    const auto row = JsonTree::parse(json);
    if (before && row) return write_members(document, before->root(), row->root(), kept);
  }
  document.put(json);  // This fails if the JSON is beyond the limits of a document.
  return true;
}

}  // namespace

void KeyspaceUpdate::write(Update& tx) {
  tx.leaves().make_no_edit_record();
  tx.leaves().show_expired();         // A row has its document, whatever its deadline is.
  tx.leaves().allow_several_types();  // A stray write of a peer must not stop the copy.
  outcome_ = {.remainder = {}, .first = {tx.leaves().self(), tx.leaves().next_counter()}};
  read_records(tx);
  for (const Target target : targets_)
    if (!tx.failed()) write_document(tx, target);
  waiting_.clear();
}

bool KeyspaceUpdate::has_target(const std::string& key) const {
  return std::ranges::binary_search(targets_, key, std::less<>(), key_of);
}

bool KeyspaceUpdate::was_read(const std::string& key) const {
  const auto row = rows_->find(key);
  return row != rows_->end() && row->second.state != Row::State::unread;
}

// A record goes only together with its rejection, because an app takes its absence for an acceptance.
void KeyspaceUpdate::read_records(Update& tx) {
  for (const StoredEdit& edit : JudgeAccess::edits(tx, std::numeric_limits<std::size_t>::max())) {
    const auto judged = judged_->find(edit.key);
    if (judged != judged_->end() && judged->second.last == Dot{edit.actor, edit.counter} &&
        was_read(rejection_key(*keyspace_, edit))) {
      if (!judged->second.code.empty())
        keep_code(tx, rejection_code_field(judged->second.last), judged->second.code);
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
  if (key.starts_with(rejection_prefix) && row.keyspace == *keyspace_) keep_code_of_row(tx, row.json);
  const auto waiting = waiting_.find(key);
  const bool is_edited = waiting != waiting_.end();
  if (is_edited) outcome_.remainder.left_alone.push_back(key);
  if (is_edited && waiting->second.is_whole) return;
  const Waiting nothing;
  const bool has_differed =
      row.keyspace == *keyspace_
          ? write_row(tx.doc(key), row.json, (is_edited ? waiting->second : nothing).members)
          : tx.doc(key).erase();
  if (has_differed) ++outcome_.written;
  if (has_differed && !is_edited && row.cause == Cause::document) ++outcome_.unexplained;
}

std::pair<KeyspaceUpdate, KeyspaceUpdate> KeyspaceUpdate::split() const {
  const auto middle = targets_.begin() + static_cast<std::ptrdiff_t>(targets_.size() / 2);
  KeyspaceUpdate front(*keyspace_, {targets_.begin(), middle}, *judged_, *rows_);
  KeyspaceUpdate back(*keyspace_, {middle, targets_.end()}, *judged_, *rows_);
  front.erases_records_ = back.erases_records_ = false;
  return {std::move(front), std::move(back)};
}

}  // namespace syncline::postgres
