// Stores the addresses of the cluster's nodes in the replica, so that nodes find each other after a restart.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "net/peers/address_book.h"

namespace syncline {

class KeptAddresses {
 public:
  explicit KeptAddresses(Replica& replica) : replica_(replica) {}

  // Adds the addresses from the replica to the book.
  void load(AddressBook& book, std::chrono::milliseconds now);
  // Stores what changed in the book since the last call, and then waits for the disk. Reports a failure only
  // once; later calls try again and return no error until one has succeeded.
  Result<void> save(const AddressBook& book);

 private:
  Replica& replica_;
  std::map<std::string, NodeAddress> saved_;
  bool failed_ = false;
};

}  // namespace syncline
