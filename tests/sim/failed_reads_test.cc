// An edit reads the same data several times. If one of these reads fails, the data seems to change meanwhile.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "sim/disk.h"
#include "store/store.h"

namespace syncline::sim {
namespace {

using FailingEdit = std::function<void(Update&)>;

void write_nested_data(Update& tx) {
  tx.doc("d").put(
      R"({"a":{"rows":[{"id":1,"tags":["x","y"]},{"id":2},"z",["p","q"]],"point":[1,2],"s":"ab"}})");
  tx.text("t").splice(0, 0, "some text");
  for (const char* const each : {"a", "b", "c"}) tx.list("l").insert(0, each);
}

// Returns the result of the edit, and all data after it.
std::string edit_copy(const Disk& original, const FailingEdit& edit, std::uint64_t failing_read,
                      bool& has_failed) {
  const auto disk = std::make_shared<Disk>(original);
  Replica replica = Replica::open({.store = disk, .host_runs = true}).value();
  Keyspace shop = replica.keyspace("shop");
  const auto written = shop.update([&](Update& tx) {
    disk->fail_read(failing_read);
    edit(tx);
    disk->fail_read(0);
  });
  has_failed = disk->reads_failed() > 0;
  return (written ? "written" : name(written.error().code)) + shop.to_json().value();
}

// Lets each read of the edit fail in turn.
void expect_clean_failures(const FailingEdit& edit) {
  const auto disk = std::make_shared<Disk>();
  Replica replica = Replica::open({.store = disk, .host_runs = true}).value();
  replica.keyspace("shop").update(write_nested_data).value();
  const std::string before = replica.keyspace("shop").to_json().value();
  bool has_failed = true;
  for (std::uint64_t read = 1; has_failed; ++read) {
    const std::string result = edit_copy(*disk, edit, read, has_failed);
    if (has_failed) {
      EXPECT_EQ(result, "storage" + before) << "read " << read;
    } else {
      EXPECT_TRUE(read > 1 && result.starts_with("written")) << result;
    }
  }
}

TEST(FailedRead, FailsAnEditOfAnArrayAndChangesNothing) {
  for (const std::string array : {"/a/rows", "/a/rows/0/tags", "/a/rows/3", "/a/point"}) {
    SCOPED_TRACE(array);
    expect_clean_failures([&](Update& tx) { tx.doc("d").at(array + "/1").erase(); });
    expect_clean_failures([&](Update& tx) { tx.doc("d").at(array + "/1").put(R"({"id":9})"); });
    expect_clean_failures([&](Update& tx) { tx.doc("d").at(array).insert(2, "[3]"); });
    expect_clean_failures([&](Update& tx) { tx.doc("d").at(array).move(1, 0); });
    expect_clean_failures([&](Update& tx) {
      tx.doc("d").at(array).put(R"(["z",{"id":2,"n":1},"y","q",{"id":1,"tags":["y"]}])");
    });
  }
}

TEST(FailedRead, FailsAPatchAndChangesNothing) {
  for (const std::string verb : {"move", "copy"})
    for (const std::string from : {"/a/rows/0", "/a/rows/0/tags/1", "/a/point/1", "/a/s"})
      expect_clean_failures([&](Update& tx) {
        tx.doc("d").patch(fmt::format(R"([{{"op":"{}","from":"{}","path":"/a/rows/2"}}])", verb, from));
      });
  expect_clean_failures([](Update& tx) { tx.doc("d").merge(R"({"a":{"rows":[{"id":2}],"s":null}})"); });
}

TEST(FailedRead, FailsAnEditOfATextOrListAndChangesNothing) {
  expect_clean_failures([](Update& tx) { tx.doc("d").at("/a/s").text().splice(1, 1, "c"); });
  expect_clean_failures([](Update& tx) { tx.text("t").splice(5, 4, "words"); });
  expect_clean_failures([](Update& tx) { tx.list("l").erase(2); });
  expect_clean_failures([](Update& tx) { tx.list("l").move(2, 0); });
  expect_clean_failures([](Update& tx) { tx.list("l").set(1, "d"); });
}

}  // namespace
}  // namespace syncline::sim
