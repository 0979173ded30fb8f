// What the names that a hub has joined resolve to, and when to ask again.
//
// A name with one host is dialled like any address. A name with several is a *pool*: the hub dials each of
// its records instead. One IPv4 and one IPv6 record count as one host.
//
// It only decides. It has no resolver and no clock; all times are from one monotonic clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace syncline {

class SeedNames {
 public:
  using Milliseconds = std::chrono::milliseconds;
  using Records = std::set<std::string>;

  class Name {
   public:
    const Records& records() const { return records_; }
    bool is_pool() const { return has_several_hosts(records_); }
    // Returns whether the last lookup has succeeded, and no dial has failed since.
    bool is_fresh() const { return is_fresh_; }
    // Returns whether the last answer of a name server was that the name doesn't exist.
    bool is_gone() const { return is_gone_; }
    Milliseconds asked_at() const { return asked_at_; }

   private:
    friend class SeedNames;
    Records records_;
    bool is_fresh_ = false;
    bool is_gone_ = false;
    Milliseconds asked_at_{0};
  };

  static bool is_ipv6(const std::string& record) { return record.starts_with('['); }
  static bool has_several_hosts(const Records& records) {
    const auto six = static_cast<std::size_t>(std::ranges::count_if(records, is_ipv6));
    return six > 1 || records.size() - six > 1;
  }

  // Returns whether the name had other records before. A host that gains or loses a family stays the same.
  bool handle_records(const std::string& name, Records records, Milliseconds now) {
    Name& known = names_[name];
    Records both = known.records_;
    both.insert(records.begin(), records.end());
    const bool has_changed = !known.records_.empty() && known.records_ != records && has_several_hosts(both);
    known.records_ = std::move(records);
    known.is_fresh_ = true;
    known.is_gone_ = false;
    known.asked_at_ = now;
    return has_changed;
  }
  // Keeps the name's records.
  void handle_failure(const std::string& name, bool is_unknown, Milliseconds now) {
    const auto known = names_.find(name);
    if (known == names_.end()) return;
    known->second.is_fresh_ = false;
    known->second.is_gone_ = known->second.is_gone_ || is_unknown;
    known->second.asked_at_ = now;
  }
  bool forget(const std::string& name) { return names_.erase(name) > 0; }

  // Returns the names that have been resolved at least once.
  const std::map<std::string, Name>& all() const { return names_; }
  bool is_pool(const std::string& name) const {
    const auto known = names_.find(name);
    return known != names_.end() && known->second.is_pool();
  }
  bool has_record(const std::string& address) const {
    return std::ranges::any_of(names_,
                               [&](const auto& each) { return each.second.records().contains(address); });
  }
  Records records_of_pools() const {
    Records all;
    for (const auto& [text, name] : names_)
      if (name.is_pool()) all.insert(name.records_.begin(), name.records_.end());
    return all;
  }

 private:
  std::map<std::string, Name> names_;
};

}  // namespace syncline
