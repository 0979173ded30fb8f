#include "sync/transaction/change_limits.h"

#include <algorithm>

#include "crdt/leaf_key.h"
#include "crdt/operation.h"
#include "fmt/core.h"
#include "sync/engine.h"

namespace syncline {
namespace {

tl::unexpected<Error> refuse_too_large(const TransactionScratch::Op& op, std::string_view why) {
  return tl::unexpected<Error>(
      refused_write(Errc::too_large, op.leaf, op.write == TransactionScratch::Write::put, op.payload, why));
}

Result<void> check_leaf_limits(const TransactionScratch::Op& op, std::size_t payload_bytes,
                               const EngineOptions& options) {
  if (op.leaf.size() > options.key_bytes_max)
    return refuse_too_large(
        op, fmt::format("a key of {} bytes; at most {}", op.leaf.size(), options.key_bytes_max));
  if (payload_bytes > options.value_bytes_max)
    return refuse_too_large(
        op, fmt::format("a value of {} bytes; at most {}", payload_bytes, options.value_bytes_max));
  if (tuning_of(options).path_depth_max < leaf_depth_max - 1) {
    const auto object = object_leaf(op.leaf);
    if (object && object->depth > tuning_of(options).path_depth_max + 1)
      return refuse_too_large(op, fmt::format("a path of {} maps; at most {}", object->depth - 1,
                                              tuning_of(options).path_depth_max));
  }
  return {};
}

// Writes that later ones undid are no part of the change, but their leaves and payloads still take memory.
bool wastes_memory(const TransactionScratch& scratch) {
  constexpr std::uint64_t changes_in_memory = 8;
  std::uint64_t memory = 0;
  for (const TransactionScratch::Op& op : scratch.ops)
    memory += (op.was_written ? sizeof op : 0) + op.leaf.size() + op.payload_capacity;
  return memory / changes_in_memory >
         std::max(scratch.options->change_bytes_max, EngineOptions().change_bytes_max);
}

}  // namespace

Result<void> check_change_limits(const TransactionScratch& scratch, bool is_writer) {
  const EngineOptions& options = *scratch.options;
  const std::size_t row_bytes = is_writer ? row_bytes_of_writer : 0;
  std::size_t rows = 0;
  std::size_t bytes = 0;
  for (const TransactionScratch::Op& op : scratch.ops) {
    if (op.write == TransactionScratch::Write::none) continue;
    const std::size_t payload = op.write == TransactionScratch::Write::put ? op.payload.size() : 0;
    const RunEdits::Cost cost = op.write == TransactionScratch::Write::edit
                                    ? scratch.edits.cost(op.edit)
                                    : RunEdits::Cost{1, payload, payload};
    if (auto checked = check_leaf_limits(op, cost.largest_payload, options); !checked) return checked;
    bytes += cost.rows * (row_bytes + op.leaf.size()) + cost.bytes;
    rows += cost.rows;
    if (rows > options.change_rows_max)
      return refuse_too_large(op, fmt::format("a change of more than {} rows", options.change_rows_max));
    if (bytes > options.change_bytes_max)
      return refuse_too_large(op, fmt::format("a change of more than {} bytes", options.change_bytes_max));
  }
  return {};
}

Result<void> check_growing_change(const TransactionScratch& scratch, bool is_writer) {
  if (auto checked = check_change_limits(scratch, is_writer); !checked) return checked;
  if (!wastes_memory(scratch)) return {};
  return refuse_too_large(scratch.ops.back(),
                          fmt::format("a change of more than {} bytes", scratch.options->change_bytes_max));
}

std::uint64_t growth_within_limits(const EngineOptions& options) {
  return std::min(options.change_bytes_max / row_bytes_of_writer, options.change_rows_max) *
         std::uint64_t{row_bytes_of_writer};
}

}  // namespace syncline
