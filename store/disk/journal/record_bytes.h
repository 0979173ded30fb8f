// Turns records into the bytes of a journal, and back. store/disk/file/format.md has the format.
//
// Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "store/disk/journal/packed_leaves.h"
#include "sync/record.h"

namespace syncline::journal {

// ---- records ----

// Appends the fields of a record that concern no keyspace. Then append each of its keyspaces.
void append_facts(std::string& out, const Record& record);
// Appends a keyspace's record up to its leaves. Then append a LeafList of this size. Leaves out staged
// passes: an interrupted pass starts again after a restart, and no pass is saved twice.
void begin_keyspace(std::string& out, const KeyspaceRecord& record, std::size_t leaf_bytes);

struct ReadRecord {
  Record record;                 // Its keyspaces have no leaves.
  std::vector<LeafList> leaves;  // Those of each keyspace. They borrow the bytes.
};
// Fails as `damaged` unless the bytes are a record. Takes memory only for what the bytes really have.
Result<ReadRecord> read_record(std::string_view bytes);

// ---- the frame around each record ----

struct Frame {
  enum class Kind : std::uint16_t {
    snapshot = 1,  // The store's id, then one record with all data.
    addition = 2,  // A record that follows the frame before.
  };
  static constexpr std::size_t header_bytes = 24;
  static constexpr std::size_t checksum_bytes = 8;

  Kind kind = Kind::snapshot;
  std::uint64_t previous = 0;  // The checksum of the frame before, or 0 in a snapshot.
  std::string_view body;
  std::uint64_t checksum = 0;

  std::size_t size() const { return header_bytes + body.size() + checksum_bytes; }
};

// Turns room for a header and the body behind it into a frame, and returns its checksum. The body must have
// fewer than 2^32 bytes.
std::uint64_t seal_frame(std::string& frame, Frame::Kind kind, std::uint64_t previous);
// Reads the frame at the start of the bytes. Fails as `damaged`, or as `unsupported` for a newer format.
Result<Frame> read_frame(std::string_view bytes);
// Returns whether the bytes are the beginning of one frame, perhaps with zeros in place of its end.
bool is_unfinished(std::string_view bytes);

}  // namespace syncline::journal
