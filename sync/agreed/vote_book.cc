#include "sync/agreed/vote_book.h"

#include <algorithm>

#include "crdt/bytes.h"
#include "sync/names/names.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

void VoteBook::follow(const Engine& engine, const KeyspaceState& votes) {
  const RecentLog& log = votes.log();
  if (generation_ != engine.generation() || read_ < log.begin() || read_ > log.end())
    return read_all(engine, votes);
  for (; read_ < log.end(); ++read_) {
    const LogEntry entry = log[read_];
    // A pass brought the entry, or no voter wrote it.
    if (!entry.whole || entry.has_runs) return read_all(engine, votes);
    std::uint64_t counter = entry.first;
    for (const RowView& row : reader_.read(entry).rows) {
      const auto is_foreign = [&](const IndexedRange& removed) { return removed.actor != entry.actor; };
      // A voter removed orphans. Only the leaves show whether their owners have written them again.
      if (!row.has_payload && std::any_of(row.removed.begin(), row.removed.end(), is_foreign))
        return read_all(engine, votes);
      take(row.leaf, {votes.actors()[entry.actor], counter++}, row.has_payload ? &row.payload : nullptr);
    }
  }
}

void VoteBook::read_all(const Engine& engine, const KeyspaceState& votes) {
  votes_.clear();
  requests_.clear();
  const auto read = engine.scan(votes, {}, [&](std::string_view leaf, std::string_view value) {
    engine.for_each_live(votes, value, [&](const LiveDotView& live) { take(leaf, live.dot, &live.bytes); });
    return true;
  });
  if (!read) return;  // The disk failed. The next call tries again.
  generation_ = engine.generation();
  read_ = votes.log().end();
}

// Only the actor that a leaf names can vote or ask by it.
void VoteBook::take(std::string_view leaf, const Dot& dot, const std::string_view* payload) {
  const auto path = parse_leaf_key(leaf);
  if (!path || path->elements.size() != 1) return;
  const auto& [type, element] = path->elements.front();
  if (std::string_view(element).substr(0, ActorId::size_bytes) != dot.actor.view()) return;
  if (type == vote_type && payload != nullptr) {
    if (auto vote = Vote::from_bytes(*payload)) votes_[dot.actor] = {std::move(*vote), dot.counter};
  } else if (type == request_type) {
    Requests& requests = requests_[dot.actor];
    const std::optional<std::uint64_t> number =
        ByteReader(std::string_view(element).substr(ActorId::size_bytes)).varint();
    if (number) requests.erase(*number);
    auto request = payload == nullptr ? std::nullopt : Request::from_bytes(*payload);
    const bool fits = request && request->id.replica == dot.actor && request->id.number == number;
    if (fits && requests.size() < requests_max) requests.emplace(*number, std::move(*request));
    if (requests.empty()) requests_.erase(dot.actor);
  }
}

}  // namespace syncline
