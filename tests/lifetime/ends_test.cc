// Each test moves or ends a part at one awkward moment, or lets one callback misbehave.
#include <atomic>
#include <stdexcept>
#include <thread>
#include <vector>

#include "tests/lifetime/parts.h"
#include "tests/net/loop.h"

namespace syncline::test {
namespace {

class Ends : public ::testing::Test {
 protected:
  Node start_node() { return Node::start(*replica, options).value(); }
  Keyspace registry() {
    EXPECT_TRUE(replica->found("agreed/registry"));
    return replica->keyspace("agreed/registry");
  }
  Lease hold() { return registry().hold("lock", "me", Lease::ttl_max, patience).value(); }
  bool logs(std::string_view part) const {
    return eventually([&] { return log.count(LogLevel::error, part) > 0; });
  }
  bool is_done() const {
    return eventually([this] { return done.load(); });
  }

  Log log;
  std::atomic<bool> done = false;
  NodeOptions options = quick();
  std::optional<Replica> replica = Replica::open({.log = log.hook()}).value();
  Keyspace shop = replica->keyspace("shop");
};

bool can_listen_on(const std::string& address) {
  Peer other;
  return Node::start(other.replica, {.cluster = "other", .listen = address}).has_value();
}

template <class Part>
void move_away(Part& part) {
  const Part taken = std::move(part);
}

class CallingSink : public RowSink {
 public:
  explicit CallingSink(std::function<void()> call) : call_(std::move(call)) {}
  Result<void> begin(const std::vector<std::string>&) override {
    call_();
    return {};
  }
  Result<void> add(const std::vector<Value>&) override { return {}; }

