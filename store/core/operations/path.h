// Names an object of a keyspace, for front ends that learn places and types only at run time.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "crdt/document/leaves.h"
#include "crdt/export.h"
#include "store/reader.h"
#include "sync/transaction.h"

namespace syncline::operations {

// Names an element of a list by its position or by its ListItem::id.
class SYNCLINE_EXPORT ElementName {
 public:
  explicit ElementName(std::size_t position) : name_(position) {}
  explicit ElementName(std::string id) : name_(std::move(id)) {}

  // Returns the element, or nothing if the list doesn't have it.
  std::optional<ListItem> item(Reader& reader, Place list) const;
  std::optional<ListItem> item(Transaction& transaction, Place list) const;
  // Returns the element's position. Fails the change with `invalid_argument` if the list doesn't have it.
  std::size_t position(Transaction& transaction, Place list) const;

 private:
  std::variant<std::size_t, std::string> name_;
};

// Names a child in a map of one type. Unlike a plain name, it can create a GMap.
struct ChildName {
  Type map = Type::or_map;  // Or Type::g_map.
  std::string name{};
};

// What a write does if its place has only objects of other types.
enum class OtherTypes {
  refuse,   // Fails the change with `wrong_type`.
  ignore,   // Doesn't look for them. The update fails at its end if they are still there.
  replace,  // Erases them at the end of the path, and refuses them on the way.
};

// Fails with `wrong_type` if the place has objects, but none of these types, or if that holds for a map or
// list on the way to it. Call it when a read or a removal has found nothing: the caller would take another
// type's data for absent. Documents are exempt, because their reads say that there is no document.
SYNCLINE_EXPORT Result<void> expect_types(document::Source& source, Place place, std::span<const Type> types);

// A key, and the steps from the key to a nested object.
class SYNCLINE_EXPORT Path {
 public:
  // A name in an OrMap or GMap, or an element of a list. If a place has both maps, a name means the OrMap.
  using Step = std::variant<std::string, ElementName, ChildName>;

  struct Target {
    std::string place;  // For Place::at().
    Type type{};
  };

  explicit Path(std::string key, std::vector<Step> steps = {})
      : key_(std::move(key)), steps_(std::move(steps)) {}

  const std::string& key() const { return key_; }

  // Returns the place at which the path ends, for Place::at(). Returns nothing if a list lacks an element.
  std::optional<std::string> to_read(Reader& reader) const;
  std::optional<std::string> to_read(Transaction& transaction) const;
  // Returns the object to write. Its type is the first of `types` that exists there, or else the first of
  // all. Fails the change if `types` is empty, if a list lacks an element, if an element has another
  // type, or if the path is deeper than maps may nest.
  Target to_write(Transaction& transaction, std::span<const Type> types, OtherTypes others) const;

 private:
  std::string key_;
  std::vector<Step> steps_;
};

}  // namespace syncline::operations
