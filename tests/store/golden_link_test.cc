// The frames of features that releases from 0.6 on have added. The sender must write the bytes of each golden
// file, and the receiver must act on them. Never change such a file.
#include <fstream>
#include <sstream>

#include "sync/delivery/delivery_tracker.h"
#include "sync/grants/peer_roles.h"
#include "sync/link/id_message.h"
#include "sync/link/relay_link.h"
#include "sync/link/relay_message.h"
#include "sync/replica/known_grants.h"
#include "sync/replica/spare_ids.h"
#include "sync/session.h"
#include "sync/session/health_exchange.h"
#include "sync/session/id_exchange.h"
#include "sync/tuning.h"
#include "tests/store/harness.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

class GoldenLink : public ::testing::Test {
 protected:
  // A hub's grants, which only note what devices know.
  struct Listener : GrantSource {
    bool is_secret(std::string_view) const override { return false; }
    std::uint64_t deleted_at(Engine&, std::string_view) const override { return 0; }
    bool went_with_other(Engine&, std::string_view, std::string_view) const override { return false; }
    void hear_known(Engine&, const std::string& user, const Grant& entry, Access, Time) const override {
      heard.emplace_back(user, entry);
    }

    mutable std::vector<std::pair<std::string, Grant>> heard;
  };

  // Carries frames until both sides are silent. Returns those of `sender` that have this type.
  std::string carry(Session& sender, Session& receiver, std::uint8_t type) const {
    std::string frames;
    Lane there(sender, receiver, now, [&](const std::string& frame) {
      if (static_cast<std::uint8_t>(frame.at(3)) == type) frames += frame;
      return true;
    });
    for (int turn = 0; turn < 8; ++turn) {
      must(there.carry());
      must(Lane(receiver, sender, now).carry());
    }
    return frames;
  }
  static std::string golden(const std::string& name) {
    std::ostringstream bytes;
    bytes << std::ifstream(source_path("tests/store/golden_link/") + name, std::ios::binary).rdbuf();
    EXPECT_FALSE(bytes.str().empty()) << name;
    return bytes.str();
  }

  Time now{.wall = 1'767'225'600'000ms};
  Engine sending{{.tuning = engine_tuning({.entropy = {1, 2, 3, 4}})}};
  Engine hub{{.tuning = engine_tuning({.entropy = {5, 6, 7, 8}})}};
};

TEST_F(GoldenLink, ADeviceNamesTheGrantThatItsHubLacks) {
  const Grant editor{"project/bob/1", "editor", Access::write, 1'767'225'600'000, false, true};
  const auto connect = [this](std::vector<Grant> entries) {
    AccessRules rules({}, {{1, 2, 3}});
    rules.set_roles(std::make_shared<PeerRoles>("ada", std::move(entries)));
    Session up(sending, {.node = {1}, .attached = true}, now), down(hub, {.node = {2}}, now);
    down.limit_peer(rules);
    return carry(up, down, FeatureMessage::grants);
  };
  const auto listener = std::make_shared<Listener>();
  hub.grants().use(listener);
  EXPECT_EQ(connect({editor}), "");
  EXPECT_EQ(connect({}), golden("known.bin"));
  EXPECT_THAT(listener->heard, ::testing::ElementsAre(::testing::Pair("ada", editor)));
}

// The suite Rounds in tests/sync checks what the hub then does.
TEST_F(GoldenLink, ADeviceAsksForRounds) {
  SessionSetup options{.node = {1}, .attached = true};
  options.push_interval = 250ms;
  Session up(sending, options, now), down(hub, {.node = {2}}, now);
  EXPECT_EQ(carry(up, down, FeatureMessage::pace), golden("rounds.bin"));
}

TEST_F(GoldenLink, ANewHubTellsEachStageOfItsFirstSync) {
  Session joining(sending, {.node = {1}}, now), other(hub, {.node = {2}}, now);
  std::string frames;
  for (const std::uint8_t stage : std::initializer_list<std::uint8_t>{1, 2, 3, 4, 0}) {
    sending.delivery_desk().set_joining(stage);
    frames += carry(joining, other, FeatureMessage::pace);
    EXPECT_EQ(other.peer_joining(), stage);
  }
  EXPECT_EQ(frames, golden("joining.bin"));
}

