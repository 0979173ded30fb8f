// Simulates browsers with tabs, and their hub, on a network with faults. One seed decides each run.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "sim/network.h"
#include "sync/tuning.h"
#include "tests/sim/browser.h"
#include "tests/support/scale.h"

namespace syncline::sim {
namespace {

// Host 0 is the hub, and the others are browsers.
class TabsRun : public Hosts {
 public:
  static constexpr std::uint32_t slots = 3;

  explicit TabsRun(std::uint64_t seed)
      : seed_(seed),
        rng_(seed),
        dice_(Faults::draw(rng_), seed),
        network_(schedule_, dice_, *this, seed, {}) {
    web_.rng = Rng(seed);
    web_.clock = [this] { return clock_.read(schedule_.now()); };
    hub_ = *Replica::open(web_.options());
    hub_->keyspace("shop");
    tune(web_.engine).has_one_hub = true;
    web_.engine.log_bytes_max = 2'048;
    add_browser({});
    if (!copies()) add_browser({});
  }
  ~TabsRun() override { network_.close(); }

  // Returns what is wrong, or nothing.
  std::string run(unsigned beats) {
    for (unsigned beat = 0; beat < beats && web_.finding.empty(); ++beat) {
      if (copies() && beat == beats / 3) add_browser(browsers_.front().browser->disk());
      pass(rng_.below(40 * millisecond));
      act(static_cast<std::uint32_t>(rng_.between(1, browsers_.size())));
      if (rng_.one_in(4)) network_.disturb();
    }
    heal();
    const Keyspace shop = hub_->keyspace("shop");
    web_.found(web_.ledger.verdict(shop));
    if (hub_->metrics().dots_reused > 0) web_.found("a dot was used twice");
    // Besides the tabs' actors, there is the seed.
    if (!copies() && shop.version().entries().size() > browsers_.size() * slots + 1)
      web_.found("the tabs used too many actors");
    if (!copies() && web_.starts_over > 0) web_.found("a tab started over without a copy");
    return web_.finding;
  }
  std::uint64_t starts_over() const { return web_.starts_over; }

  bool is_up(std::uint32_t host) const override { return host == 0 || browsers_[host - 1].is_online; }
  const Clock& clock(std::uint32_t) const override { return clock_; }
  std::unique_ptr<End> connect(std::uint32_t host, std::uint32_t) override {
    return host == 0 ? serve_browser(*hub_, seed_ % 5 != 0) : browsers_[host - 1].browser->connect_hub();
  }
  void settle(std::uint32_t host) override { network_.pump(host); }
  void refused(std::uint32_t, std::uint32_t, const Error& error, bool damaged) override {
    if (!damaged && error.code != Errc::closed)
      web_.found("an honest frame was refused: " + to_string(error));
  }
  void found(std::string finding) override { web_.found(finding); }

 private:
  struct Host {
    std::unique_ptr<Browser> browser;
    bool is_online = true;
  };

  bool copies() const { return seed_ % 2 == 0; }

  void add_browser(std::string disk) {
    browsers_.push_back({std::make_unique<Browser>(web_, std::move(disk))});
    for (std::uint32_t slot = 0; slot < slots; ++slot) browsers_.back().browser->open_tab(slot);
    const auto host = static_cast<std::uint32_t>(browsers_.size());
    network_.add_link(0, host);
    if (copies()) set_online(host, false);
  }

  void set_online(std::uint32_t host, bool is_online) {
    // Copies can't protect what they write while their links are open (docs/concepts/guarantees.md).
    if (copies() && is_online) browsers_[host - 1].browser->settle();
    browsers_[host - 1].is_online = is_online;
    if (!is_online) network_.drop(host);
  }

  void act(std::uint32_t host) {
    Browser& browser = *browsers_[host - 1].browser;
    const auto slot = static_cast<std::uint32_t>(rng_.below(slots));
    if (rng_.one_in(2) && !(copies() && is_up(host)))
      browser.write(slot, rng_.one_in(5) ? Ledger::Kind::clearing : Ledger::Kind::addition);
    if (!rng_.one_in(3)) browser.run_tab(slot);
    if (rng_.one_in(30)) browser.close_tab(slot);
    if (rng_.one_in(15)) browser.open_tab(slot);
    if (!rng_.one_in(3)) browser.hear(slot);
    if (rng_.one_in(3)) browser.settle(slot);
    if (rng_.one_in(25)) network_.drop(host), browser.take_over();
    if (!rng_.one_in(3)) browser.save();
    if (rng_.one_in(is_up(host) ? 15 : 25)) set_online(host, !is_up(host));
    if (const auto shop = browser.shop(slot)) web_.found(Ledger::check(*shop));
    network_.pump(host);
  }

  void pass(Micros length) {
    bool has_passed = false;
    schedule_.after(length, [&has_passed] { has_passed = true; });
    while (!has_passed) schedule_.step();
  }

  void heal() {
    dice_.rest();
    for (std::uint32_t host = 1; host <= browsers_.size(); ++host) set_online(host, true);
    network_.heal();
    network_.dial_all();
    const auto agrees = [&](const Host& each) {
      const Keyspace kept = each.browser->keeper().keyspace("shop");
      return each.browser->is_settled() && kept.digests() == hub_->keyspace("shop").digests() &&
             kept.pending() == 0;
    };
    for (const Micros end = schedule_.now() + 20 * second; schedule_.now() < end; pass(20 * millisecond)) {
      for (const Host& each : browsers_) each.browser->settle();
      for (std::uint32_t host = 0; host <= browsers_.size(); ++host) network_.pump(host);
      if (std::all_of(browsers_.begin(), browsers_.end(), agrees)) return;
    }
    web_.found("the browsers and the hub don't agree in time");
  }

  std::uint64_t seed_;
  Rng rng_;
  Schedule schedule_;
  Clock clock_;
  Dice dice_;
  Web web_;
  std::optional<Replica> hub_;
  std::vector<Host> browsers_;
  Network network_;
};

// Tabs close and crash, keepers take over, browsers work offline, and every other run copies a profile.
TEST(SimulatedTabs, LoseNothingThatWasSavedAndCountNothingTwice) {
  std::uint64_t starts_over = 0;
  const std::uint64_t seeds = test_scale() == Scale::small ? 6 : scaled(100);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    TabsRun run(seed);
    ASSERT_EQ(run.run(200), "") << "seed " << seed;
    starts_over += run.starts_over();
  }
  EXPECT_GT(starts_over, 0U) << "no copy was ever noticed";
}

}  // namespace
}  // namespace syncline::sim
