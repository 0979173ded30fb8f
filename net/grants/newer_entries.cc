#include "net/grants/newer_entries.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "net/grants/grant_change.h"
#include "store/reader.h"
#include "sync/engine.h"

namespace syncline::granting {
namespace {

// The fact is like an entry. It has the dismissed serial, and one of these words.
constexpr std::string_view dismissed_as_wrong = "wrong";
constexpr std::string_view dismissed_as_undone = "undone";

std::string dismissal_fact(const std::string& user) { return "grant dismissed:" + user; }

bool is_newer_than_grants(const NewerEntry& entry, Reader& reader, const RulesFile& rules) {
  const GrantReader<Reader> book(reader, rules);
  const std::uint64_t own = book.entry(entry.keyspace, entry.user).serial;
  if (entry.serial <= std::max({own, book.deleted_at(entry.keyspace), book.user_deleted_at(entry.user)}))
    return false;
  // To make room, the grants forget the oldest removals of a keyspace or of a user.
  const auto is_crowded = [&](std::string_view kind, const std::string& name) {
    return reader.map(key_of(kind, name)).size() >= entries_max / 2;
  };
  return own != 0 || (!is_crowded(by_keyspace, entry.keyspace) && !is_crowded(by_user, entry.user));
}

}  // namespace

void NewerEntries::hear(Engine& engine, const KeyspaceState* grants, const RulesFile& rules,
                        NewerEntry entry) {
  if (grants != nullptr) {
    Reader reader(engine, *grants);
    if (!is_newer_than_grants(entry, reader, rules) || reader.error()) return;
  }
  const std::lock_guard lock(mutex_);
  const auto known = by_user_.find(entry.user);
  if (known == by_user_.end() ? by_user_.size() >= users_max : known->second.serial == entry.serial) return;
  const std::string user = entry.user;
  by_user_[user] = std::move(entry);
}

std::vector<NewerEntry> NewerEntries::review(const Keyspace& grants, const RulesFile& rules,
                                             const ReplicaGrants& host) {
  std::unique_lock lock(mutex_);
  std::map<std::string, NewerEntry> heard = by_user_;
  lock.unlock();  // hear() takes it under the replica's lock.
  std::vector<NewerEntry> open;
  for (auto& each : heard) {
    NewerEntry& entry = each.second;
    const RoleEntry dismissed = RoleEntry::from(host.fact(dismissal_fact(entry.user)));
    entry.is_doubted = dismissed.role == dismissed_as_wrong;
    bool is_open = entry.is_doubted ? entry.serial != dismissed.serial : entry.serial > dismissed.serial;
    // On error, the check of the data reports the damage.
    if (is_open)
      static_cast<void>(
          grants.read([&](Reader& reader) { is_open = is_newer_than_grants(entry, reader, rules); }));
    if (is_open) {
      open.push_back(std::move(entry));
      continue;
    }
    const std::lock_guard forgetting(mutex_);
    if (const auto found = by_user_.find(each.first);
        found != by_user_.end() && found->second.serial == entry.serial)
      by_user_.erase(found);
  }
  return open;
}

Result<void> NewerEntries::dismiss(const std::vector<NewerEntry>& entries, bool were_wrong,
                                   const ReplicaGrants& host) {
  for (const NewerEntry& each : entries) {
    const std::string_view word = were_wrong || each.is_doubted ? dismissed_as_wrong : dismissed_as_undone;
    const std::string fact = text_in(RoleEntry{each.serial, std::string(word)}.to_value());
    if (auto stored = host.store_fact(dismissal_fact(each.user), fact); !stored) return stored;
  }
  return {};
}

void NewerEntries::hear_lockout(Engine& engine, const KeyspaceState& grants, const RulesFile& rules,
                                NewerEntry entry) {
  Reader reader(engine, grants);
  // A creator may have any name. A keyspace that began after the backup is gone, as its device knows.
  const bool exists = engine.find_keyspace(entry.keyspace) != nullptr ||
                      GrantReader<Reader>(reader, rules).entry(entry.keyspace, entry.user).serial != 0;
  if (!exists || !is_newer_than_grants(entry, reader, rules) || reader.error()) return;
  const std::lock_guard lock(mutex_);
  std::size_t of_user = 0;
  for (auto each = lockouts_.lower_bound({entry.user, {}});
       each != lockouts_.end() && each->second.user == entry.user;) {
    const bool stays = is_newer_than_grants(each->second, reader, rules) || reader.error();
    if (stays) ++of_user;
    each = stays ? std::next(each) : lockouts_.erase(each);
  }
  Lockouts::key_type key{entry.user, entry.keyspace};
  if (const auto known = lockouts_.find(key); known != lockouts_.end()) {
    known->second.serial = std::max(known->second.serial, entry.serial);
  } else if (of_user < GrantSource::removals_heard_max && lockouts_.size() < lockouts_max) {
    lockouts_.emplace(std::move(key), std::move(entry));
  }
}

std::vector<NewerEntry> NewerEntries::review_lockouts(const Keyspace& grants, const RulesFile& rules,
                                                      const ReplicaGrants& host) {
  std::unique_lock lock(mutex_);
  Lockouts heard = lockouts_;
  lock.unlock();  // hear_lockout() takes it under the replica's lock.
  std::vector<NewerEntry> open;
  for (auto& each : heard) {
    NewerEntry& entry = each.second;
    bool is_open = true;
    // On error, the check of the data reports the damage.
    static_cast<void>(
        grants.read([&](Reader& reader) { is_open = is_newer_than_grants(entry, reader, rules); }));
    if (is_open) {
      const RoleEntry dismissed = RoleEntry::from(host.fact(dismissal_fact(entry.user)));
      entry.is_doubted = dismissed.role == dismissed_as_wrong && entry.serial > dismissed.serial;
      open.push_back(std::move(entry));
      continue;
    }
    const std::lock_guard forgetting(mutex_);
    if (const auto found = lockouts_.find(each.first);
        found != lockouts_.end() && found->second.serial == entry.serial)
      lockouts_.erase(found);
  }
  return open;
}

}  // namespace syncline::granting
