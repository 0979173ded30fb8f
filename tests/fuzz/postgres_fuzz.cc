// Fuzzes what the bridge to PostgreSQL reads itself: the stream, snapshots, and the keys that devices choose.
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "bridges/postgres/database/pgoutput.h"
#include "bridges/postgres/database/row_keys.h"
#include "bridges/postgres/rows/snapshot.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

using namespace std::string_literals;
using postgres::KeyType;
using postgres::StreamMessage;

// No message makes the reader take more memory than a small multiple of its size.
bool read_postgres_stream(std::string_view input) {
  const auto message = postgres::parse_stream_message(input);
  if (!message) return false;
  const auto expect_inside = [input](std::string_view text) {
    EXPECT_TRUE(text.data() >= input.data() && text.data() + text.size() <= input.data() + input.size());
  };
  std::size_t parts = 0;
  if (const auto* const relation = std::get_if<StreamMessage::Relation>(&message->body)) {
    parts = relation->columns.size();
    for (const std::string_view name : relation->columns) expect_inside(name);
  } else if (const auto* const change = std::get_if<StreamMessage::Change>(&message->body)) {
    EXPECT_TRUE(change->tuples.size() == 1 || change->tuples.size() == 2);
    for (const StreamMessage::Tuple& tuple : change->tuples) {
      parts += tuple.size();
      for (const auto& value : tuple) expect_inside(value.value_or(input));
    }
  } else if (const auto* const truncate = std::get_if<StreamMessage::Truncate>(&message->body)) {
    parts = truncate->tables.size();
  } else if (const auto* const marker = std::get_if<StreamMessage::Marker>(&message->body)) {
    expect_inside(marker->content);
  }
  EXPECT_LT(parts, input.size());
  return true;
}

std::string postgres_stream_seed(sim::Rng& rng) {
  const std::array<std::string, 5> bodies = {
      "B"s + std::string(20, '\1'), "R\0\0\0\7public\0invoice\0d\0\1\1id\0\0\0\0\x17\0\0\0\0"s,
      "U\0\0\0\7K\0\2t\0\0\0\1"
      "8nN\0\2t\0\0\0\1"
      "9u"s,
      "T\0\0\0\1\0\0\0\0\7"s, "M\1\0\0\0\0\0\0\0\0syncline\0\0\0\0\1x"s};
  if (rng.one_in(6)) return "k" + std::string(17, '\1');
  return "w" + std::string(24, '\0') + bodies[rng.below(bodies.size())];
}

// The first two bytes choose the types of two parts. A row has only one key, and no value has a zero byte.
bool read_postgres_key(std::string_view input) {
  static_cast<void>(postgres::Snapshot::parse(input).value_or(postgres::Snapshot()).sees(7));
  if (input.size() < 2) return false;
  std::vector<KeyType> types;
  for (const char byte : input.substr(0, 2))
    types.push_back(static_cast<KeyType>(static_cast<unsigned char>(byte) % 11));
  const auto values = postgres::parse_key_parts(input.substr(2), types);
  if (!values) return false;
  std::string key;
  for (std::size_t i = 0; i < types.size(); ++i) {
    EXPECT_EQ(values->at(i).find('\0'), std::string::npos);
    postgres::append_key_part(key, types[i], values->at(i));
  }
  EXPECT_EQ(key.substr(1), input.substr(2));
  return true;
}

std::string postgres_key_seed(sim::Rng& rng) {
  const std::array<const char*, 5> keys = {"\1\4-98/a%20b",
                                           "\3\6a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11/2028-02-29",
                                           "\2\11"
                                           "9007199254740993/2026-01-31T23:59:59.25+00:00",
                                           "\5\7ab/10:00:00", "\12\12-1.50/0"};
  return keys[rng.below(keys.size())];
}

const AddTargets postgres_targets({{"postgres_stream", read_postgres_stream, postgres_stream_seed},
                                   {"postgres_key", read_postgres_key, postgres_key_seed}});

}  // namespace
}  // namespace syncline::fuzz
