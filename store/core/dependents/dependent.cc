#include "store/core/dependents/dependent.h"

#include <chrono>
#include <string>

#include "store/core/access/guarded.h"
#include "store/core/watch/companion.h"
#include "store/system/forks.h"

namespace syncline {

Dependent::~Dependent() = default;

Result<std::shared_ptr<void>> Dependent::begin_life() {
  std::shared_ptr<void> owner = os::call_at_end([self = shared_from_this()] { self->stop(); });
  if (auto started = start(); !started) return tl::unexpected(std::move(started.error()));
  replica_.after_lock([self = shared_from_this()] {
    self->closing_ = self->replica_.watch_close([weak = self->weak_from_this()] {
      if (const auto part = weak.lock()) part->handle_close();
    });
  });
  if (auto why = replica_.ended()) return tl::unexpected(*std::move(why));
  return owner;
}

std::optional<Error> Dependent::ended(const Dependent* part) {
  if (part == nullptr) return Error{Errc::closed, "this object was moved: use the one that it was moved to"};
  if (auto why = part->replica_.ended()) return why;
  if (part->is_stopped_) return part->stopped_error();
  return std::nullopt;
}

PendingCall Dependent::refuse(const Dependent* part, Completion<void> done) {
  Error why = ended(part).value();
  if (part == nullptr) {  // There is neither an executor nor a log.
    guarded([&] { done(tl::unexpected(why)); });
    return {};
  }
  const Promise<void> promise = part->replica_.begin_call(std::move(done));
  promise.finish(tl::unexpected(why));
  return promise.pending();
}

Error Dependent::stopped_error() const { return {Errc::closed, std::string(what_) + " was stopped"}; }

Result<void> Dependent::check_outside() const { return CompanionHost(*replica_).check_outside(); }

Result<void> Dependent::check_loaded() const { return replica_.check_loaded(); }

void Dependent::stop() {
  if (replica_.is_inherited()) return;
  is_stopped_ = true;
  const std::shared_ptr<Dependent> self = shared_from_this();
  replica_.after_lock([self] { self->shut_down(); });
  mute();
}

Result<void> Dependent::start_thread(os::Thread& thread, const char* name, std::function<void()> work) {
  auto started = os::Thread::start(name, [kept = shared_from_this(), work = std::move(work)] { work(); });
  if (!started) return tl::unexpected(started.error());
  thread = std::move(*started);
  return {};
}

}  // namespace syncline
