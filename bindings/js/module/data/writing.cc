// The calls that write everything but texts. Each takes a key or an Address first, and returns like
// KeyspaceHandle::write().
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bindings/js/module/data/address.h"
#include "bindings/js/module/keyspace_handle.h"
#include "crdt/document/calls.h"
#include "store/core/operations/declaring_writer.h"
#include "store/core/operations/operation.h"
#include "sync/rules/sealed_record.h"

namespace syncline::web {
namespace {

// Writes to the object at the address, which has one of these types or gets the first one.
int apply(KeyspaceHandle& handle, const Address& address, std::vector<Type> types,
          operations::Action action) {
  const operations::Operation operation{.path = address.path(),
                                        .types = std::move(types),
                                        .action = std::move(action),
                                        .pointer = std::string(address.pointer())};
  handle.forget_type();
  return handle.write([&](Transaction& transaction) { operations::apply(transaction, operation); });
}

// JavaScript passes -1 for the end of a list or an array.
std::optional<std::size_t> position_or_end(int at) {
  return at < 0 ? std::nullopt : std::optional(static_cast<std::size_t>(at));
}

// Like apply(), but reads the address, bytes with the types, and then the action.
int apply_typed(KeyspaceHandle& handle, Address::Kind kind,
                absl::FunctionRef<operations::Action(Input&)> read_action) {
  Input in;
  const Address address(in, kind);
  std::vector<Type> types = types_from(in);
  return apply(handle, address, std::move(types), read_action(in));
}

// Like apply(), for a call that takes JSON. Reads its last two arguments. A bigint has all digits, so no
// change of one is rounding.
int write_json(KeyspaceHandle& handle, const Address& address, Input& in,
               absl::FunctionRef<void(operations::DeclaringWriter&)> write) {
  const std::string_view identified_by = in.bytes();
  const std::string_view declared = in.bytes();
  handle.forget_type();
  return handle.write([&](Transaction& transaction) {
    std::string place;
    transaction.regardless_of_state([&] { place = address.place_to_write(transaction, Type::document); });
    document::SinkOf sink(transaction);
    if (transaction.failed()) return;
    operations::DeclaringWriter writer(
        sink, Place::at(place), {address.pointer(), identified_by, document::Integers::exact}, declared);
    write(writer);
  });
}

}  // namespace

SYNCLINE_CALL(erase_key) int erase_key(KeyspaceHandle* handle) {
  const std::string_view key = Input().bytes();
  handle->forget_type();
  return handle->write([&](Transaction& transaction) { Update(transaction).erase(key); });
}

// Takes the beginning of a key, with its random part, and JSON. Answers the key.
SYNCLINE_CALL(seal_record) int seal_record(KeyspaceHandle* handle) {
  Input in;
  const std::string_view stem = in.bytes();
  const auto record = rules::SealedRecord::of(stem, in.bytes());
  const int written = handle->write([&](Transaction& transaction) {
    record ? record->write(transaction) : transaction.fail(record.error());
  });
  if (written >= 0 && record) answer().text(record->key);
  return written;
}

// Takes bytes with types after the address, and erases the objects of these types.
SYNCLINE_CALL(erase_objects) int erase_objects(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const std::string path = Address(in, kind).place();
  const Place place = Place::at(path);
  const std::vector<Type> types = types_from(in);
  handle->forget_type();
  return handle->write([&](Transaction& transaction) {
    document::SourceOf source(transaction);
    if (auto fits = operations::expect_types(source, place, types); !fits)
      return transaction.fail(fits.error());
    for (const Type type : types) erase_object(transaction, place, type);
  });
}

// ---- counters, registers, sets and maps ----

// Takes types and an integer.
SYNCLINE_CALL(counter_change) int counter_change(KeyspaceHandle* handle, Address::Kind kind) {
  return apply_typed(*handle, kind,
                     [](Input& in) { return operations::Add{in.value().integer().value_or(0)}; });
}

// Takes types and a value.
SYNCLINE_CALL(register_write) int register_write(KeyspaceHandle* handle, Address::Kind kind) {
  return apply_typed(*handle, kind, [](Input& in) { return operations::SetValue{in.value()}; });
}

// Takes types and a value.
SYNCLINE_CALL(summary_add) int summary_add(KeyspaceHandle* handle, Address::Kind kind) {
  return apply_typed(*handle, kind, [](Input& in) { return operations::CountValue{in.value()}; });
}

// Takes types and a value.
SYNCLINE_CALL(set_add) int set_add(KeyspaceHandle* handle, Address::Kind kind) {
  return apply_typed(*handle, kind, [](Input& in) { return operations::InsertElement{in.value()}; });
}

// Takes types and a value.
SYNCLINE_CALL(set_delete) int set_delete(KeyspaceHandle* handle, Address::Kind kind) {
  return apply_typed(*handle, kind, [](Input& in) { return operations::EraseElement{in.value()}; });
}

// Takes types and a name.
SYNCLINE_CALL(map_delete) int map_delete(KeyspaceHandle* handle, Address::Kind kind) {
  return apply_typed(*handle, kind, [](Input& in) { return operations::EraseName{std::string(in.bytes())}; });
}

// Takes the name of a field, and a value. It is called so often that it builds no Operation for a key.
SYNCLINE_CALL(map_write) int map_write(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const std::string_view field = in.bytes();
  const Value value = in.value();
  if (!address.is_key())
    return apply(*handle, address, {Type::lww_map}, operations::SetFields{{{std::string(field), value}}});
  return handle->write([&](Transaction& transaction) {
    handle->expect_type(transaction, address.key(), Type::lww_map);
    map_set(transaction, address.key(), field, value);
  });
}

// ---- lists ----

// Takes a value. Unless `type` is 0, inserts an empty object of that type instead.
SYNCLINE_CALL(list_add) int list_add(KeyspaceHandle* handle, Address::Kind kind, int at, Type type) {
  Input in;
  const Address address(in, kind);
  return apply(*handle, address, {Type::list},
               operations::InsertItem{position_or_end(at), in.value(),
                                      type != Type{} ? std::optional(type) : std::nullopt});
}

// Takes a value.
SYNCLINE_CALL(list_replace) int list_replace(KeyspaceHandle* handle, Address::Kind kind, std::size_t at) {
  Input in;
  const Address address(in, kind);
  return apply(*handle, address, {Type::list}, operations::SetItem{operations::ElementName(at), in.value()});
}

SYNCLINE_CALL(list_reorder)
int list_reorder(KeyspaceHandle* handle, Address::Kind kind, std::size_t from, std::size_t to) {
  Input in;
  const Address address(in, kind);
  return apply(*handle, address, {Type::list}, operations::MoveItem{operations::ElementName(from), to});
}

SYNCLINE_CALL(list_delete)
int list_delete(KeyspaceHandle* handle, Address::Kind kind, std::size_t at, std::size_t count) {
  Input in;
  const std::string path = Address(in, kind).place();
  const Place place = Place::at(path);
  return handle->write([&](Transaction& transaction) { ListWriter({transaction, place}).erase(at, count); });
}

// ---- documents; each takes its JSON as a text ----
// After all JSON come the member that identifies elements, and the declared parts. Both may be empty.

SYNCLINE_CALL(document_put) int document_put(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const std::string_view json = in.bytes();
  return write_json(*handle, address, in, [&](auto& writer) { writer.put(json); });
}

SYNCLINE_CALL(document_set_json) int document_set_json(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const std::string_view json = in.bytes();
  return write_json(*handle, address, in, [&](auto& writer) { writer.set(json); });
}

// Answers whether it has written.
SYNCLINE_CALL(document_put_if_absent) int document_put_if_absent(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const std::string_view json = in.bytes();
  bool is_put = false;
  const int written =
      write_json(*handle, address, in, [&](auto& writer) { is_put = writer.put_if_absent(json); });
  if (written >= 0) answer().flag(is_put);
  return written;
}

// Also takes the JSON that the caller read earlier, which is empty if the place was absent. Answers false if
// an edit has lost to an erasure.
SYNCLINE_CALL(document_save) int document_save(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const std::string_view json = in.bytes();
  const std::string_view read = in.bytes();
  const auto base = read.empty() ? std::nullopt : std::optional(read);
  bool is_saved = false;
  const int written = write_json(*handle, address, in, [&](auto& writer) {
    writer.save(json, base, [&](const document::Writing& place) { is_saved = place.save(json, base); });
  });
  if (written >= 0) answer().flag(is_saved);
  return written;
}

// Takes a value instead of JSON, and nothing more.
SYNCLINE_CALL(document_set) int document_set(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const Value value = in.value();
  handle->forget_type();
  return handle->write([&](Transaction& transaction) {
    const std::string place = address.place_to_write(transaction, Type::document);
    DocumentWriter({transaction, Place::at(place)}).at(address.pointer()).set(value);
  });
}

SYNCLINE_CALL(document_merge)
int document_merge(KeyspaceHandle* handle, Address::Kind kind, bool needs_existing) {
  Input in;
  const Address address(in, kind);
  const std::string_view json = in.bytes();
  return write_json(*handle, address, in, [&](auto& writer) { writer.merge(json, needs_existing); });
}

SYNCLINE_CALL(document_apply) int document_apply(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const std::string_view json = in.bytes();
  return write_json(*handle, address, in, [&](auto& writer) { writer.patch(json); });
}

SYNCLINE_CALL(document_erase) int document_erase(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  return apply(*handle, Address(in, kind), {Type::document}, operations::EraseJson{});
}

SYNCLINE_CALL(document_insert) int document_insert(KeyspaceHandle* handle, Address::Kind kind, int at) {
  Input in;
  const Address address(in, kind);
  const std::string_view json = in.bytes();
  return write_json(*handle, address, in, [&](auto& writer) { writer.insert(position_or_end(at), json); });
}

SYNCLINE_CALL(document_move)
int document_move(KeyspaceHandle* handle, Address::Kind kind, std::size_t from, std::size_t to) {
  Input in;
  return apply(*handle, Address(in, kind), {Type::document}, operations::MoveJson{from, to});
}

}  // namespace syncline::web
