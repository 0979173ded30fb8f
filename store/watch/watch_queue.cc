#include "store/watch/watch_queue.h"

#include <algorithm>

#include "store/access/guarded.h"
#include "sync/edits/edit_record.h"

namespace syncline {
namespace {

void grow(Version& version, const Version& by) {
  if (by.entries().size() == 1) {
    version.raise(by.entries().front().first, by.entries().front().second);
  } else {
    version.merge(by);
  }
}

void lower(Version& version, const std::vector<Dot>& to) {
  if (to.empty()) return;
  std::vector<Version::Entry> entries = std::move(version).entries();
  for (const Dot& dot : to)
    for (auto& [actor, counter] : entries)
      if (actor == dot.actor) counter = std::min(counter, dot.counter);
  std::erase_if(entries, [](const Version::Entry& entry) { return entry.second == 0; });
  version = Version::of(std::move(entries));
}

Version version_of(const std::vector<Dot>& raised) {
  std::vector<Version::Entry> entries;
  entries.reserve(raised.size());
  for (const Dot& dot : raised) entries.emplace_back(dot.actor, dot.counter);
  return Version::of(std::move(entries));
}

// Returns the events whose keys start with `prefix`. They are adjacent, because events are sorted by key.
std::span<const Event> heard(std::span<const Event> events, const std::string& prefix) {
  const auto is_heard = [&](const Event& event) { return event.key.starts_with(prefix); };
  const auto begin = std::find_if(events.begin(), events.end(), is_heard);
  return {begin, std::find_if_not(begin, events.end(), is_heard)};
}

}  // namespace

void Watchers::expect(const Watcher& watcher) {
  if (leaves_ == nullptr) leaves_ = std::make_shared<WatchedLeaves>();
  leaves_->add(watcher.prefix, watcher.options.leaves_max);
  ++expected_;
}

void Watchers::stop_expecting(const Watcher& watcher) {
  if (leaves_ != nullptr) leaves_->remove(watcher.prefix, watcher.options.leaves_max);  // Null after end().
  --expected_;
}

void Watchers::add(std::shared_ptr<Watcher> watcher, Version now) {
  if (all_.empty()) {
    told_ = std::make_shared<Version>(std::move(now));
    lowered_.clear();
    untold_ = {};
  }
  if (leaves_ == nullptr) leaves_ = std::make_shared<WatchedLeaves>();
  leaves_->add(watcher->prefix, watcher->options.leaves_max);
  if (watcher->options.needs_details) ++choosy_;
  all_.push_back(std::move(watcher));
}

void Watchers::remove(const std::shared_ptr<Watcher>& watcher) {
  if (std::erase(all_, watcher) == 0) return;
  leaves_->remove(watcher->prefix, watcher->options.leaves_max);
  if (watcher->options.needs_details) --choosy_;
}

bool Watchers::needs_details(std::string_view key, bool is_judged) const {
  const bool is_hidden = is_judged && is_reserved_for_edits(key);
  return (choosy_ == 0 && !is_hidden) || std::any_of(all_.begin(), all_.end(), [&](const auto& watcher) {
           return key.starts_with(watcher->prefix) &&
                  (!is_hidden || is_reserved_for_edits(watcher->prefix)) &&
                  (!watcher->options.needs_details || watcher->options.needs_details(key));
         });
}

void Watchers::end() {
  for (const auto& watcher : all_) watcher->ended = true;
  all_.clear();
  for (const auto& watcher : std::exchange(of_drops_, {})) watcher->ended = true;
  leaves_.reset();
  choosy_ = 0;
}

void Watchers::forget_version() {
  told_ = std::make_shared<Version>();
  lowered_.clear();
  untold_ = {};
}

void WatchQueue::add(Watchers& watchers, TypedChange change) {
  lower(watchers.untold_, change.lowered);
  watchers.lowered_.insert(watchers.lowered_.end(), change.lowered.begin(), change.lowered.end());
  grow(watchers.untold_, version_of(change.raised));
  queue(watchers, std::move(change), watchers.all_);
}

void WatchQueue::replay(Watchers& watchers, const std::shared_ptr<Watcher>& watcher, TypedChange change) {
  queue(watchers, std::move(change), {&watcher, 1});
}

void WatchQueue::queue(Watchers& watchers, TypedChange change,
                       std::span<const std::shared_ptr<Watcher>> hearers) {
  std::size_t listed = change.events.size();
  if (change.is_judged) {
    const auto is_listed = [](const Event& event) { return !is_reserved_for_edits(event.key); };
    listed = static_cast<std::size_t>(
        std::stable_partition(change.events.begin(), change.events.end(), is_listed) - change.events.begin());
  }
  Delivery next{std::move(change.batch),
                std::make_shared<const std::vector<Event>>(std::move(change.events)),
                {},
                watchers.told_,
                {},
                {},
                {}};
  for (const auto& watcher : hearers) {
    const std::span<const Event> all(*next.events);
    const std::span<const Event> events =
        heard(is_reserved_for_edits(watcher->prefix) ? all : all.first(listed), watcher->prefix);
    // Only a watcher that began after the change can have a higher limit than the change had.
    if (events.empty() && !(next.batch.is_too_large && watcher->options.leaves_max != SIZE_MAX)) continue;
    next.hearers.emplace_back(watcher, events);
    events_waiting_ += events.size();
  }
  if (next.hearers.empty()) return;
  next.lowered = std::exchange(watchers.lowered_, {});
  next.grown = std::exchange(watchers.untold_, {});
  waiting_.push_back(std::move(next));
}

void WatchQueue::add_signal(std::span<const std::shared_ptr<Watcher>> watchers) {
  if (watchers.empty()) return;
  Delivery next{.is_signal = true};
  for (const auto& watcher : watchers) next.hearers.emplace_back(watcher, std::span<const Event>());
  events_waiting_ += next.hearers.size();
  waiting_.push_back(std::move(next));
}

void WatchQueue::end_offers(Lock& lock, const std::shared_ptr<Watcher>& watcher) {
  std::erase(offer_watchers_, watcher);
  watcher->ended = true;
  wait_for(lock, *watcher);
}

void WatchQueue::add_offer(std::vector<std::string> names) {
  if (offer_watchers_.empty()) return;
  Delivery next;
  for (const auto& watcher : offer_watchers_) next.hearers.emplace_back(watcher, std::span<const Event>());
  events_waiting_ += offer_watchers_.size() * names.size();
  next.offered = std::move(names);
  waiting_.push_back(std::move(next));
}

std::vector<std::string> WatchQueue::deliver(Lock& lock) {
  std::vector<std::string> thrown;
  while (!waiting_.empty()) {
    if (delivering_) {
      if (is_deliverer() || events_waiting_ <= events_max_) return thrown;
      changed_.wait(lock, [this] { return !delivering_ || events_waiting_ <= events_max_; });
      continue;
    }
    delivering_ = true;
    deliverer_ = std::this_thread::get_id();
    while (!waiting_.empty()) {
      Delivery next = std::move(waiting_.front());
      waiting_.pop_front();
      tell(lock, std::move(next), thrown);
    }
    delivering_ = false;
    changed_.notify_all();
  }
  return thrown;
}

void WatchQueue::run(Lock& lock, const Watcher& watcher, std::size_t size, absl::FunctionRef<void()> call,
                     std::vector<std::string>& thrown) {
  // close() may have reset the count when the replica closed.
  events_waiting_ -= std::min(events_waiting_, size);
  changed_.notify_all();
  if (watcher.ended) return;
  running_ = &watcher;
  lock.unlock();
  auto text = guarded(call);
  lock.lock();
  if (text) thrown.push_back(std::move(*text));
  running_ = nullptr;
  if (watcher.ended) changed_.notify_all();
}

void WatchQueue::tell(Lock& lock, Delivery delivery, std::vector<std::string>& thrown) {
  if (delivery.is_signal) {
    for (const auto& hearer : delivery.hearers) run(lock, *hearer.first, 1, hearer.first->signal, thrown);
    return;
  }
  if (!delivery.offered.empty()) {
    for (const auto& hearer : delivery.hearers)
      run(
          lock, *hearer.first, delivery.offered.size(),
          [&] { hearer.first->notify_offered(delivery.offered); }, thrown);
    return;
  }
  EventBatch& batch = delivery.batch;
  lower(*delivery.told, delivery.lowered);
  grow(*delivery.told, delivery.grown);
  batch.version = std::move(*delivery.told);  // Moved instead of copied, because it may be large.
  for (const auto& hearer : delivery.hearers) {
    batch.events = Events(delivery.events, hearer.second);
    run(
        lock, *hearer.first, hearer.second.size(), [&] { hearer.first->notify(batch); }, thrown);
  }
  *delivery.told = std::move(batch.version);
}

void WatchQueue::wait_for(Lock& lock, const Watcher& watcher) {
  changed_.wait(lock, [&] { return running_ != &watcher || is_deliverer(); });
}

void WatchQueue::close() {
  for (const auto& watcher : offer_watchers_) watcher->ended = true;
  offer_watchers_.clear();
  waiting_.clear();
  events_waiting_ = 0;
}

void WatchQueue::wait_idle(Lock& lock) {
  changed_.wait(lock, [this] { return !delivering_ || is_deliverer(); });
}

}  // namespace syncline
