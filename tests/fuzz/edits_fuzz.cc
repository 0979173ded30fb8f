// Fuzzes the reader of edit records, and what a hub checks of them.
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <string_view>

#include "crdt/document/json_scalars.h"
#include "crdt/leaf_key.h"
#include "sync/edits/edit_record.h"
#include "sync/rules/write_check.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

bool hub_takes_edit(const std::string& json) {
  static const auto judge = rules::WriteCheck::of(
      WriteTerms(RulesFile::parse(R"({"shop":{"keys":{"old/*":{"remove":["*"]},"row/*":{"write":["*"],
        "schema":{"properties":{"n":{"type":"number"}}}}}}})")
                     .value(),
                 "ada"),
      "shop", true);
  const std::string leaf = leaf_key("$edit/1", Type::document, "");
  const RowView row{leaf, {}, true, 0, json};
  return !judge->check({&row, 1});
}

bool read_edit_record(std::string_view input) {
  const Result<EditRecord> record = parse_edit_record(input);
  const auto json = document::json_of(std::string(input));
  const bool is_taken = json && hub_takes_edit(*json);
  EXPECT_TRUE(record || !is_taken);
  if (!record) return false;
  EXPECT_EQ(parse_edit_record(edit_record_text(*record)).value_or(EditRecord()), *record);
  for (const EditRow& row : record->rows) {
    EXPECT_TRUE(row.before || row.after);
    const bool only_removes = !row.after || row.before;
    const bool may_pass = row.key.starts_with("row/") || (row.key.starts_with("old/") && only_removes) ||
                          (row.key.starts_with(rejection_prefix) && !row.after);
    EXPECT_TRUE(may_pass || !is_taken) << row.key;
  }
  return true;
}

std::string some_edit_record(sim::Rng& rng) {
  constexpr std::array<std::string_view, 3> records = {
      R"({"by":"user:ada","rows":[{"key":"row/1","old":{"n":1,"s":"é\n"},"new":{"n":2.50,"s":null}}]})",
      R"({"rows":[{"key":"old/1","old":{"a":[{}]},"new":null},{"key":"row/2","old":null,"new":{"n":"x"}}]})",
      R"({"rows":[{"key":"$rejected/1","old":{},"new":null}],"later":true})"};
  return std::string(rng.pick(records));
}

const AddTargets edits_added({{.name = "edit_record", .run = read_edit_record, .seed = some_edit_record}});

}  // namespace
}  // namespace syncline::fuzz
