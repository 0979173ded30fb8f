// The roles in a session, each without a session and without a peer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "crdt/leaf_key.h"
#include "sync/gossip/pass_receiver.h"
#include "sync/gossip/pass_sender.h"
#include "sync/gossip/pusher.h"
#include "sync/pass/pass_slot.h"
#include "sync/replica/engine_parts.h"
#include "sync/session/tick_timer.h"

namespace syncline {
namespace {

using namespace std::chrono_literals;

// Returns a pass from node 7 of which one chunk has come.
std::unique_ptr<StagedPass> half_a_pass(PassKind kind = PassKind::catch_up) {
  auto pass = std::make_unique<StagedPass>();
  pass->peer = {7};
  pass->kind = kind;
  pass->stage({.new_round = true});
  return pass;
}

TEST(PassSlot, ATicketExpiresWithoutProgress) {
  PassBorrower link(5s);
  PassSlot slot;
  const auto ticket = slot.lend(half_a_pass(), link, 3, 0s);
  slot.renew(ticket, 2s);

  slot.expire(6'999ms);
  EXPECT_TRUE(slot.is_lent_to(ticket));
  slot.expire(7s);
  EXPECT_TRUE(slot.is_free());
  const auto expired = link.take_expired();
  ASSERT_EQ(expired.size(), 1U);
  EXPECT_EQ(expired[0].keyspace, 3U);
  EXPECT_EQ(expired[0].at, 7s);
}

TEST(PassSlot, AnOldTicketDoesNotFitTheNextPass) {
  PassBorrower link(5s);
  PassSlot slot;
  const auto old = slot.lend(half_a_pass(), link, 0, 0s);
  slot.expire(5s);
  const auto next = slot.lend(half_a_pass(), link, 0, 5s);
  EXPECT_FALSE(slot.is_lent_to(old));
  EXPECT_TRUE(slot.is_lent_to(next));
}

TEST(PassSlot, ALateChunkExtendsAllTicketsOfItsLink) {
  PassBorrower link(5s);
  PassSlot shop, notes;
  const auto for_shop = shop.lend(half_a_pass(), link, 0, 0s);
  const auto for_notes = notes.lend(half_a_pass(), link, 1, 1s);
  link.note_late_chunk(4s);
  EXPECT_EQ(shop.expires_at(for_shop), 9s);
  EXPECT_EQ(notes.expires_at(for_notes), 9s);
}

TEST(PassSlot, ParksAnInterruptedPassForItsSender) {
  PassBorrower link(5s);
  PassSlot slot;
  static_cast<void>(slot.lend(half_a_pass(), link, 0, 0s));
  EXPECT_FALSE(slot.vacate(PassSlot::Chunks::keep));
  EXPECT_EQ(slot.take_parked({8}), nullptr);
  EXPECT_NE(slot.take_parked({7}), nullptr);
}

TEST(PassSlot, DropsAnInterruptedRepairOrMending) {
  for (const PassKind kind : {PassKind::repair, PassKind::mend}) {
    PassBorrower link(5s);
    PassSlot slot;
    static_cast<void>(slot.lend(half_a_pass(kind), link, 0, 0s));
    EXPECT_TRUE(slot.vacate(PassSlot::Chunks::keep));
    EXPECT_EQ(slot.parked(), nullptr);
  }
}

TEST(TickTimer, TicksAnIntervalAfterTheLastTick) {
  TickTimer ticks(900ms);
  EXPECT_EQ(ticks.due(), Agenda::never);
  EXPECT_TRUE(ticks.begin());
  EXPECT_FALSE(ticks.begin());
  ticks.note_sent(1'000ms);
  EXPECT_EQ(ticks.due(), 1'900ms);
  EXPECT_FALSE(ticks.may_answer(1'449ms));
  EXPECT_TRUE(ticks.may_answer(1'450ms));
  ticks.hasten();
  EXPECT_EQ(ticks.due(), 1'600ms);
}

TEST(Outbox, SendsWithheldFramesBehindThoseThatCameMeanwhile) {
  Outbox held({}), plain({});
  held.send(Tick{{1, 0}});
  held.send(Tick{{2, 0}});
  std::vector<std::string> withheld = held.withhold_after(1);
  held.send(Tick{{3, 0}});
  held.send_withheld(std::move(withheld));
  for (const std::uint64_t hash : {1U, 3U, 2U}) plain.send(Tick{{hash, 0}});
  ASSERT_EQ(held.frames(), 3U);
  while (const auto frame = plain.poll_frame()) EXPECT_EQ(held.poll_frame(), frame);
}

// The parts of one keyspace on one link.
struct Roles {
  Roles(Engine& engine, KeyspaceState& state)
      : parts(EngineParts::of(engine)),
        link(parts, {}),
        keyspace(link, parts.keyspaces.of(state), border, listener) {
    decoder.accept_all();
  }

  // Returns the next message in the outbox, which must be of this type.
  template <class Sent>
  Sent sent() {
    last = decoder.decode(link.outbox.poll_frame().value()).value().value();
    return std::get<Sent>(last.message);
  }
  // Notes that the peer has a change that this replica lacks.
  void fall_behind() {
    gate.open_at_once();
    peer.learn_pushed({keyspace.state.actors().intern(ActorId{{9}}), 1});
    peer.complete();
    status.request(StatusSender::Reason::tell);
    status.send({});
    sent<Status>();
  }

  EngineParts& parts;
  LinkContext link;
  GossipBorder border;
  GossipListener listener;
  LinkedKeyspace keyspace;
  PeerKnowledge peer{keyspace};
  StatusSender status{keyspace, peer, 0};
  OwnWorkGate gate{keyspace, peer, parts.own};
  Pusher pusher{keyspace, peer, status, gate, 0};
  PassSender sender{keyspace, peer, gate, parts.sent_rounds};
  PassReceiver receiver{keyspace, peer, status, gate, parts.intake, parts.ids};
  Decoder decoder;
  Decoded last;
};

class SessionRoles : public testing::Test {
 protected:
  static Time at(std::chrono::milliseconds time) { return {time, 1'735'689'600'000ms + time}; }
  void write(std::string_view element) {
    Transaction tx = engine.begin(shop, at(0s));
    tx.put(tx.open(leaf_key("k", Type::or_set, element)), 0, "x");
    ASSERT_TRUE(engine.commit(std::move(tx)).has_value());
  }

  Engine engine{EngineOptions{}};
  OpenKeyspace& shop = EngineParts::of(engine).keyspaces.of(**engine.open_keyspace("shop"));
  Roles roles{engine, shop};
};

TEST_F(SessionRoles, KnowledgeTellsEqualFromOlderAndDivergedStates) {
  using Comparison = PeerKnowledge::Comparison;
  write("milk");
  const DigestPair older = shop.persisted_digests();
  write("eggs");
  const DigestPair newest = shop.persisted_digests();
  const auto compare = [&](const DigestPair& digests) {
    roles.peer.learn_digests(digests);
    return roles.peer.compare();
  };
  EXPECT_EQ(compare({{1, 2}, newest.state}), Comparison::unknown);
  EXPECT_EQ(compare(older), Comparison::equal_before);
  EXPECT_EQ(compare({newest.context, older.state}), Comparison::diverged);
  EXPECT_FALSE(roles.peer.is_equal());
  EXPECT_EQ(compare(newest), Comparison::equal);
  EXPECT_TRUE(roles.peer.is_equal());
  write("tea");
  EXPECT_FALSE(roles.peer.is_equal());
}

TEST_F(SessionRoles, OneStatusServesAllRequestsAndAsksIfAnyDid) {
  EXPECT_FALSE(roles.status.send(at(0s)));
  roles.status.request(StatusSender::Reason::ask);
  roles.status.request(StatusSender::Reason::tell);
  ASSERT_TRUE(roles.status.send(at(0s)));
  EXPECT_TRUE(roles.sent<Status>().reply);
  EXPECT_FALSE(roles.status.send(at(0s)));
}

TEST_F(SessionRoles, TheGateShutsIfThePeerHasAnUnsentDotThatItNeverGot) {
  write("milk");
  EXPECT_FALSE(roles.gate.may_merge());
  roles.peer.complete();
  roles.gate.try_open();
  ASSERT_TRUE(roles.gate.is_open());
  EXPECT_TRUE(roles.gate.shut_if_surprised_by(IndexedDot{shop.self(), 1}));
  EXPECT_FALSE(roles.gate.may_merge());
}

TEST_F(SessionRoles, ThePusherSendsEachChangeOnce) {
  roles.gate.open_at_once();
  write("milk");
  write("eggs");
  ASSERT_TRUE(roles.pusher.send(at(0s)));
  EXPECT_EQ(roles.sent<Push>().changes.size(), 2U);
  roles.pusher.handle_feed();
  EXPECT_FALSE(roles.pusher.send(at(0s)));
  EXPECT_TRUE(roles.pusher.is_at_end());
}

TEST_F(SessionRoles, APassHoldsUpPushesUntilItsEnd) {
  roles.gate.open_at_once();
  write("milk");
  roles.sender.begin(Want{}, {}, at(0s));
  EXPECT_TRUE(roles.sender.holds_up_pushes());
  ASSERT_TRUE(roles.sender.send_chunk(at(0s)));
  EXPECT_TRUE(roles.sent<Chunk>().closing);
  EXPECT_EQ(roles.sender.state(), PassSender::State::idle);
  EXPECT_FALSE(roles.pusher.send(at(0s)));
}

TEST_F(SessionRoles, ARefusedReceiverFreesTheSlotAndWaitsATick) {
  roles.fall_behind();
  roles.receiver.plan(at(10s));
  EXPECT_EQ(roles.receiver.state(), PassReceiver::State::asking);
  ASSERT_TRUE(roles.receiver.send_want(at(10s)));
  EXPECT_EQ(roles.receiver.state(), PassReceiver::State::awaiting);
  roles.receiver.handle(Refuse{.pass = roles.sent<Want>().pass}, at(10s));
  EXPECT_TRUE(shop.passes.slot().is_free());
  EXPECT_EQ(roles.receiver.due(), 11'200ms);
}

TEST_F(SessionRoles, AnotherLinkTakesTheSlotOfAStalledReceiver) {
  Roles other(engine, shop);
  roles.fall_behind();
  other.fall_behind();
  roles.receiver.plan(at(10s));
  other.receiver.plan(at(14s));
  EXPECT_EQ(other.receiver.state(), PassReceiver::State::idle);
  other.receiver.plan(at(15s));
  EXPECT_EQ(other.receiver.state(), PassReceiver::State::asking);
  EXPECT_EQ(roles.receiver.state(), PassReceiver::State::idle);
  EXPECT_TRUE(roles.link.borrower.has_expired());
}

}  // namespace
}  // namespace syncline
