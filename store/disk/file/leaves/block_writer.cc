#include "store/disk/file/leaves/block_writer.h"

#include <algorithm>
#include <forward_list>
#include <utility>

namespace syncline {
namespace {

// Readers get a turn after so many edits.
constexpr std::size_t block_edits_max = 4'096;
// So many new neighbours come from a pass or an import, and most of them won't be edited soon.
constexpr std::size_t bulk_records_min = 64;

// Takes the edits of the first object, or only the first edit if its type has no bundles.
BlockWriter::Edits take_object(BlockWriter::Edits& edits) {
  const std::string_view prefix = bundle_prefix(edits.front().first);
  std::size_t count = 1;
  while (!prefix.empty() && count < edits.size() && edits[count].first.starts_with(prefix)) ++count;
  return std::exchange(edits, edits.subspan(count)).first(count);
}

}  // namespace

// What takes the place of a block.
struct BlockWriter::Plan {
  void add_copy(const BlockRecord& packed) {
    const std::size_t values_at = packed.prefix.size() + packed.names.size();
    const std::string_view copy = bytes.emplace_front(packed.prefix.data(), values_at + packed.values.size());
    records.push_back({copy.substr(0, packed.prefix.size()),
                       copy.substr(packed.prefix.size(), packed.names.size()), copy.substr(values_at),
                       packed.leaves});
  }
  void add_loose(std::span<const LeafBytes> leaves) {
    cuts.push_back(records.size());
    for (const LeafBytes& each : leaves) loose.emplace_back(each.leaf, each.value);
  }

