// What a replica needs from the files of any system. These tests call no system themselves, so they also run
// on Windows.
#include <string>

#include "store/disk/file/backup_reader.h"
#include "store/system/files.h"
#include "store/system/machine.h"
#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using Use = os::File::Use;

class SystemFiles : public FileTest {
 protected:
  const std::string name = "Gr\xC3\xBC\xC3\x9F \xE5\xBA\x97.db";
  const std::string foreign = folder / "" + name;  // On Windows, a std::filesystem::path would recode it.
};

TEST_F(SystemFiles, AFileKeepsItsBytesAndItsTime) {
  const std::string bytes("a\r\n\x1a\0b\n", 7);
  const os::File file = os::File::open(foreign, Use::read_and_write_or_create).value();
  ASSERT_TRUE(file.write_beginning(bytes));
  EXPECT_FALSE(file.sync());
  EXPECT_EQ(os::File::open(foreign, Use::read)->read_beginning(100), bytes);
  std::string part(2, ' ');
  EXPECT_TRUE(file.read_at(5, part));
  EXPECT_EQ(part, "b\n");
  EXPECT_FALSE(file.read_at(6, part)) << "the file ends too soon";

  ASSERT_TRUE(file.set_modified(1'000'000'000'000'000'000));
  const os::FileFacts facts = os::facts_of(foreign).value();
  EXPECT_TRUE(facts.is_regular);
  EXPECT_EQ(facts.size, 7);
  EXPECT_EQ(facts.modified, 1'000'000'000s);
  EXPECT_EQ(facts.inode, file.facts().value().inode);
}

TEST_F(SystemFiles, ErrorsHaveTheStandardsNames) {
  EXPECT_EQ(os::File::open(path, Use::read).error(), std::errc::no_such_file_or_directory);
  EXPECT_EQ(os::remove_file(path), std::errc::no_such_file_or_directory);
  EXPECT_EQ(os::Folder::around(folder / "no/file").names().error(), std::errc::no_such_file_or_directory);
  ASSERT_TRUE(os::File::open(path, Use::create_new));
  EXPECT_EQ(os::File::open(path, Use::create_new).error(), std::errc::file_exists);
}

TEST_F(SystemFiles, AFolderListsRenamesAndRemoves) {
  const os::Folder here = os::Folder::around(path);
  ASSERT_FALSE(here.create("old", 0600));
  ASSERT_FALSE(here.create(name, 0600));
  EXPECT_FALSE(here.rename("old", name)) << "it replaces the other file";
  EXPECT_FALSE(here.sync());
  EXPECT_THAT(here.names().value(), ElementsAre(name));
  EXPECT_EQ(os::name_in_folder(os::real_path(foreign).value()), name);
  EXPECT_FALSE(here.remove(name));
  EXPECT_FALSE(os::exists(foreign));
}

TEST_F(SystemFiles, AStoreKeepsItsActorOnlyWithABootId_R_ID_2) {
  const ActorId first = write(foreign, 1);
  EXPECT_EQ(write(foreign, 2) == first, !os::boot_id().empty());
  Replica replica = open(foreign);
  EXPECT_EQ(elements(replica).size(), 2U);
  EXPECT_THAT(os::Folder::around(path).names().value(), Contains(name + "-id"));
}

TEST_F(SystemFiles, AStoreOpensOnlyOnce) {
  const Replica first = open(path);
  ReplicaOptions options;
  options.path = path;
  EXPECT_FALSE(Replica::open(options));
}

TEST_F(SystemFiles, AStoreIsPurgedAndBackedUp) {
  write(path, 1);
  Replica replica = open(path);
  must(replica.purge());
  must(replica.backup(foreign));
  EXPECT_FALSE(replica.backup(foreign)) << "a backup overwrites nothing";
  Replica backup = open_backup(foreign).value();
  EXPECT_EQ(elements(backup).size(), 1U);
}

}  // namespace
}  // namespace syncline
