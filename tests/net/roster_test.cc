// Which nodes a node lists. No test here opens a socket.
#include "net/peers/roster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using Kind = NodeEvent::Kind;
using Part = Roster::Part;

constexpr milliseconds grace = seconds(5);

// Nodes with different stores.
NodeId node(std::uint8_t number) { return {number}; }
const NodeId self = node(1);

NodeList present(const NodeId& node, const NodeId& hub, const std::string& name = {}) {
  return {.present = {{.node = node, .hub = hub, .name = name}}};
}

// Returns the first byte of each node and of its hub, such as "7@2".
std::vector<std::string> shown(const Roster& roster) {
  const auto number = [](const std::string& store) {
    return std::to_string(std::stoi(store.substr(0, 2), nullptr, 16));
  };
  std::vector<std::string> all;
  for (const NodeInfo& one : roster.nodes())
    all.push_back(one.is_hub() ? number(one.store) : number(one.store) + "@" + number(one.hub));
  return all;
}

class RosterTest : public ::testing::Test {
 protected:
  RosterTest() {
    roster_.hear(self, present(self, self), now_);
    roster_.hear(node(2), present(node(2), node(2)), now_);
    roster_.hear(node(3), present(node(3), node(3)), now_);
    roster_.take_events();
  }
  std::vector<Kind> events() {
    std::vector<Kind> kinds;
    for (const NodeEvent& event : roster_.take_events()) kinds.push_back(event.kind);
    return kinds;
  }

  milliseconds now_ = seconds(100);
  Roster roster_{self, grace};
};

TEST_F(RosterTest, ListsHubsAndWhereDevicesAre) {
  roster_.hear(self, present(node(7), self), now_);
  roster_.hear(node(2), present(node(8), node(2)), now_);
  EXPECT_THAT(shown(roster_), ElementsAre("1", "2", "3", "7@1", "8@2"));
  EXPECT_THAT(events(), ElementsAre(Kind::appeared, Kind::appeared));
  roster_.hear(node(2), {.gone = {node(8)}}, now_);
  EXPECT_THAT(shown(roster_), ElementsAre("1", "2", "3", "7@1"));
  EXPECT_THAT(events(), ElementsAre(Kind::left));
}

TEST_F(RosterTest, OnlyTheHubThatListsADeviceCanRemoveIt) {
  roster_.hear(node(2), present(node(7), node(2)), now_);
  roster_.hear(node(3), {.gone = {node(7)}}, now_);
  EXPECT_THAT(shown(roster_), ElementsAre("1", "2", "3", "7@2"));
}

TEST_F(RosterTest, TwoStoresWithOneNameAreTwoNodes) {
  roster_.hear(node(2), present(node(7), node(2), "phone"), now_);
  roster_.hear(node(3), present(node(8), node(3), "phone"), now_);
  EXPECT_THAT(shown(roster_), ElementsAre("1", "2", "3", "7@2", "8@3"));
  roster_.hear(node(3), {.gone = {node(8)}}, now_);
  EXPECT_THAT(shown(roster_), ElementsAre("1", "2", "3", "7@2"));
}

TEST_F(RosterTest, TwoCopiesOfOneStoreAreTwoNodes) {
  NodeId copy = node(7);
  copy.back() = 1;
  roster_.hear(node(2), present(node(7), node(2)), now_);
  roster_.hear(node(3), present(copy, node(3)), now_);
  EXPECT_THAT(shown(roster_), ElementsAre("1", "2", "3", "7@2", "7@3"));
}

TEST_F(RosterTest, ADeviceMovesToTheHubThatListedItLast) {
  roster_.hear(node(2), present(node(7), node(2)), now_);
  now_ += milliseconds(1);
  roster_.hear(node(3), present(node(7), node(3)), now_);
  EXPECT_THAT(shown(roster_), ElementsAre("1", "2", "3", "7@3"));
  roster_.hear(node(2), {.gone = {node(7)}}, now_);
  EXPECT_THAT(events(), ElementsAre(Kind::appeared, Kind::moved));
}

TEST_F(RosterTest, TheNewsOfAMoveMayArriveInAnyOrder) {
  now_ += seconds(10);
  roster_.hear(node(3), present(node(7), node(3)),
               now_);  // It has moved there from hub 2, where it was before.
  NodeList late = present(node(7), node(2));
  late.present.front().age_ms = 9'000;
  roster_.hear(node(2), late, now_);
  EXPECT_THAT(shown(roster_), ElementsAre("1", "2", "3", "7@3"));
}

NodeList tagged(NodeList presence, std::uint64_t revision, const std::string& zone) {
  presence.present.front().tags = {revision, {{"zone", zone}}};
  return presence;
}

