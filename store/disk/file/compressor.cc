#include "store/disk/file/compressor.h"

#include <zstd.h>

namespace syncline {

void Compressor::Free::operator()(ZSTD_CCtx_s* context) const { ZSTD_freeCCtx(context); }
void Compressor::Free::operator()(ZSTD_DCtx_s* context) const { ZSTD_freeDCtx(context); }

Compressor::Stored Compressor::compress(std::string_view bytes, Effort effort) {
  const int level = static_cast<int>(effort);
  constexpr std::size_t kept_bytes_max = std::size_t{1} << 20;
  if (buffer_.size() > kept_bytes_max && buffer_.size() > 2 * bytes.size()) {
    buffer_.clear();
    buffer_.shrink_to_fit();
  }
  if (bytes.size() < bytes_min || bytes.size() > bytes_max) return {bytes};
  if (!compressing_) compressing_.reset(ZSTD_createCCtx());
  if (!compressing_) return {bytes};
  const std::size_t room = bytes.size() / 8 * 7;
  if (buffer_.size() < room) buffer_.resize(room);
  const std::size_t size =
      ZSTD_compressCCtx(compressing_.get(), buffer_.data(), room, bytes.data(), bytes.size(), level);
  if (ZSTD_isError(size) != 0) return {bytes};
  return {{buffer_.data(), size}, std::ssize(bytes)};
}

std::optional<std::string> Compressor::expand(const Stored& stored) {
  if (stored.size == 0) return std::string(stored.bytes);
  if (!expanding_) expanding_.reset(ZSTD_createDCtx());
  if (!expanding_ || static_cast<std::uint64_t>(stored.size) > bytes_max) return std::nullopt;
  std::string bytes(static_cast<std::size_t>(stored.size), '\0');
  if (ZSTD_decompressDCtx(expanding_.get(), bytes.data(), bytes.size(), stored.bytes.data(),
                          stored.bytes.size()) != bytes.size())
    return std::nullopt;
  return bytes;
}

}  // namespace syncline
