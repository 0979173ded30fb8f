#include "bindings/pinned_json.h"

#include <utility>
#include <vector>

#include "bindings/call.h"
#include "crdt/document/calls.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/layout.h"
#include "crdt/document/rendering.h"

namespace syncline::bindings {
namespace {

using document::append_string;
using document::Reading;

// Passes leaves on, and notes whether a reader has met a text, a counter or a whole object. So only a record
// with those or with arrays pays for a second walk, which finds their places.
class KindSpotter final : public document::Source {
 public:
  explicit KindSpotter(Source& source) : source_(source) {}

  bool has_met_kind() const { return has_met_kind_; }

  const sequence::Index& index(std::string_view object) override { return source_.index(object); }
  std::string_view rendered(std::string_view path) const override { return source_.rendered(path); }

 private:
  void look_at(const LiveDotView& dot) {
    using document::Form;
    const Form form{dot.bytes.empty() ? '\0' : dot.bytes.front()};
    has_met_kind_ |=
        form == Form::text || form == Form::counter || form == Form::pieces || dot.bytes.starts_with('{');
  }
  void each_live(std::string_view leaf, const See& see) override {
    source_.for_each_live(leaf, [&](const LiveDotView& dot) { look_at(dot), see(dot); });
  }
  void each_leaf(std::string_view prefix, std::string_view from, const Visit& visit) override {
    source_.scan_from(prefix, from, [&](std::string_view leaf, std::span<const LiveDotView> live) {
      for (const LiveDotView& dot : live) look_at(dot);
      return visit(leaf, live);
    });
  }

  Source& source_;
  bool has_met_kind_ = false;
};

void append_list(std::string& text, std::string_view name, const std::vector<std::string>& strings) {
  if (text.back() != '{') text += ',';
  append_string(text, name);
  text += ":[";
  for (const std::string& each : strings) {
    if (text.back() != '[') text += ',';
    append_string(text, each);
  }
  text += ']';
}

void append_kinds(std::string& text, const document::Survey& parts) {
  std::vector<std::string> texts, counters;
  for (const TypedPlace& typed : parts.typed_places)
    (typed.type == Type::text ? texts : counters).push_back(typed.pointer);
  if (!counters.empty()) append_list(text, "counters", counters);
  if (!texts.empty()) append_list(text, "texts", texts);
  if (!parts.whole.empty()) append_list(text, "whole", parts.whole);
}

// A place inside one value has no parts of its own.
document::Survey parts_at(document::Source& source, std::string_view path, std::string_view pointer) {
  const auto steps = document::parse_pointer(pointer);
  if (!steps) return {};
  const document::Reach reached = document::reach(source, Place::at(path), *steps);
  return reached.rest.empty() ? document::survey(source, reached.spot, {}, document::Survey::Scope::arrays)
                              : document::Survey();
}

}  // namespace

PinnedJson PinnedJson::read(document::Source& leaves, std::string_view path, std::string_view pointer) {
  KindSpotter source(leaves);
  const Reading place(source, Place::at(path), pointer);
  auto found = place.json();
  if (!found) return {};
  const std::string pinned = place.pinned().value_or("");
  std::string text = R"({"pointer":)";
  append_string(text, pinned);
  document::Survey parts;
  if (found->front() != '[' && found->front() != '{') {
    for (const auto& typed : place.typed_places())
      text += typed.type == Type::text ? R"(,"kind":"text")" : R"(,"kind":"counter")";
  } else if (source.has_met_kind() || found->find('[') != std::string::npos ||
             pinned.find("/@") != std::string::npos) {  // A whole element may have no register.
    parts = parts_at(leaves, path, pointer);
  }
  append_kinds(text, parts);
  text += R"(,"arrays":{)";
  for (const auto& array : parts.arrays) append_list(text, array.pointer, array.steps);
  return {std::move(*found), text + "}}"};
}

void PinnedJson::copy_to(sl_bytes* json_out, sl_bytes* identities_out) const {
  sl_bytes& first = required(json_out, "json");
  sl_bytes& second = required(identities_out, "identities");
  first = copy_out(json);
  second = copy_out(identities);
}

}  // namespace syncline::bindings
