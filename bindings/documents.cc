// The C functions for documents. Their JSON passes as text, so that numbers keep their digits.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/json.h"
#include "bindings/object.h"
#include "bindings/step.h"
#include "bindings/text_units.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/pointer.h"
#include "store/operations/json.h"
#include "store/operations/operation.h"
#include "store/reading/leaf_group.h"

namespace operations = syncline::operations;
using syncline::Transaction;
using syncline::bindings::call;
using syncline::bindings::copy_out;
using syncline::bindings::required;
using syncline::bindings::step;
using syncline::bindings::take;
using syncline::bindings::unwrap;
using syncline::bindings::view;
using syncline::document::append_string;
using syncline::document::Reading;

namespace {

std::string owned(sl_text text) { return std::string(view(text)); }

std::string_view checked_pointer(sl_text pointer) {
  const std::string_view given = view(pointer);
  const auto is_plain = [](char c) { return c >= ' ' && c < '~'; };
  const bool is_surely_valid = given.starts_with('/') && std::all_of(given.begin(), given.end(), is_plain);
  if (!given.empty() && !is_surely_valid) take(syncline::document::parse_pointer(given));
  return given;
}

// Runs one step of an update, which does what `parse` returns to a place in a document.
sl_code edit_document(sl_update* update, sl_text key, sl_text pointer,
                      absl::FunctionRef<operations::Action()> parse) {
  return step(update, [&](Transaction&) {
    std::string place(checked_pointer(pointer));
    operations::Path path(owned(key));
    operations::Action action = parse();
    syncline::bindings::apply_for_caller(*update, {std::move(path),
                                                   {syncline::Type::document},
                                                   std::move(action),
                                                   operations::OtherTypes::ignore,
                                                   std::move(place)});
  });
}

// A place in a document during one step. Unlike an Operation, it doesn't copy the JSON.
class OpenPlace {
 public:
  OpenPlace(sl_update& update, sl_text key, sl_text pointer)
      : sink_(update.transaction),
        pointer_(checked_pointer(pointer)),
        path_(syncline::Place(view(key)).path()),
        id_member_(update.id_member),
        integers_(update.integers) {}

  Reading reading() { return {sink_, syncline::Place::at(path_), pointer_}; }
  syncline::document::Writing writing() {
    return {sink_, syncline::Place::at(path_), pointer_, id_member_, integers_};
  }

 private:
  syncline::document::SinkOf<Transaction> sink_;
  std::string_view pointer_;
  std::string path_;
  std::string_view id_member_;
  syncline::document::Integers integers_;
};

sl_code step_in_document(sl_update* update, sl_text key, sl_text pointer,
                         absl::FunctionRef<void(OpenPlace&)> body) {
  return step(update, [&](Transaction&) {
    OpenPlace place(*update, key, pointer);
    body(place);
  });
}

// Returns whether sl_doc_set() writes the difference between `base` and `json`.
bool takes_difference(const Reading& place, std::string_view json, std::string_view base) {
  if (base.empty()) return false;
  const auto typed = place.typed_places();
  return !typed.empty() && place.value() && (typed.front().type != syncline::Type::text || json != base);
}

// Returns a pointer without as many steps as `prefix` has.
std::string_view pointer_behind(std::string_view pointer, std::string_view prefix) {
  for (const char c : prefix)
    if (c == '/') pointer.remove_prefix(std::min(pointer.find('/', 1), pointer.size()));
  return pointer;
}

// The outputs of sl_doc_get_pinned().
struct PinnedJson {
  std::string json, identities;

