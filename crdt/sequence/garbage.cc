#include "crdt/sequence/garbage.h"

namespace syncline::sequence {
namespace {

// Takes a dot out of the garbage, with all headers above it.
void spare(std::map<Dot, Dot>& dots, Dot dot) {
  while (const auto spared = dots.extract(dot)) dot = spared.mapped();
}

// Returns the ids that have a value or an object in the list, but no position that readers see.
std::set<std::string> erased_elements(std::string_view list, const PageScan& scan, const Elements& elements) {
  std::set<std::string> erased;
  scan(list, [&](std::string_view leaf, std::span<const DotRun>) {
    std::string_view name = leaf.substr(list.size());
    if (name.starts_with(static_cast<char>(LeafKind::value))) name.remove_prefix(1);
    name = name.substr(0, name.find('\0'));
    if (const auto id = element_named(name); id && elements.shown(*id) == nullptr) erased.emplace(name);
  });
  return erased;
}

}  // namespace

Garbage Garbage::find(std::string_view object, const PageScan& scan) {
  const Type type = type_of(object);
  std::map<Dot, Dot> parents;  // Of all headers.
  std::vector<Dot> needed;     // The bunches of these dots must stay.
  Elements list;
  std::vector<ElementDot> tied;
  const auto add_header = [&](const Header& header) { parents.emplace(header.dot, header.parent); };
  const auto add_content = [&](const DotRun& run) {
    if (type == Type::text) return needed.push_back(run.dot);
    if (auto dot = ElementDot::from(run))
      dot->is_tied ? tied.push_back(std::move(*dot)) : list.add(std::move(*dot));
  };
  for_each_run(scan, object, LeafKind::content,
               [&](const DotRun& run) { for_each_part(type, run, add_header, add_content); });
  for (ElementDot& position : tied) list.add(resolve_tied(std::move(position), object, scan));
  for (const Mark& mark : read_marks(object, scan))
    needed.insert(needed.end(), {mark.begin.character, mark.end.character});
  for (const BaseCopy& copy : BaseCopy::all_of(object, scan)) needed.push_back(copy.first);

  const auto header_of = [&parents](const Dot& dot) {
    const auto above = parents.upper_bound(dot);
    return above != parents.begin() && std::prev(above)->first.actor == dot.actor ? std::prev(above)->first
                                                                                  : Dot();
  };
  Garbage garbage;
  for (const auto& [header, parent] : parents) {
    garbage.dots.emplace(header, header_of(parent));
    needed.push_back({header.actor, counter_end});  // An actor may continue its newest bunch.
  }
  for (const ElementDot* const element : list.dots().sorted()) {
    const Dot& dot = element->dot;
    if (element->kind == ElementDot::Kind::presence) continue;
    if (list.shown(element->id) != nullptr) {
      needed.push_back(dot);
    } else {
      garbage.dots.emplace(dot, header_of(dot));
    }
  }
  for (const Dot& dot : needed) spare(garbage.dots, header_of(dot));
  if (type == Type::list) garbage.elements = erased_elements(object, scan, list);
  return garbage;
}

void Garbage::keep_common(const Garbage& earlier) {
  std::vector<Dot> recent;
  for (const auto& [dot, above] : dots)
    if (!earlier.dots.contains(dot)) recent.push_back(dot);
  for (const Dot& dot : recent) spare(dots, dot);
  std::erase_if(elements, [&](const std::string& id) { return !earlier.elements.contains(id); });
}

}  // namespace syncline::sequence
