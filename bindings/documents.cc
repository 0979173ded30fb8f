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
#include "bindings/pinned_json.h"
#include "bindings/step.h"
#include "bindings/text_units.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/json_tree.h"
#include "crdt/document/pointer.h"
#include "crdt/document/rendering.h"
#include "store/core/operations/declaring_writer.h"
#include "store/core/operations/json.h"
#include "store/core/operations/operation.h"
#include "store/disk/leaf_group.h"

namespace operations = syncline::operations;
using syncline::Transaction;
using syncline::bindings::call;
using syncline::bindings::copy_out;
using syncline::bindings::name_view;
using syncline::bindings::PinnedJson;
using syncline::bindings::required;
using syncline::bindings::step;
using syncline::bindings::take;
using syncline::bindings::unwrap;
using syncline::bindings::view;
using syncline::document::append_string;
using syncline::document::Reading;
using syncline::document::Writing;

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
                      absl::FunctionRef<operations::Action()> parse,
                      operations::OtherTypes others = operations::OtherTypes::ignore) {
  return step(update, [&](Transaction&) {
    std::string place(checked_pointer(pointer));
    operations::Path path(std::string(name_view(key)));
    operations::Action action = parse();
    syncline::bindings::apply_for_caller(
        *update, {std::move(path), {syncline::Type::document}, std::move(action), others, std::move(place)});
  });
}

std::size_t members_at(syncline::document::Source& source, sl_text key, sl_text pointer,
                       std::size_t count_max) {
  namespace document = syncline::document;
  const syncline::Place place(name_view(key));
  const auto steps = take(document::parse_pointer(view(pointer)));
  const document::Reach reached = document::reach(source, place, steps);
  if (!reached.spot.is_one_value())
    return reached.rest.empty() ? document::count_members(source, reached.spot, count_max) : 0;
  const std::string json = Reading(source, place, view(pointer)).json().value_or("");
  if (!json.starts_with('{')) return 0;
  return std::min(count_max, take(document::JsonTree::parse(json)).root().children().size());
}

// A place in a document during one step. Unlike an Operation, it doesn't copy the JSON.
class OpenPlace {
 public:
  OpenPlace(sl_update& update, sl_text key, sl_text pointer)
      : sink_(update.transaction),
        pointer_(checked_pointer(pointer)),
        path_(syncline::Place(name_view(key)).path()),
        id_member_(update.id_member),
        integers_(update.integers),
        declared_(update.declared) {}

  Reading reading() { return {sink_, syncline::Place::at(path_), pointer_}; }
  Writing writing() { return {sink_, syncline::Place::at(path_), pointer_, id_member_, integers_}; }
  // Uses up what sl_doc_declare() has declared.
  operations::DeclaringWriter declaring() {
    return {
        sink_, syncline::Place::at(path_), {pointer_, id_member_, integers_}, std::exchange(declared_, {})};
  }

 private:
  syncline::document::SinkOf<Transaction> sink_;
  std::string_view pointer_;
  std::string path_;
  std::string_view id_member_;
  syncline::document::Integers integers_;
  std::string& declared_;
};

sl_code step_in_document(sl_update* update, sl_text key, sl_text pointer,
                         absl::FunctionRef<void(OpenPlace&)> body) {
  return step(update, [&](Transaction&) {
    OpenPlace place(*update, key, pointer);
    body(place);
  });
}

// Returns whether sl_doc_set() saves `json` with its base, to keep the edits that the caller hasn't seen.
bool needs_base(const Reading& place, std::string_view json, std::string_view base) {
  if (base.empty()) return false;
  const auto typed = place.typed_places();
  if (typed.empty() || !place.value()) return false;
  return json != base || (typed.front().type != syncline::Type::text && place.json() != base);
}

void put_with_base(OpenPlace& place, std::string_view json, std::string_view base) {
  place.declaring().save(json, base, [&](const Writing& writing) { writing.put(json, base); });
}

