// Ordinary mistakes with a replica give errors, and a watcher that hangs stops no sync.
#include <future>
#include <stdexcept>

#include "tests/lifetime/loop_fixture.h"

namespace syncline::test {
namespace {

using AnyReplica = OnALoop;

TEST_F(AnyReplica, ANestedCallWithoutAResultFailsTheUpdate) {
  const auto link = replica->connect({}, nullptr);
  const std::vector<std::function<void()>> calls{[&] { replica->keyspace("other"); },
                                                 [&] { replica->keyspaces(); },
                                                 [&] { replica->run(); },
                                                 [&] { shop.version(); },
                                                 [&] { shop.watch("", {}).reset(); },
                                                 [&] { link->send(); }};
  for (const auto& call : calls)
    EXPECT_EQ(outcome(shop.update([&](Update& tx) {
                add_one(tx);
                call();
              })),
              "invalid_argument");
  EXPECT_EQ(shop.counter("c").total().value(), 0);
}

TEST_F(AnyReplica, EverythingMayEndInsideAnUpdate) {
  open({.path = folder / "shop.db"});
  auto link = replica->connect({}, nullptr);
  auto polled = shop.begin_catch_up(patience);
  auto watch = shop.watch("", [](const EventBatch&) { ADD_FAILURE(); });
  EXPECT_TRUE(shop.update([&](Update& tx) {
    link.reset();
    polled.reset();
    watch.reset();
    replica.reset();
    add_one(tx);
  }));
  EXPECT_EQ(outcome(shop.update(add_one)), "closed");
  open({.path = folder / "shop.db"});
  EXPECT_EQ(shop.counter("c").total().value(), 1);
}

TEST_F(AnyReplica, OneThatWasMovedFromSaysSo) {
  const Replica moved = std::move(*replica);
  EXPECT_THAT(replica->keyspace("shop").update(add_one).error().detail, testing::HasSubstr("moved"));
  EXPECT_EQ(outcome(replica->members()), "closed");
  EXPECT_EQ(outcome(replica->purge()), "closed");
  EXPECT_EQ(outcome(replica->backup(folder / "copy.db")), "closed");
  EXPECT_EQ(outcome(replica->found("agreed/names")), "closed");
  EXPECT_EQ(outcome(replica->files().scrub()), "closed");
  EXPECT_TRUE(replica->connect({}, nullptr)->error());
  EXPECT_TRUE(shop.update(add_one));
}

TEST_F(AnyReplica, HooksThatThrowUnderTheLockAreLogged) {
  const auto is_broken = std::make_shared<bool>(false);
  open({.clock =
            [is_broken] {
              return *is_broken ? throw std::runtime_error("oh") : Time{patience, patience};
            },
        .log = [this](LogLevel, std::string_view text, const auto&) { seen.emplace_back(text); }});
  const auto watch =
      shop.watch("", [](const EventBatch&) {},
                 {.needs_details = [](std::string_view) -> bool { throw std::runtime_error("oh"); }});
  *is_broken = true;
  EXPECT_TRUE(shop.update(add_one));
  EXPECT_THAT(take(2), testing::IsSupersetOf({"the clock threw", "needs_details threw"}));
}

TEST(AWatcherThatHangs, StopsNoSync) {
  Peer here, there;
  std::promise<void> entered, released;
  const auto watch = here.shop.watch("", [&, is_first = true](const EventBatch&) mutable {
    if (!std::exchange(is_first, false)) return;
    entered.set_value();
    released.get_future().wait();
  });
  here.start(quick());
  there.start(quick({here.address()}));
  there.put("first", "1");
  entered.get_future().wait();
  EXPECT_TRUE(here.shop.wait_for(there.put("in", "1"), patience));
  EXPECT_TRUE(there.shop.wait_for(here.put("out", "1"), patience));
  released.set_value();
}

}  // namespace
}  // namespace syncline::test