  std::vector<BlockRecord> records;
  std::forward_list<std::string> bytes;                    // Of the records that are new or changed.
  std::vector<std::pair<std::string, std::string>> loose;  // The leaves that fit no block.
  std::vector<std::size_t> cuts;                           // Before which records these lie.
};

Result<void> BlockWriter::begin(std::int64_t keyspace, std::size_t leaves, FormerLeaves* former) {
  keyspace_ = keyspace;
  former_ = former;
  begins_blocks_ = leaves >= database_.options().block_keyspace_leaves_min;
  return rows_.begin(keyspace);
}

// ---- which block ----

template <class Takes>
BlockWriter::Edits BlockWriter::first_edits(Edits edits, const Takes& takes) const {
  std::size_t count = 0;
  for (const auto& [leaf, value] : edits) {
    const bool is_enough =
        count >= block_edits_max && (begins_record(leaf) || count > block_edits_max + Bundle::leaves_max);
    if (is_enough || !takes(leaf) || damage_.quarantine().range_at(keyspace_, leaf) != nullptr) break;
    ++count;
  }
  return edits.first(count);
}

Result<std::size_t> BlockWriter::write_some(Edits edits) {
  const std::string_view leaf = edits.front().first;
  if (rows_.last_number() == 0 && !(begins_blocks_ && begins_record(leaf))) return 0;
  const auto found = seek_row(database_, keyspace_, leaf, row_bytes_);
  if (!found) return tl::unexpected(found.error());
  if (!*found) return fill_gap(edits, std::nullopt);
  const LeafRow& next = **found;
  if (next.leaf < leaf) return damage_.handle_disorder();
  if (!next.is_whole() && !next.is_stub()) return 0;
  if (next.is_whole() && !next.names_block()) {
    const std::string_view object = bundle_prefix(next.leaf);
    return fill_gap(edits, object.empty() ? next.leaf : object);
  }
  const auto block = damage_.sound_block(next);
  if (!block) return tl::unexpected(block.error());
  if (const auto checked = damage_.check_pages(); !checked) return tl::unexpected(checked.error());
  if (!*block) return 0;
  const std::string_view first = (*block)->records().front().prefix;
  if (leaf < first && !begins_record(leaf)) return fill_gap(edits, first);
  return edit_block(edits, *block, next.bundle);
}

Result<std::size_t> BlockWriter::edit_block(Edits edits, const std::shared_ptr<const Block>& block,
                                            std::int64_t number) {
  const auto is_inside = [&](std::string_view each) { return each <= block->last_leaf(); };
  return rewrite({block, number}, first_edits(edits, is_inside), BlockRows::Cut::even);
}

// Writes leaves of documents below `end`, where the next row's object begins. Near damage, a gap may only
// seem empty.
Result<std::size_t> BlockWriter::fill_gap(Edits edits, std::optional<std::string_view> end) {
  const std::string_view leaf = edits.front().first;
  const auto fits = [end](std::string_view each) {
    return (!end || each < *end) && !record_prefix(each).empty();
  };
  if (!begins_blocks_ || !fits(leaf)) return 0;
  auto before = block_before(leaf);
  if (!before) return tl::unexpected(before.error());
  if (const auto checked = damage_.check_pages(); !checked) return tl::unexpected(checked.error());
  const bool continues = before->block && leaf.starts_with(before->block->records().back().prefix);
  if (!damage_.is_none() || (!continues && !begins_record(leaf))) return 0;
  if (!continues && before->block && before->block->was_compressed()) *before = {};
  return rewrite(*before, first_edits(edits, fits), BlockRows::Cut::full);
}

Result<BlockWriter::Target> BlockWriter::block_before(std::string_view leaf) {
  Statement& back = database_[Sql::walk_back].bind(keyspace_, std::string_view(""), leaf);
  const auto has_row = back.step();
  if (!has_row) return tl::unexpected(has_row.error());
  const std::string key(*has_row && back.integer(1) < 0 ? back.bytes(0) : std::string_view());
  back.reset();
  if (key.empty()) return Target();
  std::string buffer;
  const auto stub = seek_row(database_, keyspace_, key, buffer);
  if (!stub) return tl::unexpected(stub.error());
  if (!*stub || (*stub)->leaf != key || !(*stub)->names_block()) return Target();
  return damage_.sound_block(**stub).map([&](const auto& block) { return Target{block, (*stub)->bundle}; });
}

// ---- the new content ----

Result<std::size_t> BlockWriter::rewrite(const Target& target, Edits edits, BlockRows::Cut cut) {
  if (edits.empty()) return 0;
  const Block::Records stored = target.block ? target.block->records() : Block::Records();
  auto old = stored.begin();
  Plan plan;
  plan.records.reserve(stored.size() + 2);
  for (Edits rest = edits; !rest.empty();) {
    const Edits of_object = take_object(rest);
    const std::string_view first = of_object.front().first;
    while (old != stored.end() && old->prefix < first.substr(0, old->prefix.size()))
      plan.records.push_back(*old++);
    const BlockRecord* const was = old != stored.end() && first.starts_with(old->prefix) ? &*old++ : nullptr;
    if (!merge(was, of_object))
      return damage_.examine({keyspace_, target.block->last_leaf()}).map([](RowState) {
        return std::size_t{0};
      });
    if (leaves_.empty()) continue;
    const bool may_join = was != nullptr || begins_record(leaves_.front().leaf);
    const auto packed = may_join ? BlockRecord::pack(leaves_, record_bytes_) : std::nullopt;
    packed ? plan.add_copy(*packed) : plan.add_loose(leaves_);
  }
  plan.records.insert(plan.records.end(), old, stored.end());
  if (plan.records.size() >= stored.size() + bulk_records_min)
    cut = std::max(cut, BlockRows::Cut::compressed);
  // Erasing must not take more room, because it is the way out of a full disk.
  if (plan.loose.empty() && plan.records.size() < stored.size() && target.block->was_compressed())
    cut = BlockRows::Cut::shrunk;
  const std::int64_t last_before = rows_.last_number();
  if (const auto done = store(target, plan, cut); !done) return tl::unexpected(done.error());
  if (target.block && target.block->was_compressed() && plan.records.size() <= stored.size())
    database_.count_expanded(rows_.last_number() - last_before);
  return edits.size();
}

// Applies edits to the leaves of one object. Returns false if its record is malformed.
bool BlockWriter::merge(const BlockRecord* stored, Edits edits) {
  if (stored != nullptr && !unpacked_.unpack({stored, 1})) return false;
  const auto before = stored != nullptr ? unpacked_.leaves() : std::span<const LeafBytes>();
  auto old = before.begin();
  leaves_.clear();
  for (const auto& [leaf, value] : edits) {
    while (old != before.end() && old->leaf < leaf) leaves_.push_back(*old++);
    const std::string_view was = old != before.end() && old->leaf == leaf ? old++->value : std::string_view();
    const auto state = was.empty() ? FormerLeaves::State::absent : FormerLeaves::State::whole;
    if (former_ != nullptr && stored != nullptr) former_->keep(keyspace_, leaf, {state, std::string(was)});
    if (!value.empty()) leaves_.push_back({leaf, value});
  }
  leaves_.insert(leaves_.end(), old, before.end());
  if (former_ != nullptr && stored == nullptr && !leaves_.empty())
    former_->keep_absent(keyspace_, leaves_.front().leaf, leaves_.back().leaf);
  return true;
}

// ---- the new rows ----

Result<void> BlockWriter::store(const Target& target, const Plan& plan, BlockRows::Cut cut) {
  const Block::Records records = plan.records;
  const bool keeps_stub = target.block && records.size() > (plan.cuts.empty() ? 0 : plan.cuts.back()) &&
                          records.back().last_leaf() == target.block->last_leaf();
  Result<void> done;
  if (target.block && !keeps_stub)
    done = erase_row(database_,
                     {.keyspace = keyspace_, .leaf = target.block->last_leaf(), .bundle = target.number});
  std::size_t begin = 0;
  for (const std::size_t end : plan.cuts) {
    if (done) done = rows_.put(records.subspan(begin, end - begin), cut);
    begin = end;
  }
  if (done) done = rows_.put(records.subspan(begin), cut, keeps_stub ? target.number : 0);
  return done ? add_without_blocks(plan.loose) : done;
}

Result<void> BlockWriter::add_compressed(Edits leaves) {
  return rewrite({}, leaves, BlockRows::Cut::cold).map([](std::size_t) {});
}

Result<void> BlockWriter::add_without_blocks(Edits leaves) {
  while (!leaves.empty()) {
    leaves_.clear();
    for (const auto& [leaf, value] : take_object(leaves)) leaves_.push_back({leaf, value});
    if (auto done = bundles_.add(leaves_); !done) return done;
  }
  return {};
}

}  // namespace syncline