TEST_F(GoldenLink, AHubSaysThatItIsInMemory) {
  sending.declare_hub();
  SessionSetup options{.node = {1}};
  options.tells_health = true;
  Session teller(sending, options, now), hearer(hub, {.node = {2}}, now);
  EXPECT_EQ(carry(teller, hearer, FeatureMessage::list), golden("in-memory.bin"));
  EXPECT_TRUE(hearer.is_to_memory());
  EXPECT_FALSE(teller.is_to_memory());
}

TEST_F(GoldenLink, AHubSaysThatItsDropsHeedLeaving) {
  sending.declare_hub();
  sending.declare_ephemeral();
  SessionSetup options{.node = {1}};
  options.tells_health = true;
  Session teller(sending, options, now), hearer(hub, {.node = {2}}, now);
  EXPECT_EQ(carry(teller, hearer, FeatureMessage::list), golden("heeds-leaving.bin"));
  EXPECT_TRUE(hearer.peer_heeds_leaving());
  EXPECT_FALSE(teller.peer_heeds_leaving());
}

TEST_F(GoldenLink, AHubOffersItsDeviceToCountHubs) {
  hub.declare_hub();
  Session down(hub, {.node = {2}}, now), up(sending, {.node = {1}, .attached = true}, now);
  EXPECT_EQ(carry(down, up, FeatureMessage::list), golden("hub-counts.bin"));
}

TEST_F(GoldenLink, AWriterAsksForAnIdAndGetsOne) {
  const SpareId spare{"shop", {{{1, 2, 3, 0, 0, 0, 0, 0, 0, 0, 4, 5, 6, 7, 8, 9}}, 300}, true};
  must(sending.write_as({{1, 2, 3}}, now));
  must(sending.open_keyspace("shop"));
  must(hub.open_keyspace("shop"));
  for (Engine* const each : {&sending, &hub}) each->spare_ids().begin(now.wall);
  Session up(sending, {.node = {1}, .attached = true}, now), down(hub, {.node = {2}}, now);
  EXPECT_EQ(carry(up, down, FeatureMessage::spare_ids), golden("want-id.bin"));
  EXPECT_FALSE(up.may_bring_ids());

  const std::string gift = golden("give-id.bin");
  const IdMessage answer{.kind = IdMessage::Kind::give, .is_answer = true, .ids = {spare}};
  EXPECT_EQ(Encoder().encode_feature({FeatureMessage::spare_ids, answer.body()}).front(), gift);
  Engine heir({.tuning = engine_tuning({.entropy = {9, 9, 9, 9}})});
  must(heir.open_keyspace("shop"));
  heir.spare_ids().begin(now.wall);
  Session asking(heir, {.node = {3}, .attached = true}, now), asked(hub, {.node = {2}}, now);
  must(Lane(asking, asked, now).carry());
  must(Lane(asked, asking, now).carry());
  while (asking.poll_frame(now)) continue;
  must(asking.handle_frame(now, gift));
  EXPECT_THAT(heir.spare_ids().take_all([](const SpareId&) { return true; }, now.wall),
              ::testing::ElementsAre(spare));
}

TEST_F(GoldenLink, APeerSaysThatItHandsIdsOn) {
  for (Engine* const each : {&sending, &hub}) each->spare_ids().begin(now.wall);
  Session up(sending, {.node = {1}, .attached = true}, now), down(hub, {.node = {2}}, now);
  EXPECT_EQ(carry(up, down, FeatureMessage::list), golden("spare-ids.bin"));
  ASSERT_NE(down.spare_ids(), nullptr);
  EXPECT_TRUE(down.spare_ids()->is_mutual());
}

TEST_F(GoldenLink, AWriterWithoutANameAsksForAnId) {
  for (Engine* const each : {&sending, &hub}) {
    must(each->open_keyspace("shop"));
    each->spare_ids().begin(now.wall);
  }
  Session up(sending, {.node = {1}, .attached = true}, now), down(hub, {.node = {2}}, now);
  EXPECT_EQ(carry(up, down, FeatureMessage::spare_ids), golden("want-any-id.bin"));
  EXPECT_FALSE(up.may_bring_ids());
}

// The suite of reuse_ids_test.cc checks what a hub does with such a gift.
TEST_F(GoldenLink, AWriterThatStopsGivesItsIdUnasked) {
  const SpareId spare{"shop", {{{1, 2, 3, 0, 0, 0, 0, 0, 0, 0, 4, 5, 6, 7, 8, 9}}, 300}, false};
  const IdMessage gift{.kind = IdMessage::Kind::give, .ids = {spare}};
  const std::string frame = golden("give-id-unasked.bin");
  EXPECT_EQ(Encoder().encode_feature({FeatureMessage::spare_ids, gift.body()}).front(), frame);
  EXPECT_EQ(must(IdMessage::parse(gift.body())), gift);
}

