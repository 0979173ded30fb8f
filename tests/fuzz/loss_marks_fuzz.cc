// Fuzzes the reader of loss marks, which any peer that may write can send.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "crdt/bytes.h"
#include "sync/intake/ending_marks.h"
#include "sync/pass/loss_marks.h"
#include "tests/fuzz/target.h"
#include "tests/sync/peers.h"

namespace syncline::fuzz {
namespace {

// Returns whether the mark covers the first dot of its own writer at the leaf "k".
bool read_loss_mark(std::string_view input) {
  Peer peer(1);
  peer.put({}, {loss_mark_leaf({{}, 1})}, input);
  LossMarks marks(*peer.shop, peer.shop->version(), 0);
  LossMarks of_stranger(*peer.shop, {}, 0);
  EXPECT_TRUE(marks.add_own() && of_stranger.add_own());
  EXPECT_FALSE(of_stranger.cover("k", {0, 1})) << "only a sender that has a mark is excused by it";
  EXPECT_TRUE(marks_with_erased_keys(*peer.shop));
  const bool covers_first = marks.cover("k", {0, 1});
  EXPECT_TRUE(covers_first || !marks.cover("k", {0, 2}));
  return covers_first;
}

std::string some_loss_mark(sim::Rng& rng) {
  std::string payload;
  const auto put_key = [&payload](std::string_view key) {
    put_varint(payload, key.size());
    payload += key;
  };
  const bool has_two_gaps = rng.one_in(2);
  put_varint(payload, has_two_gaps ? 2U : 1U);
  if (has_two_gaps) {
    put_key("");
    put_key("c");
  }
  put_key("j");
  put_key(rng.one_in(2) ? "l" : "");

  const std::uint64_t actors = rng.below(4);
  put_varint(payload, actors);
  const ActorId writer = Peer(1).put({}, {leaf("a")}).actor;
  for (std::uint64_t number = 0; number < actors; ++number) {
    const ActorId actor = number == 0 ? writer : ActorId::random([&] { return rng.next(); });
    payload += actor.view();
    put_varint(payload, 1 + rng.below(300));
  }
  return payload;
}

const AddTargets loss_marks_added({{.name = "loss_marks", .run = read_loss_mark, .seed = some_loss_mark}});

}  // namespace
}  // namespace syncline::fuzz
