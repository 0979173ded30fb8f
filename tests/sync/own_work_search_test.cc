// Copies of a store write under one actor. Searches all states of real engines in a small scope.
//
// X and Y are copies, G is a hub. Each has one set and one counter. A step is one of these:
// - a write;
// - a meeting of two stores until they agree, or one that ends after some frames;
// - a cut of the hub's log;
// - the end of a process;
// - damage to all leaves of Y's set or counter.
//
// Engines can't be copied, so each path is played from the start. Two paths lead to the same state if each
// store had the same events in the same order.
//
// Every write also adds its number to a journal, a set from which nothing is removed. So the journal shows
// which writes a store has seen. In the end it must contain all of them.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "crdt/counter_logic.h"
#include "crdt/set_logic.h"
#include "crdt/value.h"
#include "sim/rng.h"
#include "tests/sim/operations.h"
#include "tests/sync/border.h"
#include "tests/sync/planted_defect.h"
#include "tests/sync/search_worlds.h"

namespace syncline::own_work_search {
namespace {

using std::chrono::milliseconds;

enum Who : std::uint8_t { x, y, hub, stores };
enum class Act : std::uint8_t {
  add,
  add_again,
  remove,
  count,
  reset,
  meet,
  part,
  cut,
  crash,
  lose_proof,
  rot
};

struct Step {
  Act act;
  std::uint8_t who;    // The store that acts.
  std::uint8_t other;  // The store that it meets, an element, or an object.
  std::uint8_t frames = 0;
};
using Path = std::vector<Step>;

constexpr const char* objects[] = {"set", "counter"};

std::string describe(const Path& path) {
  static constexpr const char* stores_named[] = {"X", "Y", "G"};
  static constexpr const char* acts[] = {" adds e",          " adds e0 again",
                                         " removes e",       " counts 1",
                                         " resets",          " meets ",
                                         " begins to meet ", " cuts its log",
                                         " is killed",       " is killed and can't prove what it continues",
                                         " loses its "};
  std::string text;
  for (const Step& step : path) {
    if (!text.empty()) text += "; ";
    text += std::string(stores_named[step.who]) + acts[static_cast<std::size_t>(step.act)];
    if (step.act == Act::add || step.act == Act::remove) text += std::to_string(step.other);
    if (step.act == Act::meet || step.act == Act::part) text += stores_named[step.other];
    if (step.act == Act::rot) text += objects[step.other];
    if (step.act == Act::part) text += ", " + std::to_string(step.frames) + " frames";
  }
  return text;
}

// Numbers of frames after which a first meeting has exchanged versions, or a part of the data.
constexpr std::uint8_t parts[] = {8, 10, 12};

enum class Defect : std::uint8_t {
  none,
  no_prints,     // The stores don't compare what they have of an actor.
  false_proof,   // Like no_prints, and a reopened copy continues the actor of its image.
  saves_late,    // A write reaches the disk only with the next meeting.
  hides_damage,  // A damaged leaf reads as absent.
};

struct Scene {
  const char* name;
  unsigned writes = 3;
  bool copied_with_unsent = false;  // The copied image has changes that were never sent.
  bool reopened = false;            // Both copies are opened from the image. Otherwise, they continue to run.
  bool crashes = false;
  bool direct = false;  // The copies also meet each other, not only the hub.
  bool rots = false;
  Defect defect = Defect::none;
};

// Returns the frame, unless it is a Prints. That comes back without its fingerprints and offers.
std::string without_prints(const std::string& frame) {
  if (frame[3] != Encoder().encode(Prints()).front()[3]) return frame;  // This byte is the type.
  const auto alter = [](Message& message) {
    std::get<Prints>(message).known.clear();
    return true;
  };
  return FrameSurgeon().operate(frame, alter).at(0);
}

// Links two stores until they agree, and links them again if a link ends. Returns false if they don't agree
// after six links.
bool meet(TestClock& clock, bool has_prints, Peer& a, Peer& b, std::size_t frames_max = ~std::size_t{0}) {
  const std::array<Peer*, 2> ends{&a, &b};
  for (int links = 0; links < 6; ++links) {
    std::array<std::unique_ptr<Session>, 2> sessions;
    for (std::size_t i = 0; i < 2; ++i) {
      ends[i]->persist();
      const SessionSetup options{.node = ends[i]->node, .chunk_bytes = 1, .actors_named = 1};
      sessions[i] = std::make_unique<Session>(*ends[i]->engine, options, clock.now);
    }
    for (auto passed = milliseconds(0); passed < milliseconds(4'000); passed += milliseconds(100)) {
      bool broken = false;
      for (bool any = true; any && !broken;) {
        any = false;
        for (std::size_t i = 0; i < 2 && !broken; ++i) {
          auto frame = sessions[i]->poll_frame(clock.now);
          if (!frame) continue;
          if (frames_max-- == 0) return true;
          any = true;
          if (!has_prints) frame = without_prints(*frame);
          broken = !sessions[1 - i]->handle_frame(clock.now, *frame);
          for (Peer* const end : ends) end->persist();
        }
      }
      if (broken) break;
      if (sessions[0]->in_sync() && sessions[1]->in_sync()) return true;
      clock.pass(milliseconds(100));
      for (std::size_t i = 0; i < 2; ++i) sessions[i]->handle_timeout(clock.now), ends[i]->persist();
    }
  }
  return false;
}

// X meets the hub in the middle of Y's meeting.
struct Race {
  Path before, meanwhile;
  std::size_t frames;  // Y's link stands still after so many frames.
  std::size_t first;   // Then the frames of this end arrive first: 0 is Y, and 1 is the hub.
  bool breaks;         // Then the link breaks.
  bool pushes;         // Y is a device and pushes its changes. Otherwise, a pass brings them.
};

class World {
 public:
  explicit World(const Scene& scene) : scene_(scene) {
    for (std::uint64_t i = 0; i < stores; ++i)
      peers_.push_back(std::make_unique<Peer>(i == hub ? 9 : 1, EngineOptions{}, true));
    peers_[y]->node[2] = 1;  // Without different ids, sessions would take the copies for one store.
    for (const Who each : {x, y}) EXPECT_TRUE(peers_[each]->engine->write_as(phone, clock_.now));
    // Before the copy, all stores get one element and one count.
    image([](Transaction& tx) { set_insert(tx, Type::or_set, "set", element(0)), count_one(tx); }, 0);
    note({Act::add, x, 0}, 0), note({Act::count, x, 0}, 0);
    for (const Who each : {x, y}) EXPECT_TRUE(meet(clock_, true, *peers_[each], *peers_[hub]));
    elements_ = 1;
    if (scene.copied_with_unsent) {
      image([](Transaction& tx) { set_insert(tx, Type::or_set, "set", element(1)), count_one(tx); }, 1);
      note({Act::add, x, 1}, 1), note({Act::count, x, 0}, 1);
      elements_ = 2;
    }
    if (!scene.reopened) return;
    for (const Who each : {x, y}) restart(each);
  }

  void take(const Step& step) {
    Peer& peer = *peers_[step.who];
    switch (step.act) {
      case Act::meet:
      case Act::part:
        meet(clock_, has_prints(), peer, *peers_[step.other],
             step.act == Act::part ? step.frames : ~std::size_t{0});
        break;
      case Act::cut:
        peer.engine->cut_log(*peer.shop, 0, true);
        break;
      case Act::crash:
      case Act::lose_proof:
        peer.proven = step.act == Act::crash;
        restart(step.who);
        ++crashes_;
        break;
      case Act::rot:
        rot(peer, objects[step.other]);
        break;
      default:
        write(step);
    }
    histories_ = histories_after(step);
  }

  void take(const Race& race) {
    for (const Step& step : race.before) take(step);
    Link link(clock_, *peers_[y], *peers_[hub], {.push_bytes = 1, .actors_named = 1});
    if (race.pushes) link.session(1).limit_peer(may(Access::write));
    link.may_end().settle(race.frames);
    for (const Step& step : race.meanwhile) take(step);
    link.collect(race.first);
    while (link.deliver(race.first)) continue;
    if (!race.breaks) link.run(milliseconds(300));
  }

  std::vector<Step> next_steps() const {
    std::vector<Step> steps;
    const auto add = [&](Act act, std::uint8_t who, std::uint8_t other = 0, std::uint8_t frames = 0) {
      steps.push_back({act, who, other, frames});
    };
    for (std::uint8_t who = 0; who < stores; ++who) {
      if (who == y && scene_.rots && !has_rotted_) add(Act::rot, who, 0), add(Act::rot, who, 1);
      // A write to a damaged leaf would fail.
      if (writes_ < scene_.writes && !(who == y && has_rotted_)) {
        if (who != hub) add(Act::add, who, elements_);
        add(Act::add_again, who), add(Act::count, who);
        if (total(who) != 0) add(Act::reset, who);
        for (std::uint8_t e = 0; e < elements_; ++e)
          if (has(who, "set", element(e))) add(Act::remove, who, e);
      }
      if (who == hub) add(Act::cut, who);
      if (who == hub || !scene_.crashes || crashes_ > 0) continue;
      add(Act::crash, who), add(Act::lose_proof, who);
    }
    for (const auto& [a, b] : {std::pair(x, hub), std::pair(y, hub), std::pair(x, y)}) {
      if (b == y && !scene_.direct) continue;
      add(Act::meet, a, b);
      for (const std::uint8_t frames : parts) add(Act::part, a, b, frames);
    }
    return steps;
  }

  std::pair<std::uint64_t, std::uint64_t> hash_after(const Step& step) const {
    std::pair<std::uint64_t, std::uint64_t> sum{1, 2};
    for (const std::uint64_t history : histories_after(step))
      sum = {sim::mix(sum.first, history), sim::mix(history + 77, sum.second)};
    return sum;
  }

  // Lets all stores meet until they agree. Returns what is wrong then, or nothing.
  std::string verdict() {
    for (int round = 0; round < 3; ++round) {
      for (const Who each : {x, y})
        if (!meet(clock_, has_prints(), *peers_[each], *peers_[hub])) return "they never agree";
      if (has_rotted_) static_cast<void>(peers_[y]->engine->scrub(*peers_[y]->shop, 100));
    }
    for (const Who each : {x, y})
      if (peers_[each]->content() != peers_[hub]->content()) return "equal versions, unequal data";
    std::int64_t counted = 0;
    std::set<std::uint8_t> expected;
    for (const Write& write : made_) {
      if (!has(hub, "journal", number(write.number)))
        return "write " + std::to_string(write.number) + " is LOST";
      if (write.undone) continue;
      write.counts ? static_cast<void>(++counted) : static_cast<void>(expected.insert(write.element));
    }
    for (std::uint8_t e = 0; e < elements_; ++e) {
      if (has(hub, "set", element(e)) == expected.contains(e)) continue;
      return "element " + std::to_string(e) + (expected.contains(e) ? " is LOST" : " is BACK");
    }
    if (total(hub) != counted)
      return "the counter is " + std::to_string(total(hub)) + " and not " + std::to_string(counted);
    return {};
  }

 private:
  struct Write {
    unsigned number;
    bool counts;
    std::uint8_t element;
    bool undone = false;  // A store that had seen this write removed or reset it.
  };

  std::array<std::uint64_t, stores> histories_after(const Step& step) const {
    std::array<std::uint64_t, stores> after = histories_;
    std::uint64_t event =
        static_cast<std::uint64_t>(step.act) << 16 | std::uint64_t{step.other} << 8 | step.frames;
    if (step.act == Act::meet || step.act == Act::part) {
      event = sim::mix(event, sim::mix(after[step.who], after[step.other]));
      after[step.other] = sim::mix(after[step.other] + 1, event);
    }
    after[step.who] = sim::mix(after[step.who] + 1, event);
    return after;
  }

  bool has_prints() const {
    return scene_.defect != Defect::no_prints && scene_.defect != Defect::false_proof;
  }
  void restart(std::uint8_t who) {
    if (scene_.defect == Defect::false_proof) peers_[who]->proven = true;
    peers_[who]->restart(who == x ? 1'000 : 5'000);
    EXPECT_TRUE(peers_[who]->engine->write_as(phone, clock_.now));
  }
  void rot(Peer& peer, std::string_view object) {
    for (const auto& [leaf, dots] : peer.content())
      if (leaf.starts_with(object))
        scene_.defect == Defect::hides_damage ? peer.disk->lose("shop", leaf) : peer.disk->rot("shop", leaf);
    has_rotted_ = true;
  }
  static std::string element(std::uint8_t which) { return Value(std::int64_t{which}).to_bytes(); }
  static std::string number(unsigned write) { return Value(std::int64_t{write}).to_bytes(); }
  static void count_one(Transaction& tx) { counter_add(tx, Type::pn_counter, "counter", 1); }

  // Writes a change that both copies have, because it was made before the copy.
  template <class Fn>
  void image(Fn&& fn, unsigned write) {
    for (const Who each : {x, y}) {
      Transaction tx = peers_[each]->engine->begin(*peers_[each]->shop, clock_.now);
      fn(tx);
      set_insert(tx, Type::g_set, "journal", number(write));
      EXPECT_TRUE(peers_[each]->engine->commit(std::move(tx)));
      peers_[each]->persist();
    }
  }

  void write(const Step& step) {
    Peer& peer = *peers_[step.who];
    clock_.pass(milliseconds(1));  // Copies never write in the same millisecond.
    const unsigned write = ++writes_ + 1;
    note(step, write);
    Transaction tx = peer.engine->begin(*peer.shop, clock_.now);
    if (step.act == Act::add || step.act == Act::add_again)
      set_insert(tx, Type::or_set, "set", element(step.other));
    if (step.act == Act::remove) set_erase(tx, Type::or_set, "set", element(step.other));
    if (step.act == Act::count) count_one(tx);
    if (step.act == Act::reset) counter_reset(tx, Type::pn_counter, "counter");
    set_insert(tx, Type::g_set, "journal", number(write));
    EXPECT_TRUE(peer.engine->commit(std::move(tx)));
    if (scene_.defect != Defect::saves_late) peer.persist();
    if (step.act == Act::add) ++elements_;
  }

  void note(const Step& step, unsigned write) {
    for (Write& each : made_) {
      const bool meant = step.act == Act::reset
                             ? each.counts
                             : step.act == Act::remove && !each.counts && each.element == step.other;
      each.undone = each.undone || (meant && has(step.who, "journal", number(each.number)));
    }
    const bool adds = step.act == Act::add || step.act == Act::add_again;
    if (adds || step.act == Act::count) made_.push_back({write, !adds, step.other});
  }

  bool has(std::uint8_t who, const char* set, const std::string& value) const {
    const Type type = set == std::string_view("set") ? Type::or_set : Type::g_set;
    const auto found = peers_[who]->engine->find(*peers_[who]->shop, leaf_key(set, type, value));
    return found && *found;
  }
  std::int64_t total(std::uint8_t who) const {
    sim::EngineReader reader(*peers_[who]->engine, *peers_[who]->shop);
    return counter_total(reader, Type::pn_counter, "counter").total;
  }

  const Scene& scene_;
  TestClock clock_;
  std::vector<std::unique_ptr<Peer>> peers_;
  std::vector<Write> made_;
  std::array<std::uint64_t, stores> histories_{};
  std::uint8_t elements_ = 0;
  unsigned writes_ = 0;
  unsigned crashes_ = 0;
  bool has_rotted_ = false;
};

void search(Scene scene, Defect planted, unsigned depth) {
  const std::size_t states = search_worlds<World, Step>(scene, depth, [](World& world, const Path& path) {
    const std::string wrong = world.verdict();
    EXPECT_EQ(wrong, "") << describe(path);
    return wrong.empty();
  });
  std::printf("%s: depth %u, %zu states of real engines\n", scene.name, depth, states);
  EXPECT_GT(states, depth * depth);
  scene.defect = planted;
  expect_defect_found<World, Step>(
      scene, depth, [](World& world) { EXPECT_EQ(world.verdict(), ""); }, describe);
}

// ---- paths that broke a rule, or an earlier version of the code ----

struct Trace {
  const char* name;
  Path path;
  Scene scene = {.name = "a trace"};
};

void PrintTo(const Trace& trace, std::ostream* out) { *out << describe(trace.path); }

class OwnWorkTrace : public testing::TestWithParam<Trace> {};

TEST_P(OwnWorkTrace, LosesNoWrite_R_ID_4) {
  World world(GetParam().scene);
  for (const Step& step : GetParam().path) world.take(step);
  EXPECT_EQ(world.verdict(), "") << describe(GetParam().path);
}

constexpr Scene killed = {.name = "killed copies", .crashes = true};
constexpr Scene copied_file = {.name = "a copied file", .copied_with_unsent = true, .reopened = true};

INSTANTIATE_TEST_SUITE_P(
    Found, OwnWorkTrace,
    testing::Values(
        Trace{"TheLogIsCut", {{Act::add, x, 1}, {Act::count, y}, {Act::meet, x, hub}, {Act::cut, hub}}},
        Trace{"ARemovalIsMoved", {{Act::add, x, 1}, {Act::remove, y, 0}}},
        Trace{"TheVersionGoesBack", {{Act::add, x, 1}, {Act::add, y, 2}, {Act::add, y, 3}}},
        Trace{"AResetIsMoved", {{Act::add, x, 1}, {Act::reset, y}}},
        Trace{"BothCountAlike", {{Act::count, x}, {Act::count, y}}},
        // An earlier version counted changes as sent before they left. When the link broke, they lost their
        // protection.
        Trace{"TheLinkBreaksEarly", {{Act::count, x}, {Act::count, y}, {Act::part, y, hub, 8}}},
        Trace{"TheLinkBreaksLate", {{Act::count, x}, {Act::count, y}, {Act::part, y, hub, 12}}},
        Trace{"AKilledCopy", {{Act::add, x, 1}, {Act::count, y}, {Act::crash, y}, {Act::count, y}}, killed},
        Trace{"ACopyWithoutProof", {{Act::add, x, 1}, {Act::count, y}, {Act::lose_proof, y}}, killed},
        // In an earlier version, a change stayed on its replica for ever if its leaf was damaged.
        Trace{"AnUnsentLeafIsLost", {{Act::add, y, 1}, {Act::rot, y, 0}}},
        Trace{"AMovingLeafIsLost", {{Act::add, x, 1}, {Act::add, y, 2}, {Act::rot, y, 0}}},
        Trace{"AMovingShareIsLost", {{Act::count, x}, {Act::count, y}, {Act::rot, y, 1}}},
        Trace{"ACopiedFile", {{Act::meet, x, hub}, {Act::cut, hub}, {Act::remove, x, 1}}, copied_file}),
    [](const auto& param) { return std::string(param.param.name); });

std::vector<Race> all_races() {
  const Path befores[] = {
      {{Act::add, x, 1}, {Act::count, y}},
      {{Act::count, x}, {Act::count, y}, {Act::count, y}},
      {{Act::count, x}, {Act::add, x, 1}, {Act::remove, y, 0}},
      {{Act::add_again, x}, {Act::add_again, y}, {Act::count, hub}, {Act::cut, hub}},
      {{Act::add, x, 1}, {Act::count, y}, {Act::lose_proof, y}, {Act::count, y}},
  };
  constexpr Step meets{Act::meet, x, hub};
  const Path meanwhiles[] = {
      {meets}, {meets, {Act::cut, hub}}, {meets, {Act::remove, hub, 0}}, {meets, {Act::count, y}}};
  std::vector<Race> races;
  for (const Path& before : befores)
    for (const Path& meanwhile : meanwhiles)
      for (std::size_t frames = 5; frames < 22; ++frames)
        for (unsigned bits = 0; bits < 8; ++bits)
          races.push_back({before, meanwhile, frames, bits & 1, (bits & 2) != 0, (bits & 4) != 0});
  return races;
}

TEST(OwnWorkSearch, CopiesThatSendAtTheSameMomentLoseNothing_R_ID_4) {
  const std::vector<Race> races = all_races();
  const Scene scene{.name = "a race"};
  for (std::size_t i = 0; i < races.size(); i += depth(7, 1, 1)) {
    const Race& race = races[i];
    World world(scene);
    world.take(race);
    ASSERT_EQ(world.verdict(), "") << "race " << i << ": " << describe(race.before) << "; Y's link moves "
                                   << race.frames << " frames; " << describe(race.meanwhile);
  }
}

TEST(OwnWorkSearch, RunningCopiesLoseNothing_R_ID_4) {
  search({.name = "running copies"}, Defect::no_prints, depth(3, 4, 5));
}
TEST(OwnWorkSearch, CopiesThatAreKilledLoseNothing_R_ID_4) {
  search({.name = "killed copies", .crashes = true}, Defect::saves_late, depth(3, 3, 5));
}
TEST(OwnWorkSearch, ACopiedFileCountsNothingTwice_R_ID_4) {
  search({.name = "a copied file", .copied_with_unsent = true, .reopened = true}, Defect::false_proof,
         depth(2, 3, 5));
}
TEST(OwnWorkSearch, ACopiedMachineCountsNothingTwice_R_ID_4) {
  search({.name = "a copied machine", .copied_with_unsent = true}, Defect::no_prints, depth(2, 3, 5));
}
TEST(OwnWorkSearch, ACopyWithDamagedLeavesLosesNothing_R_ID_4_R_DUR_6) {
  search({.name = "a damaged copy", .rots = true}, Defect::hides_damage, depth(3, 3, 5));
}
TEST(OwnWorkSearch, CopiesThatMeetLoseNothing_R_ID_4) {
  search({.name = "copies that meet", .direct = true}, Defect::no_prints, depth(3, 3, 5));
}

}  // namespace
}  // namespace syncline::own_work_search
