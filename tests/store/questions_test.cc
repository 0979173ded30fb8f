#include "store/core/links/questions.h"

#include <gtest/gtest.h>

#include <chrono>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "sync/tuning.h"

namespace syncline {
namespace {

// An engine with links to another one. Both have the keyspace "shop".
class QuestionsTest : public ::testing::Test {
 protected:
  using Tags = std::vector<Audiences::Tag>;

  QuestionsTest() {
    EXPECT_TRUE(here.open_keyspace("shop"));
    EXPECT_TRUE(there.open_keyspace("shop"));
  }

  // Returns a link whose greetings are still to come. The first has the tag 1.
  std::shared_ptr<LinkState> connect(bool as_device = false) {
    const Audiences::Tag tag = far_ends_.size() + 1;
    auto link =
        std::make_shared<LinkState>(FrameSplitter(WireLimits{}), [this, tag] { woken_.push_back(tag); });
    link->session.emplace(here, SessionSetup{.node = {1}, .attached = as_device}, now);
    links.add(link, here);
    far_ends_.emplace_back(link, Session(there, {.node = {2}}, now));
    return link;
  }
  void close(const std::shared_ptr<LinkState>& link) {
    links.remove(link);
    link->end_session({Errc::closed, "the link was closed"});
  }
  void exchange() {
    for (auto& [ours, theirs] : far_ends_)
      if (const auto link = ours.lock(); link && link->session)
        while (carry(*link->session, theirs) + carry(theirs, *link->session) > 0) {
        }
  }
  // Returns the links that have got work since the last call.
  Tags woken() {
    auto lock = mutex_.lock();
    links.wake(lock, nullptr, log_);
    for (const auto& link : links.all()) link->waker.rest();
    return std::exchange(woken_, {});
  }
  template <class Peer>
  static Tags tags_in(const QuestionTable<Peer>& table) {
    Tags tags;
    for (const Peer& peer : table.all()) tags.push_back(peer.tag());
    return tags;
  }

  const Time now{std::chrono::hours(1), std::chrono::hours(24 * 365 * 50)};
  Engine here{{.tuning = engine_tuning({.entropy = {1, 2, 3, 4}})}};
  Engine there{{.tuning = engine_tuning({.entropy = {5, 6, 7, 8}})}};
  Links links;

 private:
  int carry(Session& from, Session& to) const {
    int frames = 0;
    for (; const auto frame = from.poll_frame(now); ++frames) EXPECT_TRUE(to.handle_frame(now, *frame));
    return frames;
  }

  std::list<std::pair<std::weak_ptr<LinkState>, Session>> far_ends_;
  Tags woken_;
  ReplicaMutex mutex_;
  ReplicaLog log_{nullptr};
};

TEST_F(QuestionsTest, AVersionIsAskedForOnceAsSoonAsTheKeyspaceIsShared) {
  connect();
  AskedPeer peer(links, connect());
  EXPECT_FALSE(peer.ask_version("shop")) << "the peer hasn't greeted yet";
  EXPECT_EQ(woken(), Tags{});
  exchange();
  EXPECT_EQ(peer.version("shop"), std::nullopt) << "what the peer says unasked is no answer";

  EXPECT_TRUE(peer.ask_version("shop"));
  EXPECT_EQ(woken(), Tags{2});
  EXPECT_EQ(peer.version("shop"), std::nullopt);
  EXPECT_FALSE(peer.is_sure("shop"));
  exchange();
  EXPECT_FALSE(peer.ask_version("shop"));
  EXPECT_EQ(woken(), Tags{});
  EXPECT_EQ(peer.version("shop"), Version());
  EXPECT_TRUE(peer.is_sure("shop"));
}

TEST_F(QuestionsTest, AQuestionWakesAllLinksIfTheTableSaysSo) {
  const auto first = connect();
  connect();
  exchange();
  QuestionTable<> table(AskedPeer::Wakes::all);
  table.of(links, first).ask_version("shop");
  EXPECT_EQ(woken(), (Tags{1, 2}));
}

TEST_F(QuestionsTest, ACountStaysOpenUntilItIsWithdrawn) {
  AskedPeer hub(links, connect(true));
  exchange();
  const AskCount question{.kind = AskCount::Kind::have_all, .needed = 2, .members = {11, 12}};
  hub.ask_count("shop", question);
  EXPECT_EQ(woken(), Tags{1});
  EXPECT_EQ(hub.count(), std::nullopt);
  exchange();
  hub.session().counts().handle(Counted{.number = 1, .members = 2});
  hub.ask_count("shop", question);
  EXPECT_EQ(woken(), Tags{});
  EXPECT_EQ(hub.count(), 2U);

  hub.withdraw_count();
  EXPECT_EQ(woken(), Tags{1});
  EXPECT_FALSE(hub.session().counts().has(1));
  hub.ask_count("shop", question);
  EXPECT_TRUE(hub.has_open_count());
  close(hub.link());
  EXPECT_FALSE(hub.has_open_count());
  EXPECT_EQ(hub.count(), std::nullopt);
}

TEST_F(QuestionsTest, APointNeedsTheAnswerToItsProbe) {
  AskedPeer peer(links, connect());
  exchange();
  peer.begin_point(peer.probe());
  EXPECT_EQ(woken(), Tags{1});
  EXPECT_EQ(peer.probes(), 1);
  EXPECT_TRUE(peer.awaits_probe());
  EXPECT_TRUE(peer.shortfall({}));
  exchange();
  EXPECT_FALSE(peer.awaits_probe());
  EXPECT_FALSE(peer.shortfall({}));
}

TEST_F(QuestionsTest, ANewLinkIsAskedAgainAndDisplacesThoseThatHaveEnded) {
  QuestionTable<> table;
  const auto stays = connect();
  auto ends = connect();
  exchange();
  EXPECT_TRUE(table.of(links, ends).ask_version("shop"));
  EXPECT_TRUE(table.of(links, stays).ask_version("shop"));
  EXPECT_EQ(tags_in(table), (Tags{1, 2}));
  woken();
  close(ends);
  EXPECT_EQ(ends.use_count(), 1) << "the table keeps no link alive";

  const auto next = connect();
  exchange();
  EXPECT_TRUE(table.of(links, next).ask_version("shop"));
  EXPECT_FALSE(table.of(links, stays).ask_version("shop"));
  EXPECT_EQ(tags_in(table), (Tags{1, 3}));
}

TEST_F(QuestionsTest, ATableKeepsItsNotesOnlyWhileALinkFits) {
  struct Peer : AskedPeer {
    int note = 0;
  };
  const auto is_sound = [](const LinkState& link) { return !link.error; };
  const auto stays = connect();
  const auto fails = connect();
  const auto ends = connect();
  QuestionTable<Peer> table;
  table.follow(links, is_sound);
  EXPECT_EQ(tags_in(table), (Tags{1, 2, 3}));
  for (Peer& peer : table.all()) peer.note = 7;

  fails->error = Error{Errc::malformed, "a bad frame"};
  EXPECT_TRUE(table.of(links, fails).has_failed());
  EXPECT_FALSE(table.of(links, fails).has_ended());
  close(ends);
  table.follow(links, is_sound);
  EXPECT_EQ(tags_in(table), Tags{1});
  EXPECT_EQ(table.of(links, stays).note, 7);
  EXPECT_EQ(table.of(links, fails).note, 0);
}

}  // namespace
}  // namespace syncline
