#include "sync/pass/pass_check.h"

#include <map>
#include <set>
#include <utility>

#include "crdt/leaf_key.h"
#include "sync/state/keyspace_queries.h"

namespace syncline::rules {
namespace {

std::optional<Breach> breach_in_pass(std::string_view leaf, const char* why) {
  return Breach{shown_text(path_names(leaf).key).append(why)};
}

bool keeps_all_dots(std::string_view before, std::string_view merged) {
  std::set<IndexedDot> gone;
  for_each_live_in(before, [&](const IndexedLive& live) { gone.insert(live.dot); });
  for_each_live_in(merged, [&](const IndexedLive& live) { gone.erase(live.dot); });
  return gone.empty();
}

}  // namespace

Result<std::optional<Breach>> PassCheck::add(std::shared_ptr<const WriteCheck> write_check,
                                             const KeyspaceState& keyspace, const StagedPass& pass,
                                             const StagedChunk& chunk, bool is_closing) {
  write_check_ = std::move(write_check);  // A pass may continue on a link with other rules.
  for (const auto& [leaf, value] : chunk.leaves) {
    const std::string_view path = std::string_view(leaf).substr(0, key_path_size(leaf));
    const bool continues = !held_.empty() && held_.back().leaf.starts_with(path) &&
                           held_.back().leaf < leaf && write_check_->checks_whole_key_at(leaf);
    if (auto breach = continues ? std::nullopt : check_held()) return breach;
    const Result<bool> is_sound = hold_new(keyspace, pass, leaf, value);
    if (!is_sound) return tl::unexpected(is_sound.error());
    if (!*is_sound)
      return breach_in_pass(leaf, " has another value for a write that the hub has judged already");
    if (held_bytes_ > held_bytes_max)
      return breach_in_pass(leaf, " has more than 256 MiB of changes, which the hub can't judge at once");
  }
  return is_closing ? check_held() : std::nullopt;
}

// Holds the dots that the merge would add. Returns false if the pass gives a live dot another payload.
Result<bool> PassCheck::hold_new(const KeyspaceState& keyspace, const StagedPass& pass,
                                 const std::string& leaf, std::string_view value) {
  std::map<IndexedDot, IndexedLive> known;
  for_each_run_in(value, [&](IndexedLive run) {
    const std::uint32_t actor = run.dot.actor < pass.actors.known()
                                    ? run.dot.actor
                                    : keyspace.actors().find(pass.actors.stranger(run.dot.actor));
    while (run.count > 0 && actor != ActorTable::none &&
           keyspace.version().contains({actor, run.dot.counter})) {
      const IndexedLive one = run.take(1);
      known.emplace(IndexedDot{actor, one.dot.counter}, one);
    }
    if (run.count > 0) hold(leaf, run);
  });
  if (known.empty()) return true;
  const auto here = keyspace.leaves().find_for_write(leaf);
  if (!here) return tl::unexpected(here.error());
  bool is_sound = true;
  for_each_live_in(here->value, [&](const IndexedLive& live) {
    if (const auto theirs = known.extract(live.dot); theirs && theirs.mapped().payload != live.payload)
      is_sound = false;
  });
  // The merge keeps a known dot that returns at another leaf.
  for (const auto& [dot, one] : known)
    if (is_named_elsewhere(keyspace, leaf, dot)) hold(leaf, one);
  return is_sound;
}

void PassCheck::hold(const std::string& leaf, const IndexedLive& run) {
  held_.push_back(
      {leaf, std::string(run.payload.bytes), run.payload.stamp, {run.dot.actor, run.dot.counter, run.count}});
  held_bytes_ += sizeof(NewRun) + leaf.size() + run.payload.bytes.size();
}

std::optional<Breach> PassCheck::check_held() {
  std::vector<RowView> rows;
  IndexedDot next;
  for (const NewRun& run : held_) {
    // As in a change, only adjacent dots may be adjacent rows. The check of pieces relies on that.
    if (!rows.empty() && run.dots.first() != next) rows.push_back({rows.back().leaf, {}, false, 0, {}});
    rows.push_back({run.leaf, {}, true, run.stamp, run.payload, run.dots.count});
    next = {run.dots.actor, run.dots.end()};
  }
  std::optional<Breach> breach = write_check_->check(rows);
  held_.clear();
  held_bytes_ = 0;
  return breach;
}

Result<void> PassCheck::check_changed(std::string_view leaf, std::string_view before,
                                      std::string_view merged) const {
  if (write_check_->is_edit_record_at(leaf))
    return before.empty() ? Result<void>()
                          : failure(Errc::denied, breach_of_edit_record(path_names(leaf).key).sentence);
  if (write_check_->may_remove_at(leaf)) return {};
  // add() has judged the new dots. They may stand beside the same record from before a move.
  if (write_check_->is_sealed_at(leaf) && keeps_all_dots(before, merged)) return {};
  return failure(Errc::denied, write_check_->refusal_of(path_names(leaf).key, true));
}

}  // namespace syncline::rules
