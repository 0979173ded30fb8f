// The receiver's part in digest passes.

#include "sync/pass/merging.h"
#include "sync/pass/overlaid_leaves.h"
#include "sync/pass/pass_basis.h"
#include "sync/state/keyspace_state.h"
#include "sync/state/sketch.h"

namespace syncline {

Result<std::unique_ptr<PassBasis>> make_basis(KeyspaceState& keyspace, const StagedPass& pass,
                                              const RangeList& differing, std::uint64_t salt) {
  const auto ranges = keyspace.persisted_ranges();
  if (!ranges) return tl::unexpected(ranges.error());
  auto basis = std::make_unique<PassBasis>(RangeFilter(differing), salt);
  basis->state = (*ranges)->total();
  if (!differing.ranges.empty()) {
    OverlaidLeaves overlaid(keyspace, pass);
    if (const auto scanned = basis->symbols.scan(overlaid); !scanned) return tl::unexpected(scanned.error());
  }
  Result<void> read;
  keyspace.leaves().for_each_pending([&](std::string_view leaf, std::string_view) {
    if (!read) return;
    const auto stored = keyspace.leaves().find_persisted(leaf);
    if (!stored) {
      read = tl::unexpected(stored.error());
    } else {
      basis->touch(leaf, stored->value_or(std::string_view()));
    }
  });
  if (!read) return tl::unexpected(read.error());
  return basis;
}

Result<std::vector<std::string>> leaves_named(KeyspaceState& keyspace, const StagedPass& pass,
                                              const std::vector<std::uint64_t>& names) {
  const PassBasis& basis = *pass.basis;
  LeafSymbols::Names left(names.begin(), names.end());
  std::vector<std::string> named;
  for (const auto& [leaf, value] : basis.touched) {  // With the values of that time.
    if (value.empty() || !basis.symbols.contains(LeafHash(leaf).hash)) continue;
    if (left.erase(symbol_name(basis.symbols.symbol_of(keyspace, leaf, value))) != 0) named.push_back(leaf);
  }
  OverlaidLeaves overlaid(keyspace, pass);
  auto others = basis.symbols.find_leaves(overlaid, left);
  if (!others) return others;
  if (!left.empty()) return failure(Errc::malformed, "the peer names symbols that we never sent");
  named.insert(named.end(), std::make_move_iterator(others->begin()), std::make_move_iterator(others->end()));
  return named;
}

Result<bool> basis_agrees(const KeyspaceState& keyspace, const StagedPass& pass) {
  const PassBasis& basis = *pass.basis;
  if (basis.overflowed) return false;
  Digest state = basis.state;
  Result<void> read;
  for_each_staged(pass, [&](const StagedChunk&, std::string_view leaf, std::string_view value) {
    const LeafHash hash = LeafHash(leaf);
    if (const auto touched = basis.touched.find(leaf); touched != basis.touched.end()) {
      state -= keyspace.leaf_digests().hash_value(hash, touched->second);
    } else if (const auto found = keyspace.leaves().find(leaf); !found) {
      read = tl::unexpected(found.error());
    } else if (*found) {
      state -= keyspace.leaf_digests().hash_value(hash, **found);
    }
    state += keyspace.leaf_digests().hash_value(hash, value);
    return read.has_value();
  });
  if (!read) return tl::unexpected(read.error());
  return state == pass.digests.state;
}

}  // namespace syncline
