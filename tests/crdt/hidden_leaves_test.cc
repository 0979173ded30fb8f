// Searches the histories in which one replica removes hidden leaves while a third writer's edit is on its
// way.
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "crdt/crdt.h"

namespace syncline {
namespace {

// A replica of one document.
class SweptDocument {
 public:
  // Applies a JSON Patch, or a move for an empty one. Each @ stands for the writer's word. An edit that
  // doesn't fit does nothing.
  SweptDocument after(char writer, std::string patch) const {
    for (std::size_t at = 0; (at = patch.find('@')) != std::string::npos;)
      patch.replace(at, 1, word_of(writer));
    SweptDocument next = *this;
    LeafEdit edit(next.state_, actor_of(writer), static_cast<std::uint64_t>(writer));
    Document::Writer<LeafEdit> root(WriteHome<LeafEdit>(edit, {}));
    patch.empty() ? root.at("/a").move(0, 1) : root.patch("[" + patch + "]");
    return edit.error() ? *this : next;
  }
  SweptDocument with(const SweptDocument& other) const {
    SweptDocument next = *this;
    next.state_.merge(other.state_);
    return next;
  }
  SweptDocument swept() const {
    SweptDocument next = *this;
    LeafEdit edit(next.state_, actor_of('s'), 's');
    document::SinkOf sink(edit);
    document::Writing(sink, {}).remove_hidden(document::Reading(sink, {}).hidden_edits());
    return next;
  }

  std::string json() const { return view().json().value_or(""); }
  bool shows(char writer) const { return json().find(word_of(writer)) != std::string::npos; }
  bool has_conflicts() const { return !view().conflicts().empty(); }
  bool stores(char writer) const {
    std::string bytes;
    state_.append_bytes(bytes);
    return bytes.find(word_of(writer)) != std::string::npos;
  }

 private:
  static std::string word_of(char writer) { return std::string("\"word of ") + writer + '"'; }
  static ActorId actor_of(char writer) { return *ActorId::from(std::string(ActorId::size_bytes, writer)); }
  Document::View<AloneHome> view() const { return Document::View<AloneHome>({state_, Place().path()}); }

  LeafMap state_;
};

constexpr std::array edits_around_erasures{
    "",
    R"({"op":"remove","path":"/a"})",
    R"({"op":"remove","path":"/a/0"})",
    R"({"op":"remove","path":"/o"})",
    R"({"op":"remove","path":"/o"},{"op":"add","path":"/o","value":{"new":@}})",
    R"({"op":"replace","path":"/a/0","value":@})",
    R"({"op":"replace","path":"/o","value":@})",
    R"({"op":"add","path":"/a/0","value":@})",
    R"({"op":"add","path":"/a/0/in","value":[@]})",
    R"({"op":"add","path":"/o/in","value":{"deep":@}})"};

void expect_harmless_sweep(const SweptDocument& start, const char* first, const char* second) {
  SCOPED_TRACE(start.json() + " " + first + " || " + second);
  const SweptDocument one = start.after('a', first);
  const SweptDocument both = one.with(start.after('b', second));
  const SweptDocument swept = both.swept();
  EXPECT_EQ(swept.json(), both.json());
  for (const char writer : {'a', 'b'})
    EXPECT_TRUE(!swept.stores(writer) || swept.shows(writer) || swept.has_conflicts());
  for (const SweptDocument* const seen : {&start, &one, &both}) {
    for (const char* const third : edits_around_erasures) {
      const SweptDocument late = seen->after('c', third);
      const SweptDocument merged = swept.with(late);
      const SweptDocument unswept = both.with(late);
      EXPECT_EQ(merged.json(), late.with(swept).json()) << third;
      // Only an edit that was hidden at the sweep may be missing.
      for (const char writer : {'a', 'b', 'c'})
        EXPECT_TRUE(merged.shows(writer) || !unswept.shows(writer) || (writer != 'c' && !both.shows(writer)))
            << writer << " after " << third;
    }
  }
}

TEST(HiddenLeaves, AreAllThatErasuresHideAndNothingThatLateEditsNeed) {
  for (const std::string element : {"1", "{}"}) {
    const SweptDocument start =
        SweptDocument().after('0', R"({"op":"add","path":"","value":{"o":{},"a":[)" + element + ",2]}}");
    ASSERT_NE(start.json(), "");
    for (const char* const first : edits_around_erasures)
      for (const char* const second : edits_around_erasures) expect_harmless_sweep(start, first, second);
  }
}

}  // namespace
}  // namespace syncline
