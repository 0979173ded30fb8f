// Where a call reads or writes. src/data/calls.ts writes what this reads.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/js/module/boundary.h"
#include "store/operations/operation.h"

namespace syncline::web {

class Address {
 public:
  enum class Kind : std::uint8_t {
    key,              // An object under a key.
    document,         // A place in the document under a key.
    listed_document,  // A place in a document that is an element of the list under a key.
  };

  // Reads the key, and then the element's id and the JSON Pointer if this kind has them.
  Address(Input& in, Kind kind)
      : kind_(kind),
        key_(in.bytes()),
        element_(kind == Kind::listed_document ? in.bytes() : std::string_view()),
        pointer_(kind != Kind::key ? in.bytes() : std::string_view()) {}

  bool is_in_document() const { return kind_ != Kind::key; }
  std::string_view key() const { return key_; }
  std::string_view pointer() const { return pointer_; }

  // Returns the path of the object or document, for Place::at().
  std::string place() const {
    return kind_ == Kind::listed_document ? child_path(key_, Type::list, element_) : Place(key_).path();
  }
  operations::Path path() const {
    std::vector<operations::Path::Step> steps;
    if (kind_ == Kind::listed_document) steps.emplace_back(operations::ElementName(std::string(element_)));
    return operations::Path(std::string(key_), std::move(steps));
  }

 private:
  Kind kind_;
  std::string_view key_;
  std::string_view element_;
  std::string_view pointer_;
};

}  // namespace syncline::web
