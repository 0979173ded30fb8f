#include "store/core/chores/conflict_index.h"

#include <algorithm>
#include <utility>

#include "crdt/bytes.h"
#include "store/core/commit/told_store.h"
#include "store/reader.h"
#include "sync/state/changed_documents.h"
#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

// A note has the number of repairs, the size of a version's bytes, these bytes, and the paths of keys.
constexpr std::string_view conflict_notes = "conflicts";
constexpr std::size_t conflict_slice_keys = 256;
constexpr std::size_t conflict_slice_leaves = 4'096;
// A restart may repeat so many checks, and one for each key with conflicts.
constexpr std::size_t unsaved_checks_max = 256;

void add_paths(std::string_view paths, std::set<std::string, std::less<>>& to) {
  for (std::string_view path; !(path = escaped_key_of(paths)).empty(); paths.remove_prefix(path.size()))
    to.emplace(path);
}

bool has_complete_list(const KeyspaceState* keyspace) {
  return keyspace != nullptr && keyspace->changed_documents() != nullptr &&
         !keyspace->changed_documents()->has_overflowed();
}

// Adds the documents of the next leaves. Returns where to go on, or nothing at the end.
Result<std::optional<std::string>> scan_documents(const Engine& engine, const KeyspaceState& keyspace,
                                                  std::string_view from,
                                                  std::set<std::string, std::less<>>& paths) {
  ChangedDocuments documents;
  std::optional<std::string> next;
  std::size_t leaves = 0;
  const auto scanned = engine.scan(keyspace, from, [&](std::string_view leaf, std::string_view) {
    documents.note(leaf, SIZE_MAX);
    if (++leaves < conflict_slice_leaves) return true;
    const std::string_view key = escaped_key_of(leaf);
    if (!key.empty()) paths.emplace(key);  // Its document may come later.
    next = key.empty() ? std::string(leaf) + '\0' : prefix_end(key);
    return false;
  });
  if (!scanned) return tl::unexpected(scanned.error());
  add_paths(documents.take(), paths);
  return next;
}

}  // namespace

ConflictIndex::Saved ConflictIndex::Saved::of(const KeyspaceState& keyspace) {
  return {keyspace.digests().context, keyspace.merged_passes(), keyspace.repairs(), keyspace.log().end()};
}

// A void note gets an index, too, so that save() removes the note.
void ConflictIndex::restore(const WriteAccess& access) {
  for (const auto& [name, note] : load_notes(access.engine(), conflict_notes).value_or(StoredNotes())) {
    KeyspaceState* const keyspace = access.engine().find_keyspace(name);
    Index& index = indexes_[name];
    if (keyspace != nullptr && resume(access.engine(), *keyspace, note, index)) keyspace->follow_documents();
  }
}

bool ConflictIndex::resume(Engine& engine, KeyspaceState& keyspace, std::string_view note, Index& index) {
  ByteReader reader(note);
  const auto repairs = reader.varint();
  const auto size = repairs ? reader.varint() : std::nullopt;
  const auto version = size ? reader.take(*size) : std::nullopt;
  if (!version || repairs != keyspace.repairs()) return false;
  const Result<Version> noted = Version::from_bytes(*version);
  if (!noted || !engine.version(keyspace).includes(*noted)) return false;
  for (const auto& [actor, last] : keyspace.version().since({}))
    if (const std::uint64_t known = noted->counter(keyspace.actors()[actor]); known < last)
      index.unread.push_back({actor, known + 1, last - known});
  add_paths(reader.rest(), index.unchecked);
  index.saved = Saved::of(keyspace);
  return true;
}

// Moves the keys that have changed into `unchecked`. Returns false if they are unknown.
bool ConflictIndex::take_changes(const WriteAccess& access, KeyspaceState& keyspace, Index& index) {
  if (!has_complete_list(&keyspace)) return false;
  ChangedDocuments& changed = *keyspace.changed_documents();
  if (!index.unread.empty() && !committer_.need_logs(access)) changed.note_all();
  for (const IndexedRange& dots : std::exchange(index.unread, {})) {
    if (!keyspace.log().covers(dots.actor, dots.counter, dots.last().counter)) changed.note_all();
    if (changed.has_overflowed()) break;
    keyspace.log().for_each_name(dots.actor, dots.counter, dots.last().counter,
                                 [&](const RowName& row) { changed.note(row.leaf, SIZE_MAX); });
  }
  add_paths(changed.take(), index.unchecked);
  // Without calls, the saves would gather all keys. With so many, a scan costs only a few leaves for each.
  constexpr std::size_t leaves_for_each_key = 16;
  const std::size_t leaves = std::max(ChangedDocuments::bytes_min, keyspace.leaves().count());
  if (index.unchecked.size() > leaves / leaves_for_each_key) changed.note_all();
  return !changed.has_overflowed();
}