TEST_F(RosterTest, AHubThatLagsBringsNoOldTagsBack) {
  roster_.hear(node(2), tagged(present(node(7), node(2)), 2, "new"), now_);
  now_ += milliseconds(1);
  roster_.hear(node(3), tagged(present(node(7), node(3)), 1, "old"), now_);
  roster_.hear(node(2), present(node(7), node(2)), now_ - seconds(1));
  EXPECT_THAT(events(), ElementsAre(Kind::appeared, Kind::moved));
  EXPECT_EQ(roster_.nodes().back().tags, (NodeTags{{"zone", "new"}}));
}

TEST_F(RosterTest, ADeviceWithTheIdOfAHubChangesNothingOfThatHub) {
  roster_.hear_tags(node(3), tagged(present(node(3), node(3)), 1, "true").present.front());
  EXPECT_THAT(events(), ElementsAre(Kind::tags_changed));
  roster_.hear(self, tagged(present(node(3), self, "till"), 9, "forged"), now_ + seconds(1));
  EXPECT_THAT(events(), IsEmpty());
  EXPECT_EQ(roster_.nodes().back().name, "");
  EXPECT_EQ(roster_.nodes().back().tags, (NodeTags{{"zone", "true"}}));
}

TEST_F(RosterTest, TagsShowOnlyWithTheNameThatAnnouncedThem) {
  roster_.hear(node(2), tagged(present(node(7), node(2), "till"), 9, "forged"), now_);
  roster_.hear(self, tagged(present(node(7), self, "api"), 1, "true"), now_ + seconds(1));
  roster_.hear_tags(self, tagged(present(node(7), self, "till"), 9, "forged").present.front());
  EXPECT_EQ(roster_.nodes().back().name, "api");
  EXPECT_EQ(roster_.nodes().back().tags, (NodeTags{{"zone", "true"}}));
}

TEST_F(RosterTest, TheDevicesOfADeadHubMoveOrLeave) {
  roster_.hear(node(2), present(node(7), node(2)), now_);
  roster_.hear(node(2), present(node(8), node(2)), now_);
  events();
  roster_.doubt(node(2), now_);
  roster_.expire(now_ + grace - milliseconds(1));
  EXPECT_THAT(shown(roster_), ElementsAre("1", "2", "3", "7@2", "8@2")) << "The hub may come back.";
  roster_.hear(node(3), present(node(7), node(3)), now_);
  EXPECT_THAT(events(), ElementsAre(Kind::moved));
  roster_.expire(now_ + grace);
  EXPECT_THAT(shown(roster_), ElementsAre("1", "3", "7@3"));
  EXPECT_THAT(events(), ElementsAre(Kind::left, Kind::left));
}

TEST_F(RosterTest, ALinkThatIsMadeAgainIsNoEvent) {
  roster_.hear(node(2), present(node(7), node(2)), now_);
  roster_.hear(self, present(node(8), self), now_);
  events();
  roster_.doubt(node(2), now_);
  roster_.doubt_device(node(8), now_);
  now_ += grace / 2;
  roster_.hear(node(2), present(node(2), node(2)), now_);
  roster_.hear(node(2), present(node(7), node(2)), now_);
  roster_.hear(self, present(node(8), self), now_);
  roster_.expire(now_ + grace);
  EXPECT_THAT(events(), IsEmpty());
  EXPECT_THAT(shown(roster_), ElementsAre("1", "2", "3", "7@2", "8@1"));
}

TEST_F(RosterTest, HubsGetOurDevicesAndDevicesGetAllNodes) {
  roster_.hear(self, present(node(7), self), now_);
  roster_.hear(node(2), present(node(8), node(2)), now_);
  std::optional<std::uint64_t> told;
  const auto to_hub = roster_.news(Part::own_devices, told, now_);
  ASSERT_THAT(to_hub, SizeIs(1));
  ASSERT_THAT(to_hub[0].present, SizeIs(1));
  EXPECT_EQ(to_hub[0].present[0].node, node(7));
  EXPECT_THAT(roster_.news(Part::own_devices, told, now_), IsEmpty()) << "Nothing has changed.";
  told.reset();
  const auto to_device = roster_.news(Part::all, told, now_);
  ASSERT_THAT(to_device, SizeIs(1));
  EXPECT_THAT(to_device[0].present, SizeIs(5));
}

TEST_F(RosterTest, APeerThatMissedTooMuchGetsTheWholeList_R_RES_1) {
  roster_.hear(self, present(node(7), self), now_);
  std::optional<std::uint64_t> told;
  roster_.news(Part::own_devices, told, now_);
  for (std::size_t i = 0; i < Roster::changes_max; ++i)
    roster_.hear(self, i % 2 == 0 ? NodeList{.gone = {node(7)}} : present(node(7), self), now_);
  const auto old = told;
  EXPECT_FALSE(roster_.news(Part::own_devices, told, now_).front().restarts);
  told = old;
  roster_.hear(self, present(node(8), self), now_);
  const auto whole = roster_.news(Part::own_devices, told, now_);
  ASSERT_THAT(whole, SizeIs(1));
  EXPECT_TRUE(whole.front().restarts);
  EXPECT_THAT(whole.front().present, SizeIs(2));
}

