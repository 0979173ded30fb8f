// One simulated machine: a process with an engine, its clock and its storage.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "sim/clock.h"
#include "sync/session.h"
#include "tests/sim/oracle.h"
#include "tests/sim/run.h"
#include "tests/sim/storage.h"

namespace syncline::sim {

// What a machine's next start continues from.
enum class Origin {
  unproven_disk,  // Another process may have continued from the disk.
  proven_disk,    // The previous process closed in good order, and no other one has used its disk.
  memory,         // A snapshot of a running process.
};

// A keyspace of a machine, and what the checks know about it.
struct OpenKeyspace {
  KeyspaceState* state = nullptr;  // Valid while the engine runs.
  Oracle::View view;
  std::optional<ActorId> wrote_as;  // The actor of its last own write.
};

struct Machine {
  // The run must outlive the machine.
  Machine(Run& of_run, std::uint32_t its_number) : run(of_run), number(its_number) {}

  // ---- process ----
  // Starts an engine from the storage, or an empty one. Returns false if the disk can't be used.
  bool start();
  // Destroys the engine and keeps its counts.
  void stop();
  // Notes what devices have seen. Call it before all sessions end.
  void note_shown();
  Time time() const { return clock.read(run.schedule.now()); }
  SessionSetup session_options() const;
  // Returns what the peer may do in a new session.
  AccessRules rules_for(std::uint32_t peer) const;

  // ---- work after an event ----
  // Passes the engine's records to the storage.
  void collect_records();
  // Commits some records. Returns false if the disk failed.
  bool commit();
  // Takes the engine's events and checks them.
  void take_events();

  // ---- checks ----
  // Compares all keyspaces with the oracles. If `thorough`, reads all leaves.
  void check(bool thorough);
  // Compares what the engine reports as persisted with the disk.
  void check_disk();
  // Checks the limits on memory (I8: every length, count and queue has a limit).
  void check_caps();

  Disk* disk() const { return storage ? &storage->disk : nullptr; }
  // Returns the version that survives a crash. Without a disk, that is all that the engine has persisted.
  Version kept_version(const std::string& name) const;
  // Returns the changes that no crash may lose: those on the disk, unless a waiting record takes them back.
  Version promised_version(const std::string& name) const;

  Run& run;
  std::uint32_t number;
  std::unique_ptr<Storage> storage;  // Null for machines without a disk.
  std::unique_ptr<Engine> engine;    // Null while the machine is down.
  Clock clock;
  Identity identity;
  Origin origin = Origin::unproven_disk;
  std::map<std::string, OpenKeyspace> keyspaces;
  // Grows with each start, stop and failed commit. Events with an older number are void.
  std::uint64_t life = 0;
  std::uint64_t moved = 0;  // Its own changes that the engine moved to a fresh actor.
  bool is_lost = false;     // It never starts again.
  // In an earlier life, it showed devices changes that perhaps no other hub had.
  bool showed_unsafe = false;

 private:
  void open_keyspaces();
  void check_moved();
  void check_notice(const Notice& notice);
  bool is_watched() const { return number % 2 == 0; }
};

}  // namespace syncline::sim
