// A simulated browser: a keeper with a journal, and a front for each tab. All are real replicas. The test
// decides when the disk saves, when each side takes its messages, and what crashes.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/network.h"
#include "sim/rng.h"
#include "store/disk/journal/journal.h"
#include "store/replica.h"
#include "sync/loan.h"

namespace syncline::sim {

// The writes of all tabs, and what they must add up to.
//
// Each write adds its number to a journal, and a character to a text. An addition also counts 1 and adds its
// number to a set. A clearing resets the counter and empties the set.
class Ledger {
 public:
  enum class Kind : std::uint8_t { addition, clearing };

  // Writes the defaults that every tab writes.
  static Result<Version> seed(Keyspace shop);
  // Returns what is wrong with any replica's state, or nothing.
  static std::string check(const Keyspace& shop);

  // Returns the number of the write, and its version.
  Result<std::pair<std::int64_t, Version>> write(Keyspace shop, Kind kind);
  // Notes that the write may get lost, because its tab ended or started over before it was saved.
  void excuse(std::int64_t number) { writes_[static_cast<std::size_t>(number)].is_excused = true; }
  // Returns what is wrong with the final state, or nothing.
  std::string verdict(const Keyspace& shop) const;

 private:
  struct Write {
    Kind kind = Kind::addition;
    std::vector<Value> cleared;
    bool is_excused = false;
  };
  std::vector<Write> writes_;
};

// What all browsers and the hub of one test share.
struct Web {
  static constexpr ActorPrefix user{{4, 2}};

  // Returns the options of a replica, with new random bits.
  ReplicaOptions options();
  // Notes what is wrong. Keeps the first finding.
  void found(const std::string& what);

  std::function<Time()> clock;
  Rng rng{1};
  EngineOptions engine;
  Ledger ledger;
  std::string finding;
  std::uint64_t starts_over = 0;  // How often a tab's keyspace started over.
};

class Browser {
 public:
  // Starts a keeper from these saved bytes. `web` must outlive the browser.
  explicit Browser(Web& web, std::string disk = {});
  ~Browser();
  Browser(const Browser&) = delete;
  Browser& operator=(const Browser&) = delete;

  // ---- the keeper ----
  // Replaces the keeper by one that starts from the disk. The tabs greet it.
  void take_over();
  // Like take_over(), with other bytes on the disk.
  void replace_disk(std::string disk);
  // Takes what was sent for this slot, also by tabs that have ended.
  void hear(std::uint32_t slot);
  // Makes frames. They leave when all entries before them are saved.
  void pump();
  void save();
  // Returns the keeper's end of a new link to a hub. The browser must outlive it.
  std::unique_ptr<End> connect_hub();
  Replica& keeper() { return *keeper_; }
  const std::string& disk() const { return disk_; }

  // ---- tabs ----
  // Opens a new tab in this slot. A former one ends, but what it has sent may still arrive.
  void open_tab(std::uint32_t slot);
  void close_tab(std::uint32_t slot);
  // Lets the tab take its messages and send its frames.
  void run_tab(std::uint32_t slot);
  // Returns the tab's keyspace, or nothing unless the tab is open and has loaded it.
  std::optional<Keyspace> shop(std::uint32_t slot);
  // Makes a write of the ledger in a tab that has loaded its keyspace.
  void write(std::uint32_t slot, Ledger::Kind kind);
  // Moves messages between this tab and the keeper, and saves, until there are no more.
  void settle(std::uint32_t slot);
  // Like the above, for all tabs.
  void settle();
  // Returns whether every tab has the data of the keeper.
  bool is_settled();

 private:
  struct Channel;
  struct Tab;
  struct HubLink;
  class HubEnd;

  void greet(std::uint32_t slot, Tab& tab);
  void take_loan(Tab& tab, const Loan& loan);
  void excuse_unsaved(Tab& tab);
  void release();

  Web& web_;
  std::string disk_;
  std::shared_ptr<Journal> journal_;
  std::optional<Replica> keeper_;
  std::vector<Journal::Entry> unsaved_;
  std::vector<std::function<void()>> held_;  // Each sends something that waits for `unsaved_`.
  std::vector<std::shared_ptr<Channel>> channels_;
  std::vector<std::weak_ptr<HubLink>> hub_links_;
  std::map<std::uint32_t, std::unique_ptr<Tab>> tabs_;
  std::uint64_t messages_ = 0;  // How many were sent between the tabs and the keeper.
};

// Returns a hub's end of a new link to a browser. With `checks_names`, the hub takes only pushes of the
// user's actors.
std::unique_ptr<End> serve_browser(Replica& hub, bool checks_names);

}  // namespace syncline::sim
