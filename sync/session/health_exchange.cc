#include "sync/session/health_exchange.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "sync/link/health_message.h"
#include "sync/session/session_impl.h"

namespace syncline {

bool HealthExchange::Told::set(Names next) {
  if (next == names) return false;
  names = std::move(next);
  is_sent = false;
  return true;
}

Result<void> HealthExchange::handle(std::string_view body, Time now) {
  auto parsed = HealthMessage::parse(body);
  if (!parsed) return tl::unexpected(parsed.error());
  if (!*parsed) return {};
  HealthMessage& message = **parsed;
  if (message.kind == HealthMessage::Kind::clock_question) owes_clock_ = true;
  // A device must not learn who else is connected, and its clock says nothing about this one.
  if (!link_.peer.is_hub()) return {};
  if (message.kind <= HealthMessage::Kind::clock) {
    if (!clock_lead_) delay_.handle_first(message.wall, now.monotonic);
    clock_lead_ = message.wall - now.wall;
    clock_origin_ = message.wall - now.monotonic;
  } else if (message.kind == HealthMessage::Kind::missed) {
    missed_by_peer_ = std::move(message.names);
    has_question_ = true;
  } else if (message.kind == HealthMessage::Kind::reached) {
    reached_by_peer_ = std::move(message.names);
  } else if (message.kind == HealthMessage::Kind::doubts) {
    peer_doubts_ = std::move(message.doubts);
    has_new_doubts_ = true;
  } else if (message.kind == HealthMessage::Kind::stamp) {
    delay_.handle_busy(message.wall, now.monotonic);
  } else if (message.kind == HealthMessage::Kind::last_stamp) {
    delay_.handle_last();
  } else {
    is_peer_leaving_ = message.kind == HealthMessage::Kind::leaving;
  }
  return {};
}

// A wall clock that was set moves against the monotonic one. Two clocks also drift apart, but slowly.
bool HealthExchange::must_compare_clocks(Time now) const {
  constexpr std::chrono::seconds step_min{30};
  // A device asks by itself, but it can't know that the clock here was set since.
  if (!clock_told_) return link_.peer.is_hub();
  const Millis elapsed = now.monotonic - clock_told_->monotonic;
  return (link_.peer.is_hub() && elapsed >= std::chrono::hours(24)) ||
         std::chrono::abs(now.wall - clock_told_->wall - elapsed) >= step_min;
}

// Silence is no delay. The peer may only be waiting for its next tick.
HealthExchange::Millis HealthExchange::link_delay() const { return delay_.delay(heard_at()); }

HealthExchange::Millis HealthExchange::link_began() const { return link_.began; }

HealthExchange::Millis HealthExchange::heard_at() const {
  return std::max(link_.borrower.heard(), link_.began);
}

// The last stamp wakes a device whose link has gone quiet. So a short burst gets none.
LinkDelay::Stamp HealthExchange::poll_stamp(Time now) {
  using enum LinkDelay::Stamp;
  constexpr std::chrono::seconds burst_max{5};
  if (link_.options.attached) return none;
  const LinkDelay::Stamp stamp = delay_.poll_stamp(link_.outbox.bytes(), now.monotonic);
  if (stamp == none || link_.peer.is_hub()) return stamp;
  const Millis since = busy_since_.value_or(now.monotonic);
  busy_since_ = stamp == busy ? std::optional(since) : std::nullopt;
  const bool is_due = stamp == busy && now.monotonic >= since + burst_max;
  return std::exchange(is_stamping_, is_due) || is_due ? stamp : none;
}

bool HealthExchange::send(Time now) {
  HealthMessage message;
  if (const bool asks = must_compare_clocks(now); asks || owes_clock_) {
    message.kind = asks ? HealthMessage::Kind::clock_question : HealthMessage::Kind::clock;
    message.wall = std::clamp(now.wall, Millis(0), HealthMessage::wall_max);
    if (!clock_told_) stamp_origin_ = message.wall - now.monotonic;
    clock_told_ = now;
    owes_clock_ = false;
  } else if (!std::exchange(missed_.is_sent, true)) {
    message = {.kind = HealthMessage::Kind::missed, .names = missed_.names};
  } else if (!std::exchange(reached_.is_sent, true)) {
    message = {.kind = HealthMessage::Kind::reached, .names = reached_.names};
  } else if (const LinkDelay::Stamp stamp = poll_stamp(now); stamp != LinkDelay::Stamp::none) {
    message.kind =
        stamp == LinkDelay::Stamp::busy ? HealthMessage::Kind::stamp : HealthMessage::Kind::last_stamp;
    message.wall = std::clamp(stamp_origin_ + now.monotonic, Millis(0), HealthMessage::wall_max);
  } else {
    return false;
  }
  link_.outbox.send_feature(FeatureMessage::health, message.body());
  return true;
}

// The message goes ahead of each later answer, so the peer has it before its first sync ends.
bool HealthExchange::set_doubts(const HubDoubts& doubts) {
  if (doubts == doubts_) return false;
  doubts_ = doubts;
  const HealthMessage message{.kind = HealthMessage::Kind::doubts, .doubts = doubts};
  link_.outbox.send_feature(FeatureMessage::health, message.body());
  return true;
}

bool HealthExchange::take_new_doubts() { return std::exchange(has_new_doubts_, false); }

bool HealthExchange::set_missed(Names names) {
  if (link_.options.attached) return false;
  std::erase_if(names, [](const std::string& name) { return name.size() > HealthMessage::name_bytes_max; });
  names.resize(std::min(names.size(), HealthMessage::names_max));
  return missed_.set(std::move(names));
}

bool HealthExchange::peer_reaches(std::string_view name) const {
  return std::find(reached_by_peer_.begin(), reached_by_peer_.end(), name) != reached_by_peer_.end();
}

bool HealthExchange::set_reached(Names names) { return reached_.set(std::move(names)); }

bool HealthExchange::set_leaving(bool is_leaving) {
  if (std::exchange(is_leaving_, is_leaving) == is_leaving) return false;
  const HealthMessage message{is_leaving ? HealthMessage::Kind::leaving : HealthMessage::Kind::staying};
  link_.outbox.send_feature(FeatureMessage::health, message.body());
  return true;
}

bool HealthExchange::take_question() { return std::exchange(has_question_, false); }

HealthExchange& Session::Impl::made_health() {
  if (!health) health = std::make_shared<HealthExchange>(link);
  return *health;
}

HealthExchange* Session::health() const { return established() ? impl_->health.get() : nullptr; }

}  // namespace syncline
