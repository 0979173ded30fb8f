// The sessions of an engine, and whether they are still valid. Internal to sync/.
#pragma once

#include <list>

#include "sync/keyspace/keyspace_table.h"

namespace syncline {

// A session, as the engine sees it.
class KeyspaceUser {
 public:
  // Gives up all references to a keyspace that is about to be destroyed. Then the engine's last keyspace
  // moves to its place.
  virtual void let_go(OpenKeyspace& keyspace) = 0;

 protected:
  ~KeyspaceUser() = default;
};

class OpenSessions {
 public:
  explicit OpenSessions(const KeyspaceTable& keyspaces) : keyspaces_(keyspaces) {}

  using Entry = std::list<KeyspaceUser*>::iterator;
  Entry add(KeyspaceUser& session) { return all_.insert(all_.end(), &session); }
  void remove(Entry entry) { all_.erase(entry); }
  void note_drop(OpenKeyspace& keyspace) {
    for (KeyspaceUser* const session : all_) session->let_go(keyspace);
    ++drops_;
  }
  std::uint64_t drops() const { return drops_; }

  // Grows whenever all sessions become invalid.
  std::uint64_t generation() const { return generation_; }
  void invalidate() {
    ++generation_;
    for (const auto& keyspace : keyspaces_.all()) {
      keyspace->end_sessions();
      keyspace->passes.end();
    }
  }
  // Sessions send nothing while a keyspace has renumbered its log, and the disk doesn't know that yet.
  bool is_moving() const { return moves_ > 0; }
  void begin_move(const KeyspaceState& keyspace) { moves_ += keyspace.in_memory() ? 0U : 1U; }
  void end_move() { --moves_; }
  void end_all_moves() { moves_ = 0; }

 private:
  const KeyspaceTable& keyspaces_;
  std::list<KeyspaceUser*> all_;
  std::uint64_t generation_ = 0;
  std::uint64_t drops_ = 0;
  std::size_t moves_ = 0;
};

}  // namespace syncline
