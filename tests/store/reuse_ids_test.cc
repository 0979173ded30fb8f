// Writers that hand their ids on; sync/replica/writer-ids.md has the rules. tests/net/lives/ has whole
// deployments.
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"
#include "sync/link/id_message.h"
#include "tests/store/linked_replicas.h"

namespace syncline {
namespace {

using testing::HasSubstr;

class ReuseIds : public LinkedReplicas {
 protected:
  static constexpr ActorPrefix gateway{{1, 2, 3}}, mailer{{7, 7, 7}};

  // A replica with the keyspace "shop", and its link to `hub`.
  struct Instance {
    Replica& replica;
    Keyspace shop;
    End* link = nullptr;
  };

  // Notes whether the last record of "shop" names a writer.
  struct WriterStore : MapStore {
    Result<void> commit(const Record& record) override {
      Result<void> done = MapStore::commit(record);
      for (const KeyspaceRecord& part : record.keyspaces)
        if (done && part.name == "shop") names_writer = part.self.has_value();
      return done;
    }
    bool names_writer = false;
  };

  Replica& add_hub(ReplicaOptions options = {}, bool reuses = true) {
    if (!options.store) options.store = std::make_shared<MapStore>();
    Replica& added = add(std::move(options));
    added.declare_hub();
    if (reuses) HealthAdmin(added).begin_reusing_ids();
    added.keyspace("shop");
    return added;
  }
  Instance prepare(std::optional<ActorPrefix> name = {}, ReplicaOptions options = {}, bool reuses = true) {
    Replica& added = add(std::move(options));
    must(HealthAdmin(added).declare_ephemeral());
    if (name) must(added.write_as(*name));
    if (reuses) HealthAdmin(added).begin_reusing_ids();
    return {added, added.keyspace("shop")};
  }
  // With a name, the hub lets the instance only write.
  void link(Instance& instance, std::optional<ActorPrefix> name = {}, Access access = Access::write) {
    instance.link = &attach(instance.replica, *hub);
    if (!name) return;
    with_session(*instance.link->other->link, &Session::limit_peer, AccessRules({{"*", access}}, *name));
    instance.link->other->link->name_peer(name == gateway ? "gateway" : "mailer");
  }
  Instance start(std::optional<ActorPrefix> name = {}, ReplicaOptions options = {}, bool reuses = true) {
    Instance instance = prepare(name, std::move(options), reuses);
    link(instance, name);
    run(1s);
    return instance;
  }
  static void visit(Keyspace keyspace, std::int64_t times = 1) {
    must(keyspace.update([times](Update& tx) { tx.counter("visits").add(times); }));
  }
  static void erase_visits(Keyspace keyspace) {
    must(keyspace.update([](Update& tx) { tx.erase("visits"); }));
  }
  ActorId count(Instance& instance) {
    visit(instance.shop);
    run(500ms);
    return instance.shop.actor().value();
  }
  void stop(Instance& instance) {
    HealthAdmin(instance.replica).hand_on_ids();
    carry();
    cut(*instance.link);
  }
  // Returns the id under which a new instance has counted.
  ActorId live(std::optional<ActorPrefix> name = {}, bool reuses = true) {
    Instance instance = start(name, {}, reuses);
    const ActorId id = count(instance);
    stop(instance);
    return id;
  }
  // Lets the peer of this end give an id unasked.
  static void give(End& to, const SpareId& id) {
    const std::string body = IdMessage{.kind = IdMessage::Kind::give, .ids = {id}}.body();
    must(to.link->receive(Encoder().encode_feature({FeatureMessage::spare_ids, body}).front()));
  }
  // Lets time pass in which the hub has no link. A node's timer does that.
  void idle(std::chrono::seconds time) {
    for (; time > 0s; --time, pass(1s)) HealthAdmin(*hub).tend();
  }

  Keyspace shop() const { return hub->keyspace("shop"); }
  std::int64_t visits() const { return must(shop().counter("visits").total()); }
  static std::size_t leaves_of(const Keyspace& keyspace) {
    std::size_t count = 0;
    must(keyspace.read([&](Reader& reader) {
      reader.scan(
          {}, [&](std::string_view /*leaf*/, std::span<const LiveDotView> /*live*/) { return ++count > 0; });
    }));
    return count;
  }
  static std::optional<Finding> find(Replica& replica, Finding::Code code) {
    for (const Finding& each : replica.findings())
      if (each.code == code) return each;
    return std::nullopt;
  }

