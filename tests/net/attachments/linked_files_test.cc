// Attached files between nodes, with real sockets, folders and threads.
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "store/dropping/drop_admin.h"
#include "tests/net/attachments/file_world.h"
#include "tests/net/certificates.h"
#include "tests/net/fixture.h"
#include "tests/support/folder.h"

namespace syncline::test {
namespace {

using namespace std::chrono_literals;

struct FileNode : Peer {
  explicit FileNode(NodeOptions network, ReplicaOptions options = {}) {
    options.files.limits.disk_free_bytes_min = 0;
    replica = Replica::open(std::move(options)).value();
    shop = replica.keyspace("shop");
    start(std::move(network));
  }

  std::string keep(const std::string& bytes) {
    std::string reference = shop.attach(bytes, "image/png").value();
    put("photo", reference);
    return reference;
  }
  bool gets(const std::string& reference, const std::string& words) const {
    return eventually([&] { return words_of(shop.file(reference).status()) == words; });
  }
};

// A storage that keeps nothing, and fails until it is up.
struct FlakyFileStorage final : FileStorage {
  Result<void> put(const std::string&, const std::string&, std::uint64_t) override { return answer(); }
  Result<std::optional<std::string>> read(const std::string&, std::uint64_t, std::size_t) override {
    return {};
  }
  Result<void> remove(const std::string&) override { return answer(); }
  Result<void> list(const Visit&) override { return {}; }
  Result<void> answer() const { return is_up ? Result<void>() : failure(Errc::network, "no route"); }

  std::atomic<bool> is_up = false;
};

class LinkedFiles : public ::testing::Test, protected CertificateFiles {
 protected:
  const std::string bytes = file_bytes(1'500'000);
  Folder place;
};

TEST_F(LinkedFiles, APhotoGoesFromOneDeviceThroughTwoHubsToAnother) {
  FileNode a(quick()), b(quick({a.address()}));
  FileNode ada(attached({a.address()})), bob(attached({b.address()}));
  std::atomic<bool> saw_progress = false;
  const Subscription watching = bob.replica.files().watch([&](const AttachmentStatus& status) {
    if (status.bytes_done > 0 && status.bytes_done < status.file.size) saw_progress = true;
  });
  std::istringstream stream(bytes);
  Keyspace shop = ada.shop;
  const std::string reference = shop.attach(stream, "image/png").value();
  shop.update([&](Update& tx) { tx.map("tea").set("photo", reference); }).value();
  ASSERT_TRUE(shop.uploaded(patience));

  shop = bob.shop;
  EXPECT_EQ(words_of(shop.file(reference).status()), "elsewhere");
  const Attachment photo = shop.file(reference);
  const Result<void> fetched = photo.fetch(std::chrono::seconds(30));
  const std::string content = fetched ? photo.read().value() : "";
  EXPECT_TRUE(content == bytes);
  EXPECT_TRUE(eventually([&] { return saw_progress.load(); }));
  EXPECT_TRUE(eventually([&] { return photo.evict().has_value(); }));
  EXPECT_TRUE(a.gets(reference, "here") && b.gets(reference, "here"));
}

TEST_F(LinkedFiles, PiecesPassTheQuotaForEditsAndReadersOnlyDownload) {
  NodeOptions options = quick();
  options.security = files(authority, "hub", authority);
  options.security.policy = file("policy", "ada shop write\nbob shop read");
  options.device_bytes_per_second = 20'000;  // The file would take minutes.
  FileNode hub(options);
  const auto device = [&](const std::string& name) {
    NodeOptions own = attached({hub.address()});
    own.security = files(authority, name, authority, hour, CertificateUse::device);
    return own;
  };
  FileNode ada(device("ada")), bob(device("bob"));
  const std::string reference = ada.keep(file_bytes(8'000'000));
  ASSERT_TRUE(ada.shop.uploaded(patience));
  ASSERT_TRUE(bob.shop.file(reference).fetch(patience));
  EXPECT_EQ(bob.shop.attach("mine", "").error().code, Errc::denied);
}

TEST_F(LinkedFiles, AHubFromABackupWithoutFilesGetsThemFromTheWriter) {
  FileNode hub(quick());
  FileNode ada(attached({hub.address()}));
  const std::string reference = ada.keep("tea");
  ASSERT_TRUE(ada.shop.uploaded(patience) && hub.shop.wait_for(ada.shop.version(), patience));
  ASSERT_TRUE(hub.replica.backup(place / "backup.db"));
  ASSERT_GT(std::filesystem::remove_all(place / "backup.db-files"), 0U);
  hub.node.reset();
  FileNode restored(quick(), {.path = place / "backup.db"});
  ada.start(attached({restored.address()}));
  EXPECT_TRUE(restored.gets(reference, "here"));
}

TEST_F(LinkedFiles, ScrubFetchesADamagedFileAgain) {
  FileNode a(quick(), {.path = place / "a.db"}), b(quick({a.address()}));
  const std::string reference = a.keep("tea");
  ASSERT_TRUE(b.gets(reference, "here"));
  std::ofstream(place / "a.db-files/" + storage_name(file_of("shop", "tea"))) << "sea";
  EXPECT_EQ(a.replica.files().scrub().value().damaged.size(), 1U);
  ASSERT_TRUE(a.gets(reference, "here"));
  EXPECT_EQ(a.shop.file(reference).read().value(), "tea");
}

TEST_F(LinkedFiles, ALosingWriteKeepsItsFile) {
  FileNode a(quick()), b(quick());
  const std::string first = a.keep("first"), second = b.keep("second");
  b.start(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return agree(a, b); }));
  EXPECT_EQ(a.replica.files().referenced().value().size(), 2U);
  EXPECT_TRUE(a.gets(second, "here") && b.gets(first, "here"));
}

