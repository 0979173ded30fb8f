#include "sync/state/open_indexes.h"

#include <deque>

#include "sync/engine_impl.h"
#include "sync/state/keyspace_state.h"
#include "sync/state/live_views.h"

namespace syncline {

OpenIndexes::Entry* OpenIndexes::entry_of_page(const KeyspaceState& keyspace, std::string_view leaf) {
  const std::string_view object = sequence::object_of_any_page(leaf);
  return object.empty() ? nullptr : cache_.find(&keyspace, object);
}

void OpenIndexes::remember(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before) {
  Entry* const entry = entry_of_page(keyspace, leaf);
  if (entry == nullptr || !entry->index || entry->change == change_ || entry->before.contains(leaf)) return;
  entry->before.emplace(leaf, before);
  // Catching up with more pages would take longer than building the index again.
  if (entry->before.size() > 32 + entry->index->size() / 2'048) *entry = {};
}

// Returns false if a page can't be read.
bool OpenIndexes::catch_up(const KeyspaceState& keyspace, Entry& entry, const sequence::PageScan& scan) {
  const auto changed = std::exchange(entry.before, {});
  std::deque<std::string> values;  // A value from the disk lives only until the next read.
  std::vector<sequence::PageChange> pages;
  for (const auto& [leaf, before] : changed) {
    const auto now = keyspace.leaves().find_for_write(leaf);
    if (!now) return false;
    sequence::PageChange& page = pages.emplace_back();
    page.leaf = leaf;
    read_runs(before, keyspace.actors(), page.before);
    read_runs(values.emplace_back(now->value), keyspace.actors(), page.after);
  }
  entry.index->follow(pages, scan);
  return true;
}

OpenIndexes::Entry& OpenIndexes::current(const KeyspaceState& keyspace, std::string_view object,
                                         const sequence::PageScan& scan) {
  Entry& entry = cache_.use(&keyspace, object);
  const bool is_current = entry.index && (entry.before.empty() || catch_up(keyspace, entry, scan)) &&
                          !entry.index->order.is_outdated();
  if (!is_current) entry.index = sequence::Index::build(object, scan);
  return entry;
}

sequence::Index& OpenIndexes::read(const KeyspaceState& keyspace, std::string_view object,
                                   const sequence::PageScan& scan) {
  return *current(keyspace, object, scan).index;
}

sequence::Index& OpenIndexes::write(const KeyspaceState& keyspace, std::string_view object,
                                    const sequence::PageScan& scan) {
  return begin_writing(current(keyspace, object, scan));
}

void OpenIndexes::drop_written() {
  cache_.drop_if([this](const void*, const Entry& entry) { return entry.change == change_; });
}

// ---- engine ----

void Engine::runs_of(const KeyspaceState& keyspace, std::string_view value, std::vector<DotRun>& runs) const {
  read_runs(value, keyspace.actors(), runs);
}

Result<const sequence::Index*> Engine::index(const KeyspaceState& keyspace, std::string_view object) const {
  Result<void> scanned;
  const auto scan_pages = [&](std::string_view prefix, const sequence::PageVisit& visit) {
    std::vector<DotRun> runs;
    scanned = scan_prefix(keyspace, prefix, prefix, [&](std::string_view leaf, std::string_view value) {
      if (!leaf.starts_with(prefix)) return false;
      read_runs(value, keyspace.actors(), runs);
      visit(leaf, runs);
      return true;
    });
  };
  PersistedReads& reads = impl_->persisted;
  if (reads.is_on &&
      (impl_->scratch.open || keyspace.leaves().has_pending(object) || keyspace.is_showing_pass())) {
    if (!reads.index || reads.keyspace != &keyspace || reads.object != object)
      reads.index = sequence::Index::build(object, std::cref(scan_pages));
    reads.keyspace = scanned ? &keyspace : nullptr;
    reads.object = object;
    if (scanned) return &*reads.index;
    return tl::unexpected(scanned.error());
  }
  const sequence::Index& found = keyspace.indexes().read(keyspace, object, std::cref(scan_pages));
  if (scanned) return &found;
  keyspace.indexes().forget(keyspace);
  return tl::unexpected(scanned.error());
}

}  // namespace syncline
