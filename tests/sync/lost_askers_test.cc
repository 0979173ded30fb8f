// Voters go on when a process dies that asked them, and a device goes on when its hub dies.
#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "store/update.h"
#include "sync/agreed/council.h"
#include "sync/agreed/order_state.h"
#include "tests/support/scale.h"
#include "tests/sync/border.h"

namespace syncline {
namespace {

using namespace std::chrono_literals;

constexpr const char* pay = "agreed/pay";
constexpr const char* pay_votes = "votes/pay";

// A replica that takes part in the agreed keyspace.
class Asker {
 public:
  Asker(TestClock& clock, std::uint64_t seed) : clock_(clock), peer_(seed, {}, true) { start(); }

  Peer& peer() { return peer_; }
  Council& council() { return *council_; }
  void kill() {
    peer_.proven = true;
    peer_.restart();
    start();
  }
  Request ask() {
    auto open = council_->begin(pay, clock_.now);
    Update(*open).reg(std::to_string(peer_.node[0]) + "/" + std::to_string(++asked_)).set(1);
    return council_->ask(std::move(*open), clock_.now).value();
  }
  Council::Step step() {
    return council_->step([&] { return clock_.now; });
  }
  void settle() {
    do peer_.persist();
    while (step() != Council::Step::none);
  }
  bool is_applied(const Request& request) { return council_->fate(pay, request) == Council::Fate::applied; }
  std::size_t stored_requests() const {
    std::size_t count = 0;
    const auto visit = [&](std::string_view leaf, std::string_view) {
      if (leaf.starts_with(leaf_prefix(Place(), request_type))) ++count;
      return true;
    };
    EXPECT_TRUE(peer_.engine->scan(*peer_.engine->find_keyspace(pay_votes), {}, visit));
    return count;
  }

 private:
  void start() {
    council_ = std::make_unique<Council>(*peer_.engine);
    for (const char* name : {pay, pay_votes}) EXPECT_TRUE(peer_.engine->open_keyspace(name));
  }

  TestClock& clock_;
  Peer peer_;
  std::unique_ptr<Council> council_;
  int asked_ = 0;
};

// Three or five hubs are the voters, and the first one made the last decision. The till may only ask.
class Shop {
 public:
  explicit Shop(std::size_t hub_count = 3) {
    std::vector<Asker*> others{&b, &c, &d, &e};
    others.resize(hub_count - 1);
    EXPECT_TRUE(till.peer().engine->write_as(phone, clock.now));
    EXPECT_TRUE(a.council().found(pay, clock.now));
    std::vector<ActorId> voters{*a.council().voter(pay, clock.now)};
    for (Asker* const hub : others) {
      voters.push_back(*hub->council().voter(pay, clock.now));
      meet(a, *hub);
    }
    const Request named = a.council().ask_for_voters(pay, voters, clock.now).value();
    a.settle();
    a.council().withdraw(pay, named);
    for (Asker* const hub : others) meet(a, *hub);
    serve(a);
  }

  void meet(Asker& one, Asker& other) {
    Link link(clock, one.peer(), other.peer());
    talk(link, one, other, 50ms);
  }
  // Links the till to a hub, for so long that the hub also shows what no other hub has.
  void serve(Asker& hub) {
    Border link(clock, hub.peer(), till.peer(), {{{pay, Access::read}, {pay_votes, Access::write}}, phone});
    talk(link, hub, till, 400ms);
  }
  // Returns whether the till gets a decision from the last two hubs.
  bool goes_on_without_a() {
    Request request = till.ask();
    for (int i = 0; i < 8 && !till.is_applied(request); ++i) {
      till.council().urge(pay, request);
      serve(b), meet(b, c), serve(b);
    }
    return till.is_applied(request);
  }

  TestClock clock;
  Asker a{clock, 1}, b{clock, 2}, c{clock, 3}, d{clock, 4}, e{clock, 5}, till{clock, 6};

