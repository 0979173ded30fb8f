// The calls that write everything but texts. Each takes a key or an Address first, and returns like
// KeyspaceHandle::write().
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bindings/js/module/data/address.h"
#include "bindings/js/module/keyspace_handle.h"
#include "store/operations/operation.h"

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

std::vector<Type> set_types() { return {Type::or_set, Type::rw_set, Type::g_set}; }

}  // namespace

SYNCLINE_CALL(erase_key) int erase_key(KeyspaceHandle* handle) {
  const std::string_view key = Input().bytes();
  handle->forget_type();
  return handle->write([&](Transaction& transaction) { Update(transaction).erase(key); });
}

// Takes bytes with types after the key, and erases the objects of these types.
SYNCLINE_CALL(erase_objects) int erase_objects(KeyspaceHandle* handle) {
  Input in;
  const std::string_view key = in.bytes();
  const std::string_view types = in.bytes();
  handle->forget_type();
  return handle->write([&](Transaction& transaction) {
    for (const char type : types) erase_object(transaction, key, static_cast<Type>(type));
  });
}

// ---- counters, registers, sets and maps ----

// Takes an integer.
SYNCLINE_CALL(counter_change) int counter_change(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const operations::Add add{in.value().integer().value_or(0)};
  if (address.is_in_document()) return apply(*handle, address, {Type::document}, add);
  return apply(*handle, address, {Type::pn_counter, Type::g_counter, Type::bounded_counter}, add);
}

// Takes a value.
SYNCLINE_CALL(register_write) int register_write(KeyspaceHandle* handle) {
  Input in;
  const Address address(in, Address::Kind::key);
  return apply(*handle, address, {Type::lww_register}, operations::SetValue{in.value()});
}

// Takes a value.
SYNCLINE_CALL(set_add) int set_add(KeyspaceHandle* handle) {
  Input in;
  const Address address(in, Address::Kind::key);
  return apply(*handle, address, set_types(), operations::InsertElement{in.value()});
}

// Takes a value.
SYNCLINE_CALL(set_delete) int set_delete(KeyspaceHandle* handle) {
  Input in;
  const Address address(in, Address::Kind::key);
  return apply(*handle, address, set_types(), operations::EraseElement{in.value()});
}

// Takes the name of a field, and a value. It is called so often that it builds no Operation.
SYNCLINE_CALL(map_write) int map_write(KeyspaceHandle* handle) {
  Input in;
  const std::string_view key = in.bytes();
  const std::string_view field = in.bytes();
  const Value value = in.value();
  return handle->write([&](Transaction& transaction) {
    handle->expect_type(transaction, key, Type::lww_map);
    map_set(transaction, key, field, value);
  });
}

// Takes the name of a field.
SYNCLINE_CALL(map_delete) int map_delete(KeyspaceHandle* handle) {
  Input in;
  const Address address(in, Address::Kind::key);
  return apply(*handle, address, {Type::lww_map}, operations::EraseName{std::string(in.bytes())});
}

// ---- lists ----

// Takes a value. With `is_document`, inserts an empty document instead.
SYNCLINE_CALL(list_add) int list_add(KeyspaceHandle* handle, int at, bool is_document) {
  Input in;
  const Address address(in, Address::Kind::key);
  return apply(*handle, address, {Type::list},
               operations::InsertItem{position_or_end(at), in.value(),
                                      is_document ? std::optional(Type::document) : std::nullopt});
}

// Takes a value.
SYNCLINE_CALL(list_replace) int list_replace(KeyspaceHandle* handle, std::size_t at) {
  Input in;
  const Address address(in, Address::Kind::key);
  return apply(*handle, address, {Type::list}, operations::SetItem{operations::ElementName(at), in.value()});
}

SYNCLINE_CALL(list_reorder) int list_reorder(KeyspaceHandle* handle, std::size_t from, std::size_t to) {
  Input in;
  const Address address(in, Address::Kind::key);
  return apply(*handle, address, {Type::list}, operations::MoveItem{operations::ElementName(from), to});
}

SYNCLINE_CALL(list_delete) int list_delete(KeyspaceHandle* handle, std::size_t at, std::size_t count) {
  const std::string_view key = Input().bytes();
  return handle->write([&](Transaction& transaction) { Update(transaction).list(key).erase(at, count); });
}

// ---- documents; each takes its JSON as a text ----

// With `has_base`, also takes the JSON that the caller read earlier.
SYNCLINE_CALL(document_put) int document_put(KeyspaceHandle* handle, Address::Kind kind, bool has_base) {
  Input in;
  const Address address(in, kind);
  operations::PutJson put{std::string(in.bytes()), {}};
  if (has_base) put.base = in.bytes();
  return apply(*handle, address, {Type::document}, std::move(put));
}

// Takes a value.
SYNCLINE_CALL(document_set) int document_set(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const Value value = in.value();
  handle->forget_type();
  return handle->write([&](Transaction& transaction) {
    const auto target =
        address.path().to_write(transaction, {&Document::type, 1}, operations::OtherTypes::refuse);
    DocumentWriter({transaction, Place::at(target.place)}).at(address.pointer()).set(value);
  });
}

SYNCLINE_CALL(document_merge) int document_merge(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  return apply(*handle, address, {Type::document}, operations::MergeJson{std::string(in.bytes())});
}

SYNCLINE_CALL(document_apply) int document_apply(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  return apply(*handle, address, {Type::document}, operations::PatchJson{std::string(in.bytes())});
}

SYNCLINE_CALL(document_erase) int document_erase(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  return apply(*handle, Address(in, kind), {Type::document}, operations::EraseJson{});
}

SYNCLINE_CALL(document_insert) int document_insert(KeyspaceHandle* handle, Address::Kind kind, int at) {
  Input in;
  const Address address(in, kind);
  return apply(*handle, address, {Type::document},
               operations::InsertJson{position_or_end(at), std::string(in.bytes())});
}

SYNCLINE_CALL(document_move)
int document_move(KeyspaceHandle* handle, Address::Kind kind, std::size_t from, std::size_t to) {
  Input in;
  return apply(*handle, Address(in, kind), {Type::document}, operations::MoveJson{from, to});
}

// Makes the place a text, or else a counter.
SYNCLINE_CALL(document_convert)
int document_convert(KeyspaceHandle* handle, Address::Kind kind, bool to_text) {
  Input in;
  return apply(*handle, Address(in, kind), {Type::document},
               to_text ? operations::Action(operations::MakeText{}) : operations::MakeCounter{});
}

}  // namespace syncline::web
