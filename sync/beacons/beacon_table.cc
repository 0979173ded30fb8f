#include "sync/beacons/beacon_table.h"

#include <iterator>
#include <tuple>

namespace syncline {

// ---- one sender ----

BeaconEntry::Effect BeaconEntry::add_route(const BeaconRoute& route) {
  const bool is_first = routes_.empty();
  const BeaconRoute best = is_first ? route : routes_.front();
  remove_route(route.link);
  const auto is_worse = [&](const BeaconRoute& other) {
    return std::tie(route.hops, route.side, other.link) < std::tie(other.hops, other.side, route.link);
  };
  routes_.insert(std::find_if(routes_.begin(), routes_.end(), is_worse), route);
  return shown_ && (is_first || best != routes_.front()) ? Effect::for_links : Effect::none;
}

BeaconEntry::Effect BeaconEntry::remove_route(std::uint64_t link) {
  const bool was_best = !routes_.empty() && routes_.front().link == link;
  std::erase_if(routes_, [link](const BeaconRoute& route) { return route.link == link; });
  return shown_ && was_best ? Effect::for_links : Effect::none;
}

void BeaconEntry::add_content(BeaconContent content) {
  const bool is_first = !shown_ && waiting_.empty();
  if (!is_first && content.number <= newest().number) return;
  if (waiting_.size() > 1) waiting_.pop_back();
  waiting_.push_back(std::move(content));
}

BeaconEntry::Effect BeaconEntry::release(HasDots has) {
  const auto ready = std::find_if(waiting_.rbegin(), waiting_.rend(),
                                  [&](const BeaconContent& content) { return has(content.after); });
  if (ready == waiting_.rend()) return Effect::none;
  const bool is_same = shown_ && shown_->value == ready->value;
  shown_ = std::move(*ready);
  waiting_.erase(waiting_.begin(), ready.base());
  return is_same || is_own() ? Effect::for_links : Effect::for_readers;
}

// ---- events ----

bool BeaconTable::offer(std::string_view keyspace, const BeaconKey& key, const BeaconRoute& route,
                        BeaconContent content, HasDots has) {
  const bool is_own = route.link == BeaconRoute::own;
  const Entries& known = entries(keyspace);
  if (!is_own && !known.contains(key) && !has_room(known, key.name, route.is_limited)) return false;
  due_ = std::min(due(), content.heard + (is_own ? renewal : lifetime));
  const auto room = rooms_.try_emplace(std::string(keyspace)).first;
  const auto [place, is_new] = room->second.entries.try_emplace(key);
  if (is_new) {
    ++size_;
    ++of_name_[key.name];
  }
  BeaconEntry& entry = place->second;
  const Effect routed = entry.add_route(route);
  entry.add_content(std::move(content));
  note(room, entry, std::max(routed, entry.release(has)));
  return true;
}

bool BeaconTable::has_room(const Entries& entries, const std::string& name, bool is_limited) const {
  if (size_ >= senders_max.all || entries.size() >= senders_max.in_keyspace) return false;
  const auto counted = of_name_.find(name);
  if (!is_limited || counted == of_name_.end()) return true;
  std::size_t here = 0;
  for (auto at = entries.lower_bound({name, {}}); at != entries.end() && at->first.name == name; ++at) ++here;
  return counted->second < of_name_max.all && here < of_name_max.in_keyspace;
}

void BeaconTable::withdraw(std::string_view keyspace, const BeaconKey& key, std::uint64_t link) {
  const auto room = rooms_.find(keyspace);
  if (room == rooms_.end()) return;
  const auto entry = room->second.entries.find(key);
  if (entry != room->second.entries.end()) remove_route(room, entry, link);
}

void BeaconTable::withdraw_all(std::string_view keyspace, std::uint64_t link) {
  const auto room = rooms_.find(keyspace);
  if (room == rooms_.end()) return;
  Entries& all = room->second.entries;
  for (auto entry = all.begin(); entry != all.end();) entry = remove_route(room, entry, link);
}

void BeaconTable::release(std::string_view keyspace, HasDots has) {
  const auto room = rooms_.find(keyspace);
  if (room == rooms_.end()) return;
  for (auto& [key, entry] : room->second.entries) note(room, entry, entry.release(has));
}

void BeaconTable::forget(std::string_view keyspace) {
  const auto room = rooms_.find(keyspace);
  if (room == rooms_.end()) return;
  while (!room->second.entries.empty()) end_entry(room, room->second.entries.begin());
  changed_.erase(room->second.revision);
  rooms_.erase(room);
}

std::vector<std::string> BeaconTable::handle_timeout(Millis now) {
  constexpr Millis pause{1'000};  // Between two walks over all entries.
  std::vector<std::string> renewed;
  if (now < due()) return renewed;
  Millis next = never;
  for (auto room = rooms_.begin(); room != rooms_.end(); ++room) {
    Entries& all = room->second.entries;
    for (auto entry = all.begin(); entry != all.end();) {
      const bool is_own = entry->second.is_own();
      const Millis end = is_own ? entry->second.newest().heard + renewal : entry->second.heard() + lifetime;
      if (end > now) next = std::min(next, end);
      if (end <= now && is_own) renewed.push_back(room->first);
      entry = end <= now && !is_own ? end_entry(room, entry) : std::next(entry);
    }
  }
  due_ = std::max(next, now + pause);
  return renewed;
}

void BeaconTable::note(Rooms::iterator room, BeaconEntry& entry, Effect effect) {
  if (effect == Effect::none) return;
  changed_.erase(room->second.revision);
  entry.revision_ = room->second.revision = ++revision_;
  if (effect == Effect::for_readers) room->second.revision_for_readers = revision_;
  changed_.emplace(revision_, room);
}

// Returns the next entry, like end_entry().
BeaconTable::Entries::iterator BeaconTable::remove_route(Rooms::iterator room, Entries::iterator entry,
                                                         std::uint64_t link) {
  BeaconEntry& known = entry->second;
  if (known.routes_.size() == 1 && known.route().link == link) return end_entry(room, entry);
  note(room, known, known.remove_route(link));
  return std::next(entry);
}

BeaconTable::Entries::iterator BeaconTable::end_entry(Rooms::iterator room, Entries::iterator entry) {
  BeaconEntry& known = entry->second;
  if (known.shown()) note(room, known, known.is_own() ? Effect::for_links : Effect::for_readers);
  --size_;
  if (--of_name_[entry->first.name] == 0) of_name_.erase(entry->first.name);
  return room->second.entries.erase(entry);
}

// ---- reading ----

const BeaconTable::Entries& BeaconTable::entries(std::string_view keyspace) const {
  static const Entries none;
  const auto room = rooms_.find(keyspace);
  return room == rooms_.end() ? none : room->second.entries;
}

void BeaconTable::for_each_changed(std::uint64_t since,
                                   absl::FunctionRef<void(const std::string&, bool)> visit) const {
  for (auto each = changed_.upper_bound(since); each != changed_.end(); ++each)
    visit(each->second->first, each->second->second.revision_for_readers > since);
}

}  // namespace syncline
