// A hub has lost changes that its devices had seen, and takes them back (docs/operate/operations.md).
#include <gtest/gtest.h>

#include <array>
#include <cstdio>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/rng.h"
#include "sync/tuning.h"
#include "tests/support/scale.h"
#include "tests/sync/border.h"
#include "tests/sync/planted_defect.h"
#include "tests/sync/search_worlds.h"

namespace syncline::adoption_search {
namespace {

using std::chrono::seconds;

// Returns for each adoption that has ended whether it took a pass.
std::vector<bool> adoptions(Session& session) {
  std::vector<bool> ended;
  while (const auto event = session.poll_event())
    if (const auto* const adopted = std::get_if<PeerAdopted>(&*event)) ended.push_back(adopted->took_pass);
  return ended;
}

// The phone has seen a change of a hub that is gone, and has built on it. `hub` has neither change.
class Adoption : public ::testing::Test {
 protected:
  Adoption() {
    EXPECT_TRUE(device.engine->write_as(phone, clock.now));
    learn_elsewhere("menu");
    device.put(clock, {leaf("order")});
  }
  void learn_elsewhere(const std::string& element) {
    gone.put(clock, {leaf(element)});
    Border(clock, gone, device, may(Access::write)).run(seconds(2));
  }

  TestClock clock;
  Peer gone{1}, hub{2}, device{3};
};

TEST_F(Adoption, BringsWhatTheDeviceHadAndLetsItGoOn_R_AE_5) {
  Border link(clock, hub, device, may(Access::write));
  link.run(seconds(5));
  ASSERT_EQ(hub.content().size(), 0U) << "without it, the order waits for ever";
  ASSERT_TRUE(contains(device.notices(), Notice::Kind::change_refused));

  link.session(0).adopt("shop", clock.now);
  link.run(seconds(1));
  EXPECT_EQ(hub.content().size(), 2U);
  EXPECT_EQ(adoptions(link.session(0)), std::vector{true});
  device.put(clock, {leaf("next order")});
  link.settle();
  expect_equal(hub, device);
}

TEST_F(Adoption, TakesOnlyOnePass_R_SEC_3) {
  Border link(clock, hub, device, may(Access::write));
  link.settle();
  link.session(0).adopt("shop", clock.now);
  link.run(seconds(1));
  ASSERT_EQ(hub.content().size(), 2U);
  learn_elsewhere("forged");
  link.run(seconds(5));
  EXPECT_FALSE(hub.content().contains(leaf("forged")));
}

TEST_F(Adoption, EndsAtOnceIfTheDeviceHasNothingNew_R_SEC_3) {
  Link(clock, gone, hub).run(seconds(2));
  Border link(clock, hub, device, may(Access::write));
  link.run(seconds(3));
  link.session(0).adopt("shop", clock.now);
  EXPECT_EQ(adoptions(link.session(0)), std::vector{false});
  learn_elsewhere("forged");
  link.run(seconds(5));
  EXPECT_FALSE(hub.content().contains(leaf("forged")));
}

TEST_F(Adoption, TakesNothingFromADeviceThatMayOnlyRead_R_SEC_3) {
  Border link(clock, hub, device, may(Access::read));
  link.settle();
  link.session(0).adopt("shop", clock.now);
  link.run(seconds(5));
  EXPECT_EQ(hub.content().size(), 0U);
}

TEST_F(Adoption, WaitsForWhatTheApplicationSaysAboutAccess_R_SEC_3) {
  for (const Access access : {Access::read, Access::write}) {
    Border link(clock, hub, device, AccessRules::answered(phone));
    link.settle();
    link.session(0).adopt("shop", clock.now);
    link.session(0).set_access("shop", access, clock.now);
    link.run(seconds(5));
    EXPECT_EQ(hub.content().size(), access == Access::write ? 2U : 0U);
  }
}

// ---- all short histories of one hub H and two devices X and Y, with real engines ----

enum class Act : std::uint8_t { add, remove, meet, cut, back_up, restore, part };
using Step = std::pair<Act, std::size_t>;  // With the store that acts: 0 is the hub.

std::string describe(const std::vector<Step>& path) {
  static constexpr const char* acts[] = {" adds; ",
                                         " removes; ",
                                         " meets H; ",
                                         " cuts its log; ",
                                         " is backed up; ",
                                         " is restored; ",
                                         " loses H during a pass; "};
  std::string text;
  for (const auto& [act, who] : path) text += "HXY"[who] + std::string(acts[static_cast<std::size_t>(act)]);
  return text;
}

enum class Defect : std::uint8_t {
  none,
  adopts_one_device,  // H takes nothing back from Y.
  adopts_unasked,     // H takes any pass of X, also with changes of others.
};

struct Scene {
  bool needs_own_pass = false;  // H lacks changes of X that have left the log of X.
  Defect defect = Defect::none;
};

class World {
 public:
  explicit World(const Scene& scene) : scene_(scene) {
    for (const std::size_t device : {1U, 2U})
      EXPECT_TRUE(peers_[device].engine->write_as(name(device), clock_.now));
    // The devices have seen a change that the first backup lacks.
    take({Act::back_up, 0});
    for (const Step& step : {Step{Act::add, 0}, {Act::meet, 1}, {Act::meet, 2}}) take(step);
    if (!scene.needs_own_pass) return;
    take({Act::back_up, 0});
    for (const Act act : {Act::add, Act::add, Act::remove, Act::meet, Act::cut}) take({act, 1});
    take({Act::restore, 0});
  }

