// Instances of the service in demos/sessions/, with real nodes in virtual time. They all join one name.
#pragma once

#include <syncline/net.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "demos/sessions/sessions.h"
#include "tests/net/virtual/world.h"

namespace syncline::service_lives {

class Cloud {
 public:
  using Id = int;
  using Millis = std::chrono::milliseconds;
  static constexpr std::chrono::seconds session_lifetime{30};
  static constexpr std::chrono::seconds forget_after{60};

  struct Plan {
    int side = 0;  // Only instances on one side reach each other.
    Millis clock_lead{0};
    bool is_ephemeral = true;
  };

  explicit Cloud(std::uint64_t seed);

  Id start(const Plan& plan);
  // Begins a clean stop, which takes up to ten seconds.
  void stop(Id id);
  void kill(Id id);
  void move(Id id, int side) { world_.network().set_side(process(id).machine(), side); }
  void set_frozen(Id id, bool is_frozen) {
    is_frozen ? world_.freeze(process(id)) : world_.thaw(process(id));
  }
  void end_links(Id id) { world_.network().reset_connections(process(id)); }
  void run_for(Millis length) { world_.pass_time(length); }

  // Returns the instances that are neither stopping nor frozen, the oldest first.
  std::vector<Id> running() const;
  // Returns what work(Replica&) returns in the instance's process.
  template <class Work>
  auto on(Id id, Work work) {
    return world_.as(process(id), [&] { return work(*instances_.at(id)->replica); });
  }
  std::string ask(Id id, const std::string& request);
  int side(Id id) { return world_.network().side(process(id).machine()); }
  std::size_t addresses(Id id) const { return instances_.at(id)->node->metrics().addresses.known; }
  Millis now() const { return std::chrono::duration_cast<Millis>(world_.age()); }
  // Returns the errors of the clean stops so far.
  const std::vector<std::string>& failed_stops() const { return failed_stops_; }

 private:
  struct Instance {
    virt::Process& process;
    bool is_stopping = false;
    std::optional<Replica> replica{};
    std::optional<Sessions> service{};
    std::optional<Node> node{};
  };

  virt::Process& process(Id id) const { return instances_.at(id)->process; }
  void publish_name();

  virt::World world_;
  Id next_id_ = 0;
  std::map<Id, Instance*> instances_;  // A kill abandons them, and so does the end of the world.
  std::vector<std::string> failed_stops_;
};

}  // namespace syncline::service_lives
