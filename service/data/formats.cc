#include "service/data/formats.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "crdt/document/json_tree.h"
#include "crdt/document/layout.h"
#include "service/data/exact_json.h"
#include "service/data/typed_path.h"
#include "store/core/operations/json.h"
#include "store/disk/leaf_group.h"

namespace syncline::service {
namespace {

// ---- reading ----

// Finds out at which edges a span covers text that is typed later. The span's own mark doesn't say that where
// another mark hides a part of it.
class SpanEdges {
 public:
  SpanEdges(const std::vector<sequence::Mark>& marks, const sequence::Order& order) {
    for (const sequence::Mark& mark : marks) {
      const auto range = mark.range(order);
      if (!range || range->begin == range->end) continue;
      note(begins_, range->begin, mark, mark.begin.side == Side::left);
      note(ends_, range->end, mark, mark.end.side == Side::right);
    }
  }

  const char* expand_of(const TextSpan& span) const {
    const bool after = expands(ends_, begins_, span.range.end, span);
    if (expands(begins_, ends_, span.range.begin, span)) return after ? "both" : "before";
    return after ? "after" : "none";
  }

 private:
  struct Edge {
    const sequence::Mark* mark = nullptr;
    bool expands = false;
  };
  // The edge of the newest mark, by attribute and position.
  using Edges = std::map<std::pair<std::string_view, std::size_t>, Edge>;

  static void note(Edges& edges, std::size_t at, const sequence::Mark& mark, bool expands) {
    Edge& edge = edges[{mark.attribute, at}];
    if (edge.mark == nullptr || mark.beats(*edge.mark)) edge = {&mark, expands};
  }
  static bool expands(const Edges& own, const Edges& facing, std::size_t at, const TextSpan& span) {
    const auto edge = own.find({span.attribute, at});
    if (edge != own.end() && edge->second.mark->value == span.value) return edge->second.expands;
    const auto hiding = facing.find({span.attribute, at});
    return hiding != facing.end() && !hiding->second.expands;
  }

  Edges begins_;
  Edges ends_;
};

// Finds the members of a document that are one value, although they are arrays or objects. Leaves out those
// that are so only for their size or depth, as they will be again after an import.
template <LeafReader R>
class WholeFinder {
 public:
  WholeFinder(R& reader, Place place) : source_(reader), place_(place) {
    bool may_have = false;
    reader.scan(leaf_prefix(place, Type::document), [&](std::string_view, std::span<const LiveDotView> live) {
      may_have = std::ranges::any_of(live, may_be_whole);
      return !may_have;
    });
    const auto json = may_have ? document::Reading(source_, place).json() : std::nullopt;
    if (json) visit(parse_document(*json).root(), false);
  }

  std::vector<std::string> take_pointers() { return std::move(pointers_); }

 private:
  static constexpr std::size_t bytes_max = std::size_t{256} << 10;

  void visit(const document::JsonNode& json, bool is_element) {
    if (json.levels() == 0 || (is_element && json.levels() == 1)) return;
    const document::Spot spot = document::reach(source_, place_, steps_).spot;
    if (spot.is_one_value()) {
      if (!is_element && json.text().size() <= bytes_max && spot.depth() + 2 <= document::place_depth_max)
        pointers_.push_back(document::pointer_of(steps_));
      return;
    }
    std::size_t at = 0;
    for (const document::JsonNode& child : json.children()) {
      steps_.push_back(json.is_array() ? std::to_string(at++) : std::string(child.name()));
      visit(child, json.is_array());
      steps_.pop_back();
    }
  }

  document::SourceOf<R> source_;
  Place place_;
  std::vector<std::string> steps_;
  std::vector<std::string> pointers_;
};

// Walks through all objects under a key.
template <LeafReader R>
class FormatFinder {
 public:
  FormatFinder(R& reader, std::string_view key) : reader_(reader) {
    const std::string path = Place(key).path();
    for (const Type type : types_at(reader, key)) visit(Place::at(path), type);
  }

  Json take_formats() { return std::move(formats_); }
  Json take_places() { return std::move(places_); }

 private:
  static bool may_have_formats(Type type) { return traits_of(type).can_nest || type == Type::text; }

