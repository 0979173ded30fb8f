// Compression of bodies. A compressed body is one Zstandard frame (RFC 8878) that states its decompressed
// size. Private to the codec.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "wire/codec.h"

namespace syncline {

// How a body is coded in its message. The numbers are part of the protocol and never change.
enum class BodyCoding : std::uint8_t { none = 0, zstd = 1 };

// Returns the compressed body, or nothing if that saves less than an eighth. Tries harder if there are
// `text_parts`, see BodyContent.
std::optional<std::string> compress(std::string_view body, std::span<const std::size_t> text_parts = {});

// Returns the decompressed body. Fails with `limit`, before it allocates memory, if the stated size exceeds
// WireLimits::body_bytes_per_byte_max. Fails with `malformed` if the body doesn't have the stated size.
Result<std::string> decompress(std::string_view compressed, const WireLimits& limits);

}  // namespace syncline
