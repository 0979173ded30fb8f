// The watchers of files, and the files that each hasn't heard of yet.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "store/core/watch/notifier.h"
#include "wire/file_message.h"

namespace syncline {

class FileWatch {
 public:
  explicit FileWatch(Notifier& notifier) : notifier_(notifier) {}

  void add(std::shared_ptr<Watcher> watcher) { hearers_.push_back({std::move(watcher), {}}); }
  void remove(const std::shared_ptr<Watcher>& watcher) {
    std::erase_if(hearers_, [&](const Hearer& each) { return each.watcher == watcher; });
  }
  // Queues one signal for each file that a watcher must take().
  void notify(const std::set<FileId>& changed) {
    if (!changed.empty()) notifier_.waits().note_news();
    for (Hearer& each : hearers_)
      for (const FileId& file : changed)
        if (each.untold.insert(file).second) notifier_.add_signal(each.watcher);
  }
  std::optional<FileId> take(const Watcher& watcher) {
    for (Hearer& each : hearers_)
      if (each.watcher.get() == &watcher && !each.untold.empty())
        return std::move(each.untold.extract(each.untold.begin()).value());
    return std::nullopt;
  }

 private:
  struct Hearer {
    std::shared_ptr<Watcher> watcher;
    std::set<FileId> untold;
  };

  Notifier& notifier_;
  std::vector<Hearer> hearers_;
};

}  // namespace syncline
