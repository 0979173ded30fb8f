// Grants on a Node's own port. tests/service/grants_test.py has WebSockets, several hubs and restores.
#include "store/grants.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>

#include "net/grants/grant_change.h"
#include "tests/net/certificates.h"
#include "tests/net/fixture.h"

namespace syncline {
namespace {

using namespace test;

constexpr std::string_view project_roles =
    R"({"project/{owner}/*":{"roles":{"owner":"manage","editor":"write","viewer":"read"}}})";
constexpr const char* plans = "project/ada/plans";

template <class T>
std::string grant_outcome(const Result<T>& result) {
  return result ? "ok" : name(result.error().code);
}

class NodeGrants : public ::testing::Test, protected CertificateFiles {
 protected:
  NodeOptions hub_options(const std::string& policy) {
    NodeOptions options = quick();
    options.security = files(authority, "hub", authority);
    options.security.rules = file("app.json", std::string(project_roles));
    if (!policy.empty()) options.security.policy = file("policy", policy);
    options.security.check_token = [](std::string_view token) -> Result<Login> {
      return Login{
          std::string(token), std::chrono::system_clock::now() + hour, {{"agreed/grants", Access::write}}};
    };
    return options;
  }
  void start(NodeOptions options) {
    hub.start(std::move(options));
    hub.replica.keyspace(plans);
  }
  Replica& device(const std::string& user) {
    NodeOptions options = attached({hub.address()});
    options.security.authority = file("authority", authority.certificate);
    options.security.user = user;
    options.backoff_max = hour;
    EXPECT_TRUE(peers.emplace_back(options).node->log_in(user));
    return peers.back().replica;
  }
  Replica& other_hub(const std::string& its_name) {
    NodeOptions options = quick({hub.address()});
    options.security = files(authority, its_name, authority);
    return peers.emplace_back(options).replica;
  }
  static bool is_offered(Replica& replica, const std::string& keyspace) {
    return std::ranges::count(replica.offered(), keyspace) > 0;
  }
  static std::string write(Replica& replica) {
    return grant_outcome(replica.keyspace(plans).update([](Update& tx) { tx.reg("title").set("Plans"); }));
  }

  Peer hub;
  std::deque<Peer> peers;
};

TEST_F(NodeGrants, UsersShareAKeyspaceUntilItIsDeleted) {
  start(hub_options(""));
  Replica& replica = device("ada");
  Replica& carls = device("carl");
  syncline::Grants grants(replica);
  auto given = grants.set("project/ada/plans", "bob", "editor");
  auto invitation = grants.invite("project/ada/plans", "viewer");
  ASSERT_TRUE(given && invitation);
  EXPECT_EQ(Grants(carls).accept(invitation->code).value().keyspace, plans);
  EXPECT_EQ(Grants(carls).mine().at(0).role, "viewer");
  EXPECT_EQ(write(carls), "denied");

  Replica& bobs = device("bob");
  EXPECT_EQ(write(bobs), "ok");
  ASSERT_TRUE(eventually([&] { return !carls.keyspace(plans).version().empty(); }));
  EXPECT_TRUE(grants.remove(plans, "bob"));
  EXPECT_TRUE(eventually([&] { return !bobs.find_keyspace(plans); }));
  const auto writers = Grants(carls).writers(plans).value();
  EXPECT_EQ(user_of(writers, carls.keyspace(plans).describe("title").value().at(0).dot.actor),
            &writers.at(1));
  EXPECT_EQ(writers.at(1).user, "bob");
  EXPECT_EQ(peers.front().node->metrics().links.lost, 0U);  // Ada's own entry never changed.

  EXPECT_TRUE(grants.delete_keyspace(plans));
  EXPECT_EQ(write(hub.replica), "denied");
  EXPECT_TRUE(grants.mine().empty());
  EXPECT_TRUE(eventually([&] { return !carls.find_keyspace(plans); }));
}

TEST_F(NodeGrants, ASeriesOfChangesEndsNoLink) {
  start(hub_options(""));
  const Grants bobs(device("bob"));
  for (std::size_t count = 1; count <= 16; ++count) {
    const auto invitation = Grants(hub.replica).invite("project/ada/" + std::to_string(count), "viewer");
    ASSERT_TRUE(bobs.accept(invitation.value().code));
    ASSERT_EQ(bobs.mine().size(), count);
  }
  EXPECT_EQ(peers.back().node->metrics().links.lost, 0U);
}

TEST_F(NodeGrants, AKeyspaceThatWasRefusedSyncsOnceItsRoleComes) {
  hub.replica = Replica::open({.hold = {""}}).value();
  start(hub_options(""));
  Replica& bobs = device("bob");
  for (const char* const keyspace : {plans, "project/ada/new"}) {
    ASSERT_TRUE(
        eventually([&] { return bobs.keyspace(keyspace).delivery().obstacle == Obstacle::no_access; }));
    for (const char* const role : {"viewer", "editor", "viewer", "editor"})
      ASSERT_TRUE(Grants(hub.replica).set(keyspace, "bob", role));
    EXPECT_TRUE(eventually([&] {
      const Delivery now = bobs.keyspace(keyspace).delivery();
      return now.state == Delivery::State::synced && now.access == Access::write;
    }));
  }
  EXPECT_EQ(peers.back().node->metrics().links.lost, 0U);
}

TEST_F(NodeGrants, ARemovalLowersTheAccessOnAnOpenLink) {
  start(hub_options("user:* project/* read"));
  ASSERT_TRUE(Grants(hub.replica).set(plans, "bob", "editor"));
  const Keyspace bobs = device("bob").keyspace(plans);
  ASSERT_TRUE(eventually([&] { return bobs.delivery().access == Access::write; }));
  ASSERT_TRUE(Grants(hub.replica).remove(plans, "bob"));
  EXPECT_TRUE(eventually([&] { return bobs.delivery().access == Access::read; }));
}

TEST_F(NodeGrants, OnlyAHubWithItsOwnLineGetsTheGrants) {
  start(hub_options("user:* * write\ntill * carry\ngroup project/* carry\ngroup agreed/grants carry"));
  ASSERT_TRUE(Grants(hub.replica).set(plans, "bob", "viewer"));
  Replica& group = other_hub("group");
  for (Replica* const each : {&group, &other_hub("till"), &device("ada")}) {
    ASSERT_TRUE(eventually([&] { return is_offered(*each, plans); }));
    EXPECT_EQ(is_offered(*each, "agreed/grants"), each == &group);
    EXPECT_EQ(is_offered(*each, "votes/grants"), each == &group);
  }
}

TEST_F(NodeGrants, RolesAddToWhatTheApplicationAnswers) {
  NodeOptions options = hub_options("");
  options.security.access = [](std::string_view, std::string_view) { return Access::read; };
  start(options);
  ASSERT_TRUE(Grants(hub.replica).set(plans, "bob", "editor"));
  Replica& bobs = device("bob");
  EXPECT_TRUE(eventually([&] { return bobs.keyspace(plans).access() == Access::write; }));
  EXPECT_FALSE(is_offered(bobs, "agreed/grants"));
  EXPECT_TRUE(Grants(bobs).remove(plans, "bob"));
  EXPECT_EQ(bobs.keyspace(plans).access(), Access::read);
}

TEST_F(NodeGrants, ACallWithoutAHubFailsAndNeverTakesEffect) {
  start(hub_options(""));
  hub.node->pause();
  Replica& adas = device("ada");
  EXPECT_EQ(grant_outcome(Grants(adas, milliseconds(1)).set(plans, "bob", "viewer")), "no_peer");
  hub.node->resume();
  EXPECT_EQ(Grants(adas).of(plans).value().size(), 1U);
  EXPECT_EQ(grant_outcome(Grants(adas).delete_user("bob")), "denied");
}

// Makes changes in an ordinary keyspace, with a clock of its own.
class GrantChanges : public ::testing::Test {
 protected:
  std::string as(const std::string& user, absl::FunctionRef<void(granting::GrantChange&)> make) {
    const granting::GrantChange::Asker asker{user, user.empty(), [](auto, auto) { return false; }};
    return grant_outcome(peer.shop.update([&](Update& tx) {
      granting::GrantChange change(tx, *roles, asker, now);
      make(change);
    }));
  }
  std::string set(const std::string& caller, const char* user, const char* role,
                  const char* keyspace = plans) {
    return as(caller, [&](auto& change) { change.set(keyspace, user, role); });
  }
  std::string invite(const char* hash, const char* keyspace = plans, const char* role = "viewer") {
    return as("ada", [&](auto& change) { change.invite(keyspace, role, hash, now + milliseconds(10)); });
  }
  std::string accept(const std::string& user, const char* hash) {
    return as(user, [&](auto& change) { change.accept(hash); });
  }
  void fill(const std::string& key, std::size_t count, const Value& value) {
    EXPECT_TRUE(peer.shop.update([&](Update& tx) {
      for (std::size_t i = 0; i < count; ++i) tx.map(key).set(std::to_string(i), value);
    }));
  }
  std::string entry(const std::string& user) {
    return granting::text_in(peer.shop.map("user/" + user).find(plans).value());
  }

  Peer peer;
  std::shared_ptr<const RulesFile> roles = RulesFile::parse(project_roles).value();
  milliseconds now{500};
};

TEST_F(GrantChanges, ASerialGrowsAndIsAtLeastTheTime) {
  set("ada", "bob", "editor");
  EXPECT_EQ(entry("bob"), "500 editor");
  now = milliseconds(3);
  set("bob", "bob", "");
  EXPECT_EQ(entry("bob"), "501 none");
}

TEST_F(GrantChanges, AnInvitationEndsWithItsTimeOrItsMakersRight) {
  invite("late");
  now += milliseconds(10);
  EXPECT_EQ(accept("carl", "late"), "denied");
  invite("own");
  set("ada", "bob", "owner");
  set("bob", "ada", "");
  EXPECT_EQ(accept("ada", "own"), "denied");
  EXPECT_EQ(set("bob", "ada", "owner"), "ok");
  EXPECT_EQ(accept("carl", "own"), "denied");
}

TEST_F(GrantChanges, AnInvitationLowersNoRoleAndItsMakerDoesNotUseItUp) {
  invite("code");
  set("ada", "bob", "editor");
  EXPECT_EQ(accept("ada", "code"), "ok");
  EXPECT_EQ(accept("bob", "code"), "ok");
  EXPECT_EQ(entry("bob"), "501 editor");
  EXPECT_EQ(accept("carl", "code"), "denied");
}

TEST_F(GrantChanges, AnInvitationOverrulesNoLaterDecisionWhateverTheClocksSay) {
  invite("first", plans, "owner");
  invite("second", plans, "owner");
  now = milliseconds(3);
  set("ada", "bob", "viewer");
  EXPECT_EQ(accept("bob", "first"), "ok");
  EXPECT_EQ(entry("bob"), "502 viewer");
  set("ada", "bob", "");
  EXPECT_EQ(accept("bob", "first") + accept("bob", "second"), "denieddenied");
  invite("third");
  EXPECT_EQ(accept("bob", "third") + accept("bob", "third"), "okok");
  EXPECT_EQ(accept("carl", "third"), "denied");
}

TEST_F(GrantChanges, AmongEqualRightsAnInvitationOnlyAddsKeys) {
  roles = RulesFile::parse(R"({"project/{owner}/*": {"keys": {"*": {"write": ["editor"]},
      "bill": {"write": ["clerk"]}},
      "roles": {"owner": "manage", "editor": "write", "guest": "write", "clerk": "write", "viewer": "read"}}})")
              .value();
  invite("first", plans, "guest");
  invite("second", plans, "editor");
  invite("third", plans, "guest");
  invite("fourth", plans, "clerk");
  invite("fifth");
  for (const char* const code : {"first", "second", "third", "fourth", "fifth"})
    EXPECT_EQ(accept("bob", code), "ok");
  EXPECT_TRUE(entry("bob").ends_with("editor"));
}

TEST_F(GrantChanges, TheLastOwnerIsBoundOnlyAfterTakingPart) {
  for (const char* const keyspace : {plans, "project/ada/used"}) {
    set("ada", "bob", "owner", keyspace);
    EXPECT_EQ(set("ada", "ada", "viewer", keyspace), "ok");
  }
  as("", [](auto& change) {
    EXPECT_EQ(change.release(plans, "bob", {.has_user = true}), granting::Legacy::needs_owner);
  });
  EXPECT_EQ(set("bob", "bob", ""), "ok");
  set("bob", "carl", "viewer", "project/ada/used");
  EXPECT_EQ(set("bob", "bob", "", "project/ada/used"), "aborted");
}

TEST_F(GrantChanges, OneStrangerTakesNoRoomFromOtherGivers) {
  fill("user/bob", granting::crowded_entries, "1 viewer");
  fill("unasked/bob", granting::crowded_entries_of_giver_max, "zed");
  EXPECT_EQ(set("ada", "bob", ""), "ok");
  EXPECT_EQ(set("zed", "bob", "viewer", "project/zed/1"), "limit");
  EXPECT_EQ(entry("bob"), "500 none");
}

TEST_F(GrantChanges, StrangersCanFillOnlyAPartOfAUsersList) {
  fill("user/bob", granting::unasked_entries_max, "1 viewer");
  EXPECT_EQ(set("ada", "bob", "viewer"), "limit");
  invite("code");
  EXPECT_EQ(accept("bob", "code"), "ok");
}

TEST_F(GrantChanges, AFullKeyspaceForgetsARemovalButNotThatOfItsCreator) {
  set("ada", "bob", "owner");
  set("bob", "ada", "");
  fill(std::string("keyspace/") + plans, granting::entries_max - 2, "1 viewer");
  EXPECT_EQ(set("bob", "carl", "viewer"), "limit");
  as("bob", [&](auto& change) { change.invite(plans, "viewer", "old", 2 * now); });
  EXPECT_EQ(set("bob", "7", ""), "ok");
  EXPECT_EQ(set("bob", "carl", "viewer"), "ok");
  EXPECT_EQ(entry("7") + entry("ada"), "500 none");
  EXPECT_EQ(accept("7", "old"), "denied");
}

TEST_F(GrantChanges, InvitationsAndSharedKeyspacesHaveLimits) {
  fill(std::string("invited-to/") + plans, granting::invitations_max, 900);
  EXPECT_EQ(invite("a"), "limit");
  fill("invited-by/ada", granting::invitations_max, 900);
  EXPECT_EQ(invite("b", "project/ada/other"), "limit");
  fill("created/ada", granting::entries_max, true);
  EXPECT_EQ(as("ada", [](auto& change) { change.delete_keyspace(plans); }), "limit");
  EXPECT_EQ(set("", "bob", "viewer"), "ok");
}

}  // namespace
}  // namespace syncline
