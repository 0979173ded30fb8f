#include "tests/tidy/layers.h"

#include <filesystem>

namespace syncline::tidy {
namespace {

// Returns the part of `text` after the next `begin` and before `end`, and drops it. Empty if there is none.
std::string take_between(std::string_view& text, std::string_view begin, char end) {
  const std::size_t at = text.find(begin);
  text = at == std::string_view::npos ? std::string_view() : text.substr(at + begin.size());
  std::string part(text.substr(0, text.find(end)));
  text.remove_prefix(part.size());
  return part;
}

// Returns "sync/" for a path in that component. Each bridge is a component of its own.
std::string component_of(const std::string& path) {
  constexpr std::string_view bridges = "bridges/";
  return path.substr(0, path.find('/', path.starts_with(bridges) ? bridges.size() : 0) + 1);
}

// Returns "sync/state/" for a path in that folder or below it, and "sync/" for one at the top of sync/.
std::string folder_of(const std::string& path) {
  std::string component = component_of(path);
  const std::size_t end = path.find('/', component.size());
  return end == std::string::npos ? component : path.substr(0, end + 1);
}

}  // namespace

Layers::Layers(std::string_view page, std::set<std::string> public_headers)
    : public_headers_(std::move(public_headers)) {
  for (std::string_view rest = page; !rest.empty();) {
    const std::string folder = take_between(rest, "\n| `", '`');
    if (folder.empty() || folder_of(folder) != folder) continue;
    heights_.emplace(folder, heights_.size());
    unused_.insert(folder);
  }
  for (std::string_view rest = page; !rest.empty();) {
    const std::string file = take_between(rest, "\n- `", '`');
    if (!rest.starts_with("` includes `")) continue;
    exceptions_.emplace(file, take_between(rest, "includes `", '`'));
    unused_.insert(file);
  }
}

// Returns nothing for a public header at the top of a component, which all layers may include.
std::string Layers::layer_of(const std::string& path) const {
  std::string folder = folder_of(path);
  return folder == component_of(path) && public_headers_.contains(path) ? "" : folder;
}

std::vector<std::string> Layers::check(const std::string& path, std::string_view text) {
  const std::string layer = layer_of(path);
  const bool is_public = public_headers_.contains(path);
  if (layer.empty()) return {};
  if (!heights_.contains(layer) && layer == component_of(path))
    return {path + ": move this into a folder: the top has only public headers"};
  if (!heights_.contains(layer)) return {path + ": add its folder to the layers in ARCHITECTURE.md"};
  unused_.erase(layer);
  std::vector<std::string> found;
  while (!text.empty()) {
    std::string name = take_between(text, "#include \"", '"');
    if (is_public)
      name = (std::filesystem::path(path).parent_path() / name).lexically_normal().generic_string();
    const auto other = heights_.find(layer_of(name));
    if (other == heights_.end() || other->second <= heights_.at(layer)) continue;
    if (exceptions_.contains({path, name})) {
      unused_.erase(path);
    } else {
      found.push_back(path + ": this is in a higher layer, see ARCHITECTURE.md: ");
      found.back() += name;
    }
  }
  return found;
}

}  // namespace syncline::tidy