TEST_F(LinkedFiles, AnUnreachableStorageRefusesAndTheDeviceKeepsItsBytes) {
  const auto storage = std::make_shared<FlakyFileStorage>();
  FileNode hub(quick(), {.files = {.storage = storage}});
  FileNode ada(attached({hub.address()}));
  const std::string reference = ada.keep("tea");
  EXPECT_EQ(ada.shop.uploaded(patience).error().code, Errc::storage);
  EXPECT_EQ(ada.shop.file(reference).read().value(), "tea");
  EXPECT_TRUE(hub.replica.files().storage_error());
  storage->is_up = true;
  EXPECT_TRUE(ada.gets(reference, "here"));
  EXPECT_FALSE(hub.replica.files().storage_error());
}

TEST_F(LinkedFiles, FinishingUploadsReportsARefusalAfterTheOtherFiles) {
  FileNode hub(quick(), {.files = {.limits = {.file_bytes_max = bytes.size()}}});
  FileNode ada(attached({hub.address()}));
  ASSERT_TRUE(ada.gets(ada.keep(bytes + "!"), "refused too_large"));
  const std::string photo = ada.shop.attach(bytes, "image/png").value();
  EXPECT_EQ(ada.shop.finish_uploads(patience).error().code, Errc::too_large);
  EXPECT_EQ(ada.shop.file(photo).state(), AttachmentState::here);
}

TEST_F(LinkedFiles, NeitherDropNorHandOverGivesUpTheLastCopy) {
  for (const bool hands_over : {true, false}) {
    const auto storage = std::make_shared<FlakyFileStorage>();
    FileNode a(quick(), {.hold = {"other"}});
    FileNode b(quick({a.address()}), {.hold = {""}, .files = {.storage = storage}});
    const std::string reference = a.keep("tea");
    ASSERT_TRUE(a.gets(reference, "here storage") && b.shop.wait_for(a.shop.version(), patience));
    const auto leave = [&](milliseconds timeout) {
      if (hands_over) return Result<void>(a.replica.hand_over("shop", timeout).map([](std::size_t) {}));
      return DropAdmin(a.replica).drop_copies(std::vector<std::string>{"shop"}, timeout);
    };
    EXPECT_TRUE(eventually([&] {
      const Result<void> left = leave(200ms);
      return !left && left.error().detail.find("files") != std::string::npos;
    }));
    storage->is_up = true;
    EXPECT_TRUE(leave(patience));
    EXPECT_TRUE(b.shop.file(reference).status().is_readable);
    EXPECT_TRUE(a.replica.files().list("shop").empty());
  }
}

}  // namespace
}  // namespace syncline::test
