// Reads and writes an object whose type is only known at run time.
#pragma once

#include <string>
#include <vector>

#include "bindings/sequence_json.h"
#include "bindings/syncline.h"
#include "store/reader.h"
#include "sync/transaction.h"

namespace syncline::bindings {

// A place as C callers write it.
struct Route {
  // Refuses a malformed place.
  explicit Route(sl_text place);

  // Returns the path at which an object of this type is written. Fails the transaction if an element of a
  // list is missing or has another type.
  std::string path_to_write(Transaction& transaction, Type type) const;

  std::string key;
  std::vector<PathStep> steps;
};

// These refuse malformed text.
Type parse_type(sl_text name);
ElementName parse_element(sl_text element);

// Each function implements the C function of its name, and throws `wrong_type` if the type has no such
// operation. Errors of the write itself make the transaction fail.
class Object {
 public:
  // Refuses a malformed place and an unknown type.
  Object(Transaction& transaction, sl_text place, sl_text type);

  void put(Transaction& transaction, sl_text element, sl_text value) const;
  void add(Transaction& transaction, std::int64_t by) const;
  void remove(Transaction& transaction, sl_text element) const;
  static std::string peek(Transaction& transaction, sl_text place, sl_text type, sl_text element);
  static std::string get(Reader& reader, sl_text place, sl_text type, sl_text element);

 private:
  Object(std::string path, Type type) : type_(type), path_(std::move(path)) {}
  template <LeafReader R>
  static std::string read_at(R& reader, sl_text place, sl_text type, sl_text element);
  Place place() const { return Place::at(path_); }
  void put_value(Transaction& transaction, const Value& value) const;
  template <LeafReader R>
  std::string read(R& reader, sl_text element) const;
  void expect_empty(sl_text argument, const char* name) const;
  [[noreturn]] void refuse_type(const char* operation, const char* advice) const;

  Type type_;
  std::string path_;
};

// Returns whether objects of the type are sets.
constexpr bool is_set(Type type) {
  return type == Type::g_set || type == Type::or_set || type == Type::rw_set;
}

}  // namespace syncline::bindings
