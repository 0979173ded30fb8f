// Attached files on one replica with a real folder.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

#include "absl/strings/escaping.h"
#include "sim/disk.h"
#include "store/attachments/native/file_folder.h"
#include "store/open/peer_link.h"
#include "store/store.h"
#include "tests/net/attachments/file_world.h"
#include "tests/support/folder.h"
#include "tests/support/lane.h"
#include "tests/support/source_path.h"

namespace syncline::test {
namespace {

using namespace std::chrono_literals;

class StoredFiles : public ::testing::Test {
 protected:
  StoredFiles() { reopen(); }

  void reopen() {
    replica.reset();
    replica.emplace(Replica::open({.path = folder / "shop.db",
                                   .durability = Durability::relaxed,
                                   .scrub_period = scrub_period,
                                   .clock =
                                       [this] {
                                         return Time{now, now};
                                       },
                                   .host_runs = true,
                                   .files = {.limits = limits}})
                        .value());
  }
  void run() {
    while (replica->deadline() <= now) replica->run();
  }
  Keyspace shop() { return replica->keyspace("shop"); }
  std::string attach(std::string_view bytes) { return shop().attach(bytes, "text/plain").value(); }
  std::string path_of(std::string_view bytes) const {
    return folder / "shop.db-files/" + storage_name(file_of("shop", bytes));
  }
  bool has(std::string_view bytes) const { return std::filesystem::exists(path_of(bytes)); }
  template <class T>
  static std::string code_of(const Result<T>& result) {
    return result ? "ok" : name(result.error().code);
  }

