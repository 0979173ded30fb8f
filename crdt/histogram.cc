#include "crdt/histogram.h"

namespace syncline {

Result<Histogram> Histogram::add(const ActorId& actor, double number) {
  return try_mutate(actor, 0, [&](LeafEdit& edit) { histogram_add(edit, {}, number); });
}

Histogram Histogram::add(const ActorId& actor, const Distribution& numbers) {
  return mutate(actor, 0, [&](LeafEdit& edit) { histogram_add(edit, {}, numbers); });
}

Distribution Histogram::distribution() const { return histogram_distribution(state(), {}); }

}  // namespace syncline
