#include "sync/link/outbox.h"

#include <iterator>

namespace syncline {

void Outbox::send(const Message& message) {
  needs_answer_ = needs_answer_ || needs_answer(message);
  queue(encoder_.encode(message));
}

void Outbox::send_feature(std::uint8_t type, std::string_view body) {
  needs_answer_ = needs_answer_ || type != FeatureMessage::pace;
  queue(encoder_.encode_feature({type, body}));
}

void Outbox::queue(std::vector<std::string> frames) {
  if (frames.empty() && !mistake_) mistake_ = encoder_.error();
  for (std::string& frame : frames) {
    bytes_ += frame.size();
    frames_.push_back(std::move(frame));
  }
}

std::optional<std::string> Outbox::poll_frame() {
  if (frames_.empty()) return std::nullopt;
  std::string frame = std::move(frames_.front());
  frames_.pop_front();
  return frame;
}

std::vector<std::string> Outbox::withhold_after(std::size_t count) {
  const auto begin = frames_.begin() + static_cast<std::ptrdiff_t>(count);
  std::vector<std::string> withheld(std::make_move_iterator(begin), std::make_move_iterator(frames_.end()));
  frames_.erase(begin, frames_.end());
  return withheld;
}

void Outbox::send_withheld(std::vector<std::string> frames) {
  for (std::string& frame : frames) frames_.push_back(std::move(frame));
}

void Outbox::emit(SessionEvent event) {
  if (events_.size() == events_max) events_.pop_front();
  events_.push_back(std::move(event));
}

std::optional<SessionEvent> Outbox::poll_event() {
  if (events_.empty()) return std::nullopt;
  SessionEvent event = std::move(events_.front());
  events_.pop_front();
  return event;
}

}  // namespace syncline
