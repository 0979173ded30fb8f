// The sweeps of all keyspaces, and the keys that have changed since they last looked.
//
// Internal to store/. Use it on one thread at a time, without the replica's lock.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/core/watch/stale_keys.h"
#include "store/expiry/keyspace_sweep.h"

namespace syncline::expiring {

class KeyspaceSweeps final : private StaleKeyReader {
 public:
  using All = std::map<std::string, KeyspaceSweep>;

  // The rules must outlive it.
  KeyspaceSweeps(const CompanionHost& host, const ExpiryRules& rules);

  // Gives each keyspace with a rule a sweep, and tells it of the changes so far. `names` has all keyspaces
  // of the replica, sorted.
  void follow(Replica& replica, const std::vector<std::string>& names);
  All& all() { return all_; }

 private:
  void take_changes();

  void begin(const std::string& keyspace, bool is_void) override;
  void read_key(Reader& reader, std::string_view path) override;
  std::optional<std::string> read_from(Reader& reader, const std::string& from) override;
  void finish(std::optional<CopyCursor> /*cursor*/) override {}
  void cancel() override {}
  bool is_full() const override { return false; }

  const ExpiryRules& rules_;
  StaleKeys stale_;
  All all_;
  KeyspaceSweep* begun_ = nullptr;  // Of the last begin(). Null if that keyspace has no sweep yet.
};

}  // namespace syncline::expiring
