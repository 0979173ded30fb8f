// Searches all states of a model of fresh reads among three members whose stores may be put back
// (sync/doubts.h). The model shares no code with the library.
//
// There is one write. Any member may ask the others in a round; a round that ends also ends its member's
// doubt. A state is bad if a round began after the write was confirmed, and ended without it. The write is
// excused once all members that vouch for it were put back before one of them caught up.
#include <gtest/gtest.h>

#include <array>
#include <bit>
#include <cstdint>
#include <string>

#include "tests/support/scale.h"
#include "tests/sync/model_checks.h"

namespace syncline {
namespace {

enum class DoubtRule { all, counts_peers_in_doubt, counts_itself_in_doubt, restart_ends_doubt };

// Each field of one byte is a set of members, unless it says otherwise.
struct DoubtState {
  struct Round {
    std::uint8_t is_open = 0;      // 0 or 1, like the next two.
    std::uint8_t is_after = 0;     // It began after the write was confirmed.
    std::uint8_t needs_write = 0;  // An answer had the write.
    std::uint8_t heard = 0;
    std::uint8_t sure = 0;
  };
  std::uint8_t have = 1;
  std::uint8_t in_doubt = 0;
  std::uint8_t confirmed = 0;
  std::uint8_t vouch = 0;  // They confirmed the write, and have caught up if they were put back since.
  std::uint8_t is_bad = 0;
  std::array<Round, 3> rounds{};
};

class DoubtSearch final : public StateSearch<DoubtState> {
 public:
  explicit DoubtSearch(DoubtRule rule) : rule_(rule) {}

 private:
  enum Step : std::uint32_t {
    gets,
    confirms,
    is_put_back,
    loses_proof,
    restarts,
    asks,
    hears_next,
    hears_last,
    ends
  };
  static constexpr std::uint8_t everybody = 7;

  void expand(const DoubtState& state) override {
    for (std::uint32_t member = 0; member < 3; ++member) {
      for (std::uint32_t step = gets; step <= ends; ++step) {
        DoubtState next = state;
        take(next, member, static_cast<Step>(step));
        offer(next, step * 3 + member);
      }
    }
  }

  void take(DoubtState& state, std::uint32_t member, Step step) const {
    const auto self = static_cast<std::uint8_t>(1U << member);
    const auto others = static_cast<std::uint8_t>(everybody ^ self);
    DoubtState::Round& round = state.rounds[member];
    if (step == gets && state.have != 0) state.have |= self;
    if (step == confirms && state.vouch == 0 && (state.have & others) == others)
      state.vouch = state.confirmed = others;
    if (step == is_put_back) put_back(state, others);
    if (step == is_put_back || step == loses_proof) state.in_doubt |= self;
    if (step == restarts && rule_ == DoubtRule::restart_ends_doubt) state.in_doubt &= others;
    if (step == is_put_back || step == loses_proof || step == restarts) {
      round = {};
      // Answers in doubt end with their link.
      for (DoubtState::Round& each : state.rounds)
        each.heard &= static_cast<std::uint8_t>(each.sure | others);
    }
    if (step == asks) round = {.is_open = 1, .is_after = static_cast<std::uint8_t>(state.vouch != 0)};
    if (round.is_open == 0) return;
    if (step == hears_next) hear(state, round, (member + 1) % 3);
    if (step == hears_last) hear(state, round, (member + 2) % 3);
    if (step == ends) end(state, round, self);
  }

  static void put_back(DoubtState& state, std::uint8_t others) {
    state.have &= others;
    state.vouch &= others;
    if (state.vouch == 0) state.confirmed = 0;
    for (DoubtState::Round& round : state.rounds) {
      if (state.vouch == 0) round.is_after = 0;
      // This takes so long that members that have caught up have said so, or their links have ended.
      round.heard &= static_cast<std::uint8_t>(round.sure | state.in_doubt);
    }
  }

  void hear(const DoubtState& state, DoubtState::Round& round, std::uint32_t member) const {
    const auto peer = static_cast<std::uint8_t>(1U << member);
    round.heard |= peer;
    if ((state.in_doubt & peer) == 0 || rule_ == DoubtRule::counts_peers_in_doubt) round.sure |= peer;
    if ((state.have & peer) != 0) round.needs_write = 1;
  }

  void end(DoubtState& state, DoubtState::Round& round, std::uint8_t self) const {
    const bool has = (state.have & self) != 0;
    const bool is_sure = (state.in_doubt & self) == 0 || rule_ == DoubtRule::counts_itself_in_doubt;
    const bool is_enough =
        std::popcount(round.sure) + (is_sure ? 1 : 0) >= 2 || (round.heard | self) == everybody;
    if (!is_enough || (round.needs_write != 0 && !has)) return;
    state.is_bad = static_cast<std::uint8_t>(round.is_after != 0 && !has);
    if (round.is_after != 0 && (state.confirmed & self) != 0) state.vouch |= self;
    state.in_doubt &= static_cast<std::uint8_t>(everybody ^ self);
    round = {};
  }

  bool is_bad(const DoubtState& state) const override { return state.is_bad != 0; }
  Hash128 hash(const DoubtState& state) const override { return hash_bytes_of(state); }
  std::string describe(std::uint32_t step) const override {
    static constexpr std::array names{"gets the write", "hears that the other two confirmed it",
                                      "is put back",    "loses its proof",
                                      "restarts",       "begins a round",
                                      "hears the next", "hears the one before",
                                      "ends its round"};
    return "member " + std::to_string(step % 3) + " " + names.at(step / 3);
  }

  DoubtRule rule_;
};

TEST(DoubtsModel, AFreshReadSeesAConfirmedWriteThoughStoresArePutBack) {
  expect_no_violation("three members", DoubtSearch(DoubtRule::all).run({}, depth(9, 14, 40)));
}

TEST(DoubtsModel, EachRuleIsNeeded) {
  expect_violation("the doubts of peers", DoubtSearch(DoubtRule::counts_peers_in_doubt).run({}, 8));
  expect_violation("the reader's doubt", DoubtSearch(DoubtRule::counts_itself_in_doubt).run({}, 8));
  expect_violation("doubts on disk", DoubtSearch(DoubtRule::restart_ends_doubt).run({}, 8));
}

}  // namespace
}  // namespace syncline