  void visit(Place place, Type type) {
    if (type == Type::text) add_text(place, here());
    if (type == Type::document) add_document(place);
    std::vector<std::tuple<Json, std::string, Type>> children;  // Each with its step and its place.
    if (is_map(type)) {
      for_each_child(reader_, place, type, {}, [&](std::string_view name, Type child) {
        if (may_have_formats(child))
          children.emplace_back(TypedPath::step_to(type, member_name(name)), child_path(place, type, name),
                                child);
        return true;
      });
    } else if (type == Type::list) {
      std::size_t at = 0;
      for (const ListItem& item : sequence::list_items(reader_, place)) {
        if (item.type && may_have_formats(*item.type))
          children.emplace_back(at, child_path(place, type, item.id), *item.type);
        ++at;
      }
    }
    for (const auto& [step, path, child] : children) {
      steps_.push_back(step);
      visit(Place::at(path), child);
      steps_.erase(steps_.size() - 1);
    }
  }

  Json here() const { return steps_.empty() ? Json::object() : Json{{"path", steps_}}; }

  void add_document(Place place) {
    const Document::View<ReadHome<R>> document(ReadHome<R>(reader_, place.path()));
    for (const TypedPlace& inner : document.typed_places()) {
      Json entry = here();
      entry["pointer"] = inner.pointer;
      if (inner.type == Type::text) add_text(Place::at(inner.path), entry);
      entry["type"] = type_name(inner.type);
      places_.push_back(std::move(entry));
    }
    for (const std::string& pointer : WholeFinder<R>(reader_, place).take_pointers())
      places_.emplace_back(here()).update({{"pointer", pointer}, {"type", "whole"}});
  }

  void add_text(Place place, const Json& where) {
    const auto marks = sequence::read_marks(leaf_prefix(place, Type::text), sequence::scan_of(reader_));
    if (marks.empty()) return;
    sequence::with_index(reader_, place, Type::text, [&](const sequence::Index& index) {
      const SpanEdges edges(marks, index.order);
      for (const TextSpan& span : sequence::spans_of(marks, index.order)) {
        formats_.emplace_back(where).update({{"begin", span.range.begin},
                                             {"end", span.range.end},
                                             {"attribute", value_to_json(span.attribute)},
                                             {"value", for_javascript(value_to_json(span.value))},
                                             {"expand", edges.expand_of(span)}});
      }
    });
  }

  R& reader_;
  Json steps_ = Json::array();
  Json formats_ = Json::array();
  Json places_ = Json::array();
};

// ---- writing ----

// A text, or a place in a document.
class EntryPlace {
 public:
  EntryPlace(const std::string& key, const Json& entry) : path_(key, entry) {
    if (entry.contains("pointer")) pointer_ = text_in(entry, "pointer");
  }

  TextWriter text(Transaction& leaves) const {
    if (pointer_) return in_document(leaves).text();
    const std::string place = path_.place(leaves, Type::text);
    return TextWriter(WriteHome<Transaction>(leaves, Place::at(place)));
  }
  Document::Writer<Transaction> in_document(Transaction& leaves) const {
    const std::string place = path_.place(leaves, Type::document);
    return Document::Writer<Transaction>(WriteHome<Transaction>(leaves, Place::at(place)))
        .at(pointer_.value_or(""));
  }
  void make_whole(Transaction& leaves) const {
    const std::string place = path_.place(leaves, Type::document);
    const auto steps = document::parse_pointer(pointer_.value_or(""));
    if (!steps) return leaves.fail(steps.error());
    document::SourceOf source(leaves);
    const document::Reach reached = document::reach(source, Place::at(place), *steps);
    if (reached.spot.is_one_value() || !reached.rest.empty()) return;
    Document::Writer<Transaction> part = in_document(leaves);
    const std::optional<std::string> json = part.json();
    if (!json) return;
    part.put("null");  // A put of the same value would write nothing.
    part.with_whole({""}).put(*json);
  }

