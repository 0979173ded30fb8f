// The databases for Query::keyspace. Each has the rows of one keyspace only.
//
// Internal to query/. Any thread may call it, but not under the replica's lock.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "query/database.h"

namespace syncline::querying {

class NarrowDatabases : public std::enable_shared_from_this<NarrowDatabases> {
 public:
  NarrowDatabases(std::shared_ptr<Context> context, Location location)
      : context_(std::move(context)), location_(std::move(location)) {}

  // Returns the database of a keyspace. It stays as long as the result does. After that, it stays until
  // TablesOptions::idle_keyspaces_max others were used more recently.
  std::shared_ptr<Database> use(const Declaration& declaration, const std::string& keyspace) {
    const std::lock_guard lock(mutex_);
    Entry& entry = entries_[keyspace];
    if (entry.database == nullptr) {
      entry.database = std::make_shared<Database>(context_, declaration.only(keyspace), location_);
    } else if (entry.users == 0) {
      idle_.erase(entry.idle_at);
    }
    ++entry.users;
    return {entry.database.get(),
            [self = shared_from_this(), keyspace](Database*) { self->release(keyspace); }};
  }

  std::vector<std::shared_ptr<Database>> all() const {
    const std::lock_guard lock(mutex_);
    std::vector<std::shared_ptr<Database>> all;
    all.reserve(entries_.size());
    for (const auto& [keyspace, entry] : entries_) all.push_back(entry.database);
    return all;
  }

  std::size_t size() const {
    const std::lock_guard lock(mutex_);
    return entries_.size();
  }

 private:
  struct Entry {
    std::shared_ptr<Database> database;
    std::size_t users = 0;
    std::list<std::string>::iterator idle_at;  // Only valid without users.
  };

  void release(const std::string& keyspace) {
    std::shared_ptr<Database> oldest;  // Its end takes the replica's lock, so it comes after ours is free.
    const std::lock_guard lock(mutex_);
    Entry& entry = entries_.at(keyspace);
    if (--entry.users > 0) return;
    entry.idle_at = idle_.insert(idle_.end(), keyspace);
    if (idle_.size() <= context_->options.idle_keyspaces_max) return;
    oldest = std::move(entries_.extract(idle_.front()).mapped().database);
    idle_.pop_front();
  }

  const std::shared_ptr<Context> context_;
  const Location location_;

  mutable std::mutex mutex_;  // Guards the fields below.
  std::map<std::string, Entry> entries_;
  std::list<std::string> idle_;  // The keyspaces without users, the oldest first.
};

}  // namespace syncline::querying
