// Tries all short histories of writes in which some clocks are five years ahead.
//
// Each write has its own actor, and has seen any of the earlier ones. It writes its number to some of three
// places. A register and the position of an element have one place; a text has one for each character.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "crdt/crdt.h"
#include "tests/support/actor.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using Shown = std::vector<std::int64_t>;  // For each place, the number of the write that shows, from 1; or 0.

std::uint64_t time_of_write(std::size_t number, bool is_fast) {
  constexpr std::chrono::hours year(24 * 365);
  return Hlc::from_wall((is_fast ? 61 : 56) * year + std::chrono::seconds(number));
}

struct RegisterWrites {
  using State = LwwRegister<std::int64_t>;
  static std::vector<TextRange> ranges() { return {{0, 1}}; }
  static State start() { return {}; }
  static void write(State& state, std::uint8_t number, std::uint64_t now, TextRange) {
    state.set(actor(number), now, number);
  }
  static Shown shown(const State& state) { return {state.value().value_or(0)}; }
};

// Write n moves the first element to position n.
struct ListMoves {
  using State = List;
  static std::vector<TextRange> ranges() { return {{0, 1}}; }
  static State start() {
    List list;
    EXPECT_TRUE(list.update(actor(99), 1, [](auto& edit) {
      for (std::int64_t i = 0; i < 7; ++i) edit.push_back(i);
    }));
    return list;
  }
  static void write(State& state, std::uint8_t number, std::uint64_t now, TextRange) {
    const auto from = static_cast<std::size_t>(shown(state).front());
    EXPECT_TRUE(state.update(actor(number), now, [&](auto& edit) { edit.move(from, number); }));
  }
  static Shown shown(const State& state) {
    const std::vector<Value> values = state.values();
    return {std::find(values.begin(), values.end(), Value(std::int64_t{0})) - values.begin()};
  }
};

struct TextFormats {
  using State = Text;
  static std::vector<TextRange> ranges() { return {{0, 1}, {0, 3}, {1, 3}}; }
  static State start() {
    Text text;
    EXPECT_TRUE(text.splice(actor(99), 0, 0, "abc"));
    return text;
  }
  static void write(State& state, std::uint8_t number, std::uint64_t now, TextRange range) {
    EXPECT_TRUE(
        state.update(actor(number), now, [&](auto& edit) { edit.mark(range, "by", std::int64_t{number}); }));
  }
  static Shown shown(const State& state) {
    Shown numbers(3);
    for (const TextSpan& span : state.view().spans()) {
      for (std::size_t at = span.range.begin; at < span.range.end; ++at) numbers[at] = *span.value.integer();
    }
    return numbers;
  }
};

template <class Subject>
class ClockHistories {
 public:
  // Returns how many histories it checked.
  std::size_t search(std::size_t writes) {
    if (all_.size() == writes || testing::Test::HasFailure()) return 0;
    std::size_t histories = 0;
    for (unsigned seen = 0; seen < 1U << all_.size(); ++seen) {
      if (!is_causal(seen)) continue;
      for (const bool is_fast : {false, true}) {
        for (const TextRange range : Subject::ranges()) {
          add({seen, is_fast, range, merged(seen)});
          check_together();
          histories += 1 + search(writes);
          all_.pop_back();
        }
      }
    }
    return histories;
  }

 private:
  struct Write {
    unsigned seen = 0;  // A bit for each earlier write.
    bool is_fast = false;
    TextRange range;
    typename Subject::State state;  // The writer's.

    bool has(std::size_t place) const { return range.begin <= place && place < range.end; }
    bool saw(std::size_t index) const { return (seen >> index & 1U) != 0; }
  };

