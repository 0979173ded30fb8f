// A transaction that notes its writes to pages for the oracle.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sync/transaction.h"

namespace syncline::sim {

// The leaves alone don't show where a dot belongs that was never live, or in which order pages got rows.
class NotingTransaction : public Transaction {
 public:
  explicit NotingTransaction(Transaction&& transaction) : Transaction(std::move(transaction)) {}

  Slot open(std::string_view leaf) {
    const Slot slot = Transaction::open(leaf);
    opened_[slot.index].leaf = leaf;
    return slot;
  }
  void append(Slot slot, PayloadView payloads, std::uint64_t count) {
    Opened& page = opened_.at(slot.index);
    page.adds = true;
    appended_.insert(appended_.end(), count, page.leaf);
    Transaction::append(slot, payloads, count);
  }
  using Transaction::remove;
  void remove(Slot slot, const Dot& first, std::uint64_t count) {
    opened_.at(slot.index).removes = true;
    Transaction::remove(slot, first, count);
  }

  // Returns the page for each of the change's first dots. Appended dots come first. Then each page that only
  // lost some dots takes one.
  std::vector<std::string> pages() const {
    std::vector<std::string> all = appended_;
    for (const auto& [slot, page] : opened_)
      if (page.removes && !page.adds) all.push_back(page.leaf);
    return all;
  }

 private:
  struct Opened {
    std::string leaf;
    bool adds = false;
    bool removes = false;
  };

  std::map<std::uint32_t, Opened> opened_;
  std::vector<std::string> appended_;
};

}  // namespace syncline::sim