  void take(const Step& step) {
    const auto [act, who] = step;
    Peer& peer = peers_[who];
    if (act == Act::add) peer.put(clock_, {leaf(std::to_string(added_++))});
    if (act == Act::remove) peer.remove(clock_, {peer.content().begin()->first});
    if (act == Act::meet) meet(who, false);
    if (act == Act::part) part(who);
    if (act == Act::cut) peer.engine->cut_log(*peer.shop, 0, true);
    peer.persist();
    if (act == Act::back_up) backup_ = *peer.disk;
    if (act == Act::restore) {
      *peer.disk = backup_;
      peer.restart();
    }
    if (act == Act::meet || act == Act::part)
      histories_[0] = histories_[who] = sim::mix(histories_[0] + who, histories_[who]);
    histories_[who] =
        sim::mix(histories_[who], static_cast<std::uint64_t>(act) + 8 * added_ * (act == Act::add));
  }

  std::vector<Step> next_steps() const {
    std::vector<Step> steps = {
        {Act::back_up, 0}, {Act::restore, 0}, {Act::meet, 1}, {Act::meet, 2}, {Act::cut, 1}};
    if (scene_.needs_own_pass) steps.emplace_back(Act::part, 1);
    for (std::size_t who = 0; who < peers_.size(); ++who) {
      steps.emplace_back(Act::add, who);
      if (!peers_[who].content().empty()) steps.emplace_back(Act::remove, who);
    }
    return steps;
  }
  std::pair<std::uint64_t, std::uint64_t> hash() const {
    return {sim::mix(histories_[0], histories_[1]), histories_[2]};
  }

  // Lets X meet H without adoption. H must take all if only changes of X are new, and never another's change.
  // Returns whether H took a pass.
  bool expect_only_own_work_taken() {
    const Version before = peers_[0].version();
    const auto has_only_own = [&](const Version& version) {
      return std::all_of(version.entries().begin(), version.entries().end(), [&](const auto& entry) {
        return name(1).begins(entry.first) || before.contains({entry.first, entry.second});
      });
    };
    const bool must_arrive = has_only_own(peers_[1].version());
    const Content merged = merge_of(std::span(peers_).first(2));
    const std::uint64_t passes = peers_[0].engine->metrics().passes_merged;
    // If X can't continue an earlier pass, H waits a tick before it asks for a new one.
    meet(1, scene_.defect == Defect::adopts_unasked, seconds(3));
    EXPECT_TRUE(has_only_own(peers_[0].version()));
    EXPECT_TRUE(!must_arrive || peers_[0].content() == merged);
    return peers_[0].engine->metrics().passes_merged > passes;
  }

