#include "store/core/keyspaces/rights_heirs.h"

#include <algorithm>
#include <memory>
#include <string_view>

#include "store/core/keyspaces/rights_requests.h"
#include "sync/link/request_queue.h"
#include "sync/replica/known_rules.h"
#include "sync/rules/write_check.h"
#include "sync/session/health_exchange.h"

namespace syncline {
namespace {

// A request for rights is one number, so a peer of 0.8 ignores both.
constexpr std::string_view offer_of_rights = "offer";
constexpr std::string_view acceptance_of_rights = "accept";

std::string counter_leaf_of(const RightsPlace& rights) {
  return leaf_key(Place::at(rights.place), Type::bounded_counter, {});
}

}  // namespace

bool RightsHeirs::answer(const WriteAccess& access, const Asked& asked) {
  if (asked.request == offer_of_rights) return accept(access, asked);
  if (asked.request != acceptance_of_rights) return false;
  const std::shared_ptr<LinkState> link = link_of_asker(links_, asked);
  const auto own = link && link->session->is_to_hub() ? bequeathed_.find(asked.keyspace) : bequeathed_.end();
  if (own == bequeathed_.end()) return false;
  const auto give_all = [&](Transaction& transaction, Place place) {
    return bounded_give(transaction, place, asked.asker,
                        bounded_available(transaction, place, transaction.self()));
  };
  bool has_given = false;
  for (const RightsPlace& rights : own->second) has_given = change(access, rights, give_all) || has_given;
  offered_.erase(asked.keyspace);
  bequeathed_.erase(own);
  return has_given;
}

// Asking draws this replica's id if it has none, and that must reach the disk.
bool RightsHeirs::accept(const WriteAccess& access, const Asked& asked) {
  const std::shared_ptr<LinkState> link = link_of_asker(links_, asked);
  if (!link || !access.engine().is_hub() || committer_.refusal(access) ||
      !link->session->ask(asked.keyspace, asked.leaf, acceptance_of_rights))
    return false;
  links_.wake_later(link);
  return true;
}

bool RightsHeirs::change(const WriteAccess& access, const RightsPlace& rights,
                         absl::FunctionRef<bool(Transaction&, Place)> write) {
  KeyspaceState* const keyspace = access.engine().find_keyspace(rights.keyspace);
  if (keyspace == nullptr || committer_.refusal(access)) return false;
  const rules::WriteCheck* const write_check = access.engine().rules_desk().check_for(*keyspace);
  if (write_check != nullptr && !write_check->may_write_at(counter_leaf_of(rights))) return false;
  Transaction transaction = access.engine().begin(*keyspace, access.now());
  transaction.make_no_edit_record();
  links_.wake_later();
  return write(transaction, Place::at(rights.place)) && access.engine().commit(std::move(transaction));
}

// ---- leaving ----

void RightsHeirs::bequeath(const std::vector<RightsPlace>& own) {
  bequeathed_.clear();
  for (const RightsPlace& rights : own) bequeathed_[rights.keyspace].push_back(rights);
  to_offer_.clear();
  for (const auto& [name, rights] : bequeathed_) to_offer_.push_back(name);
  offered_.clear();
  retries_ = 0;
}

std::vector<std::string> RightsHeirs::unaccepted() const {
  std::vector<std::string> names;
  names.reserve(bequeathed_.size());
  for (const auto& [name, own] : bequeathed_) names.push_back(name);
  return names;
}

bool RightsHeirs::offer() {
  constexpr std::size_t offered_max = RequestQueue::size_max / 2;
  std::vector<std::shared_ptr<LinkState>> hubs = links_.all();
  std::erase_if(hubs, [](const auto& link) {
    if (!link->session || link->error || !link->session->is_to_hub()) return true;
    return link->session->health() != nullptr && link->session->health()->is_peer_leaving();
  });
  std::ranges::stable_sort(hubs, {}, [](const auto& link) { return loses_id_with_process(*link->session); });
  for (; !to_offer_.empty() && offered_.size() < offered_max; to_offer_.pop_front()) {
    const std::string& name = to_offer_.front();
    const auto own = bequeathed_.find(name);
    std::vector<std::shared_ptr<LinkState>> heirs;
    for (const auto& link : hubs)
      if (link->session->peer_lists(name)) heirs.push_back(link);
    if (own == bequeathed_.end() || heirs.empty()) continue;
    const std::shared_ptr<LinkState>& heir = heirs[retries_ % heirs.size()];
    heir->session->ask(name, counter_leaf_of(own->second.front()), offer_of_rights);
    links_.wake_later(heir);
    offered_.insert(name);
  }
  return !offered_.empty();
}

void RightsHeirs::retry() {
  to_offer_.insert(to_offer_.end(), offered_.begin(), offered_.end());
  offered_.clear();
  ++retries_;
}

// ---- a new id ----

bool RightsHeirs::take_up(const WriteAccess& access) {
  bool has_taken = false;
  for (const RightsPlace& rights : inherited_) {
    const auto take = [&](Transaction& transaction, Place place) {
      return bounded_take_over(transaction, place, rights.holder) > 0;
    };
    has_taken = change(access, rights, take) || has_taken;
  }
  return has_taken;
}

// ---- rights that may be stranded ----

void RightsHeirs::doubt(RightsPlace rights, std::string store) {
  if (doubted_.size() < doubted_max) doubted_.emplace(std::move(rights), std::move(store));
}

void RightsHeirs::note_gift(const Asked& asked, std::string store) {
  if (const auto object = object_leaf(asked.leaf))
    doubt({asked.keyspace, std::string(object->place), asked.asker}, std::move(store));
}

}  // namespace syncline