  Folder folder;
  std::chrono::milliseconds now = 500'000h;
  std::chrono::milliseconds scrub_period = 0ms;
  FileLimits limits{.file_bytes_max = 100, .disk_free_bytes_min = 0};
  std::optional<Replica> replica;
};

TEST_F(StoredFiles, AnAppWithoutFilesGetsNoFolderAndNoWork) {
  ASSERT_TRUE(shop().update([](Update& tx) { tx.reg("tea").set(1); }));
  EXPECT_TRUE(replica->purge() && replica->scrub() && replica->files().collect() && shop().uploaded(0ms));
  run();
  EXPECT_EQ(replica->deadline(), std::chrono::milliseconds::max());
  replica.reset();
  EXPECT_FALSE(std::filesystem::exists(folder / "shop.db-files"));
}

TEST_F(StoredFiles, AFileIsReadInPartsAfterARestart) {
  const std::string reference = attach("green tea"), empty = attach("");
  ASSERT_TRUE(shop().file(reference).pin());
  const Attachment former = shop().file(reference);
  reopen();
  EXPECT_EQ(code_of(former.read()), "closed");
  const Attachment file = shop().file(reference);
  EXPECT_EQ(words_of(file.status()), "unsent no_hub");
  EXPECT_TRUE(file.status().is_pinned);
  EXPECT_EQ(file.read(6, 100).value(), "tea");
  EXPECT_EQ(file.read(UINT64_MAX, 1).value(), "");
  EXPECT_EQ(shop().file(empty).read().value(), "");
  EXPECT_EQ(code_of(file.evict()), "no_peer");
  EXPECT_EQ(code_of(shop().uploaded(0ms)), "timeout");
}

TEST_F(StoredFiles, AFailedAttachLeavesNothing) {
  std::ifstream absent(folder / "absent");
  EXPECT_EQ(code_of(shop().attach(absent, "")), "invalid_argument");
  EXPECT_EQ(code_of(shop().attach("x", "a\r\nb")), "invalid_argument");
  EXPECT_EQ(code_of(shop().begin_attach("").value().write(std::string(101, 'x'))), "too_large");
  EXPECT_EQ(code_of(shop().begin_attach("", {.size = 1}).value().finish()), "invalid_argument");
  EXPECT_EQ(code_of(shop().file("photo.png").fetch()), "invalid_argument");
  EXPECT_TRUE(std::filesystem::is_empty(folder / "shop.db-files/partial"));
  limits.disk_free_bytes_min = UINT64_MAX;
  reopen();
  EXPECT_EQ(code_of(shop().attach("x", "")), "disk_full");
  EXPECT_TRUE(replica->files().reports().empty());
}

TEST(FileReserve, IsSmallOnADeviceUnlessItIsSet) {
  const FileFolder usual({}, true);
  EXPECT_EQ(usual.free_bytes_min(false), 64U << 20);
  EXPECT_EQ(usual.free_bytes_min(true), 1U << 30);
  const FileFolder chosen({.limits = {.disk_free_bytes_min = 1U << 30}}, true);
  EXPECT_EQ(chosen.free_bytes_min(false), 1U << 30);
}

TEST_F(StoredFiles, ARequestSurvivesARestartUntilItIsEvicted) {
  const std::string reference = FileReference{Sha256::of("abc"), 3, "text/plain"}.text();
  ASSERT_TRUE(shop().file(reference).fetch());
  reopen();
  EXPECT_EQ(words_of(shop().file(reference).status()), "fetching no_hub");
  EXPECT_EQ(replica->files().list("shop").at(0).reference, reference);
  ASSERT_TRUE(shop().file(reference).evict());
  reopen();
  EXPECT_EQ(words_of(shop().file(reference).status()), "elsewhere");
}

TEST_F(StoredFiles, AnotherKeyspaceNeedsACopy) {
  replica->declare_hub();
  const std::string reference = attach("tea");
  Keyspace other = replica->keyspace("other");
  EXPECT_EQ(words_of(other.file(reference).status()), "missing");
  EXPECT_EQ(code_of(other.file(reference).read()), "no_peer");
  ASSERT_TRUE(other.copy_file(shop().file(reference)));
  ASSERT_TRUE(replica->drop_keyspace("shop"));
  reopen();
  EXPECT_FALSE(has("tea"));
  EXPECT_EQ(replica->keyspace("other").file(reference).read().value(), "tea");
}

TEST_F(StoredFiles, TheGoldenFolderOpensWholeAndIsUnsentWithoutItsDatabase) {
  const std::string reference = FileReference{Sha256::of("abc"), 3, "text/plain"}.text();
  ASSERT_TRUE(shop().update([&](Update& tx) { tx.reg("note").set(reference); }));
  std::filesystem::copy(source_path("tests/net/attachments/golden"), folder / "shop.db-files",
                        std::filesystem::copy_options::recursive);
  reopen();
  const AttachmentStatus golden{
      file_of("shop", "abc"), reference, AttachmentState::here, {}, 3, 2, true, true};
  EXPECT_TRUE(replica->files().list("shop") == std::vector{golden});
  replica.reset();
  std::ofstream(folder / "shop.db-files/files.db") << std::string(4'096, 'x');
  reopen();
  EXPECT_EQ(words_of(shop().file(reference).status()), "unsent no_hub");
  EXPECT_EQ(shop().file(reference).read().value(), "abc");
}

TEST_F(StoredFiles, ADamagedFileIsNotShownUntilItIsAttachedAgain) {
  const Attachment file = shop().file(attach("tea"));
  std::ofstream(path_of("tea")) << "sea";
  EXPECT_EQ(code_of(file.read()), "damaged");
  EXPECT_EQ(words_of(file.status()), "refused wrong_hash");
  EXPECT_TRUE(has("tea"));
  attach("tea");
  EXPECT_EQ(file.read().value(), "tea");
}

TEST_F(StoredFiles, TheRegularScrubFindsDamagedAndLostFiles) {
  scrub_period = 24h;
  reopen();
  for (const char* const bytes : {"tea", "jam", "ham"}) attach(bytes);
  std::ofstream(path_of("tea")) << "sea";
  std::filesystem::remove(path_of("jam"));
  now += 24h;
  run();
  EXPECT_EQ(replica->files().reports().at(0).damaged, 2U);
  EXPECT_EQ(replica->files().surveyed_at(), now);
}

TEST_F(StoredFiles, TheFirstRegularScrubComesAnHourAfterTheStart) {
  attach("tea");
  scrub_period = 24h;
  reopen();
  std::ofstream(path_of("tea")) << "sea";
  now += 1h;
  run();
  EXPECT_EQ(replica->files().reports().at(0).damaged, 1U);
}

TEST_F(StoredFiles, AFileIsErasedWithItsLastReferenceAndCanBeEvictedThen) {
  const std::string reference = attach("tea");
  ASSERT_TRUE(shop().update([&](Update& tx) { tx.reg("a").set(reference), tx.reg("b").set(reference); }));
  for (const char* const key : {"a", "b"}) {
    EXPECT_EQ(code_of(shop().file(reference).evict()), "no_peer");
    ASSERT_TRUE(shop().update([&](Update& tx) { tx.erase(key); }));
  }
  EXPECT_TRUE(shop().uploaded(0ms));
  reopen();
  EXPECT_TRUE(shop().file(reference).evict());
  EXPECT_FALSE(has("tea"));
}

TEST_F(StoredFiles, AFolderBelongsToOneStoreUntilThatIsGone) {
  const auto open = [&](const char* store, const char* files = "files") {
    return Replica::open({.path = folder / store, .files = {.folder = folder / files, .limits = limits}});
  };
  attach("tea");
  EXPECT_EQ(code_of(open("b.db", "shop.db-files")), "storage");
  {
    Replica a = open("a.db").value(), b = open("b.db").value();
    ASSERT_TRUE(a.keyspace("shop").attach("tea", ""));
    EXPECT_EQ(code_of(b.keyspace("shop").attach("tea", "")), "storage");
    EXPECT_EQ(code_of(Replica::open({.files = {.folder = folder / "files"}})), "storage");
  }
  EXPECT_EQ(code_of(open("b.db")), "storage");
  std::filesystem::copy(folder / "files", folder / "copy", std::filesystem::copy_options::recursive);
  EXPECT_EQ(code_of(open("b.db", "copy")), "ok");
  std::filesystem::rename(folder / "a.db", folder / "moved.db");
  EXPECT_EQ(code_of(open("moved.db")), "ok");
}

TEST_F(StoredFiles, ReferencesCountInEachTypeAndAcrossThePiecesOfALongValue) {
  std::vector<std::string> all(12);
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = attach(std::to_string(i));
  run();
  ASSERT_TRUE(shop().update([&](Update& tx) {
    const auto quoted = [&](std::size_t i, std::size_t indent = 0) {
      return std::string("\"").append(indent, ' ').append(all[i]).append("\"");
    };
    tx.reg("register").set(all[0]);
    tx.set("set").insert(all[1]);
    tx.map("map").set(all[2], all[3]);
    tx.list("list").insert(0, Value(all[4]));
    tx.doc("doc").put(
        std::string("{\"a\":").append(quoted(5)).append(",\"b\":[1,").append(quoted(6)).append("]}"));
    for (std::size_t i = 7; i < 11; ++i) tx.doc(std::to_string(i)).put(quoted(i, 16'382 - (i - 7) * 26));
  }));
  now += 1s;
  run();
  EXPECT_EQ(replica->files().reports().at(0).unreferenced, 1U);
  EXPECT_EQ(replica->files().referenced().value().size(), 11U);
  now += 30 * 24h;
  run();
  EXPECT_EQ(replica->files().list("shop").size(), 11U);
  EXPECT_FALSE(has("11"));
}

// Returns the JSON of a Y.Doc with one part.
std::string stored_y_doc(const std::string& update) {
  return R"({"s123456789012":")" + absl::Base64Escape(update) + "\"}";
}

TEST_F(StoredFiles, AReferenceInBase64CountsAtEachPlaceAroundTheEndOfAPiece) {
  constexpr std::size_t piece_bytes = 12'288, count = 100;  // A piece has so many bytes in base64.
  attach("unreferenced");
  for (std::size_t i = 0; i < count; ++i) {
    const std::string update = std::string(2 * piece_bytes - i, '\xff') + attach(std::to_string(i));
    ASSERT_TRUE(shop().update([&](Update& tx) { tx.doc(std::to_string(i)).put(stored_y_doc(update)); }));
  }
  now += 1s;
  run();
  EXPECT_EQ(replica->files().reports().at(0).unreferenced, 1U);
  now += 2h;
  EXPECT_EQ(replica->purge().value().files_deleted, 1U);
  now += 30 * 24h;
  run();
  EXPECT_EQ(replica->files().list("shop").size(), count);
}

TEST_F(StoredFiles, AReferenceThatYjsHasSplitCountsUntilItsDocumentIsErased) {
  std::string update(12'000, '\0');
  const std::string id = "\xff\xff\xff\xff\x0f\x81\x01";
  for (const char letter : attach("tea")) update.append("\xc4").append(id).append(id).append({'\1', letter});
  ASSERT_TRUE(shop().update([&](Update& tx) { tx.doc("body").put(stored_y_doc(update)); }));
  now += 2h;
  EXPECT_EQ(replica->purge().value().files_deleted, 0U);
  ASSERT_TRUE(shop().update([&](Update& tx) { tx.erase("body"); }));
  EXPECT_EQ(replica->purge().value().files_deleted, 1U);
}

TEST_F(StoredFiles, AReferenceCountsInAFormatOfAText) {
  const std::string reference = attach("tea");
  ASSERT_TRUE(shop().update([&](Update& tx) {
    tx.text("note").splice(0, 0, "menu");
    tx.text("note").mark({0, 4}, "link", reference);
  }));
  EXPECT_TRUE(replica->files().referenced().value() == std::vector{file_of("shop", "tea")});
}

TEST_F(StoredFiles, AHiddenEditKeepsItsFileUntilItIsRemoved) {
  const std::string form = R"({"photo":")" + attach("tea") + R"("})";
  ASSERT_TRUE(
      shop().update([&](Update& tx) { EXPECT_FALSE(tx.doc("erased").save(form, R"({"photo":""})")); }));
  run();
  now += 40 * 24h;
  EXPECT_EQ(replica->files().collect().value(), 0U);
  EXPECT_TRUE(replica->files().referenced().value() == std::vector{file_of("shop", "tea")});
  EXPECT_EQ(replica->purge().value().files_deleted, 1U);
}

TEST_F(StoredFiles, AFileStaysWhileItsRecordHasMovedWithoutIt) {
  const std::string photo = attach("tea");
  Keyspace archive = replica->keyspace("archive");
  ASSERT_TRUE(archive.update([&](Update& tx) { tx.reg("photo").set(photo); }));
  run();
  now += 40 * 24h;
  EXPECT_EQ(replica->files().collect().value(), 0U);
  EXPECT_EQ(replica->purge().value().files_deleted, 0U);
  ASSERT_TRUE(archive.update([&](Update& tx) { tx.erase("photo"); }));
  run();
  EXPECT_EQ(replica->purge().value().files_deleted, 1U);
}

TEST_F(StoredFiles, TimeCountsOnlyWhileTheReplicaRuns) {
  attach("tea");
  now += 20 * 24h;
  run();
  replica.reset();
  now += 100 * 24h;
  reopen();
  EXPECT_EQ(replica->files().collect().value(), 0U);
  now += 10 * 24h;
  EXPECT_EQ(replica->files().collect().value(), 1U);
}

TEST_F(StoredFiles, PurgeDeletesWhatIsUnreferencedAndAnHourOldUnlessABackupRuns) {
  const std::string erased = attach("erased"), named = attach("named");
  ASSERT_TRUE(shop().update([&](Update& tx) { tx.reg("photo").set(erased); }));
  now += 1h;
  run();
  attach("young");
  ASSERT_TRUE(shop().update([&](Update& tx) { tx.reg("photo").set(named); }));
  Subscription backup = replica->files().pause_deletion();
  EXPECT_EQ(replica->purge().value().files_kept, 2U);
  backup.reset();
  EXPECT_EQ(replica->purge().value().files_deleted, 1U);
  EXPECT_TRUE(!has("erased") && has("named") && has("young"));
}

TEST_F(StoredFiles, ABackupHasTheFilesThatWereNotErased) {
  const std::string erased = attach("erased"), kept = attach("kept"), empty = attach("");
  ASSERT_TRUE(shop().update([&](Update& tx) { tx.reg("photo").set(erased); }));
  now += 1s;
  run();
  ASSERT_TRUE(shop().update([&](Update& tx) { tx.reg("photo").set(kept + ' ' + empty); }));
  ASSERT_EQ(code_of(replica->backup(folder / "monday.db")), "ok");
  Replica restored = Replica::open({.path = folder / "monday.db"}).value();
  const auto is_there = [&](const std::string& file) {
    return restored.keyspace("shop").file(file).status().is_readable;
  };
  EXPECT_TRUE(is_there(kept) && is_there(empty) && !is_there(erased));
  EXPECT_TRUE(restored.files().scrub().value().damaged.empty());
}

TEST_F(StoredFiles, ABackupOfAReplicaInMemoryHasItsFiles) {
  replica = Replica::open({.files = {.limits = {.disk_free_bytes_min = 0}}}).value();
  const std::string large(2'500'000, 'x');
  attach(large);
  ASSERT_EQ(code_of(replica->checked_backup(folder / "shop.db2")), "ok");
  replica.reset();
  EXPECT_EQ(std::filesystem::file_size(folder / "shop.db2-files/" + storage_name(file_of("shop", large))),
            large.size());
}

TEST_F(StoredFiles, ABackupFailsWithoutADamagedFileButSavesTheOthers) {
  attach("tea"), attach("jam"), attach("ham");
  std::ofstream(path_of("jam")) << "yam";
  std::filesystem::remove(path_of("ham"));
  EXPECT_EQ(code_of(replica->backup(folder / "monday.db")), "damaged");
  const auto is_saved = [&](std::string_view bytes) {
    return std::filesystem::exists(folder / "monday.db-files/" + storage_name(file_of("shop", bytes)));
  };
  EXPECT_TRUE(is_saved("tea") && !is_saved("jam") && !is_saved("ham"));
}

TEST_F(StoredFiles, ABackupLeavesTheFilesToACallerThatPausesTheirDeletion) {
  attach("tea");
  const Subscription paused = replica->files().pause_deletion();
  ASSERT_TRUE(replica->backup(folder / "monday.db"));
  EXPECT_FALSE(std::filesystem::exists(folder / "monday.db-files"));
}

TEST_F(StoredFiles, AReferenceInATextKeepsItsFileUntilItIsErased) {
  const std::string pasted = attach("pasted"), typed = attach("typed");
  const auto edit = [&](std::size_t at, std::size_t erased, std::string_view inserted) {
    ASSERT_TRUE(shop().update([&](Update& tx) { tx.at<Text>("note").splice(at, erased, inserted); }));
  };
  const auto purged = [&] {
    now += 2h;
    run();
    return replica->purge().value().files_deleted;
  };
  edit(0, 0, std::string(230, '.') + "![](" + pasted + ")");  // It lies on two pages.
  for (std::size_t left = typed.size(); left > 0; --left) edit(0, 0, typed.substr(left - 1, 1));
  EXPECT_EQ(purged(), 0U);
  reopen();
  EXPECT_EQ(replica->files().referenced().value().size(), 2U);
  EXPECT_EQ(purged(), 0U);
  edit(0, typed.size(), "");
  EXPECT_EQ(purged(), 1U);
  EXPECT_TRUE(has("pasted") && !has("typed"));
  ASSERT_TRUE(shop().update([](Update& tx) { tx.erase("note"); }));
  EXPECT_EQ(purged(), 1U);
}

TEST_F(StoredFiles, AMemberInDoubtDeletesNothing) {
  ASSERT_TRUE(replica->add_member(replica->member_id()) && replica->add_member("0123456789abcdef"));
  ASSERT_TRUE(shop().update([](Update& tx) { tx.reg("tea").set(1); }));
  ASSERT_TRUE(replica->drop_keyspace("shop"));
  attach("tea");
  now += 31 * 24h;
  EXPECT_EQ(replica->purge().value().files_kept, 1U);
}

TEST_F(StoredFiles, ARestoredHubKeepsFilesWithoutAReferenceForAMonth) {
  ASSERT_TRUE(replica->bind_cluster("shop"));
  attach("tea");  // Only a device has its reference.
  replica.reset();
  ASSERT_TRUE(Replica::declare_restored(folder / "shop.db"));
  for (int run = 0; run < 2; ++run) {
    reopen();
    now += 14 * 24h;
    EXPECT_EQ(replica->purge().value().files_kept, 1U);
  }
  now += 3 * 24h;
  EXPECT_EQ(replica->purge().value().files_deleted, 1U);
}

// The golden store is that of the test above, after its restore. Without files, its copy begins no new pause.
TEST_F(StoredFiles, AStoredPauseKeepsItsEnd) {
  replica.reset();
  std::filesystem::copy_file(source_path("tests/store/golden_recovery/files-paused-1.db"), folder / "shop.db",
                             std::filesystem::copy_options::overwrite_existing);
  now += 14 * 24h;
  reopen();
  attach("tea");
  now += 14 * 24h;
  EXPECT_EQ(replica->purge().value().files_kept, 1U);
  now += 3 * 24h;
  EXPECT_EQ(replica->purge().value().files_deleted, 1U);
}

TEST_F(StoredFiles, AFailedSearchDeletesNothing) {
  const auto disk = std::make_shared<sim::Disk>();
  replica = Replica::open({.store = disk,
                           .clock =
                               [this] {
                                 return Time{now, now};
                               },
                           .host_runs = true,
                           .files = {.folder = folder / "shop.db-files", .limits = limits}})
                .value();
  ASSERT_TRUE(shop().update([](Update& tx) { tx.reg("price").set(1); }));
  attach("tea");
  run();
  now += 31 * 24h;
  disk->fail_read(1);
  run();
  EXPECT_EQ(disk->reads_failed(), 1U);
  EXPECT_TRUE(has("tea"));
  now += 10min;
  run();
  EXPECT_FALSE(has("tea"));
}

TEST_F(StoredFiles, NothingIsDeletedDuringAPass) {
  const std::string reference = attach("tea");
  run();
  now += 31 * 24h;
  Replica peer = Replica::open({.clock = [this] { return Time{now, now}; }, .host_runs = true}).value();
  ASSERT_TRUE(peer.keyspace("shop").update([&](Update& tx) {
    for (int i = 0; i < 100; ++i) tx.reg(std::to_string(i)).set(reference);
  }));
  ASSERT_TRUE(peer.purge());  // Without a log, only a pass brings the change.
  TwoLinks links{replica->connect({}, {}), PeerLink::open(peer, {.chunk_bytes = 1'000}, {})};
  for (int i = 0; i < 100 && (replica->passes().empty() || replica->passes().front().bytes == 0); ++i) {
    now += 50ms;
    links.run();
    ASSERT_TRUE(links.from_a().carry());
    ASSERT_TRUE(links.from_b().carry(1));
  }
  ASSERT_EQ(replica->passes().size(), 1U);
  EXPECT_EQ(replica->files().collect().value(), 0U);
  EXPECT_EQ(replica->files().reports().at(0).unreferenced, 1U);
}

TEST_F(StoredFiles, ADropSetsUnsentFilesAsideUntilTheyAreDismissed) {
  const std::string reference = attach("tea");
  ASSERT_TRUE(replica->drop_keyspace("shop"));
  reopen();
  now += 40 * 24h;
  ASSERT_TRUE(replica->purge());
  const SetAside item = replica->set_aside().value().at(0);
  EXPECT_EQ(item.files, std::vector{reference});
  EXPECT_EQ(replica->files().file("shop", reference).read().value(), "tea");
  ASSERT_TRUE(replica->dismiss(item.id));
  run();
  EXPECT_FALSE(has("tea"));
}

}  // namespace
}  // namespace syncline::test