  static PinnedJson read(const Reading& place) {
    auto found = place.json();
    if (!found) return {};
    const std::string pinned = place.pinned().value_or("");
    std::string text = R"({"pointer":)";
    append_string(text, pinned);
    if (found->front() != '[' && found->front() != '{')
      for (const auto& typed : place.typed_places())
        text += typed.type == syncline::Type::text ? R"(,"kind":"text")" : R"(,"kind":"counter")";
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

  void copy_to(sl_bytes* json_out, sl_bytes* identities_out) const {
    sl_bytes& first = required(json_out, "json");
    sl_bytes& second = required(identities_out, "identities");
    first = copy_out(json);
    second = copy_out(identities);
  }
};

}  // namespace

sl_code sl_doc_get(sl_keyspace* keyspace, sl_text key, sl_text pointer, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(take(unwrap(keyspace).doc(view(key)).at(checked_pointer(pointer)).json()).value_or(""));
  });
}

sl_code sl_doc_peek(sl_update* update, sl_text key, sl_text pointer, sl_bytes* json) {
  return step(update, [&](Transaction& transaction) {
    sl_bytes& out = required(json, "json");
    const auto found = syncline::Update(transaction).doc(view(key)).at(checked_pointer(pointer)).json();
    if (!transaction.failed()) out = copy_out(found.value_or(""));
  });
}

sl_code sl_doc_get_pinned(sl_keyspace* keyspace, sl_text key, sl_text pointer, sl_bytes* json,
                          sl_bytes* identities) {
  return call([&] {
    const std::string_view place = checked_pointer(pointer);
    const std::string path = syncline::Place(view(key)).path();
    PinnedJson found;
    take(unwrap(keyspace).read([&](syncline::Reader& reader) {
      syncline::document::SourceOf source(reader);
      found = PinnedJson::read(Reading(source, syncline::Place::at(path), place));
    }));
    found.copy_to(json, identities);
  });
}

sl_code sl_doc_peek_pinned(sl_update* update, sl_text key, sl_text pointer, sl_bytes* json,
                           sl_bytes* identities) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) {
    const PinnedJson found = PinnedJson::read(place.reading());
    if (!update->transaction.failed()) found.copy_to(json, identities);
  });
}

sl_code sl_doc_locate(sl_update* update, sl_text key, sl_text pointer, sl_bytes* pinned, size_t* position) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) {
    sl_bytes& pinned_out = required(pinned, "pinned");
    size_t& position_out = required(position, "position");
    std::string json;
    if (const auto found = place.reading().pinned()) append_string(json, *found);
    const std::size_t at = place.reading().position().value_or(SIZE_MAX);
    if (update->transaction.failed()) return;
    pinned_out = copy_out(json);
    position_out = at;
  });
}

sl_code sl_doc_conflicts(sl_keyspace* keyspace, sl_text key, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    const auto conflicts = take(unwrap(keyspace).doc(view(key)).conflicts());
    out = copy_out(syncline::bindings::dump(conflicts_to_json(conflicts, operations::Dialect::library)));
  });
}

sl_code sl_doc_spans(sl_keyspace* keyspace, sl_text key, sl_text pointer, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    syncline::Keyspace& data = unwrap(keyspace);
    const std::string_view name = view(key);
    const std::string_view place = checked_pointer(pointer);
    std::vector<syncline::TextSpan> spans;
    take(data.read([&](syncline::Reader& reader) {
      spans = syncline::bindings::shown_spans(reader.doc(name).at(place).text(), keyspace->positions);
    }));
    out = copy_out(syncline::bindings::dump(operations::spans_to_json(spans)));
  });
}

sl_code sl_doc_put(sl_update* update, sl_text key, sl_text pointer, sl_text json) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) { place.writing().put(view(json)); });
}

sl_code sl_doc_put_with_base(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base) {
  return step_in_document(update, key, pointer,
                          [&](OpenPlace& place) { place.writing().put(view(json), view(base)); });
}

