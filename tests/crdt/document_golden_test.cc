// Pins how documents lie in leaves. Stored documents must open in every later release, and seeds need equal
// rows for equal JSON.
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "crdt/document.h"
#include "tests/crdt/offline_edit.h"
#include "tests/crdt/writers.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

std::string golden_document_bytes(const std::string& name = "document.bin") {
  std::ostringstream bytes;
  bytes << std::ifstream(source_path("tests/crdt/golden/" + name), std::ios::binary).rdbuf();
  return bytes.str();
}

std::string long_json_string() { return '"' + std::string(16'400, 'x') + '"'; }

TEST(GoldenDocument, ReadsWhole) {
  const auto stored = Document::from_bytes(golden_document_bytes());
  ASSERT_TRUE(stored);
  EXPECT_EQ(stored->json(), R"({"body":"tea","likes":3,"lines":[[2],{"id":1},[1.5,2],{"was":7},8],"long":)" +
                                long_json_string() + "}");
  EXPECT_EQ(stored->view().typed_places().size(), 2U);
}

TEST(GoldenDocument, IsWhatTheseCallsWrite) {
  Document made;
  ASSERT_TRUE(made.update(a, 0, [](auto& doc) {
    doc.put(R"({"body":"tea","likes":2,"lines":[{"id":1},[2],[1.5,2],7],"long":)" + long_json_string() + "}");
    doc.at("/body").text();
    doc.at("/likes").counter().add(1);
    doc.at("/lines/3").put(R"({"was":7})");
    doc.at("/lines").push_back("8");
    doc.at("/lines").move(1, 0);
  }));
  if (made.to_bytes() == golden_document_bytes()) return;
  const std::string path = testing::TempDir() + "document.bin";
  std::ofstream(path, std::ios::binary) << made.to_bytes();
  ADD_FAILURE() << "the layout has changed: compare with " << path;
}

// Has assignments, notes of lines and of records, a default, derived ids, and hidden edits.
LeafMap document_with_conflicts() {
  const std::string base = R"({"body":"one\ntwo\n","gone":[1],"lines":[{"t":"tea"}],"stock":10})";
  LeafMap ada;
  write_offline(ada, a, 10, [](const auto& at) { at("").put("{}"); });
  LeafMap former = ada;
  write_offline(former, c, 60, [](const auto& at) { at("/card").set(1); });
  write_offline(ada, a, 20, [&](const auto& at) {
    at("").erase(), at("").put(base), at("/body").make_text(), at("/stock").make_counter();
    at("/pins").put_if_absent("[1]");
  });
  LeafMap bob = ada;
  write_offline(ada, a, 30, [&](const auto& at) {
    at("").save(R"({"body":"one\nsix\n","lines":[{"t":"jam"},{"id":1}],"stock":8})", base);
  });
  write_offline(bob, b, 40, [&](const auto& at) {
    at("").save(R"({"body":"new\none\nlap\n","gone":[1,2],"lines":[{"t":"tea"},{"id":1}],"stock":-3})", base);
  });
  ada.merge(bob), ada.merge(former);
  return ada;
}

// Returns what the golden file reads, if it has these leaves.
std::string read_golden(const std::string& name, const LeafMap& leaves) {
  const auto stored = LeafMap::from_bytes(golden_document_bytes(name));
  if (stored && bytes_of(*stored) == bytes_of(leaves)) return read_with_conflicts(*stored);
  const std::string path = testing::TempDir() + name;
  std::ofstream(path, std::ios::binary) << bytes_of(leaves);
  return "the layout has changed: compare with " + path;
}

TEST(GoldenDocument, KeepsTiedPositionsNestedNotesAndWholeNulls) {
  const std::vector<std::string> whole{"/geo"};
  LeafMap ada;
  write_offline(ada, a, 10, [&](const auto& at) {
    at("").with_whole(whole).put(R"({"geo":{},"row":[1,2],"to":{}})");
    at("/geo").put("null"), at("/row/0").set(8), at("/row/1").set(9);
  });
  LeafMap bob = ada;
  write_offline(ada, a, 20, [](const auto& at) { at("").purge(), at("/to").erase(), at("/to").put("{}"); });
  write_offline(bob, b, 30, [](const auto& at) { at("/row/0").erase(), at("/to/flat").set(3); });
  ada.merge(bob);
  EXPECT_EQ(read_golden("document-purged.bin", ada), R"({"geo":null,"row":[9],"to":{}} /to/flat=3)");
}

TEST(GoldenDocument, KeepsItsConflicts) {
  EXPECT_EQ(read_golden("document-with-conflicts.bin", document_with_conflicts()),
            R"({"body":"new\none\nsixlap\n","lines":[{"t":"jam"},{"id":1}],"pins":[1],"stock":-3})"
            R"( /body="six" /body="lap" /card=1 /gone/-=2 /stock=8)");
}

}  // namespace
}  // namespace syncline
