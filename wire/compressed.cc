#include "wire/compressed.h"

#include <zstd.h>

#include <cstddef>
#include <memory>
#include <new>

#include "wire/per_thread.h"

namespace syncline {
namespace {

// The fastest of the regular levels. bench/README.md shows what higher levels save.
constexpr int fast_level = 1;
// Makes edited prose a tenth smaller than the fast level does.
constexpr int text_level = 6;
// Compressing smaller bodies would hardly save a packet.
constexpr std::size_t body_bytes_min = 512;
// Of a larger body, a sample of this size is compressed first, so that incompressible data costs little time.
// The sample is taken from the whole body, because keys and payloads are in different places.
constexpr std::size_t sample_bytes = 8 * 1024;
constexpr std::size_t sample_pieces = 8;
// The start of each Zstandard frame. Other data never reaches the library, which would accept older formats,
// too.
constexpr std::string_view magic("\x28\xb5\x2f\xfd", 4);

// Returns this thread's context, which all its sessions share. Creating one queries the processor's features.
// In a virtual machine that takes longer than compressing a small chunk.
template <class Context, Context* (*create)(), std::size_t (*release)(Context*)>
Context* context() {
  struct Release {
    void operator()(Context* made) const { release(made); }
  };
  auto& one = of_this_thread<std::unique_ptr<Context, Release>>();
  if (one == nullptr) one.reset(create());
  if (one == nullptr) throw std::bad_alloc();
  return one.get();
}
ZSTD_CCtx* compressor() { return context<ZSTD_CCtx, ZSTD_createCCtx, ZSTD_freeCCtx>(); }
ZSTD_DCtx* decompressor() { return context<ZSTD_DCtx, ZSTD_createDCtx, ZSTD_freeDCtx>(); }

// The largest compressed size that is worth it for this many bytes.
constexpr std::size_t worth_it(std::size_t bytes) { return bytes - bytes / 8; }

std::string sample_of(std::string_view body) {
  constexpr std::size_t piece = sample_bytes / sample_pieces;
  std::string sample;
  sample.reserve(sample_bytes);
  for (std::size_t i = 0; i < sample_pieces; ++i)
    sample += body.substr((body.size() - piece) * i / (sample_pieces - 1), piece);
  return sample;
}

// Returns the compressed body, or nothing if it needs more than `bytes_max`.
std::optional<std::string> compress_into(std::size_t bytes_max, std::string_view body) {
  std::string out(bytes_max, '\0');
  const std::size_t bytes =
      ZSTD_compressCCtx(compressor(), out.data(), out.size(), body.data(), body.size(), fast_level);
  if (ZSTD_isError(bytes) != 0) return std::nullopt;  // It didn't fit.
  out.resize(bytes);
  return out;
}

// Like compress_into(), but each part begins a block of the frame. A block has its own codes for bytes, so
// that prose and numbers don't share one.
std::optional<std::string> compress_text_into(std::size_t bytes_max, std::string_view body,
                                              std::span<const std::size_t> parts) {
  ZSTD_CCtx* const stream = compressor();
  ZSTD_CCtx_reset(stream, ZSTD_reset_session_and_parameters);
  ZSTD_CCtx_setParameter(stream, ZSTD_c_compressionLevel, text_level);
  ZSTD_CCtx_setPledgedSrcSize(stream, body.size());
  std::string out(bytes_max, '\0');
  ZSTD_outBuffer to{out.data(), out.size(), 0};
  ZSTD_inBuffer from{body.data(), 0, 0};
  const auto add_until = [&](std::size_t end, ZSTD_EndDirective how) {
    from.size = end;
    return ZSTD_compressStream2(stream, &to, &from, how) == 0 && from.pos == end;  // Else it didn't fit.
  };
  for (const std::size_t part : parts)
    if (part >= from.pos + body_bytes_min && !add_until(part, ZSTD_e_flush)) return std::nullopt;
  if (!add_until(body.size(), ZSTD_e_end)) return std::nullopt;
  out.resize(to.pos);
  return out;
}

}  // namespace

std::optional<std::string> compress(std::string_view body, std::span<const std::size_t> text_parts) {
  if (body.size() < body_bytes_min) return std::nullopt;
  // A sample has fewer repetitions than the whole body. If a sixteenth is saved there, the body probably
  // saves an eighth.
  constexpr std::size_t of_sample = sample_bytes - sample_bytes / 16;
  if (body.size() > 2 * sample_bytes && !compress_into(of_sample, sample_of(body))) return std::nullopt;
  return text_parts.empty() ? compress_into(worth_it(body.size()), body)
                            : compress_text_into(worth_it(body.size()), body, text_parts);
}

Result<std::string> decompress(std::string_view compressed, const WireLimits& limits) {
  // Accepts exactly one frame. The library would also accept several.
  if (!compressed.starts_with(magic) ||
      ZSTD_findFrameCompressedSize(compressed.data(), compressed.size()) != compressed.size())
    return failure(Errc::malformed, "compressed: not one frame");
  const auto claimed = ZSTD_getFrameContentSize(compressed.data(), compressed.size());
  if (claimed == ZSTD_CONTENTSIZE_UNKNOWN || claimed == ZSTD_CONTENTSIZE_ERROR)
    return failure(Errc::malformed, "compressed: no size");
  if (claimed > limits.message_bytes_max ||
      claimed > std::uint64_t{compressed.size()} * limits.body_bytes_per_byte_max)
    return failure(Errc::limit, "compressed: expands to too many bytes");
  std::string body(static_cast<std::size_t>(claimed), '\0');
  const std::size_t bytes =
      ZSTD_decompressDCtx(decompressor(), body.data(), body.size(), compressed.data(), compressed.size());
  if (ZSTD_isError(bytes) != 0 || bytes != body.size())
    return failure(Errc::malformed, "compressed: can't be read, or isn't of its size");
  return body;
}

}  // namespace syncline
