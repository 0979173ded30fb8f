#include "sync/state/open_indexes.h"

#include <vector>

#include "sync/state/keyspace_state.h"
#include "sync/state/live_views.h"

namespace syncline {

void OpenIndexes::keep_older(std::size_t bytes_max) {
  cache_.keep_older(bytes_max,
                    [](const Entry& entry) { return entry.index ? entry.index->rough_bytes() : 0; });
  persisted_.keep_older(bytes_max);
}

OpenIndexes::Entry* OpenIndexes::entry_of_page(const KeyspaceState& keyspace, std::string_view leaf) {
  const std::string_view object = sequence::indexed_object_of(leaf);
  Entry* const entry = object.empty() ? nullptr : cache_.find(&keyspace, object);
  if (entry == nullptr || !sequence::object_of_any_page(leaf).empty()) return entry;
  return entry->index && entry->index->depends_on(leaf) ? entry : nullptr;
}

void OpenIndexes::remember(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before) {
  Entry* const entry = entry_of_page(keyspace, leaf);
  if (entry == nullptr || !entry->index || entry->before.contains(leaf)) return;
  if (entry->change == change_ && !entry->index->depends_on(leaf)) return;
  entry->before.emplace(leaf, before);
  if (entry->before.size() > entry->index->followed_pages_max()) *entry = {};
}

// Returns false if a page can't be read.
bool OpenIndexes::catch_up(const KeyspaceState& keyspace, Entry& entry, const sequence::PageScan& scan) {
  const auto changed = std::exchange(entry.before, {});
  std::vector<std::string> copies;  // A value from the disk lives only until the next read.
  if (!keyspace.in_memory()) copies.reserve(changed.size());
  std::vector<sequence::PageChange> pages;
  for (const auto& [leaf, before] : changed) {
    const auto now = keyspace.leaves().find_for_write(leaf);
    if (!now) return false;
    sequence::PageChange& page = pages.emplace_back();
    page.leaf = leaf;
    read_runs(before, keyspace.actors(), page.before);
    const std::string_view after = keyspace.in_memory() ? now->value : copies.emplace_back(now->value);
    read_runs(after, keyspace.actors(), page.after);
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
  cache_.for_each_by_use([this](Entry& entry) {
    if (entry.change == change_) entry = {}, --written_;
    return written_ > 0;
  });
}

}  // namespace syncline
