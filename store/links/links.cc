#include "store/links/links.h"

#include <algorithm>

namespace syncline {

void LinkState::end_session(const Error& why) {
  if (session) {
    last_metrics = session->metrics();
    session.reset();
  }
  if (!error) error = why;
}

bool Links::wake(ReplicaMutex::Lock& lock, const LinkState* caller, ReplicaLog& log) {
  if (!must_wake()) return false;
  auto links = std::exchange(to_wake_, {});  // Other threads may add and remove links meanwhile.
  if (std::exchange(must_wake_, false)) links = all_;
  for (const auto& link : links)
    if (link.get() != caller) link->waker.call(lock, log);
  return true;
}

bool Links::propose(const std::vector<EarlyVote>& proposals) {
  for (const auto& link : all_) {
    link->holds_proposal = false;
    for (const EarlyVote& proposal : proposals)
      if (link->session && link->session->send_proposal(proposal)) link->holds_proposal = must_wake_ = true;
  }
  return holds_proposal();
}

bool Links::holds_proposal() const {
  return std::any_of(all_.begin(), all_.end(), [](const auto& link) { return link->holds_proposal; });
}

void Links::end_sessions(const Error& why) {
  for (const auto& link : all_) link->end_session(why);
  must_wake_ = true;
}

void Links::follow(std::uint64_t generation, const Error& why) {
  if (std::exchange(generation_, generation) != generation) end_sessions(why);
}

Result<void> Links::drop_keyspace(Engine& engine, std::string_view name, const Error& why) {
  follow(engine.generation(), why);
  std::vector<LinkState*> established;
  for (const auto& link : all_)
    if (link->session && link->session->established()) established.push_back(link.get());
  if (auto dropped = engine.drop_keyspace(name); !dropped) return dropped;
  generation_ = engine.generation();
  for (LinkState* const link : established)
    if (!link->session->established()) link->end_session(why);
  wake_later();
  return {};
}

}  // namespace syncline