 private:
  void talk(Link& link, Asker& one, Asker& other, std::chrono::milliseconds pause) {
    for (int i = 0; i < 6; ++i) {
      one.settle(), other.settle();
      link.settle();
      clock.pass(pause);
      for (const std::size_t end : {0U, 1U}) link.session(end).handle_timeout(clock.now);
    }
    one.settle(), other.settle();
  }
};

TEST(Orphans, AReplicaRemovesWhatItsEarlierRunsLeft_R_ORD_2) {
  Shop shop;
  for (std::size_t i = 0; i < VoteBook::requests_max; ++i) shop.b.ask();
  shop.b.settle();
  shop.b.kill();
  const Request request = shop.b.ask();
  shop.b.settle();
  EXPECT_EQ(shop.b.stored_requests(), 1U);
  shop.meet(shop.a, shop.b);
  EXPECT_TRUE(shop.b.is_applied(request));
}

TEST(Orphans, TheProposerRemovesWhatNobodyRepeats_R_ORD_2) {
  Shop shop;
  shop.till.ask();
  Request repeated = shop.b.ask();
  shop.serve(shop.a);
  for (int i = 0; i < 3; ++i) {
    shop.clock.pass(Orphans::patience);
    shop.b.council().urge(pay, repeated);
    shop.a.ask();
    shop.meet(shop.a, shop.b);
    ASSERT_GE(shop.a.stored_requests(), 1U);
  }
  EXPECT_EQ(shop.a.stored_requests(), 1U) << "only that of the second hub";
}

// Lets these voters accept a proposal of the first hub. Their votes reach that hub, and nothing comes back.
void decide_unheard(Shop& shop, const std::vector<Asker*>& voters) {
  shop.a.ask();
  if (shop.a.step() != Council::Step::proposed) return shop.a.settle();
  const EarlyVote proposal = shop.a.council().take_proposals().at(0);
  shop.a.settle();
  for (Asker* const voter : voters) {
    voter->council().handle_proposal(proposal);
    voter->settle();
    Link link(shop.clock, shop.a.peer(), voter->peer());
    link.operate_on(0, [](Message& message) {
      return !std::holds_alternative<Push>(message) && !std::holds_alternative<Chunk>(message);
    });
    link.run(200ms);
  }
  shop.a.settle();
}

// Takes one step of a story before the first hub is lost.
void take_step(Shop& shop, std::string_view step) {
  if (step == "A proposes") shop.a.ask(), shop.a.settle();
  if (step == "the till asks") shop.till.ask(), shop.till.settle();
  if (step == "A serves the till") shop.serve(shop.a);
  if (step == "A meets B") shop.meet(shop.a, shop.b);
  if (step == "only A learns of a decision") decide_unheard(shop, {&shop.b});
}

TEST(LostHub, ARequestDoesNotDependOnItsVotes_R_ORD_2) {
  Shop shop;
  for (const char* step : {"A proposes", "A serves the till"}) take_step(shop, step);
  EXPECT_TRUE(shop.goes_on_without_a());
}

// Two of five voters are lost. The others wait for a ballot of one of them, so only a new ballot helps.
TEST(LostHub, VotersRecoverADecisionThatOnlyTheDeviceHas_R_ORD_2) {
  Shop shop(5);
  Asker &d = shop.d, &e = shop.e;
  Request request = e.ask();
  for (int i = 0; i < 5; ++i) e.council().urge(pay, request), e.settle();
  e.council().withdraw(pay, request);
  shop.meet(d, e);
  decide_unheard(shop, {&shop.b, &shop.c});
  shop.serve(shop.a);
  for (Asker* const hub : {&shop.b, &shop.c}) shop.meet(d, *hub);
  ASSERT_GT(shop.till.council().position(pay), shop.b.council().position(pay));

  request = shop.till.ask();
  for (int i = 0; i < 12 && !shop.till.is_applied(request); ++i) {
    shop.till.council().urge(pay, request);
    shop.serve(shop.b);
    for (Asker* const hub : {&shop.c, &d, &shop.c, &d}) shop.meet(shop.b, *hub);
  }
  EXPECT_TRUE(shop.till.is_applied(request));
}

TEST(LostHub, TheDeviceGoesOnAfterEveryShortStory_R_ORD_2) {
  constexpr std::array<std::string_view, 5> steps{"A proposes", "the till asks", "A serves the till",
                                                  "A meets B", "only A learns of a decision"};
  const unsigned length = depth(2, 4, 6);
  std::size_t stories = 1;
  for (unsigned i = 0; i < length; ++i) stories *= steps.size();
  for (std::size_t number = 0; number < stories; ++number) {
    Shop shop;
    std::string trace;
    for (std::size_t i = 0, rest = number; i < length; ++i, rest /= steps.size()) {
      trace.append(steps[rest % steps.size()]).append(", ");
      take_step(shop, steps[rest % steps.size()]);
    }
    ASSERT_TRUE(shop.goes_on_without_a()) << trace;
    ASSERT_GE(shop.b.council().position(pay), shop.till.council().position(pay)) << trace;
  }
}

}  // namespace
}  // namespace syncline
