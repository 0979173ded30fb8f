#include "store/core/operations/path.h"

#include <algorithm>
#include <array>

#include "crdt/key_logic.h"
#include "crdt/reading.h"
#include "fmt/core.h"
#include "store/disk/leaf_group.h"

namespace syncline::operations {
namespace {

constexpr std::array map_types = {Type::or_map, Type::g_map};
constexpr std::array list_types = {Type::list};

template <LeafReader R>
std::optional<std::size_t> find_element(R& reader, Place place,
                                        const std::variant<std::size_t, std::string>& name) {
  const List::View<ReadHome<R>> list(ReadHome<R>(reader, place.path()));
  if (const auto* const id = std::get_if<std::string>(&name)) return list.find(*id);
  const std::size_t position = std::get<std::size_t>(name);
  return position < list.size() ? std::optional(position) : std::nullopt;
}

template <LeafReader R>
std::optional<ListItem> item_at(R& reader, Place list, std::optional<std::size_t> position) {
  if (!position) return std::nullopt;
  return sequence::list_items(reader, list, *position, 1).at(0);
}

// Returns the first of `types` that exists at the place, or else the first of all. Looks at the usual type
// last, because in an agreed keyspace each read can conflict with another write.
template <LeafReader R>
Type existing_type(R& reader, Place place, std::span<const Type> types) {
  const auto exists = [&](Type type) { return object_exists(reader, place, type); };
  const auto unusual = std::find_if(types.begin() + 1, types.end(), exists);
  return unusual == types.end() || exists(types.front()) ? types.front() : *unusual;
}

Error wrong_type_at(Place place, Type there, Type wanted, const char* advice) {
  return {Errc::wrong_type, fmt::format("{} has the type {}, not {}: {}", place_text(place), type_name(there),
                                        type_name(wanted), advice)};
}

// Looks at the wanted types last, because an object's existence can cost as much as its size.
Result<void> expect_types_at(document::Source& source, Place place, std::span<const Type> types) {
  const std::vector<Type> others = types_at(source, place, types);
  const auto exists = [&](Type type) { return object_exists(source, place, type); };
  if (others.empty() || std::ranges::any_of(types, exists)) return {};
  return tl::unexpected(wrong_type_at(place, others.front(), types.front(), "use the calls of that type"));
}

// Like existing_type(), but fails the change if the place only has other types.
Type only_type(Transaction& transaction, Place place, std::span<const Type> types) {
  const std::vector<Type> there = types_at(transaction, place);
  const auto found = std::find_first_of(types.begin(), types.end(), there.begin(), there.end());
  if (found != types.end()) return *found;
  if (!there.empty())
    transaction.fail(wrong_type_at(place, there.front(), types.front(), "use that type, or another key"));
  return types.front();
}

// Follows the steps. `type_at(place, types)` chooses among the types that a named object may have, and
// `enter(element, list, types)` returns an element of a list, or nothing to give up.
template <class TypeAt, class Enter>
std::optional<Path::Target> walk_path(const std::string& key, std::span<const Path::Step> steps,
                                      std::span<const Type> last, const TypeAt& type_at, const Enter& enter) {
  const auto types_before = [&](std::size_t step) -> std::span<const Type> {
    if (step == steps.size()) return last;
    if (std::holds_alternative<std::string>(steps[step])) return map_types;
    if (const auto* const child = std::get_if<ChildName>(&steps[step])) return {&child->map, 1};
    return list_types;
  };
  Path::Target at{Place(key).path(), type_at(Place(key), types_before(0))};
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const std::span<const Type> types = types_before(i + 1);
    const auto* const child = std::get_if<ChildName>(&steps[i]);
    if (const auto* const name = child != nullptr ? &child->name : std::get_if<std::string>(&steps[i])) {
      at.place = child_path(Place::at(at.place), at.type, *name);
      at.type = type_at(Place::at(at.place), types);
      continue;
    }
    const std::optional<ListItem> item = enter(std::get<ElementName>(steps[i]), Place::at(at.place), types);
    if (!item) return std::nullopt;
    at.place = child_path(Place::at(at.place), Type::list, item->id);
    // An element has its type even while it is empty.
    at.type = item->type && std::ranges::count(types, *item->type) > 0 ? *item->type : types.front();
  }
  return at;
}

template <LeafReader R>
std::optional<std::string> place_to_read(R& reader, const std::string& key,
                                         std::span<const Path::Step> steps) {
  auto target = walk_path(
      key, steps, list_types,  // A reader needs only the place, so any last type will do.
      [&](Place place, std::span<const Type> types) { return existing_type(reader, place, types); },
      [&](const ElementName& element, Place list, std::span<const Type>) {
        return element.item(reader, list);
      });
  return target ? std::optional(std::move(target->place)) : std::nullopt;
}

}  // namespace

