#include "sync/rules/own_change.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "crdt/document/layout.h"
#include "sync/rules/leaf_place.h"

namespace syncline::rules {
namespace {

// Reads a transaction whose rows are made already, so that it must open no further index.
class FinishedSource final : public document::Source {
 public:
  explicit FinishedSource(const Transaction& open) : open_(open) {}

  const sequence::Index& index(std::string_view object) override {
    if (const sequence::Index* const written = open_.written_index(object)) return *written;
    if (!built_ || built_->object != object)
      built_ = sequence::Index::build(object, sequence::scan_of<document::Source>(*this));
    return *built_;
  }

 private:
  void each_live(std::string_view leaf, const See& see) override { open_.for_each_live(leaf, see); }
  void each_leaf(std::string_view prefix, std::string_view from, const Visit& visit) override {
    open_.scan_from(prefix, from, visit);
  }

  const Transaction& open_;
  std::optional<sequence::Index> built_;
};

// A seed is written against an empty keyspace, so its rows are all that it has.
class SeedOutcome final : public Outcome {
 public:
  bool lacks_member(std::string_view) override { return true; }
};

}  // namespace

bool TransactionOutcome::lacks_member(std::string_view leaf) {
  if (!source_) source_ = std::make_unique<FinishedSource>(open_);
  const std::vector<std::string> steps = steps_to(leaf, true);
  const document::Reach reached =
      document::reach(*source_, Place::at(leaf.substr(0, key_path_size(leaf))), steps);
  return reached.rest.empty() && reached.spot.form() == document::Form::absent;
}

Result<bool> may_seed_under(const WriteCheck& write_check, std::span<const RowView> rows) {
  if (!std::ranges::all_of(rows, [&](const RowView& row) { return write_check.may_write_at(row.leaf); }))
    return false;
  SeedOutcome outcome;
  if (auto breach = write_check.check(rows, &outcome))
    return failure(Errc::denied, std::move(breach->sentence));
  return true;
}

void skip_forbidden_keys(const WriteCheck* write_check, std::vector<RowView>& rows) {
  if (write_check == nullptr) return;
  std::vector<RowView> allowed;
  for (auto begin = rows.begin(), end = begin; begin != rows.end(); begin = end) {
    const std::string_view path = begin->leaf.substr(0, key_path_size(begin->leaf));
    while (end != rows.end() && end->leaf.starts_with(path)) ++end;
    if (!write_check->check({begin, end})) allowed.insert(allowed.end(), begin, end);
  }
  rows = std::move(allowed);
}

}  // namespace syncline::rules
