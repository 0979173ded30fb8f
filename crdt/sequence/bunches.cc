#include "crdt/sequence/bunches.h"

#include <algorithm>

namespace syncline::sequence {

std::optional<Id> Bunches::find(const Dot& dot) const {
  const auto found = first_ids_.find(dot.actor);
  if (found == first_ids_.end() || dot.counter >= counter_end) return std::nullopt;
  return found->second + dot.counter;
}

// Returns the actor's first id, or 0 if there are too many actors.
Id Bunches::intern(const ActorId& actor) {
  constexpr std::size_t writers_max = (id_at(~Slot{0}) >> counter_bits) - 1;
  if (const auto known = first_ids_.find(actor); known != first_ids_.end()) return known->second;
  if (writers_.size() == writers_max) return 0;
  const Id first = Id{writers_.size() + 1} << counter_bits;
  writers_.push_back({actor, {{first, start_slot}}, first});
  first_ids_.emplace(actor, first);
  return first;
}

// Returns the place of the id's bunch among those of its actor.
std::size_t Bunches::place_of(Id id) const {
  const std::vector<Link>& links = writer_of(id).links;
  if (links.back().header <= id) return links.size() - 1;
  const auto above =
      std::partition_point(links.begin(), links.end(), [id](const Link& link) { return link.header <= id; });
  return static_cast<std::size_t>(above - links.begin()) - 1;
}

Bunch Bunches::of(Id id) const { return id == 0 ? Bunch() : bunch_at(writer_of(id), place_of(id)); }

std::size_t Bunches::size() const {
  std::size_t count = 0;
  for (const Writer& writer : writers_) count += writer.links.size();
  return count;
}

// Climbs from each bunch. A climb that meets its own trail has found a circle.
void Bunches::break_circles() {
  const auto above = [this](Id header) { return of(id_at(of(header).parent)).header; };
  std::map<Id, Id> reached_from{{0, 0}};
  for_each([&](const Bunch& bunch) {
    if (reached_from.contains(bunch.header)) return;
    Id met = bunch.header;
    while (reached_from.emplace(met, bunch.header).second) met = above(met);
    if (reached_from[met] != bunch.header) return;
    Id least = met;
    for (Id each = above(met); each != met; each = above(each))
      if (dot_of(each) < dot_of(least)) least = each;
    writer_of(least).links[place_of(least)].parent = start_slot;
  });
}

void Bunches::shrink() {
  for (Writer& writer : writers_) writer.links.shrink_to_fit();
}

std::size_t Bunches::memory_bytes() const {
  std::size_t bytes = 0;
  for (const Writer& writer : writers_) bytes += 3 * sizeof writer + writer.links.capacity() * sizeof(Link);
  return bytes;
}

}  // namespace syncline::sequence
