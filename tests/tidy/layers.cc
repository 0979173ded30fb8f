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

}  // namespace

std::vector<std::string> quoted_includes(const std::string& path, std::string_view text, bool is_public) {
  const std::filesystem::path folder = is_public ? std::filesystem::path(path).parent_path() : "";
  std::vector<std::string> names;
  while (!text.empty())
    if (const std::string name = take_between(text, "#include \"", '"'); !name.empty())
      names.push_back((folder / name).lexically_normal().generic_string());
  return names;
}

Layers::Layers(std::string_view page, std::set<std::string> public_headers)
    : public_headers_(std::move(public_headers)) {
  for (std::string_view rest = page; !rest.empty();) {
    const std::string folder = take_between(rest, "\n| `", '`');
    if (!folder.ends_with('/')) continue;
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

// Returns the innermost folder of the path that is a layer, or else the folder at the top of its component.
// Returns nothing for a public header at the top of a component, which all layers may include.
std::string Layers::layer_of(const std::string& path) const {
  const std::string component = component_of(path);
  const std::size_t top = path.find('/', component.size());
  if (top == std::string::npos) return public_headers_.contains(path) ? "" : component;
  std::size_t end = path.rfind('/');
  while (end > top && !heights_.contains(path.substr(0, end + 1))) end = path.rfind('/', end - 1);
  return path.substr(0, end + 1);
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
  for (const std::string& name : quoted_includes(path, text, is_public)) {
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
