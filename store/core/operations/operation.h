// One write to one object, as data. The C interface and the HTTP API parse their arguments into an
// Operation, and apply() does the rest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "crdt/export.h"
#include "store/core/operations/path.h"

namespace syncline::operations {

// Adds to a counter. A negative amount spends the rights of a bounded counter.
struct Add {
  std::int64_t by = 0;
};
// Writes a register or a flag, even if it has this value: that matters if a peer writes concurrently.
struct SetValue {
  Value value{};
};
// Counts a value in a Uniques, or a number in a Histogram.
struct CountValue {
  Value value{};
};

// These move the rights of a bounded counter, like BasicBoundedWriter::give() and take_over().
struct GiveRights {
  ActorId to{};
  std::int64_t amount = 0;
};
struct TakeOverRights {
  ActorId lost{};
};

// These change a set.
struct InsertElement {
  Value element{};
};
struct EraseElement {
  Value element{};
};

// Sets fields of an LwwMap.
struct SetFields {
  std::vector<std::pair<std::string, Value>> fields{};
};
// Erases a field of an LwwMap, or a child of an OrMap.
struct EraseName {
  std::string name{};
};

// These change a text. Positions count code points.
struct SpliceText {
  std::optional<std::size_t> at{};  // Empty for the end.
  std::size_t erased = 0;
  std::string inserted{};
};
struct AssignText {
  std::string text{};
};
struct MarkText {
  TextSpan span{};
  Expand expand = Expand::after;
};

// These change a list.
struct InsertItem {
  std::optional<std::size_t> at{};  // Empty for the end.
  Value value{};
  std::optional<Type> type{};  // If set, inserts an empty object instead of the value.
};
struct EraseItem {
  ElementName element;
};
struct SetItem {
  ElementName element;
  Value value{};
};
struct MoveItem {
  ElementName element;
  std::size_t to = 0;
};

// These change a document. All JSON is text, so that numbers keep their digits. A document also takes Add and
// the actions of a text, which first make the place a counter or a text.
struct PutJson {
  std::string json{};
  std::optional<std::string> base{};  // If set, writes only what differs from this JSON.
};
struct SetJson {
  std::string json{};  // It is written even if the place has it already, which ends the conflicts there.
};
struct PutJsonIfAbsent {
  std::string json{};  // A default, which yields to each concurrent write.
};
struct MergeJson {
  std::string json{};           // A JSON Merge Patch (RFC 7396).
  bool needs_existing = false;  // Fails with `invalid_argument` if the place is absent.
};
struct PatchJson {
  std::string json{};  // A JSON Patch (RFC 6902).
};
struct EraseJson {};
struct InsertJson {
  std::optional<std::size_t> at{};  // Empty for the end.
  std::string json{};
};
struct MoveJson {
  std::size_t from = 0;
  std::size_t to = 0;
};
struct MakeText {};
struct MakeCounter {};

using Action = std::variant<Add, SetValue, CountValue, InsertElement, EraseElement, SetFields, EraseName,
                            SpliceText, AssignText, MarkText, InsertItem, EraseItem, SetItem, MoveItem,
                            PutJson, MergeJson, PatchJson, EraseJson, InsertJson, MoveJson, MakeText,
                            MakeCounter, GiveRights, TakeOverRights, SetJson, PutJsonIfAbsent>;

struct Operation {
  Path path;
  std::vector<Type> types{};  // The types that the object may have. A new object gets the first one.
  Action action;
  OtherTypes others = OtherTypes::refuse;
  std::string pointer{};  // A place in a document, as a JSON Pointer (RFC 6901). Other types ignore it.
  // The member by which a put, merge or patch of a document matches elements. Empty for the usual names.
  std::string identified_by{};
  // Pointers into the JSON of the action. Those parts are stored as one value, which never merges by parts.
  std::vector<std::string> whole{};
  bool has_exact_integers = false;  // No long integer in the JSON is a rounded copy of the stored one.
};

// Writes the operation into an open change, unless the change has failed. Fails the change with `wrong_type`
// if the object's type has no such action, and otherwise like Path::to_write() and the type's own writer.
SYNCLINE_EXPORT void apply(Transaction& transaction, const Operation& operation);
// Like apply(), but returns false if a put with a base has lost to an erasure, as save() of a document does.
SYNCLINE_EXPORT bool save(Transaction& transaction, const Operation& operation);

}  // namespace syncline::operations
