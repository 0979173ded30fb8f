// A device with a name, its hub, and a link between them that may be slow.
#pragma once

#include <optional>

#include "store/open/peer_link.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"

namespace syncline {

// A link whose frames take `delay` in each direction.
class HubLine {
 public:
  HubLine(Replica& device, Replica& hub, AccessRules rules, std::chrono::milliseconds delay = 0ms)
      : device_(device), hub_(hub), rules_(std::move(rules)), delay_(delay) {
    dial();
  }

  Replica::Link& at_hub() const { return links_->b(); }
  // Connects again from now on, whenever the device has ended the link for a move.
  void redial() { redials_ = true; }
  void step(std::chrono::milliseconds now) {
    if (const auto error = links_->a().error(); error && error->code == Errc::closed && redials_) dial();
    carry(links_->a(), links_->from_a(), now);
    carry(links_->b(), links_->from_b(), now);
  }

 private:
  void dial() {
    links_.emplace(PeerLink::open(device_, {.relay = false, .attached = true}, nullptr),
                   PeerLink::open(hub_, {.relay = false}, nullptr));
    with_session(at_hub(), &Session::limit_peer, rules_);
    at_hub().name_peer("ada");
  }
  void carry(Replica::Link& from, Lane& lane, std::chrono::milliseconds now) const {
    from.run();
    lane.hold(now + delay_);
    for (auto taken = lane.release(now); !taken; taken = lane.release(now))
      EXPECT_NE(taken.error().code, Errc::malformed) << taken.error().detail;
  }

  Replica& device_;
  Replica& hub_;
  AccessRules rules_;
  bool redials_ = false;
  std::chrono::milliseconds delay_;
  std::optional<TwoLinks> links_;  // From the device to the hub.
};

class DeviceAndHub : public ::testing::Test {
 protected:
  static constexpr ActorPrefix ada{{1, 2, 3}};

  DeviceAndHub() {
    start_hub();
    start_device();
  }

  static AccessRules may(Access access) { return {{{"shop", access}, {"other", Access::write}}, ada}; }
  static AccessRules nothing() { return {{}, ada}; }

  // Replaces the hub by an empty one.
  void start_hub(ReplicaOptions options = {.hold = {""}}) {
    line.reset();
    hub = open_replica(clock, seed += 10, std::move(options));
    hub->declare_hub();
  }
  // Starts the device from its store, offline.
  void start_device(const ActorPrefix& name = ada) {
    line.reset();
    device.reset();
    device = open_replica(clock, seed += 10, device_options());
    must(device->write_as(name));
    device->keyspace("shop");
  }
  void connect(AccessRules rules = may(Access::write), std::chrono::milliseconds delay = 0ms) {
    line.reset();
    line.emplace(*device, *hub, std::move(rules), delay);
    run(6s);
  }
  void run(std::chrono::milliseconds time) {
    for (; time > 0ms; time -= 50ms) {
      if (line) line->step(device->now().monotonic);
      if (second_line) second_line->step(device->now().monotonic);
      clock.advance(50ms);
    }
  }

  Keyspace shop() { return device->keyspace("shop"); }
  static void put(Replica& replica, std::string_view key, const Value& value = 1) {
    must(replica.keyspace("shop").update([&](Update& tx) { tx.reg(key).set(value); }));
  }
  // Returns the state, the number of waiting changes, and the cause.
  static std::string brief(const Delivery& delivery) {
    return std::string(to_string(delivery.state)) + " " + std::to_string(delivery.waiting) +
           (delivery.obstacle ? " " + std::string(cause_of(*delivery.obstacle)) : "");
  }
  std::string device_says() { return brief(shop().delivery()); }
  std::string hub_says() const {
    std::string text;
    for (const RefusedWork& work : hub->refused_work())
      text += work.device + "/" + work.keyspace + ": " + std::string(cause_of(work.obstacle));
    return text;
  }

  Folder folder;
  TestClock clock;
  std::uint64_t seed = 0;
  EngineOptions engine;
  std::function<ReplicaOptions()> device_options = [this] {
    return ReplicaOptions{
        .path = folder / "device.db", .durability = Durability::relaxed, .engine = engine, .host_runs = true};
  };
  std::optional<Replica> hub, device;
  std::optional<HubLine> line, second_line;
};

}  // namespace syncline
