// Sums up the delivery of all keyspaces of a device; see SyncSummary.
//
// It keeps the names of the keyspaces that spoil an answer. So a look costs nothing for one that stays as it
// is.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "store/attachments/file_connector.h"
#include "store/health/currency.h"
#include "store/health/surroundings.h"

namespace syncline {

class SummaryJudge {
 public:
  using Millis = std::chrono::milliseconds;
  using Names = std::set<std::string>;

  // The engine must have its told facts.
  SummaryJudge(Engine& engine, Links& links, const FileConnector& files, const Transports& transports);

  // Follows whether the device is current. Call it after this link has worked.
  void handle_work(const Session& session, Time now);
  // Lets the next summary have the newest time, and remember_news() store it.
  void hurry();
  // Notes whether the files of the store were removed.
  void set_store_gone(bool is_gone) { is_store_gone_ = is_gone; }

  SyncSummary summary(const AsideList& aside, Time now);
  // Returns the keyspaces that the hubs haven't begun to serve, or whose first sync hasn't come.
  const Names& unserved(Time now);
  // Returns whether the device still dials the hubs of a group for the first time.
  bool is_attaching() const;

  // Put SyncSummary::current_at into the told facts, and return whether these have changed. remember_news()
  // does so only if the device has become current or stopped being so.
  bool remember();
  bool remember_news();

 private:
  // An idle device shouldn't write with each tick. So a crash makes the stored time at most this much early.
  static constexpr std::chrono::minutes storing_pause{5};

  void count_hubs();
  void follow(Time now);
  void take_news(Time now);
  void judge(const std::string& name, Time now);
  bool is_served(const KeyspaceState& keyspace, const Delivery& delivery) const;
  bool is_empty(Names& names, Time now);
  void add_problems(SyncSummary& summary, Time now);

  Engine& engine_;
  Links& links_;
  const FileConnector& files_;
  const Transports& transports_;
  Currency currency_{links_};

  // ---- what was found in the keyspaces; a name may have become needless since ----
  Names unsafe_;
  Names unserved_;
  std::map<std::string, Delivery> troubled_;
  std::optional<std::size_t> aside_count_;  // Empty if the list has changed.
  struct Seen {
    std::uint64_t changes = 0;
    std::uint64_t revision = 0;  // Of the tracker.
    std::uint64_t drops = 0;
    std::size_t opened = 0;
  } seen_;
  std::pair<std::size_t, std::size_t> hubs_;  // How many have sent their lists, and how many of those vouch.
  bool is_store_gone_ = false;

  // ---- when the device was current ----
  bool is_current_ = false;
  bool has_news_ = false;  // For remember_news().
  std::optional<Millis> current_at_;
  std::optional<Millis> store_at_;  // On the monotonic clock.
  Millis follow_at_{0};
};

}  // namespace syncline
