#include "store/chores/hidden_sweep.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "crdt/hidden_leaves.h"
#include "store/reader.h"
#include "sync/names/names.h"
#include "sync/parts/ending_marks.h"
#include "sync/parts/known_rules.h"
#include "sync/rules/write_check.h"

namespace syncline {
namespace {

// The walk over one keyspace.
class HiddenSweep {
 public:
  HiddenSweep(Committer& committer, Links& links, ReplicaLog& log, std::string name)
      : committer_(committer), links_(links), log_(log), name_(std::move(name)) {}

  // Sweeps the next slice, or the loss marks.
  Result<void> step(WriteAccess access) {
    const Stage stage = std::exchange(stage_, stage_ == Stage::leaves ? Stage::marks : Stage::finished);
    KeyspaceState* const keyspace = access.engine().find_keyspace(name_);
    if (keyspace == nullptr) return {};
    auto hidden = stage == Stage::leaves ? find(access.engine(), *keyspace) : find_marks(*keyspace);
    if (hidden) spare_forbidden(access.engine().rules_desk().check_for(*keyspace), *hidden);
    if (!hidden && hidden.error().code != Errc::damaged) return tl::unexpected(hidden.error());
    if (!hidden) {
      warn(hidden.error());
    } else if (const auto removed = remove(std::move(access), *keyspace, *hidden); !removed) {
      kept_ += hidden->size();
      warn(removed.error());
    }
    return {};
  }
  bool is_finished() const { return stage_ == Stage::finished; }
  std::uint64_t kept() const { return kept_; }

 private:
  // The marks come last, because they may name hidden leaves.
  enum class Stage { leaves, marks, finished };

  static constexpr std::size_t slice_leaves_max = 4'096;

  // The list of members has no keys of an app, and a limited hub may remove nothing there.
  Result<std::vector<std::string>> find_marks(const KeyspaceState& keyspace) const {
    if (name_ == members_keyspace) return std::vector<std::string>();
    return marks_with_erased_keys(keyspace);
  }

  Result<std::vector<std::string>> find(const Engine& engine, const KeyspaceState& keyspace) {
    // A document that has lost its first leaf looks erased, and removing the others would spread the loss.
    if (engine.is_unsound(keyspace)) return failure(Errc::damaged, "the data doesn't match its digest");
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
    if (!next_.empty()) stage_ = Stage::leaves;
    Reader reader(engine, keyspace);
    document::SourceOf source(reader);
    HiddenLeaves hidden(source);
    std::erase_if(leaves, [&](const std::string& leaf) { return !hidden.contains(leaf); });
    if (reader.error()) return tl::unexpected(*reader.error());
    return leaves;
  }

  void spare_forbidden(const rules::WriteCheck* write_check, std::vector<std::string>& leaves) {
    if (write_check == nullptr) return;
    const std::size_t spared =
        std::erase_if(leaves, [&](const std::string& leaf) { return !write_check->may_remove_at(leaf); });
    kept_ += spared;
    if (spared > 0) warn({Errc::denied, "the rules don't let this device remove them: purge a hub first"});
  }

  Result<void> remove(WriteAccess access, KeyspaceState& keyspace, const std::vector<std::string>& leaves) {
    if (leaves.empty()) return {};
    if (const auto refused = committer_.admit_removal(access)) return tl::unexpected(*refused);
    Transaction transaction = access.engine().begin(keyspace, access.now());
    transaction.make_no_edit_record();
    for (const std::string& leaf : leaves) transaction.remove(transaction.open(leaf));
    if (const auto written = access.engine().commit(std::move(transaction)); !written)
      return tl::unexpected(written.error());
    links_.wake_later();
    return committer_.commit(std::move(access), Need::durable).stored;
  }

  void warn(const Error& why) {
    if (std::exchange(has_warned_, true)) return;
    log_.add(LogLevel::warning, "edits inside erased documents or elements may stay in this keyspace",
             {{"keyspace", name_}, {"detail", why.detail}});
  }

  Committer& committer_;
  Links& links_;
  ReplicaLog& log_;
  std::string name_;
  std::string next_;  // The first leaf of the next slice.
  std::uint64_t kept_ = 0;
  Stage stage_ = Stage::leaves;
  bool has_warned_ = false;
};

std::vector<std::string> keyspaces_to_sweep(ReplicaGate& gate) {
  const ReadAccess reading(gate, ReadAccess::View::newest);
  if (!reading.is_open()) return {};
  std::vector<std::string> names = reading.engine().keyspace_names();
  // An agreed keyspace has no concurrent changes.
  std::erase_if(names, [](const std::string& name) { return is_agreed(name) || has_votes(name); });
  return names;
}

}  // namespace

Result<std::uint64_t> sweep_hidden_leaves(const std::shared_ptr<Turns>& turns, Committer& committer,
                                          Links& links, ReplicaLog& log) {
  std::uint64_t kept = 0;
  for (std::string& name : keyspaces_to_sweep(turns->gate())) {
    HiddenSweep sweep(committer, links, log, std::move(name));
    while (!sweep.is_finished()) {
      Turn turn(turns);
      auto access = turn.access();
      if (!access) return turn.fail(access.error());
      if (const auto done = turn.finish(sweep.step(std::move(*access))); !done)
        return tl::unexpected(done.error());
    }
    kept += sweep.kept();
  }
  return kept;
}

}  // namespace syncline
