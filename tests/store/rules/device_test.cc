// A device that knows its rules: offline, after a restart, in its fronts, and when the rules change.
#include "store/delivery/delivery_admin.h"
#include "store/disk/journal/journal.h"
#include "store/grants/rules_admin.h"
#include "store/open/peer_link.h"
#include "sync/grants/peer_roles.h"
#include "tests/store/rules/rules_fixture.h"

namespace syncline {
namespace {

constexpr const char* title_sentence = R"x(issue/4 at /title must be a string (rule "issue/*"))x";
constexpr const char* guest_sentence = R"x(issue/4 may not be written by ada as guest (rule "issue/*"))x";

TEST_F(RuledDevice, FailsAtOnceAlsoOfflineAndAfterARestart) {
  EXPECT_TRUE(must(shop().may_write("settings")));
  connect(as("editor"));
  must(device->drop_keyspace("shop"));
  must(device->purge());
  start_device();
  Keyspace project = shop();
  const bool may_edit = project.may_write("comment/bob/1").value();
  const auto written = project.update([](auto& tx) { tx.doc("issue/4").put(R"({"title":17})"); });
  EXPECT_FALSE(may_edit);
  EXPECT_EQ(denial_in(written), title_sentence);
  EXPECT_EQ(try_put("comment/ada/1", "1"), "");
  EXPECT_TRUE(must(device->keyspace("other").may_write("settings")));
}

TEST_F(RuledDevice, IsFreeAgainWithoutRulesOrWithCarry) {
  AccessRules carrier = may(Access::carry);
  carrier.write_terms() = terms_of_role("guest");
  for (const AccessRules& access : {may(Access::write), carrier}) {
    connect(as("guest"));
    EXPECT_FALSE(must(shop().may_write("settings")));
    connect(access);
    must(shop().update([](Update& tx) { tx.counter("settings").add(1); }));
    run(1s);
    EXPECT_EQ(device_says(), "synced 0");
  }
}

TEST_F(RuledDevice, AModeratorRemovesButAddsNothing) {
  at_hub([](Update& tx) {
    tx.text("comment/bob/1").insert(0, "rude");
    tx.counter("comment/bob/2").add(3);
  });
  connect(as("owner"));
  EXPECT_TRUE(must(shop().may_remove("comment/bob/1")));
  EXPECT_NE(denial_in(shop().update([](Update& tx) { tx.text("comment/bob/1").insert(0, "!"); })), "");
  EXPECT_NE(denial_in(shop().update([](Update& tx) { tx.counter("comment/bob/2").add(-3); })), "");
  for (const char* const key : {"comment/bob/1", "comment/bob/2"})
    must(shop().update([&](Update& tx) { tx.erase(key); }));
  run(1s);
  EXPECT_EQ(hub_json(), "{}");
}

TEST_F(RuledDevice, ReportsWorkThatANewRoleForbidsAndStartsOver) {
  connect(as("editor"));
  line.reset();
  for (const char* const key : {"free/before", "issue/4", "issue/5"})
    EXPECT_EQ(try_put(key, R"({"title":"Tea"})"), "");
  connect(as("guest"));
  put(*hub, "news");
  run(20s);
  EXPECT_EQ(must(shop().reg("news").value()), Value(1)) << "the link stays";
  EXPECT_EQ(hub_says(), "ada/shop: forbidden");
  EXPECT_EQ(hub->refused_work().at(0).rule, guest_sentence);
  EXPECT_EQ(hub->metrics().changes_forbidden, 1U);
  EXPECT_EQ(hub->metrics().changes_waiting, 0U);
  EXPECT_EQ(device_says(), "refused 2 forbidden");
  must(device->start_over("shop"));
  run(6s);
  put(*device, "free/later");
  run(6s);
  EXPECT_EQ(device_says() + hub_says(), "synced 0");
  const SetAside item = must(device->set_aside()).at(0);
  EXPECT_EQ(item.rule, guest_sentence);
  EXPECT_EQ(item.values, R"({"issue/4":{"title":"Tea"},"issue/5":{"title":"Tea"}})");
}

TEST_F(RuledDevice, DeliversOnceTheRulesAllowIt) {
  put(*device, "settings");
  connect(as("guest"));
  EXPECT_EQ(device_says(), "refused 1 forbidden");
  connect(as("owner"));
  EXPECT_EQ(device_says() + shop().delivery().rule + hub_json(), R"(synced 0{"settings":1})");
}

TEST_F(RuledDevice, AChangeThatAnotherHubTookIsNotJudgedAgain) {
  put(*device, "settings");
  connect(as("guest"));
  Replica lenient = open_replica(clock, 900, {.hold = {""}});
  second_line.emplace(*device, lenient, may(Access::write));
  run(6s);
  second_line.reset();
  EXPECT_FALSE(must(shop().may_write("settings"))) << "a hub without rules doesn't overrule a linked one";
  EXPECT_TRUE(Wire(clock, lenient, *hub).sync());
  run(6s);
  EXPECT_EQ(device_says() + hub_says() + hub_json(), R"(synced 0{"settings":1})");
}

TEST_F(RuledDevice, KeepsTermsAndRefusalsInAJournalOfThisReleaseAndOfTheFirstOne) {
  auto journal = must(Journal::open({}));
  device_options = [&journal] { return ReplicaOptions{.store = journal, .host_runs = true}; };
  start_device();
  EXPECT_EQ(try_put("issue/4", R"({"title":17})"), "");
  connect(as("editor"));
  must(device->start_over("shop"));
  line.reset();
  EXPECT_EQ(try_put("issue/4", R"({"title":"Tea"})"), "");
  connect(as("guest"));
  for (const std::string& saved : {journal->take_entry(true)->bytes, golden_of_rules("device-1.journal")}) {
    journal = must(Journal::open(saved));
    start_device();
    EXPECT_EQ(must(device->set_aside()).at(0).rule, title_sentence);
    EXPECT_EQ(shop().delivery().rule, guest_sentence);
    EXPECT_EQ(try_put("issue/4", "1"), guest_sentence);
  }
}

TEST_F(RuledDevice, ASeedThatTheRoleForbidsDoesNothing) {
  const auto defaults = [](Update& tx) { tx.reg("settings").set(1); };
  must(shop().seed(defaults));
  connect(as("editor"));
  EXPECT_EQ(device_says() + hub_json(), "refused 1 forbidden{}");
  must(device->start_over("shop"));
  for (const char* const role : {"viewer", "editor"}) {
    connect(as(role));
    EXPECT_TRUE(must(shop().seed(defaults)).empty());
    EXPECT_EQ(must(shop().to_json()), "{}");
  }
  EXPECT_EQ(denial_in(shop().seed([](Update& tx) { tx.doc("issue/4").put(R"({"title":17})"); })),
            title_sentence);
  connect(as("owner"));
  must(shop().seed(defaults));
  must(shop().seed([](Update& tx) { tx.doc("issue/4").put(R"({"title":"","tasks":[{"what":1}]})"); }));
  run(2s);
  EXPECT_EQ(hub_json(), R"({"issue/4":{"tasks":[{"what":1}],"title":""},"settings":1})");
}

TEST_F(RuledDevice, AFrontFollowsItsKeeper) {
  connect(as("editor"));
  Replica front = open_replica(clock, 900);
  TwoLinks inner{front.connect({.attached = true}, nullptr), PeerLink::open(*device, {.front = 0}, nullptr)};
  must(DeliveryAdmin(front).borrow(
      "shop", must(Loan::from_bytes(must(PeerLink::of(inner.b()).lend("shop")).to_bytes()))));
  Keyspace tab = front.keyspace("shop");
  EXPECT_FALSE(must(tab.may_write("settings")));
  EXPECT_EQ(code_of(tab.confirm({}, Quorum::hubs(1), 0ms)), "unsupported");
  must(tab.update([](Update& tx) { tx.doc("issue/4").put(R"({"title":"Tea"})"); }));
  for (const bool is_guest : {true, false}) {
    connect(as(is_guest ? "guest" : "editor"));
    for (int step = 0; step < 40; ++step) {
      run(100ms);
      inner.run();
      must(inner.exchange());
    }
    EXPECT_EQ(must(tab.may_write("issue/4")), !is_guest);
    EXPECT_EQ(device_says(), is_guest ? "refused 1 forbidden" : "synced 0");
  }
}

TEST_F(RuledDevice, ARepairWritesOnlyAllowedKeysAgain) {
  // Two hubs with equal random bits write different keys under the same dots.
  const std::uint64_t before = seed;
  for (const bool is_first : {true, false}) {
    seed = before;
    start_hub();
    put(*hub, is_first ? "free/1" : "a");
    put(*hub, is_first ? "settings" : "b");
    connect(as("guest"));
  }
  run(6s);
  EXPECT_EQ(device_says() + hub_json(), R"(synced 0{"a":1,"b":1,"free/1":1})");
}

TEST_F(RuledDevice, NeitherGetsNorGivesRightsOfAForbiddenKey) {
  const auto stock_up = [](Update& tx) { tx.at<BoundedCounter>("settings").add(10); };
  at_hub(stock_up);
  must(shop().update(stock_up));
  connect(as("owner"));
  for (const bool is_guest : {true, false}) {
    connect(as(is_guest ? "guest" : "owner"));
    for (Replica* const asker : {&*device, &*hub}) {
      const Version before = shop().version();
      must(asker->keyspace("shop").at<BoundedCounter>("settings").request(19));
      run(2s);
      EXPECT_EQ(shop().version() == before, is_guest);
    }
  }
}

TEST_F(RuledDevice, AHubThatLagsTakesNoRoleAway) {
  for (const std::uint64_t serial : {2U, 1U}) {
    AccessRules access = as("none");
    const Grant grant{.keyspace = "shop",
                      .role = serial == 2 ? "editor" : "guest",
                      .access = Access::write,
                      .serial = serial};
    access.set_roles(std::make_shared<PeerRoles>("ada", std::vector{grant}));
    connect(access);
    EXPECT_TRUE(must(shop().may_write("issue/4")));
  }
}

TEST_F(RuledDevice, AHubThatLagsUndoesNoDemotion) {
  const auto may_write_after = [&](std::uint64_t serial, const std::string& role, Access given) {
    AccessRules access = as(role);
    const Grant grant{.keyspace = "shop", .role = role, .access = given, .serial = serial};
    access.set_roles(std::make_shared<PeerRoles>("ada", std::vector{grant}));
    connect(access);
    return shop().access() == Access::write;
  };
  EXPECT_FALSE(may_write_after(2, "viewer", Access::read));
  EXPECT_FALSE(may_write_after(1, "editor", Access::write));
  EXPECT_TRUE(may_write_after(3, "editor", Access::write));
}

TEST_F(RuledDevice, LongValuesStayWholeWhenWorkMovesToAnotherName) {
  start_device({{9}});
  const std::string json =
      R"({"essay":)" + long_json('a', 32'766) + R"(,"tags":[)" + long_json('b') + R"(],"title":""})";
  EXPECT_EQ(try_put("issue/4", json), "");
  start_device();
  connect(as("editor"));
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_TRUE(must(hub->keyspace("shop").doc("issue/4").json()) == json);
  EXPECT_TRUE(must(hub->keyspace("shop").doc("issue/4").at("/essay").exists()));
}

TEST_F(RuledDevice, AViewersSeedDoesNothingAlsoWithoutRulesForKeys) {
  put(*hub, "tea");
  AccessRules access = nothing();
  const Grant grant{.keyspace = "shop", .role = "viewer", .access = Access::read, .serial = 1};
  access.set_roles(std::make_shared<PeerRoles>("ada", std::vector{grant}));
  connect(access);
  EXPECT_TRUE(must(shop().seed([](Update& tx) { tx.reg("settings").set(1); })).empty());
}

TEST_F(RuledDevice, MessagesKeepTheirBytes) {
  RulesAdmin(*hub).announce(*must(RulesFile::parse(R"({"k": {"keys": {}}})")));
  connect();
  put(*device, "x");  // It may have left, so the hub gets to judge it.
  line.reset();
  std::vector<std::string> bodies;
  for (const bool is_device : {true, false}) {
    const auto up = device->connect({.attached = is_device}, nullptr);
    const auto down = hub->connect({}, nullptr);
    if (is_device) with_session(*down, &Session::limit_peer, as("guest"));
    Decoder decoder{WireLimits()};
    decoder.accept_all();
    Lane from_hub(*down, *up, [&](const std::string& frame) {
      const auto message = must(decoder.decode(frame));
      if (message && message->feature && message->feature->type == 30)
        bodies.emplace_back(message->feature->body);
      return true;
    });
    for (int turn = 0; turn < 10; ++turn) {
      must(Lane(*up, *down).carry());
      must(from_hub.carry());
    }
  }
  EXPECT_THAT(bodies,
              testing::ElementsAre(testing::StartsWith("\1{\"notes\":true,\"roles\":{\"shop\":\"guest\"},"),
                                   testing::StartsWith("\2\4shopx may not"),
                                   "\3\xdf\xd6\xa6\x96\x9b\xe3\x85\x95\x9a\x01"));
}

// Ada's edits lie inside documents that the hub has erased meanwhile. As a guest, she may remove only one.
class RuledGarbage : public RuledDevice {
 protected:
  RuledGarbage() {
    for (const char* const key : {"free/1", "issue/4"}) EXPECT_EQ(try_put(key, R"({"title":"a"})"), "");
    connect(as("editor"));
    for (const char* const key : {"free/1", "issue/4"}) {
      at_hub([&](Update& tx) { tx.erase(key); });
      EXPECT_EQ(try_put(key, R"({"title":"b"})"), "");
    }
    run(2s);
    connect(as("guest"));
  }
  std::string keys_with_leaves() {
    std::string keys;
    must(shop().read([&](Reader& reader) {
      reader.scan({}, [&](std::string_view leaf, auto) {
        keys += path_names(leaf).key;
        return true;
      });
    }));
    return keys;
  }
};

TEST_F(RuledGarbage, APurgeSkipsForbiddenKeys) {
  must(device->purge());
  EXPECT_EQ(keys_with_leaves(), "issue/4");
}

TEST_F(RuledGarbage, CollectingSkipsForbiddenKeys) {
  must(hub->add_member(hub->member_id()));
  run(10s);
  must(shop().collect());
  line.reset();  // Otherwise the hub would collect both.
  clock.advance(30 * 24h);
  for (int step = 0; step < 100 && keys_with_leaves() == "free/1issue/4"; ++step) {
    run(100ms);
    must(shop().collect());
  }
  EXPECT_EQ(keys_with_leaves(), "issue/4");
}

}  // namespace
}  // namespace syncline
