// Keeps the versions of queued batches as differences. A version grows with all past writers, but a batch
// changes few of its bytes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace syncline::bindings {

// Unpack the messages in the order in which they were packed.
class VersionDifferences {
 public:
  struct Packed {
    std::string bytes;  // The message, without the parts of its version that are unchanged.
    std::size_t version_at = std::string::npos;  // Where the version begins, if there is a long one.
    std::size_t same_begin = 0;
    std::size_t same_end = 0;
  };

  // The version is the last member of a batch. Any other text stays right, too.
  Packed pack(std::string_view json) const {
    const std::size_t at = json.size() < bytes_min ? std::string::npos : json.rfind(R"("version":")");
    if (at == std::string::npos || json.size() - at < bytes_min) return {std::string(json)};
    std::string_view fresh = json.substr(at);
    const auto begin =
        std::mismatch(fresh.begin(), fresh.end(), packed_.begin(), packed_.end()).first - fresh.begin();
    fresh.remove_prefix(static_cast<std::size_t>(begin));
    const auto end =
        std::mismatch(fresh.rbegin(), fresh.rend(), packed_.rbegin(), packed_.rend()).first - fresh.rbegin();
    fresh.remove_suffix(static_cast<std::size_t>(end));
    return {std::string(json.substr(0, at)).append(fresh), at, static_cast<std::size_t>(begin),
            static_cast<std::size_t>(end)};
  }
  std::string unpack(const Packed& packed) const {
    if (packed.version_at == std::string::npos) return packed.bytes;
    return packed.bytes.substr(0, packed.version_at)
        .append(unpacked_, 0, packed.same_begin)
        .append(packed.bytes, packed.version_at)
        .append(unpacked_, unpacked_.size() - packed.same_end);
  }

  // Note that this message was queued, or taken.
  void note_packed(const Packed& packed, std::string json) { keep(packed, std::move(json), packed_); }
  void note_unpacked(const Packed& packed, std::string json) { keep(packed, std::move(json), unpacked_); }

 private:
  static constexpr std::size_t bytes_min = 256;

  // Takes no memory, so both ends stay in step.
  static void keep(const Packed& packed, std::string json, std::string& last) {
    if (packed.version_at != std::string::npos) last = std::move(json.erase(0, packed.version_at));
  }

  std::string packed_;
  std::string unpacked_;
};

}  // namespace syncline::bindings
