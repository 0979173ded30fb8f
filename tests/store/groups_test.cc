// Members that hold only some keyspaces: what they count for, and how they begin and cease to hold one.
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "store/open/peer_link.h"
#include "sync/names/holding.h"
#include "tests/store/harness.h"
#include "tests/store/linked_replicas.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// A store that keeps its id when a replica opens it again.
class StoreWithId : public MapStore {
 public:
  explicit StoreWithId(std::uint64_t id) : id_(id) {}
  Result<Head> load() override {
    Result<Head> head = MapStore::load();
    head->store_id = id_;
    head->notices_copies = true;
    return head;
  }

 private:
  std::uint64_t id_;
};

// Four hubs that are members. Two hold "a/", and two hold "b/".
class HubGroups : public LinkedReplicas {
 protected:
  enum Hub : std::uint8_t { a1, a2, b1, b2 };

  HubGroups() {
    for (const Hub hub : {a1, a2, b1, b2}) {
      stores_.push_back(std::make_shared<StoreWithId>(hub + 1U));
      hubs_.push_back(&add({.store = stores_.back(), .hold = {hub < b1 ? "a/" : "b/"}}));
      hubs_.back()->declare_hub();
    }
    for (const Replica* each : hubs_) must(at(a1).add_member(each->member_id()));
    link({a1, a2, b1, b2});
  }

  Replica& at(Hub hub) { return *hubs_[hub]; }
  // Links these hubs with each other, and no others.
  void link(const std::vector<Hub>& hubs) {
    for (End* end : std::exchange(links_, {})) cut(*end);
    for (const Hub one : hubs)
      for (const Hub other : hubs)
        if (one < other) links_.push_back(&connect(at(one), at(other)));
    run(6s);
  }
  void restart(Hub hub, std::vector<std::string> prefixes) {
    link({});
    { const Replica closes = std::move(at(hub)); }
    hubs_[hub] = &add({.store = stores_[hub], .hold = std::move(prefixes)});
    hubs_[hub]->declare_hub();
  }
  static Version count(Replica& replica, const std::string& keyspace) {
    return must(replica.keyspace(keyspace).update([](Update& tx) { tx.counter("n").add(1); }));
  }
  static std::int64_t total(Replica& replica, const std::string& keyspace) {
    return must(replica.keyspace(keyspace).counter("n").total());
  }
  bool is_stable(Hub hub, const std::string& keyspace, const Version& version) {
    return at(hub).keyspace(keyspace).wait_stable(version, 0ms).has_value();
  }

 private:
  std::vector<std::shared_ptr<RecordStore>> stores_;
  std::vector<Replica*> hubs_;
  std::vector<End*> links_;
};

TEST_F(HubGroups, AKeyspaceIsStableAndConfirmedByItsOwnGroupAlone) {
  const Version written = count(at(a1), "a/shop");
  link({a1, a2});
  const Keyspace shop = at(a1).keyspace("a/shop");
  EXPECT_TRUE(is_stable(a1, "a/shop", written));
  EXPECT_EQ(shop.stability().members, 2U);
  EXPECT_EQ(must(shop.confirm(written, Quorum::all(), 0ms)).of, 2U);
  EXPECT_EQ(code_of(shop.confirm(written, Quorum::members(3), 0ms)), "invalid_argument");
  EXPECT_TRUE(finish(shop.begin_catch_up(5s)));
}

TEST_F(HubGroups, AMemberOfTheGroupThatIsAwayIsStillAwaited) {
  const Version written = count(at(a1), "a/shop");
  link({a1, b1, b2});
  EXPECT_FALSE(is_stable(a1, "a/shop", written));
  EXPECT_THAT(at(a1).keyspace("a/shop").stability().waiting_for, ElementsAre(at(a2).member_id()));
}

TEST_F(HubGroups, ADeviceConfirmsThroughTheHubOfEachGroup) {
  Replica& device = add();
  const Version in_a = count(device, "a/shop");
  const Version in_b = count(device, "b/shop");
  attach(device, at(a1));
  attach(device, at(b1));
  run(3s);
  EXPECT_EQ(must(finish(device.keyspace("a/shop").begin_confirm(in_a, Quorum::all(), 5s))).held_by, 2U);
  EXPECT_EQ(must(finish(device.keyspace("b/shop").begin_confirm(in_b, Quorum::all(), 5s))).held_by, 2U);
}