 private:
  std::function<void()> call_;
};

TEST_F(Ends, PartsFollowAMovedReplica) {
  const Node node = start_node();
  Expiry expiry = start_expiry(*replica).value();
  const Replica moved = std::move(*replica);
  EXPECT_EQ(outcome(Node::start(*replica, options)), "closed");
  EXPECT_EQ(outcome(open_tables(*replica)), "closed");
  replica.reset();
  Peer other(quick({node.address()}));
  EXPECT_EQ(outcome(shop.wait_for(other.put("a", "1"), patience)), "ok");
  EXPECT_EQ(outcome(expiry.sweep()), "ok");
}

TEST_F(Ends, PartsThatWereMovedFromAreClosed) {
  Node node = start_node();
  Tables tables = open_tables(*replica).value();
  Expiry expiry = start_expiry(*replica).value();
  Lease lease = hold();
  move_away(node);
  move_away(tables);
  move_away(expiry);
  move_away(lease);
  node.leave();
  EXPECT_EQ(outcome(node.reload()), "closed");
  EXPECT_TRUE(node.peers().empty());
  const WaitAnswer built;
  tables.wait_built_async(patience, built.completion());
  EXPECT_EQ(built.get(), "closed");
  EXPECT_TRUE(tables.declaration().tables().empty());
  EXPECT_EQ(outcome(shop.update([&](Update& tx) { expiry.put(tx, "session/1", "{}", patience); })), "closed");
  EXPECT_FALSE(lease.valid());
}

TEST_F(Ends, PartsThatOutliveTheirReplicaAreClosed) {
  options.security.grants = "agreed/grants";
  Node node = start_node();
  Tables tables = open_tables(*replica).value();
  Expiry expiry = start_expiry(*replica).value();
  Lease lease = hold();
  lease.on_lost([this] { done = true; });
  replica.reset();
  EXPECT_TRUE(can_listen_on(node.address()));
  EXPECT_EQ(outcome(node.wait_until_synced(patience)), "closed");
  EXPECT_EQ(node.metrics().links.hubs, 0U);
  EXPECT_EQ(outcome(tables.query(all_keys)), "closed");
  EXPECT_EQ(outcome(expiry.sweep()), "closed");
  EXPECT_FALSE(lease.valid());
  EXPECT_TRUE(is_done());
}

TEST_F(Ends, PartsEndInsideAnUpdate) {
  Node node = start_node();
  const std::string address = node.address();
  Tables tables = open_tables(*replica).value();
  Subscription live = tables.watch(all_keys, {}, [](const RowChanges&) {}).value();
  Expiry expiry = start_expiry(*replica).value();
  Lease lease = hold();
  EXPECT_TRUE(shop.update([&](Update& tx) {
    EXPECT_EQ(outcome(node.wait_until_synced(patience)), "invalid_argument");
    move_away(node);
    move_away(tables);
    move_away(live);
    move_away(expiry);
    move_away(lease);
    tx.counter("a").add(1);
  }));
  EXPECT_TRUE(can_listen_on(address));
  EXPECT_EQ(outcome(replica->keyspace("agreed/registry").hold("lock", "next", patience, {})), "ok");
}

TEST_F(Ends, ANodeAndItsReplicaEndOnTheNodesThread) {
  Node node = start_node();
  Lease lease = hold();
  const Peer other(quick({node.address()}));
  ASSERT_TRUE(eventually([&] { return other.connected() == 1; }));
  node.post([&, address = node.address()] {
    move_away(lease);
    replica.reset();
    move_away(node);
    done = can_listen_on(address);
  });
  EXPECT_TRUE(is_done());
  EXPECT_TRUE(eventually([&] { return other.connected() == 0; }));
}

TEST_F(Ends, StopWaitsForACallbackThatStopsToo) {
  Node node = start_node();
  node.post([&] {
    EXPECT_TRUE(eventually([&] { return !node.forget(node.address()); }));
    node.stop();
    done = true;
  });
  node.stop();
  EXPECT_TRUE(done);
}

TEST_F(Ends, TwoNodesStopEachOther) {
  Peer a(quick());
  Peer b(quick());
  std::atomic<int> steps = 0;
  const auto stop = [&steps](Peer& peer) {
    ++steps;
    EXPECT_TRUE(eventually([&] { return steps >= 2; }));
    peer.node->stop();
    ++steps;
  };
  a.node->post([&] { stop(b); });
  b.node->post([&] { stop(a); });
  EXPECT_TRUE(eventually([&] { return steps == 4; }));
}

TEST_F(Ends, ANodeOnTheAppsLoopEndsInItsCallbackOrOnAnotherThread) {
  Loop loop;
  options.loop = loop.get();
  std::optional<Node> node = start_node();
  const std::string address = node->address();
  std::thread([&] { node.reset(); }).join();
  EXPECT_TRUE(loop.run_until([&] { return can_listen_on(address); }));

  options.on_peer = [&](const PeerState&) { node.reset(); };
  node = start_node();
  const Peer other(quick({node->address()}));
  EXPECT_TRUE(loop.run_until([&] { return !node; }));
}

TEST_F(Ends, ANodeLogsExceptionsAndGoesOn) {
  options.on_peer = [](const PeerState&) { throw std::runtime_error("one"); };
  options.on_node = [](const NodeEvent&) { throw std::runtime_error("two"); };
  Node node = start_node();
  node.post([] { throw std::runtime_error("three"); });
  Peer other(quick({node.address()}));
  EXPECT_TRUE(logs("on_peer threw what=one"));
  EXPECT_TRUE(logs("on_node threw what=two"));
  EXPECT_TRUE(logs("posted work threw what=three"));
  EXPECT_EQ(outcome(shop.wait_for(other.put("a", "1"), patience)), "ok");
}

TEST_F(Ends, AJobThatThrewBeginsAgainAndMayEndItself) {
  std::optional<ElectedJob> job;
  std::atomic<bool> may_end = false;
  job = ElectedJob::start(registry(), "job", "me", patience, [&] {
          if (!may_end) throw std::runtime_error("not yet");
          job.reset();
          return done = true;
        }).value();
  EXPECT_TRUE(logs("an elected job threw what=not yet"));
  may_end = true;
  EXPECT_TRUE(is_done());
}

TEST_F(Ends, ARowSinkMayThrowQueryAndEndItsTables) {
  Tables tables = open_tables(*replica).value();
  ASSERT_TRUE(tables.wait_built(patience));
  CallingSink throwing([] { throw std::runtime_error("full"); });
  EXPECT_EQ(outcome(tables.query_into({.sql = all_keys}, throwing)), "aborted");
  CallingSink ending([&] {
    EXPECT_EQ(outcome(tables.query(all_keys)), "invalid_argument");
    move_away(tables);
  });
  EXPECT_EQ(outcome(tables.query_into({.sql = all_keys}, ending)), "ok");
}

TEST_F(Ends, AWaitForPeersEndsInEachWay) {
  Node node = start_node();
  const WaitAnswer late, cancelled, synced, stopped;
  node.wait_until_synced_async(patience, synced.completion());
  node.wait_until_synced_async(milliseconds(1), late.completion());
  node.wait_until_synced_async(patience, cancelled.completion()).cancel();
  EXPECT_EQ(late.get(), "timeout");
  EXPECT_EQ(cancelled.get(), "aborted");
  EXPECT_EQ(synced.get({}), "open");
  const Version written = count_at(shop, "a").value();
  const Peer other(quick({node.address()}));
  EXPECT_EQ(synced.get(), "ok");
  EXPECT_TRUE(other.has(written));

  Peer alone(quick());
  alone.node->wait_until_synced_async(patience, stopped.completion());
  alone.node.reset();
  EXPECT_EQ(stopped.get(), "closed");
}

TEST_F(Ends, AWaitForTablesIncludesEarlierWrites) {
  Tables tables = open_tables(*replica).value();
  ASSERT_TRUE(tables.wait_built(patience));
  ASSERT_TRUE(count_at(shop, "a"));
  const WaitAnswer built;
  tables.wait_built_async(patience, built.completion());
  EXPECT_EQ(built.get(), "ok");
  EXPECT_GT(tables.metrics().keys_read, 0U);
}

TEST_F(Ends, NotificationsRunOnTheExecutor) {
  const WorkQueue queue;
  replica = Replica::open({.executor = queue}).value();
  std::map<std::string, std::thread::id> threads;
  const auto note = [&threads](const char* what) {
    return [&threads, what](const auto&...) { threads[what] = std::this_thread::get_id(); };
  };
  options.on_peer = note("on_peer");
  options.on_node = note("on_node");
  const Node node = start_node();
  Tables tables = open_tables(*replica).value();
  const auto live = tables.watch(all_keys, {}, note("live query"));
  Lease lease = hold();
  lease.on_lost(note("on_lost"));
  const Peer other(quick({node.address()}));
  EXPECT_TRUE(threads.empty());
  EXPECT_TRUE(queue.run_until([&] { return threads.size() == 3; }));
  threads.erase("live query");  // It hears of the end, too.
  replica.reset();
  EXPECT_TRUE(queue.run_until([&] { return threads.size() == 4; }));
  for (const auto& [what, thread] : threads) EXPECT_EQ(thread, std::this_thread::get_id()) << what;
}

TEST_F(Ends, ASlowExecutorGetsOnlyTheNewestRows) {
  const WorkQueue queue;
  replica = Replica::open({.executor = queue}).value();
  Tables tables = open_tables(*replica).value();
  std::vector<std::size_t> sizes;
  const auto live =
      tables.watch(all_keys, {}, [&](const RowChanges& rows) { sizes.push_back(rows.result->rows.size()); });
  for (const char* const key : {"a", "b", "c"}) {
    const std::uint64_t runs = tables.metrics().live_runs;
    ASSERT_TRUE(count_at(replica->keyspace("shop"), key));
    ASSERT_TRUE(eventually([&] { return tables.metrics().live_runs > runs; }));
  }
  ASSERT_TRUE(queue.run_until([&] { return !sizes.empty() && sizes.back() == 3; }));
  EXPECT_GE(sizes.front(), 2U);
}

}  // namespace
}  // namespace syncline::test
