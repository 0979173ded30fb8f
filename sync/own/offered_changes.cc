#include "sync/own/offered_changes.h"

#include <algorithm>
#include <utility>

namespace syncline {

OfferedChanges::OfferedChanges(const KeyspaceState& keyspace, Fingerprints& ours,
                               std::vector<Prints::Known> prints)
    : keyspace_(keyspace), known_(ours), prints_(std::move(prints)) {
  for (const Prints::Known& known : prints_) {
    if (!known.prints.empty() || actors_.size() == AskPrints::actors_max) continue;
    actors_.push_back(known.actor);
    fit_ = fit_ && continues({known.actor, known.counter});
  }
}

// Returns whether the keyspace's newest change of the actor is one that the peer has, too.
bool OfferedChanges::continues(const Dot& acknowledged) const {
  const std::uint32_t actor = keyspace_.actors().find(acknowledged.actor);
  const std::uint64_t last = keyspace_.version()[actor];
  if (last <= acknowledged.counter) return true;
  const auto is_theirs = [&](const ChangePrint& print) {
    return print.last == last && std::any_of(prints_.begin(), prints_.end(), [&](const Prints::Known& known) {
             return known.actor == acknowledged.actor &&
                    std::binary_search(known.prints.begin(), known.prints.end(), print);
           });
  };
  if (const auto entry = keyspace_.log().find(actor, last); entry && entry->whole)
    return is_theirs(print_of(keyspace_, *entry));
  const std::vector<ChangePrint>& kept = known_.kept().of(actor);
  return std::any_of(kept.begin(), kept.end(), is_theirs);
}

bool OfferedChanges::admit(const ChangeView& change, std::span<const ActorId> strangers) const {
  const ActorTable& known = keyspace_.actors();
  const ActorId& actor = change.actor < known.size() ? known[change.actor] : strangers.front();
  if (std::find(actors_.begin(), actors_.end(), actor) == actors_.end()) return true;
  // If the change waited among the early ones, it could later follow a change of the copy.
  return fit_ && is_due(keyspace_, change);
}

std::vector<Prints::Known> OfferedChanges::finish() && {
  std::vector<Prints::Known> receipt;
  for (const ActorId& actor : actors_) {
    const std::uint64_t taken = fit_ ? keyspace_.version()[keyspace_.actors().find(actor)] : 0;
    std::uint64_t last = 0;
    for (Prints::Known& known : prints_) {
      if (known.actor != actor) continue;
      std::erase_if(known.prints, [&](const ChangePrint& print) { return print.last > taken; });
      if (!known.prints.empty()) last = std::max(last, known.prints.back().last);
    }
    if (last > 0) receipt.push_back({actor, last, {}});
  }
  std::erase_if(prints_, [](const Prints::Known& known) { return known.prints.empty(); });
  known_.take(std::move(prints_));
  return receipt;
}

}  // namespace syncline
