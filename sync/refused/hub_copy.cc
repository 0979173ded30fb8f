#include "sync/refused/hub_copy.h"

namespace syncline {

std::vector<std::string> HubCopy::leaves() const {
  std::vector<std::string> all;
  all.reserve(values_.size());
  for (const auto& [leaf, value] : values_) all.push_back(leaf);
  return all;
}

const std::string* HubCopy::find(std::string_view leaf) {
  const auto [at, is_new] = values_.try_emplace(std::string(leaf));
  if (is_new) state_ = State::wanted;
  return state_ == State::complete ? &at->second : nullptr;
}

void HubCopy::handle_asked(bool has_leaves) {
  if (!is_wanted()) return;
  state_ = has_leaves ? State::arriving : State::wanted;
  for (auto& [leaf, value] : values_) value.clear();
}

// Actors that were unknown when the pass began have other numbers. The next pass knows them.
void HubCopy::handle_chunk(const StagedPass& pass, const StagedChunk& chunk) {
  if (state_ != State::arriving) return;
  if (pass.by_digests || pass.basis != nullptr) state_ = State::wanted;
  for (const auto& [leaf, value] : chunk.leaves) {
    const auto wanted = values_.find(leaf);
    if (wanted == values_.end()) continue;
    wanted->second = value;
    for_each_run_in(value, [&](const IndexedLive& run) {
      if (run.dot.actor >= pass.actors.known()) state_ = State::wanted;
    });
  }
}

void HubCopy::handle_merged(const LocalVersion& version) {
  if (state_ != State::arriving) return;
  state_ = State::complete;
  version_ = version;
}

void HubCopy::advance(const KeyspaceState& keyspace, const LocalVersion& hub) {
  if (state_ != State::complete || version_ == hub) return;
  const RecentLog& log = keyspace.log();
  bool knows_all = hub.includes(version_);
  for (const IndexedDot& last : hub.since(version_))
    knows_all = knows_all && log.covers(last.actor, version_[last.actor] + 1, last.counter);
  for (std::uint64_t number = log.begin(); number < log.end(); ++number) {
    const LogEntry entry = log[number];
    if (entry.last() <= version_[entry.actor] || entry.first > hub[entry.actor]) continue;
    if (entry.whole) {
      replay(entry, values_);
    } else {
      entry.for_each_name([&](const RowName& row) { knows_all = knows_all && !values_.contains(row.leaf); });
    }
  }
  version_ = hub;
  if (!knows_all) state_ = State::wanted;
}

}  // namespace syncline
