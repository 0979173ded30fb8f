#include "service/data/restoring.h"

#include <fmt/core.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "crdt/assigning.h"
#include "crdt/key_logic.h"
#include "service/data/exact_json.h"
#include "service/data/formats.h"
#include "service/data/typed_path.h"
#include "store/core/operations/json.h"

namespace syncline::service {
namespace {

using PieceWrite = std::function<void(Transaction&, Place)>;

// The part of a text, list or array that a piece replaces.
class PieceRange {
 public:
  explicit PieceRange(const Json& piece)
      : at_(count_in(piece, "at")), erased_(count_in(piece, "erase")), size_(count_in(piece, "size")) {
    if (at_ > size_ || erased_ > size_ - at_) throw invalid(R"("at" and "erase" must stay within "size")");
  }

  std::size_t at() const { return at_; }
  std::size_t erased() const { return erased_; }
  // Fails the change if another writer has shifted the positions.
  bool fits(Transaction& leaves, std::size_t size) const {
    if (size != size_)
      leaves.fail({Errc::aborted,
                   fmt::format("the size is {}, not {}, so the key has changed meanwhile", size, size_)});
    return !leaves.failed();
  }

 private:
  std::size_t at_;
  std::size_t erased_;
  std::size_t size_;
};

Json typed_value(const Json& piece) { return parse_json(json_text(piece["value"])); }

Json array_in(const Json& piece) {
  Json array = typed_value(piece);
  if (!array.is_array()) throw invalid(R"(this "value" must be an array)");
  return array;
}

std::vector<Value> values_in(const Json& piece) {
  std::vector<Value> values;
  for (const Json& element : array_in(piece)) values.push_back(value_in(element));
  return values;
}

std::string inserted_text(const Json& piece) { return text_in({{"value", typed_value(piece)}}, "value"); }

PieceWrite put_scalar(const Json& piece, Type type) {
  return [value = value_in(typed_value(piece)), type](Transaction& leaves, Place place) {
    assign_scalar(leaves, place, type, value);
    if (scalar_reading(leaves, place, type).value_or(false) == value) return;
    if (!is_summary(type) || summary_reading(leaves, place, type) != value)
      leaves.fail(refused(Errc::wrong_type, "restore", type, place, "it can't go back; erase the key first"));
  };
}

PieceWrite put_fields(const Json& piece) {
  const Json given = typed_value(piece);
  if (!given.is_object()) throw invalid(R"(the "value" of a map must be an object)");
  std::vector<std::pair<std::string, Value>> fields;
  for (const auto& field : given.items()) fields.emplace_back(name_in(field.key()), value_in(field.value()));
  return [fields = std::move(fields)](Transaction& leaves, Place place) {
    for (const auto& [name, value] : fields)
      if (!leaves.failed()) map_set(leaves, place, name, value);
  };
}

PieceWrite remove_fields(const Json& piece) {
  std::vector<std::string> names;
  for (const Json& name : array_in(piece)) names.push_back(name_in(name));
  return [names = std::move(names)](Transaction& leaves, Place place) {
    for (const std::string& name : names)
      if (!leaves.failed()) map_remove(leaves, place, name);
  };
}

// An object comes as {"type":TYPE}, and begins empty.
PieceWrite splice_list(const Json& piece) {
  std::vector<ListItem> items;
  for (const Json& element : array_in(piece)) {
    const auto type = has_members(element, {"type"}) ? type_of_name(text_in(element, "type")) : std::nullopt;
    items.push_back({{}, type ? Value() : value_in(element), type});
  }
  return [range = PieceRange(piece), items = std::move(items)](Transaction& leaves, Place place) {
    if (!range.fits(leaves, ListWriter(WriteHome<Transaction>(leaves, place)).size())) return;
    sequence::list_erase(leaves, place, range.at(), range.erased());
    for (std::size_t i = 0; i < items.size() && !leaves.failed(); ++i)
      sequence::list_insert(leaves, place, range.at() + i, items[i].value, items[i].type);
  };
}

PieceWrite document_write(const Json& piece, const std::string& how) {
  const auto writer = [pointer = piece.contains("pointer") ? text_in(piece, "pointer") : ""](
                          Transaction& leaves, Place place) {
    return Document::Writer<Transaction>(WriteHome<Transaction>(leaves, place)).at(pointer);
  };
  if (how == "erase") return [writer](Transaction& leaves, Place place) { writer(leaves, place).erase(); };
  const document::JsonTree tree = parse_document(json_text(piece["value"]));
  const document::JsonNode& value = tree.root();
  if (how == "put") {
    return [writer, json = std::string(value.text())](Transaction& leaves, Place place) {
      writer(leaves, place).put(json);
    };
  }
  if (how != "splice") return nullptr;
  if (value.kind() == document::JsonKind::string) {
    return [writer, range = PieceRange(piece), inserted = value.string()](Transaction& leaves, Place place) {
      TextWriter text = writer(leaves, place).text();
      if (range.fits(leaves, text.size())) text.splice(range.at(), range.erased(), inserted);
    };
  }
  if (!value.is_array()) return nullptr;
  std::vector<std::string> elements;
  for (const document::JsonNode& element : value.children()) elements.emplace_back(element.text());
  return
      [writer, range = PieceRange(piece), elements = std::move(elements)](Transaction& leaves, Place place) {
        auto array = writer(leaves, place);
        if (!range.fits(leaves, array.size())) return;
        for (std::size_t i = 0; i < range.erased() && !leaves.failed(); ++i)
          array.at("/" + std::to_string(range.at())).erase();
        for (std::size_t i = 0; i < elements.size() && !leaves.failed(); ++i)
          array.insert(range.at() + i, elements[i]);
      };
}

// Returns null if the type takes no such piece.
PieceWrite piece_write(const Json& piece, Type type, const std::string& how) {
  if (how != "erase" && !piece.contains("value")) return nullptr;
  if (type == Type::document) return document_write(piece, how);
  if (how == "erase") return [type](Transaction& leaves, Place place) { erase_object(leaves, place, type); };
  if (how == "put" && shape_of(type) == Shape::scalar && type != Type::text) return put_scalar(piece, type);
  if (how == "add" && type == Type::lww_map) return put_fields(piece);
  if (how == "remove" && type == Type::lww_map) return remove_fields(piece);
  if (how == (type == Type::mv_register ? "put" : "add") && shape_of(type) == Shape::elements) {
    return [type, values = values_in(piece)](Transaction& leaves, Place place) {
      assign_elements(leaves, place, type, values);
    };
  }
  if (how == "remove" && operations::is_set(type) && type != Type::g_set) {
    return [type, values = values_in(piece)](Transaction& leaves, Place place) {
      for (const Value& value : values)
        if (!leaves.failed()) set_erase(leaves, type, place, value.to_bytes());
    };
  }
  if (how == "splice" && type == Type::list) return splice_list(piece);
  if (how != "splice" || type != Type::text) return nullptr;
  return [range = PieceRange(piece), inserted = inserted_text(piece)](Transaction& leaves, Place place) {
    TextWriter text(WriteHome<Transaction>(leaves, place));
    if (range.fits(leaves, text.size())) text.splice(range.at(), range.erased(), inserted);
  };
}

}  // namespace

std::function<void(Update&)> restore_step(const Json& piece) {
  const std::string key = name_in(piece["restore"]);
  if (has_members(piece, {"restore"}, {"formats", "places"}))
    return formats_step(key, piece, OtherFormats::keep);
  if (!has_members(piece, {"restore", "type", "how"}, {"path", "pointer", "value", "at", "erase", "size"}))
    throw invalid(R"(a piece must be like {"restore":"tags","type":"or_set","how":"add","value":["new"]})");
  const auto type = type_of_name(text_in(piece, "type"));
  const bool may_fit = type && (*type == Type::document || !piece.contains("pointer"));
  PieceWrite write = may_fit ? piece_write(piece, *type, text_in(piece, "how")) : nullptr;
  if (!type || !write)
    throw invalid(
        fmt::format("the type {:.100} doesn't take this restore operation: check how, value and pointer",
                    json_text(piece["type"])));
  return [key, path = TypedPath(key, piece), type = *type, write = std::move(write)](Update& update) {
    update.leaves().allow_several_types(key);  // An old object goes only after the new one is whole.
    const std::string place = path.place(update.leaves(), type);
    if (!update.failed()) write(update.leaves(), Place::at(place));
  };
}

}  // namespace syncline::service
