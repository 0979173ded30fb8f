// Compares the files of a device with those of a hub that no longer serves it the keyspace.
#include <algorithm>

#include "sync/attachments/exchange_impl.h"

namespace syncline {
namespace {

std::string_view mark_of(const attaching::Entry& entry) {
  return {reinterpret_cast<const char*>(entry.file().hash.data()), FileExchange::mark_bytes};
}

// Returns the first entry that has the first of the marks, or null.
template <class Shelf>
auto* find_marked(Shelf& shelf, std::string_view marks) {
  FileHash least{};
  const std::string_view mark = marks.substr(0, FileExchange::mark_bytes);
  std::copy(mark.begin(), mark.end(), least.begin());
  const auto found = shelf.entries.lower_bound({least, 0});
  return found != shelf.entries.end() && mark_of(found->second) == mark ? &found->second : nullptr;
}

}  // namespace

std::string FileExchange::confirmed_marks(std::string_view keyspace) const {
  std::string marks;
  for (const Impl::Entry* const entry : impl_->entries_of(keyspace))
    if (entry->is_here() && entry->record.copies > 0) marks.append(mark_of(*entry));
  return marks;
}

// Before its first search, a hub can't tell a lost file from one that it has collected.
std::string FileExchange::missing_among(std::string_view keyspace, std::string_view marks) const {
  const Impl::Shelf* const home = impl_->find_shelf(keyspace);
  if (home == nullptr) return std::string(marks);
  std::string missing;
  for (; marks.size() >= mark_bytes; marks.remove_prefix(mark_bytes)) {
    const Impl::Entry* const entry = find_marked(*home, marks);
    const bool may_be_used = !home->searched_at || (entry != nullptr && entry->is_referenced());
    if (may_be_used && (entry == nullptr || !entry->is_here())) missing.append(marks.substr(0, mark_bytes));
  }
  return missing;
}

void FileExchange::withdraw_receipts(std::string_view keyspace, std::string_view marks) {
  Impl::Shelf* const home = impl_->find_shelf(keyspace);
  for (; home != nullptr && marks.size() >= mark_bytes; marks.remove_prefix(mark_bytes))
    if (Impl::Entry* const entry = find_marked(*home, marks)) impl_->withdraw_receipt(*entry, 0);
  impl_->settle();
}

}  // namespace syncline
