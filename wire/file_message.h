// The four messages that move attached files. sync/attachments/format.md describes their bytes.
// Each travels as a FeatureMessage.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "../crdt/error.h"
#include "../crdt/export.h"

namespace syncline {

using FileHash = std::array<std::uint8_t, 32>;  // SHA-256.

// Names a file. The size is a part of the name, so a wrong claim about it can't block the real file.
struct FileId {
  static constexpr std::uint64_t size_max = (std::uint64_t{1} << 53) - 1;  // JavaScript counts so far.

  std::string keyspace{};
  FileHash hash{};
  std::uint64_t size = 0;

  friend bool operator==(const FileId&, const FileId&) = default;
  friend bool operator<(const FileId& a, const FileId& b) {
    if (const int order = a.keyspace.compare(b.keyspace); order != 0) return order < 0;
    return a.hash != b.hash ? a.hash < b.hash : a.size < b.size;
  }
};

// Why a file doesn't move. The numbers are part of the protocol.
enum class FileObstacle : std::uint8_t {
  none = 0,
  wrong_hash = 1,      // The bytes don't match the reference.
  disk_full = 2,       // The receiver has no room.
  too_large = 3,       // The file exceeds the hub's limit for one file.
  keyspace_quota = 4,  // The keyspace's files would exceed their limit.
  daily_quota = 5,     // This name has uploaded too much today.
  storage = 6,         // The folder or the bucket fails, or can't be reached.
  no_access = 7,       // The device may not write to the keyspace.
  busy = 8,            // The transfer stalled, or too many wait. It is tried again soon.
  no_hub = 9,          // No connected hub serves the keyspace.
  older_hub = 10,      // The hub's release knows no files.
};

struct SYNCLINE_EXPORT FileMessage {
  static constexpr std::uint8_t offer_type = 24, want_type = 25, piece_type = 26, state_type = 27;
  static constexpr std::size_t piece_bytes_max = std::size_t{64} * 1024;
  static constexpr std::uint64_t want_bytes_max = std::uint64_t{4} << 20;

  // The last three are the forms of FileState.
  enum class Kind : std::uint8_t { offer, want, piece, stored, lacking, refused };

  Kind kind = Kind::offer;
  FileId file{};
  std::uint64_t offset = 0;  // Of a want or a piece.
  std::uint64_t length = 0;  // Of a want. With 0, it only asks whether the peer has the file.
  std::string bytes{};       // Of a piece. Never empty.
  std::uint8_t copies = 0;   // With `stored`: how many hubs are known to have the file.
  bool is_safe = false;      // With `stored`: two hubs have it, or the only one.
  FileObstacle obstacle = FileObstacle::none;  // With `refused`.

  // Fails with `malformed`. A want or a piece that it returns lies within its file.
  static Result<FileMessage> decode(std::uint8_t type, std::string_view body);
  std::uint8_t type() const;
  std::string body() const;

  friend bool operator==(const FileMessage&, const FileMessage&) = default;
};

}  // namespace syncline
