// A set of prefixes, which stands for all keyspaces whose names begin with one of them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "wire/message.h"

namespace syncline {

class KeyspacePrefixes {
 public:
  KeyspacePrefixes() = default;
  explicit KeyspacePrefixes(std::vector<std::string> prefixes) {
    std::sort(prefixes.begin(), prefixes.end());
    for (std::string& each : prefixes)
      if (all_.empty() || !each.starts_with(all_.back())) all_.push_back(std::move(each));
  }

  // Returns the prefixes, sorted. None begins with another.
  const std::vector<std::string>& all() const { return all_; }
  bool empty() const { return all_.empty(); }
  // Returns whether there are prefixes, and they leave out some names.
  bool is_narrow() const { return !empty() && !all_.front().empty(); }

  // Returns whether `name` begins with one of the prefixes. O(log prefixes).
  bool covers(std::string_view name) const {
    const auto above = std::upper_bound(all_.begin(), all_.end(), name);
    return above != all_.begin() && name.starts_with(*(above - 1));
  }
  // Returns whether some name begins with one of these prefixes, and also with one of the others.
  bool overlaps(const KeyspacePrefixes& other) const {
    return std::any_of(all_.begin(), all_.end(),
                       [&](const std::string& each) { return other.covers(each); }) ||
           std::any_of(other.all_.begin(), other.all_.end(),
                       [this](const std::string& each) { return covers(each); });
  }
  // Returns whether a peer would accept these prefixes.
  bool fit_message() const {
    std::size_t bytes = 0;
    for (const std::string& each : all_) bytes += each.size();
    return all_.size() <= held_prefixes_max && bytes <= held_prefix_bytes_max;
  }

  friend bool operator==(const KeyspacePrefixes&, const KeyspacePrefixes&) = default;

 private:
  std::vector<std::string> all_;
};

}  // namespace syncline
