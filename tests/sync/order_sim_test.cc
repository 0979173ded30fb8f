// Agreed keyspaces under faults: machines crash and are restored, disks are slow or full, links break, and
// voters change.
//
// Each transaction reads a list, and writes it back with its own number at the end. So the lists show which
// transactions took effect, and in which order. Some transactions write nothing, like catch_up().
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "store/reader.h"
#include "store/update.h"
#include "sync/agreed/council.h"
#include "tests/support/scale.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

constexpr const char* registry = "agreed/registry";
constexpr std::size_t lists = 3;

// Mistakes that the simulation must find. It plants them in its own use of the Council.
enum class Defect {
  none,
  reads_without_asking,   // A read takes this replica's copy as it is.
  reads_what_is_applied,  // A read is content if no majority has applied more.
  numbers_begin_again,    // After a restart, a request has the number of an earlier one.
  forgets_requests,       // A repeated request counts as a new one.
  forgets_its_version,    // A repeated request doesn't name the version on which it ran.
};

// A replica, and the transaction that it is waiting for.
struct Machine {
  explicit Machine(std::uint64_t seed) : peer(seed, {}, true) { start(); }

  void start() {
    peer.disk_works = false;  // The simulation decides when the disk has written.
    council = std::make_unique<Council>(*peer.engine);
    static_cast<void>(peer.engine->open_keyspace(registry));
    static_cast<void>(peer.engine->open_keyspace("votes/registry"));
    request.reset();
    number_before_start = last_applied;
  }

  Peer peer;
  std::unique_ptr<Council> council;
  std::optional<Request> request;
  int number = 0;             // Of the transaction. Negative if it only changes the voters, 0 for a read.
  std::set<int> done_before;  // Transactions that had succeeded when this one began.
  milliseconds urge_at{0};
  std::uint64_t must_read = 0;  // The position that callers knew when this transaction began.
  std::uint64_t last_applied = 0, number_before_start = 0;  // Numbers of requests.
};

class Simulation {
 public:
  explicit Simulation(std::uint64_t seed, Defect defect = Defect::none) : rng_(seed), defect_(defect) {
    const std::size_t count = 3 + below(3);
    for (std::size_t i = 0; i < count; ++i)
      machines_.push_back(std::make_unique<Machine>(seed * 100 + i + 1));
    restores_ = below(3) == 0;
    slow_disks_ = below(2) == 0;
    changes_voters_ = below(2) == 0;
    EXPECT_TRUE(machines_[0]->council->found(registry, clock_.now));
    calm_ = true;
    while (voters() < 3) {
      run(50);
      replace_voters(*machines_[0], {0, 1, 2});
    }
  }

