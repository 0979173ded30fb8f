#include "store/keyspaces/leaf_group.h"

#include <algorithm>
#include <vector>

#include "store/edits/listed_leaves.h"
#include "sync/agreed/names.h"

namespace syncline {
namespace {

constexpr std::size_t batch_max = 256;  // The most groups that one scan collects.
constexpr std::size_t batch_first = 8;  // The first scan collects fewer, because the visitor may soon stop.
constexpr std::size_t same_group_max = 16;  // After so many leaves of one group, jump to the next group.

void walk_groups(Reader& reader, bool is_judged, std::string_view prefix,
                 absl::FunctionRef<bool(const LeafGroup& group)> visit, std::string_view first_key) {
  std::string leaf_prefix;
  append_escaped_prefix(leaf_prefix, prefix);
  std::string from;
  append_escaped_prefix(from, std::max(prefix, first_key));
  std::size_t batch = batch_first;
  bool more = true;
  while (more) {
    more = false;
    std::vector<LeafGroup> groups;
    std::string current;  // The part with which all leaves of the last group start.
    std::size_t walked = 0;
    scan_listed(reader, is_judged, leaf_prefix, from,
                [&](std::string_view leaf, std::span<const LiveDotView>) {
                  if (!current.empty() && leaf.starts_with(current)) {
                    more = ++walked == same_group_max;
                    return !more;
                  }
                  more = groups.size() == batch;
                  if (more) return false;
                  LeafGroup group;
                  const std::size_t size = parse_group(leaf, group);
                  if (size == 0) return true;
                  current = leaf.substr(0, size);
                  walked = 0;
                  groups.push_back(std::move(group));
                  return true;
                });
    if (reader.error()) return;
    for (const LeafGroup& group : groups) {
      if (!visit(group)) return;
    }
    from = prefix_end(current);
    more = more && !from.empty();
    batch = std::min(batch * 4, batch_max);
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
