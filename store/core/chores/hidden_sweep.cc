#include "store/core/chores/hidden_sweep.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "crdt/document/garbage.h"
#include "crdt/document/purging.h"
#include "crdt/hidden_leaves.h"
#include "store/reader.h"
#include "sync/intake/ending_marks.h"
#include "sync/names/names.h"
#include "sync/replica/known_rules.h"
#include "sync/rules/write_check.h"

namespace syncline {
namespace {

// The walk over one keyspace.
class HiddenSweep {
 public:
  HiddenSweep(Committer& committer, Links& links, ReplicaLog& log, std::string name, SweepFor purpose)
      : committer_(committer), links_(links), log_(log), name_(std::move(name)), purpose_(purpose) {}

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
      documents_.clear(), sequences_.clear();
      return {};
    }
    if (!hidden->empty()) {
      write(access, *keyspace, hidden->size(), [&](Transaction& transaction) {
        for (const std::string& leaf : *hidden) transaction.remove(transaction.open(leaf));
      });
    }
    for (const std::string& path : std::exchange(documents_, {})) purge(access, *keyspace, Place::at(path));
    for (const std::string& page : std::exchange(sequences_, {}))
      purge_sequence(access, *keyspace, sequence::object_of_any_page(page));
    commit(std::move(access));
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
            return false;
          }
          if (HiddenLeaves::may_contain(leaf)) leaves.emplace_back(leaf);
          const auto document = purpose_ == SweepFor::purge ? enclosing_document(leaf) : std::nullopt;
          if (document && document->place != last_document_)
            documents_.push_back(last_document_ = document->place);
          const std::string_view object = sequence::object_of_any_page(leaf);
          if (purpose_ == SweepFor::purge && !document && !object.empty() && object != last_sequence_)
            last_sequence_ = object, sequences_.emplace_back(leaf);
          return true;
        });
    if (!scanned) return tl::unexpected(scanned.error());
    if (!next_.empty()) stage_ = Stage::leaves;
    Reader reader(engine, keyspace);
    document::SourceOf source(reader);
    HiddenLeaves hidden(source);
    std::erase_if(leaves, [&](const std::string& leaf) { return !hidden.contains(leaf); });
    std::erase_if(sequences_, [&](const std::string& page) { return hidden.contains(page); });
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

  // Two changes, because the rules may let a device remove, but not give elements new positions.
  void purge(const WriteAccess& access, KeyspaceState& keyspace, Place document) {
    Reader reader(access.engine(), keyspace);
    document::SourceOf source(reader);
    const bool has_erased_data = document::has_erased_data(source, document);
    const auto edits =
        has_erased_data ? document::Reading(source, document).hidden_edits() : std::vector<Dot>();
    if (reader.error()) return warn(*reader.error());
    if (!has_erased_data) return;
    const auto remove_edits = [&](Transaction& transaction) {
      document::SinkOf sink(transaction);
      document::Writing(sink, document).remove_hidden(edits);
    };
    if (!edits.empty() && !write(access, keyspace, edits.size(), remove_edits)) return;
    if (!edits.empty() && !document::has_erased_data(source, document)) return;
    write(access, keyspace, 1, [&](Transaction& transaction) {
      document::SinkOf sink(transaction);
      document::Writing(sink, document).purge();
    });
  }

  void purge_sequence(const WriteAccess& access, KeyspaceState& keyspace, std::string_view object) {
    Reader reader(access.engine(), keyspace);
    document::SourceOf source(reader);
    const bool has_erased_data = document::sequence_has_erased_data(source, object);
    if (reader.error()) return warn(*reader.error());
    if (!has_erased_data) return;
    write(access, keyspace, 1, [&](Transaction& transaction) {
      document::SinkOf sink(transaction);
      document::purge_sequence(sink, object);
    });
  }

  // Makes a change that removes so many edits. Returns false if they stay.
  bool write(const WriteAccess& access, KeyspaceState& keyspace, std::size_t edits,
             absl::FunctionRef<void(Transaction&)> remove) {
    std::optional<Error> refused = committer_.admit_removal(access);
    if (!refused) {
      Transaction transaction = access.engine().begin(keyspace, access.now());
      transaction.make_no_edit_record();
      remove(transaction);
      if (const auto written = access.engine().commit(std::move(transaction)); !written)
        refused = written.error();
    }
    (refused ? kept_ : uncommitted_) += edits;
    if (refused) warn(*refused);
    return !refused;
  }

  void commit(WriteAccess access) {
    const std::uint64_t edits = std::exchange(uncommitted_, 0);
    if (edits == 0) return;
    links_.wake_later();
    if (const auto stored = committer_.commit(std::move(access), Need::durable).stored; !stored) {
      kept_ += edits;
      warn(stored.error());
    }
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
  SweepFor purpose_;
  std::string next_;                    // The first leaf of the next slice.
  std::vector<std::string> documents_;  // The paths of those that begin in this slice.
  std::string last_document_;
  std::vector<std::string> sequences_;  // A page of each text and list in this slice, outside documents.
  std::string last_sequence_;
  std::uint64_t uncommitted_ = 0;  // Edits that this slice has removed.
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
                                          Links& links, ReplicaLog& log, SweepFor purpose) {
  std::uint64_t kept = 0;
  for (std::string& name : keyspaces_to_sweep(turns->gate())) {
    HiddenSweep sweep(committer, links, log, std::move(name), purpose);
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