TEST_F(RosterTest, ListsOnlySoManyNodesOfOtherHubs_R_RES_1) {
  NodeList many{.present = std::vector<NodeList::Entry>(Roster::nodes_max)};
  for (std::size_t i = 0; i < many.present.size(); ++i)
    many.present[i].node = {9, static_cast<std::uint8_t>(i), static_cast<std::uint8_t>(i >> 8)};
  roster_.hear(node(2), many, now_);
  EXPECT_EQ(roster_.metrics().nodes, Roster::nodes_max);
  EXPECT_EQ(roster_.metrics().ignored, 3U);
  roster_.hear(self, present(node(7), self), now_);
  EXPECT_EQ(roster_.metrics().nodes, Roster::nodes_max + 1) << "Our own devices are always listed.";
}

// Three hubs whose links break and heal, and devices that come, go and move.
class Town {
 public:
  explicit Town(std::uint64_t seed) : random_(seed) {
    for (std::size_t hub = 0; hub < hubs; ++hub) rosters_[hub].hear(id(hub), present(id(hub), id(hub)), now_);
  }

  void step() {
    now_ += milliseconds(1 + random_.below(3'000));
    const std::size_t a = random_.below(hubs);
    const std::size_t b = (a + 1 + random_.below(hubs - 1)) % hubs;
    switch (random_.below(5)) {
      case 0:
        return attach(random_.below(devices), a);
      case 1:
        return detach(random_.below(devices));
      case 2:
        return is_linked(a, b) ? cut(a, b) : link(a, b);
      default:
        return tick();
    }
  }
  // Heals all links, and gives all lists time to arrive.
  void settle() {
    for (std::size_t a = 0; a < hubs; ++a)
      for (std::size_t b = 0; b < a; ++b)
        if (!is_linked(a, b)) link(a, b);
    for (int i = 0; i < 3; ++i) {
      tick();
      now_ += grace;
    }
  }
  std::vector<std::string> expected() const {
    std::vector<std::string> all = {"1", "2", "3"};
    for (const auto& [device, hub] : attached_)
      all.push_back(std::to_string(10 + device) + "@" + std::to_string(1 + hub));
    return all;
  }
  const auto& rosters() const { return rosters_; }

 private:
  static constexpr std::size_t hubs = 3;
  static constexpr std::size_t devices = 6;
  using Told = std::optional<std::uint64_t>;

  static NodeId id(std::size_t hub) { return node(static_cast<std::uint8_t>(1 + hub)); }
  static NodeId device_id(std::size_t device) { return node(static_cast<std::uint8_t>(10 + device)); }

  void attach(std::size_t device, std::size_t hub) {
    detach(device);
    rosters_[hub].hear(id(hub), present(device_id(device), id(hub)), now_);
    attached_[device] = hub;
  }
  void detach(std::size_t device) {
    const auto at = attached_.find(device);
    if (at == attached_.end()) return;
    rosters_[at->second].doubt_device(device_id(device), now_);
    attached_.erase(at);
  }
  bool is_linked(std::size_t a, std::size_t b) const { return told_.contains({a, b}); }
  void cut(std::size_t a, std::size_t b) {
    for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)}) {
      told_.erase({from, to});
      rosters_[to].doubt(id(from), now_);
    }
  }
  void link(std::size_t a, std::size_t b) {
    for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)}) {
      rosters_[to].doubt(id(from), now_);
      rosters_[to].hear(id(from), present(id(from), id(from)), now_);
      tell(from, to, told_[{from, to}]);
    }
  }
  void tell(std::size_t from, std::size_t to, Told& told) {
    for (const NodeList& news : rosters_[from].news(Part::own_devices, told, now_))
      rosters_[to].hear(id(from), news, now_);
  }
  void tick() {
    for (Roster& roster : rosters_) roster.expire(now_);
    for (auto& [pair, told] : told_) tell(pair.first, pair.second, told);
  }

  Random random_;
  milliseconds now_ = seconds(100);
  std::array<Roster, hubs> rosters_{Roster(id(0), grace), Roster(id(1), grace), Roster(id(2), grace)};
  std::map<std::pair<std::size_t, std::size_t>, Told> told_;  // The links, in each direction.
  std::map<std::size_t, std::size_t> attached_;               // Hubs by device.
};

TEST(Rosters, AgreeOnceAllLinksAreHealed) {
  for (std::uint64_t seed = 0; seed < scaled(1'000); ++seed) {
    Town town(seed);
    for (int i = 0; i < 60; ++i) town.step();
    town.settle();
    for (const Roster& roster : town.rosters()) ASSERT_EQ(shown(roster), town.expected()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace syncline
