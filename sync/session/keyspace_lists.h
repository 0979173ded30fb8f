// The two lists by which the ends of a link refer to keyspaces: ours and the peer's.
//
// Each end appends to its own list as it opens keyspaces. A keyspace on both lists is shared, and gets a
// number on this link. A name that only the peer has listed is an offer, for this replica may open the
// keyspace later. An end may withdraw a name, but never uses its index or number again.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "crdt/error.h"
#include "wire/message.h"

namespace syncline {

class KeyspaceLists {
 public:
  static constexpr std::uint32_t none = ~std::uint32_t{0};
  // A keyspace that both ends have listed now.
  struct Match {
    std::uint32_t number = 0;       // 0, 1, 2... in the order of matching.
    std::uint32_t mine = 0;         // Its index in our list...
    std::uint32_t theirs = 0;       // ...and in the peer's.
    Access access = Access::carry;  // What we may do there.
    std::optional<Digest> hash;     // Its digest, if the peer sent one with the name.
  };
  // A keyspace that only the peer has listed.
  struct Offer {
    std::uint32_t index = 0;  // In the peer's list.
    Access access = Access::carry;
    std::optional<Digest> hash;
  };

  // Appends a keyspace to our list. `place` is its place in the engine. Returns the match if the peer offers
  // it.
  std::optional<Match> announce(std::uint32_t place, std::string_view name) {
    mine_[place].index = announced_++;
    const auto offer = offers_.find(name);
    if (offer == offers_.end()) return std::nullopt;
    const Offer offered = offer->second;
    offered_bytes_ -= name.size();
    offers_.erase(offer);
    return match(mine_[place], offered);
  }

  // Appends a name to the peer's list. `place` is that of our keyspace of this name, or `none`. `access` is
  // what we may do there. Returns the match if it is on our list. Fails as `malformed` if the name is on the
  // peer's list already.
  Result<std::optional<Match>> offer(std::string_view name, std::uint32_t place,
                                     const std::optional<Digest>& hash, Access access = Access::carry) {
    const Offer offered{static_cast<std::uint32_t>(theirs_.size()), access, hash};
    if (has_announced(place)) {
      if (mine_[place].shared != none) return twice();
      theirs_.push_back(none);
      return std::optional(match(mine_[place], offered));
    }
    if (!offers_.emplace(std::string(name), offered).second) return twice();
    offered_bytes_ += name.size();
    theirs_.push_back(none);
    return std::optional<Match>();
  }

  // Takes our keyspace at this place off our list. Returns the index that it had, or `none`. If it is shared,
  // call unmatch() first.
  std::uint32_t withdraw(std::uint32_t place) {
    const auto mine = mine_.extract(place);
    return mine ? mine.mapped().index : none;
  }
  // Turns the peer's entry for a shared keyspace into an offer again.
  void unmatch(std::string_view name, const Offer& offered) {
    theirs_[offered.index] = none;
    offers_.emplace(std::string(name), offered);
    offered_bytes_ += name.size();
  }
  // Takes an offer off the peer's list. Fails as `malformed` if the list has no such entry.
  Result<void> withdraw_offer(std::string_view name, std::uint32_t index) {
    const auto offer = offers_.find(name);
    if (offer == offers_.end() || offer->second.index != index)
      return failure(Errc::malformed, "the peer withdrew a keyspace that it hadn't listed");
    offered_bytes_ -= name.size();
    offers_.erase(offer);
    return {};
  }
  // Notes that the engine moves its last keyspace to the place of one that was withdrawn.
  void move_last(std::uint32_t last, std::uint32_t place) {
    if (const auto moved = mine_.extract(last)) mine_[place] = moved.mapped();
  }

  // Makes room for more names on the peer's list.
  void expect(std::size_t names) { theirs_.reserve(theirs_.size() + names); }

  bool has_announced(std::uint32_t place) const { return mine_.contains(place); }
  // Return how many keyspaces are on our list, and on the peer's.
  std::size_t announced() const { return announced_; }
  std::size_t heard() const { return theirs_.size(); }
  // Return the number of a shared keyspace, by its place in the engine or its index in the peer's list.
  // Return `none` if it isn't shared.
  std::uint32_t at_place(std::uint32_t place) const {
    const auto mine = mine_.find(place);
    return mine != mine_.end() ? mine->second.shared : none;
  }
  std::uint32_t at_theirs(std::uint32_t index) const {
    return index < theirs_.size() ? theirs_[index] : none;
  }

  // Return the names that only the peer has listed, and how many bytes they take.
  const absl::btree_map<std::string, Offer, std::less<>>& offers() const { return offers_; }
  std::size_t offered_bytes() const { return offered_bytes_; }

 private:
  struct Mine {
    std::uint32_t index = none;  // In our list.
    std::uint32_t shared = none;
  };

  Match match(Mine& mine, const Offer& offered) {
    mine.shared = theirs_[offered.index] = count_++;
    return {mine.shared, mine.index, offered.index, offered.access, offered.hash};
  }
  static tl::unexpected<Error> twice() {
    return failure(Errc::malformed, "the peer listed a keyspace twice");
  }

  absl::flat_hash_map<std::uint32_t, Mine> mine_;  // By place in the engine. A device may see few of these.
  std::uint32_t announced_ = 0;
  std::vector<std::uint32_t> theirs_;  // By index in the peer's list: the number on this link, or `none`.
  std::uint32_t count_ = 0;            // How many keyspaces are shared.
  absl::btree_map<std::string, Offer, std::less<>> offers_;
  std::size_t offered_bytes_ = 0;
};

}  // namespace syncline