  // Runs with faults, and then without until a transaction succeeds. Returns what went wrong, or nothing.
  std::string run() {
    calm_ = false;
    // Most defects show soon after a fault. So many short runs find more than a few long ones.
    run(below(32) == 0 ? 4'000 : 100 + static_cast<int>(below(600)));
    calm_ = true;
    const std::size_t before = done_.size();
    for (int passed = 0; done_.size() == before && passed < 6'000; passed += 100) run(100);
    if (!lost_votes_ && done_.size() == before) return "no transaction succeeded in 6 s without faults";
    run(100);  // Brings the last decisions to all machines.
    check_lists();
    return problem_;
  }
  std::size_t done() const { return done_.size(); }

 private:
  std::size_t below(std::size_t n) { return rng_() % n; }
  std::size_t voters() const { return machines_[0]->council->voters(registry).size(); }

  void run(int milliseconds_) {
    for (int passed = 0; passed < milliseconds_; passed += 5) {
      clock_.pass(milliseconds(5));
      if (!calm_ && below(20) == 0) make_trouble();
      for (const auto& machine : machines_) tend(*machine);
      for (std::size_t a = 0; a < machines_.size(); ++a)
        for (std::size_t b = a + 1; b < machines_.size(); ++b) carry(a, b);
    }
  }

  void step(Machine& machine) {
    machine.council->step([this] { return clock_.now; });
    for (const EarlyVote& proposal : machine.council->take_proposals())
      for (const auto& [ends, link] : links_) {
        if (link && machines_[ends.first].get() == &machine) link->session(0).send_proposal(proposal);
        if (link && machines_[ends.second].get() == &machine) link->session(1).send_proposal(proposal);
      }
  }
  void tend(Machine& machine) {
    step(machine);
    if (calm_ || !slow_disks_ || below(4) == 0) machine.peer.persist();
    if (!machine.request) {
      if (below(8) == 0) begin(machine);
    } else {
      follow(machine);
    }
    step(machine);
    while (machine.peer.engine->poll_event()) {
    }
    compare(machine);
    if (skips_voters(machine)) check_read(machine, answered_);
  }
  // Equal positions must mean equal data.
  void compare(const Machine& machine) {
    const KeyspaceState& keyspace = *machine.peer.engine->find_keyspace(registry);
    const DigestPair pair = machine.peer.engine->digests(keyspace);
    const Version version = machine.peer.engine->version(keyspace);
    const std::uint64_t position = version.entries().empty() ? 0 : version.entries().begin()->second;
    const auto [known, fresh] = states_.try_emplace(position, pair);
    if (!fresh && known->second != pair) problem_ = "two states at one position";
  }

  // ---- transactions ----
  static std::string text(const Value& value) { return value.text() ? *value.text() : std::string(); }

  void begin(Machine& machine) {
    auto open = machine.council->begin(registry, clock_.now);
    if (!open) return;
    machine.number = below(8) == 0 ? 0 : ++last_number_;
    machine.must_read = answered_;
    machine.done_before = done_;
    Update update(*open);
    const std::size_t first = machine.number == 0 ? lists : below(lists);
    for (std::size_t list = first; list < lists; list += 1 + below(lists)) {
      RegisterWriter entry = update.reg("list/" + std::to_string(list));
      entry.set(text(entry.value().value_or(Value(""))) + std::to_string(machine.number) + ",");
    }
    auto asked = machine.council->ask(std::move(*open), clock_.now);
    if (!asked) return;
    machine.request = std::move(*asked);
    machine.urge_at = clock_.now.monotonic + milliseconds(100);
    if (defect_ == Defect::numbers_begin_again && machine.number_before_start != 0) {
      machine.council->withdraw(registry, *machine.request);
      machine.request->id.number = std::exchange(machine.number_before_start, 0);
      machine.council->urge(registry, *machine.request);
    }
  }
  bool skips_voters(const Machine& reader) const {
    if (defect_ != Defect::reads_what_is_applied) return defect_ == Defect::reads_without_asking;
    const auto is_ahead = [&](const auto& each) { return position(*each) > position(reader); };
    return !calm_ && !changes_voters_ &&
           std::count_if(machines_.begin(), machines_.begin() + 3, is_ahead) < 2;
  }
  void check_read(const Machine& machine, std::uint64_t must_read) {
    if (position(machine) < must_read) problem_ = "a read misses what an earlier caller saw";
    answered_ = std::max(answered_, position(machine));
  }
  void follow(Machine& machine) {
    const Council::Fate fate = machine.council->fate(registry, *machine.request);
    if (fate == Council::Fate::open) {
      if (clock_.now.monotonic < machine.urge_at) return;
      if (defect_ == Defect::forgets_requests) ++machine.request->id.number;
      machine.council->urge(registry, *machine.request);
      machine.urge_at = clock_.now.monotonic + milliseconds(100 + below(50));
      return;
    }
    if (defect_ == Defect::forgets_its_version && fate == Council::Fate::refused && !calm_) {
      machine.request->base = position(machine);
      return machine.council->urge(registry, *machine.request);
    }
    if (fate == Council::Fate::unknown) return machine.council->cancel(registry, *machine.request);
    const bool applied = (fate == Council::Fate::applied) != machine.request->id.cancels;
    if (applied) check_read(machine, machine.must_read), machine.last_applied = machine.request->id.number;
    if (machine.number > 0 && applied) {
      done_.insert(machine.number);
      began_after_[machine.number] = std::move(machine.done_before);
    }
    if (machine.number > 0 && !applied) refused_.insert(machine.number);
    machine.council->withdraw(registry, *machine.request);
    machine.request.reset();
  }
  void replace_voters(Machine& machine, const std::vector<std::size_t>& chosen) {
    std::vector<ActorId> ids;
    for (const std::size_t each : chosen) {
      auto id = machines_[each]->council->voter(registry, clock_.now);
      if (id) ids.push_back(*id);
    }
    if (machine.request) return;
    auto asked = machine.council->ask_for_voters(registry, ids, clock_.now);
    if (!asked) return;
    machine.request = std::move(*asked);
    machine.number = -1;
    machine.urge_at = clock_.now.monotonic + milliseconds(100);
  }

  // ---- links ----
  void carry(std::size_t a, std::size_t b) {
    std::unique_ptr<Link>& link = links_[{a, b}];
    Engine& at_a = *machines_[a]->peer.engine;
    Engine& at_b = *machines_[b]->peer.engine;
    const std::uint64_t generation = at_a.generation() + at_b.generation();
    if (link && generations_[{a, b}] != generation) link.reset();
    if (!link) {
      if (!calm_ && below(20) != 0) return;
      link = std::make_unique<Link>(clock_, machines_[a]->peer, machines_[b]->peer);
      link->may_end();
      generations_[{a, b}] = generation;
    }
    for (const std::size_t end : {0U, 1U}) link->session(end).handle_timeout(clock_.now);
    for (const std::size_t end : {0U, 1U}) {
      link->collect(end);
      for (std::size_t frames = calm_ ? 100 : below(8); frames > 0 && link->deliver(end); --frames) {
        if (const auto proposal = link->session(1 - end).take_proposal())
          machines_[end == 0 ? b : a]->council->handle_proposal(*proposal);
      }
    }
  }
  void cut(std::size_t machine) {
    for (auto& [ends, link] : links_)
      if (ends.first == machine || ends.second == machine) link.reset();
  }

  void make_trouble() {
    const std::size_t at = below(machines_.size());
    Machine& machine = *machines_[at];
    switch (below(5)) {
      case 0:
        cut(at);
        break;
      case 4:
        cut(at);
        machine.peer.engine->handle_failed({Errc::disk_full, "no room"});
        break;
      case 1:
      case 2:
        cut(at);
        // A restored store can't prove that it goes on from its last run.
        machine.peer.proven = !restores_ || below(4) != 0;
        if (!machine.peer.proven) lost_votes_ = true;
        machine.peer.restart();
        machine.start();
        break;
      case 3:
        if (!changes_voters_) break;
        std::vector<std::size_t> chosen{below(machines_.size())};
        for (std::size_t i = 0; i < machines_.size(); ++i)
          if (below(3) != 0) chosen.push_back(i);
        replace_voters(machine, chosen);
        break;
    }
  }

  // ---- the lists at the end ----
  void check_lists() {
    const Machine& newest =
        **std::max_element(machines_.begin(), machines_.end(),
                           [](const auto& a, const auto& b) { return position(*a) < position(*b); });
    std::set<int> seen;
    for (std::size_t list = 0; list < lists; ++list) {
      std::map<int, std::size_t> places;
      for (const int number : read(newest, list)) {
        if (!places.try_emplace(number, places.size()).second) problem_ = "a transaction took effect twice";
        if (refused_.contains(number)) problem_ = "a refused transaction took effect";
        seen.insert(number);
      }
      for (const auto& [number, place] : places)
        for (const int earlier : began_after_[number])
          if (const auto found = places.find(earlier); found != places.end() && found->second > place)
            problem_ = "a transaction took effect before one that had succeeded when it began";
    }
    for (const int number : done_)
      if (!seen.contains(number)) problem_ = "a transaction that succeeded is lost";
  }
  static std::uint64_t position(const Machine& machine) {
    const Version version = machine.peer.engine->version(*machine.peer.engine->find_keyspace(registry));
    return version.entries().empty() ? 0 : version.entries().begin()->second;
  }
  std::vector<int> read(const Machine& machine, std::size_t list) const {
    std::vector<int> numbers;
    const KeyspaceState& keyspace = *machine.peer.engine->find_keyspace(registry);
    Reader reader(*machine.peer.engine, keyspace);
    const auto value = reader.reg("list/" + std::to_string(list)).value();
    std::string left = text(value.value_or(Value("")));
    for (std::size_t comma; (comma = left.find(',')) != std::string::npos; left.erase(0, comma + 1))
      numbers.push_back(std::stoi(left.substr(0, comma)));
    return numbers;
  }
  std::mt19937_64 rng_;
  Defect defect_;
  std::uint64_t answered_ = 0;  // The highest position that a caller saw with its answer.
  TestClock clock_;
  std::vector<std::unique_ptr<Machine>> machines_;
  std::map<std::pair<std::size_t, std::size_t>, std::unique_ptr<Link>> links_;
  std::map<std::pair<std::size_t, std::size_t>, std::uint64_t> generations_;
  std::map<std::uint64_t, DigestPair> states_;  // By position.
  std::set<int> done_, refused_;
  std::map<int, std::set<int>> began_after_;
  int last_number_ = 0;
  bool calm_ = true, restores_ = false, slow_disks_ = false, changes_voters_ = false;
  bool lost_votes_ = false;  // A restored store votes no more, so there may be no majority left.
  std::string problem_;
};

TEST(Order, HoldsUnderAllFaults_R_ORD_1) {
  std::size_t done = 0;
  const std::uint64_t first =
      std::getenv("SEED") != nullptr ? std::strtoull(std::getenv("SEED"), nullptr, 10) : 1;
  const std::uint64_t runs = scaled(3'000);
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    Simulation simulation(seed);
    const std::string problem = simulation.run();
    ASSERT_EQ(problem, "") << "seed " << seed;
    done += simulation.done();
  }
  EXPECT_GT(done, 3 * runs);
}

// order_search_test has nine more, about votes.
TEST(Order, SimulationFindsFiveDefectsOfRequestsAndReads) {
  const std::map<Defect, std::string> expected = {
      {Defect::reads_without_asking, "a read misses what an earlier caller saw"},
      {Defect::reads_what_is_applied, "a read misses what an earlier caller saw"},
      {Defect::numbers_begin_again, "a transaction that succeeded is lost"},
      {Defect::forgets_requests, "a refused transaction took effect"},
      {Defect::forgets_its_version, "a transaction that succeeded is lost"}};
  for (const auto& [defect, problem] : expected) {
    std::uint64_t seed = 1;
    while (seed <= 300 && Simulation(seed, defect).run() != problem) ++seed;
    EXPECT_LE(seed, 300U) << "defect " << static_cast<int>(defect);
  }
}

}  // namespace
}  // namespace syncline
