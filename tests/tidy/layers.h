// The order of the subfolders of sync/, store/, net/, service/ and bridges/postgres/.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace syncline::tidy {

// Returns the paths from the root that a file includes. A public header writes them relative to itself.
std::vector<std::string> quoted_includes(const std::string& path, std::string_view text, bool is_public);

class Layers {
 public:
  // Reads a page such as ARCHITECTURE.md. A row that begins with "| `sync/state/` |" is the next layer
  // from the bottom, and a line "- `a.h` includes `b.h`" is an exception. The row of a component's own
  // folder, such as `service/`, stands for the files at its top that aren't public headers.
  Layers(std::string_view page, std::set<std::string> public_headers);

  // Returns the violations in a source file.
  std::vector<std::string> check(const std::string& path, std::string_view text);
  // Returns the layers and exceptions that no checked file has needed.
  const std::set<std::string>& unused() const { return unused_; }

 private:
  std::string layer_of(const std::string& path) const;

  std::map<std::string, std::size_t> heights_;
  std::set<std::pair<std::string, std::string>> exceptions_;
  std::set<std::string> public_headers_;
  std::set<std::string> unused_;
};

}  // namespace syncline::tidy
