// Causes the errors that docs/troubleshooting.md explains, and checks that the page has exactly their
// messages.
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/keys.h"
#include "sync/tuning.h"
#include "tests/docs/shown.h"
#include "tests/net/certificates.h"
#include "tests/net/fixture.h"
#include "tests/net/raw_peer.h"
#include "tests/support/folder.h"

namespace syncline {
namespace {

using docs::expect_shown;
using docs::read;
using std::chrono::milliseconds;
using test::CertificateFiles;
using test::DeadPort;
using test::eventually;
using test::Peer;
using test::quick;
using test::RawPeer;
using test::SilentPort;
using test::State;

NodeOptions here() {
  auto options = quick();
  options.cluster = "corner-shop";
  return options;
}

TEST(Troubleshooting, AnotherCluster) {
  Peer a(here());
  Peer b;
  auto options = here();
  options.cluster = "main-street";
  options.join = {a.address()};
  b.start(std::move(options));
  ASSERT_TRUE(eventually([&] { return b.error(State::waiting) != "" && a.error(State::refused) != ""; }));
  // The side that gets the other's name first reports it. The other side may only learn why its peer left.
  expect_shown(a.error(State::refused));
  expect_shown(b.error(State::waiting));
}

TEST(Troubleshooting, AStoreOfAnotherCluster) {
  Peer a(here());
  a.node.reset();
  auto options = here();
  options.cluster = "main-street";
  const auto started = Node::start(a.replica, std::move(options));
  ASSERT_FALSE(started);
  expect_shown(to_string(started.error()));
}

TEST(Troubleshooting, APortThatIsTaken) {
  Peer a(here());
  Peer b;
  auto options = here();
  options.listen = a.address();
  const auto started = Node::start(b.replica, std::move(options));
  ASSERT_FALSE(started);
  expect_shown(to_string(started.error()), {{a.address(), "127.0.0.1:7946"}});
}

TEST(Troubleshooting, PlaintextOffThisMachine) {
  Peer a;
  auto options = here();
  options.listen = "0.0.0.0:7946";
  const auto started = Node::start(a.replica, std::move(options));
  ASSERT_FALSE(started);
  expect_shown(to_string(started.error()));
}

TEST(Troubleshooting, AMissingSecret) {
  Replica replica = *Replica::open();
  syncline::NodeOptions options{.cluster = "corner-shop", .join = {"till-1.example:7946"}};
  options.security.secret = "shop.secret";
  auto node = syncline::Node::start(replica, options);
  ASSERT_FALSE(node);
  expect_shown(to_string(node.error()));
}

// Starts two nodes, of which the second dials the first, and compares what both say.
void expect_refusals_shown(const Security& listens, const Security& dials) {
  auto options = here();
  options.security = listens;
  Peer a(options);
  options.join = {a.address()};
  options.security = dials;
  Peer b(std::move(options));
  ASSERT_TRUE(eventually([&] { return b.error(State::waiting) != "" && a.error(State::refused) != ""; }));
  expect_shown(a.error(State::refused));
  expect_shown(b.error(State::waiting),
               {{"certificate expired", "handshake failure"}, {"unknown CA", "handshake failure"}});
}

TEST(Troubleshooting, ATokenThatTheHubDoesntKnow) {
  CertificateFiles files;
  auto options = here();
  const KeyPair authority = *make_authority("corner-shop", test::hour);
  options.security = files.files(authority, "hub", authority);
  options.security.tokens = files.file("tokens", "");
  Peer a(options);
  const auto today = std::chrono::floor<std::chrono::days>(std::chrono::system_clock::now());
  const auto token = make_token("ada", today);
  options.security = {.authority = options.security.authority,
                      .token = files.file("token", token->device_file)};
  options.listen.clear();
  options.attach = {a.address()};
  Peer b(std::move(options));
  ASSERT_TRUE(eventually([&] { return b.error(State::waiting) != "" && a.error(State::refused) != ""; }));
  expect_shown(a.error(State::refused));
  expect_shown(b.error(State::waiting));
}

TEST(Troubleshooting, SecretsThatDiffer) {
  const Folder folder;
  const Security one{.secret = folder / "one"};
  const Security other{.secret = folder / "other"};
  std::ofstream(one.secret) << *make_secret();
  std::ofstream(other.secret) << *make_secret();
  expect_refusals_shown(one, other);
  expect_refusals_shown(one, {});
  expect_refusals_shown({}, one);
}

TEST(Troubleshooting, CertificatesThatAreNotValid) {
  const Folder folder;
  const KeyPair authority = *make_authority("corner-shop", std::chrono::hours(1));
  const KeyPair foreign = *make_authority("corner-shop", std::chrono::hours(1));
  const auto make = [&](const std::string& name, const KeyPair& from, std::chrono::hours lifetime) {
    const KeyPair made = *make_certificate(from, name, lifetime);
    const Security files{.authority = folder / "authority",
                         .certificate = folder / (name + ".pem"),
                         .key = folder / (name + ".key")};
    std::ofstream(files.authority) << authority.certificate;
    std::ofstream(files.certificate) << made.certificate;
    std::ofstream(files.key) << made.key;
    return files;
  };
  const Security good = make("good", authority, std::chrono::hours(1));
  expect_refusals_shown(good, make("expired", authority, std::chrono::hours(-1)));
  expect_refusals_shown(good, make("foreign", foreign, std::chrono::hours(1)));
}

TEST(Troubleshooting, ADeviceWithoutAccess) {
  CertificateFiles keys;
  const KeyPair authority = *make_authority("corner-shop", test::hour);
  auto options = here();
  options.security = keys.files(authority, "hub", authority);
  options.security.policy = keys.file("policy", "phone shop read");
  Peer hub(options);
  options = here();
  options.listen.clear();
  options.attach = {hub.address()};
  options.security = keys.files(authority, "phone", authority, test::hour, CertificateUse::device);
  Peer phone(options);
  ASSERT_TRUE(eventually([&] { return phone.shop.access() == Access::read; }));
  const auto written = phone.shop.update([](Update& tx) { tx.counter("apples").add(1); });
  ASSERT_FALSE(written);
  expect_shown(to_string(written.error()));
  keys.file("policy", "phone shop none");
  ASSERT_TRUE(hub.node->reload());
  ASSERT_TRUE(eventually([&] { return phone.error(State::waiting).find("policy") != std::string::npos; }));
  expect_shown(phone.error(State::waiting));
}

TEST(Troubleshooting, NobodyListens) {
  const DeadPort nobody;
  auto options = here();
  options.join = {nobody.address()};
  Peer a(std::move(options));
  ASSERT_TRUE(eventually([&] { return a.error(State::waiting) != ""; }));
  expect_shown(a.error(State::waiting), {{nobody.address(), "127.0.0.1:7947"}});
}

TEST(Troubleshooting, APeerThatNeverGreets) {
  auto options = here();
  options.handshake_timeout = milliseconds(100);
  Peer a(std::move(options));
  RawPeer stranger(a.node->port());
  ASSERT_TRUE(eventually([&] { return a.error(State::refused) != ""; }));
  expect_shown(a.error(State::refused), {{"100 ms", "5000 ms"}});
}

TEST(Troubleshooting, APeerThatFallsSilent) {
  std::mutex mutex;
  std::string reason;
  const auto told = [&] {
    const std::lock_guard lock(mutex);
    return reason;
  };
  auto options = here();
  options.tick_interval = milliseconds(20);
  options.dead_after = milliseconds(100);
  options.on_peer = [&](const PeerState& peer) {
    const std::lock_guard lock(mutex);
    reason = peer.last_error;
  };
  Peer a(std::move(options));
  auto other = Replica::open();
  RawPeer silent(a.node->port());
  ASSERT_TRUE(silent.greet(*other, "corner-shop"));
  ASSERT_TRUE(eventually([&] { return told() != ""; }));
  expect_shown(told(), {{"100 ms", "10000 ms"}});
  a.node.reset();  // Stopping the node calls on_peer().
}

TEST(Troubleshooting, NotSyncedInTime) {
  Peer a(here());
  const auto synced = a.node->wait_until_synced(milliseconds(1));
  ASSERT_FALSE(synced);
  expect_shown(to_string(synced.error()));
}

TEST(Troubleshooting, NotSyncedBecauseNoLinkWorks) {
  const DeadPort nobody;
  const std::string address = nobody.address();
  auto options = here();
  options.join = {address};
  Peer a(std::move(options));
  std::string told;
  EXPECT_TRUE(eventually([&] {
    told = to_string(a.node->wait_until_synced(milliseconds(1)).error());
    return told.find(address) != std::string::npos;
  }));
  expect_shown(told, {{address, "127.0.0.1:7946"}});
}

TEST(Troubleshooting, NotSyncedWithASilentPeer) {
  Peer a(here());
  a.put("tea", "2.50");
  auto other = Replica::open();
  const Keyspace shop = other->keyspace("shop");
  RawPeer silent(a.node->port());
  ASSERT_TRUE(silent.greet(*other, "corner-shop"));
  silent.flush();
  std::string told;
  EXPECT_TRUE(eventually([&] {
    const auto synced = a.node->wait_until_synced(milliseconds(1));
    told = synced ? "" : to_string(synced.error());
    return told.find("answered yet") != std::string::npos;
  }));
  expect_shown(told, {{other->member_id(), "hub-2"}});
}

TEST(Troubleshooting, AStoreInUse) {
  const Folder folder;
  const std::string path = folder / "shop.db";
  const auto holder = Replica::open({.path = path});
  ASSERT_TRUE(holder);
  const auto second = Replica::open({.path = path});
  ASSERT_FALSE(second);
  const std::string& told = second.error().detail;
  const std::string host = told.substr(std::min(told.rfind(' '), told.size() - 1) + 1);
  expect_shown(
      to_string(second.error()),
      {{path, "shop.db"}, {"process " + std::to_string(::getpid()), "process 4711"}, {host, "till-2"}});
}

// Overwrites `text` in the file. The text must be there exactly once.
void overwrite(const std::string& path, const std::string& text, char with) {
  std::string file = read(path);
  const auto at = file.find(text);
  ASSERT_NE(at, std::string::npos);
  ASSERT_EQ(file.find(text, at + 1), std::string::npos) << "the file has this text twice";
  std::fill_n(file.begin() + static_cast<std::ptrdiff_t>(at), text.size(), with);
  std::ofstream(path, std::ios::binary) << file;
}

TEST(Troubleshooting, ADamagedLeafAndADamagedPage) {
  const Folder folder;
  ReplicaOptions options;
  options.path = folder / "shop.db";
  options.engine.log_bytes_max = options.engine.log_unsent_bytes_max = 0;
  std::string line;
  options.log = [&](LogLevel level, std::string_view text, const auto&) {
    if (level >= LogLevel::warning) line = text;
  };
  {
    Replica replica = *Replica::open(options);
    ASSERT_TRUE(replica.keyspace("shop").update([](Update& tx) { tx.reg("cart/42").set("three pears"); }));
  }
  overwrite(options.path, "three pears", '?');
  {
    Replica replica = *Replica::open(options);
    const auto found = replica.keyspace("shop").reg("cart/42").value();
    ASSERT_FALSE(found);
    expect_shown(to_string(found.error()));
    ASSERT_TRUE(replica.scrub());
    expect_shown(line);
  }
  const std::string file = read(options.path);
  constexpr std::size_t page_bytes = 4'096;
  overwrite(options.path, file.substr(file.find("???") / page_bytes * page_bytes, page_bytes), 0);
  Replica replica = *Replica::open(options);
  ASSERT_TRUE(replica.scrub());
  expect_shown(line);
  const auto refused = replica.keyspace("shop").reg("cart/42").value();
  ASSERT_FALSE(refused);
  expect_shown(to_string(refused.error()));
}

TEST(Troubleshooting, TooLarge) {
  Peer a;
  const auto value = a.shop.update([](Update& tx) { tx.reg("photo").set(std::string(100'000, 'x')); });
  ASSERT_FALSE(value);
  expect_shown(to_string(value.error()));
  const auto key = a.shop.update([](Update& tx) { tx.reg(std::string(20'000, 'k')).set(1); });
  ASSERT_FALSE(key);
  expect_shown(to_string(key.error()));
  const auto change = a.shop.update([](Update& tx) {
    for (int i = 0; i < 400; ++i) tx.map("photos").set(std::to_string(i), std::string(60'000, 'x'));
  });
  ASSERT_FALSE(change);
  expect_shown(to_string(change.error()));
}

TEST(Troubleshooting, AnUpdateInsideAnUpdate) {
  Peer a;
  std::string inner;
  const auto outer = a.shop.update([&](Update& tx) {
    tx.counter("c").add(1);
    const auto refused = a.shop.update([](Update& again) { again.counter("c").add(1); });
    if (!refused) inner = to_string(refused.error());
  });
  ASSERT_TRUE(outer);
  expect_shown(inner);
}

TEST(Troubleshooting, AClockThatIsWrong) {
  constexpr Time noon{std::chrono::hours(1), std::chrono::hours(24 * 365 * 50)};
  std::string line;
  ReplicaOptions options;
  options.clock = [=] { return noon; };
  options.log = [&](LogLevel, std::string_view text, const auto& fields) {
    line = text;
    for (const auto& [name, value] : fields) line += " " + name + "=" + value;
  };
  Replica right = *Replica::open(std::move(options));
  ReplicaOptions tomorrow;
  tune(tomorrow.engine).entropy = {1, 2, 3, 4};
  tomorrow.clock = [=] { return Time{noon.monotonic, noon.wall + std::chrono::hours(24)}; };
  Replica wrong = *Replica::open(std::move(tomorrow));
  Keyspace here = right.keyspace("shop");
  Keyspace there = wrong.keyspace("shop");
  auto to_wrong = right.connect({}, nullptr);
  auto to_right = wrong.connect({}, nullptr);
  const auto carry = [](Replica::Link& from, Replica::Link& to) {
    bool any = false;
    while (const auto frame = from.send()) any = to.receive(*frame).has_value();
    return any;
  };
  const auto drain = [&] {
    for (bool more = true; more;) {
      more = carry(*to_wrong, *to_right);
      more = carry(*to_right, *to_wrong) || more;
    }
  };
  drain();
  ASSERT_TRUE(there.update([](Update& tx) { tx.reg("r").set(1); }));
  drain();
  EXPECT_EQ(*here.reg("r").value(), Value(1));  // The change was applied all the same.
  expect_shown(line);
}

TEST(Troubleshooting, BelowTheLog) {
  Replica replica = *Replica::open({.engine = {.log_bytes_max = 1'000, .log_unsent_bytes_max = 1'000}});
  Keyspace shop = replica.keyspace("shop");
  const auto first = shop.update([](Update& tx) { tx.counter("c").add(1); });
  ASSERT_TRUE(first);
  ASSERT_TRUE(shop.update([](Update& tx) { tx.erase("c"); }));
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(
        shop.update([&](Update& tx) { tx.map("m").set(std::to_string(i), "a value of some length"); }));
  }
  const auto changed = shop.changes_since(*first);
  ASSERT_FALSE(changed);
  expect_shown(to_string(changed.error()));
}

TEST(Troubleshooting, APeerThatDoesntAnswer) {
  const SilentPort nobody;
  auto options = here();
  options.join = {nobody.address()};
  options.handshake_timeout = milliseconds(100);
  Peer a(std::move(options));
  ASSERT_TRUE(eventually([&] { return a.error(State::waiting) != ""; }));
  expect_shown(a.error(State::waiting), {{"100 ms", "5000 ms"}});
}

}  // namespace
}  // namespace syncline
