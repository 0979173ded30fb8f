// Fuzzes three replicas. The input is a program: it chooses what they write, which frames arrive, and which
// links and machines fail. In the end, all replicas must be equal.
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "tests/fuzz/sequences.h"
#include "tests/fuzz/target.h"
#include "tests/sync/peers.h"

namespace syncline::fuzz {
namespace {

using std::chrono::milliseconds;

class Trio {
 public:
  Trio() {
    for (std::size_t link = 0; link < replicas_.size(); ++link) connect(link);
  }

  // Does one step. `what` chooses it, `number` the details.
  void step(std::uint8_t what, std::uint8_t number) {
    const std::size_t one = what / 8 % 3;  // A replica, or the link to the next one.
    const std::size_t from = number % 2;
    const std::string key = leaf(std::to_string(number % 5));
    if (what >= 128 && what % 8 < 3)
      return edit(*replicas_[one], what % 8 == 2 ? Type::list : Type::text, number);
    switch (what % 8) {
      case 0:
        replicas_[one]->put(clock_, {key}, std::to_string(number));
        return;
      case 1:
        replicas_[one]->put(clock_, {key, leaf("z")}, std::string(number, 'v'));
        return;
      case 2:
        if (!replicas_[one]->live(key).empty()) replicas_[one]->remove(clock_, {key});
        return;
      case 3:
        links_[one]->collect(from, 1 + number / 64);
        for (int left = 1 + number / 2 % 32; left > 0 && links_[one]->deliver(from); --left) {
        }
        return;
      case 4:
        return pass(milliseconds(10 * (number + 1)));
      case 5:  // Frames on the way are lost.
        return connect(one);
      case 6:
        return restart(one, number);
      default:
        replicas_[one]->engine->cut_log(*replicas_[one]->shop, number * std::size_t{4});
    }
  }

  void expect_agreement() {
    constexpr milliseconds limit(20'000);
    for (std::size_t link = 0; link < links_.size(); ++link) connect(link);
    for (milliseconds passed(0); passed < limit && !agree(); passed += milliseconds(100)) {
      pass(milliseconds(100));
      for (std::size_t link = 0; link < links_.size(); ++link) {
        // A store that moves its own changes to a fresh actor ends its sessions.
        if (!links_[link]->session(0).established() || !links_[link]->session(1).established()) connect(link);
        links_[link]->settle(1'000);
      }
    }
    for (const auto& replica : replicas_) {
      expect_equal(*replicas_[0], *replica);
      for (const Type type : {Type::text, Type::list})
        EXPECT_EQ(order_of(*replicas_[0], type), order_of(*replica, type));
    }
  }

 private:
  // Edits the text or the list. Some changes have two edits, and some are abandoned.
  void edit(Peer& replica, Type type, std::uint8_t number) {
    Transaction tx = replica.engine->begin(*replica.shop, clock_.now);
    edit_sequence(tx, "s", type, number);
    if (number % 3 == 0) edit_sequence(tx, "s", type, number / 3U);
    if (number % 17 == 0) return;
    EXPECT_TRUE(replica.engine->commit(std::move(tx)).has_value());
  }
  static std::vector<Dot> order_of(const Peer& replica, Type type) {
    const sequence::Index& index = **replica.engine->index(*replica.shop, leaf_prefix("s", type));
    std::vector<Dot> dots;
    for (std::size_t at = 0; at < index.size(); ++at) dots.push_back(index.order.dot_at(at));
    return dots;
  }
  // Link 0 is between the replicas 0 and 1, link 1 between 1 and 2, and link 2 between 2 and 0.
  void connect(std::size_t link) {
    links_[link].reset();
    links_[link] = std::make_unique<Link>(clock_, *replicas_[link], *replicas_[(link + 1) % 3],
                                          SessionSetup{.chunk_bytes = 100});
    links_[link]->may_end();
  }
  void pass(milliseconds time) {
    clock_.pass(time);
    for (const auto& link : links_)
      for (const std::size_t end : {0U, 1U}) link->session(end).handle_timeout(clock_.now);
  }
  // Everything that isn't on disk is lost.
  void restart(std::size_t one, std::uint8_t number) {
    const std::array<std::size_t, 2> ended{one, (one + 2) % 3};
    for (const std::size_t link : ended) links_[link].reset();
    replicas_[one]->proven = number % 2 == 0;
    replicas_[one]->restart();
    for (const std::size_t link : ended) connect(link);
  }
  bool agree() const {
    const Engine& first = *replicas_[0]->engine;
    for (const auto& replica : replicas_)
      if (replica->version() != replicas_[0]->version() ||
          replica->engine->digests(*replica->shop) != first.digests(*replicas_[0]->shop))
        return false;
    return true;
  }

  TestClock clock_;
  std::array<std::unique_ptr<Peer>, 3> replicas_{std::make_unique<Peer>(1, EngineOptions{}, true),
                                                 std::make_unique<Peer>(2, EngineOptions{}, true),
                                                 std::make_unique<Peer>(3, EngineOptions{}, true)};
  std::array<std::unique_ptr<Link>, 3> links_;
};

bool play(std::string_view program) {
  Trio trio;
  for (std::size_t at = 0; at + 1 < program.size(); at += 2)
    trio.step(static_cast<std::uint8_t>(program[at]), static_cast<std::uint8_t>(program[at + 1]));
  trio.expect_agreement();
  return true;
}

std::string random_program(sim::Rng& rng) {
  std::string program;
  for (std::uint64_t steps = 10 + rng.below(50); steps > 0; --steps)
    program += {static_cast<char>(rng.next()), static_cast<char>(rng.next())};
  return program;
}

const AddTargets replicas_added(
    {{.name = "replicas", .run = play, .seed = random_program, .bytes_max = 200}});

}  // namespace
}  // namespace syncline::fuzz
