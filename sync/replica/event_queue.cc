#include "sync/replica/event_queue.h"

#include <utility>

namespace syncline {

void EventQueue::add(Notice notice) {
  if (notices_ >= notices_max_) return;
  ++notices_;
  events_.emplace_back(std::move(notice));
}

bool EventQueue::add(Asked asked) {
  if (requests_ >= requests_max) return false;
  ++requests_;
  events_.emplace_back(std::move(asked));
  return true;
}

void EventQueue::add(KeyspacesOffered offered) {
  if (offered.names.empty() || offers_ >= notices_max_) return;
  offers_ += offered.names.size();
  events_.emplace_back(std::move(offered));
}

std::optional<EngineEvent> EventQueue::poll() {
  if (events_.empty()) return std::nullopt;
  EngineEvent event = std::move(events_.front());
  events_.pop_front();
  if (std::holds_alternative<Notice>(event)) --notices_;
  if (std::holds_alternative<Asked>(event)) --requests_;
  if (const auto* offered = std::get_if<KeyspacesOffered>(&event)) offers_ -= offered->names.size();
  return event;
}

}  // namespace syncline
