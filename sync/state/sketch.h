// Finds the differences between two sets. The cost depends only on the number of differences.
//
// This is a rateless IBLT (Yang, Gilad and Alizadeh, "Practical Rateless Set Reconciliation", SIGCOMM 2024).
// Internal to sync/.
//
// A symbol is a 64-bit word for a leaf and its content: 48 bits of a keyed hash, and 16 bits that check them.
// Each symbol belongs to cell 0, and to cell i with probability 1/(1 + i/2). A cell is the XOR of its
// symbols.
//
// The XOR of two sets' cells has only the symbols that differ. If a cell holds a single symbol, the check
// bits and the symbol's places reveal it, so no counts are needed. The caller looks up which side has the
// symbol. About 1.4 cells per difference are enough, or more if there are few.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "wire/message.h"

namespace syncline {

// Returns the symbol of a leaf whose live dots add up to `content`. Never 0.
std::uint64_t make_symbol(const Digest& content, std::uint64_t salt);
// Returns the 48 bits without the check.
inline std::uint64_t symbol_name(std::uint64_t symbol) { return symbol & 0xffffffffffff; }

// XORs each symbol into those cells that hold it. `cells` starts at number `first`. O(log cells) for each.
void add_symbols(std::span<const std::uint64_t> symbols, std::uint64_t first, std::span<std::uint64_t> cells);

// Returns the symbols in the cells 0, 1, ... Returns nothing if more cells are needed, or if the cells are no
// sums of symbols. O(cells log cells) for any input.
std::optional<std::vector<std::uint64_t>> decode_symbols(std::vector<std::uint64_t> cells);

// Returns how many cells are enough for this many differences in 99 of 100 cases.
std::uint64_t cells_for(double differences);

}  // namespace syncline
