#include "store/core/callbacks/watch_queue.h"

#include <algorithm>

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

bool is_choosy(const Watcher& watcher) {
  return watcher.options.needs_details || watcher.options.leaves_max != SIZE_MAX;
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
  auto audience = std::find_if(audiences_.begin(), audiences_.end(),
                               [&](const Audience& each) { return each.queue == &watcher->queue; });
  if (audience == audiences_.end()) {
    audiences_.push_back({&watcher->queue});
    audience = audiences_.end() - 1;
    audience->told->version = std::move(now);
  }
  ++audience->watchers;
  if (leaves_ == nullptr) leaves_ = std::make_shared<WatchedLeaves>();
  leaves_->add(watcher->prefix, watcher->options.leaves_max);
  if (is_choosy(*watcher)) ++choosy_;
  all_.push_back(std::move(watcher));
}

void Watchers::remove(const std::shared_ptr<Watcher>& watcher) {
  if (std::erase(all_, watcher) == 0) return;
  for (Audience& each : audiences_)
    if (each.queue == &watcher->queue) --each.watchers;
  std::erase_if(audiences_, [](const Audience& each) { return each.watchers == 0; });
  leaves_->remove(watcher->prefix, watcher->options.leaves_max);
  if (is_choosy(*watcher)) --choosy_;
}

bool Watchers::needs_details(std::string_view key, bool is_judged, std::size_t leaves) const {
  const bool is_hidden = is_judged && is_reserved_for_edits(key);
  return (choosy_ == 0 && !is_hidden) || std::any_of(all_.begin(), all_.end(), [&](const auto& watcher) {
           return leaves <= watcher->options.leaves_max && key.starts_with(watcher->prefix) &&
                  (!is_hidden || is_reserved_for_edits(watcher->prefix)) &&
                  (!watcher->options.needs_details || watcher->options.needs_details(key));
         });
}

void Watchers::end() {
  for (const auto& watcher : all_) watcher->ended = true;
  all_.clear();
  audiences_.clear();
  for (const auto& watcher : std::exchange(of_drops_, {})) watcher->ended = true;
  leaves_.reset();
  choosy_ = 0;
}

void Watchers::forget_version() {
  for (Audience& each : audiences_) each = {each.queue, each.watchers};
}

std::size_t Watchers::backlog(const CallbackQueue& queue) const {
  for (const Audience& each : audiences_)
    if (each.queue == &queue) return each.told->backlog;
  return 0;
}

// The job that tells the watchers of one queue about one change.
struct WatchQueue::Delivery {
  EventBatch batch;  // Without version and events.
  std::shared_ptr<const std::vector<Event>> events;
  std::shared_ptr<Watchers::Told> told;
  std::vector<std::pair<std::shared_ptr<Watcher>, std::span<const Event>>> hearers{};
  std::size_t size = 0;  // The events of all hearers.
  // What happened to the version since the previous delivery for this keyspace: it went back, and then grew.
  std::vector<Dot> lowered{};
  Version grown{};

  void operator()() {
    told->backlog -= size;
    lower(told->version, lowered);
    grow(told->version, grown);
    batch.version = std::move(told->version);  // Moved instead of copied, because it may be large.
    for (const auto& hearer : hearers) {
      batch.events = Events(events, hearer.second);
      batch.is_too_large = hearer.second.empty() && !batch.is_snapshot;
      hearer.first->call([&] { hearer.first->notify(batch); });
    }
    told->version = std::move(batch.version);
  }
};

void WatchQueue::add(Watchers& watchers, TypedChange change) {
  for (Watchers::Audience& each : watchers.audiences_) {
    lower(each.untold, change.lowered);
    each.lowered.insert(each.lowered.end(), change.lowered.begin(), change.lowered.end());
    grow(each.untold, version_of(change.raised));
  }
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
  const auto kept = std::make_shared<const std::vector<Event>>(std::move(change.events));
  const std::span<const Event> all(*kept);
  for (Watchers::Audience& audience : watchers.audiences_) {
    Delivery next{change.batch, kept, audience.told};
    for (const auto& watcher : hearers) {
      if (&watcher->queue != audience.queue) continue;
      std::span<const Event> events =
          heard(is_reserved_for_edits(watcher->prefix) ? all : all.first(listed), watcher->prefix);
      // Only a watcher that began after the change can have a higher limit than the change had.
      const bool is_too_large = next.batch.is_too_large && watcher->options.leaves_max != SIZE_MAX;
      if (events.empty() && !is_too_large && !next.batch.is_snapshot) continue;
      // The change was kept for another watcher, which didn't need these details.
      if (change.leaves > watcher->options.leaves_max && std::ranges::any_of(events, &Event::lacks_details))
        events = {};
      next.hearers.emplace_back(watcher, events);
      next.size += std::max<std::size_t>(events.size(), 1);
    }
    if (next.hearers.empty()) continue;
    next.lowered = std::exchange(audience.lowered, {});
    next.grown = std::exchange(audience.untold, {});
    const std::size_t size = next.size;
    audience.told->backlog += size;
    add_job(*audience.queue, std::move(next), size);
  }
}

// Peers can cause signals and offers without end. So a watcher that is far behind gets no more of them than
// it needs to catch up.
void WatchQueue::add_hint(std::span<const std::shared_ptr<Watcher>> watchers) {
  for (const auto& watcher : watchers)
    if (watcher->signals == 0 || !watcher->queue.is_full()) add_signal({&watcher, 1});
}

void WatchQueue::add_signal(std::span<const std::shared_ptr<Watcher>> watchers) {
  for (const auto& watcher : watchers) {
    ++watcher->signals;
    const auto job = [watcher] {
      --watcher->signals;
      watcher->call(watcher->signal);
    };
    add_job(watcher->queue, job, 1);
  }
}

void WatchQueue::add_offer(const std::vector<std::string>& names) {
  for (const auto& watcher : offer_watchers_) {
    if (watcher->signals > 0 && watcher->queue.is_full()) continue;
    ++watcher->signals;
    const auto job = [watcher, names] {
      --watcher->signals;
      watcher->call([&] { watcher->notify_offered(names); });
    };
    add_job(watcher->queue, job, names.size());
  }
}

void WatchQueue::add_job(CallbackQueue& queue, CallbackQueue::Job job, std::size_t events) {
  queue.add(std::move(job), events);
  if (std::find(filled_.begin(), filled_.end(), &queue) == filled_.end()) filled_.push_back(&queue);
}

}  // namespace syncline