Result<bool> ConflictIndex::advance(const WriteAccess& access, KeyspaceState& keyspace) {
  Index& index = indexes_[keyspace.name()];
  const std::size_t left = index.unchecked.size();
  if (!take_changes(access, keyspace, index)) {
    index = {.scan_from = std::string()};
    keyspace.follow_documents();
  }
  if (index.scan_from && left == 0) {
    auto next = scan_documents(access.engine(), keyspace, *index.scan_from, index.unchecked);
    if (!next) return tl::unexpected(next.error());
    index.scan_from = std::move(*next);
  }
  // The more was written since the last slice, the more this one checks. So no writer can keep it behind.
  std::size_t room = conflict_slice_keys;
  if (left > 0 && index.unchecked.size() > left) room += index.unchecked.size() - left;
  Reader reader(access.engine(), keyspace);
  document::SourceOf source(reader);
  for (; room > 0 && !index.unchecked.empty(); --room, ++index.checks) {
    const auto path = index.unchecked.begin();
    const bool has_conflicts = !document::Reading(source, Place::at(*path)).conflicts().empty();
    if (reader.error()) return tl::unexpected(*reader.error());
    index.found.erase(*path);
    auto checked = index.unchecked.extract(path);
    if (has_conflicts) index.found.insert(std::move(checked));
  }
  return index.unchecked.empty() && !index.scan_from;
}

std::vector<std::string> ConflictIndex::paths(const std::string& keyspace, std::string_view prefix) const {
  std::string escaped;
  append_escaped_prefix(escaped, prefix);
  const auto& found = indexes_.at(keyspace).found;
  const auto first = found.lower_bound(escaped);
  return {first,
          std::find_if(first, found.end(), [&](const auto& path) { return !path.starts_with(escaped); })};
}

bool ConflictIndex::settle(const WriteAccess& access) {
  bool are_current = true;
  for (auto& [name, index] : indexes_) {
    KeyspaceState* const keyspace = access.engine().find_keyspace(name);
    if (keyspace == nullptr || index.scan_from || !take_changes(access, *keyspace, index)) continue;
    const Result<bool> is_current = advance(access, *keyspace);
    if (!is_current) keyspace->changed_documents()->note_all();
    are_current = are_current && is_current.value_or(true);
  }
  return are_current;
}

bool ConflictIndex::is_due(const KeyspaceState& keyspace, const Index& index, Notes which) {
  const Saved now = Saved::of(keyspace);
  if (!index.saved || now.passes != index.saved->passes || now.repairs != index.saved->repairs) return true;
  if (which == Notes::changed) return index.checks > 0 || now.context != index.saved->context;
  return keyspace.log().begin() > index.saved->log_end ||
         index.checks > unsaved_checks_max + index.found.size();
}

bool ConflictIndex::save(const WriteAccess& access, Notes which) {
  Engine& engine = access.engine();
  if (!committer_.has_store()) {
    std::erase_if(indexes_,
                  [&](const auto& each) { return !has_complete_list(engine.find_keyspace(each.first)); });
    return false;
  }
  bool has_written = false;
  for (auto next = indexes_.begin(); next != indexes_.end();) {
    auto& [name, index] = *next;
    KeyspaceState* const keyspace = engine.find_keyspace(name);
    if (has_complete_list(keyspace) && (index.scan_from || !is_due(*keyspace, index, which))) {
      ++next;
      continue;
    }
    if (committer_.refusal(access)) break;
    std::string note;
    if (keyspace != nullptr && take_changes(access, *keyspace, index)) {
      const std::string version = engine.version(*keyspace).to_bytes();
      put_varint(note, keyspace->repairs());
      put_varint(note, version.size());
      note.append(version);
      for (const auto* const paths : {&index.found, &index.unchecked})
        for (const std::string& path : *paths) note.append(path);
      index.saved = Saved::of(*keyspace);
      index.checks = 0;
    }
    save_note(engine, conflict_notes, name, note);
    has_written = true;
    next = note.empty() ? indexes_.erase(next) : std::next(next);
  }
  return has_written;
}

}  // namespace syncline
