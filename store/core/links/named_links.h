// The links of a replica by the names that their peers have proved.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "store/core/links/links.h"

namespace syncline {

class NamedLinks {
 public:
  void add(std::string name, const std::shared_ptr<LinkState>& link) {
    remove(*link);
    places_.emplace(link.get(), by_name_.emplace(std::move(name), link));
  }
  void remove(const LinkState& link) {
    if (const auto place = places_.extract(&link)) by_name_.erase(place.mapped());
  }
  void wake_later(const std::string& name, Links& links) const {
    for (auto [each, end] = by_name_.equal_range(name); each != end; ++each) links.wake_later(each->second);
  }

 private:
  using ByName = std::multimap<std::string, std::shared_ptr<LinkState>>;

  ByName by_name_;
  std::map<const LinkState*, ByName::iterator> places_;
};

}  // namespace syncline
