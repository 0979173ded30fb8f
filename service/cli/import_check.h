// Compares the keys of an import with those of the daemon, so that an import replaces nothing by mistake.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "service/cli/client.h"
#include "service/cli/importer.h"

namespace syncline::service {

// All calls throw a Failure if the daemon can't be asked, or if a key has another value there.
class ImportCheck {
 public:
  // `line` must outlive the check.
  explicit ImportCheck(const CommandLine& line) : line_(line), client_(line) {}

  // Returns whether the daemon has a key that begins with --key-prefix. If not, nothing needs comparing.
  bool has_keys();
  // Throws if another file has left generated keys under --key-prefix, and this one hasn't.
  void check_generated(const std::string& fingerprint);
  // Compares the entry soon.
  void add(Importer::Entry entry);
  // Compares the entries that still wait.
  void flush();

 private:
  struct Wanted {
    std::string key;  // Its bytes, by which the daemon sorts.
    Importer::Entry entry;
  };

  Json page(Fields query);
  // Reads the page that begins at the first entry, and returns how many entries it covers.
  std::size_t compare_page(std::span<const Wanted> entries, std::size_t keys_max);

  const CommandLine& line_;
  Client client_;
  std::vector<Wanted> waiting_;
  std::size_t waiting_bytes_ = 0;
};

}  // namespace syncline::service
