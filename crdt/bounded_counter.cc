#include "crdt/bounded_counter.h"

namespace syncline {

Result<BoundedCounter> BoundedCounter::add(const ActorId& actor, std::int64_t by) {
  return try_mutate(actor, 0, [&](LeafEdit& edit) { bounded_add(edit, {}, by); });
}

Result<BoundedCounter> BoundedCounter::spend(const ActorId& actor, std::int64_t by) {
  return try_mutate(actor, 0, [&](LeafEdit& edit) { bounded_spend(edit, {}, by); });
}

Result<BoundedCounter> BoundedCounter::give(const ActorId& actor, const ActorId& to, std::int64_t by) {
  return try_mutate(actor, 0, [&](LeafEdit& edit) { bounded_give(edit, {}, to, by); });
}

Result<BoundedCounter> BoundedCounter::try_take_over(const ActorId& actor, const ActorId& lost) {
  return try_mutate(actor, 0, [&](LeafEdit& edit) { bounded_take_over(edit, {}, lost); });
}

std::int64_t BoundedCounter::total() const { return bounded_total(state(), {}); }

std::int64_t BoundedCounter::available(const ActorId& actor) const {
  return bounded_available(state(), {}, actor);
}

std::vector<Holding> BoundedCounter::holdings() const { return bounded_holdings(state(), {}); }

}  // namespace syncline
