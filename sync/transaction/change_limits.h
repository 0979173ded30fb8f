// Holds a transaction against the limits of EngineOptions, while it grows and at its commit.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>

#include "crdt/error.h"
#include "sync/transaction/transaction_scratch.h"

namespace syncline {

// What a row counts besides its leaf and its payload, if its change can only travel as a push.
inline constexpr std::size_t row_bytes_of_writer = 16;

// Fails with `too_large` unless the writes fit into one change. O(open leaves).
Result<void> check_change_limits(const TransactionScratch& scratch, bool is_writer);
// Like check_change_limits(), but also fails if the open leaves take the memory of many changes.
Result<void> check_growing_change(const TransactionScratch& scratch, bool is_writer);
// Returns a TransactionScratch::growth up to which a change has neither too many bytes nor too many rows.
std::uint64_t growth_within_limits(const EngineOptions& options);

}  // namespace syncline
