// Says whether the app may use the data of an ephemeral replica. Sync, seeds and backups never ask.
//
// Internal to store/. Change it under the replica's lock. Any thread may ask it.
#pragma once

#include <atomic>
#include <optional>
#include <string_view>

#include "crdt/error.h"

namespace syncline {

class AppGate {
 public:
  void handle_start() { has_stopped_ = false; }
  void handle_stop() { has_stopped_ = true; }

  bool is_open() const { return !has_stopped_; }
  std::optional<Error> write_refusal(std::string_view /*keyspace*/ = {}) const {
    if (!has_stopped_) return std::nullopt;
    return Error{Errc::no_peer,
                 "the node of this ephemeral replica was stopped, so the write would be lost: write before "
                 "the stop, or start a new node"};
  }

 private:
  std::atomic<bool> has_stopped_ = false;
};

}  // namespace syncline