// The arguments of sl_doc_save() and sl_doc_edit().
struct FormSave {
  sl_text json, base;
  sl_rereader reread;
  void* context;
  bool adds;  // Counters get the difference between both numbers.

  syncline::Result<std::string> convert(std::string_view stored) const {
    sl_text shown{};
    const bool fits = reread(context, {stored.data(), stored.size()}, &shown) == 0;
    if (!fits) return syncline::failure(syncline::Errc::wrong_type, owned(shown));
    return owned(shown);
  }

  sl_code run(sl_update* update, sl_text key, sl_text pointer, int* is_saved) const {
    return step_in_document(update, key, pointer, [&](OpenPlace& place) {
      int& out = required(is_saved, "is_saved");
      const auto read = view(base).empty() ? std::nullopt : std::optional(view(base));
      const auto as_struct = [this](std::string_view stored) { return convert(stored); };
      bool is_all_saved = false;
      place.declaring().save(view(json), read, [&](const Writing& assigning) {
        const Writing writing = adds ? assigning.adding() : assigning;
        is_all_saved = reread != nullptr ? writing.save_struct(view(json), read, as_struct)
                                         : writing.save(view(json), read);
      });
      if (!update->transaction.failed()) out = is_all_saved ? 1 : 0;
    });
  }
};

}  // namespace

sl_code sl_doc_get(sl_keyspace* keyspace, sl_text key, sl_text pointer, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out =
        copy_out(take(unwrap(keyspace).doc(name_view(key)).at(checked_pointer(pointer)).json()).value_or(""));
  });
}

sl_code sl_doc_peek(sl_update* update, sl_text key, sl_text pointer, sl_bytes* json) {
  return step(update, [&](Transaction& transaction) {
    sl_bytes& out = required(json, "json");
    const auto found = syncline::Update(transaction).doc(name_view(key)).at(checked_pointer(pointer)).json();
    if (!transaction.failed()) out = copy_out(found.value_or(""));
  });
}

sl_code sl_doc_count(sl_keyspace* keyspace, sl_text key, sl_text pointer, size_t count_max, size_t* count) {
  return call([&] {
    size_t& out = required(count, "count");
    std::size_t found = 0;
    syncline::bindings::read_repeatable(keyspace, [&](syncline::Reader& reader) {
      syncline::document::SourceOf source(reader);
      found = members_at(source, key, pointer, count_max);
    });
    out = found;
  });
}

sl_code sl_doc_peek_count(sl_update* update, sl_text key, sl_text pointer, size_t count_max, size_t* count) {
  return step(update, [&](Transaction& transaction) {
    size_t& out = required(count, "count");
    syncline::document::SinkOf source(transaction);
    const std::size_t found = members_at(source, key, pointer, count_max);
    if (!transaction.failed()) out = found;
  });
}

sl_code sl_doc_get_pinned(sl_keyspace* keyspace, sl_text key, sl_text pointer, sl_bytes* json,
                          sl_bytes* identities) {
  return call([&] {
    const std::string_view place = checked_pointer(pointer);
    const std::string path = syncline::Place(name_view(key)).path();
    PinnedJson found;
    take(unwrap(keyspace).read([&](syncline::Reader& reader) {
      syncline::document::SourceOf source(reader);
      found = PinnedJson::read(source, path, place);
    }));
    found.copy_to(json, identities);
  });
}

sl_code sl_doc_peek_pinned(sl_update* update, sl_text key, sl_text pointer, sl_bytes* json,
                           sl_bytes* identities) {
  return step(update, [&](Transaction& transaction) {
    const std::string_view place = checked_pointer(pointer);
    syncline::document::SinkOf source(transaction);
    const PinnedJson found = PinnedJson::read(source, syncline::Place(name_view(key)).path(), place);
    if (!transaction.failed()) found.copy_to(json, identities);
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
    const auto conflicts = take(unwrap(keyspace).doc(name_view(key)).conflicts());
    out = copy_out(syncline::bindings::dump(conflicts_to_json(conflicts, operations::Dialect::library)));
  });
}

