// The tables that a daemon serves: the declared ones, and a table of keys for each keyspace that is queried.
//
// Any thread may call it.
#pragma once

#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "query/tables.h"
#include "service/options/service_options.h"

namespace syncline::service {

class TableCatalog {
 public:
  // A caller can't use up these tables of keys, because it may have only 100 live queries.
  static constexpr std::size_t keyspaces_max = 128;
  static constexpr std::size_t idle_keyspaces_max = 8;
  static constexpr std::chrono::minutes idle_time_max{10};

  // Keeps tables open until stop(), which empties it.
  using Handle = std::shared_ptr<std::optional<Tables>>;
  using ByName = std::map<std::string, Handle, std::less<>>;

  // Both arguments must outlive the catalog.
  TableCatalog(Replica& replica, const ServiceOptions& options) : replica_(replica), options_(options) {}

  // Opens the declared tables. Call it once, before all else. The error names the tables.
  Result<void> open();
  const ByName& declared() const { return declared_; }
  // Returns the table `keys` of a keyspace, and opens it if needed. Throws a Refusal if too many are in use.
  Handle keys_of(const std::string& keyspace);
  // Closes and deletes the tables of keys that have been idle for long.
  void tick();
  // Closes all tables. No query may be running.
  void stop();

 private:
  struct Slot {
    Handle tables;  // Null if the slot is free.
    std::string keyspace;
    std::chrono::milliseconds used{0};

    bool is_idle() const { return tables.use_count() == 1; }
  };

  void close_idle(std::size_t kept);
  void close(Slot& slot);
  std::string name_of(const Slot& slot) const;
  void delete_files(const std::function<bool(std::string_view tables)>& is_chosen) const;

  Replica& replica_;
  const ServiceOptions& options_;
  ByName declared_;
  std::mutex mutex_;                       // Guards `slots_`.
  std::array<Slot, keyspaces_max> slots_;  // A slot's number names its file.
};

}  // namespace syncline::service
