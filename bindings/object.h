// Reads and writes an object whose type is only known at run time.
#pragma once

#include <string>

#include "bindings/syncline.h"
#include "store/reader.h"
#include "sync/transaction.h"

namespace syncline::bindings {

// Each function implements the C function of its name, and throws `wrong_type` if the type has no such
// operation. Errors of the write itself make the transaction fail.
class Object {
 public:
  // Refuses a malformed place and an unknown type.
  Object(sl_text place, sl_text type);

  void put(Transaction& transaction, sl_text element, sl_text value) const;
  void add(Transaction& transaction, std::int64_t by) const;
  void remove(Transaction& transaction, sl_text element) const;
  std::string peek(Transaction& transaction, sl_text element) const;
  std::string get(Reader& reader, sl_text element) const;

 private:
  Place place() const { return Place::at(path_); }
  void put_value(Transaction& transaction, const Value& value) const;
  template <LeafReader R>
  std::string read(R& reader, sl_text element) const;
  void expect_empty(sl_text argument, const char* name) const;
  [[noreturn]] void refuse_type(const char* operation, const char* advice) const;

  std::string path_;
  Type type_;
};

// Returns whether objects of the type are sets.
constexpr bool is_set(Type type) {
  return type == Type::g_set || type == Type::or_set || type == Type::rw_set;
}

}  // namespace syncline::bindings
