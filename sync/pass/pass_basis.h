// What the receiver of a digest pass had when it made its sketch. Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "sync/pass/leaf_symbols.h"
#include "sync/pass/staged_pass.h"

namespace syncline {

// In a digest pass, the sender's state equals the receiver's state at the time of the sketch, except for the
// leaves that were sent. So the receiver remembers the old values of leaves that change in the meantime.
struct PassBasis {
  static constexpr std::size_t bytes_max = std::size_t{16} << 20;

  PassBasis(const RangeFilter& filter, std::uint64_t salt) : symbols(filter, salt) {}
  // Remembers a leaf's old value before its first change.
  void touch(std::string_view leaf, std::string_view value) {
    if (overflowed || touched.contains(leaf)) return;
    bytes += leaf.size() + value.size() + 2 * sizeof(std::string);
    overflowed = bytes > bytes_max;
    if (!overflowed) touched.emplace(leaf, value);
  }

  Digest state;  // The digest of all leaves at the time of the sketch.
  LeafSymbols symbols;
  std::uint64_t cells = 0;                                  // How many cells were sent.
  std::map<std::string, std::string, std::less<>> touched;  // Old values. Empty means absent.
  std::size_t bytes = 0;
  bool overflowed = false;  // Too much changed, so the pass can't be used.
};

// Returns what the result of a digest pass over these ranges will be compared with. For its symbols, the
// leaves that `pass` has staged take the place of ours.
Result<std::unique_ptr<PassBasis>> make_basis(KeyspaceState& keyspace, const StagedPass& pass,
                                              const RangeList& differing, std::uint64_t salt);
// Returns the leaves that had these symbols when the basis of `pass` was made. Fails as `malformed` if a
// symbol belongs to no leaf.
Result<std::vector<std::string>> leaves_named(KeyspaceState& keyspace, const StagedPass& pass,
                                              const std::vector<std::uint64_t>& names);
// Returns whether a digest pass found all differences. Then the sender's state is ours from the time of the
// sketch, with the received leaves put in.
Result<bool> basis_agrees(const KeyspaceState& keyspace, const StagedPass& pass);

}  // namespace syncline