sl_code sl_doc_spans(sl_keyspace* keyspace, sl_text key, sl_text pointer, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    syncline::Keyspace& data = unwrap(keyspace);
    const std::string_view name = name_view(key);
    const std::string_view place = checked_pointer(pointer);
    std::vector<syncline::TextSpan> spans;
    take(data.read([&](syncline::Reader& reader) {
      spans = syncline::bindings::shown_spans(reader.doc(name).at(place).text(), keyspace->positions);
    }));
    out = copy_out(syncline::bindings::dump(operations::spans_to_json(spans)));
  });
}

sl_code sl_doc_put(sl_update* update, sl_text key, sl_text pointer, sl_text json) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) { place.declaring().put(view(json)); });
}

sl_code sl_doc_put_with_base(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base) {
  return step_in_document(update, key, pointer,
                          [&](OpenPlace& place) { put_with_base(place, view(json), view(base)); });
}

sl_code sl_doc_save(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base,
                    sl_rereader reread, void* context, int* is_saved) {
  return FormSave{json, base, reread, context, false}.run(update, key, pointer, is_saved);
}

sl_code sl_doc_edit(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base,
                    sl_rereader reread, void* context, int* is_saved) {
  return FormSave{json, base, reread, context, true}.run(update, key, pointer, is_saved);
}

sl_code sl_doc_try_put(sl_update* update, sl_text key, sl_text json, int* is_put) {
  return step_in_document(update, key, {}, [&](OpenPlace& place) {
    int& out = required(is_put, "is_put");
    const bool is_free = place.reading().exists() ||
                         syncline::types_at(update->transaction, syncline::Place(name_view(key))).empty();
    auto writer = place.declaring();
    if (is_free) writer.put(view(json));
    if (!update->transaction.failed()) out = is_free ? 1 : 0;
  });
}

sl_code sl_doc_set(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) {
    if (needs_base(place.reading(), view(json), view(base)))
      return put_with_base(place, view(json), view(base));
    place.declaring().set(view(json));
  });
}

sl_code sl_doc_put_if_absent(sl_update* update, sl_text key, sl_text pointer, sl_text json, int* is_put) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) {
    int& out = required(is_put, "is_put");
    const bool was_absent = place.declaring().put_if_absent(view(json));
    if (!update->transaction.failed()) out = was_absent ? 1 : 0;
  });
}

sl_code sl_doc_declare(sl_update* update, sl_text parts) {
  return step(update, [&](Transaction&) { update->declared = view(parts); });
}

sl_code sl_doc_identified_by(sl_update* update, sl_text member) {
  return step(update, [&](Transaction&) { update->id_member = view(member); });
}

sl_code sl_doc_merge(sl_update* update, sl_text key, sl_text pointer, sl_text json) {
  return step_in_document(update, key, pointer,
                          [&](OpenPlace& place) { place.declaring().merge(view(json), false); });
}

sl_code sl_doc_merge_existing(sl_update* update, sl_text key, sl_text pointer, sl_text json) {
  return step_in_document(update, key, pointer,
                          [&](OpenPlace& place) { place.declaring().merge(view(json), true); });
}

sl_code sl_doc_patch(sl_update* update, sl_text key, sl_text pointer, sl_text json) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) { place.writing().patch(view(json)); });
}

sl_code sl_doc_erase(sl_update* update, sl_text key, sl_text pointer) {
  // An erasure writes no object, so the end of the update wouldn't notice another type.
  return edit_document(
      update, key, pointer, [] { return operations::EraseJson{}; }, operations::OtherTypes::refuse);
}

sl_code sl_doc_insert(sl_update* update, sl_text key, sl_text pointer, size_t at, sl_text json) {
  return step_in_document(update, key, pointer, [&](OpenPlace& place) {
    place.declaring().insert(at == SIZE_MAX ? std::nullopt : std::optional(at), view(json));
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
