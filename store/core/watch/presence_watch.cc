#include "store/core/watch/presence_watch.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "sync/beacons/beacons.h"

namespace syncline {

void PresenceWatch::add(const std::string& keyspace, std::shared_ptr<Watcher> watcher) {
  watchers_[keyspace].push_back(std::move(watcher));
}

void PresenceWatch::remove(const std::string& keyspace, const std::shared_ptr<Watcher>& watcher) {
  std::erase(watchers_[keyspace], watcher);
  if (watchers_[keyspace].empty()) watchers_.erase(keyspace);
}

void PresenceWatch::tend(const WriteAccess& access) {
  Beacons& beacons = access.engine().beacons();
  const BeaconTable& table = beacons.table();
  if (!table.empty()) beacons.tend(access.now().monotonic);
  if (revision_seen_ == table.revision()) return;
  links_.wake_later();
  table.for_each_changed(std::exchange(revision_seen_, table.revision()),
                         [&](const std::string& keyspace, bool for_readers) {
                           if (for_readers) notify(keyspace);
                         });
}

void PresenceWatch::notify(std::string_view keyspace) const {
  const auto found = watchers_.find(keyspace);
  if (found != watchers_.end()) queue_.add_hint(found->second);
}

}  // namespace syncline
