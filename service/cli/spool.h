// Keeps texts for a later reading: the first ones in memory, and the others in a file without a name.
#pragma once

#include <cstddef>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"

namespace syncline::service {

// All calls throw a Failure if the folder for temporary files fails.
class Spool {
 public:
  void add(std::string text);
  // Calls `take` with each text, in their order. Call it once.
  void read(absl::FunctionRef<void(const std::string&)> take);

 private:
  struct CloseFile {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };

  std::vector<std::string> in_memory_;
  std::size_t memory_bytes_ = 0;
  std::unique_ptr<std::FILE, CloseFile> file_;
  std::vector<std::size_t> sizes_in_file_;
};

}  // namespace syncline::service
