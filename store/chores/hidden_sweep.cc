#include "store/chores/hidden_sweep.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "crdt/hidden_leaves.h"
#include "store/reader.h"
#include "store/replica/replica_state.h"
#include "sync/agreed/names.h"

namespace syncline {
namespace {

// The walk over one keyspace.
class HiddenSweep {
 public:
  explicit HiddenSweep(std::string name) : name_(std::move(name)) {}

  // Sweeps the next slice. May release the lock.
  Result<void> step(ReplicaState& state) {
    if (state.closed()) return failure(Errc::closed, "the replica was closed");
    is_finished_ = true;
    KeyspaceState* const keyspace = state.engine->find_keyspace(name_);
    if (keyspace == nullptr) return {};
    const auto hidden = find(*state.engine, *keyspace);
    if (!hidden && hidden.error().code != Errc::damaged) return tl::unexpected(hidden.error());
    if (!hidden) {
      warn(state, hidden.error());
    } else if (const auto removed = remove(state, *keyspace, *hidden); !removed) {
      kept_ += hidden->size();
      warn(state, removed.error());
    }
    return {};
  }
  bool is_finished() const { return is_finished_; }
  std::uint64_t kept() const { return kept_; }

 private:
  static constexpr std::size_t slice_leaves_max = 4'096;

  Result<std::vector<std::string>> find(const Engine& engine, const KeyspaceState& keyspace) {
    const std::size_t leaves_max = std::min(slice_leaves_max, engine.options().change_rows_max);
    std::vector<std::string> leaves;
    std::size_t seen = 0;
    std::size_t bytes = 0;
    const auto scanned =
        engine.scan(keyspace, std::exchange(next_, {}), [&](std::string_view leaf, std::string_view) {
          bytes += leaf.size();
          if (++seen > 1 && (seen > leaves_max || bytes > engine.options().change_bytes_max / 4)) {
            next_ = leaf;
          } else if (HiddenLeaves::may_contain(leaf)) {
            leaves.emplace_back(leaf);
          }
          return next_.empty();
        });
    if (!scanned) return tl::unexpected(scanned.error());
    is_finished_ = next_.empty();
    Reader reader(engine, keyspace);
    document::SourceOf source(reader);
    HiddenLeaves hidden(source);
    std::erase_if(leaves, [&](const std::string& leaf) { return !hidden.contains(leaf); });
    if (reader.error()) return tl::unexpected(*reader.error());
    return leaves;
  }

  static Result<void> remove(ReplicaState& state, KeyspaceState& keyspace,
                             const std::vector<std::string>& leaves) {
    if (leaves.empty()) return {};
    if (const auto refused = state.admit_removal()) return tl::unexpected(*refused);
    Transaction transaction = state.engine->begin(keyspace, state.now());
    for (const std::string& leaf : leaves) transaction.remove(transaction.open(leaf));
    if (const auto written = state.engine->commit(std::move(transaction)); !written)
      return tl::unexpected(written.error());
    state.links.wake_later();
    return state.share_commit(ReplicaState::Commit::now);
  }

  void warn(ReplicaState& state, const Error& why) {
    if (std::exchange(has_warned_, true)) return;
    state.log.add(LogLevel::warning, "edits inside erased documents or elements may stay in this keyspace",
                  {{"keyspace", name_}, {"detail", why.detail}});
  }

  std::string name_;
  std::string next_;  // The first leaf of the next slice.
  std::uint64_t kept_ = 0;
  bool is_finished_ = false;
  bool has_warned_ = false;
};

std::vector<std::string> keyspaces_to_sweep(ReplicaState& state) {
  const auto lock = state.mutex.lock();
  if (state.closed()) return {};
  std::vector<std::string> names = state.engine->keyspace_names();
  // An agreed keyspace has no concurrent changes.
  std::erase_if(names, [](const std::string& name) { return is_agreed(name) || has_votes(name); });
  return names;
}

}  // namespace

Result<std::uint64_t> sweep_hidden_leaves(const std::shared_ptr<ReplicaState>& state) {
  std::uint64_t kept = 0;
  for (std::string& name : keyspaces_to_sweep(*state)) {
    HiddenSweep sweep(std::move(name));
    while (!sweep.is_finished()) {
      Turn turn(state);
      if (const auto done = turn.finish(sweep.step(*turn)); !done) return tl::unexpected(done.error());
    }
    kept += sweep.kept();
  }
  return kept;
}

}  // namespace syncline
