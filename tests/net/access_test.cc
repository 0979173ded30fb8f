// Devices whose certificates and the policy of the hubs decide what they may do, on real sockets (R-SEC-3).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "net/policy.h"
#include "tests/net/certificates.h"
#include "tests/net/fixture.h"
#include "tests/net/tls_peer.h"

namespace syncline {
namespace {

using namespace test;

// A hub with a policy file, and devices with certificates of their own.
class DeviceAccess : public ::testing::Test, protected CertificateFiles {
 protected:
  NodeOptions hub(const std::string& name, const std::string& policy, std::vector<std::string> join = {}) {
    NodeOptions options = quick(std::move(join));
    options.security = files(authority, name, authority);
    options.security.policy = file("policy", policy);
    return options;
  }
  NodeOptions device(const std::string& name, std::vector<std::string> hubs) {
    NodeOptions options = quick();
    options.listen.clear();
    options.attach = std::move(hubs);
    options.security = files(authority, name, authority, hour, CertificateUse::device);
    return options;
  }
};

TEST_F(DeviceAccess, LetsAPhoneWriteAndAnotherOnlyRead_R_SEC_3) {
  Peer a(hub("hub-1", "ada shop write\nbob shop read"));
  const Version menu = a.put("tea", "2.50");
  Peer ada(device("ada", {a.address()})), bob(device("bob", {a.address()}));
  ASSERT_TRUE(ada.shop.wait_for(menu, patience));
  const Version order = ada.put("order", "tea");
  ASSERT_TRUE(a.shop.wait_for(order, patience));
  ASSERT_TRUE(bob.shop.wait_for(order, patience));
  EXPECT_EQ(ada.shop.access(), Access::write);
  EXPECT_EQ(bob.shop.access(), Access::read);
  const auto refused = bob.shop.update([](Update& tx) { tx.map("m").set("tea", Value("free")); });
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::denied);
}

TEST_F(DeviceAccess, OfflineOrdersArriveThroughEitherHub_R_SEC_3) {
  const std::string policy = "phone/* shop write";
  Peer a(hub("hub-1", policy));
  Peer b(hub("hub-2", policy, {a.address()}));
  Peer x;
  x.put("first", "before the first login");
  x.start(device("phone/x", {a.address()}));
  ASSERT_TRUE(eventually([&] { return x.connected() == 2 && b.get("first").has_value(); }));
  x.node->pause();
  const Version offline = x.put("second", "offline");
  a.node->stop();  // Only the hub that the device knows by name is lost.
  x.node->resume();
  EXPECT_TRUE(b.shop.wait_for(offline, patience));
}

TEST_F(DeviceAccess, ANewPolicyCountsAtOnce_R_SEC_3) {
  Peer a(hub("hub-1", "ada shop write"));
  Peer ada(device("ada", {a.address()}));
  ASSERT_TRUE(a.shop.wait_for(ada.put("order", "tea"), patience));

  file("policy", "ada shop read");
  ASSERT_TRUE(a.node->reload());
  ASSERT_TRUE(eventually([&] { return ada.shop.access() == Access::read; }));
  const Version menu = a.put("tea", "2.50");
  EXPECT_TRUE(ada.shop.wait_for(menu, patience));

  file("policy", "ada * none");
  ASSERT_TRUE(a.node->reload());
  ASSERT_TRUE(eventually([&] { return ada.error(State::waiting).find("no access") != std::string::npos; }))
      << ada.error(State::waiting);
  EXPECT_TRUE(eventually([&] { return a.log.count(LogLevel::warning, "no access") > 0; }));

  file("policy", "ada shop nonsense");
  const auto reloaded = a.node->reload();
  ASSERT_FALSE(reloaded);
  EXPECT_NE(reloaded.error().detail.find("line 1: 'nonsense' isn't an access"), std::string::npos)
      << reloaded.error().detail;
}

// A certificate that ended while the device was away costs nothing that it wrote.
TEST_F(DeviceAccess, ANewCertificateWithTheSameNameBringsAllChangesOnce_R_SEC_3) {
  Peer a(hub("hub-1", "ada shop write"));
  Peer ada;
  const auto sell = [&] { ASSERT_TRUE(ada.shop.update([](Update& tx) { tx.counter("sold").add(1); })); };
  NodeOptions options = device("ada", {a.address()});
  ada.start(options);
  sell();
  ASSERT_TRUE(eventually([&] { return a.shop.counter("sold").total().value_or(0) == 1; }));
  ada.node.reset();
  sell();
  files(authority, "ada", authority, std::chrono::seconds(-1), CertificateUse::device);
  ada.start(options);
  ASSERT_TRUE(eventually([&] { return a.error(State::refused) != ""; }));
  sell();
  files(authority, "ada", authority, hour, CertificateUse::device);
  ASSERT_TRUE(ada.node->reload());
  EXPECT_TRUE(ada.node->wait_until_synced(patience));
  EXPECT_EQ(a.shop.counter("sold").total().value_or(0), 3);
}

// A policy can limit a hub, too. Then it brings its own changes, but not those of others.
TEST_F(DeviceAccess, AHubThatMayOnlyWriteBringsItsOwnChanges_R_SEC_3) {
  Peer a(hub("hub-1", "hub-2 shop write"));
  Peer b(hub("hub-2", "", {a.address()}));
  EXPECT_TRUE(a.shop.wait_for(b.put("order", "tea"), patience));
  EXPECT_EQ(b.shop.access(), Access::write);
}

TEST_F(DeviceAccess, AHubReadsSlowlyFromADeviceThatSendsMuch_R_SEC_3) {
  NodeOptions options = hub("hub-1", "ada shop write");
  options.device_bytes_per_second = 100'000;
  Peer a(options);
  Peer ada(device("ada", {a.address()}));
  Version last;
  for (int i = 0; i < 4; ++i)
    last = ada.put(std::to_string(i), std::string(50'000, static_cast<char>('a' + i)));
  EXPECT_TRUE(a.shop.wait_for(last, patience));
}

// Each of the hub's pauses lasts half a second, so the fourth change can't arrive within one second.
TEST_F(DeviceAccess, AHubReadsSlowlyFromADeviceThatChangesOften_R_SEC_3) {
  NodeOptions options = hub("hub-1", "ada shop write");
  options.device_changes_per_second = 1;
  Peer a(options);
  Peer ada(device("ada", {a.address()}));
  const milliseconds begin = a.replica.now().monotonic;
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(a.shop.wait_for(ada.put("order", std::to_string(i)), patience));
  EXPECT_GE(a.replica.now().monotonic - begin, milliseconds(900));
}

TEST_F(DeviceAccess, ADeviceThatMayOnlyReadAtBothHubsFindsAThird_R_SEC_3) {
  Peer a(hub("hub-1", "ada shop read"));
  Peer b(hub("hub-2", "ada shop read", {a.address()}));
  Peer ada;
  ada.put("order", "tea");
  ada.start(device("ada", {a.address()}));
  ASSERT_TRUE(eventually([&] { return ada.log.count(LogLevel::warning, "neither hub accepts") > 0; }));
  Peer c(hub("hub-3", "ada shop write", {a.address()}));
  EXPECT_TRUE(eventually([&] { return a.get("order").has_value(); }));
}

TEST_F(DeviceAccess, ADeviceThatBothHubsRefuseFindsAThird_R_SEC_3) {
  Peer a(hub("hub-1", "ada shop read"));
  Peer b(hub("hub-2", "ada menu read", {a.address()}));
  Peer ada;
  ada.put("order", "tea");
  ada.start(device("ada", {a.address()}));
  ASSERT_TRUE(eventually([&] { return ada.log.count(LogLevel::warning, "neither hub accepts") > 0; }));
  EXPECT_EQ(ada.log.count(LogLevel::info, "peer connected"), 2U) << "it knows no other hub yet";
  EXPECT_TRUE(
      eventually([&] { return ada.log.count(LogLevel::warning, to_string(ada.shop.refused().at(0))) == 1; }));
  Peer c(hub("hub-3", "ada shop write", {a.address()}));
  EXPECT_TRUE(eventually([&] { return a.get("order").has_value(); }));
}

// The phone writes each day, and restarts now and then. OpenSSL reads the system's clock, so the test
// replaces the certificate by one that has expired.
TEST_F(DeviceAccess, APhoneEnrolsAgainAfter400DaysAndEachChangeArrivesOnce_R_SEC_3) {
  const Folder phone;
  Peer a(hub("hub-1", "ada shop write"));
  std::atomic<int> days_ago = 400;
  const auto clock = [&] {
    Time now = a.replica.now();
    now.wall -= std::chrono::days(days_ago);
    return now;
  };
  const auto sell = [](Peer& peer) {
    return *peer.shop.update([](Update& tx) { tx.counter("sold").add(1); });
  };
  const NodeOptions options = device("ada", {a.address()});
  std::optional<Peer> ada(std::in_place, phone / "ada.db", clock);
  ada->start(options);
  ASSERT_TRUE(ada->shop.wait_for(sell(a), patience));
  for (; days_ago > 0; --days_ago) {
    if (days_ago % 100 == 0) ada.emplace(phone / "ada.db", clock);
    sell(*ada);
    sell(a);
  }
  files(authority, "ada", authority, std::chrono::seconds(-1), CertificateUse::device);
  ada->start(options);
  ASSERT_TRUE(eventually([&] { return a.error(State::refused).find("expired") != std::string::npos; }));

  files(authority, "ada", authority, hour, CertificateUse::device);
  ASSERT_TRUE(ada->node->reload());
  ASSERT_TRUE(eventually([&] { return agree(a, *ada); }));
  EXPECT_EQ(a.shop.counter("sold").total().value_or(0), 801);
}

TEST_F(DeviceAccess, TwoStoresWithOneNameKeepTheirLinks) {
  Peer a(hub("hub-1", "ada shop write"));
  const NodeOptions ada = device("ada", {a.address()});
  Peer first(ada), second(ada);
  ASSERT_TRUE(second.shop.wait_for(first.put("order", "tea"), patience));
  ASSERT_TRUE(first.shop.wait_for(second.put("order", "milk"), patience));
  EXPECT_EQ(a.log.count(LogLevel::info, "peer connected"), 2U);
}

TEST_F(DeviceAccess, ADeviceCannotPoseAsAHub_R_SEC_3) {
  NodeOptions options = device("ada", {"127.0.0.1:1"});
  options.attach.clear();
  options.listen = "127.0.0.1:0";
  Peer ada;
  const auto started = Node::start(ada.replica, options);
  ASSERT_FALSE(started);
  EXPECT_NE(started.error().detail.find("is the certificate of a device"), std::string::npos)
      << started.error().detail;
}

// ---- an application that decides itself ----

// Each user has a keyspace of their own, and all read the menu. docs/users/access.md shows the function.
class DecidedAccess : public DeviceAccess {
 protected:
  NodeOptions deciding_hub() {
    NodeOptions options = hub("hub-1", "");
    options.security.policy.clear();
    options.security.access = [](std::string_view name, std::string_view keyspace) {
      if (keyspace == "menu") return Access::read;
      return keyspace == "user/" + std::string(name) ? Access::write : Access::none;
    };
    options.security.access = [this, open = options.security.access](auto name, auto keyspace) {
      threads_.insert(std::this_thread::get_id());
      return is_closed_ ? Access::none : open(name, keyspace);
    };
    return options;
  }

  std::atomic<bool> is_closed_ = false;
  std::set<std::thread::id> threads_;  // Read it after the node has stopped.
};

TEST_F(DecidedAccess, AnExceptionDeniesAndIsLogged) {
  NodeOptions options = deciding_hub();
  options.security.access = [](std::string_view, std::string_view keyspace) {
    return keyspace == "shop" ? throw std::runtime_error("no database") : Access::read;
  };
  Peer server(options);
  const Version secret = server.put("a", "1");
  const auto menu =
      server.replica.keyspace("menu").update([](Update& tx) { tx.set("teas").insert("green"); });
  Peer ada(device("ada", {server.address()}));
  ASSERT_TRUE(ada.replica.keyspace("menu").wait_for(*menu, patience));
  ASSERT_TRUE(ada.node->wait_until_synced(patience));
  EXPECT_FALSE(ada.has(secret));
  EXPECT_GT(server.log.count(LogLevel::error, "access threw what=no database"), 0U);
}

TEST_F(DecidedAccess, LetsEachUserWriteOnlyTheirOwn_R_SEC_3) {
  Replica server = *Replica::open({.hold = {"user/"}});
  server.keyspace("user/bob");
  auto node = Node::start(server, deciding_hub());
  ASSERT_TRUE(node) << node.error().detail;
  Peer ada(device("ada", {node->address()}));
  Keyspace notes = ada.replica.keyspace("user/ada");
  const auto written = notes.update([](Update& tx) { tx.set("notes").insert("buy tea"); });
  ASSERT_TRUE(written);
  ASSERT_TRUE(eventually([&] { return server.keyspaces().size() == 2; }))
      << "the hub opens what she may write";
  EXPECT_TRUE(server.keyspace("user/ada").wait_for(*written, patience));

  Keyspace menu = server.keyspace("menu");  // It is new, so the node asks about it now.
  const auto tea = menu.update([](Update& tx) { tx.map("tea").set("price", Value("2.50")); });
  ASSERT_TRUE(tea);
  EXPECT_TRUE(ada.replica.keyspace("menu").wait_for(*tea, patience));
  EXPECT_EQ(ada.replica.offered(), std::vector<std::string>()) << "she doesn't learn of Bob's keyspace";

  node->stop();
  EXPECT_EQ(threads_.size(), 1U);
  EXPECT_FALSE(threads_.contains(std::this_thread::get_id())) << "it runs on the node's thread";
}

TEST_F(DecidedAccess, CountsAgainWhenTheAppSaysSo_R_SEC_3) {
  Replica server = *Replica::open();
  Keyspace own = server.keyspace("user/ada");
  auto node = Node::start(server, deciding_hub());
  ASSERT_TRUE(node) << node.error().detail;
  Peer ada(device("ada", {node->address()}));
  Keyspace notes = ada.replica.keyspace("user/ada");
  ASSERT_TRUE(eventually([&] { return notes.access() == Access::write; }));
  // Nothing has changed, so the link goes on.
  const auto lost = [&] { return node->metrics().links.lost + ada.log.count(LogLevel::info, "peer lost"); };
  node->check_access();
  const auto first = notes.update([](Update& tx) { tx.set("notes").insert("1"); });
  ASSERT_TRUE(first);
  ASSERT_TRUE(own.wait_for(*first, patience));
  EXPECT_EQ(lost(), 0U);

  is_closed_ = true;
  node->check_access();
  ASSERT_TRUE(eventually([&] { return lost() > 0; }));
  const auto second = notes.update([](Update& tx) { tx.set("notes").insert("2"); });
  ASSERT_TRUE(second);
  ASSERT_TRUE(eventually([&] { return ada.connected() == 1; }));
  is_closed_ = false;
  node->check_access();
  EXPECT_TRUE(own.wait_for(*second, patience));
}

// ---- names ----

// The only hub was lost, and the phone was renamed since it wrote.
TEST_F(DeviceAccess, ARenamedPhoneBringsWhatItWroteUnderItsFormerName_R_SEC_3) {
  Peer ada;
  Version tea;
  {
    Peer lost(hub("hub-1", "* shop write"));
    ada.start(device("ada", {lost.address()}));
    tea = ada.put("order", "tea");
    ASSERT_TRUE(lost.shop.wait_for(tea, patience));
    ASSERT_TRUE(eventually([&] { return ada.shop.pending() == 0; })) << "unsent changes take the new name";
    ada.node.reset();
  }
  Peer fresh(hub("hub-2", "* shop write"));
  NodeOptions options = device("phone/ada", {fresh.address()});
  const auto renamed = make_certificate(authority, "phone/ada", hour, CertificateUse::device, {"ada"});
  ASSERT_TRUE(renamed);
  options.security.certificate = file("renamed.pem", renamed->certificate);
  options.security.key = file("renamed.key", renamed->key);
  ada.start(options);
  EXPECT_TRUE(fresh.shop.wait_for(tea, patience)) << "the change must keep its id";
  EXPECT_TRUE(fresh.shop.wait_for(ada.put("order", "coffee"), patience));
}

TEST_F(DeviceAccess, ANodeKeepsItsNameWhileItRuns) {
  Peer a(hub("hub-1", ""));
  const auto other = make_certificate(authority, "hub-2", hour);
  file("hub-1.pem", other->certificate);
  file("hub-1.key", other->key);
  const auto reloaded = a.node->reload();
  ASSERT_FALSE(reloaded);
  EXPECT_EQ(reloaded.error().detail,
            "this node is now named 'hub-2', not 'hub-1': stop it, and start it again");
}

// docs/users/security.md shows this.
TEST_F(DeviceAccess, WhatAThiefWroteCanBeRemoved_R_SEC_3) {
  Peer a(hub("hub-1", "* shop write"));
  Peer thief(device("phone/ada", {a.address()})), bob(device("bob", {a.address()}));
  ASSERT_TRUE(a.shop.wait_for(bob.put("order", "tea"), patience));
  const auto spam = thief.shop.update([](Update& tx) {
    tx.set("cart").insert("spam");
    tx.counter("sold").add(1'000);
  });
  ASSERT_TRUE(spam);
  ASSERT_TRUE(bob.shop.wait_for(*spam, patience));
  file("policy", "* shop write\nphone/ada * none");
  std::optional<Node>& node = a.node;

  ASSERT_TRUE(node->reload());
  const auto erased = node->erase_by("phone/ada", "shop");
  ASSERT_TRUE(erased);
  EXPECT_EQ(*erased, 2U);
  ASSERT_TRUE(bob.shop.wait_for(a.shop.version(), patience));
  EXPECT_EQ(bob.shop.to_json().value_or("?"), R"({"m":{"order":"tea"}})");
  EXPECT_EQ(*node->erase_by("phone/ada", "shop"), 0U);
  EXPECT_FALSE(node->erase_by("phone/ada", "shpo"));
}

// docs/operate/operations.md shows this.
TEST_F(DeviceAccess, AHubAdoptsWhatTheNamedDevicesHadFromALostHub_R_AE_5) {
  const std::string policy = "* shop write";
  Peer ada, bob, eve;
  for (const auto& [peer, name] : {std::pair(&ada, "till/ada"), {&bob, "till/bob"}, {&eve, "eve"}}) {
    Peer lost(hub("hub-1", policy));
    peer->start(device(name, {lost.address()}));
    ASSERT_TRUE(peer->shop.wait_for(lost.put(name, "from the hub"), patience));
    peer->node.reset();
  }
  Peer a(hub("hub-1", policy));
  ada.start(device("till/ada", {a.address()}));
  ASSERT_TRUE(eventually([&] { return ada.connected() == 1; }));
  const Version order = ada.put("order", "tea");

  std::optional<Node>& node = a.node;
  const auto adopting = node->adopt("till/*", "shop");
  ASSERT_TRUE(adopting);
  ASSERT_TRUE(a.shop.wait_for(order, patience));
  eve.start(device("eve", {a.address()}));
  ASSERT_TRUE(eve.shop.wait_for(order, patience));
  bob.start(device("till/bob", {a.address()}));  // It connects after the call.
  ASSERT_TRUE(eventually([&] { return eve.get("till/bob").has_value(); }));
  EXPECT_EQ(a.get("eve"), std::nullopt);
  EXPECT_TRUE(
      eventually([&] { return a.log.count(LogLevel::info, "adopted what a device had of shop") == 2; }));

  // Eve wasn't adopted, so she gives up what only she has.
  Replica* const replica = &eve.replica;
  const auto given_up = replica->start_over("shop");
  ASSERT_TRUE(given_up) << to_string(given_up.error());
  EXPECT_THAT(*given_up, ::testing::HasSubstr(R"("eve":"from the hub")"));
  EXPECT_TRUE(eventually([&] { return agree(a, eve); }));
  EXPECT_TRUE(a.shop.wait_for(eve.put("next", "order"), patience));
}

TEST_F(DeviceAccess, AdoptSaysWhatIsWrongWithACall) {
  Peer a(hub("hub-1", "* shop write")), plain(quick());
  Peer ada(device("ada", {a.address()}));
  const auto why = [](const Result<void>& result) { return result ? "" : result.error().detail; };
  using ::testing::HasSubstr;
  EXPECT_THAT(why(a.node->adopt("ada", "shpo")), HasSubstr("no keyspace \"shpo\""));
  EXPECT_THAT(why(a.node->adopt("*/ada", "shop")), HasSubstr("a star may only stand at the end"));
  EXPECT_THAT(why(a.node->adopt("ada", "votes/names")), HasSubstr("only voters"));
  EXPECT_THAT(why(ada.node->adopt("ada", "shop")), HasSubstr("this node is a device"));
  EXPECT_THAT(why(plain.node->adopt("ada", "shop")), HasSubstr("no security"));
}

// It greets like a hub, so that it could tell others who belongs to the cluster.
TEST_F(DeviceAccess, ADeviceThatSaysItIsAHubIsNone_R_SEC_3) {
  Peer a(hub("hub-1", "ada shop write"));
  const auto certificate = TlsContext::read(device("ada", {}).security, "test");
  ASSERT_TRUE(certificate) << certificate.error().detail;
  Replica replica = *Replica::open();
  TlsPeer ada(a.node->port(), *certificate);
  ASSERT_TRUE(ada.greet(replica, "test"));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
  EXPECT_EQ(a.peers(State::connected).front().role, PeerState::Role::device);
}

TEST_F(DeviceAccess, AHandshakeDoesNotOutliveItsPolicy_R_SEC_3) {
  Peer a(hub("hub-1", "ada shop write"));
  Replica replica = *Replica::open();
  TlsPeer ada(a.node->port(), *TlsContext::read(device("ada", {}).security, "test"));
  ASSERT_TRUE(eventually([&] { return a.peers(State::handshaking).size() == 1; }));
  file("policy", "ada * none");
  ASSERT_TRUE(a.node->reload());
  std::promise<void> reloaded;
  a.node->post([&] { reloaded.set_value(); });
  reloaded.get_future().wait();
  EXPECT_FALSE(ada.greet(replica, "test"));
}

TEST(Policy, NamesTheLineThatDecides) {
  const auto policy = Policy::parse(
      "# name      keyspaces  access\n"
      "phone/*     orders*    write   # also orders/2026\n"
      "\n"
      "phone/*     *          read\n"
      "phone/ada   *          none\r\n");
  ASSERT_TRUE(policy) << policy.error().detail;
  const auto check = [&](std::string_view name, bool is_hub, std::string_view keyspace) {
    const Policy::Verdict verdict = policy->check(name, is_hub, keyspace);
    EXPECT_EQ(policy->rules_for(name, is_hub, {}).of(keyspace), verdict.access) << name << keyspace;
    return std::pair(verdict.access, verdict.line);
  };
  EXPECT_EQ(check("phone/bob", false, "orders/2026"), std::pair(Access::write, std::size_t{2}));
  EXPECT_EQ(check("phone/bob", false, "menu"), std::pair(Access::read, std::size_t{4}));
  EXPECT_EQ(check("phone/ada", false, "orders"), std::pair(Access::none, std::size_t{5}));
  EXPECT_EQ(check("tablet", false, "menu"), std::pair(Access::none, std::size_t{0}));
  EXPECT_EQ(check("hub", true, "menu"), std::pair(Access::carry, std::size_t{0}));
  EXPECT_EQ(check("phone/hub", true, "menu"), std::pair(Access::read, std::size_t{4}));
}

TEST(Policy, SaysWhatIsWrongInWhichLine) {
  const auto why = [](std::string_view text) {
    const auto policy = Policy::parse(text);
    return policy ? std::string("nothing") : policy.error().detail;
  };
  EXPECT_EQ(why(""), "nothing");
  EXPECT_EQ(why("a b read\na b"),
            "line 2: a line needs a name, keyspaces and an access, with spaces between");
  EXPECT_EQ(why("a*b c read"), "line 1: a star may only stand at the end");
  EXPECT_EQ(why("a b wite"), "line 1: 'wite' isn't an access: use none, read, write or carry");
}

}  // namespace
}  // namespace syncline
