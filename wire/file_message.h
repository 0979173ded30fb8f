// The four messages that move attached files. sync/attachments/format.md describes their bytes.
// Each travels as a FeatureMessage.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "crdt/export.h"
#include "wire/values.h"

namespace syncline {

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
