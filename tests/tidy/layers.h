// The order of the subfolders of sync/, store/ and net/.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace syncline::tidy {

class Layers {
 public:
  // Reads a page such as docs/architecture.md. A row that begins with "| `sync/state/` |" is the next layer
  // from the bottom, and a line "- `a.h` includes `b.h`" is an exception.
  Layers(std::string_view page, std::set<std::string> public_headers);

  // Returns the violations in a source file.
  std::vector<std::string> check(const std::string& path, std::string_view text);
  // Returns the layers and exceptions that no checked file has needed.
  const std::set<std::string>& unused() const { return unused_; }

 private:
  std::map<std::string, std::size_t> heights_;
  std::set<std::pair<std::string, std::string>> exceptions_;
  std::set<std::string> public_headers_;
  std::set<std::string> unused_;
};

}  // namespace syncline::tidy