  Replica* hub = &add_hub();
};

TEST_F(ReuseIds, ManyLivesLeaveOneShare) {
  const ActorId first = live();
  for (int life = 2; life <= 5; ++life) EXPECT_EQ(live(), first);
  EXPECT_EQ(visits(), 5);
  EXPECT_EQ(leaves_of(shop()), 1U);
  EXPECT_FALSE(find(*hub, Finding::Code::past_fault));
}

TEST_F(ReuseIds, AnHeirHasOnlyItsOwnChangesToDeliver) {
  const ActorId id = live();
  Instance heir = start();
  visit(heir.shop);
  EXPECT_EQ(heir.shop.actor(), id);
  EXPECT_EQ(heir.shop.pending(), 1U);
}

// ---- giving ----

TEST_F(ReuseIds, AnIdWithUnacknowledgedChangesStays) {
  Instance instance = start();
  visit(instance.shop);
  const std::optional<ActorId> id = instance.shop.actor();
  HealthAdmin(instance.replica).hand_on_ids();
  EXPECT_EQ(instance.shop.pending(), 1U);
  EXPECT_EQ(instance.shop.actor(), id);
}

TEST_F(ReuseIds, AReplicaThatOutlivesItsNodeWritesUnderANewId) {
  Instance old = start();
  const ActorId id = count(old);
  stop(old);
  visit(old.shop);
  EXPECT_NE(old.shop.actor(), id);
  EXPECT_EQ(live(), id);
  link(old);
  run(2s);
  EXPECT_EQ(visits(), 3);
}

TEST_F(ReuseIds, TheStoreForgetsAnIdBeforeItIsGiven) {
  const auto store = std::make_shared<WriterStore>();
  Instance instance = start({}, {.store = store});
  const ActorId id = count(instance);
  ASSERT_TRUE(store->names_writer);
  HealthAdmin(instance.replica).hand_on_ids();
  EXPECT_FALSE(store->names_writer);
  stop(instance);
  EXPECT_EQ(live(), id);
}

TEST_F(ReuseIds, AnIdThatTheStoreCannotForgetIsNotGiven) {
  const auto store = std::make_shared<WriterStore>();
  Instance instance = start({}, {.store = store});
  const ActorId id = count(instance);
  store->fail_next(1);
  stop(instance);
  EXPECT_NE(live(), id);
}

TEST_F(ReuseIds, ALastingReplicaKeepsItsIdAndTakesNone) {
  const ActorId spare = live();
  visit(shop());
  const std::optional<ActorId> own = shop().actor();
  EXPECT_NE(own, spare);
  Replica& stopping = *std::exchange(hub, &add_hub());
  End& between = connect(stopping, *hub);
  run(2s);
  HealthAdmin(stopping).hand_on_ids();
  carry();
  cut(between);
  EXPECT_EQ(stopping.keyspace("shop").actor(), own);
  EXPECT_EQ(live(), spare);
}

TEST_F(ReuseIds, AnIdGoesToOneHubOnly) {
  Replica* const first = hub;
  Replica* const second = &add_hub();
  Instance instance = start();
  End& to_second = attach(instance.replica, *second);
  const ActorId id = count(instance);
  run(2s);
  stop(instance);
  cut(to_second);
  std::vector<ActorId> ids;
  for (Replica* const each : {first, second}) {
    hub = each;
    ids.push_back(live());
  }
  EXPECT_EQ(std::ranges::count(ids, id), 1);
}

TEST_F(ReuseIds, IdsThatMayHoldRightsAreKeptBack) {
  const std::vector<std::function<void(Keyspace&)>> uses = {
      [](Keyspace& own) { must(own.update([](Update& tx) { tx.at<BoundedCounter>("stock").add(5); })); },
      [](Keyspace& own) { must(own.at<BoundedCounter>("stock").request(1)); },
      [](Keyspace& own) { must(own.reserve_actor()); }};
  for (const auto& use : uses) {
    Instance instance = start();
    const ActorId id = count(instance);
    use(instance.shop);
    run(500ms);
    ASSERT_EQ(instance.shop.pending(), 0U);
    stop(instance);
    EXPECT_NE(live(), id);
  }
}

TEST_F(ReuseIds, AnIdThatWorkHasMovedToIsKeptBack) {
  Instance instance = prepare();
  visit(instance.shop);
  must(instance.replica.write_as(gateway));
  link(instance, gateway);
  run(1s);
  const ActorId id = count(instance);
  stop(instance);
  EXPECT_NE(live(gateway), id);
}

TEST_F(ReuseIds, JudgedAndSystemKeyspacesKeepTheirIds) {
  for (const char* const name : {"syncline.members", "agreed/jobs", "votes/jobs"})
    EXPECT_FALSE(may_have_spare_ids(name));
  hub = &add_hub({.judged = {"shop"}});
  Instance instance = start({}, {.judged = {"shop"}});
  must(instance.shop.update([](Update& tx) { tx.doc("order").put("{}"); }));
  run(500ms);
  ASSERT_EQ(instance.shop.pending(), 0U);
  stop(instance);
  EXPECT_TRUE(instance.shop.actor());
}

// ---- taking ----

TEST_F(ReuseIds, OnlyOneInstanceGetsAnId) {
  const ActorId id = live();
  Instance first = start(), second = start();
  visit(first.shop);
  visit(second.shop);
  EXPECT_EQ(first.shop.actor(), id);
  EXPECT_NE(second.shop.actor(), id);
  run(1s);
  EXPECT_EQ(visits(), 3);
}

TEST_F(ReuseIds, AnIdThatArrivesTwiceIsNotUsed) {
  Instance instance = start();
  const ActorId id = count(instance);
  End& at_hub = *instance.link->other;
  for (int i = 0; i < 2; ++i) give(at_hub, {"shop", {id, 1}});
  EXPECT_NE(live(), id);
}

TEST_F(ReuseIds, AnIdIsUsedOnlyWithExactlyItsChanges) {
  Instance writer = start({}, {}, false);
  count(writer);
  const ActorId id = count(writer);
  for (const std::uint64_t counter : {1U, 3U}) {
    Instance heir = start();
    give(*heir.link, {"shop", {id, counter}});
    EXPECT_NE(count(heir), id);
  }
}

TEST_F(ReuseIds, EachNameKeepsToItsOwnIds) {
  const ActorId of_gateway = live(gateway), of_mailer = live(mailer), nameless = live();
  EXPECT_TRUE(gateway.begins(of_gateway) && mailer.begins(of_mailer));
  EXPECT_FALSE(gateway.begins(nameless) || mailer.begins(nameless));
  EXPECT_EQ(live(mailer), of_mailer);
  EXPECT_EQ(live(), nameless);
  EXPECT_EQ(live(gateway), of_gateway);
  EXPECT_EQ(visits(), 6);
}

TEST_F(ReuseIds, ALimitedPeerNeitherGivesNorGetsAnIdOfAnotherName) {
  Instance running = start(gateway);
  const ActorId in_use = count(running);
  Instance other = start(mailer);
  give(*other.link->other, {"shop", {in_use, 1}, true});
  const ActorId spare = live(gateway);
  EXPECT_NE(spare, in_use);

  Instance misnamed = prepare(gateway), reader = prepare(gateway);
  link(misnamed, mailer);
  link(reader, gateway, Access::read);
  run(1s);
  EXPECT_EQ(live(gateway), spare);
}

TEST_F(ReuseIds, AHubWithoutTheOptionGetsNoId) {
  hub = &add_hub({}, false);
  Instance instance = start();
  const ActorId id = count(instance);
  stop(instance);
  EXPECT_EQ(instance.shop.actor(), id);
  EXPECT_NE(live(), id);
  EXPECT_EQ(visits(), 2);
}

// ---- clones ----

TEST_F(ReuseIds, AHubForgetsItsSpareIdsAfterASuspension) {
  const ActorId id = live();
  idle(60s);
  EXPECT_EQ(live(), id);
  pass(60s);
  EXPECT_NE(live(), id);
}

TEST_F(ReuseIds, AGiftJustAfterASuspensionIsIgnored) {
  Instance instance = start();
  const ActorId id = count(instance);
  pass(60s);
  give(*instance.link->other, {"shop", {id, 1}});
  EXPECT_NE(live(), id);
}

TEST_F(ReuseIds, ASuspendedInstanceNeitherUsesNorGivesAnId) {
  const ActorId spare = live();
  Instance waiting = start(), writing = start();
  const ActorId own = count(writing);
  for (Instance* const each : {&waiting, &writing}) cut(*each->link);
  idle(60s);
  visit(waiting.shop);
  EXPECT_NE(waiting.shop.actor(), spare);
  link(writing);
  run(15s);
  stop(writing);
  EXPECT_NE(live(), own);
}

TEST_F(ReuseIds, AHubForgetsItsSpareIdsWhenItMeetsItsClone) {
  const ActorId id = live();
  std::array<std::uint8_t, 16> node{1, 2, 3};
  const SessionSetup original{.node = node};
  node.back() = 1;
  End& to_clone = connect(*hub, add_hub(), original, {.node = node});
  run(1s);
  cut(to_clone);
  EXPECT_NE(live(), id);
}

// ---- erased counters ----

TEST_F(ReuseIds, AWriterDropsItsErasedShareWithoutMembers) {
  hub = &add_hub({}, false);
  Instance writer = start({}, {}, false);
  visit(shop());
  count(writer);
  run(3s);  // The writer's first walk finds nothing to drop.
  erase_visits(shop());
  ASSERT_EQ(leaves_of(shop()), 2U);
  run(5s);
  EXPECT_EQ(leaves_of(shop()), 0U);
}

TEST_F(ReuseIds, AHubDropsTheErasedSharesOfItsSpareIds) {
  Instance first = start(), second = start(), eraser = start();
  const std::vector<ActorId> ids{count(first), count(second)};
  stop(first);
  stop(second);
  erase_visits(eraser.shop);
  ASSERT_EQ(leaves_of(eraser.shop), 4U);
  run(5s);
  EXPECT_EQ(leaves_of(eraser.shop), 0U);
  EXPECT_THAT(ids, testing::Contains(live()));
  EXPECT_EQ(visits(), 1);
}

TEST_F(ReuseIds, ACountBesideAnErasureSurvivesAlone) {
  live();
  live();
  Instance heir = start();
  visit(heir.shop, 10);
  erase_visits(shop());
  run(5s);
  EXPECT_EQ(visits(), 10);
}

// ---- findings ----

TEST_F(ReuseIds, GrowthWithoutTheOptionIsANotice) {
  hub = &add_hub({}, false);
  for (int life = 1; life < 20; ++life) live({}, false);
  EXPECT_FALSE(find(*hub, Finding::Code::ids_growing));
  live({}, false);
  const Finding growing = find(*hub, Finding::Code::ids_growing).value_or(Finding());
  EXPECT_THAT(growing.what, HasSubstr("\"shop\" has had 20 writers"));
  EXPECT_EQ(growing.level, Finding::Level::notice);
  EXPECT_TRUE(find(start({}, {}, false).replica, Finding::Code::ids_growing));
  EXPECT_FALSE(find(start().replica, Finding::Code::ids_growing));
}

TEST_F(ReuseIds, ANameNearItsQuotaIsAWarningUntilItReusesIds) {
  hub = &add_hub({.engine = {.begun_by_name = {.at_first = 8, .a_day = 0}}});
  for (int life = 1; life <= 5; ++life) live(gateway, false);
  EXPECT_FALSE(find(*hub, Finding::Code::ids_near_quota));
  live(gateway, false);
  const Finding warning = find(*hub, Finding::Code::ids_near_quota).value_or(Finding());
  EXPECT_EQ(warning.subject, "gateway");
  EXPECT_EQ(warning.level, Finding::Level::warning);

  for (int life = 7; life <= 12; ++life) live(gateway);
  EXPECT_FALSE(find(*hub, Finding::Code::ids_near_quota));
  EXPECT_EQ(visits(), 12);

  // A kill costs an id.
  cut(*start(gateway).link);
  live(gateway);
  EXPECT_TRUE(find(*hub, Finding::Code::ids_near_quota));
  live(mailer);
  idle(1h);
  EXPECT_FALSE(find(*hub, Finding::Code::ids_near_quota));
}

}  // namespace
}  // namespace syncline
