// The warnings about a declaration, and which of them the log has had.
//
// Internal to query/. Any thread may call it.
#pragma once

#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "query/row_survey.h"

namespace syncline::querying {

class DeclarationWarnings {
 public:
  // Returns the texts to log. Tables of a new app match nothing at first, so only likely typos are logged
  // unless the tables were just built from existing keys.
  std::vector<std::string> replace(const std::vector<Mismatch>& mismatches, bool is_built_from_keys) {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> to_log;
    texts_.clear();
    for (const Mismatch& each : mismatches) {
      texts_.push_back(each.text);
      if ((each.is_typo || is_built_from_keys) && logged_.insert(each.text).second)
        to_log.push_back(each.text);
    }
    return to_log;
  }

  std::vector<std::string> texts() const {
    const std::lock_guard lock(mutex_);
    return texts_;
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> texts_;
  std::set<std::string> logged_;
};

}  // namespace syncline::querying
