#include "store/core/links/links.h"

#include <algorithm>

namespace syncline {

void LinkState::end_session(const Error& why) {
  if (session) {
    last_metrics = session->metrics();
    session.reset();
  }
  if (!error) error = why;
}

void Links::add(std::shared_ptr<LinkState> link, Engine& engine) {
  link->tag = ++last_tag_;
  if (link->session) {
    link->session->set_tag(link->tag);
    audiences_ = &engine.audiences();
  }
  all_.push_back(std::move(link));
}

std::vector<std::shared_ptr<LinkState>>::iterator Links::find(Audiences::Tag tag) {
  const auto at =
      std::partition_point(all_.begin(), all_.end(), [tag](const auto& each) { return each->tag < tag; });
  return at != all_.end() && (*at)->tag == tag ? at : all_.end();
}

void Links::remove(const std::shared_ptr<LinkState>& link) {
  if (const auto at = find(link->tag); at != all_.end()) all_.erase(at);
  std::erase(proposing_, link);
}

void Links::take_called(ToTell to_tell, const LinkState* caller) {
  for (const Audiences::Tag tag : audiences_->take_called(to_tell == ToTell::all))
    if (const auto at = find(tag); at != all_.end() && at->get() != caller) to_wake_.push_back(*at);
  if (to_tell != ToTell::relays) return;
  // A link that is woken comes back into this list when it has sent all.
  for (const Audiences::Tag tag : audiences_->take_rested(caller != nullptr ? caller->tag : 0)) {
    const auto at = find(tag);
    if (at != all_.end() && (*at)->session->follows_third_hubs()) to_wake_.push_back(*at);
  }
}

bool Links::wake(ReplicaMutex::Lock& lock, const LinkState* caller, ReplicaLog& log) {
  if (!must_wake()) return false;
  const ToTell to_tell = std::exchange(to_tell_, ToTell::none);
  if (to_tell != ToTell::none && audiences_ != nullptr) take_called(to_tell, caller);
  auto links = std::exchange(to_wake_, {});  // Other threads may add and remove links meanwhile.
  for (const auto& link : links)
    if (link.get() != caller) link->waker.call(lock, log);
  links.clear();
  if (to_wake_.empty()) to_wake_.swap(links);  // Keeps the memory.
  return true;
}

bool Links::propose(const std::vector<EarlyVote>& proposals) {
  for (const auto& link : std::exchange(proposing_, {})) link->holds_proposal = false;
  if (audiences_ == nullptr) return false;
  for (const Audiences::Tag tag : audiences_->broad()) {  // Devices take no proposals.
    const auto at = find(tag);
    if (at == all_.end()) continue;
    LinkState& link = **at;
    for (const EarlyVote& proposal : proposals)
      if (link.session->send_proposal(proposal)) link.holds_proposal = true;
    if (!link.holds_proposal) continue;
    proposing_.push_back(*at);
    wake_later();
  }
  return holds_proposal();
}

bool Links::holds_proposal() const {
  return std::any_of(proposing_.begin(), proposing_.end(),
                     [](const auto& link) { return link->holds_proposal; });
}

void Links::end_sessions(const Error& why) {
  for (const auto& link : all_) link->end_session(why);
  audiences_ = nullptr;
  to_tell_ = ToTell::all;
  wake_all_later();
}

void Links::follow(std::uint64_t generation, const Error& why) {
  if (std::exchange(generation_, generation) != generation) end_sessions(why);
}

Result<void> Links::drop_keyspace(Engine& engine, std::string_view name, const Error& why) {
  follow(engine.generation(), why);
  if (auto dropped = engine.drop_keyspace(name); !dropped) return dropped;
  generation_ = engine.generation();
  wake_later();
  return {};
}

}  // namespace syncline
