// The values that both the API and the messages have.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace syncline {

// A 128-bit hash or a sum of hashes modulo 2^128. It detects accidents, not attacks.
struct Digest {
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  friend auto operator<=>(const Digest&, const Digest&) = default;
};

// The digests of a keyspace: the sum over its version's entries, and the sum over its live dots.
struct DigestPair {
  Digest context;
  Digest state;
  friend auto operator<=>(const DigestPair&, const DigestPair&) = default;
};

// A dot whose actor is an index into the sender's dictionary.
struct IndexedDot {
  std::uint32_t actor = 0;
  std::uint64_t counter = 0;
  friend auto operator<=>(const IndexedDot&, const IndexedDot&) = default;
};

// What a replica may do in a keyspace of its peer. Each access includes those before it.
enum class Access : std::uint8_t {
  none,   // The peer doesn't even name the keyspace.
  read,   // Receives the data.
  write,  // Also makes changes, under actors of its own name only.
  carry,  // Also passes on what others wrote. Hubs do this.
};

// What a hub holds: all keyspaces whose names begin with one of these texts. Nothing if that isn't known.
using HeldPrefixes = std::optional<std::vector<std::string>>;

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

}  // namespace syncline