TEST_F(HubGroups, AMemberCountsForAKeyspaceThatItHasOutsideItsPrefixes) {
  count(at(b1), "a/shop");
  run(6s);
  const Version written = count(at(a1), "a/shop");
  const Version beside = count(at(a1), "a/shop2");
  link({a1, a2});
  EXPECT_FALSE(is_stable(a1, "a/shop", written));
  EXPECT_TRUE(is_stable(a1, "a/shop2", beside));
}

TEST_F(HubGroups, NothingIsCollectedThatAMemberWithoutThePrefixStillNeeds) {
  const auto rights = [](Update& tx) { return tx.at<RwSet<Value>>("rights"); };
  count(at(a1), "a/shop");
  run(3s);
  restart(a2, {"c/"});
  link({a1, a2, b1, b2});
  link({a1, b1, b2});
  must(at(a1).keyspace("a/shop").update([&](Update& tx) { rights(tx).erase("carl"); }));
  must(at(a2).keyspace("a/shop").update([&](Update& tx) { rights(tx).insert("carl"); }));
  run(20s);
  EXPECT_EQ(must(at(a1).keyspace("a/shop").collect()).leaves, 0U);
  link({a1, a2, b1, b2});
  EXPECT_FALSE(must(at(a1).keyspace("a/shop").at<RwSet<Value>>("rights").contains("carl")));
}

TEST_F(HubGroups, NothingIsStableThatAMemberWithANewPrefixLacks) {
  const Version written = count(at(a1), "a/shop");
  run(6s);
  ASSERT_TRUE(is_stable(a1, "a/shop", written));
  restart(b1, {"a/", "b/"});
  link({b1, b2});
  link({a1, a2, b2});
  EXPECT_FALSE(is_stable(a1, "a/shop", written));
  link({a1, a2, b1, b2});
  EXPECT_TRUE(is_stable(a1, "a/shop", written));
  EXPECT_EQ(total(at(b1), "a/shop"), 1);
}

TEST_F(HubGroups, MembersWithANewPrefixMakeNoMajorityForFreshReadsUntilTheyHaveCaughtUp) {
  restart(a2, {"c/"});
  link({a1, a2, b1, b2});
  const Version written = count(at(a1), "a/shop");
  must(at(a1).keyspace("a/shop").confirm(written, Quorum::majority(), 0ms));
  for (const Hub hub : {b1, b2}) restart(hub, {"a/", "b/"});
  const Keyspace shop = at(b1).keyspace("a/shop");
  link({a2, b1, b2});
  EXPECT_EQ(code_of(finish(shop.begin_catch_up(3s))), "timeout");
  link({a1, a2, b1, b2});
  link({b1, b2});
  EXPECT_TRUE(finish(shop.begin_catch_up(3s)));
  EXPECT_EQ(total(at(b1), "a/shop"), 1);
}

TEST_F(HubGroups, AHubHandsOverOnlyWhatItNoLongerHoldsAndAllHeirsHave) {
  count(at(a1), "a/shop");
  run(3s);
  EXPECT_EQ(code_of(at(a1).hand_over("a/", 0ms)), "invalid_argument");
  for (const Hub hub : {a1, a2}) restart(hub, {"c/"});
  link({a1, a2, b1, b2});
  EXPECT_THAT(at(a1).hand_over("a/", 0ms).error().detail, HasSubstr("no connected hub replicates it"));

  for (const Hub hub : {b1, b2}) restart(hub, {"a/", "b/"});
  link({a1, a2, b1, b2});
  count(at(a1), "a/shop");
  EXPECT_THAT(at(a1).hand_over("a/", 0ms).error().detail, HasSubstr("lacks some of its changes"));
  link({a1, a2, b1});
  EXPECT_THAT(at(a1).hand_over("a/", 0ms).error().detail, HasSubstr(at(b2).member_id()));
  EXPECT_THAT(at(a1).keyspaces(), ElementsAre("a/shop"));

  link({a1, a2, b1, b2});
  for (const Hub hub : {a1, a2}) EXPECT_EQ(must(at(hub).hand_over("a/", 0ms)), 1U);
  run(3s);
  EXPECT_THAT(at(a1).keyspaces(), IsEmpty());
  const Version written = count(at(b1), "a/shop");
  link({b1, b2});
  EXPECT_EQ(total(at(b2), "a/shop"), 3);
  EXPECT_TRUE(is_stable(b1, "a/shop", written));
}

