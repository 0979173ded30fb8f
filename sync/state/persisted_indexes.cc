#include "sync/state/persisted_indexes.h"

#include <utility>
#include <vector>

#include "sync/state/keyspace_state.h"
#include "sync/state/live_views.h"

namespace syncline {
namespace {

// The returned function puts its first error into `scanned`.
sequence::PageScan scan_of_disk(const KeyspaceState& keyspace, Result<void>& scanned) {
  return [&keyspace, &scanned](std::string_view prefix, const sequence::PageVisit& visit) {
    std::vector<DotRun> runs;
    const auto visit_page = [&](std::string_view leaf, std::string_view value) {
      if (!leaf.starts_with(prefix)) return false;
      read_runs(value, keyspace.actors(), runs);
      visit(leaf, runs);
      return true;
    };
    if (scanned) scanned = keyspace.leaves().scan_persisted(prefix, visit_page, prefix);
  };
}

}  // namespace

void PersistedIndexes::keep_older(std::size_t bytes_max) {
  cache_.keep_older(bytes_max,
                    [](const Entry& entry) { return entry.index ? entry.index->rough_bytes() : 0; });
}

void PersistedIndexes::forget_all() {
  cache_.drop_if([](const void*, const Entry&) { return true; });
  sums_.forget_all();
}

Result<const sequence::Index*> PersistedIndexes::read(const KeyspaceState& keyspace,
                                                      std::string_view object) {
  Entry& entry = cache_.use(&keyspace, object);
  if (!entry.index || entry.commits != commits_) {
    if (auto done = catch_up(keyspace, object, entry); !done) {
      entry = {};
      return tl::unexpected(std::move(done.error()));
    }
    entry.commits = commits_;
  }
  return &*entry.index;
}

Result<void> PersistedIndexes::catch_up(const KeyspaceState& keyspace, std::string_view object,
                                        Entry& entry) {
  const LeafStore& leaves = keyspace.leaves();
  Pages stored = entry.known;
  const auto add_page = [&](std::string_view leaf, std::string_view) {
    if (sequence::object_of_page(leaf) == object) stored.emplace(leaf, "");
  };
  if (!entry.index)
    leaves.for_each_pending(add_page, sequence::leaves_of(object, sequence::LeafKind::content));

  std::vector<sequence::PageChange> changes;
  for (auto& [leaf, value] : stored) {
    const auto found = leaves.find_persisted(leaf);
    if (!found) return tl::unexpected(found.error());
    value = found->value_or("");
    if (!entry.index) continue;
    sequence::PageChange& change = changes.emplace_back();
    change.leaf = leaf;
    read_runs(entry.known.at(leaf), keyspace.actors(), change.before);
    read_runs(value, keyspace.actors(), change.after);
  }

  Result<void> scanned;
  if (!entry.index) entry.index = sequence::Index::build(object, scan_of_disk(keyspace, scanned));
  if (!changes.empty()) entry.index->follow(changes, scan_of_disk(keyspace, scanned));
  std::vector<std::string> registers;
  const auto add_register = [&](std::string_view leaf, std::string_view) {
    if (entry.index->depends_on(leaf)) registers.emplace_back(leaf);
  };
  if (!entry.index->tied.empty()) leaves.for_each_pending(add_register, object);
  for (const std::string& leaf : registers) {
    const auto found = leaves.find_persisted(leaf);
    if (!found) return tl::unexpected(found.error());
    stored[leaf] = found->value_or("");
  }
  std::erase_if(stored, [&](const auto& page) { return !leaves.has_pending(page.first); });
  entry.known = std::move(stored);
  return scanned;
}

// A page that isn't among the known ones has no pending write, so `before` is what the disk has. That doesn't
// hold while a large pass lies between the two.
void PersistedIndexes::remember(const KeyspaceState& keyspace, std::string_view leaf,
                                std::string_view before) {
  const std::string_view object = sequence::indexed_object_of(leaf);
  Entry* const entry = object.empty() ? nullptr : cache_.find(&keyspace, object);
  if (entry == nullptr || !entry->index || entry->known.contains(leaf)) return;
  if (sequence::object_of_page(leaf).empty() && !entry->index->depends_on(leaf)) return;
  entry->known.emplace(leaf, before);
  if (keyspace.is_showing_pass() || entry->known.size() > entry->index->followed_pages_max()) *entry = {};
}

}  // namespace syncline
