#include "sync/own/fingerprints.h"

#include <algorithm>
#include <deque>
#include <map>

#include "sync/names/derived_id.h"

namespace syncline {

std::uint64_t Fingerprints::unsent_begin() const {
  std::uint64_t number = keyspace_.log().begin();
  while (number < keyspace_.log().end() && !own_work_.is_unsent(keyspace_.log()[number])) ++number;
  return number;
}

std::uint32_t Fingerprints::newest_own() const {
  std::uint64_t number = keyspace_.log().end();
  // Copies of this store make the same seeds.
  while (number > keyspace_.log().begin() &&
         (!keyspace_.log()[number - 1].is_own() || is_seed(keyspace_, keyspace_.log()[number - 1])))
    --number;
  return number > keyspace_.log().begin() ? print_of(keyspace_, keyspace_.log()[number - 1]).hash : 0;
}

std::optional<std::uint64_t> Fingerprints::find_conflict(const std::vector<Prints::Known>& theirs) const {
  std::uint64_t from = unsent_begin();
  bool conflict = false;
  for (std::uint64_t number = from; number < keyspace_.log().end(); ++number) {
    const LogEntry entry = keyspace_.log()[number];
    const OwnWork::Unsent* const unsent =
        entry.is_own() ? own_work_.find({entry.actor, entry.first}) : nullptr;
    const auto peer = std::find_if(theirs.begin(), theirs.end(), [&](const Prints::Known& known) {
      return known.actor == keyspace_.actors()[entry.actor];
    });
    if (unsent == nullptr || peer == theirs.end() || peer->counter < entry.first) continue;
    const auto print = std::find_if(peer->prints.begin(), peer->prints.end(),
                                    [&](const ChangePrint& known) { return known.last >= entry.first; });
    const bool has_print = print != peer->prints.end() && print->last <= entry.last();
    // If the change went over an open link, nobody has its fingerprint.
    if (!has_print && entry.last() > unsent->last) {
      if (!conflict) from = number + 1;
      continue;
    }
    if (has_print && *print == print_of(keyspace_, entry)) {
      from = number + 1;  // The peer has this change, and all before it.
      conflict = false;
      continue;
    }
    conflict = conflict || has_print || peer->counter < entry.last() || !unsent->copied;
  }
  return conflict ? std::optional(from) : std::nullopt;
}

// A derived actor has one change. If that is large, the log lacks it.
bool Fingerprints::has_rival_move(const std::vector<Prints::Known>& theirs) const {
  return std::ranges::any_of(theirs, [this](const Prints::Known& known) {
    const std::uint32_t actor = keyspace_.actors().find(known.actor);
    if (!is_derived_actor(known.actor) || known.counter == 0 || own_work_.find({actor, 1}) == nullptr)
      return false;
    if (known.counter != keyspace_.version()[actor]) return true;
    if (const auto entry = keyspace_.log().find(actor, 1))
      return known.prints != std::vector{print_of(keyspace_, *entry)};
    return !known.prints.empty() && !kept_.of(actor).empty() && known.prints != kept_.of(actor);
  });
}

// Only the newest fingerprints of each actor are kept, so older changes needn't be hashed.
void Fingerprints::add_own() {
  if (own_work_.all_sent()) return;
  std::map<std::uint32_t, std::deque<std::uint64_t>> newest;  // Numbers in the log, by actor.
  const std::uint64_t begin = keyspace_.log().begin(), end = keyspace_.log().end();
  const auto has_enough = [&](const OwnWork::Unsent& each) {
    return newest[each.actor].size() == OfflinePrints::held_max;
  };
  // After a long time alone, the end of the log has enough.
  for (const std::uint64_t from :
       {end - std::min<std::uint64_t>(end - begin, OfflinePrints::held_max), begin}) {
    newest.clear();
    for (std::uint64_t number = from; number < end; ++number) {
      const LogEntry entry = keyspace_.log()[number];
      if (!own_work_.is_unsent(entry)) continue;
      std::deque<std::uint64_t>& numbers = newest[entry.actor];
      numbers.push_back(number);
      if (numbers.size() > OfflinePrints::held_max) numbers.pop_front();
    }
    if (from == begin || std::ranges::all_of(own_work_.unsent(), has_enough)) break;
  }
  for (const auto& [actor, numbers] : newest)
    for (const std::uint64_t number : numbers)
      kept_.add(actor, print_of(keyspace_, keyspace_.log()[number]), keyspace_.persisted_version()[actor]);
}

void Fingerprints::take(std::vector<Prints::Known> theirs) {
  for (Prints::Known& known : theirs)
    kept_.take(std::move(known), keyspace_.actors(), keyspace_.persisted_version());
  kept_.meet_strangers(keyspace_.actors(), keyspace_.persisted_version());
}

std::vector<ChangePrint> Fingerprints::persisted(std::uint32_t actor, std::uint64_t counter) const {
  std::map<std::uint64_t, std::uint32_t> found;
  const std::uint64_t last = keyspace_.persisted_version()[actor];
  for (const ChangePrint& print : kept_.of(actor))
    if (print.last > counter && print.last <= last) found.emplace(print.last, print.hash);
  for (std::uint64_t number = keyspace_.log().begin(); number < keyspace_.persisted_log_end(); ++number) {
    const LogEntry entry = keyspace_.log()[number];
    if (entry.actor == actor && entry.whole && entry.first > counter)
      found.emplace(entry.last(), print_of(keyspace_, entry).hash);
  }
  // The oldest fingerprints show where the copies separated, and the newest show whether they did.
  const std::size_t left_out = found.size() - std::min(found.size(), Prints::prints_max);
  std::vector<ChangePrint> told;
  std::size_t number = 0;
  for (const auto& [each, hash] : found) {
    const bool is_old = number < Prints::prints_max - OfflinePrints::kept_max;
    if (is_old || number >= Prints::prints_max - OfflinePrints::kept_max + left_out)
      told.push_back({each, hash});
    ++number;
  }
  return told;
}

}  // namespace syncline
