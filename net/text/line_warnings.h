// Collects what is suspicious about the lines of one file.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace syncline {

class LineWarnings {
 public:
  // Further warnings are only counted, so that one mistake in a generated file doesn't fill the log.
  static constexpr std::size_t count_max = 20;

  void add(std::size_t line, std::string_view why) {
    if (++count_ <= count_max) texts_.push_back("line " + std::to_string(line) + ": " + std::string(why));
    if (count_ == count_max + 1) first_left_out_ = line;
  }
  // Returns sentences that each begin with the number of a line.
  std::vector<std::string> texts() const {
    std::vector<std::string> all = texts_;
    if (count_ > count_max) {
      all.push_back("line " + std::to_string(first_left_out_) + ": further warnings begin here, " +
                    std::to_string(count_ - count_max) + " in all");
    }
    return all;
  }

 private:
  std::vector<std::string> texts_;
  std::size_t count_ = 0;
  std::size_t first_left_out_ = 0;
};

}  // namespace syncline
