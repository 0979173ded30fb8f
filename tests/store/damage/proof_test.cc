// No replica claims more than it has proven: neither a hub that confirms a drop, nor a device's delivery.
#include <filesystem>

#include "store/delivery/delivery_admin.h"
#include "store/dropping/drop_admin.h"
#include "store/health/departure.h"
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"
#include "tests/store/damage/damage_fixture.h"
#include "tests/store/delivery_fixture.h"

namespace syncline {
namespace {

using ::testing::HasSubstr;

// A hub in a file, which has all that an old hub is about to hand over.
class Heir : public DamagedFiles {
 protected:
  static constexpr int records = 600;  // They take several slices.

  void link(ReplicaOptions options) {
    options.hold = {"shop"};
    heir = open_replica(clock, 2'000, std::move(options));
    heir->declare_hub();
    old.declare_hub();
    put_records(old, records);
    wire.emplace(clock, old, *heir);
    ASSERT_TRUE(wire->sync());
  }
  void link_with_file() {
    link({.path = path, .scrub_period = 0ms, .host_runs = true});
    must(heir->purge());  // Moves the data out of the write-ahead log.
    expect_records(*heir, records);
  }
  void run(std::chrono::milliseconds time) {
    for (; time > 0ms; time -= 50ms, clock.advance(50ms)) {
      wire->run();
      ASSERT_TRUE(wire->drain());
    }
  }
  std::string hand_over() {
    const auto dropped = old.hand_over("shop", 0ms);
    return dropped ? "dropped" : dropped.error().detail;
  }

  std::string warnings;
  Replica old = open_replica(clock, 1'000,
                             {.host_runs = true,
                              .log =
                                  [this](LogLevel level, std::string_view text, const auto&) {
                                    if (level >= LogLevel::warning) warnings += text;
                                  },
                              .hold = {"other"}});
  std::optional<Replica> heir;
  std::optional<Wire> wire;
};

TEST_F(Heir, ReadsItsCopyOnceBeforeItConfirms) {
  link_with_file();
  EXPECT_THAT(hand_over(), HasSubstr("is still reading its copy"));
  EXPECT_THAT(hand_over(), HasSubstr("is still reading its copy"));
  run(1s);
  EXPECT_EQ(heir->metrics().leaves_scrubbed, DropAdmin(old).copies("shop", {}).leaves);
  EXPECT_EQ(hand_over(), "dropped");
  EXPECT_EQ(warnings, "");
}

// Of the first pages, each is the root of a table or an index.
class HeirWithDamagedPage : public Heir, public ::testing::WithParamInterface<std::size_t> {};
INSTANTIATE_TEST_SUITE_P(Roots, HeirWithDamagedPage, ::testing::Range<std::size_t>(0, 18));

TEST_P(HeirWithDamagedPage, ConfirmsOnlyACopyThatOpensAgain) {
  link_with_file();
  overwrite(path, GetParam() * 4'096 + 4'000, "garbage");
  EXPECT_NE(hand_over(), "dropped");
  for (int step = 0; step < 20; ++step, clock.advance(50ms)) {
    wire->run();
    static_cast<void>(wire->drain());  // A store that stops ends its links.
  }
  const bool is_dropped = hand_over() == "dropped";
  wire.reset();
  heir.reset();
  if (!is_dropped) return expect_records(old, records);
  auto reopened = Replica::open({.path = path});
  ASSERT_TRUE(reopened) << to_string(reopened.error());
  expect_records(*reopened, records);
}

TEST_F(Heir, FindsDamageBehindItsCachesAndIsRepairedFirst) {
  link_with_file();
  overwrite(path, read(path).find("note of 570."), "garbage");
  EXPECT_NE(hand_over(), "dropped");
  run(3s);
  EXPECT_THAT(hand_over(), HasSubstr("has a damaged copy"));
  run(1s);
  EXPECT_EQ(hand_over(), "dropped");
  wire.reset();
  heir.reset();
  Replica again = open_records();
  expect_records(again, records);
}

TEST_F(Heir, ReadsAgainIfItsAnswerIsOld) {
  link_with_file();
  hand_over();
  run(62s);
  std::filesystem::remove(path);
  EXPECT_THAT(hand_over(), HasSubstr("is still reading its copy"));
  run(500ms);
  EXPECT_THAT(hand_over(), HasSubstr("has a damaged copy"));
}

TEST_F(Heir, ReadsAgainAfterARequestThatGotItsAnswer) {
  link_with_file();
  Departure question({.kind = Departure::Kind::question});
  ASSERT_TRUE(HealthAdmin(old).look(question));
  run(1s);
  must(HealthAdmin(old).prove(question, 0ms));
  HealthAdmin(old).end(question, true);
  overwrite(path, read(path).find("note of 570."), "garbage");
  EXPECT_THAT(hand_over(), HasSubstr("is still reading its copy"));
}

TEST_F(Heir, OfAnOlderReleaseDoesNotCountForALeaveWhileItDrops) {
  link_with_file();                   // Like an older release, this link doesn't tell of leaving.
  Departure its_drop({}), leave({});  // Both answer in doubt.
  static_cast<void>(HealthAdmin(*heir).look(its_drop));
  ASSERT_TRUE(HealthAdmin(old).look(leave));
  run(1s);
  const Result<void> refused = HealthAdmin(old).prove(leave, 0ms);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().detail, HasSubstr("is dropping it too"));
  HealthAdmin(*heir).end(its_drop, true);
  run(1s);
  must(HealthAdmin(old).prove(leave, 0ms));
}

TEST_F(Heir, ThatCannotReadAgainCountsWithAWarning) {
  link({.host_runs = true});
  EXPECT_EQ(hand_over(), "dropped");
  EXPECT_THAT(warnings, HasSubstr("without reading its copy again"));
}

// Asks a hub with only "shop" on a new link. Returns the bodies of its answers, or the name of the error.
std::string reread_answers(Replica& hub, std::string_view question, const AccessRules& rules = {}) {
  Encoder encoder;
  Decoder decoder;
  decoder.accept_all();
  const auto link = hub.connect({}, nullptr);
  with_session(*link, &Session::limit_peer, rules);
  const auto received = link->receive(encoder.encode(Hello{.cluster = "default"}).front() +
                                      encoder.encode(Keyspaces{.names = {"absent", "shop"}}).front() +
                                      encoder.encode_feature({42, question}).front());
  if (!received) return code_of(received);
  link->run();
  std::string answers;
  while (const auto frame = link->send())
    if (const auto decoded = decoder.decode(*frame); decoded && *decoded && (*decoded)->feature)
      if ((*decoded)->feature->type == 42) answers += (*decoded)->feature->body;
  return answers;
}

TEST_F(DamagedFiles, QuestionsAboutACopyKeepTheirBytesAndBadOnesAreRefused) {
  using namespace std::string_view_literals;
  Replica hub = open_records();
  put_records(hub, 1);
  EXPECT_EQ(reread_answers(hub, "\1\1"), "\2\0"sv);
  EXPECT_EQ(reread_answers(hub, "\1\1", {{{"shop", Access::write}}, {{1, 2, 3}}}), "") << "a limited device";
  for (const std::string_view ignored : {"\1\0"sv, "\2\1"sv, "\3\1"sv, "\77\1"sv})
    EXPECT_EQ(reread_answers(hub, ignored), "");
  for (const std::string_view bad : {""sv, "\1"sv, "\1\2"sv, "\1\x81\x80\x80\x80\x10"sv})
    EXPECT_EQ(reread_answers(hub, bad), "malformed");
}

// A device and its hub in files, with equal records.
class DamagedDelivery : public DeviceAndHub {
 protected:
  DamagedDelivery() {
    start_hub_in_file();
    put_records(*hub, 100);
    connect();
    line.reset();
  }
  void start_hub_in_file() {
    hub.reset();
    start_hub({.path = folder / "hub.db", .host_runs = true, .hold = {""}});
  }
  // The replica must be purged, and must not have the text in its caches afterwards.
  void spoil(const std::string& file, std::string_view text) {
    std::fstream bytes(folder / file, std::ios::binary | std::ios::in | std::ios::out);
    const std::size_t at = std::string(std::istreambuf_iterator<char>(bytes), {}).find(text);
    ASSERT_NE(at, std::string::npos);
    bytes.seekp(static_cast<std::streamoff>(at)) << "garbage";
  }
};

TEST_F(DamagedDelivery, ADamagedCopyShowsUntilAHubHasRepairedIt) {
  must(device->purge());
  device.reset();
  spoil("device.db", "note of 70.");
  start_device();
  std::vector<std::string> seen;
  const Subscription watch =
      device->watch_deliveries([&](const Delivery& each) { seen.push_back(brief(each)); });
  must(device->scrub());
  device->run();
  EXPECT_EQ(seen, std::vector<std::string>{"offline 0 damaged"});
  DeliveryAdmin(*device).set_needs_login(true);
  EXPECT_EQ(device_says(), "offline 0 needs_login") << "no hub repairs it without a token";
  DeliveryAdmin(*device).set_needs_login(false);
  connect();
  device->run();
  EXPECT_EQ(seen.back(), "synced 0");
}

TEST_F(DamagedDelivery, ARemovedStoreIsNotSynced) {
  connect();
  std::filesystem::remove(folder / "device.db");
  run(2s);
  EXPECT_EQ(device_says(), "unavailable 0 store_stopped");
  EXPECT_EQ(code_of(device->check_writable()), "storage");
}

TEST_F(DamagedDelivery, AHubThatCannotSendItsChangesIsStalled) {
  put(*hub, "news", "a value that gets lost");
  must(hub->purge());
  hub.reset();
  spoil("hub.db", "value that gets");
  start_hub_in_file();
  must(hub->scrub());
  connect(may(Access::read));
  run(50s);
  EXPECT_EQ(device_says(), "synced 0");
  run(30s);
  EXPECT_EQ(device_says(), "unavailable 0 stalled");
  line.reset();
  EXPECT_EQ(device_says(), "offline 0");
  connect(may(Access::read));
  EXPECT_EQ(device_says(), "unavailable 0 stalled") << "a new link proves nothing";
  line.reset();
  run(60s);
  connect(may(Access::read));
  EXPECT_EQ(device_says(), "synced 0") << "a device that has slept begins anew";
  run(80s);
  EXPECT_EQ(device_says(), "unavailable 0 stalled");
  must(hub->give_up_damage("shop"));
  run(60s);
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(shop().digests(), hub->keyspace("shop").digests());
}

// The device may only read, and has the last good copy of a value.
class ReaderOfDamagedHub : public DamagedDelivery {
 protected:
  ReaderOfDamagedHub() {
    must(hub->purge());
    hub.reset();
    spoil("hub.db", "note of 70.");
    start_hub_in_file();
  }
  void expect_last_copy(bool has_it) {
    run(2s);
    EXPECT_EQ(device_says(), has_it ? "unavailable 0 hub_lost_data" : "synced 0");
    EXPECT_EQ(device->summary().safe, !has_it);
    Departure question({.kind = Departure::Kind::question});
    static_cast<void>(HealthAdmin(*device).look(question));
    run(1s);
    EXPECT_EQ(HealthAdmin(*device).prove(question, 0ms).has_value(), !has_it);
    HealthAdmin(*device).end(question, true);
  }
};

TEST_F(ReaderOfDamagedHub, IsNotSafeUntilItHasRepairedTheHubAsAWriter) {
  must(hub->scrub());
  connect(may(Access::read));
  expect_last_copy(true);
  put(*hub, "news", 1);
  expect_last_copy(true);
  EXPECT_EQ(code_of(device->start_over("shop")), "damaged");
  EXPECT_EQ(hub_says(), "");
  connect(may(Access::write));
  expect_last_copy(false);
  expect_records(*hub, 100);
}

TEST_F(ReaderOfDamagedHub, HearsOnAnOpenLinkThatDamageWasFoundAndGivenUp) {
  connect(may(Access::read));
  expect_last_copy(false);
  must(hub->scrub());
  expect_last_copy(true);
  must(hub->give_up_damage("shop"));
  run(10s);
  EXPECT_FALSE(device->summary().safe) << "it has set its last copy aside";
  must(device->dismiss(must(device->set_aside()).at(0).id));
  expect_last_copy(false);
}

TEST_F(DamagedDelivery, APurgeLeavesNoErasedKeyInTheMarkOfGivenUpDamage) {
  const auto key = [](int number) { return "secret-" + std::to_string(number); };
  must(hub->keyspace("shop").update([&](Update& tx) {
    for (int i = 100; i < 400; ++i) tx.reg(key(i)).set("value " + std::to_string(i) + std::string(100, '.'));
  }));
  must(hub->purge());
  hub.reset();
  spoil("hub.db", "value 250");
  start_hub_in_file();
  must(hub->scrub());
  must(hub->give_up_damage("shop"));
  must(hub->keyspace("shop").update([&](Update& tx) {
    for (int i = 100; i < 400; ++i) tx.erase(key(i));
  }));
  EXPECT_EQ(must(hub->purge()).hidden_kept, 0U);
  hub.reset();
  std::ifstream file(folder / "hub.db", std::ios::binary);
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(file), {}).find("secret-"), std::string::npos);
}

