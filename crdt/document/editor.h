// Edits the places of one document by their steps, whether they have leaves or lie inside a value.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/document/calls.h"
#include "crdt/document/creating.h"
#include "crdt/document/layout.h"

namespace syncline::document {

// These read a place for the Editor and for views.
std::optional<std::string> json_at(Source& source, Place document, Steps steps);
std::optional<std::size_t> array_size_at(Source& source, Place document, Steps steps);

// Returns the base that says that a place was absent, before it became `json`.
inline std::string_view empty_base_for(const JsonNode& json) {
  return json.is_object() ? "{}" : json.is_array() ? "[]" : "null";
}

// A call that can't be done fails the change, with an error that names the operation and the place.
class Editor {
 public:
  // `document` and `operation` must outlive the editor.
  Editor(Sink& sink, Place document, std::string_view operation)
      : sink_(sink), document_(document), operation_(operation), integers_(sink.hints().integers) {}

  // Returns the JSON at a place, or nothing.
  std::optional<std::string> json(Steps steps) const { return json_at(sink_, document_, steps); }
  // Returns the kind of value at a place, or nothing. Unlike json(), it doesn't read what is below.
  std::optional<JsonKind> kind(Steps steps) const;
  // Returns the number of elements, or nothing if the place isn't an array.
  std::optional<std::size_t> array_size(Steps steps) const { return array_size_at(sink_, document_, steps); }

  // Makes a place read as given. It may be a new member, or "-" for a new last element.
  void put(Steps steps, const JsonNode& json);
  // Like put(), but writes only what differs from `base`.
  void put(Steps steps, const JsonNode& json, const JsonNode& base);
  // Writes a default into an absent place.
  void put_default(Steps steps, const JsonNode& json);
  // Like put(), but writes a scalar even if it is there already, and ends the conflicts at and below the
  // place.
  void assign(Steps steps, const JsonNode& json);
  // Like put(), but inserts if the place is in an array.
  void add(Steps steps, const JsonNode& json);
  // Like add(), for the `json` that stands at `from`. Its texts, counters and whole values keep their kind.
  void add_from(Steps from, Steps to, const JsonNode& json, bool erases);
  // Returns false if there was nothing.
  bool erase(Steps steps);
  // Moves an element of the array at `steps`.
  void move(Steps steps, std::size_t from, std::size_t to);
  // Makes an absent place an empty array, for an insertion.
  void begin_array(Steps steps);
  // Replaces the identities of elements by their positions, which the other calls expect.
  void unpin(std::span<std::string> steps) const {
    name_elements(sink_, document_, steps, ElementNames::positions);
  }
  // Fails the change if the pointer has a position that may name another element than when `base` was read.
  void require_same_elements(std::string_view pointer, std::string_view base);
  // Makes a place a text or a counter unless it is one. Returns the path of its content.
  std::string convert(Steps steps, Form form, Conversion reason, const Dot* unfolded = nullptr);

  void refuse(Errc code, Steps steps, std::string_view why);
  // Fails the change and returns nothing unless the text is JSON. Marks the parts that the hints call whole.
  std::optional<JsonTree> parse(std::string_view json, std::string_view what = {});
  bool failed() const { return sink_.failed(); }
  // Leaves notes that name the edited objects, if the edits need any (crdt/document/record_notes.h).
  void finish();

 private:
  // `put_over_unseen` replaces a part of a value that the caller never saw, so the value becomes a conflict.
  enum class Edit { put, put_over_unseen, add, erase };

  Reach reach_to(Steps steps) const { return reach(sink_, document_, steps, &naming_); }
  void end_conflicts(Steps steps);
  void write_below_erased(const Reach& reached, const JsonNode& base, const JsonNode& json);
  bool has_edited(const Spot& spot, Steps steps) const;
  bool shows_its_element(Steps element, const JsonNode& base) const;
  bool check_levels(Steps steps, const JsonNode& json);
  bool replace_element(const Spot& spot, Steps steps, const JsonNode& json, const JsonNode* base = nullptr);
  void put_at(const Spot& spot, const JsonNode& json, const JsonNode* base = nullptr);
  bool edit_beyond(const Reach& reached, Steps steps, Edit edit, const JsonNode* json);
  std::optional<std::string> spliced(const JsonNode& value, Steps steps, std::size_t first, Edit edit,
                                     std::string_view json);
  void refuse_missing(Steps steps, std::size_t existing, std::optional<std::size_t> array_size = {});

  Sink& sink_;
  Place document_;
  std::string_view operation_;
  Integers integers_;
  mutable Dot naming_;  // Of the last reach_to().
};

// Apply a JSON Merge Patch (RFC 7396) or a JSON Patch (RFC 6902) to the place at `steps`.
void apply_merge_patch(Editor& editor, std::vector<std::string>& steps, const JsonNode& patch);
void apply_patch(Editor& editor, Steps steps, const JsonNode& patch);

}  // namespace syncline::document
