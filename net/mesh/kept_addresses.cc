#include "net/mesh/kept_addresses.h"

#include <utility>
#include <vector>

#include "store/health/health_admin.h"

namespace syncline {

void KeptAddresses::load(AddressBook& book, std::chrono::milliseconds now) {
  const std::vector<NodeAddress> kept = HealthAdmin(replica_).addresses();
  book.restore(kept, now);
  // A backup or a copy has the view of another machine, where this machine's address was a peer's.
  const bool is_own = replica_.health().origin.verdict < StoreOrigin::Verdict::copy;
  for (const NodeAddress& one : kept) {
    saved_.emplace(one.address, one);
    if (AddressBook::Entry* const entry = book.find(one.address))
      entry->is_first_hand = is_own && entry->node.has_value();
  }
}

Result<void> KeptAddresses::save(const AddressBook& book) {
  std::map<std::string, NodeAddress> now;
  std::vector<NodeAddress> found;
  std::vector<NodeAddress> present;
  for (NodeAddress& one : book.kept()) {
    const auto saved = saved_.find(one.address);
    if (saved == saved_.end() || saved->second != one) {
      found.push_back(one);
    } else if (!book.entries().at(one.address).lost) {
      present.push_back(one);
    }
    now.emplace(one.address, std::move(one));
  }
  std::vector<std::string> gone;
  for (const auto& [address, _] : saved_)
    if (!now.contains(address)) gone.push_back(address);
  if (found.empty() && gone.empty()) return {};
  // The next run dials the end of the list first.
  found.insert(found.begin(), present.begin(), present.end());
  auto kept = HealthAdmin(replica_).keep_addresses(found, gone);
  if (kept) saved_ = std::move(now);
  const bool told = std::exchange(failed_, !kept);
  return told ? Result<void>() : kept;
}

}  // namespace syncline
