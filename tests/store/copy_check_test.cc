// A device asks its hub what it has, before a removal or a demotion takes the device's copy.
#include <set>

#include "store/disk/journal/journal.h"
#include "sync/grants/peer_roles.h"
#include "tests/store/delivery_fixture.h"
#include "tests/support/sanitizer.h"

namespace syncline {
namespace {

class CheckedCopy : public DeviceAndHub {
 protected:
  CheckedCopy() {
    device_options = [this] { return ReplicaOptions{.store = journal, .host_runs = true}; };
    begin();
  }

  static AccessRules with_role(const char* role, Access access, std::uint64_t serial) {
    AccessRules rules = nothing();
    rules.set_roles(std::make_shared<PeerRoles>(
        "ada", std::vector{Grant{"shop", role, access, serial, false, access != Access::none}}));
    return rules;
  }
  static AccessRules editor() { return with_role("editor", Access::write, 1); }
  static AccessRules viewer() { return with_role("viewer", Access::read, 2); }
  static AccessRules removed() { return with_role("", Access::none, 2); }

  void begin() {
    line.reset();
    device.reset();
    journal = must(Journal::open({}));
    start_hub();
    start_device();
    backup = open_replica(clock, seed += 10, {.hold = {""}});
  }
  void meet(AccessRules rules, std::chrono::milliseconds time = 3s) {
    line.emplace(*device, *hub, std::move(rules));
    run(time);
    line.reset();
  }
  void back_up() { EXPECT_TRUE(Wire(clock, *hub, *backup).sync()); }
  void restore() {
    start_hub();
    EXPECT_TRUE(Wire(clock, *hub, *backup).sync());
  }
  void restart() {
    if (!device->keyspaces().empty()) must(shop().flush());
    const std::string bytes = journal->take_entry(true)->bytes;
    device.reset();
    journal = must(Journal::open(bytes));
    start_device();
  }
  // The hub is back at "tea". It had acknowledged "order", and sent "cake".
  void lose_changes() {
    put(*hub, "tea");
    back_up();
    put(*hub, "cake");
    put(*device, "order");
    meet(editor());
    restore();
  }
  std::string aside() {
    std::string text;
    for (const SetAside& item : must(device->set_aside())) text.append(item.values);
    return text;
  }
  // Each key of these tests is one letter.
  static std::set<char> keys_in(std::string_view json) {
    std::set<char> keys;
    for (const char each : json)
      if (each >= 'a' && each <= 'z') keys.insert(each);
    return keys;
  }
  static std::set<char> keys_of(Replica& replica) {
    const auto keyspace = replica.find_keyspace("shop");
    return keyspace ? keys_in(must(keyspace->to_json())) : std::set<char>();
  }
  void play(std::string_view trace) {
    begin();
    std::string key = "a";
    for (const char step : trace) {
      if (step == 'D' || step == 'H') put(step == 'D' ? *device : *hub, key);
      if (step == 'S') meet(editor());
      if (step == 'B') back_up();
      if (step == 'R') restore();
      if (step == 'K') restart();
      ++key.front();
    }
  }

  std::shared_ptr<Journal> journal;
  std::optional<Replica> backup;
};

TEST_F(CheckedCopy, ARemovalSetsAsideWhatTheHubLostWhileTheDeviceWasAway) {
  lose_changes();
  meet(removed());
  EXPECT_TRUE(device->keyspaces().empty());
  EXPECT_EQ(aside(), R"({"cake":1,"order":1})");
}

TEST_F(CheckedCopy, ADemotionKeepsThatInPlaceEvenIfWorkWaits) {
  lose_changes();
  put(*device, "waits");
  meet(viewer(), 6s);
  EXPECT_EQ(must(shop().to_json()), R"({"cake":1,"order":1,"tea":1,"waits":1})");
  EXPECT_EQ(shop().delivery().state, Delivery::State::refused);
}

TEST_F(CheckedCopy, ALinkThatEndsBeforeTheAnswerCostsNothing) {
  for (auto time = 50ms; time <= 300ms; time += 50ms) {
    begin();
    lose_changes();
    meet(removed(), time);
    restart();
    meet(removed());
    EXPECT_EQ(aside(), R"({"cake":1,"order":1})") << time.count();
  }
}

TEST_F(CheckedCopy, WithoutALossNothingIsSetAside) {
  put(*hub, "tea");
  put(*device, "order");
  meet(editor());
  meet(removed());
  EXPECT_TRUE(device->keyspaces().empty());
  EXPECT_EQ(aside(), "");
}

// Steps: the Device or the Hub writes, they Sync, the hub is Backed up or Restored, the device is Killed.
TEST_F(CheckedCopy, AfterAnyShortHistoryARemovalSetsAsideWhatTheHubLacks) {
  std::vector<std::string> traces{"D", "H"};
  for (std::size_t next = 0; next < traces.size(); ++next) {
    const std::string trace = traces[next];
    for (const char step : std::string_view("DHSBRK"))
      if (trace.size() < (is_sanitized ? 4U : 6U) && step != trace.back()) traces.push_back(trace + step);
    if (trace.find('S') == std::string::npos) continue;
    play(trace);
    std::set<char> only_here = keys_of(*device);
    for (const char key : keys_of(*hub)) only_here.erase(key);
    meet(removed());
    ASSERT_TRUE(device->keyspaces().empty()) << trace;
    ASSERT_THAT(keys_in(aside()), ::testing::IsSupersetOf(only_here)) << trace;
    // A killed device may have forgotten an acknowledgement.
    ASSERT_TRUE(keys_in(aside()) == only_here || trace.find('K') != std::string::npos) << trace;
  }
}

}  // namespace
}  // namespace syncline