// The hub's disk has lost the write of a page. Only the device has "NEWER" in two neighbouring keys.
class LostWrite : public DamagedDelivery {
 protected:
  LostWrite() {
    must(hub->keyspace("shop").update([](Update& tx) {
      for (int i = 100; i < 400; ++i) tx.reg("k" + std::to_string(i)).set(text("value", i));
    }));
    const std::string before = closed_file();
    start_hub_in_file();
    for (const int i : {250, 251}) put(*hub, "k" + std::to_string(i), text("NEWER", i));
    connect();
    const std::size_t page = before.find("value 250") / 4'096 * 4'096;
    EXPECT_EQ(closed_file().find("NEWER 251") / 4'096 * 4'096, page);
    std::fstream(folder / "hub.db", std::ios::binary | std::ios::in | std::ios::out)
            .seekp(static_cast<std::streamoff>(page))
        << before.substr(page, 4'096);
    start_hub_in_file();
  }
  static std::string text(const std::string& word, int number) {
    return word + " " + std::to_string(number) + std::string(100, '.');
  }
  std::string closed_file() {
    line.reset();
    must(hub->purge());
    hub.reset();
    std::ifstream file(folder / "hub.db", std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }
  void run_with_chores(std::chrono::milliseconds time) {
    for (; time > 0ms; time -= 50ms) {
      hub->run();
      device->run();
      run(50ms);
    }
  }
  // Returns the error with which the second replica ends the link, if it does so within six seconds.
  std::string carry(Wire& wire) {
    for (int step = 0; step < 120 && !wire.b().error(); ++step, clock.advance(50ms)) {
      wire.run();
      static_cast<void>(wire.drain());
    }
    static_cast<void>(wire.from_b().carry());  // Its last words.
    return wire.b().error().value_or(Error{}).detail;
  }
  std::string load_into(Replica& fresh) {
    fresh.keyspace("shop");
    Wire wire(clock, *hub, fresh);
    return carry(wire);
  }
  bool hub_reports_damage() {
    return std::ranges::count(hub->findings(), Finding::Code::values_damaged, &Finding::code) > 0;
  }
};

TEST_F(LostWrite, ARejectedPassMakesTheHubCheckItself) {
  Replica fresh = open_replica(clock, 900, {.host_runs = true});
  ASSERT_EQ(load_into(fresh), "a full pass that doesn't add up to its digest");
  run_with_chores(1s);
  EXPECT_TRUE(hub_reports_damage());
  connect();
  run_with_chores(1s);
  EXPECT_FALSE(hub_reports_damage()) << "the device has repaired it";
  EXPECT_EQ(load_into(fresh), "");
  EXPECT_EQ(must(fresh.keyspace("shop").to_json()), must(shop().to_json()));
}

TEST_F(LostWrite, SoDoesALargePassThatIsRejectedWithoutAWord) {
  Replica fresh = open_replica(
      clock, 900, {.path = folder / "fresh.db", .engine = {.pass_memory_bytes = 4'096}, .host_runs = true});
  ASSERT_EQ(load_into(fresh), "");
  run_with_chores(1s);
  EXPECT_TRUE(hub_reports_damage());
}

TEST_F(LostWrite, GivingItUpErasesNothingOnADeviceThatIsBehindTheLog_R_DUR_6) {
  put(*hub, "news", 1);
  must(hub->scrub());
  must(hub->give_up_damage("shop"));
  must(hub->purge());
  connect();
  run_with_chores(10s);
  EXPECT_THAT(must(shop().to_json()), HasSubstr("NEWER 251"));
  EXPECT_EQ(must(hub->keyspace("shop").to_json()), must(shop().to_json()));
  EXPECT_EQ(shop().digests(), hub->keyspace("shop").digests());
}

TEST_F(LostWrite, UnequalDigestsMakeBothSidesCheckAndAnAdoptionKeepsTheGoodCopy) {
  put(*hub, "k250", 3);  // This takes the wrong value out of the digest.
  {
    Wire wire(clock, *hub, *device);
    with_session(wire.a(), &Session::limit_peer, may(Access::write));
    carry(wire);
  }
  start_device();  // It forgets the dispute, so that only the digests can begin its check.
  run_with_chores(1s);
  EXPECT_TRUE(hub_reports_damage());
  connect();
  run_with_chores(1s);
  const std::uint64_t checked = device->metrics().leaves_scrubbed;
  EXPECT_GT(checked, 300U);
  run_with_chores(20s);
  EXPECT_EQ(device->metrics().leaves_scrubbed, checked) << "the keyspace rests";
  const std::string good = must(shop().to_json());
  ASSERT_THAT(good, HasSubstr("NEWER 251"));
  PeerLink::of(line->at_hub()).adopt("shop");
  run_with_chores(40s);
  EXPECT_FALSE(hub_reports_damage());
  EXPECT_EQ(must(hub->keyspace("shop").to_json()), good);
  EXPECT_EQ(shop().digests(), hub->keyspace("shop").digests());
}

}  // namespace
}  // namespace syncline
