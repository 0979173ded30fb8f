// Compares everything that a replica sends with its disk.
//
// No change, version, digest or leaf may leave the process before it is on disk (I4). Rows must travel
// unchanged.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/disk.h"
#include "sync/engine.h"
#include "tests/sim/marks.h"
#include "tests/sim/oracle.h"
#include "wire/codec.h"

namespace syncline::sim {

// Inspects one direction of one connection.
class FrameInspector {
 public:
  // `holds_ends` says that the sender may read the end of a pass earlier than it sends it.
  FrameInspector(WireLimits limits, bool holds_ends) : decoder_(limits), holds_ends_(holds_ends) {
    decoder_.accept_all();
  }

  // Returns what is wrong with the frame, or nothing. `disk` and `engine` are the sender's; without a disk,
  // everything in the engine counts as persisted. `oracles` are keyed by keyspace. If `strict`, rows must be
  // as the oracle knows them. Reaches the marks of the protocol.
  Finding inspect(std::string_view frame, const Engine& engine, const Disk* disk,
                  std::map<std::string, Oracle, std::less<>>& oracles, Marks& marks, bool strict);

 private:
  struct Keyspace {
    std::vector<ActorId> actors;    // The sender's dictionary.
    std::set<ActorId> named;        // The actors in `actors`.
    Version status;                 // The entries of these actors that were sent.
    std::uint32_t statement = 0;    // The newest Rest...
    std::optional<Version> rest;    // ...and the entries that it summarized, if they are known.
    Version chunk;                  // The version that the current pass has sent...
    std::set<ActorId> chunk_named;  // ...for these actors. The entries of others are those of the asker.
    // The sender's version and stored digests when it last read its present state, as far as they are known.
    std::optional<Version> read_version;
    std::optional<DigestPair> read_digests;
  };
  struct Sender {
    const Engine& engine;
    const Disk* disk;
    std::string_view name;
    Oracle* oracle;  // Null if rows can't be compared with the oracle.
    const Version& persisted;
    // This is the message's first frame, so nothing was committed since the message was made.
    bool just_made;
  };

  Finding inspect_version(const std::vector<IndexedDot>& entries, const Keyspace& keyspace,
                          const Sender& sender, Version& version) const;
  Finding inspect_status(const Status& status, Keyspace& keyspace, const Sender& sender) const;
  Finding inspect_rest(const Rest& rest, Keyspace& keyspace, const Sender& sender) const;
  Finding inspect_digests(const DigestPair& digests, const Sender& sender) const;
  Finding inspect_push(const Push& push, const Keyspace& keyspace, const Sender& sender) const;
  Finding inspect_row(const RowView& row, const Dot& first, const Keyspace& keyspace,
                      const Oracle& oracle) const;
  static bool is_of_snapshot(const Chunk& chunk, Keyspace& keyspace, const Sender& sender);
  Finding inspect_chunk(const Chunk& chunk, Keyspace& keyspace, const Sender& sender) const;

  Decoder decoder_;
  bool holds_ends_;
  std::vector<std::string> names_;
  bool mid_message_ = false;
  std::map<std::uint32_t, Keyspace> keyspaces_;
};

}  // namespace syncline::sim
