// Pins how documents lie in leaves. Stored documents must open in every later release, and seeds need equal
// rows for equal JSON.
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "crdt/document.h"
#include "tests/crdt/writers.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

std::string golden_document_bytes() {
  std::ostringstream bytes;
  bytes << std::ifstream(source_path("tests/crdt/golden/document.bin"), std::ios::binary).rdbuf();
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

}  // namespace
}  // namespace syncline
