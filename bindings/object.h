// Turns the arguments of C functions into operations, and reads an object whose type they name.
#pragma once

#include <string>

#include "bindings/syncline.h"
#include "bindings/type_checks.h"
#include "store/core/operations/operation.h"

namespace syncline::bindings {

// These refuse malformed text.
operations::Path parse_place(sl_text place);
Type parse_type(sl_text name);
operations::ElementName parse_element(sl_text element);
operations::MarkText parse_mark(TextRange range, sl_text attribute, sl_text value, sl_text expand);

// An object that a C function writes. Each function implements the C function of its name, and throws
// `wrong_type` if the type has no such operation. Errors of the write itself make the transaction fail.
class Object {
 public:
  // Refuses a malformed place.
  Object(Transaction& transaction, sl_text place, Type type)
      : transaction_(transaction), type_(type), path_(parse_place(place)) {}

  void put(sl_text element, sl_text value) const;
  void add(std::int64_t by) const;
  void remove(sl_text element, TypeChecks& checks) const;
  void apply(operations::Action action) const;

 private:
  operations::Action put_action(const Value& value) const;
  [[noreturn]] void refuse_type(const char* operation, const char* advice,
                                Errc code = Errc::wrong_type) const;

  Transaction& transaction_;
  Type type_;
  operations::Path path_;
};

// These implement sl_peek() and sl_get().
std::string read_object(Transaction& transaction, TypeChecks& checks, sl_text place, sl_text type,
                        sl_text element);
std::string read_object(Reader& reader, TypeChecks& checks, sl_text place, sl_text type, sl_text element);

}  // namespace syncline::bindings
