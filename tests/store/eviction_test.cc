// What a device does with the entries that its hubs send. tests/net/grants_test.cc has the hubs' side.
#include <filesystem>
#include <fstream>
#include <sstream>

#include "store/disk/journal/journal.h"
#include "store/grants/replica_grants.h"
#include "store/open/peer_link.h"
#include "sync/grants/peer_roles.h"
#include "tests/store/delivery_fixture.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

std::string golden_grants(const char* name) {
  std::ostringstream bytes;
  bytes << std::ifstream(source_path("tests/store/golden_grants/") + name, std::ios::binary).rdbuf();
  return bytes.str();
}

class Eviction : public DeviceAndHub {
 protected:
  Eviction() { put(*hub, "menu"); }

  static Grant editor(std::uint64_t serial) { return {"shop", "editor", Access::write, serial, false, true}; }
  static Grant viewer(std::uint64_t serial) { return {"shop", "viewer", Access::read, serial, false, true}; }
  static Grant removed(std::uint64_t serial) { return {.keyspace = "shop", .serial = serial}; }
  static AccessRules with(std::vector<Grant> entries, AccessRules access = nothing(),
                          std::string user = "ada") {
    access.set_roles(std::make_shared<PeerRoles>(std::move(user), std::move(entries)));
    return access;
  }
  void work_offline(std::uint64_t serial, const Value& value = 2) {
    connect(with({editor(serial)}));
    shop();
    run(2s);
    line.reset();
    put(*device, "order", value);
  }
  std::string copy() {
    const auto json = shop().to_json();
    return json ? *json : name(json.error().code);
  }
  std::string aside() {
    std::string text;
    for (const SetAside& item : must(device->set_aside()))
      text.append(cause_of(*item.obstacle)).append(item.values);
    return text;
  }
  void use_journal(const std::string& bytes) {
    journal = must(Journal::open(bytes));
    device_options = [this] { return ReplicaOptions{.store = journal, .host_runs = true}; };
    start_device();
  }
  // Gives a new link these messages of features.
  static Result<void> tell(Replica& replica, bool attached, const std::vector<FeatureMessage>& messages) {
    Encoder encoder;
    std::string bytes = encoder.encode(Hello{.cluster = "default"}).front();
    for (const FeatureMessage& each : messages) bytes += encoder.encode_feature(each).front();
    return replica.connect({.attached = attached}, nullptr)->receive(bytes);
  }

  const std::string menu = R"({"menu":1})";
  std::shared_ptr<Journal> journal;
};

TEST_F(Eviction, ARemovalSetsWorkAsideAndDeniesTheHandles) {
  work_offline(1);
  Keyspace handle = shop();
  int calls = 0;
  const Subscription watch = Grants(*device).watch([&] { ++calls; });
  connect(with({removed(2)}));
  EXPECT_EQ(handle.update([](Update& tx) { tx.reg("k").set(1); }).error().code, Errc::denied);
  EXPECT_EQ(PeerLink::of(*PeerLink::open(*device, {.front = 0}, nullptr)).lend("shop").error().code,
            Errc::denied);
  EXPECT_EQ(device->notices().back().kind, Notice::Kind::evicted);
  EXPECT_GT(calls, 0);
  start_device();
  EXPECT_EQ(copy(), "denied");
  EXPECT_EQ(aside(), R"(no_access{"order":2})");
  EXPECT_TRUE(device->keyspaces().empty());
  EXPECT_TRUE(Grants(*device).mine().empty());
}

TEST_F(Eviction, WorkThatNoHubEverSawIsSetAsideToo) {
  put(*device, "order");
  connect(with({removed(2)}));
  EXPECT_EQ(aside(), R"(no_access{"order":1})");
}

TEST_F(Eviction, NeitherSilenceNorAnOldRemovalNorThePolicyEvicts) {
  connect(with({editor(3)}));
  for (const AccessRules& lagging : {with({}), with({removed(2)}), with({editor(3)}, may(Access::none))}) {
    connect(lagging);
    EXPECT_EQ(copy(), menu);
    EXPECT_EQ(device_says(), "unavailable 0 no_access");
  }
}

TEST_F(Eviction, OnlyANewerEntryBringsTheKeyspaceBack) {
  connect(with({removed(2)}));
  start_device();
  connect(with({editor(1)}));
  EXPECT_EQ(copy(), "denied");
  EXPECT_TRUE(device->offered().empty());
  connect(with({viewer(3)}));
  shop();
  run(2s);
  EXPECT_EQ(copy(), menu);
}

TEST_F(Eviction, ARemovalLeavesWhatThePolicyGives) {
  work_offline(1);
  connect(with({removed(2)}, may(Access::write)));
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(aside(), "");
  EXPECT_TRUE(Grants(*device).mine().empty());
}

TEST_F(Eviction, ADemotionStartsOverOnlyIfWorkWaits) {
  work_offline(1);
  int drops = 0;
  const Subscription watch = shop().watch_drop([&] { ++drops; });
  connect(with({viewer(2)}));
  EXPECT_EQ(copy(), menu);
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(shop().access(), Access::read);
  connect(with({editor(3)}));
  connect(with({viewer(4)}));
  EXPECT_EQ(aside(), R"(read_only{"order":2})");
  EXPECT_EQ(drops, 1);
}

