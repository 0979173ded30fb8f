// Compresses the large rows of a store that are read whole: entries of the log, and the parts of passes.
//
// Each leaf in them repeats its whole key, so they shrink to a fraction. Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace syncline {

class Compressor {
 public:
  // Smaller and larger rows stay as they are.
  static constexpr std::size_t bytes_min = 512;
  static constexpr std::size_t bytes_max = std::size_t{64} << 20;

  struct Stored {
    std::string_view bytes;
    std::int64_t size = 0;  // The size before compression, or 0 if the bytes aren't compressed.
  };

  // Returns the bytes as they are, unless that saves room. Valid until the next call, and while `bytes` are.
  Stored compress(std::string_view bytes);
  // Returns nothing if the bytes aren't what compress() made.
  std::optional<std::string> expand(const Stored& stored);

 private:
  struct Free {
    void operator()(ZSTD_CCtx_s* context) const;
    void operator()(ZSTD_DCtx_s* context) const;
  };

  std::unique_ptr<ZSTD_CCtx_s, Free> compressing_;
  std::unique_ptr<ZSTD_DCtx_s, Free> expanding_;
  std::string buffer_;
};

}  // namespace syncline