TEST_F(GoldenLink, HubsThatChooseRelaysExchangeNotesCallsAndTallies) {
  Session teller(sending, {.node = {1}}, now), hearer(hub, {.node = {2}}, now);
  for (Session* const each : {&teller, &hearer}) each->announce_relays();
  EXPECT_EQ(carry(teller, hearer, FeatureMessage::list), golden("relays.bin"));
  const auto frame_of = [&](const auto& message) {
    teller.send_relay_message(message.body());
    return carry(teller, hearer, RelayLink::message_type);
  };
  const RelayNote note{.is_relay = true,
                       .needs_link = true,
                       .rank = 300,
                       .size = 40,
                       .relays = {{{7}, NamedRelay::lasting_rank, "10.0.0.7:7946"}},
                       .outsiders = {"hub-3:7946"}};
  const RelayTally tally{5, 1'767'225'600'000ms, {"0123456789abcdef"}};
  EXPECT_EQ(frame_of(note), golden("relay-note.bin"));
  EXPECT_EQ(frame_of(RelayCall{5}), golden("relay-call.bin"));
  EXPECT_EQ(frame_of(tally), golden("relay-tally.bin"));
  const RelayLink* const heard = hearer.relay_link();
  ASSERT_NE(heard, nullptr);
  EXPECT_EQ(must(RelayNote::parse(heard->last(RelayLink::Kind::note))), note);
  EXPECT_EQ(must(RelayCall::parse(heard->last(RelayLink::Kind::call))), RelayCall{5});
  EXPECT_EQ(must(RelayTally::parse(heard->last(RelayLink::Kind::tally))), tally);
}

TEST_F(GoldenLink, AHubWithoutRelaysGetsNoNote) {
  Session teller(sending, {.node = {1}}, now), hearer(hub, {.node = {2}}, now);
  teller.announce_relays();
  carry(teller, hearer, FeatureMessage::list);
  teller.send_relay_message(RelayNote().body());
  EXPECT_EQ(carry(teller, hearer, RelayLink::message_type), "");
  EXPECT_TRUE(teller.established() && hearer.established());
}

TEST_F(GoldenLink, AHubTellsItsDoubts) {
  SessionSetup first{.node = {1}}, second{.node = {2}};
  first.tells_health = second.tells_health = true;
  Session teller(sending, first, now), hearer(hub, second, now);
  carry(teller, hearer, FeatureMessage::health);
  const HubDoubts doubts{2,
                         {{MissedHub::Kind::lasting, "10.0.0.7:7946", "0123456789abcdef"},
                          {MissedHub::Kind::ephemeral, "10.0.0.8:7946", "fedcba9876543210", 300s},
                          {MissedHub::Kind::passed_over, "hub-3:7946"}}};
  teller.health()->set_doubts(doubts);
  EXPECT_EQ(carry(teller, hearer, FeatureMessage::health), golden("doubts.bin"));
  EXPECT_EQ(hearer.health()->peer_doubts(), doubts);
}

TEST_F(GoldenLink, HubsTellTheirClocksTheirPeersAndThatTheyLeave) {
  SessionSetup first{.node = {1}}, second{.node = {2}};
  first.tells_health = second.tells_health = true;
  Session teller(sending, first, now), hearer(hub, second, now);
  std::string frames = carry(teller, hearer, FeatureMessage::health);
  ASSERT_TRUE(teller.health() != nullptr && hearer.health() != nullptr);
  now.wall += 1min;  // Both compare their clocks again, and this time the teller answers.
  frames += carry(teller, hearer, FeatureMessage::health);
  EXPECT_EQ(hearer.health()->clock_at(0ms), now.wall);

  const HealthExchange::Names missed{"10.0.0.7:7946", "0123456789abcdef"};
  teller.health()->set_missed(missed);
  teller.health()->set_reached({"10.0.0.8:7946"});
  for (const bool is_leaving : {true, false}) {
    teller.health()->set_leaving(is_leaving);
    frames += carry(teller, hearer, FeatureMessage::health);
    EXPECT_EQ(hearer.health()->is_peer_leaving(), is_leaving);
  }
  EXPECT_EQ(hearer.health()->missed_by_peer(), missed);
  EXPECT_TRUE(hearer.health()->peer_reaches("10.0.0.8:7946"));
  EXPECT_EQ(frames, golden("health.bin"));
}

}  // namespace
}  // namespace syncline