  // Adopts both devices. Then all stores must hold the merge of what they had before.
  void expect_nothing_lost() {
    const Content expected = merge_of(peers_);
    meet(1, true), meet(2, scene_.defect != Defect::adopts_one_device), meet(1, false);
    EXPECT_EQ(peers_[0].content(), expected);
    for (const std::size_t device : {1U, 2U}) expect_equal(peers_[0], peers_[device]);
  }

 private:
  static ActorPrefix name(std::size_t device) { return {{static_cast<std::uint8_t>(device)}}; }
  static Content merge_of(std::span<const Peer> peers) {
    Content merged;
    for (const Peer& peer : peers) merged.merge(peer.content());
    std::erase_if(merged, [&](const auto& live) {
      return std::any_of(peers.begin(), peers.end(), [&](const Peer& peer) {
        return peer.version().contains(live.second.front().dot) && peer.live(live.first).empty();
      });
    });
    return merged;
  }
  // Like meet(), but only the first chunk of the device arrives.
  void part(std::size_t device) {
    Border link(clock_, peers_[0], peers_[device], may(Access::write, name(device)),
                {.chunk_bytes = 1, .relay = false});
    bool has_broken = false;
    link.operate_on(1, [&](Message& message) {
      return !std::exchange(has_broken, has_broken || std::holds_alternative<Chunk>(message));
    });
    link.run(std::chrono::milliseconds(1'500));
  }
  void meet(std::size_t device, bool adopts,
            std::chrono::milliseconds time = std::chrono::milliseconds(1'500)) {
    Border link(clock_, peers_[0], peers_[device], may(Access::write, name(device)),
                {.actors_named = 1, .relay = false});
    link.settle(2);
    if (adopts) link.session(0).adopt("shop", clock_.now);
    link.run(time);
  }

  Scene scene_;
  TestClock clock_;
  std::array<Peer, 3> peers_{
      Peer(1, {}, true), Peer(2, {.tuning = engine_tuning({.has_one_hub = scene_.needs_own_pass})}), Peer(3)};
  sim::Disk backup_;
  std::array<std::uint64_t, 3> histories_{};
  std::uint64_t added_ = 0;
};

TEST(AdoptionSearch, AHubThatWasRestoredGetsBackAllThatItsDevicesHave_R_AE_5) {
  const unsigned steps = depth(3, 3, 5);
  const std::size_t states =
      search_worlds<World, Step>(Scene{}, steps, [](World& world, const std::vector<Step>& path) {
        SCOPED_TRACE(describe(path));
        world.expect_nothing_lost();
        return !::testing::Test::HasFailure();
      });
  std::printf("a restored hub: depth %u, %zu states of real engines\n", steps, states);
  EXPECT_GT(states, 50U);
  expect_defect_found<World, Step>(Scene{.defect = Defect::adopts_one_device}, steps,
                                   &World::expect_nothing_lost, describe);
}

TEST(OwnPassSearch, APassBeginsAgainIfTheDeviceHasCutItsLogMeanwhile) {
  World world({.needs_own_pass = true});
  for (const Step& step : {Step{Act::add, 0}, {Act::part, 1}, {Act::cut, 1}, {Act::add, 1}}) world.take(step);
  EXPECT_TRUE(world.expect_only_own_work_taken());
}

TEST(OwnPassSearch, AHubTakesAllOwnWorkOfAWriterAndNoOtherChange_R_SEC_3) {
  const unsigned steps = depth(3, 4, 5);
  std::size_t passes = 0;
  const std::size_t states = search_worlds<World, Step>(Scene{.needs_own_pass = true}, steps,
                                                        [&](World& world, const std::vector<Step>& path) {
                                                          SCOPED_TRACE(describe(path));
                                                          if (world.expect_only_own_work_taken()) ++passes;
                                                          world.expect_nothing_lost();
                                                          return !::testing::Test::HasFailure();
                                                        });
  std::printf("own passes: depth %u, %zu states of real engines, %zu with a pass\n", steps, states, passes);
  EXPECT_GT(passes, 50U);
  expect_defect_found<World, Step>(Scene{.needs_own_pass = true, .defect = Defect::adopts_unasked}, steps,
                                   &World::expect_only_own_work_taken, describe);
}

}  // namespace
}  // namespace syncline::adoption_search
