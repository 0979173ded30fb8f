// Says whether the app may use a replica's data. Sync, seeds and backups never ask.
//
// A new hub or ephemeral device with `bootstrap_after` can neither read nor write before its first sync. No
// ephemeral replica can write after its stop.
//
// Internal to store/. Change it under the replica's lock. Any thread may ask it.
#pragma once

#include <atomic>
#include <optional>
#include <string_view>

#include "crdt/error.h"
#include "sync/names/names.h"

namespace syncline {

class AppGate {
 public:
  void handle_start(bool is_loading) {
    is_loading_ = is_loading && !has_loaded_;
    has_stopped_ = false;
  }
  void handle_loaded() {
    is_loading_ = false;
    has_loaded_ = true;
  }
  void handle_stop() { has_stopped_ = true; }

  bool is_open() const { return !is_loading_ && !has_stopped_; }
  // Voters decide each change of an agreed keyspace, and elections must run before the first sync.
  std::optional<Error> read_refusal(std::string_view keyspace = {}) const {
    if (!is_loading_ || is_agreed(keyspace) || has_votes(keyspace) || keyspace.starts_with("syncline."))
      return std::nullopt;
    return Error{Errc::no_peer,
                 "this new replica hasn't received its cluster's data yet: wait until it is ready, or call "
                 "bootstrap() on a hub if the cluster is new"};
  }
  std::optional<Error> write_refusal(std::string_view keyspace = {}) const {
    if (!has_stopped_) return read_refusal(keyspace);
    return Error{Errc::no_peer,
                 "the node of this ephemeral replica was stopped, so the write would be lost: write before "
                 "the stop, or start a new node"};
  }

 private:
  bool has_loaded_ = false;
  std::atomic<bool> is_loading_ = false;
  std::atomic<bool> has_stopped_ = false;
};

}  // namespace syncline