TEST_F(HubGroups, KeyspacesWithoutAConnectedHubAreNamed) {
  Replica& device = add();
  for (const char* name : {"a/shop", "b/shop", "c/shop"}) count(device, name);
  attach(device, at(a1));
  run(3s);
  EXPECT_THAT(device.unheld(), ElementsAre("b/shop", "c/shop"));
  EXPECT_THAT(at(a1).unheld(), ElementsAre("c/shop"));
}

TEST_F(HubGroups, WhatADeviceAnnouncesCountsForNothing) {
  count(at(a1), "c/shop");
  Replica& device = add({.hold = {"c/"}});
  End& at_hub = *connect(device, at(a1)).other;  // It doesn't say that it is a device.
  with_session(*at_hub.link, &Session::limit_peer, AccessRules({{"c/*", Access::carry}}, ActorPrefix()));
  run(6s);
  ASSERT_EQ(total(device, "c/shop"), 1);
  EXPECT_EQ(with_session(*at_hub.link, &Session::peer_prefixes), std::nullopt);
  EXPECT_THAT(at(a1).unheld(), ElementsAre("c/shop"));
  EXPECT_EQ(code_of(at(a1).hand_over("c/", 0ms)), "timeout");
}

TEST_F(HubGroups, ADeviceLearnsOnlyPrefixesUnderWhichItMayRead) {
  Replica& hub = add({.hold = {"acme/", "open/", "open2/secret/", "rival/"}});
  End& end = attach(add(), hub);
  with_session(*end.other->link, &Session::limit_peer,
               AccessRules({{"acme/shop", Access::read}, {"open*", Access::write}, {"open2/*", Access::none}},
                           ActorPrefix()));
  run(1s);
  EXPECT_EQ(with_session(*end.link, &Session::peer_prefixes), HeldPrefixes({"acme/", "open/"}));
}

TEST_F(HubGroups, AHubWithTooManyPrefixesAnnouncesNone) {
  std::vector<std::string> prefixes;
  for (std::size_t i = 0; i <= held_prefixes_max; ++i) prefixes.push_back(std::to_string(i) + "/");
  End& end = attach(add(), add({.hold = prefixes}));
  run(1s);
  EXPECT_TRUE(end.link->in_sync());
  EXPECT_EQ(with_session(*end.link, &Session::peer_prefixes), std::nullopt);
}

TEST(MemberShares, CoverAnyNumberOfOtherKeyspacesInBoundedSpace) {
  HeldKeyspaces holding({"a/"}, 100'000);
  for (int i = 0; i < 10'000; ++i) holding.note_opened("moved/" + std::to_string(i));
  const MemberShare share = MemberShare::from_bytes(holding.share().to_bytes());
  EXPECT_LT(share.to_bytes().size(), 3'000U);
  for (int i = 0; i < 10'000; ++i) ASSERT_TRUE(share.covers("moved/" + std::to_string(i)));
  EXPECT_FALSE(share.covers("b/shop"));
  EXPECT_THAT(share.to_bytes(), Not(HasSubstr("moved")));
}

TEST(MemberShares, KeepTheirBytes) {
  using enum MemberShare::Kind;
  const MemberShare share({{prefix, "a/"}, {name, "shop"}, {stem, "b/1"}});
  const std::string golden = "010002007a8bad80fce4708f01040061eacaede23f6eb50203009f8f11bfcd5dfb4b";
  EXPECT_EQ(absl::BytesToHexString(share.to_bytes()), golden);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"  // Older Abseils lack the successor.
  const std::string bytes = absl::HexStringToBytes(golden);
#pragma GCC diagnostic pop
  EXPECT_EQ(MemberShare::from_bytes(bytes), share);
  EXPECT_TRUE(MemberShare::from_bytes(bytes.substr(0, bytes.size() - 1)).is_everything());
  EXPECT_TRUE(MemberShare::from_bytes('\2' + bytes.substr(1)).is_everything());
}

}  // namespace
}  // namespace syncline
