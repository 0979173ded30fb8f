// Connects replicas through the C interface.
#include <fstream>
#include <utility>

#include "tests/bindings/c_replica.h"
#include "tests/support/eventually.h"
#include "tests/support/folder.h"

namespace syncline::test {
namespace {

// Connects two replicas over TCP while it exists.
struct Nodes {
  Nodes(const CReplica& one, const CReplica& other, Json options = Json::object()) {
    options.update({{"cluster", "shop"}, {"listen", "127.0.0.1:0"}, {"tick_interval_ms", 50}});
    first = output_of<sl_node*>(sl_node_start, one.replica, text(options.dump()));
    options["join"].push_back(report()["address"]);
    second = output_of<sl_node*>(sl_node_start, other.replica, text(options.dump()));
  }
  ~Nodes() {
    sl_node_stop(first);
    sl_node_stop(second);
  }
  Json report() const { return Json::parse(fetch(sl_node_peers, first)); }

  sl_node* first;
  sl_node* second;
};

void carry(sl_link* from, sl_link* to) {
  EXPECT_EQ(sl_run(from, nullptr), sl_ok);
  for (std::string frame; !(frame = fetch(sl_send, from)).empty();)
    EXPECT_EQ(sl_receive(to, text(frame)), sl_ok);
}

TEST(CSyncing, AnInstanceStartsInOneCallAndWaitsUntilItIsReady) {
  sl_replica* replica = nullptr;
  sl_node* node = nullptr;
  const auto start = [&](const Json& more) {
    Json options = {{"cluster", "edge"}, {"listen", "127.0.0.1:0"}, {"has_lasting_hub", true}};
    options.update(more);
    return sl_instance_start(text(options.dump()), &replica, &node);
  };
  const auto wait = [&](std::uint32_t timeout_ms) {
    const Json arguments = {{"node", sl_node_id(node)}, {"timeout_ms", timeout_ms}};
    sl_bytes result{};
    const sl_code code = sl_call(replica, "node_wait_ready"_t, text(arguments.dump()), &result);
    sl_free(result);
    sl_node_stop(node);
    sl_close(replica);
    return code;
  };
  for (const Json& wrong : {Json{{"peers", "one"}}, Json{{"replica", 1}}, Json{{"replica", {{"pth", ""}}}}})
    EXPECT_EQ(start(wrong), sl_invalid_argument) << wrong;
  EXPECT_EQ(start({{"peers", {"no port"}}}), sl_invalid_argument);
  EXPECT_NE(std::string(sl_last_error()).find("no port"), std::string::npos);
  EXPECT_EQ(replica, nullptr);
  ASSERT_EQ(start(Json::object()), sl_ok);
  EXPECT_EQ(wait(1), sl_timeout);
  ASSERT_EQ(start({{"bootstrap_after_ms", 0}, {"replica", {{"memory_bytes", 8 << 20}}}}), sl_ok);
  EXPECT_EQ(wait(patience_ms), sl_ok);
}

TEST(CSyncing, LinksCarryChangesAndWakeTheirTransport) {
  const CReplica phone, till;
  phone.merge(R"({"a":1})");
  bool woken = false;
  const auto wake = [](void* flag) { *static_cast<bool*>(flag) = true; };
  auto* there = output_of<sl_link*>(sl_connect, phone.replica, none, wake, &woken);
  auto* back = output_of<sl_link*>(sl_connect, till.replica, none, nullptr, nullptr);
  EXPECT_TRUE(eventually([&] {
    carry(back, there);
    carry(there, back);
    return till.json() == R"({"a":1})";
  }));
  woken = false;
  phone.merge(R"({"b":2})");
  EXPECT_TRUE(woken);
  EXPECT_LE(output_of<uint32_t>(sl_run, there), 2'000U);
  sl_disconnect(there);
  sl_disconnect(back);
}

TEST(CSyncing, AHubGivesRolesAndDeletes) {
  const Folder folder;
  std::ofstream(folder / "app.json") << R"({"p/{owner}":{"roles":{"owner":"manage","viewer":"read"}}})";
  const std::string options =
      Json{{"cluster", "c"}, {"rules", folder / "app.json"}, {"grants", "agreed/roles"}}.dump();
  const CReplica hub;
  Json calls;
  auto* watch = output_of<sl_subscription*>(sl_watch_grants, hub.replica, collect, &calls);
  auto* node = output_of<sl_node*>(sl_node_start, hub.replica, sl_str(options.c_str()));
  constexpr uint32_t wait = 30'000;
  EXPECT_EQ(sl_grant(hub.replica, "p/ada"_t, "bob"_t, "viewer"_t, wait), sl_ok);
  EXPECT_EQ(sl_grant(hub.replica, "p/ada"_t, "ada"_t, none, wait), sl_aborted);
  EXPECT_EQ(Json::parse(fetch(sl_grants_of, hub.replica, "p/ada"_t, wait))["members"][1]["user"], "bob");
  const std::string code =
      Json::parse(fetch(sl_invite, hub.replica, "p/ada"_t, "viewer"_t, wait, wait))["code"];
  sl_bytes unused{};
  EXPECT_EQ(sl_accept(hub.replica, sl_str(code.c_str()), wait, &unused), sl_denied);  // A hub is no user.
  EXPECT_EQ(sl_revoke(hub.replica, sl_str("none"), sl_str(code.c_str()), wait), sl_invalid_argument);
  EXPECT_EQ(sl_invitations(hub.replica, sl_str("none"), wait, &unused), sl_invalid_argument);
  EXPECT_EQ(fetch(sl_my_grants, hub.replica), "[]");
  EXPECT_EQ(Json::parse(fetch(sl_preview_delete_user, hub.replica, "ada"_t, wait))["needs_owner"][0],
            "p/ada");
  EXPECT_EQ(Json::parse(fetch(sl_delete_user, hub.replica, "bob"_t, wait))["left"][0], "p/ada");
  EXPECT_EQ(sl_delete_keyspace(hub.replica, "p/ada"_t, wait), sl_ok);
  sl_unwatch(watch);
  sl_node_stop(node);
}

TEST(CSyncing, ADeviceShowsItsDeliveryAndSetsWorkAside) {
  const CReplica phone, hub;
  hub.merge(R"({"menu":1})");
  Json states, lists;
  auto* state_watch = output_of<sl_subscription*>(sl_watch_deliveries, phone.replica, collect, &states);
  auto* list_watch = output_of<sl_subscription*>(sl_watch_set_aside, phone.replica, collect, &lists);
  EXPECT_EQ(sl_wait_loaded(phone.keyspace, 0), sl_timeout);
  auto* up = output_of<sl_link*>(sl_connect, phone.replica, R"({"attached":true})"_t, nullptr, nullptr);
  auto* down = output_of<sl_link*>(sl_connect, hub.replica, none, nullptr, nullptr);
  EXPECT_TRUE(eventually([&] {
    carry(down, up);
    carry(up, down);
    return !states.empty() && states.back()["state"] == "synced";
  }));
  EXPECT_EQ(sl_wait_loaded(phone.keyspace, 0), sl_ok);
  EXPECT_EQ(fetch(sl_refused_work, hub.replica), "[]");
  sl_disconnect(up);
  sl_disconnect(down);

  EXPECT_EQ(output_of<int>(sl_may_write, phone.keyspace, "order"_t), 1);
  EXPECT_EQ(sl_may_remove(phone.keyspace, "order"_t, nullptr), sl_invalid_argument);
  phone.merge(R"({"order":2})");
  EXPECT_EQ(Json::parse(fetch(sl_delivery, phone.keyspace))["waiting"], 1);
  EXPECT_EQ(Json::parse(fetch(sl_deliveries, phone.replica))[0]["state"], "offline");
  EXPECT_EQ(fetch(sl_only_here, phone.replica, "shop"_t), R"({"order":2})");
  EXPECT_EQ(sl_start_over(phone.replica, "shop"_t, nullptr), sl_ok);
  EXPECT_EQ(Json::parse(fetch(sl_set_aside, phone.replica))[0]["values"].dump(), R"({"order":2})");
  EXPECT_EQ(Json::parse(fetch(sl_status, phone.replica))["set_aside"], 1);
  EXPECT_EQ(sl_restore(phone.replica, 1, R"({"force":true})"_t), sl_invalid_argument);
  EXPECT_EQ(sl_restore(phone.replica, 1, R"({"even_if_uncertain":true})"_t), sl_no_peer);
  EXPECT_EQ(sl_dismiss(phone.replica, 1), sl_ok);
  EXPECT_EQ(sl_dismiss(phone.replica, 1), sl_invalid_argument);
  EXPECT_FALSE(lists.empty());
  sl_unwatch(state_watch);
  sl_unwatch(list_watch);
}

TEST(CSyncing, CallsOfOperatorsActOrSayWhyNot) {
  const CReplica phone, hub;
  ASSERT_EQ(sl_write_as(phone.replica, "shop"_t, "thief"_t), sl_ok);
  const std::string version = phone.merge(R"({"forged":1})");
  const Nodes nodes(hub, phone);
  ASSERT_EQ(sl_wait(hub.keyspace, text(version), "here"_t, patience_ms), sl_ok);
  EXPECT_EQ(output_of<uint64_t>(sl_node_erase_by, nodes.first, "thief"_t, "shop"_t), 1U);
  EXPECT_EQ(hub.json(), "{}");
  EXPECT_EQ(sl_node_adopt(nodes.first, "*"_t, "shop"_t, 1'000), sl_invalid_argument);  // It has no security.
  sl_bytes given_up{};
  EXPECT_EQ(sl_rejoin(hub.replica, "shop"_t, &given_up), sl_invalid_argument);  // It isn't agreed.
}

TEST(CSyncing, LinkToAnotherClusterEnds) {
  const CReplica phone, till;
  auto* there = output_of<sl_link*>(sl_connect, phone.replica, R"({"cluster":"a"})"_t, nullptr, nullptr);
  auto* back = output_of<sl_link*>(sl_connect, till.replica, R"({"cluster":"b"})"_t, nullptr, nullptr);
  EXPECT_EQ(sl_receive(back, text(fetch(sl_send, there))), sl_wrong_cluster);
  EXPECT_TRUE(eventually([&] {
    sl_bytes frame{};
    const sl_code code = sl_send(back, &frame);
    sl_free(frame);
    return code == sl_wrong_cluster;
  }));
  sl_disconnect(there);
  sl_disconnect(back);
}

TEST(CSyncing, NodesWithASecretSyncEncrypted) {
  const Folder folder;
  std::ofstream(folder / "secret") << std::string(64, 'a') << '\n';
  const CReplica phone, till;
  const std::string version = phone.merge(R"({"a":1})");
  EXPECT_EQ(sl_wait(till.keyspace, text(version), "here"_t, 0), sl_timeout);

  const Nodes nodes(phone, till, {{"secret", folder / "secret"}});
  EXPECT_EQ(sl_wait(till.keyspace, text(version), "here"_t, patience_ms), sl_ok);
  EXPECT_EQ(till.json(), R"({"a":1})");
  EXPECT_TRUE(eventually([&] { return nodes.report()["peers"][0]["encrypted"] == true; }));
}

TEST(CSyncing, TwoOfThreeMembersAreAMajorityButNotAll) {
  const CReplica phone, till, away;
  for (const CReplica* member : {&phone, &till, &away})
    ASSERT_EQ(sl_member(phone.replica, text(member->id()), "label"_t, 1), sl_ok);
  EXPECT_EQ(phone.status()["members"][2]["label"], "label");
  const std::string version = phone.merge(R"({"a":1})");
  const auto wait = [&](sl_text goal, uint32_t ms) {
    return sl_wait(phone.keyspace, text(version), goal, ms);
  };
  EXPECT_EQ(wait("majority"_t, 0), sl_timeout);
  EXPECT_EQ(sl_catch_up(phone.keyspace, 0), sl_timeout);

  const Nodes nodes(phone, till);
  EXPECT_EQ(wait("majority"_t, patience_ms), sl_ok);
  EXPECT_EQ(sl_catch_up(phone.keyspace, patience_ms), sl_ok);
  EXPECT_EQ(wait("all"_t, 0), sl_timeout);
  EXPECT_EQ(wait("stable"_t, 0), sl_timeout);

  ASSERT_EQ(sl_member(phone.replica, text(away.id()), none, 0), sl_ok);
  EXPECT_EQ(wait("all"_t, patience_ms), sl_ok);
  EXPECT_EQ(wait("stable"_t, patience_ms), sl_ok);
}

constexpr sl_text registry = "agreed/registry"_t;

TEST(CSyncing, TwoVotersAgree) {
  const CReplica first("", registry), second("", registry);
  const auto voters = [](const CReplica& at) { return Json::parse(fetch(sl_voters, at.replica, registry)); };
  ASSERT_EQ(sl_found(first.replica, registry), sl_ok);
  EXPECT_EQ(sl_agree(second.keyspace, sell, nullptr, 0, nullptr), sl_no_peer);

  const Nodes nodes(first, second);
  const Json ids = Json::array({voters(first)["self"], voters(second)["self"]});
  ASSERT_EQ(sl_set_voters(first.replica, registry, text(ids.dump()), patience_ms), sl_ok) << sl_last_error();
  EXPECT_EQ(voters(first)["voters"].size(), 2U);
  const std::string version = fetch(sl_agree, first.keyspace, sell, nullptr, patience_ms);
  EXPECT_EQ(sl_wait(second.keyspace, text(version), "here"_t, patience_ms), sl_ok);
  EXPECT_EQ(fetch(sl_json, second.keyspace, "sold"_t), R"({"sold":1})");
}

TEST(CSyncing, LeaseExcludesOthersUntilItIsReleased) {
  const CReplica voter("", registry);
  ASSERT_EQ(sl_found(voter.replica, registry), sl_ok);
  const auto hold = [&](sl_lease** out) { return sl_hold(voter.keyspace, "lock"_t, "7"_t, 60'000, 0, out); };
  auto* lease = output_of<sl_lease*>(hold);
  const auto fence = output_of<uint64_t>(sl_fence, lease);
  EXPECT_EQ(fetch(sl_get, voter.keyspace, R"(["lock"])"_t, "lww_register"_t, none), "7");
  EXPECT_EQ(hold(&lease), sl_timeout);

  sl_release(lease);
  lease = output_of<sl_lease*>(hold);
  EXPECT_GT(output_of<uint64_t>(sl_fence, lease), fence);
  sl_release(lease);
}

TEST(CSyncing, LeaseGuardsOnlyWhileItHoldsItsKey) {
  const CReplica voter("", registry), stranger("", registry);
  ASSERT_EQ(sl_found(voter.replica, registry), sl_ok);
  ASSERT_EQ(sl_found(stranger.replica, registry), sl_ok);
  auto* lease = output_of<sl_lease*>(sl_hold, voter.keyspace, "lock"_t, "7"_t, 60'000U, 0U);
  const Steps guarded = [&](sl_update* tx) {
    sl_require(tx, lease);
    sell(nullptr, tx);
  };
  EXPECT_EQ(voter.agree(guarded), sl_ok);
  EXPECT_EQ(stranger.agree(guarded), sl_aborted);
  sl_release(lease);
}

TEST(CSyncing, LostLeaseHasNoFence) {
  CReplica voter("", registry);
  ASSERT_EQ(sl_found(voter.replica, registry), sl_ok);
  auto* lease = output_of<sl_lease*>(sl_hold, voter.keyspace, "lock"_t, "7"_t, 1'000U, patience_ms);
  sl_close(std::exchange(voter.replica, nullptr));
  uint64_t fence = 0;
  EXPECT_TRUE(eventually([&] { return sl_fence(lease, &fence) == sl_aborted; }));
  sl_release(lease);
}

}  // namespace
}  // namespace syncline::test
