// Applies the two standard kinds of patches.
#include <algorithm>

#include "crdt/document/editor.h"

namespace syncline::document {
namespace {

// Returns whether a merge patch stands for itself where there is no object yet.
bool erases_nothing(const JsonNode& patch) {
  const auto members = patch.children();
  return !patch.is_object() || std::all_of(members.begin(), members.end(), [](const JsonNode& member) {
    return member.kind() != JsonKind::null && erases_nothing(member);
  });
}

// Each copy can double a document, so a short patch could fill the memory.
constexpr std::size_t copied_bytes_max = std::size_t{4} << 20;

// One operation of a JSON Patch.
class PatchOperation {
 public:
  // `copied_bytes` counts what all operations of the patch copy or move.
  PatchOperation(Editor& editor, Steps root, const JsonNode& json, std::size_t number,
                 std::size_t& copied_bytes)
      : editor_(editor), root_(root), json_(json), number_(number), copied_bytes_(copied_bytes) {}

  void apply() {
    const JsonNode* const op = json_.member("op");
    const std::string name = op != nullptr ? op->string() : "";
    const auto path = steps_in("path");
    if (!path) return;
    if (name == "add" || name == "replace" || name == "test") return apply_with_value(name, *path);
    if (name == "move" || name == "copy") return apply_with_source(name == "move", *path);
    if (name != "remove") return refuse_form(R"("op" must be add, remove, replace, move, copy or test)");
    // The events of an erased document may repeat its removal.
    if (!editor_.erase(*path) && !path->empty()) refuse_absent(*path);
  }

 private:
  void apply_with_value(std::string_view name, Steps path) {
    const JsonNode* const value = json_.member("value");
    if (value == nullptr) return refuse_form(R"("value" is missing)");
    if (name == "add") return editor_.add(path, *value);
    if (name == "replace") return editor_.kind(path) ? editor_.put(path, *value) : refuse_absent(path);
    const auto found = JsonTree::parse(editor_.json(path).value_or(""));
    if (!found || !are_equivalent(found->root(), *value))
      editor_.refuse(Errc::aborted, path, numbered("the test failed"));
  }

  void apply_with_source(bool moves, Steps path) {
    const auto from = steps_in("from");
    if (!from) return;
    if (!editor_.kind(*from)) return refuse_absent(*from);
    if (moves && from->size() <= path.size() && std::equal(from->begin(), from->end(), path.begin())) {
      if (from->size() < path.size()) refuse_form("a value can't move into itself");
      return;
    }
    if (moves && move_in_array(*from, path)) return;
    const std::string json = editor_.json(*from).value_or("");
    copied_bytes_ += json.size();
    if (copied_bytes_ > copied_bytes_max)
      return editor_.refuse(Errc::too_large, *from, numbered("a patch copies or moves at most 4 MiB"));
    if (const auto value = editor_.parse(json)) editor_.add_from(*from, path, value->root(), moves);
  }

  // Within an array, an element keeps its identity. Returns false for other moves.
  bool move_in_array(Steps from, Steps to) {
    if (from.size() != to.size() || !std::equal(from.begin(), from.end() - 1, to.begin())) return false;
    const Steps array = from.first(from.size() - 1);
    const auto size = editor_.array_size(array);
    const auto position = size ? position_of(to.back(), *size - 1) : std::nullopt;
    if (position) editor_.move(array, position_of(from.back(), 0).value_or(0), *position);
    return position.has_value();
  }

  std::optional<std::vector<std::string>> steps_in(const std::string& member) {
    const JsonNode* const pointer = json_.member(member);
    if (pointer == nullptr || pointer->kind() != JsonKind::string)
      return refuse_form('"' + member + "\" must be a string"), std::nullopt;
    auto steps = parse_pointer(pointer->string());
    if (!steps) return refuse_form(steps.error().detail), std::nullopt;
    steps->insert(steps->begin(), root_.begin(), root_.end());
    editor_.unpin(*steps);
    return std::move(*steps);
  }

  std::string numbered(const std::string& why) const {
    return "operation " + std::to_string(number_) + ": " + why;
  }
  void refuse_form(const std::string& why) { editor_.refuse(Errc::invalid_argument, {}, numbered(why)); }
  void refuse_absent(Steps path) {
    editor_.refuse(Errc::invalid_argument, path, numbered("there is nothing"));
  }

  Editor& editor_;
  Steps root_;
  const JsonNode& json_;
  std::size_t number_;  // From 1 on.
  std::size_t& copied_bytes_;
};

}  // namespace

void apply_merge_patch(Editor& editor, std::vector<std::string>& steps, const JsonNode& patch) {
  if (patch.is_whole()) return editor.put(steps, patch);
  if (!patch.is_object() || editor.kind(steps) != JsonKind::object) {
    if (erases_nothing(patch)) return editor.put(steps, patch);
    if (const auto empty = editor.parse("{}")) editor.put(steps, empty->root());
  }
  for (const JsonNode& member : patch.children()) {
    if (editor.failed()) return;
    steps.emplace_back(member.name());
    member.kind() == JsonKind::null ? void(editor.erase(steps)) : apply_merge_patch(editor, steps, member);
    steps.pop_back();
  }
}

void apply_patch(Editor& editor, Steps steps, const JsonNode& patch) {
  if (!patch.is_array())
    return editor.refuse(Errc::invalid_argument, {}, "a JSON Patch is an array of operations");
  std::size_t copied_bytes = 0;
  for (std::size_t at = 0; at < patch.children().size() && !editor.failed(); ++at)
    PatchOperation(editor, steps, patch.children()[at], at + 1, copied_bytes).apply();
}

}  // namespace syncline::document
