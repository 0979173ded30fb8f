#include "sync/replica/audiences.h"

#include <algorithm>

#include "sync/state/keyspace_state.h"

namespace syncline {

void Audiences::note_opened(const std::string& keyspace) {
  if (expected_.empty()) return;
  const auto tell = [&](const std::string& pattern) {
    for (auto [at, end] = expected_.equal_range(pattern); at != end; ++at) {
      at->second.listener->opened_.insert(keyspace);
      at->second.listener->call();
    }
  };
  tell(keyspace);
  for (std::size_t size = 0; size <= keyspace.size(); ++size) tell(keyspace.substr(0, size) + '*');
}

void Audiences::call_all() { called_.insert(narrow_.begin(), narrow_.end()); }

Audiences::Tags Audiences::take_called(bool is_for_broad) {
  spread();
  Tags tags = is_for_broad ? broad() : Tags();
  for (const Listener* const each : called_) tags.push_back(each->tag_);
  called_.clear();
  if (tags.size() > 1) std::sort(tags.begin(), tags.end());
  return tags;
}

Audiences::Tags Audiences::take_rested(Tag but) {
  Tags tags;
  std::erase_if(rested_, [&](Listener* each) {
    if (each->tag_ == but) return false;
    each->has_rested_ = false;
    tags.push_back(each->tag_);
    return true;
  });
  std::sort(tags.begin(), tags.end());
  return tags;
}

Audiences::Tags Audiences::broad() const {
  Tags tags;
  for (const Listener* const each : broad_) tags.push_back(each->tag_);
  return tags;
}

void Audiences::spread() {
  const std::uint64_t changes = std::exchange(changes_seen_, changes_.end());
  const std::uint64_t beacons = std::exchange(beacons_seen_, beacons_.revision());
  if (!unlisted_.empty()) {
    changes_.for_each_since(changes, [this](ChangeOrder::Item& item) {
      const std::string& name = static_cast<KeyspaceState&>(item).name();
      if (unlisted_.erase(name) == 0) return;
      note_opened(name);
      for (Listener* const each : broad_) each->opened_.insert(name);
    });
  }
  if (seats_.empty()) return;
  const auto tell = [this](const std::string& keyspace, Listener::Numbers Listener::*numbers) {
    for (auto [at, end] = seats_.equal_range(keyspace); at != end; ++at)
      at->second.listener->add(at->second.listener->*numbers, at->second.number);
  };
  changes_.for_each_since(changes, [&](ChangeOrder::Item& item) {
    tell(static_cast<KeyspaceState&>(item).name(), &Listener::changed_);
  });
  if (beacons == beacons_seen_) return;
  beacons_.for_each_changed(beacons,
                            [&](const std::string& name, bool) { tell(name, &Listener::with_beacons_); });
}

// ---- one session ----

Audiences::Listener::~Listener() {
  for (std::uint32_t number = 0; number < seats_.size(); ++number) leave(number);
  for (const Seats::iterator each : patterns_) all_.expected_.erase(each);
  (is_narrow_ ? all_.narrow_ : all_.broad_).erase(this);
  all_.called_.erase(this);
  forget_rest();
}

void Audiences::Listener::forget_rest() {
  if (std::exchange(has_rested_, false)) std::erase(all_.rested_, this);
}

void Audiences::Listener::narrow() {
  forget_rest();
  all_.broad_.erase(this);
  all_.narrow_.insert(this);
  is_narrow_ = true;
  opened_.clear();
}

void Audiences::Listener::join(const std::string& keyspace) {
  if (!is_narrow_) return;
  all_.spread();  // Earlier changes don't concern this session.
  seats_.push_back(all_.seats_.emplace(keyspace, Seat{this, static_cast<std::uint32_t>(seats_.size())}));
}

void Audiences::Listener::leave(std::uint32_t number) {
  if (is_narrow_ && seats_[number] != all_.seats_.end())
    all_.seats_.erase(std::exchange(seats_[number], all_.seats_.end()));
}

void Audiences::Listener::expect(std::string_view pattern) {
  if (patterns_.size() > patterns_max) return;
  const std::string kept(patterns_.size() == patterns_max ? "*" : pattern);
  patterns_.push_back(all_.expected_.emplace(kept, Seat{this}));
}

void Audiences::Listener::add(Numbers& numbers, std::uint32_t number) {
  call();
  numbers.has.resize(seats_.size());
  if (numbers.has[number]) return;
  numbers.has[number] = true;
  numbers.in_order.push_back(number);
}

std::vector<std::uint32_t> Audiences::Listener::take(Numbers& numbers) {
  all_.spread();
  for (const std::uint32_t number : numbers.in_order) numbers.has[number] = false;
  return std::exchange(numbers.in_order, {});
}

}  // namespace syncline