sl_code sl_doc_save(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base,
                    sl_rereader reread, void* context, int* is_saved) {
  const auto convert = [=](std::string_view stored) -> syncline::Result<std::string> {
    sl_text shown{};
    const bool fits = reread(context, {stored.data(), stored.size()}, &shown) == 0;
    if (!fits) return syncline::failure(syncline::Errc::wrong_type, owned(shown));
    return owned(shown);
  };
  return step_in_document(update, key, pointer, [&](OpenPlace& place) {
    int& out = required(is_saved, "is_saved");
    const auto read = view(base).empty() ? std::nullopt : std::optional(view(base));
    const bool is_whole = reread != nullptr ? place.writing().save_struct(view(json), read, convert)
                                            : place.writing().save(view(json), read);
    if (!update->transaction.failed()) out = is_whole ? 1 : 0;
  });
}

sl_code sl_doc_try_put(sl_update* update, sl_text key, sl_text json, int* is_put) {
  return step_in_document(update, key, {}, [&](OpenPlace& place) {
    int& out = required(is_put, "is_put");
    const bool is_free = place.reading().exists() ||
                         syncline::types_at(update->transaction, syncline::Place(view(key))).empty();
    if (is_free) place.writing().put(view(json));
    if (!update->transaction.failed()) out = is_free ? 1 : 0;
  });
}

sl_code sl_doc_set(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) {
    if (takes_difference(place.reading(), view(json), view(base)))
      return place.writing().put(view(json), view(base));
    place.writing().set_json(view(json));
  });
}

sl_code sl_doc_identified_by(sl_update* update, sl_text member) {
  return step(update, [&](Transaction&) { update->id_member = view(member); });
}

sl_code sl_doc_merge(sl_update* update, sl_text key, sl_text pointer, sl_text json) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) { place.writing().merge(view(json)); });
}

sl_code sl_doc_merge_existing(sl_update* update, sl_text key, sl_text pointer, sl_text json) {
  return step_in_document(update, key, pointer,
                          [&](OpenPlace& place) { place.writing().merge_existing(view(json)); });
}

sl_code sl_doc_patch(sl_update* update, sl_text key, sl_text pointer, sl_text json) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) { place.writing().patch(view(json)); });
}

sl_code sl_doc_erase(sl_update* update, sl_text key, sl_text pointer) {
  return edit_document(update, key, pointer, [] { return operations::EraseJson{}; });
}

sl_code sl_doc_insert(sl_update* update, sl_text key, sl_text pointer, size_t at, sl_text json) {
  return edit_document(update, key, pointer, [&] {
    return operations::InsertJson{at == SIZE_MAX ? std::nullopt : std::optional(at), owned(json)};
  });
}

sl_code sl_doc_move(sl_update* update, sl_text key, sl_text pointer, size_t from, size_t to) {
  return edit_document(update, key, pointer, [&] { return operations::MoveJson{from, to}; });
}

sl_code sl_doc_make(sl_update* update, sl_text key, sl_text pointer, sl_text kind) {
  return edit_document(update, key, pointer, [&]() -> operations::Action {
    if (view(kind) == "text") return operations::MakeText{};
    if (view(kind) == "counter") return operations::MakeCounter{};
    syncline::bindings::refuse_text(kind, "text or counter");
  });
}

sl_code sl_doc_splice(sl_update* update, sl_text key, sl_text pointer, size_t at, size_t erased,
                      sl_text inserted) {
  return edit_document(update, key, pointer, [&] {
    return operations::SpliceText{at == SIZE_MAX ? std::nullopt : std::optional(at), erased, owned(inserted)};
  });
}

sl_code sl_doc_mark(sl_update* update, sl_text key, sl_text pointer, size_t begin, size_t end,
                    sl_text attribute, sl_text value, sl_text expand) {
  return edit_document(update, key, pointer, [&] {
    return syncline::bindings::parse_mark({begin, end}, attribute, value, expand);
  });
}

sl_code sl_doc_add(sl_update* update, sl_text key, sl_text pointer, int64_t by) {
  return edit_document(update, key, pointer, [&] { return operations::Add{by}; });
}
