// The addresses of the cluster's nodes, which a replica stores for its transport.
#include "store/disk/known_cluster.h"
#include "store/health/health_admin.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

const NodeAddress till{.address = "10.0.0.1:7946", .store = "0123456789abcdef", .reached = true};
const NodeAddress office{.address = "[fe80::1%eth0]:7946", .store = "fedcba9876543210"};

Replica open(const std::string& path) {
  auto replica = Replica::open({.path = path});
  EXPECT_TRUE(replica) << to_string(replica.error());
  return std::move(*replica);
}

TEST(Addresses, SurviveReopeningAndAreInABackup) {
  const Folder folder;
  {
    Replica replica = open(folder / "shop.db");
    ASSERT_TRUE(HealthAdmin(replica).keep_addresses({till, office}));
    ASSERT_TRUE(replica.backup(folder / "backup.db"));
    ASSERT_TRUE(HealthAdmin(replica).keep_addresses({}, {till.address}));
  }
  EXPECT_THAT(HealthAdmin(open(folder / "shop.db")).addresses(), ElementsAre(office));
  EXPECT_THAT(HealthAdmin(open(folder / "backup.db")).addresses(), ElementsAre(till, office));
}

TEST(Addresses, ANewEntryReplacesTheOldOne) {
  auto replica = *Replica::open();
  ASSERT_TRUE(HealthAdmin(replica).keep_addresses({till, office}));
  NodeAddress moved = till;
  moved.store = office.store;
  ASSERT_TRUE(HealthAdmin(replica).keep_addresses({moved}));
  EXPECT_THAT(HealthAdmin(replica).addresses(), ElementsAre(office, moved));
}

TEST(Addresses, TheOldestGoWhenThereAreTooMany) {
  auto replica = *Replica::open();
  std::vector<NodeAddress> many;
  for (std::size_t i = 0; i <= HealthAdmin::addresses_max; ++i)
    many.push_back({.address = "10.0.0.1:" + std::to_string(i), .store = till.store});
  ASSERT_TRUE(HealthAdmin(replica).keep_addresses(many));
  const auto kept = HealthAdmin(replica).addresses();
  ASSERT_THAT(kept, SizeIs(HealthAdmin::addresses_max));
  EXPECT_EQ(kept.front(), many[1]);
}

TEST(Addresses, MalformedOnesAreRefused) {
  auto replica = *Replica::open();
  for (const std::string& bad :
       {std::string(), std::string("a b"), std::string("a\nb"), std::string(301, 'a')}) {
    EXPECT_EQ(HealthAdmin(replica).keep_addresses({{.address = bad, .store = till.store}}).error().code,
              Errc::invalid_argument);
    EXPECT_EQ(HealthAdmin(replica).keep_addresses({{.address = till.address, .store = bad}}).error().code,
              Errc::invalid_argument);
  }
  EXPECT_THAT(HealthAdmin(replica).addresses(), IsEmpty());
}

TEST(Addresses, MalformedLinesAreSkipped) {
  const std::string text = to_text(std::vector{till, office});
  EXPECT_EQ(text, "10.0.0.1:7946 0123456789abcdef reached\n[fe80::1%eth0]:7946 fedcba9876543210 told\n");
  EXPECT_THAT(addresses_from(text), ElementsAre(till, office));
  EXPECT_THAT(addresses_from("\n \nnonsense\na b\na b c\na b told more\n" + text), ElementsAre(till, office));
}

TEST(Addresses, AFailedCommitLeavesTheListAsItWas) {
  auto store = std::make_shared<MapStore>();
  auto replica = Replica::open({.store = store});
  ASSERT_TRUE(replica);
  ASSERT_TRUE(HealthAdmin(*replica).keep_addresses({till}));
  store->fail_next(1);
  EXPECT_FALSE(HealthAdmin(*replica).keep_addresses({office}));
  EXPECT_THAT(HealthAdmin(*replica).addresses(), ElementsAre(till));
}

}  // namespace
}  // namespace syncline
