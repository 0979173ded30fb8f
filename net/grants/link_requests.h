// Answers the requests that devices send over their links. Use it on one thread.
#pragma once

#include <chrono>
#include <deque>
#include <string>
#include <utility>

#include "net/grants/grant_service.h"
#include "store/replica.h"
#include "sync/engine.h"

namespace syncline::granting {

class LinkRequests {
 public:
  LinkRequests(Replica& replica, GrantAnswerer& hub) : replica_(replica), host_(Grants(replica)), hub_(hub) {}

  // Returns false if no request waits.
  bool answer_next() {
    const std::shared_ptr<GrantCall> call = host_.take_call();
    if (call) host_.answer(*call, answer(*call));
    return call != nullptr;
  }

 private:
  static constexpr std::chrono::milliseconds patience{5'000};
  static constexpr std::size_t answers_max = 256;

  std::string answer(const GrantCall& call) {
    const auto request = read_grant_request(call.request);
    if (!request) return answer_bytes(tl::unexpected(request.error()));
    const std::string asked = call.name + '\0' + call.request;
    for (const auto& [earlier, bytes] : answers_)
      if (earlier == asked) return bytes;
    const std::chrono::milliseconds left = call.arrived.monotonic + patience - replica_.now().monotonic;
    if (left.count() <= 0)
      return answer_bytes(failure(Errc::no_peer, "the hub is busy, or has no majority: try again"));
    const bool is_operator = call.caller.ruling(members_keyspace).access == Access::carry;
    Result<GrantAnswer> result = hub_.answer(*request, call.name, call.caller, is_operator, left);
    // These texts may name the hub's files.
    for (const Errc code : {Errc::storage, Errc::damaged, Errc::disk_full})
      if (!result && result.error().code == code)
        result.error().detail = "the hub's store has a problem: tell its operator";
    std::string bytes = answer_bytes(result);
    if (request->only_reads()) return bytes;
    if (answers_.size() == answers_max) answers_.pop_front();
    answers_.emplace_back(asked, bytes);
    return bytes;
  }

  Replica& replica_;
  const ReplicaGrants host_;
  GrantAnswerer& hub_;
  // The last answers. A device repeats its request if the link breaks, and an invitation works only once.
  std::deque<std::pair<std::string, std::string>> answers_;
};

}  // namespace syncline::granting
