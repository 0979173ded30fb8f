#include "store/disk/file/row_numbers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace syncline {
namespace {

using ::testing::ElementsAre;

KeyspaceRecord record_of(const char* name, std::size_t log) {
  KeyspaceRecord part;
  part.name = name;
  part.log.resize(log);
  return part;
}

std::vector<std::int64_t> log_of(const RowNumbers& numbers, std::string_view keyspace) {
  std::vector<std::int64_t> log;
  const auto& known = numbers.find(keyspace)->log;
  for (std::size_t i = 0; i < known.size(); ++i) log.push_back(known[i]);
  return log;
}

TEST(RowNumbers, FollowTheRecords) {
  RowNumbers numbers;
  numbers.note(record_of("shop", 3));
  numbers.note(record_of("diary", 1));
  KeyspaceRecord next = record_of("shop", 2);
  next.log_cut = {{0, 1}};
  next.log_taken_back = 1;
  numbers.note(next);
  EXPECT_THAT(log_of(numbers, "shop"), ElementsAre(2, 5, 6)) << "the oldest and the newest were removed";
  EXPECT_THAT(log_of(numbers, "diary"), ElementsAre(4));
}

TEST(RowNumbers, ARecreatedKeyspaceHasANewId) {
  RowNumbers numbers;
  numbers.note(record_of("shop", 0));
  KeyspaceRecord dropped = record_of("shop", 0);
  dropped.dropped = true;
  numbers.note(dropped);
  EXPECT_EQ(numbers.find("shop"), nullptr);
  numbers.note(record_of("shop", 0));
  EXPECT_EQ(numbers.find("shop")->id, 2);
}

// The log is loaded after new entries were written. If that fails, it is loaded again.
TEST(RowNumbers, OlderLogEntriesComeBeforeNewerOnes) {
  RowNumbers numbers;
  numbers.loaded_log = numbers.next_log = 10;
  numbers.note(record_of("shop", 1));
  for (int i = 0; i < 2; ++i) numbers.note_loaded("shop", {7, 9});
  EXPECT_THAT(log_of(numbers, "shop"), ElementsAre(7, 9, 10));
}

}  // namespace
}  // namespace syncline
