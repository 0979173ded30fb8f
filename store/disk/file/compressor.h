// Compresses the large rows of a store that are read whole: blocks, entries of the log, and the parts of
// passes.
//
// Internal to store/.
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

  // The numbers are levels of Zstandard.
  enum class Effort {
    passing = -1,  // Only removes repetitions, which costs less time than writing them.
    lasting = 1,
  };
  struct Stored {
    std::string_view bytes;
    std::int64_t size = 0;  // The size before compression, or 0 if the bytes aren't compressed.
  };

  // Returns the bytes as they are, unless that saves room. Valid until the next call, and while `bytes` are.
  Stored compress(std::string_view bytes, Effort effort = Effort::passing);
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
