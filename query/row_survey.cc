#include "query/row_survey.h"

#include <algorithm>

#include "crdt/document/pointer.h"
#include "crdt/reading.h"
#include "query/schema.h"

namespace syncline::querying {
namespace {

Mismatch mismatch_of(const DeclaredTable& table) {
  const std::string text = "the table " + shown_text(table.name) + " has no rows: ";
  if (const std::size_t wildcard = table.prefix.find_first_of("*%"); wildcard != std::string::npos)
    return {text + "a prefix has no wildcards, so try \"prefix\": " +
                shown_text(table.prefix.substr(0, wildcard)),
            true};
  const std::string wanted = table.type       ? std::string("the type ").append(type_name(*table.type))
                             : table.all_keys ? "a value"
                                              : "a document or a map";
  return {
      text + "in its \"keyspaces\", no key with the prefix " + shown_text(table.prefix) + " has " + wanted,
      false};
}

Mismatch mismatch_of(const DeclaredTable& table, const DeclaredColumn& column) {
  const std::string text =
      "the column " + shown_text(column.name) + " of " + shown_text(table.name) + " is NULL in every row: ";
  // Reads the path as if it were written like `$.lines[0].price` or `address/city`.
  std::vector<std::string> meant;
  for (const std::string& step : column.path) {
    for (std::size_t at = step.starts_with("$.") ? 2 : 0, end = 0; at < step.size(); at = end + 1) {
      end = std::min(step.find_first_of("./[]", at), step.size());
      if (end > at) meant.push_back(step.substr(at, end - at));
    }
  }
  if (meant != column.path)
    return {text + "for a nested place, give it \"path\": " + shown_text(document::pointer_of(meant)), true};
  return {text + "no key has a value at " + shown_text(document::pointer_of(column.path)), false};
}

}  // namespace

RowSurvey::RowSurvey(const Declaration& declaration) : declaration_(declaration) {
  for (const DeclaredTable& table : declaration.tables()) {
    starts_.push_back(matched_.size());
    matched_.append(1 + table.columns.size(), '0');
  }
}

void RowSurvey::note(const RowUpdate& row) {
  if (row.kind == RowUpdate::Kind::erase) return;
  const auto match = [this](std::size_t at) {
    has_changed_ = std::exchange(matched_[at], '1') != '1' || has_changed_;
  };
  std::size_t at = starts_[row.table];
  match(at);
  std::uint64_t bytes = row.key.size();
  for (const Value& value : row.values) {
    ++at;
    if (!value.is_null()) match(at);
    if (value.text() != nullptr) bytes += value.text()->size();
    if (value.blob() != nullptr) bytes += value.blob()->bytes.size();
  }
  has_changed_ = has_changed_ || bytes > largest_row_bytes_;
  largest_row_bytes_ = std::max(largest_row_bytes_, bytes);
}

std::vector<Mismatch> RowSurvey::mismatches() const {
  std::vector<Mismatch> found;
  for (std::size_t number = 0; number < starts_.size(); ++number) {
    const DeclaredTable& table = declaration_.tables()[number];
    if (matched_[starts_[number]] != '1') {
      const bool takes_any_key = table.all_keys && table.prefix.empty() && !table.type;
      if (!takes_any_key) found.push_back(mismatch_of(table));
      continue;
    }
    for (std::size_t i = 0; i < table.columns.size(); ++i)
      if (matched_[starts_[number] + 1 + i] != '1') found.push_back(mismatch_of(table, table.columns[i]));
  }
  return found;
}

bool RowSurvey::restore(std::string_view matched, std::uint64_t largest_row_bytes) {
  if (matched.size() != matched_.size()) return false;
  matched_ = matched;
  largest_row_bytes_ = largest_row_bytes;
  has_changed_ = false;
  return true;
}

}  // namespace syncline::querying
