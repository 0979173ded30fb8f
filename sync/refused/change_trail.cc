#include "sync/refused/change_trail.h"

#include <cstring>
#include <vector>

namespace syncline {
namespace {

constexpr std::size_t older_steps_max = 1'024;

// The fact has these bytes for each step, the newest first.
struct TrailStep {
  Dot first;
  std::uint64_t last = 0;
  Dot became;  // Without an actor if the changes were set aside.
};
static_assert(sizeof(TrailStep) == 56);

}  // namespace

void ChangeTrail::note(const OpenKeyspace& keyspace, const LocalVersion& base, const Changes& kept,
                       const Dot& moved) {
  std::vector<TrailStep> steps;
  for (const LogEntry& change : kept) {
    const Dot first{keyspace.actors()[change.actor], change.first};
    if (steps.empty() || first != Dot{steps.back().first.actor, steps.back().last + 1})
      steps.push_back({first, 0, moved});
    steps.back().last = change.last();
  }
  for (const IndexedDot& last : keyspace.version().since(base))
    steps.push_back({{keyspace.actors()[last.actor], base[last.actor] + 1}, last.counter, {}});
  if (steps.empty()) return;
  std::string bytes(reinterpret_cast<const char*>(steps.data()), steps.size() * sizeof(TrailStep));
  told_.set(fact_, bytes.append(told_.find(fact_).substr(0, older_steps_max * sizeof(TrailStep))));
}

// Each further step of a change is newer than the one before.
ChangeFate ChangeTrail::fate_of(const OpenKeyspace* keyspace, Dot dot) const {
  std::string_view steps = told_.find(fact_);
  const auto indexed = [&] { return IndexedDot{keyspace->actors().find(dot.actor), dot.counter}; };
  while (keyspace == nullptr || !keyspace->version().contains(indexed())) {
    TrailStep step;
    std::size_t at = 0;
    for (;; at += sizeof step) {
      if (at + sizeof step > steps.size()) return ChangeFate::unknown;
      std::memcpy(&step, steps.data() + at, sizeof step);
      if (step.first.actor == dot.actor && step.first.counter <= dot.counter && dot.counter <= step.last)
        break;
    }
    if (step.became == Dot()) return ChangeFate::set_aside;
    dot = step.became;
    steps = steps.substr(0, at);
  }
  return keyspace->delivery.at_hubs().contains(indexed()) ? ChangeFate::delivered : ChangeFate::waiting;
}

}  // namespace syncline
