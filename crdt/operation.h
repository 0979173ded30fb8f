// Texts for errors that name the refused operation and its place, such as: insert into or_set "cart/42".
//
// They are built only when an operation is refused.
#pragma once

#include <string>
#include <string_view>

#include "error.h"
#include "export.h"
#include "leaf_key.h"
#include "value.h"

namespace syncline {

// Returns a place for people to read: "cart/42", or "users" / "7" / "name" inside maps. Cuts long names,
// leaves out the middle of a long path, and shows unprintable characters as '?'. Empty for the empty key,
// where types used alone are.
SYNCLINE_EXPORT std::string place_text(Place place);

// Returns the operation and its place. For example, "add to" and a pn_counter at "visits" give:
//   add to pn_counter "visits"
SYNCLINE_EXPORT std::string operation_text(std::string_view operation, Type type, Place place);

// Returns operation_text() for a write to a leaf. Finds the operation that makes such a write. `payload`
// matters only if `put` is true.
SYNCLINE_EXPORT std::string write_text(std::string_view leaf, bool put, std::string_view payload);

// Returns the error of a refused operation: operation_text(), then the reason.
SYNCLINE_EXPORT Error refused(Errc code, std::string_view operation, Type type, Place place,
                              std::string_view why);
// Returns the error of a refused write to a leaf: write_text(), then the reason.
SYNCLINE_EXPORT Error refused_write(Errc code, std::string_view leaf, bool put, std::string_view payload,
                                    std::string_view why);

// Fails a change with `overflow`, because it writes the bytes of a Value that is out of range. Returns false.
template <class A>
[[gnu::cold]] bool refuse_out_of_range(A& access, std::string_view leaf, std::string_view bytes) {
  access.fail(refused_write(Errc::overflow, leaf, true, {}, detail::out_of_range_text(bytes)));
  return false;
}

}  // namespace syncline
