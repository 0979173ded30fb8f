#include "sync/state/keyspace_version.h"

#include <algorithm>

#include "crdt/row.h"
#include "sync/state/digest.h"
#include "wire/message.h"

namespace syncline {

Result<void> KeyspaceVersion::restore(const std::vector<IndexedDot>& entries,
                                      const std::vector<std::uint32_t>& frontier) {
  for (const IndexedDot& entry : entries) {
    if (entry.actor >= actors_.size() || version_[entry.actor] != 0 || !is_counter(entry.counter))
      return failure(Errc::damaged, "a version that can't be");
    raise(entry.actor, entry.counter);
  }
  return restore_frontier(frontier);
}

Result<void> KeyspaceVersion::restore_frontier(const std::vector<std::uint32_t>& stored) {
  frontier_ = {stored.begin(), stored.end()};
  for (const std::uint32_t actor : stored)
    if (version_[actor] == 0) return failure(Errc::damaged, "the frontier names an actor that wrote nothing");
  if (stored.empty())
    for (const IndexedDot& entry : version_.since({})) frontier_.insert(entry.actor);
  return {};
}

bool KeyspaceVersion::raise(std::uint32_t actor, std::uint64_t counter) {
  const std::uint64_t old = version_[actor];
  if (counter <= old) return false;
  const ActorId& id = actors_[actor];
  if (old != 0) digest_ -= newest_.actor == actor ? newest_.hash : hash_entry(id, old);
  newest_.hash = hash_entry(id, counter);
  newest_.actor = actor;
  digest_ += newest_.hash;
  version_.raise(actor, counter);
  if (actor >= raised_.size()) raised_.resize(actor + std::size_t{1});
  raised_[actor] = ++raises_;
  return true;
}

void KeyspaceVersion::lower(std::uint32_t actor, std::uint64_t counter) {
  SYNCLINE_ASSERT(counter < version_[actor]);
  digest_ -= hash_entry(actors_[actor], version_[actor]);
  version_.forget(actor);
  newest_ = {};
  if (counter == 0) return;
  digest_ += hash_entry(actors_[actor], counter);
  version_.raise(actor, counter);
}

// An actor leaves the frontier if the change depends on the actor's last dot.
void KeyspaceVersion::move_frontier(const ChangeView& change, bool own) {
  if (own) frontier_.clear();
  for (const IndexedDot& dot : change.dependencies)
    if (version_[dot.actor] <= dot.counter) frontier_.erase(dot.actor);
  frontier_.insert(change.actor);
}

// An actor is in the new frontier if it is in the frontier of each side that has its last change.
void KeyspaceVersion::merge_frontier(const LocalVersion& before, const LocalVersion& theirs,
                                     const std::vector<std::uint32_t>& their_frontier) {
  if (their_frontier.empty()) {
    for (const IndexedDot& entry : theirs.since(before)) frontier_.insert(entry.actor);
    return;
  }
  const auto ends = [&](std::uint32_t actor) {
    return std::find(their_frontier.begin(), their_frontier.end(), actor) != their_frontier.end();
  };
  absl::erase_if(frontier_, [&](std::uint32_t actor) {
    return theirs[actor] > before[actor] || (theirs[actor] == before[actor] && !ends(actor));
  });
  for (const std::uint32_t actor : their_frontier)
    if (theirs[actor] > before[actor]) frontier_.insert(actor);
}

std::vector<IndexedDot> KeyspaceVersion::dependencies(std::uint32_t self) const {
  std::vector<IndexedDot> dots;
  dots.reserve(frontier_.size());
  for (const std::uint32_t actor : frontier_)
    if (actor != self) dots.push_back({actor, version_[actor]});
  std::sort(dots.begin(), dots.end());
  return dots;
}

std::vector<std::uint32_t> KeyspaceVersion::frontier() const {
  constexpr std::size_t actors_max = 1'024;
  if (frontier_.size() > actors_max) return {};
  std::vector<std::uint32_t> ascending(frontier_.begin(), frontier_.end());
  std::sort(ascending.begin(), ascending.end());
  return ascending;
}

std::vector<std::uint32_t> KeyspaceVersion::latest_actors(const LocalVersion& version,
                                                          std::size_t count) const {
  std::vector<std::uint32_t> actors;
  for (const IndexedDot& entry : version.since({})) actors.push_back(entry.actor);
  if (actors.size() <= count) return actors;
  const auto end = actors.begin() + static_cast<std::ptrdiff_t>(count);
  std::nth_element(actors.begin(), end, actors.end(),
                   [this](std::uint32_t a, std::uint32_t b) { return raised_[a] > raised_[b]; });
  actors.erase(end, actors.end());
  std::sort(actors.begin(), actors.end());
  return actors;
}

void KeyspaceVersion::undo(const LocalVersion& version, const Digest& digest,
                           const std::vector<std::uint32_t>& frontier) {
  version_ = version;
  newest_ = {};
  digest_ = digest;
  static_cast<void>(restore_frontier(frontier));  // It was a frontier of this version.
}

}  // namespace syncline
