// Fuzzes the file of rules, and the judge of rows.
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <string_view>

#include "store/expiry/expiry_rules.h"
#include "store/store.h"
#include "sync/rules/write_check.h"
#include "sync/seed.h"
#include "sync/tuning.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

constexpr std::string_view fuzzed_section =
    R"("roles":{"guest":"write"},"keys":{"s/{user}":{"remove":["guest"]},
  "d":{"write":["*"],"schema":{"type":"object","required":["t"],"additionalProperties":false,"properties":{
    "t":{"type":"string","minLength":1,"maxLength":5},"s":{"enum":["a",1.5,null]},"b":{"type":"string"},
    "c":{"type":"integer"},"l":{"type":"array","items":{"type":["object","array","integer"],"minimum":-2,
      "items":{"maximum":9.5},"properties":{"x":{"const":true}}}}}}}})";

// A device must reach its hub's verdict from the terms that it gets.
void compare_terms(std::string_view json, std::string_view key) {
  const WriteTerms of_hub(RulesFile::parse(json).value(), "1");
  const auto of_device = WriteTerms::from_json(of_hub.to_json(AccessRules({{"*", Access::write}}, {})));
  ASSERT_TRUE(of_device);
  const std::string leaf = leaf_key(key, Type::document, "");
  const RowView row{leaf, {}, true, 0, R"({"l":[1,[2.5e1]],"t":"é"})"};
  const auto verdict = [&](const WriteTerms& terms) {
    const auto judge = rules::WriteCheck::of(terms, "edge");
    return judge ? judge->check({&row, 1}).value_or(rules::Breach()).sentence : "free";
  };
  EXPECT_EQ(verdict(of_hub), verdict(*of_device));
}

// The first line of an input is a key, and the rest is a file of rules.
bool read_expiry_rules(std::string_view input) {
  const std::string_view name = input.substr(0, input.find('\n'));
  const auto rules = ExpiryRules::parse(input.substr(name.size()));
  static_cast<void>(WriteTerms::from_json(
      std::string(R"({"roles":{},"user":"","rules":)").append(input.substr(name.size())).append("}")));
  if (!rules) return false;
  compare_terms(input.substr(name.size()), name);
  for (const ExpiryRule& rule : rules->all()) {
    EXPECT_EQ(rule.at.empty(), rule.keys.has_time());
    EXPECT_FALSE(rule.covers("agreed/edge"));
    if (!rule.keys.match(name) || !rule.covers("edge")) continue;
    EXPECT_TRUE(name.starts_with(rule.keys.prefix()));
    EXPECT_GE(rules->find("edge", name)->keys.precision(), rule.keys.precision());
  }
  return true;
}

std::string some_expiry_rules(sim::Rng& rng) {
  constexpr std::array<std::string_view, 4> names = {"d", "s/1", "r/1800000000/ada", "r/ada/1800000000"};
  constexpr std::array<std::string_view, 3> keyspaces = {"edge", "*", "{tenant}"};
  constexpr std::array<std::string_view, 4> rules = {R"("s/*":{"at":"/until"})", R"("*":{"at":"/a~1/b"})",
                                                     R"("r/{time}/*":{"after":"2m"})",
                                                     R"("r/{user}/{time}":{"after":"7d"})"};
  std::string input(rng.pick(names));
  input.append("\n{\"").append(rng.pick(keyspaces)).append(R"(":{"expire":{)").append(rng.pick(rules));
  return input.append(",").append(rng.pick(rules)).append("},").append(fuzzed_section).append("}}");
}

// An input has the rows of one change: for each, a leaf and a payload, both after their size.
std::vector<RowView> fuzzed_rows(std::string_view input) {
  std::vector<RowView> rows;
  for (ByteReader in(input); in.left() > 0;) {
    const auto leaf = in.take(in.varint().value_or(0));
    const auto payload = in.take(in.varint().value_or(0));
    if (!leaf || !payload || !is_leaf_key(*leaf)) break;
    rows.push_back({*leaf, {}, !payload->empty(), 0, *payload});
  }
  return rows;
}

// Moves a row of a text or list to the page of its dot, where readers look for it.
void write_fuzzed_row(Transaction& change, const RowView& row) {
  if (!row.has_payload) return;
  const std::string_view object = sequence::object_of_page(row.leaf);
  std::string buffer;
  const std::string_view leaf = object.empty()
                                    ? row.leaf
                                    : sequence::page_key(buffer, object, sequence::LeafKind::content,
                                                         {change.self(), change.next_counter()});
  change.append(change.open(leaf), {0, row.payload}, 1);
}

// Whatever rows a hub accepts, readers must see a document that fits the schema.
bool judge_fuzzed_rows(std::string_view input) {
  static const auto file =
      RulesFile::parse(std::string(R"({"edge":{)").append(fuzzed_section).append("}}")).value();
  const auto judge = rules::WriteCheck::of(WriteTerms(file, "ada"), "edge");
  const std::vector<RowView> rows = fuzzed_rows(input);
  if (const auto breach = judge->check(rows)) {
    EXPECT_EQ(sequence::measure(breach->sentence).utf8, breach->sentence.size());
    EXPECT_LE(breach->sentence.size(), rules::Breach::sentence_bytes_max);
    return false;
  }
  Replica replica =
      Replica::open({.engine = {.tuning = engine_tuning({.entropy = {1}})}, .host_runs = true}).value();
  Keyspace edge = replica.keyspace("edge");
  const auto written = edge.update([&](Update& tx) {
    for (const RowView& row : rows) write_fuzzed_row(tx.leaves(), row);
  });
  const auto json = edge.doc("d").json().value();
  const auto tree = document::JsonTree::parse(json.value_or(""));
  if (!written || !tree) return false;
  EXPECT_FALSE(file->sections().front().keys.front().schema->check(tree->root(), false)) << *json;
  return true;
}

std::string some_fitting_rows(sim::Rng& rng) {
  constexpr std::array<std::string_view, 3> documents = {R"({"t":"é\n","s":1.5,"b":"x"})",
                                                         R"({"l":[-2,{"x":true},[1,9.5],["a",[]]],"c":1e2})",
                                                         R"({"s":null,"l":[]})"};
  const std::string_view json = rng.pick(documents);
  const Seed seed = Seed::make("edge", {}, [&](Transaction& change) {
                      Update tx(change);
                      tx.doc("d").put(json);
                      if (json == documents.back()) tx.doc("d").at("/c").counter().add(2);
                    }).value();
  std::string input;
  for (const RowView& row : seed.rows()) {
    for (const std::string_view part : {row.leaf, row.payload}) {
      put_varint(input, part.size());
      input.append(part);
    }
  }
  return input;
}

const AddTargets rules_added({{.name = "expiry_rules", .run = read_expiry_rules, .seed = some_expiry_rules},
                              {.name = "judged_rows", .run = judge_fuzzed_rows, .seed = some_fitting_rows}});

}  // namespace
}  // namespace syncline::fuzz
