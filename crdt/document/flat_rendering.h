// Turns the leaves of a record into JSON while a scan passes them, without a copy.
//
// A *flat* document has only objects and values, short plain names, and no concurrent writes. For those, the
// result equals that of render().
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/export.h"
#include "crdt/row.h"

namespace syncline::document {

class SYNCLINE_EXPORT FlatRenderer {
 public:
  // Takes a document's own leaf, and then each leaf below it. Both return false if the document isn't flat,
  // or too large.
  [[nodiscard]] bool begin(std::string_view path, std::span<const LiveDotView> live);
  [[nodiscard]] bool add(std::string_view leaf, std::span<const LiveDotView> live);
  // Returns the JSON, which is valid until begin().
  std::string_view finish();

 private:
  void close_object();

  std::array<char, 8'192> json_{};
  std::size_t size_ = 0;
  std::string path_;                // Of the innermost open object.
  std::vector<std::size_t> outer_;  // The sizes of the paths of the objects around it.
};

}  // namespace syncline::document
