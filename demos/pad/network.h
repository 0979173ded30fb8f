// The pad's links to other pads, which the user can switch off.
#pragma once

#include <syncline/net.h>

#include <set>
#include <string>

namespace pad {

class Network {
 public:
  explicit Network(syncline::Node& node) : node_(node) {}

  // Closes all links and waits until they are closed, or connects again.
  void toggle_offline();
  // Returns the Replica::member_id() of each connected pad.
  std::set<std::string> connected() const;
  // Returns the state in a few words, for the status line.
  std::string status() const;

 private:
  syncline::Node& node_;
  bool is_offline_ = false;
};

}  // namespace pad
