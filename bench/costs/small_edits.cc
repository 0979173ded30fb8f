#include "bench/costs/small_edits.h"

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "bench/costs/counting.h"
#include "store/gathered_counter.h"
#include "store/open/peer_link.h"
#include "store/store.h"

namespace syncline::bench {
namespace {

constexpr int single_adds = 10'000;
constexpr int limited_keys = 1'000;
constexpr int requests_in_window = 10;  // For each key.
constexpr int windows = 5;

// Two replicas in memory. They have the system's clock, because reading it is a part of each call.
class Peers {
 public:
  Keyspace& here() { return here_; }
  Keyspace& there() { return there_; }

  void link() {
    links_[0] = PeerLink::open(writer_, {.relay = false}, [this] { has_frame_[0] = true; });
    links_[1] = PeerLink::open(reader_, {.relay = false}, [this] { has_frame_[1] = true; });
    has_frame_ = {true, true};
    carry();
    require(links_[0]->in_sync() && links_[1]->in_sync(), "two empty replicas are in sync at once");
  }

  // Moves frames until no link has one.
  void carry() {
    while (has_frame_[0] || has_frame_[1]) {
      const std::size_t side = has_frame_[0] ? 0 : 1;
      if (const auto frame = links_[side]->send(has_frame_[side]))
        require(links_[1 - side]->receive(*frame, has_frame_[1 - side]).has_value(), "no frame is refused");
    }
  }

 private:
  Replica writer_ = Replica::open().value();
  Replica reader_ = Replica::open().value();
  Keyspace here_ = writer_.keyspace("costs");
  Keyspace there_ = reader_.keyspace("costs");
  std::array<bool, 2> has_frame_{};
  std::array<std::unique_ptr<Replica::Link>, 2> links_;
};

// Runs `work` twice, and counts the second run. The first one introduces the writer and its keys.
double instructions_when_warm(const std::function<void()>& work) {
  work();
  CALLGRIND_START_INSTRUMENTATION;
  const double instructions = instructions_of(work);
  CALLGRIND_STOP_INSTRUMENTATION;
  return instructions;
}

double count_single_add() {
  Peers peers;
  peers.link();
  const double instructions = instructions_when_warm([&] {
    for (int i = 0; i < single_adds; ++i) {
      require(peers.here().update([](Update& tx) { tx.counter("hits").add(1); }).has_value(), "no add fails");
      peers.carry();
    }
  });
  require(peers.there().counter("hits").total() == 2 * single_adds, "the peer has all adds");
  return instructions / single_adds;
}

double count_gathered_add(bool has_peer) {
  Peers peers;
  if (has_peer) peers.link();
  std::vector<std::string> keys(limited_keys);
  for (std::size_t i = 0; i < keys.size(); ++i)
    keys[i] = fmt::format("rate/1798876620/user-{}", i * 7 % 1'000);
  // Only flush() ends this window, so the counted thread does all the work.
  const GatheredCounters rates(peers.here(), std::chrono::hours(1));
  std::int64_t total = 0;
  const double instructions = instructions_when_warm([&] {
    for (int request = 1; request <= windows * requests_in_window; ++request) {
      ++total;
      for (const std::string& key : keys) require(rates.add(key, 1) == total, "an add returns the total");
      if (request % requests_in_window != 0) continue;
      require(peers.here().flush().has_value(), "the window's change is written");
      peers.carry();
    }
  });
  Keyspace& last = has_peer ? peers.there() : peers.here();
  for (const std::string& key : keys) require(last.counter(key).total() == total, "no add is lost");
  return instructions / (windows * requests_in_window * limited_keys);
}

}  // namespace

bool count_small_edits() {
  const bool is_fast_here = keeps_limit("a gathered add with its read", count_gathered_add(false), 1'200);
  const bool is_fast_there = keeps_limit("the same, until it is at a peer", count_gathered_add(true), 1'800);
  return keeps_limit("a plain add, until it is at a peer", count_single_add(), 25'000) && is_fast_here &&
         is_fast_there;
}

}  // namespace syncline::bench
