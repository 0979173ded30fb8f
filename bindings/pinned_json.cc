#include "bindings/pinned_json.h"

#include <algorithm>
#include <utility>

#include "bindings/call.h"
#include "crdt/document/calls.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/layout.h"

namespace syncline::bindings {
namespace {

using document::append_string;
using document::Reading;

// Returns a pointer without as many steps as `prefix` has.
std::string_view pointer_behind(std::string_view pointer, std::string_view prefix) {
  for (const char c : prefix)
    if (c == '/') pointer.remove_prefix(std::min(pointer.find('/', 1), pointer.size()));
  return pointer;
}

// Passes leaves on, and notes whether a reader has met the marker of a counter. So only a record with
// counters pays for a second walk, which finds their places.
class CounterSpotter final : public document::Source {
 public:
  explicit CounterSpotter(Source& source) : source_(source) {}

  bool has_met_counter() const { return has_met_counter_; }

  const sequence::Index& index(std::string_view object) override { return source_.index(object); }
  std::string_view rendered(std::string_view path) const override { return source_.rendered(path); }

 private:
  void each_live(std::string_view leaf, const See& see) override { source_.for_each_live(leaf, see); }
  void each_leaf(std::string_view prefix, std::string_view from, const Visit& visit) override {
    source_.scan_from(prefix, from, [&](std::string_view leaf, std::span<const LiveDotView> live) {
      for (const LiveDotView& dot : live)
        has_met_counter_ |= dot.bytes.starts_with(static_cast<char>(document::Form::counter));
      return visit(leaf, live);
    });
  }

  Source& source_;
  bool has_met_counter_ = false;
};

void append_counters(std::string& text, const Reading& place, std::string_view pinned) {
  text += R"(,"counters":[)";
  for (const auto& typed : place.typed_places()) {
    if (typed.type == Type::text) continue;
    if (text.back() != '[') text += ',';
    append_string(text, pointer_behind(typed.pointer, pinned));
  }
  text += ']';
}

}  // namespace

PinnedJson PinnedJson::read(document::Source& leaves, std::string_view path, std::string_view pointer) {
  CounterSpotter source(leaves);
  const Reading place(source, Place::at(path), pointer);
  auto found = place.json();
  if (!found) return {};
  const std::string pinned = place.pinned().value_or("");
  std::string text = R"({"pointer":)";
  append_string(text, pinned);
  if (found->front() != '[' && found->front() != '{') {
    for (const auto& typed : place.typed_places())
      text += typed.type == Type::text ? R"(,"kind":"text")" : R"(,"kind":"counter")";
  } else if (source.has_met_counter()) {
    append_counters(text, place, pinned);
  }
  text += R"(,"arrays":{)";
  if (found->find('[') != std::string::npos) {
    for (const auto& array : place.arrays()) {
      if (text.back() != '{') text += ',';
      append_string(text, pointer_behind(array.pointer, pinned));
      text += ":[";
      for (const std::string& identity : array.steps) {
        if (text.back() != '[') text += ',';
        append_string(text, identity);
      }
      text += ']';
    }
  }
  return {std::move(*found), text + "}}"};
}

void PinnedJson::copy_to(sl_bytes* json_out, sl_bytes* identities_out) const {
  sl_bytes& first = required(json_out, "json");
  sl_bytes& second = required(identities_out, "identities");
  first = copy_out(json);
  second = copy_out(identities);
}

}  // namespace syncline::bindings