 private:
  TypedPath path_;
  std::optional<std::string> pointer_;
};

using EntryWrite = std::function<void(Transaction&)>;

EntryWrite place_write(const std::string& key, const Json& entry) {
  const bool has_form = has_members(entry, {"pointer", "type"}, {"path"});
  if (!has_form || (entry["type"] != "text" && entry["type"] != "pn_counter" && entry["type"] != "whole"))
    throw invalid(
        R"(each of the "places" must be like {"pointer":"/body","type":"text"}, a pn_counter, or whole)");
  if (entry["type"] == "whole")
    return [place = EntryPlace(key, entry)](Transaction& leaves) { place.make_whole(leaves); };
  return [place = EntryPlace(key, entry), is_text = entry["type"] == "text"](Transaction& leaves) {
    is_text ? static_cast<void>(place.text(leaves)) : static_cast<void>(place.in_document(leaves).counter());
  };
}

EntryWrite format_write(const std::string& key, const Json& entry) {
  if (!has_members(entry, {"begin", "end", "attribute", "value"}, {"expand", "path", "pointer"}))
    throw invalid(
        R"(each of the "formats" must be like {"begin":0,"end":3,"attribute":"bold","value":true})");
  const auto expand = operations::expand_named(entry.contains("expand") ? text_in(entry, "expand") : "after");
  if (!expand) throw invalid(std::string(R"("expand" must be )") + operations::expand_names);
  const Value attribute = value_in(entry["attribute"]);
  if (attribute.text() == nullptr) throw invalid(R"("attribute" must be a string)");
  const TextSpan span{
      {count_in(entry, "begin"), count_in(entry, "end")}, *attribute.text(), value_in(entry["value"])};
  return [place = EntryPlace(key, entry), span, edges = *expand](Transaction& leaves) {
    place.text(leaves).mark(span.range, span.attribute, span.value, edges);
  };
}

std::vector<EntryWrite> entry_writes(const std::string& key, const Json& entries,
                                     EntryWrite (*parse)(const std::string&, const Json&)) {
  if (!entries.is_array()) throw invalid(R"("formats" and "places" must be arrays)");
  std::vector<EntryWrite> writes;
  for (const Json& entry : entries) writes.push_back(parse(key, entry));
  return writes;
}

void write_entries(Transaction& leaves, const std::vector<EntryWrite>& writes) {
  for (const EntryWrite& write : writes)
    if (!leaves.failed()) write(leaves);
}

}  // namespace

bool may_be_whole(const LiveDotView& dot) {
  return dot.bytes.starts_with('{') || dot.bytes.starts_with('[') ||
         dot.bytes.starts_with(static_cast<char>(document::Form::pieces));
}

void add_formats(Reader& reader, std::string_view key, Json& form) {
  FormatFinder<Reader> finder(reader, key);
  if (Json formats = finder.take_formats(); !formats.empty()) form["formats"] = std::move(formats);
  if (Json places = finder.take_places(); !places.empty()) form["places"] = std::move(places);
}

// The spans of one attribute never overlap, so removing one leaves the others as they are.
Json format_edits(const Json& present, const Json& wanted) {
  const auto texts_of = [](const Json& formats) {
    std::set<std::string> texts;
    for (const Json& format : formats) texts.insert(json_text(format));
    return texts;
  };
  const std::set<std::string> present_texts = texts_of(present);
  const std::set<std::string> wanted_texts = texts_of(wanted);
  Json edits = Json::array();
  for (const Json& format : present)
    if (!wanted_texts.contains(json_text(format))) edits.emplace_back(format)["value"] = nullptr;
  for (const Json& format : wanted)
    if (!present_texts.contains(json_text(format))) edits.push_back(format);
  return edits;
}

std::function<void(Update&)> formats_step(const std::string& key, const Json& form, OtherFormats others) {
  Json wanted = form.value("formats", Json::array());
  entry_writes(key, wanted, format_write);  // Refuses bad ones before the change begins.
  return
      [key, wanted = std::move(wanted), removes = others == OtherFormats::remove && form.contains("formats"),
       places = entry_writes(key, form.value("places", Json::array()), place_write)](Update& update) {
        Transaction& leaves = update.leaves();
        write_entries(leaves, places);
        if (leaves.failed()) return;
        const Json present = removes ? FormatFinder<Transaction>(leaves, key).take_formats() : Json::array();
        write_entries(leaves, entry_writes(key, format_edits(present, wanted), format_write));
      };
}

}  // namespace syncline::service
