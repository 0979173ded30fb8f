// Writes a document's leaves as an offline replica does, so that its edits name their record.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/document/calls.h"
#include "crdt/leaf_map.h"

namespace syncline {

struct OfflineEdit : LeafEdit {
  using LeafEdit::LeafEdit;

  static bool is_offline() { return true; }
  static bool takes_record_note(std::string_view /*leaf*/) { return true; }
};

// Calls write(at) in one change. at(pointer) returns a document::Writing.
template <class Write>
void write_offline(LeafMap& leaves, const ActorId& writer, std::uint64_t now, const Write& write) {
  OfflineEdit edit(leaves, writer, now);
  document::SinkOf sink(edit);
  write([&](std::string_view pointer) { return document::Writing(sink, {}, pointer); });
  EXPECT_FALSE(edit.failed());
}

inline std::string bytes_of(const LeafMap& leaves) {
  std::string bytes;
  leaves.append_bytes(bytes);
  return bytes;
}

// Returns the JSON, and behind it each conflict.
inline std::string read_with_conflicts(const LeafMap& leaves) {
  document::SourceOf source(leaves);
  const document::Reading reading(source, {});
  std::string text = reading.json().value_or("absent");
  for (const DocumentConflict& each : reading.conflicts()) text += ' ' + each.pointer + '=' + each.json;
  return text;
}

}  // namespace syncline