Result<void> expect_types(document::Source& source, Place place, std::span<const Type> types) {
  if (types.empty() || types.front() == Type::document) return {};
  const PathNames parts = path_names(place.path());
  std::string path = Place(parts.key).path();
  for (const auto& [container, name] : parts.names) {
    if (auto fits = expect_types_at(source, Place::at(path), {&container, 1}); !fits) return fits;
    path = child_path(Place::at(path), container, name);
  }
  return expect_types_at(source, place, types);
}

std::optional<ListItem> ElementName::item(Reader& reader, Place list) const {
  return item_at(reader, list, find_element(reader, list, name_));
}

std::optional<ListItem> ElementName::item(Transaction& transaction, Place list) const {
  return item_at(transaction, list, find_element(transaction, list, name_));
}

std::size_t ElementName::position(Transaction& transaction, Place list) const {
  if (const auto at = find_element(transaction, list, name_)) return *at;
  const auto* const id = std::get_if<std::string>(&name_);
  const std::string name = id != nullptr ? *id : std::to_string(std::get<std::size_t>(name_));
  transaction.fail(refused(Errc::invalid_argument, "edit", Type::list, list,
                           "it has no element " + name + ", so read it again"));
  return 0;
}

std::optional<std::string> Path::to_read(Reader& reader) const { return place_to_read(reader, key_, steps_); }

std::optional<std::string> Path::to_read(Transaction& transaction) const {
  return place_to_read(transaction, key_, steps_);
}

Path::Target Path::to_write(Transaction& transaction, std::span<const Type> types, OtherTypes others) const {
  if (types.empty()) {
    transaction.fail({Errc::invalid_argument, "a write to a path names no type: pass at least one"});
    return {Place(key_).path(), Type::lww_register};
  }
  const auto type_at = [&](Place place, std::span<const Type> wanted) {
    const bool is_last = wanted.data() == types.data();
    const bool accepts_others = others == OtherTypes::ignore || (others == OtherTypes::replace && is_last);
    return accepts_others ? existing_type(transaction, place, wanted) : only_type(transaction, place, wanted);
  };
  const auto enter = [&](const ElementName& element, Place list, std::span<const Type> wanted) {
    std::optional<ListItem> item = element.item(transaction, list);
    if (item && item->type && std::ranges::count(wanted, *item->type) > 0) return item;
    // One of these two calls fails the change, and says why.
    sequence::list_id(transaction, list, element.position(transaction, list), wanted.front());
    return std::optional<ListItem>();
  };
  std::optional<Target> target;
  if (steps_.size() < leaf_depth_max) {
    target = walk_path(key_, steps_, types, type_at, enter);
  } else {
    transaction.fail({Errc::too_large, fmt::format("maps nest at most {} deep", leaf_depth_max - 1)});
  }
  if (target && others == OtherTypes::replace) {
    const Place place = Place::at(target->place);
    for (const Type there : types_at(transaction, place))
      if (there != target->type) erase_object(transaction, place, there);
  }
  return target ? *std::move(target) : Target{Place(key_).path(), types.front()};
}

}  // namespace syncline::operations
