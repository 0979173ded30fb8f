#include "sync/grants/keyspace_locks.h"

namespace syncline {
namespace {

std::string lock_fact(std::string_view keyspace) { return std::string("locked:").append(keyspace); }

}  // namespace

bool KeyspaceLocks::is_locked(std::string_view keyspace) const {
  return !facts_.all().empty() && !facts_.find(lock_fact(keyspace)).empty();
}

void KeyspaceLocks::set_locked(std::string_view keyspace, bool locks) {
  if (locks == is_locked(keyspace)) return;
  facts_.set(lock_fact(keyspace), locks ? "1" : "");
  news_.emplace(keyspace);
  ++changes_;
}

std::vector<std::string> KeyspaceLocks::locked() const {
  const std::string prefix = lock_fact({});
  std::vector<std::string> names;
  for (auto each = facts_.all().lower_bound(prefix);
       each != facts_.all().end() && each->first.starts_with(prefix); ++each)
    names.push_back(each->first.substr(prefix.size()));
  return names;
}

void KeyspaceLocks::note_restore() {
  for (const std::string& keyspace : locked())
    if (facts_.set(lock_fact(keyspace), "2")) ++changes_;
}

bool KeyspaceLocks::was_locked_at_restore(std::string_view keyspace) const {
  return facts_.find(lock_fact(keyspace)) == "2";
}

void KeyspaceLocks::restore_locks() {
  for (std::string& keyspace : locked()) news_.insert(std::move(keyspace));
}

}  // namespace syncline
