// The rules by which files move and stay, one at a time, in virtual time.
#include <gtest/gtest.h>

#include <string>

#include "tests/net/attachments/file_world.h"

namespace syncline::test {
namespace {

using namespace std::chrono_literals;

class FileRules : public ::testing::Test, protected FileWorld {
 protected:
  std::size_t collect(const Site& site) {
    search(site);
    return site->collect("k", FileExchange::Garbage::expired, now());
  }
  std::string upload(Site& site, const std::string& bytes) {
    const FileId file = attach(site, bytes);
    run(500ms);
    return words_of(site->status(file));
  }

  const std::string photo = file_bytes(200'000);
  Site& ada = device("ada");
  Site& bob = device("bob");
};

TEST_F(FileRules, AMissingFileComesWhenItsWriterConnects) {
  Site& a = hub();
  const FileId file = attach(ada, photo);
  EXPECT_EQ(words_of(ada->status(file)), "unsent no_hub");
  link(bob, a);
  EXPECT_EQ(words_of(bob->status(file)), "elsewhere");
  ASSERT_TRUE(bob->fetch(file, {}, now()));
  EXPECT_EQ(words_of(bob->status(file)), "fetching");
  run(10min);
  EXPECT_EQ(words_of(bob->status(file)), "missing");
  link(ada, a);
  run(1s);
  EXPECT_EQ(words_of(bob->status(file)), "here");
}

TEST_F(FileRules, AnUploadResumesAfterBothEndsCrashed) {
  Site& a = hub();
  const FileId file = attach(ada, photo);
  link(ada, a);
  run(160ms);
  ASSERT_EQ(a.disk.partials.size(), 1U);
  const std::size_t kept = a.disk.partials.begin()->second.size();
  EXPECT_GT(kept, 0U);
  EXPECT_GE(ada->status(file).bytes_done, kept);
  EXPECT_FALSE(a->status(file).is_readable);
  restart(a);
  restart(ada);
  ada.bytes_sent = 0;
  link(ada, a);
  run(1s);
  EXPECT_EQ(words_of(ada->status(file)), "here");
  EXPECT_EQ(ada.bytes_sent, photo.size() - kept);
}

TEST_F(FileRules, ALiarSpoilsNoOtherUpload) {
  Site& a = hub();
  bob.disk.lies = true;
  bob.self.store = ada.self.store;
  link(bob, a);
  EXPECT_EQ(upload(bob, photo), "refused wrong_hash");
  EXPECT_TRUE(a.disk.files.empty());
  ASSERT_TRUE(bob->fetch(file_of("k", photo), {}, now()));
  run(150ms);
  cut(bob);
  ASSERT_EQ(a.disk.partials.size(), 1U);
  link(ada, a);
  EXPECT_EQ(upload(ada, photo), "here");
  EXPECT_EQ(ada.bytes_sent, photo.size());
  EXPECT_TRUE(a.disk.partials.empty());
}

TEST_F(FileRules, ASilentSenderGivesWay) {
  Site& a = hub();
  const FileLinkId silent = link(bob, a);
  bob->handle_closed(silent - 1, now());
  a->handle_message(silent, {FileMessage::Kind::offer, file_of("k", photo)}, now());
  link(ada, a);
  EXPECT_EQ(upload(ada, photo), "unsent");
  run(62s);
  EXPECT_TRUE(ada->unsent("k").empty());
}

TEST_F(FileRules, TwoWritersAndTwoHubsShareOneUpload) {
  Site &a = hub(), &b = hub();
  link(a, b);
  link(ada, a);
  link(ada, b, false);
  link(bob, a);
  bytes_per_second = 50'000;
  attach(b, "b follows the keyspace");
  attach(bob, photo);
  refer_to(attach(ada, photo));
  run(20s);
  EXPECT_EQ(ada.bytes_sent + bob.bytes_sent, photo.size());
  EXPECT_EQ(ada->status(file_of("k", photo)).copies, 2U);
}

TEST_F(FileRules, AnUploadGoesOnByItselfWhenTheDiskAndTheStorageAreBack) {
  Site& a = hub({.daily_bytes_max = 200'000});
  link(ada, a);
  a.disk.is_full = a.disk.is_unreachable = true;
  EXPECT_EQ(upload(ada, photo), "refused disk_full");
  a.disk.is_full = false;
  run(5min);
  EXPECT_EQ(words_of(*ada->worst_unsent("k")), "refused storage");
  a.disk.is_unreachable = false;
  run(62s);
  EXPECT_TRUE(ada->unsent("k").empty());
  EXPECT_EQ(ada.bytes_sent, photo.size());
}

TEST_F(FileRules, EachQuotaHasItsName) {
  Site& a = hub({.file_bytes_max = 50'000, .keyspace_bytes_max = 100'000, .daily_bytes_max = 60'000});
  link(ada, a);
  link(bob, a);
  EXPECT_EQ(upload(ada, file_bytes(50'001)), "refused too_large");
  EXPECT_EQ(upload(ada, file_bytes(50'000)), "here");
  EXPECT_EQ(upload(ada, file_bytes(20'000)), "refused daily_quota");
  EXPECT_EQ(upload(bob, file_bytes(25'000)), "here");
  EXPECT_EQ(upload(bob, file_bytes(30'000)), "refused keyspace_quota");
  EXPECT_EQ(ada.disk.files.size(), 3U);
  cut(ada);
  cut(bob);
  run(24h);
  link(ada, a);
  run(1s);
  EXPECT_EQ(a.disk.files.size(), 3U);
}

TEST_F(FileRules, APartialFileReservesItsRoomForAnIdleDay) {
  Site& a = hub({.keyspace_bytes_max = 201'000});
  attach(ada, photo);
  link(ada, a);
  run(100ms);
  cut(ada);
  run(23h);
  EXPECT_EQ(a->admits("k", 1, {}, now()), FileObstacle::keyspace_quota);
  run(3h);
  EXPECT_EQ(a->admits("k", 1, {}, now()), FileObstacle::none);
  EXPECT_TRUE(a.disk.partials.empty());
}

TEST_F(FileRules, BytesNeedTheRightsOfTheirKeyspace) {
  Site& a = hub();
  const FileId file = attach(a, photo);
  ada.right = FileRight::read;
  bob.right = FileRight::none;
  link(ada, a);
  a->handle_message(link(bob, a), {FileMessage::Kind::want, file, 0, 100}, now());
  EXPECT_EQ(upload(ada, "of a reader"), "refused no_access");
  EXPECT_EQ(a.bytes_sent, 0U);
  ASSERT_TRUE(ada->fetch(file, {}, now()));
  run(1s);
  EXPECT_TRUE(ada->status(file).is_readable);
}

TEST_F(FileRules, AnOlderHubGetsNoMessage) {
  Site& a = hub();
  a.self.reads_files = false;
  link(ada, a);
  EXPECT_EQ(upload(ada, photo), "unsent older_hub");
  EXPECT_EQ(ada->report("k").obstacle, FileObstacle::older_hub);
}

TEST_F(FileRules, TheCacheKeepsPinsAndWhatOnlyOneOfTwoHubsHas) {
  Site &a = hub(), &b = hub(), &carl = device("carl", {.cache_bytes_max = 0});
  link(carl, a);
  const FileId pinned = attach(carl, "pinned"), other = attach(carl, "other");
  for (const FileId& file : {other, file_of("k", photo)}) refer_to(file);
  carl->pin(pinned, true, now());
  EXPECT_EQ(upload(carl, photo), "here");
  EXPECT_FALSE(carl->evict(other, now()));
  EXPECT_EQ(carl.disk.files.size(), 3U);
  link(a, b);
  run(1s);
  EXPECT_EQ(words_of(carl->status(other)), "elsewhere");
  EXPECT_EQ(carl.disk.files.size(), 2U);
}

TEST_F(FileRules, TheCacheKeepsFilesWhoseReferencesAreUnwrittenOrWait) {
  Site& carl = device("carl", {.cache_bytes_max = 0});
  link(carl, hub());
  const FileId tea = attach(carl, "tea"), jam = attach(carl, "jam");
  run(1min);
  work_waits = true;
  for (const FileId& file : {tea, jam}) refer_to(file);
  run(2h);
  EXPECT_EQ(carl.disk.files.size(), 2U);
  EXPECT_FALSE(carl->evict(tea, now()));
  work_waits = false;
  run(1h);
  EXPECT_EQ(carl.disk.files.size(), 1U);
}

TEST_F(FileRules, TheCacheTrustsNoReceiptFromBeforeARestore) {
  Site &a = hub(), &carl = device("carl", {.cache_bytes_max = 0});
  link(carl, a);
  const FileId tea = attach(carl, "tea");
  run(1s);
  carl->handle_reference(tea, now());
  a.disk = {};
  restart(a);
  link(carl, a);
  refer_to(attach(carl, "jam"));
  run(5s);
  EXPECT_TRUE(a.disk.files.contains(tea));
  EXPECT_EQ(carl.disk.files.size(), 1U);
}

TEST_F(FileRules, AnErasedFileNeitherLeavesADeviceNorReachesAUser) {
  Site &a = hub(), &eve = device("user:eve");
  const FileId unsent = attach(ada, "unsent"), stored = attach(a, "stored");
  for (const FileId& file : {unsent, stored}) refer_to(file);
  references.clear();
  run(1s);
  link(ada, a);
  a->handle_message(link(eve, a), {FileMessage::Kind::want, stored, 0, 6}, now());
  ASSERT_TRUE(eve->fetch(stored, {}, now()));
  run(1min);
  EXPECT_EQ(ada.bytes_sent + a.bytes_sent, 0U);
  EXPECT_TRUE(ada->unsent("k").empty());
  for (const FileId& file : {unsent, stored}) refer_to(file);
  run(1s);
  EXPECT_TRUE(a->status(unsent).is_readable && eve->status(stored).is_readable);
}

TEST_F(FileRules, FilesThatNeverGetAReferenceTakeAtMostASecondQuota) {
  link(ada, hub({.keyspace_bytes_max = 10'000}));
  for (const char* const outcome : {"here", "here", "refused keyspace_quota"}) {
    EXPECT_EQ(upload(ada, file_bytes(10'000, rng.next())), outcome);
    run(2h);
  }
}

TEST_F(FileRules, AChangedRightEndsAnUpload) {
  Site& a = hub();
  const FileId file = attach(ada, photo);
  const FileLinkId from = link(ada, a);
  run(100ms);
  ada.right = FileRight::read;
  a->handle_unshared(from, "k", now());
  run(5s);
  EXPECT_EQ(words_of(ada->status(file)), "refused no_access");
}

TEST_F(FileRules, AMissingFileWakesOnlyTheDevicesOfItsKeyspace) {
  Site& a = hub();
  for (const FileLinkId each : {1U, 2U, 3U}) {
    a->handle_link(each, ada.self, now());
    a->handle_shared(each, std::to_string(each), now());
  }
  a->handle_reference(file_of("2", "tea"), now());
  a->handle_timeout({1s, 1s});
  EXPECT_EQ(a->take_woken(), std::set<FileLinkId>{2});
}

TEST_F(FileRules, HubsCountWhatOnlyOneOfThemHas) {
  Site &a = hub(), &b = hub();
  refer_to(attach(a, "tea"));
  link(a, b);
  for (const std::uint64_t count : {1U, 0U}) {
    b.disk.is_full = count == 1;
    run(2min);
    EXPECT_EQ(a->report("k").only_here, count);
    EXPECT_EQ(b->report("k").lacking, count);
  }
}

TEST_F(FileRules, AHubThatLostItsFilesAsksHubsAndThenWriters) {
  Site &a = hub(), &b = hub();
  link(a, b);
  link(ada, a);
  refer_to(attach(ada, photo));
  run(2s);
  for (const bool reaches_hub : {true, false}) {
    a.disk = {};
    restart(a);
    ada.bytes_sent = 0;
    link(ada, a);
    if (reaches_hub) link(a, b);
    run(5s);
    EXPECT_EQ(a.disk.files.size(), 1U);
    EXPECT_EQ(ada.bytes_sent, reaches_hub ? 0 : photo.size());
  }
}

TEST_F(FileRules, GarbageNeedsThirtyDaysSinceTheLastOfferOrReference) {
  Site& a = hub();
  link(ada, a);
  refer_to(attach(a, "named"));
  upload(ada, "unnamed");
  run(29 * 24h);
  upload(ada, "unnamed");
  run(29 * 24h);
  restart(a);
  EXPECT_EQ(collect(a), 0U);
  run(26h);
  references.clear();
  EXPECT_EQ(collect(a), 1U);
  run(30 * 24h);
  EXPECT_EQ(collect(a), 1U);
}

TEST_F(FileRules, ACrashDuringADropLeavesNoFileForGood) {
  Site& a = hub();
  attach(a, "tea");
  a->handle_drop("k", false, now());
  a.disk.save(a->take_records());
  restart(a);
  EXPECT_EQ(collect(a), 1U);
}

TEST_F(FileRules, ACheckThatTheStorageFailsIsRepeated) {
  Site& a = hub();
  const FileId file = attach(a, "tea");
  a.disk.files.clear();
  a.disk.is_unreachable = true;
  restart(a);
  run(1h);
  a.disk.is_unreachable = false;
  run(62s);
  EXPECT_EQ(words_of(a->status(file)), "missing");
}

TEST_F(FileRules, ARefusedFileIsOfferedAgainAfterItsFirstCheck) {
  Site& a = hub();
  const FileId file = attach(ada, "tea");
  ada.disk.records.clear();
  restart(ada);
  a.disk.is_full = true;
  link(ada, a);
  run(500ms);
  ada->check(file, now());
  a.disk.is_full = false;
  run(5s);
  EXPECT_EQ(words_of(ada->status(file)), "here");
}

TEST_F(FileRules, ATransferFillsASlowLinkButNotItsQueue) {
  bytes_per_second = 125'000;
  link(ada, hub());
  attach(ada, file_bytes(1'250'000));
  run(10'500ms);
  EXPECT_TRUE(ada->unsent("k").empty());
  EXPECT_LT(longest_queue, 300ms);
}

TEST_F(FileRules, TheWindowGrowsOnALongLink) {
  latency = 150ms;
  link(ada, hub());
  attach(ada, file_bytes(3'000'000));
  run(6s);
  EXPECT_TRUE(ada->unsent("k").empty());
}

TEST_F(FileRules, MoreFilesThanOpenOffersAllArrive) {
  for (int i = 0; i < 200; ++i) attach(ada, std::to_string(i));
  Site& a = hub();
  link(ada, a);
  run(5s);
  EXPECT_EQ(a.disk.files.size(), 200U);
}

TEST_F(FileRules, ADeviceThatOnlyAsksTakesBoundedMemory) {
  Site& a = hub();
  const FileLinkId from = link(ada, a);
  for (std::uint64_t size = 0; size < 5'000; ++size)
    a->handle_message(from, {FileMessage::Kind::want, {"k", {}, size}}, now());
  std::size_t answers = 0;
  while (a->poll_message(from, now())) ++answers;
  EXPECT_EQ(answers, 4'096U);
  EXPECT_EQ(a->list("k").size(), 1'024U);
  EXPECT_EQ(a->report("k").missing, 0U);
  cut(ada);
  EXPECT_TRUE(a->list("k").empty());
}

TEST(FileFormats, MessagesHaveTheirGoldenBytes) {
  using Kind = FileMessage::Kind;
  FileId file{"k", {}, 300};
  file.hash.fill('h');
  const std::string head = "\1khhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhh\xac\2";
  const auto expect = [&](const FileMessage& message, std::uint8_t type, const std::string& rest) {
    EXPECT_EQ(message.type(), type);
    EXPECT_EQ(message.body(), head + rest);
    EXPECT_TRUE(FileMessage::decode(type, head + rest).value() == message);
  };
  expect({Kind::offer, file}, 24, "");
  expect({Kind::want, file, 5, 128}, 25, "\5\x80\1");
  expect({Kind::piece, file, 5, 0, "tea"}, 26, "\5tea");
  expect({.kind = Kind::stored, .file = file, .copies = 2, .is_safe = true}, 27, {0, 2, 1});
  expect({Kind::lacking, file}, 27, "\1");
  expect({.kind = Kind::refused, .file = file, .obstacle = FileObstacle::daily_quota}, 27, "\2\5");
  EXPECT_FALSE(FileMessage::decode(25, head + "\xac\2\1"));
  EXPECT_FALSE(FileMessage::decode(26, head + "\xab\2xy"));
}

TEST(FileFormats, AReferenceHasOneSpelling) {
  const std::string head = "syncline-file:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad:";
  const FileReference abc{Sha256::of("abc"), 3, "text/plain"};
  EXPECT_EQ(abc.text(), head + "3:text/plain");
  EXPECT_TRUE(FileReference::parse(abc.text()).value() == abc);
  for (const char* rest : {"03:a", "3:", ":a", "-3:a", "3", "3:a\n", "9007199254740992:a"})
    EXPECT_FALSE(FileReference::parse(head + rest)) << rest;
  EXPECT_TRUE(FileReference::parse(head + "3:" + std::string(174, 'a')));
  EXPECT_FALSE(FileReference::parse(head + "3:" + std::string(175, 'a')));
}

}  // namespace
}  // namespace syncline::test
