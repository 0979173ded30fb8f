// Instances of the service in demos/sessions/, in virtual time. Each has a real replica, expiry and Topology.
// The cloud takes the place of their sockets and of the name server.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "demos/sessions/sessions.h"
#include "net/peers/topology.h"
#include "store/health/departure.h"
#include "store/health/health_admin.h"

namespace syncline::sim {

class Cloud {
 public:
  using Id = int;
  using Millis = std::chrono::milliseconds;
  static constexpr Millis delay{100};  // Of each frame. Time advances in such steps.
  static constexpr std::chrono::seconds session_lifetime{30};
  static constexpr std::chrono::seconds forget_after{60};

  struct Plan {
    int side = 0;  // Only instances on one side reach each other.
    Millis clock_lead{0};
    bool is_ephemeral = true;
  };

  explicit Cloud(std::uint64_t seed) : seed_(seed) {}

  Id start(const Plan& plan);
  // Begins a clean stop, which takes up to ten seconds.
  void stop(Id id);
  void kill(Id id) { instances_.erase(id); }
  void move(Id id, int side) { instances_.at(id).plan.side = side; }
  // A frozen instance does nothing, and doesn't notice that its links have died.
  void set_frozen(Id id, bool is_frozen) { instances_.at(id).is_frozen = is_frozen; }
  // Ends the instance's links, as the removal of its old secret does.
  void end_links(Id id);
  void run_for(Millis length);

  // Returns the instances that aren't stopping, the oldest first.
  std::vector<Id> running() const;
  std::string ask(Id id, const std::string& request) { return instances_.at(id).service.answer(request); }
  Replica& replica(Id id) { return instances_.at(id).replica; }
  int side(Id id) const { return instances_.at(id).plan.side; }
  std::size_t addresses(Id id) const { return instances_.at(id).topology.book().entries().size(); }
  Millis now() const { return now_; }
  // Returns the errors of the clean stops so far.
  const std::vector<std::string>& failed_stops() const { return failed_stops_; }

 private:
  // One direction of a connection. An empty frame is its end.
  using Pipe = std::deque<std::pair<Millis, std::string>>;
  struct End {
    Id other = 0;
    LinkPeer peer;
    std::shared_ptr<Pipe> in, out;
    bool is_woken = true;
    bool has_ended = false;
    Millis silence{0};
    Millis due{0};
    std::unique_ptr<Replica::Link> link{};
  };
  struct Instance final : FindingSource {
    Instance(const Cloud& cloud, Id its_id, const Plan& its_plan);
    Instance(const Instance&) = delete;
    virtual ~Instance() { ends.clear(); }
    void diagnose(Diagnosis& diagnosis) const override;

    const Id id;
    Plan plan;
    NodeOptions options;
    Replica replica;
    Sessions service{replica, session_lifetime};
    Topology topology;
    LinkPeers links;
    std::list<End> ends;
    std::map<std::string, Millis> dials;  // With their timeouts.
    Millis next_review{0};
    bool is_frozen = false;
    std::optional<std::pair<Departure, Millis>> stopping;
    std::shared_ptr<FindingSource> source{this, [](auto*) {}};
  };

  bool step(Instance& here);
  void review(Instance& here);
  bool try_dial(Instance& here, const std::string& address);
  void add_end(Instance& here, End end);
  void serve(Instance& here, End& end);
  void handle_greeting(Instance& here, End& end, const PeerGreeted& greeting);
  void close(Instance& here, End& end, const std::optional<LinkError>& reason = {});

  const std::uint64_t seed_;
  Millis now_{0};
  Id next_id_ = 0;
  std::uint64_t next_link_ = 0;
  std::map<Id, Instance> instances_;
  std::vector<std::string> failed_stops_;
};

}  // namespace syncline::sim