TEST_F(Eviction, AFullListKeepsTheWorkUntilThereIsRoom) {
  engine.log_unsent_bytes_max = 5'000;
  start_device();
  const std::string large(3'000, 'x');
  work_offline(1, large);
  connect(with({viewer(2)}));
  work_offline(3, large);
  connect(with({removed(4)}));
  start_device();
  EXPECT_EQ(must(shop().reg("order").value()), Value(large));
  must(device->dismiss(1));
  EXPECT_EQ(copy(), "denied");
  EXPECT_EQ(aside(), R"(no_access{"order":")" + large + "\"}");
}

TEST_F(Eviction, ARoleMakesNoDeviceDownload) {
  device = open_replica(clock, 99, {.hold = {""}});
  connect(with({editor(1)}));
  EXPECT_EQ(Grants(*device).mine(), std::vector{editor(1)});
  EXPECT_TRUE(device->keyspaces().empty());
}

TEST_F(Eviction, AnotherUserInheritsNoEntries) {
  connect(with({removed(9)}));
  connect(with({viewer(1)}, nothing(), "bob"));
  EXPECT_EQ(Grants(*device).entries(), std::vector{viewer(1)});
}

TEST_F(Eviction, AJournalKeepsTheEntryButNotTheData) {
  use_journal("");
  connect(with({editor(1)}));
  EXPECT_NE(journal->take_entry(true)->bytes.find("menu"), std::string::npos);
  connect(with({removed(2)}));
  const std::string saved = journal->take_entry(true)->bytes;
  EXPECT_EQ(saved.find("menu"), std::string::npos);
  use_journal(saved);
  EXPECT_EQ(copy(), "denied");
}

TEST_F(Eviction, AFactOfAnySizeSurvivesARestart) {
  for (const std::string& fact : {std::string(100'000, 'a') + 'z', std::string("b"), std::string()}) {
    must(ReplicaGrants(Grants(*device)).store_fact("fact", fact));
    start_device();
    EXPECT_EQ(ReplicaGrants(Grants(*device)).fact("fact"), fact);
  }
}

TEST_F(Eviction, OnlyAHubCanEvictAndUnknownFeaturesAreIgnored) {
  hub->keyspace("gone");
  const std::string entries = golden_grants("entries.bin");
  EXPECT_TRUE(
      tell(*hub, false, {{FeatureMessage::list, "\1\77"}, {63, "later"}, {FeatureMessage::grants, entries}}));
  EXPECT_TRUE(hub->find_keyspace("gone"));
  EXPECT_EQ(tell(*device, true, {{FeatureMessage::grants, entries.substr(0, 5)}}).error().code,
            Errc::malformed);
}

TEST_F(Eviction, TheGoldenMessagesAndTheGoldenStoreGiveTheSameEntries) {
  const auto check = [this] {
    device->keyspace("project/ada/1");
    device->keyspace("project/bob/1");
    EXPECT_EQ(Grants(*device).entries(),
              (std::vector<Grant>{{.keyspace = "gone", .serial = 300}, editor(7)}));
    EXPECT_EQ(Grants(*device).mine(),
              (std::vector<Grant>{{"project/ada/1", "owner", Access::write, 0, true}, editor(7)}));
  };
  use_journal("");
  must(tell(*device, true,
            {{FeatureMessage::grants, golden_grants("user.bin")},
             {FeatureMessage::grants, golden_grants("entries.bin")}}));
  if (const char* const path = std::getenv("SYNCLINE_WRITE_GOLDEN_GRANTS"))
    std::ofstream(path, std::ios::binary) << journal->take_entry(true)->bytes;
  check();
  use_journal(golden_grants("device.journal"));
  check();
}

TEST(GrantBytes, RequestsAndAnswersAreTheGoldenOnes) {
  const std::string request =
      request_bytes({GrantRequest::Kind::invite, "shop", "bob", "viewer", "c0de", 1s, 9});
  EXPECT_EQ(request, golden_grants("request.bin"));
  EXPECT_EQ(request_bytes(must(read_grant_request(request))), request);
  const std::string answer = answer_bytes(GrantAnswer{{{"shop", "viewer", Access::read, 7}},
                                                      {{"ada", "owner", {{1, 2, 3}}}},
                                                      {"c0de", 1s},
                                                      {{"a"}, {"b"}, {"c"}}});
  EXPECT_EQ(answer, golden_grants("answer.bin"));
  EXPECT_EQ(answer_bytes(read_grant_answer(answer)), answer);
  EXPECT_EQ(answer_bytes(failure(Errc::denied, "no")), golden_grants("error.bin"));
  EXPECT_EQ(read_grant_answer(golden_grants("error.bin")).error().code, Errc::denied);
}

TEST(GrantBytes, InvitationsAreListedAndRevokedWithTheGoldenOnes) {
  const std::string revoke = golden_grants("revoke.bin");
  EXPECT_EQ(request_bytes({.kind = GrantRequest::Kind::revoke, .keyspace = "shop", .code = "c0de", .id = 9}),
            revoke);
  EXPECT_EQ(request_bytes(must(read_grant_request(revoke))), revoke);
  const std::string open = golden_grants("invitations.bin");
  EXPECT_EQ(answer_bytes(GrantAnswer{.invitations = {{"c0de", "viewer", "ada", 1s}}}), open);
  EXPECT_EQ(answer_bytes(read_grant_answer(open)), open);
}

}  // namespace
}  // namespace syncline
