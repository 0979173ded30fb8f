// What differs between platforms: sizes of 32 bits, and systems that hide their boot id or forbid statx().
#ifdef __linux__
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#endif

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "store/core/operations/json.h"
#include "store/disk/file/backup_reader.h"
#include "store/system/files.h"
#include "store/system/machine.h"
#include "tests/store/child.h"
#include "tests/store/file_fixture.h"
#include "tests/store/file_systems.h"

namespace syncline {
namespace {

constexpr std::uint64_t beyond_32_bits = std::uint64_t{1} << 32;

// Makes statx() fail in this process. Returns false if the system has no filters for calls.
bool forbid_statx() {
#ifdef __linux__
  sock_filter rules[] = {{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                         {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_statx},
                         {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | EPERM},
                         {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}};
  const sock_fprog filter{std::size(rules), rules};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
#else
  return false;
#endif
}

class Platforms : public FileTest {
 protected:
  // Runs `check` in a process that finds no boot id, as on iOS.
  template <class Check>
  void without_boot_id(const Check& check) {
    const int status = on_file_system("tmpfs", folder / "hidden", [&](const std::string&) {
      if (!hide_file("/proc/sys/kernel/random/boot_id")) return 77;
      EXPECT_EQ(os::boot_id(), "");
      check();
      return HasFailure() ? 1 : 0;
    });
    if (status == 77) GTEST_SKIP() << "the system allows no namespace for mounts";
    EXPECT_EQ(status, 0);
  }

  static bool decides(Replica& replica) {
    const auto count = [](Update& tx) { tx.counter("n").add(1); };
    return replica.keyspace("agreed/orders").agree(count, 10s).has_value();
  }
};

TEST_F(Platforms, WithoutABootIdAStoreKeepsItsDataUnderFreshActors_R_ID_2) {
  without_boot_id([&] {
    const ActorId first = write(path, 1);
    EXPECT_NE(write(path, 2), first);
    Replica replica = open(path);
    EXPECT_EQ(elements(replica).size(), 2U);
  });
}

TEST_F(Platforms, WithoutABootIdAVoterVotesOnlyUntilItCloses_R_ORD_1) {
  without_boot_id([&] {
    {
      Replica replica = open(path);
      must(replica.found("agreed/orders"));
      EXPECT_TRUE(decides(replica));
    }
    Replica replica = open(path);
    EXPECT_FALSE(decides(replica));
  });
}

TEST_F(Platforms, ABackupOpensWhereStatxIsForbidden) {
  write(path, 1);
  Child child([&](int) {
    if (!forbid_statx()) return 77;
    auto backup = open_backup(path);
    return backup && elements(*backup).size() == 1 ? 0 : 1;
  });
  const int status = child.wait();
  if (status == 77) GTEST_SKIP() << "the system has no filters for calls";
  EXPECT_EQ(status, 0);
}

// The files are sparse, so they take no room.
TEST_F(Platforms, AFileIsReadBeyond4GiB) {
  std::ofstream(path).seekp(std::streamoff{beyond_32_bits}) << "far";
  const auto file = os::File::open(path, os::File::Use::read);
  ASSERT_TRUE(file);
  EXPECT_EQ(file->facts().value().size, std::int64_t{beyond_32_bits} + 3);
  std::string bytes(3, ' ');
  EXPECT_TRUE(file->read_at(beyond_32_bits, bytes));
  EXPECT_EQ(bytes, "far");
  EXPECT_FALSE(file->read_at(beyond_32_bits + 1, bytes)) << "the file ends too soon";
}

TEST_F(Platforms, AStoreInAFileOf4GiBOpens) {
  write(path, 1);
  std::filesystem::resize_file(path, beyond_32_bits);
  {
    auto backup = open_backup(path);
    ASSERT_TRUE(backup) << to_string(backup.error());
    EXPECT_EQ(elements(*backup).size(), 1U);
  }
  write(path, 2);
  Replica replica = open(path);
  EXPECT_EQ(elements(replica).size(), 2U);
}

TEST_F(Platforms, APositionBeyond32BitsNamesNoElement) {
  Replica replica = open_replica(clock, 1);
  Keyspace shop = replica.keyspace("shop");
  must(shop.update([](Update& tx) { tx.list("buy").push_back("tea"); }));
  must(shop.read([](Reader& reader) {
    const auto has_element = [&](std::uint64_t position) {
      const operations::Path element("buy", {operations::element_from(position).value()});
      return element.to_read(reader).has_value();
    };
    EXPECT_TRUE(has_element(0));
    EXPECT_FALSE(has_element(beyond_32_bits));
  }));
}

TEST_F(Platforms, AStoreWithMoreLeavesThanASizeCanCountIsRefused) {
  class Inflated : public MapStore {
    Result<Head> load() override {
      Head head = must(MapStore::load());
      for (KeyspaceHead& keyspace : head.keyspaces) keyspace.leaf_count += beyond_32_bits;
      return head;
    }
  };
  ReplicaOptions options;
  options.store = std::make_shared<Inflated>();
  must(open_replica(clock, 1, options).keyspace("shop").update([](Update& tx) { tx.reg("r").set(1); }));
  const auto reopened = Replica::open(options);
  ASSERT_EQ(reopened.has_value(), sizeof(std::size_t) == 8);
  EXPECT_TRUE(reopened || reopened.error().code == Errc::limit);
}

}  // namespace
}  // namespace syncline
