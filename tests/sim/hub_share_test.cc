// Counts the bytes that one hub stores and exchanges while groups of hubs are added beside its own.
//
// Each group has two hubs, two devices and four keyspaces, and gets the same writes. All hubs are members,
// and all are linked with each other.
#include <gtest/gtest.h>

#include <cstdint>
#include <deque>
#include <iostream>
#include <memory>
#include <string>
#include <utility>

#include "sim/disk.h"
#include "sim/network.h"
#include "store/open/peer_link.h"
#include "store/store.h"
#include "sync/tuning.h"

namespace syncline::sim {
namespace {

constexpr std::uint32_t group_size = 4;  // The first two machines are hubs.
constexpr int seconds_of_writing = 10;
constexpr int writes_per_second = 10;  // Of each device.
constexpr std::size_t value_bytes = 1'000;

struct HubCost {
  std::uint64_t disk = 0;     // Keys and values of the leaves in all commits.
  std::uint64_t traffic = 0;  // Frames in both directions.
};

class CountingDisk : public Disk {
 public:
  explicit CountingDisk(std::uint64_t& bytes) : bytes_(&bytes) {}
  Result<void> commit(const Record& record) override {
    for (const KeyspaceRecord& part : record.keyspaces)
      for (const auto& [leaf, value] : part.leaves) *bytes_ += leaf.size() + value.size();
    return Disk::commit(record);
  }

 private:
  std::uint64_t* bytes_;
};

class CountingEnd : public End {
 public:
  CountingEnd(std::unique_ptr<Replica::Link> link, std::optional<Feed::Kind> feed, std::uint64_t& bytes)
      : link_(std::move(link)), feed_(feed), bytes_(&bytes) {}

  Result<void> receive(std::string_view bytes) override {
    *bytes_ += bytes.size();
    Result<void> received = link_->receive(bytes);
    if (feed_) with_session(*link_, &Session::choose_feed, *feed_);
    return received;
  }
  std::optional<std::string> send() override {
    std::optional<std::string> frame = link_->send();
    if (frame) *bytes_ += frame->size();
    return frame;
  }
  void run() override { link_->run(); }
  std::chrono::milliseconds deadline() const override { return link_->deadline(); }

 private:
  std::unique_ptr<Replica::Link> link_;
  std::optional<Feed::Kind> feed_;
  std::uint64_t* bytes_;
};

class GroupedCluster : public Hosts {
 public:
  // Unless `is_split`, all hubs hold everything.
  GroupedCluster(std::uint32_t groups, bool is_split) : costs_(std::size_t{groups} * group_size) {
    for (std::uint32_t host = 0; host < costs_.size(); ++host) {
      ReplicaOptions options{.store = std::make_shared<CountingDisk>(costs_[host].disk),
                             .engine = {.tuning = engine_tuning({.entropy = {host + 1U, 2, 3, 4}})},
                             .clock = [this] { return clock_.read(schedule_.now()); },
                             .host_runs = true,
                             .hold = {is_split || !is_hub(host) ? prefix_of(host) : ""}};
      replicas_.push_back(*Replica::open(std::move(options)));
      if (is_hub(host)) {
        EXPECT_TRUE(replicas_.front().add_member(replicas_.back().member_id()));
      }
      for (std::uint32_t hub = 0; hub < host; ++hub)
        if (is_hub(hub) && (is_hub(host) || hub / group_size == host / group_size))
          network_.add_link(hub, host);
    }
  }
  ~GroupedCluster() override { network_.close(); }
  GroupedCluster(const GroupedCluster&) = delete;
  GroupedCluster& operator=(const GroupedCluster&) = delete;
  GroupedCluster(GroupedCluster&&) = delete;
  GroupedCluster& operator=(GroupedCluster&&) = delete;

  // Lets the devices write, and waits until that is stable. Returns what it has cost the first hub.
  HubCost run_load() {
    run_for(3 * second);
    for (int i = 0; i < seconds_of_writing * writes_per_second; ++i) {
      for (std::uint32_t host = 0; host < replicas_.size(); ++host)
        if (!is_hub(host)) write(host, i);
      run_for(second / writes_per_second);
    }
    run_for(7 * second);
    const Keyspace own = replicas_.front().keyspace("group0/0");
    EXPECT_EQ(own.version(), replicas_[2].keyspace("group0/0").version());
    EXPECT_EQ(own.stable_version(), own.version());
    return costs_.front();
  }

  bool is_up(std::uint32_t /*host*/) const override { return true; }
  std::unique_ptr<End> connect(std::uint32_t host, std::uint32_t peer) override {
    std::optional<Feed::Kind> feed;
    if (!is_hub(host)) feed = host % 2 == peer % 2 ? Feed::Kind::all : Feed::Kind::none;
    return std::make_unique<CountingEnd>(
        PeerLink::open(replicas_[host], {.relay = false, .attached = !is_hub(host)}, [] {}), feed,
        costs_[host].traffic);
  }
  const Clock& clock(std::uint32_t /*host*/) const override { return clock_; }
  void settle(std::uint32_t host) override { network_.pump(host); }
  void refused(std::uint32_t /*host*/, std::uint32_t /*peer*/, const Error& error,
               bool /*damaged*/) override {
    found(to_string(error));
  }
  void found(std::string finding) override { ADD_FAILURE() << finding; }

 private:
  static bool is_hub(std::uint32_t host) { return host % group_size < 2; }
  static std::string prefix_of(std::uint32_t host) {
    return "group" + std::to_string(host / group_size) + "/";
  }

  void write(std::uint32_t host, int number) {
    std::string bytes(value_bytes, '\0');
    for (char& each : bytes) each = static_cast<char>(rng_.next());
    EXPECT_TRUE(
        replicas_[host].keyspace(prefix_of(host) + std::to_string(number % 4)).update([&](Update& tx) {
          tx.reg(std::to_string(host) + "/" + std::to_string(number)).set(Value(Blob{bytes}));
        }));
    settle(host);
  }
  void run_for(Micros length) {
    bool is_over = false;
    schedule_.after(length, [&is_over] { is_over = true; });
    while (!is_over) schedule_.step();
  }

  Rng rng_{1};
  Clock clock_;
  Schedule schedule_;
  Dice dice_{Faults(), 2};
  std::deque<HubCost> costs_;
  std::deque<Replica> replicas_;
  Network network_{schedule_, dice_, *this, 3, {}};
};

HubCost cost_among(std::uint32_t groups, bool is_split) {
  const HubCost cost = GroupedCluster(groups, is_split).run_load();
  std::cout << groups << (is_split ? " groups: " : " groups that all hold everything: ") << cost.disk
            << " bytes stored, " << cost.traffic << " bytes exchanged\n";
  return cost;
}

TEST(SimulatedGroups, AHubsDiskAndTrafficFollowItsOwnShare) {
  const HubCost alone = cost_among(1, true);
  EXPECT_GT(alone.disk, 2 * value_bytes * seconds_of_writing * writes_per_second);
  const HubCost among_four = cost_among(4, true);
  EXPECT_LT(among_four.disk, alone.disk * 102 / 100);
  EXPECT_LT(among_four.traffic, alone.traffic * 115 / 100);

  const HubCost unsplit = cost_among(4, false);
  EXPECT_GT(unsplit.disk, alone.disk * 39 / 10);
  EXPECT_GT(unsplit.traffic, alone.traffic * 3);
}

}  // namespace
}  // namespace syncline::sim
