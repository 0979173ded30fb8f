// Moves frames between links, as a transport would. A test can watch, edit, drop or delay each frame.
//
//   TwoLinks links{device.connect({.attached = true}, nullptr), hub.connect({}, nullptr)};
//   must(links.from_a().carry(1));  // The hub gets only the greeting.
//   must(links.settle());
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "store/replica.h"
#include "sync/session.h"

namespace syncline {

// One direction of a connection. Both ends must outlive it.
class Lane {
 public:
  // Gets each frame that leaves the sender, and may change it. Returns false to drop it.
  using Hook = std::function<bool(std::string& frame)>;

  Lane(Replica::Link& from, Replica::Link& to, Hook hook = nullptr)
      : send_([&from] { return from.send(); }),
        receive_([&to](const std::string& frame) { return to.receive(frame); }),
        hook_(std::move(hook)) {}
  Lane(Session& from, Session& to, Time now, Hook hook = nullptr)
      : send_([&from, now] { return from.poll_frame(now); }),
        receive_([&to, now](const std::string& frame) { return to.handle_frame(now, frame); }),
        hook_(std::move(hook)) {}

  // Delivers each frame before it asks the sender for the next. Returns their number, or the receiver's
  // first error.
  [[nodiscard]] Result<std::size_t> carry(std::size_t frames_max = SIZE_MAX) {
    return deliver(frames_max, [this] { return next_frame(); });
  }
  // Takes frames from the sender, and keeps them for a release() at `until` or later.
  void hold(std::chrono::milliseconds until, std::size_t frames_max = SIZE_MAX) {
    for (std::optional<std::string> frame; frames_max > 0 && (frame = next_frame()); --frames_max)
      held_.emplace_back(until, std::move(*frame));
  }
  // Like carry(), but delivers the held frames that are due, in their order.
  [[nodiscard]] Result<std::size_t> release(std::chrono::milliseconds now,
                                            std::size_t frames_max = SIZE_MAX) {
    return deliver(frames_max, [this, now] {
      std::optional<std::string> frame;
      if (held_.empty() || held_.front().first > now) return frame;
      frame = std::move(held_.front().second);
      held_.pop_front();
      return frame;
    });
  }

 private:
  using Source = std::function<std::optional<std::string>()>;

  std::optional<std::string> next_frame() {
    while (auto frame = send_())
      if (!hook_ || hook_(*frame)) return frame;
    return std::nullopt;
  }
  Result<std::size_t> deliver(std::size_t frames_max, const Source& source) {
    std::size_t count = 0;
    for (std::optional<std::string> frame; count < frames_max && (frame = source()); ++count)
      if (const Result<void> taken = receive_(*frame); !taken) return tl::unexpected(taken.error());
    return count;
  }

  Source send_;
  std::function<Result<void>(const std::string&)> receive_;
  Hook hook_;
  std::list<std::pair<std::chrono::milliseconds, std::string>> held_;
};

// Two links, and the lanes between them.
class TwoLinks {
 public:
  TwoLinks(std::unique_ptr<Replica::Link> a, std::unique_ptr<Replica::Link> b)
      : a_(std::move(a)), b_(std::move(b)) {}

  Replica::Link& a() const { return *a_; }
  Replica::Link& b() const { return *b_; }
  Lane& from_a() { return from_a_; }
  Lane& from_b() { return from_b_; }

  // Runs the timers of both links.
  void run() const {
    a_->run();
    b_->run();
  }
  // Carries the frames of a(), and then those of b(). Returns their number, or the first error.
  [[nodiscard]] Result<std::size_t> exchange() {
    const Result<std::size_t> there = from_a_.carry();
    if (!there) return tl::unexpected(there.error());
    const Result<std::size_t> back = from_b_.carry();
    if (!back) return tl::unexpected(back.error());
    return *there + *back;
  }
  // Exchanges frames until both links are silent. Returns the first error.
  [[nodiscard]] Result<void> settle() {
    for (;;) {
      const Result<std::size_t> moved = exchange();
      if (!moved) return tl::unexpected(moved.error());
      if (*moved == 0) return {};
    }
  }

 private:
  std::unique_ptr<Replica::Link> a_;
  std::unique_ptr<Replica::Link> b_;
  Lane from_a_{*a_, *b_};
  Lane from_b_{*b_, *a_};
};

// Returns all frames that a link has ready, as the bytes of a stream.
inline std::string take_frames(Replica::Link& link) {
  std::string bytes;
  while (const auto frame = link.send()) bytes += *frame;
  return bytes;
}

}  // namespace syncline
