#include "net/peers/address_book.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace syncline {
namespace {

using std::chrono::milliseconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

AddressBook::Options book_options() {
  return {.backoff_min = milliseconds(100),
          .backoff_max = milliseconds(3'000),
          .entries_max = 3,
          .failures_max = 5,
          .seed = 1};
}

TEST(AddressBook, RestsDoubleWithJitterUpToALimit_R_BLAST_3) {
  AddressBook book(book_options());
  for (const auto& [failures, most] :
       {std::pair<std::size_t, int>{1, 100}, {2, 200}, {3, 400}, {6, 3'000}, {99, 3'000}}) {
    milliseconds least = milliseconds::max();
    milliseconds greatest{0};
    for (int i = 0; i < 1'000; ++i) {
      const auto rest = book.backoff(failures);
      least = std::min(least, rest);
      greatest = std::max(greatest, rest);
    }
    EXPECT_GE(least, milliseconds(most) / 2);
    EXPECT_LT(least, milliseconds(most) * 6 / 10);
    EXPECT_GT(greatest, milliseconds(most) * 9 / 10);
    EXPECT_LE(greatest, milliseconds(most));
  }
}

TEST(AddressBook, EqualSeedsJitterAlike) {
  AddressBook a(book_options());
  AddressBook b(book_options());
  for (std::size_t i = 1; i < 20; ++i) EXPECT_EQ(a.backoff(i), b.backoff(i));
}

TEST(AddressBook, ForgetsAnAddressWhereNobodyWasMetAfterFailuresMax) {
  AddressBook book(book_options());
  const milliseconds now{1'000};
  book.add("127.0.0.1:1", true, now);
  book.add("127.0.0.1:2", false, now);
  for (int i = 0; i < 4; ++i) {
    book.handle_failure("127.0.0.1:1", "no", false, now);
    book.handle_failure("127.0.0.1:2", "no", false, now);
  }
  ASSERT_NE(book.find("127.0.0.1:2"), nullptr);
  EXPECT_EQ(book.find("127.0.0.1:2")->last_error, "no");
  book.handle_failure("127.0.0.1:1", "no", false, now);
  book.handle_failure("127.0.0.1:2", "no", false, now);
  EXPECT_NE(book.find("127.0.0.1:1"), nullptr);
  EXPECT_EQ(book.find("127.0.0.1:2"), nullptr);
}

TEST(AddressBook, WaitsLongestAtOnceAfterAHopelessFailure) {
  AddressBook book(book_options());
  book.add("127.0.0.1:1", true, milliseconds(0));
  book.handle_failure("127.0.0.1:1", "wrong_cluster", true, milliseconds(10));
  EXPECT_EQ(book.find("127.0.0.1:1")->due, milliseconds(3'010));
}

TEST(AddressBook, AGoodConnectionResetsTheWait) {
  AddressBook book(book_options());
  auto* entry = book.add("127.0.0.1:1", true, milliseconds(0));
  for (int i = 0; i < 9; ++i) book.handle_failure("127.0.0.1:1", "no", false, milliseconds(0));
  EXPECT_GE(entry->due, milliseconds(1'500));
  book.handle_lost(*entry, "closed", milliseconds(0));
  EXPECT_LE(entry->due, milliseconds(100));
  EXPECT_EQ(entry->failures, 0U);
}

TEST(AddressBook, AFullBookDropsTheAddressWithMostFailures) {
  AddressBook book(book_options());
  const milliseconds now{0};
  book.add("127.0.0.1:1", false, now);
  book.add("127.0.0.1:2", false, now);
  book.add("127.0.0.1:3", false, now);
  EXPECT_EQ(book.add("127.0.0.1:4", false, now), nullptr);  // No address has failed yet.
  book.handle_failure("127.0.0.1:1", "no", false, now);
  book.handle_failure("127.0.0.1:2", "no", false, now);
  book.handle_failure("127.0.0.1:2", "no", false, now);
  EXPECT_NE(book.add("127.0.0.1:4", false, now), nullptr);
  EXPECT_EQ(book.find("127.0.0.1:2"), nullptr);
  // The application joined it, so the limit doesn't apply.
  EXPECT_NE(book.add("127.0.0.1:5", true, now), nullptr);
  EXPECT_EQ(book.entries().size(), 4U);
}

TEST(AddressBook, RefusesAddressesThatCannotBeDialled) {
  AddressBook book(book_options());
  EXPECT_EQ(book.add("127.0.0.1:0", true, milliseconds(0)), nullptr);
  EXPECT_EQ(book.add("nonsense", true, milliseconds(0)), nullptr);
  EXPECT_TRUE(book.entries().empty());
}

// ---- nodes of the cluster ----

// Returns the id of a run on a store. `store` and `run` are numbers that the test chooses.
NodeId run_of(std::uint8_t store, std::uint8_t run = 1) {
  NodeId id{};
  id[0] = store;
  id[15] = run;
  return id;
}

std::vector<std::string> kept(const AddressBook& book) {
  std::vector<std::string> addresses;
  for (const NodeAddress& one : book.kept()) addresses.push_back(one.address);
  return addresses;
}

void fail(AddressBook& book, const std::string& address, int times) {
  for (int i = 0; i < times; ++i) book.handle_failure(address, "no", false, milliseconds(0));
}

TEST(AddressBook, KeepsTheAddressOfANodeThatWasMetHoweverLongItIsAway) {
  AddressBook book(book_options());
  book.meet("10.0.0.1:7946", run_of(1), true, milliseconds(0));
  book.meet("10.0.0.2:7946", run_of(2), false, milliseconds(0));
  book.add("10.0.0.3:7946", false, milliseconds(0));
  for (const char* address : {"10.0.0.1:7946", "10.0.0.2:7946", "10.0.0.3:7946"}) fail(book, address, 10'000);
  ASSERT_THAT(kept(book), ElementsAre("10.0.0.1:7946", "10.0.0.2:7946"));
  EXPECT_LE(book.find("10.0.0.1:7946")->due, milliseconds(3'000));
  EXPECT_EQ(book.find("10.0.0.3:7946"), nullptr);
  EXPECT_EQ(book.metrics().forgotten, 1U);
}

TEST(AddressBook, ForgetRemovesANode) {
  AddressBook book(book_options());
  book.meet("10.0.0.1:7946", run_of(1), true, milliseconds(0));
  EXPECT_TRUE(book.forget("10.0.0.1:7946"));
  EXPECT_FALSE(book.forget("10.0.0.1:7946"));
  EXPECT_THAT(book.kept(), IsEmpty());
}

TEST(AddressBook, RestoresKeptAddressesInTheNextRun) {
  AddressBook before(book_options());
  before.meet("10.0.0.2:7946", run_of(2), true, milliseconds(0));
  before.meet("10.0.0.1:7946", run_of(1), false, milliseconds(0));
  AddressBook after(book_options());
  after.restore(before.kept(), milliseconds(0));
  EXPECT_EQ(after.kept(), before.kept());
  fail(after, "10.0.0.1:7946", 100);
  EXPECT_THAT(kept(after), SizeIs(2));
  after.restore({{.address = "nonsense", .store = std::string(16, '0'), .reached = true},
                 {.address = "10.0.0.3:7946", .store = "nonsense", .reached = true}},
                milliseconds(0));
  EXPECT_EQ(after.kept(), before.kept());
}

// Port 0 lets the system choose another port at each start.
TEST(AddressBook, APortThatChangesAtEachStartIsKeptOnce) {
  auto options = book_options();
  options.entries_max = 100;
  AddressBook book(options);
  for (std::uint8_t run = 1; run <= 50; ++run) {
    const std::string address = "10.0.0.1:" + std::to_string(50'000 + run);
    book.meet(address, run_of(1, run), true, milliseconds(0));
    EXPECT_THAT(kept(book), ElementsAre(address));
    fail(book, address, 1);
  }
}

TEST(AddressBook, KeepsTheLastAddressesOfALaptopThatMoves) {
  auto options = book_options();
  options.entries_max = 100;
  AddressBook book(options);
  for (std::uint8_t run = 1; run <= 20; ++run) {
    const std::string address = "10.0.0." + std::to_string(run) + ":7946";
    book.meet(address, run_of(1, run), true, milliseconds(0));
    fail(book, address, 1);
  }
  EXPECT_THAT(kept(book),
              ElementsAre("10.0.0.17:7946", "10.0.0.18:7946", "10.0.0.19:7946", "10.0.0.20:7946"));
}

TEST(AddressBook, ANodeThatLeavesTakesItsFormerAddressesAlong) {
  AddressBook book(book_options());
  book.meet("10.0.0.1:7001", run_of(1, 1), true, milliseconds(0));
  fail(book, "10.0.0.1:7001", 1);
  book.meet("10.0.0.1:7002", run_of(1, 2), true, milliseconds(0));
  book.handle_left(run_of(1, 2));
  EXPECT_THAT(book.entries(), IsEmpty());
}

TEST(AddressBook, ANodeThatLeavesIsForgottenEvenDuringADial) {
  AddressBook book(book_options());
  book.meet("10.0.0.1:7001", run_of(1), true, milliseconds(0))->dialling = true;
  book.handle_left(run_of(1));
  EXPECT_THAT(book.entries(), IsEmpty());
}

TEST(AddressBook, LateWordOfAnEarlierRunThatLeftKeepsTheLaterAddress) {
  AddressBook book(book_options());
  book.meet("10.0.0.1:7001", run_of(1, 1), true, milliseconds(0));
  book.meet("10.0.0.2:7001", run_of(1, 2), true, milliseconds(0));
  fail(book, "10.0.0.2:7001", 1);
  book.handle_left(run_of(1, 1));
  EXPECT_THAT(kept(book), ElementsAre("10.0.0.2:7001"));
}

// Machines that were created from one image have the same store id.
TEST(AddressBook, KeepsAllConnectedCopiesOfOneStore) {
  auto options = book_options();
  options.entries_max = 100;
  AddressBook book(options);
  for (std::uint8_t copy = 1; copy <= 20; ++copy)
    book.meet("10.0.0.1:" + std::to_string(7'000 + copy), run_of(1, copy), true, milliseconds(0));
  EXPECT_THAT(book.kept(), SizeIs(20));
}

TEST(AddressBook, DoesNotKeepAnAddressWhereAnotherClusterAnswered) {
  AddressBook book(book_options());
  book.meet("10.0.0.1:7946", run_of(1), true, milliseconds(0));
  book.handle_stranger("10.0.0.1:7946");
  EXPECT_THAT(book.kept(), IsEmpty());
  fail(book, "10.0.0.1:7946", 5);
  EXPECT_EQ(book.find("10.0.0.1:7946"), nullptr);
}

// Returns a book for eight addresses, with nodes that answered once and are away now.
AddressBook book_with_absent_nodes(std::uint8_t count) {
  auto options = book_options();
  options.entries_max = 8;
  AddressBook book(options);
  for (std::uint8_t i = 1; i <= count; ++i) {
    const std::string address = "10.0.0." + std::to_string(i) + ":7946";
    book.meet(address, run_of(i), true, milliseconds(0));
    fail(book, address, 1);
  }
  return book;
}

TEST(AddressBook, InventedAddressesDoNotPushOutNodesThatAnswered_R_SEC_4) {
  AddressBook book = book_with_absent_nodes(4);
  const auto honest = kept(book);
  // A stranger greets again and again, each time as a new node, and also invents addresses of others.
  for (int i = 1; i <= 1'000; ++i) {
    const std::string address = "192.0.2.1:" + std::to_string(i);
    book.meet(address, run_of(static_cast<std::uint8_t>(100 + i % 100)), false, milliseconds(0));
    fail(book, address, 1);
    book.add("192.0.2.2:" + std::to_string(i), false, milliseconds(0));
    // It also claims an address at which another node answered.
    book.meet(honest[0], run_of(99), false, milliseconds(0));
  }
  for (const std::string& address : honest) {
    const auto* entry = book.find(address);
    ASSERT_NE(entry, nullptr) << address;
    EXPECT_EQ(entry->reason, AddressBook::Reason::reached);
  }
  EXPECT_LE(book.entries().size(), 8U);
  EXPECT_GT(book.metrics().displaced, 0U);
}

TEST(AddressBook, AClaimDoesNotReplaceALostNodeThatAnswered_R_SEC_4) {
  AddressBook::Options options = book_options();
  options.entries_max = 1;
  AddressBook book(options);
  book.meet("10.0.0.1:1", run_of(1), true, milliseconds(0));
  book.handle_failure("10.0.0.1:1", "refused", false, milliseconds(0));
  EXPECT_EQ(book.meet("10.0.0.2:1", run_of(2), false, milliseconds(0)), nullptr);
  EXPECT_NE(book.find("10.0.0.1:1"), nullptr);
}

TEST(AddressBook, TheEarliestDueIsDialledFirst) {
  AddressBook book(book_options());
  book.add("10.0.0.9:1", false, milliseconds(0));
  book.add("10.0.0.1:1", false, milliseconds(100));
  EXPECT_EQ(book.in_turn().front()->first, "10.0.0.9:1");
}

TEST(AddressBook, JoinedAddressesLeaveRoomForOthers) {
  AddressBook book(book_options());
  for (int port = 1; port <= 3; ++port) book.add("10.0.0.1:" + std::to_string(port), true, milliseconds(0));
  EXPECT_NE(book.meet("10.0.0.2:7946", run_of(1), true, milliseconds(0)), nullptr);
  EXPECT_NE(book.add("10.0.0.3:7946", false, milliseconds(0)), nullptr);
}

TEST(AddressBook, NodesThatAreAwayLeaveRoomForNewOnes) {
  AddressBook book = book_with_absent_nodes(8);
  EXPECT_THAT(kept(book), ElementsAre("10.0.0.3:7946", "10.0.0.4:7946", "10.0.0.5:7946", "10.0.0.6:7946",
                                      "10.0.0.7:7946", "10.0.0.8:7946"));
  EXPECT_EQ(book.metrics().displaced, 2U);
  EXPECT_NE(book.add("10.0.0.9:7946", false, milliseconds(0)), nullptr);
}

TEST(AddressBook, NeverDropsAConnectedNode) {
  AddressBook book(book_options());
  for (std::uint8_t i = 1; i <= 3; ++i)
    book.meet("10.0.0." + std::to_string(i) + ":7946", run_of(i), false, milliseconds(0));
  EXPECT_EQ(book.meet("10.0.0.4:7946", run_of(4), true, milliseconds(0)), nullptr);
  EXPECT_THAT(book.kept(), SizeIs(3));
}

}  // namespace
}  // namespace syncline
