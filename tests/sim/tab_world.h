// A hub, a browser Y, and perhaps a browser X with a copy of its profile. A test takes one step at a time.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/browser.h"

namespace syncline::sim {

// A link between a browser and the hub, whose frames move only when the test says so.
class Meeting {
 public:
  Meeting(Web& web, Browser& browser, Replica& hub, bool checks_names);
  // Moves at most this many frames. Returns false if the link has ended.
  bool move(std::size_t frames_max = ~std::size_t{0});
  // Does the work that is due at both ends.
  void run();

 private:
  Web& web_;
  Browser& browser_;
  std::array<std::unique_ptr<End>, 2> ends_;
};

class TabWorld {
 public:
  static constexpr std::uint8_t tabs = 2;
  enum Who : std::uint8_t { y, x };
  enum class Act : std::uint8_t {
    add,        // A tab writes, and sends nothing yet.
    clear,      // Like `add`, with Ledger::Kind::clearing.
    send,       // The keeper takes the tab's changes, and doesn't save them yet.
    sync,       // The tab and the keeper exchange and save all that they have.
    reload,     // The tab sends its changes and crashes. A new one takes its slot before they arrive.
    take_over,  // Another keeper starts from the disk.
    meet,       // The keeper and the hub exchange all that they have.
    part,       // Like `meet`, but the link breaks early.
  };
  struct Step {
    Act act = Act::add;
    Who who = y;
    std::uint8_t tab = 0;
  };
  using Path = std::vector<Step>;
  struct Scene {
    const char* name = "";
    bool is_copied = false;
    Path before_copy;  // Steps of Y, after its tabs have written and met the hub once.
    Path after_copy;
    bool checks_names = true;
    bool loses_last_sync = false;  // A planted defect: Y's next keeper lacks the last `sync` or `reload`.
  };

  explicit TabWorld(const Scene& scene);
  static std::string describe(const Path& path);

  // ---- for search_worlds() ----
  void take(const Step& step);
  std::vector<Step> next_steps() const;
  std::pair<std::uint64_t, std::uint64_t> hash() const;

  // Lets all meet until they agree. Returns what is wrong then, or nothing.
  std::string verdict();

  Web& web() { return web_; }
  Replica& hub() { return *hub_; }
  Browser& browser(Who who) { return *browsers_[who]; }
  Meeting link(Who who) { return {web_, browser(who), *hub_, checks_names_}; }
  // Lets time pass, and settles the tabs of a browser until they have its keeper's data.
  void settle(Who who);

 private:
  void meet(Who who);
  void pass(std::chrono::milliseconds time);

  Time now_{{}, std::chrono::milliseconds(1'735'689'600'000)};
  Web web_;
  bool checks_names_;
  bool loses_last_sync_;
  std::optional<std::string> stale_disk_;  // With that defect, what Y's next keeper starts from.
  std::optional<Replica> hub_;
  std::vector<std::unique_ptr<Browser>> browsers_;
  std::array<std::uint64_t, 3> histories_{};  // Of Y, X and the hub.
};

}  // namespace syncline::sim
