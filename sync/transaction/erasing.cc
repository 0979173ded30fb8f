#include "sync/transaction/erasing.h"

#include <vector>

#include "crdt/counter_logic.h"
#include "crdt/leaf_key.h"
#include "crdt/reading.h"

namespace syncline {

std::size_t Erasing::write(Transaction& transaction) {
  std::vector<std::string> found;
  std::size_t seen = 0;
  finished_ = true;
  transaction.scan_from({}, next_, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    if (seen++ == leaves_max) {
      next_ = leaf;
      finished_ = false;
      return false;
    }
    const bool is_theirs = std::any_of(
        live.begin(), live.end(), [&](const LiveDotView& dot) { return writers_.begins(dot.dot.actor); });
    if (is_theirs) found.emplace_back(leaf);
    return true;
  });
  transaction.remove_only_of(writers_);
  std::size_t erased = 0;
  for (const std::string& leaf : found) {
    const auto object = object_leaf(leaf);
    if (!object || !is_known(object->type) || object->type == Type::bounded_counter) continue;
    const bool removed = is_resettable_counter(object->type) ? reset_share(transaction, leaf)
                                                             : remove_needless(transaction, leaf);
    if (removed) ++erased;
  }
  return erased;
}

bool Erasing::remove_needless(Transaction& transaction, const std::string& leaf) {
  const WorkOfOthers::Verdict verdict = others_.write_check(transaction, leaf);
  if (verdict.needless.empty()) return false;
  const auto slot = transaction.open(leaf);
  if (!verdict.keeps_some) return transaction.remove(slot);
  for (const Dot& dot : verdict.needless) transaction.remove(slot, dot, 1);
  return true;
}

// Works like counter_reset() for one share.
bool Erasing::reset_share(Transaction& transaction, const std::string& leaf) {
  using namespace counter;
  const auto object = object_leaf(leaf);
  std::string buffer;
  std::string_view element;
  if (!flat_element(leaf, object->prefix_size(), buffer, element)) return false;
  if (element == branch_element) {  // The number that the branch began with goes with its writer's share.
    for (const Branch& branch : scan_branches(transaction, object->type, Place::at(object->place)))
      if (branch.path == object->place && branch.start != 0)
        write_branch(transaction, {branch.path, 0, branch.is_reset});
    return false;
  }
  if (element.starts_with(assignment_element)) return transaction.remove(transaction.open(leaf));
  if (element.size() != element_bytes || element.front() != share_mark) {
    return false;  // A floor says what was removed before, and must stay.
  }
  const ActorId owner = *ActorId::from(element.substr(1));
  Share share;
  transaction.for_each_live(std::string_view(leaf), [&](const LiveDotView& dot) { share.see(owner, dot); });
  char floor_element[element_bytes];
  const auto slot =
      transaction.open(write_leaf_key(transaction.key_buffer(), Place::at(object->place), object->type,
                                      build_element(floor_element, floor_mark, owner)));
  Totals floor;
  transaction.for_each_live(slot, [&](const LiveDotView& dot) { see_floor(floor, dot); });
  if (share.live == 0 || covers(floor, share)) return false;
  transaction.put(
      slot, 0,
      build_payload(transaction.key_buffer(), Totals{share.live, share.totals.plus, share.totals.minus}));
  return true;
}

}  // namespace syncline
