#include "store/disk/leaf_group.h"

#include <algorithm>
#include <vector>

#include "sync/names/names.h"

namespace syncline {
namespace {

constexpr std::size_t batch_max = 256;  // The most groups that one scan collects.
constexpr std::size_t batch_first = 8;  // The first scan collects fewer, because the visitor may soon stop.

void walk_groups(Reader& reader, bool is_judged, std::string_view prefix,
                 absl::FunctionRef<bool(const LeafGroup& group)> visit, std::string_view first_key) {
  std::string leaf_prefix;
  append_escaped_prefix(leaf_prefix, prefix);
  std::string from;
  append_escaped_prefix(from, std::max(prefix, first_key));
  for (std::size_t batch = batch_first;; batch = std::min(batch * 4, batch_max)) {
    GroupBatch found = scan_groups(reader, is_judged, leaf_prefix, from, {}, batch);
    if (reader.error() || !std::all_of(found.groups.begin(), found.groups.end(), visit) || found.rest.empty())
      return;
    from = std::move(found.rest);
  }
}

}  // namespace

std::size_t parse_group(std::string_view leaf, LeafGroup& group) {
  group.key.clear();
  for (std::size_t i = 0; i + 2 < leaf.size(); ++i) {
    group.key.push_back(leaf[i]);
    if (leaf[i] != '\0') continue;
    if (leaf[i + 1] == '\x01') {
      group.key.pop_back();
      group.type = Type{static_cast<std::uint8_t>(leaf[i + 2])};
      return is_hidden(group.type) ? 0 : i + 3;
    }
    ++i;  // Skips an escaped zero byte: 0x00 0xFF.
  }
  return 0;
}

void for_each_group(Reader& reader, std::string_view prefix,
                    absl::FunctionRef<bool(const LeafGroup& group)> visit, std::string_view first_key) {
  walk_groups(reader, reader.is_judged(), prefix, visit, first_key);
}

void for_each_stored_group(Reader& reader, std::string_view prefix,
                           absl::FunctionRef<bool(const LeafGroup& group)> visit,
                           std::string_view first_key) {
  walk_groups(reader, false, prefix, visit, first_key);
}

}  // namespace syncline
