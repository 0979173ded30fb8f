// Where a call reads or writes. src/data/calls.ts writes what this reads.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/js/module/boundary.h"
#include "store/core/operations/operation.h"

namespace syncline::web {

// Reads bytes with types.
inline std::vector<Type> types_from(Input& in) {
  std::vector<Type> types;
  for (const char type : in.bytes()) types.push_back(static_cast<Type>(type));
  return types;
}

class Address {
 public:
  enum class Kind : std::uint8_t {
    key,              // An object under a key.
    document,         // A place in the document under a key.
    nested,           // An object inside maps and lists.
    nested_document,  // A place in a document inside maps and lists.
  };

  // Reads the key. If this kind has them, then reads bytes with the types of the containers, a name or an id
  // for each, and the JSON Pointer.
  Address(Input& in, Kind kind) : kind_(kind), key_(in.bytes()) {
    if (kind == Kind::nested || kind == Kind::nested_document) {
      for (const char type : in.bytes()) steps_.emplace_back(static_cast<Type>(type), in.bytes());
    }
    if (is_in_document()) pointer_ = in.bytes();
  }

  bool is_key() const { return kind_ == Kind::key; }
  bool is_in_document() const { return kind_ == Kind::document || kind_ == Kind::nested_document; }
  std::string_view key() const { return key_; }
  std::string_view pointer() const { return pointer_; }

  // Returns the path of the object or document, for Place::at().
  std::string place() const {
    std::string path = Place(key_).path();
    for (const auto& [container, name] : steps_) path = child_path(Place::at(path), container, name);
    return path;
  }
  // Like place(), but fails the change unless an object of this type can be written there.
  std::string place_to_write(Transaction& transaction, Type type) const {
    return path().to_write(transaction, {&type, 1}, operations::OtherTypes::refuse).place;
  }
  operations::Path path() const {
    std::vector<operations::Path::Step> steps;
    for (const auto& [container, name] : steps_) {
      if (container == Type::list) {
        steps.emplace_back(operations::ElementName(std::string(name)));
      } else {
        steps.emplace_back(operations::ChildName{container, std::string(name)});
      }
    }
    return operations::Path(std::string(key_), std::move(steps));
  }

 private:
  Kind kind_;
  std::string_view key_;
  std::vector<std::pair<Type, std::string_view>> steps_;
  std::string_view pointer_;
};

}  // namespace syncline::web
