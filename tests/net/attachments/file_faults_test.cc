// Moves files under random cuts, crashes, lying senders, full disks and lost hubs.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "tests/net/attachments/file_world.h"
#include "tests/support/scale.h"

namespace syncline::test {
namespace {

class FileStorm {
 public:
  explicit FileStorm(std::uint64_t seed) : world_(seed), hubs_(static_cast<std::size_t>(1 + seed % 3)) {
    world_.bytes_per_second = 100'000;
    for (std::size_t i = 0; i < hubs_; ++i) world_.hub();
    world_.device("ada");
    world_.device("bob", {.cache_bytes_max = 30'000});
  }

  void step() {
    FileWorld::Site& site = world_.sites[below(world_.sites.size())];
    const std::string bytes = some_bytes();
    const FileId file = file_of("k", bytes);
    const std::size_t action = below(14);
    if (action < 3) {
      if (site.disk.is_unreachable) return;
      world_.refer_to(world_.attach(site, bytes));
      contents_[file] = bytes;
    } else if (action < 7) {
      connect(site);
    } else if (action == 7) {
      world_.cut(site);
    } else if (action == 8) {
      crash(site);
    } else if (action == 9) {
      site.disk.is_full = world_.rng.one_in(3);
      site.disk.is_unreachable = world_.rng.one_in(3);
      site.disk.lies = world_.rng.one_in(3);
    } else if (action == 10) {
      static_cast<void>(site->evict(file, world_.now()));
    } else if (action == 11) {
      world_.search(site);
      EXPECT_EQ(site->collect("k", FileExchange::Garbage::older_than_an_hour, world_.now()), 0U);
    } else {
      EXPECT_TRUE(site->fetch(file, {}, world_.now()));
    }
    world_.run(FileWorld::Millis(static_cast<std::int64_t>(below(world_.rng.one_in(8) ? 5'000 : 150))));
  }

  // Leaves the links that exist, so that a new link can't hide a transfer that is stuck.
  void heal_and_check() {
    for (FileWorld::Site& site : world_.sites) {
      site.disk.is_full = site.disk.is_unreachable = site.disk.lies = false;
      connect(site);
    }
    world_.run(std::chrono::minutes(5));
    for (const auto& [file, bytes] : contents_) {
      const auto has_it = [&id = file](const FileWorld::Site& each) { return each.disk.files.contains(id); };
      if (lost_.contains(file) && std::none_of(world_.sites.begin(), world_.sites.end(), has_it)) continue;
      for (FileWorld::Site& site : world_.sites) {
        SCOPED_TRACE(testing::Message() << "site " << site.self.store << ", size " << file.size);
        if (!site.self.is_hub) {
          EXPECT_TRUE(site->unsent("k").empty());
          EXPECT_TRUE(site->fetch(file, {}, world_.now()));
          world_.run(std::chrono::seconds(2));
        }
        ASSERT_EQ(words_of(site->status(file)), "here");
        ASSERT_TRUE(has_it(site) && site.disk.files[file] == bytes);
        EXPECT_TRUE(site.self.is_hub || site->evict(file, world_.now()));
      }
    }
  }

 private:
  std::size_t below(std::size_t bound) { return static_cast<std::size_t>(world_.rng.below(bound)); }
  std::string some_bytes() {
    const std::size_t number = below(6);
    return file_bytes(number * number * 1'500, number);
  }

  void connect(FileWorld::Site& site) {
    for (std::size_t i = 0; i < hubs_; ++i) {
      FileWorld::Site& hub = world_.sites[i];
      if (&hub != &site && !world_.are_linked(site, hub))
        world_.link(site, hub, site.self.is_hub || i == site.self.store % hubs_);
    }
  }

  void crash(FileWorld::Site& site) {
    for (auto& [name, bytes] : site.disk.partials) {
      bytes.resize(below(bytes.size() + 1));
      if (!bytes.empty() && world_.rng.one_in(3)) bytes.back() ^= 1;
    }
    if (world_.rng.one_in(4)) site.disk.records.clear();
    if (site.self.is_hub && world_.rng.one_in(3)) {
      for (const auto& [file, bytes] : site.disk.files) lost_.insert(file);
      site.disk.files.clear();
    }
    world_.restart(site);
  }

  FileWorld world_;
  std::size_t hubs_;
  std::map<FileId, std::string> contents_;
  std::set<FileId> lost_;  // A hub has lost them, so they may be gone for good.
};

enum class HubLoss : std::uint8_t { none, bytes, bytes_and_records, bytes_of_full_disk };

void log_out_after(HubLoss loss, FileRight right, std::uint64_t seed) {
  FileWorld world(seed);
  FileWorld::Site &hub = world.hub(), &ada = world.device("ada");
  world.link(ada, hub);
  const std::uint64_t files = seed % 4 == 0 ? 70 : 2;  // A link has at most 64 open offers.
  for (std::uint64_t i = 0; i < files; ++i) world.refer_to(world.attach(ada, file_bytes(100, i)));
  world.run(std::chrono::minutes(seed % 3 == 0 ? 90 : 1));  // A hub hashes a file once an hour.
  ada.right = right;
  if (loss != HubLoss::none) hub.disk.files.clear();
  hub.disk.is_full = loss == HubLoss::bytes_of_full_disk;
  if (loss == HubLoss::bytes_and_records) {
    hub.disk.records.clear();
    world.restart(hub);
    world.link(ada, hub);
  }

  ada->doubt_receipts("k", world.now());
  for (int step = 0; step < 400 && ada->awaits_answers(); ++step) {
    world.run(FileWorld::Millis(10));
    ASSERT_TRUE(loss != HubLoss::none || ada->unsent("k").empty()) << "a false alarm";
  }
  ASSERT_FALSE(ada->awaits_answers());
  for (const FileId& file : world.references)
    ASSERT_TRUE(hub.disk.files.contains(file) || ada->record(file).value_or(FileRecord()).copies == 0)
        << "the last copy would go";
}

TEST(FileFaults, BeforeALogoutEachFileIsOnTheHubsDiskOrUnsent) {
  using enum HubLoss;
  for (const HubLoss loss : {none, bytes, bytes_and_records, bytes_of_full_disk})
    for (const FileRight right : {FileRight::read, FileRight::write})
      for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        SCOPED_TRACE(testing::Message() << "loss " << static_cast<int>(loss) << ", right "
                                        << static_cast<int>(right) << ", seed " << seed);
        log_out_after(loss, right, seed);
      }
}

// Eve may only read, and has the last copy. `learns_late` says that the restored hub gets the reference only
// after she has connected, as by an adoption.
void restore_under_reader(bool keeps_records, bool learns_late, std::uint64_t seed) {
  FileWorld world(seed);
  FileWorld::Site &hub = world.hub(), &eve = world.device("eve");
  eve.right = FileRight::read;
  const FileId photo = world.attach(hub, "X-ray");
  world.refer_to(photo);
  world.link(eve, hub);
  ASSERT_TRUE(eve->fetch(photo, {}, world.now()));
  world.run(std::chrono::seconds(1));
  ASSERT_EQ(words_of(eve->status(photo)), "here");

  hub.disk.files.clear();
  if (!keeps_records) hub.disk.records.clear();
  if (learns_late) world.references.clear();
  world.restart(hub);
  world.link(eve, hub);
  world.run(std::chrono::seconds(seed % 3));
  world.refer_to(photo);
  world.run(std::chrono::seconds(5));
  EXPECT_EQ(words_of(eve->status(photo)), "refused no_access");
  EXPECT_FALSE(eve->evict(photo, world.now()));

  if (seed % 2 == 0) {
    eve.right = FileRight::write;
  } else {
    world.attach(hub, "X-ray");
  }
  world.run(std::chrono::minutes(1));
  EXPECT_EQ(words_of(eve->status(photo)), "here");
  EXPECT_TRUE(hub.disk.files.contains(photo));
}

TEST(FileFaults, ARestoreEndsTheReceiptOfAReaderUntilTheHubHasTheFileAgain) {
  for (const bool keeps_records : {false, true})
    for (const bool learns_late : {false, true})
      for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        SCOPED_TRACE(testing::Message() << keeps_records << learns_late << ", seed " << seed);
        restore_under_reader(keeps_records, learns_late, seed);
      }
}

TEST(FileFaults, EachFileReachesEachHubAndEachReader) {
  for (std::uint64_t seed = 1; seed <= scaled(1'000) && !HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    FileStorm storm(seed);
    for (int i = 0; i < 70; ++i) storm.step();
    storm.heal_and_check();
  }
}

}  // namespace
}  // namespace syncline::test
