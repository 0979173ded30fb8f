#include "store/core/reading/flat_documents.h"

#include <string>

#include "crdt/bytes.h"
#include "crdt/document/flat_rendering.h"
#include "store/disk/listed_leaves.h"

namespace syncline {

void for_each_flat_document(Reader& reader, std::string_view prefix, std::string_view from,
                            absl::FunctionRef<bool(std::string_view key, std::string_view json)> take,
                            bool needs_parts) {
  document::FlatRenderer renderer;
  std::string path;
  std::string_view key;
  const auto add = [&](std::string_view leaf, std::span<const LiveDotView> live) {
    const bool may_take = !needs_parts || live.empty() ||
                          !(live.front().bytes.starts_with('{') || live.front().bytes.starts_with('['));
    if (!path.empty()) {
      if (equal_bytes(leaf.substr(0, path.size()), path)) return may_take && renderer.add(leaf, live);
      const bool shares_key = leaf.starts_with(std::string_view(path).substr(0, key.size() + 1));
      if (shares_key || !take(key, renderer.finish())) return false;
    }
    key = std::string_view(path.assign(leaf)).substr(0, find_zero(leaf));
    return may_take && leaf.substr(key.size()) == flat_path_end && renderer.begin(leaf, live);
  };
  bool goes_on = false;
  scan_listed(
      reader, reader.is_judged(), prefix, from,
      [&](std::string_view leaf, std::span<const LiveDotView> live) { return goes_on = add(leaf, live); });
  if (goes_on && !reader.error()) take(key, renderer.finish());
}

}  // namespace syncline
