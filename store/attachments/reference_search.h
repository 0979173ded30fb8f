// Searches keyspaces for references to files: changed leaves at once, and all leaves daily.
// After a leaf has lost a reference, a walk finds out whether another leaf still has it.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/attachments/file_exchange.h"
#include "sync/engine.h"
#include "sync/state/leaf_listener.h"

namespace syncline {

// Reads the names of leaves, the payloads of all their live dots, and whole texts, a slice at a time.
class ReferenceWalk {
 public:
  static constexpr std::size_t slice_leaves = 512;

  // The leaves and the texts that have references, each with a checksum of those. A text has its
  // leaf_prefix() as its name.
  using Holders = std::map<std::string, std::uint64_t, std::less<>>;

  // Adds the leaves that `holders` lacks, unless that is null.
  explicit ReferenceWalk(std::string from = {}, Holders* holders = nullptr)
      : from_(std::move(from)), holders_(holders) {}
  // Appends the references of the next leaves. Returns whether there are more leaves. Fails like a read.
  Result<bool> step(Engine& engine, std::string_view keyspace, std::vector<FileId>& found,
                    std::size_t leaves_max = slice_leaves);
  // Like step(), but reads only the first leaf and the next one, into which a long value may continue. If the
  // first leaf is a page of a text, reads that text instead, even if the page is gone.
  Result<void> revisit(Engine& engine, std::string_view keyspace, std::vector<FileId>& found);

 private:
  // Adds the texts that it comes to for the first time to `texts`, and doesn't read them.
  Result<bool> read_leaves(Engine& engine, const KeyspaceState& state, std::vector<FileId>& found,
                           std::size_t leaves_max, std::vector<std::string>& texts);
  Result<void> read_text(Engine& engine, const KeyspaceState& keyspace, std::string_view text,
                         std::vector<FileId>& found);
  void note_holder(std::string_view name, std::span<const FileId> files);

  std::string from_;
  Holders* holders_;
  std::string tail_;  // The end of the last payload, because a long value continues in the next leaf.
  std::string text_;  // The last text that the walk came to.
};

class ReferenceSearch final : public LeafListener {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr std::size_t changed_leaves_max = 65'536;  // In one keyspace. More cause a walk instead.

  // Calls `wake` when due() has become earlier, even in the middle of the engine's work.
  ReferenceSearch(FileExchange& exchange, std::function<void()> wake)
      : exchange_(exchange), wake_(std::move(wake)) {}

  // Follows the keyspace, and walks it from its beginning as soon as possible.
  void restart(const std::string& keyspace);
  void forget(const std::string& keyspace);
  Millis due() const;
  // Does a slice of what is due. Returns the keyspace if its walk has ended.
  std::optional<std::string> run(Engine& engine, Time now);
  // Does a slice of the walk that restart() has asked for. Returns whether more is left, or the walk's error.
  Result<bool> advance(Engine& engine, const std::string& keyspace, Time now);
  // Like catch_up(), but first completes the search of all leaves if one is running, or if a reference has
  // gone.
  bool complete(Engine& engine, const std::string& keyspace, Time now);
  // Searches the changed leaves. Returns whether the exchange then knows each reference of the keyspace.
  bool catch_up(Engine& engine, const std::string& keyspace, Time now);
  // Searches the changed leaves of all keyspaces without the usual pause.
  void search_changes(Engine& engine, Time now);

  void note_leaf(const std::string& keyspace, std::string_view leaf, View view) override;
  void note_all(const std::string& keyspace, View view) override;
  void note_drop(const std::string& /*keyspace*/) override {}

 private:
  struct Plan {
    // asked -> walking -> resting -> asked
    enum class State { asked, walking, resting };

    State state = State::asked;
    ReferenceWalk walk;
    Millis due{0};
    bool has_gap = false;   // Leaves have changed unseen since the last walk began.
    Result<void> outcome;   // Of the last walk.
    bool has_loss = false;  // A leaf may have lost a reference since the last walk began.
    Millis rests_until{0};  // A loss waits so long, which bounds the share of time that walks take.
    ReferenceWalk::Holders holders{};
  };

  void schedule(const std::string& keyspace, Plan& plan, Millis due);
  void search_changed(Engine& engine, const std::string& keyspace, std::size_t leaves_max, Time now);

  FileExchange& exchange_;
  std::function<void()> wake_;
  std::map<std::string, Plan> plans_;
  std::set<std::pair<Millis, std::string>> walks_;
  std::map<std::string, std::set<std::string>> changed_;
  Millis changes_due_{0};
};

}  // namespace syncline
