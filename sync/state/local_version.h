// Versions inside the engine.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "crdt/dot.h"
#include "sync/state/actor_table.h"
#include "wire/message.h"

namespace syncline {

// A version: a counter for each of the keyspace's actor indices. Actors beyond the end have 0.
//
// The counters are in pages, which copies share until one of them is changed. A replica holds several
// versions for each session and pass, but nearly all actors write no more. So a copy takes little memory, and
// a comparison skips shared pages.
class LocalVersion {
 public:
  std::uint64_t operator[](std::uint32_t actor) const {
    const Page* const page = page_at(actor / page_size);
    return page == nullptr ? 0 : page->at[actor % page_size];
  }
  bool contains(const IndexedDot& dot) const { return dot.counter <= (*this)[dot.actor]; }
  bool includes(const LocalVersion& other) const {
    return other.all_of(
        [](std::uint32_t, std::uint64_t theirs, std::uint64_t mine) { return theirs <= mine; }, *this);
  }
  // Raises the actor's counter to at least `counter`.
  void raise(std::uint32_t actor, std::uint64_t counter) {
    std::uint64_t& held = own_page(actor).at[actor % page_size];
    held = std::max(held, counter);
  }
  // Sets the actor's counter to 0.
  void forget(std::uint32_t actor) {
    if ((*this)[actor] != 0) own_page(actor).at[actor % page_size] = 0;
  }
  void merge(const LocalVersion& other) {
    for (std::uint32_t page = 0; page < other.pages_.size(); ++page) {
      if (other.pages_[page] == nullptr || other.shares(page, *this)) continue;
      if (page >= pages_.size() || pages_[page] == nullptr) {
        pages_.resize(std::max<std::size_t>(pages_.size(), page + std::size_t{1}));
        pages_[page] = other.pages_[page];
        continue;
      }
      const Page& theirs = *other.pages_[page];
      for (std::uint32_t i = 0; i < page_size; ++i)
        if (theirs.at[i] > pages_[page]->at[i]) own_page(page * page_size).at[i] = theirs.at[i];
    }
  }
  // Lowers each counter to that of `other`, if that is less.
  void meet(const LocalVersion& other) {
    for (const IndexedDot& entry : since(other)) {
      forget(entry.actor);
      if (other[entry.actor] > 0) raise(entry.actor, other[entry.actor]);
    }
  }
  // Returns one more than the greatest index that may have a counter.
  std::uint32_t size() const { return static_cast<std::uint32_t>(pages_.size()) * page_size; }
  // Returns the entries that are greater than those of `base`.
  std::vector<IndexedDot> since(const LocalVersion& base) const {
    std::vector<IndexedDot> entries;
    all_of(
        [&](std::uint32_t actor, std::uint64_t mine, std::uint64_t before) {
          if (mine > before) entries.push_back({actor, mine});
          return true;
        },
        base);
    return entries;
  }
  // Returns the memory that a copy takes while it shares all pages.
  std::size_t unshared_bytes() const { return pages_.size() * sizeof pages_.front(); }
  friend bool operator==(const LocalVersion& a, const LocalVersion& b) {
    return a.includes(b) && b.includes(a);
  }

 private:
  static constexpr std::uint32_t page_size = 16;
  struct Page {
    std::array<std::uint64_t, page_size> at{};
  };

  const Page* page_at(std::uint32_t page) const {
    return page < pages_.size() ? pages_[page].get() : nullptr;
  }
  bool shares(std::uint32_t page, const LocalVersion& other) const {
    return page_at(page) == other.page_at(page);
  }
  // Returns the actor's page, which no copy shares. Safe, because one thread uses a version at a time.
  Page& own_page(std::uint32_t actor) {
    const std::uint32_t page = actor / page_size;
    return page < pages_.size() && pages_[page].use_count() == 1 ? *pages_[page] : make_own(page);
  }
  [[gnu::noinline]] Page& make_own(std::uint32_t page) {
    if (page >= pages_.size()) pages_.resize(page + std::size_t{1});
    std::shared_ptr<Page>& held = pages_[page];
    held = held == nullptr ? std::make_shared<Page>() : std::make_shared<Page>(*held);
    return *held;
  }
  // Returns whether fn(actor, mine, theirs) is true for all actors. Skips pages that both share.
  template <typename Fn>
  bool all_of(const Fn& fn, const LocalVersion& other) const {
    for (std::uint32_t page = 0; page < pages_.size(); ++page) {
      if (pages_[page] == nullptr || shares(page, other)) continue;
      const Page* const theirs = other.page_at(page);
      for (std::uint32_t i = 0; i < page_size; ++i)
        if (!fn(page * page_size + i, pages_[page]->at[i], theirs == nullptr ? 0 : theirs->at[i]))
          return false;
    }
    return true;
  }

  std::vector<std::shared_ptr<Page>> pages_;  // Null if all its counters are 0.
};

}  // namespace syncline