  bool is_causal(unsigned seen) const {
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if ((seen >> i & 1U) != 0 && (all_[i].seen & ~seen) != 0) return false;
    }
    return true;
  }
  typename Subject::State merged(unsigned writes) const {
    auto state = start_;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if ((writes >> i & 1U) != 0) state.merge(all_[i].state);
    }
    return state;
  }

  // The writer sees its write, and no other difference.
  void add(Write write) {
    const auto number = static_cast<std::uint8_t>(all_.size() + 1);
    Shown expected = Subject::shown(write.state);
    for (std::size_t at = write.range.begin; at < write.range.end; ++at) expected[at] = number;
    Subject::write(write.state, number, time_of_write(number, write.is_fast), write.range);
    all_.push_back(std::move(write));
    EXPECT_EQ(Subject::shown(all_.back().state), expected) << story();
  }

  void check_together() const {
    const Shown shown = Subject::shown(merged(~0U));
    const Write& last = all_.back();
    bool is_on_time = !last.is_fast;
    for (std::size_t i = 0; i + 1 < all_.size(); ++i)
      is_on_time = is_on_time && (!all_[i].is_fast || last.saw(i));
    for (std::size_t at = 0; at < shown.size(); ++at) {
      if (is_on_time && last.has(at)) {
        EXPECT_EQ(shown[at], static_cast<std::int64_t>(all_.size())) << "the newest write lost:\n" << story();
      }
      if (shown[at] == 0) continue;
      const auto winner = static_cast<std::size_t>(shown[at] - 1);
      for (const Write& each : all_) {
        EXPECT_FALSE(each.has(at) && each.saw(winner) && !may_come_back(winner))
            << "write " << shown[at] << " beats one that replaced it at place " << at << ":\n"
            << story();
      }
    }
  }
  // The copy of a format from a fast clock must stay above the formats that were made beside the original. So
  // it can end above a format that replaced the original without knowing those.
  bool may_come_back(std::size_t index) const {
    if (Subject::ranges().size() == 1 || !all_[index].is_fast || all_.size() < 4) return false;
    for (std::size_t i = index + 1; i < all_.size(); ++i) {
      if (!all_[i].is_fast && !all_[i].saw(index)) return true;
    }
    return false;
  }

  std::string story() const {
    std::string text;
    for (const Write& each : all_) {
      text += std::string(each.is_fast ? "  fast" : "  right") + " clock, places " +
              std::to_string(each.range.begin) + " to " + std::to_string(each.range.end - 1) + ", saw bits " +
              std::to_string(each.seen) + "\n";
    }
    return text;
  }

  typename Subject::State start_ = Subject::start();
  std::vector<Write> all_;
};

TEST(WrongClockSearch, ARegisterShowsTheNewestWrite_R_TIME_1) {
  EXPECT_GT(ClockHistories<RegisterWrites>().search(depth(4, 5, 6)), 600U);
}

TEST(WrongClockSearch, AnElementStaysWhereItWasMovedLast_R_TIME_1) {
  EXPECT_GT(ClockHistories<ListMoves>().search(depth(4, 4, 5)), 600U);
}

TEST(WrongClockSearch, ATextShowsTheNewestFormat_R_TIME_1) {
  EXPECT_GT(ClockHistories<TextFormats>().search(depth(3, 4, 4)), 1'500U);
}

// The shortest history that fails if a write inherits a stamp from the future.
TEST(WrongClockTrace, TheLaterOfTwoWritesThatReplacedAFutureOneWins) {
  LwwRegister<std::int64_t> earlier;
  earlier.set(actor(1), time_of_write(1, true), 1);
  LwwRegister<std::int64_t> later = earlier;
  earlier.set(actor(9), time_of_write(2, false), 2);
  later.set(actor(2), time_of_write(3, false), 3);
  earlier.merge(later);
  EXPECT_EQ(earlier.value(), 3);
}

// The shortest history that fails if the copy of a format gets the present time.
TEST(WrongClockTrace, TheCopyOfAFutureFormatLosesToWhatReplacedTheOriginal) {
  Text ada = TextFormats::start();
  TextFormats::write(ada, 1, time_of_write(1, true), {0, 3});
  Text bob = ada;
  TextFormats::write(ada, 2, time_of_write(2, false), {0, 3});
  TextFormats::write(bob, 3, time_of_write(3, false), {0, 1});
  EXPECT_EQ(TextFormats::shown(bob), (Shown{3, 1, 1}));
  ada.merge(bob);
  EXPECT_EQ(TextFormats::shown(ada), (Shown{3, 2, 2}));
}

TEST(HlcAfterAWrongClock, GivesThePresentTimeButNumbersStillGrow) {
  Hlc clock;
  const std::uint64_t future = clock.next_present(std::chrono::hours(100));
  const std::uint64_t present = clock.next_present(std::chrono::hours(1));
  EXPECT_EQ(Hlc::to_wall(present), std::chrono::hours(1));
  EXPECT_EQ(clock.next_present(std::chrono::minutes(55)), present + 1) << "small steps back change nothing";
  EXPECT_GT(clock.next(std::chrono::hours(1)), future);
  EXPECT_EQ(clock.not_far_ahead(future), present + 1);
}

}  // namespace
}  // namespace syncline
