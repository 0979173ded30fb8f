// The obstacles on one link between a device and a hub, by keyspace.
//
//            on the hub                              on the device
//   found    why it doesn't take the peer's changes  why this hub doesn't take its changes
//   said     what the device can't see for itself    why none of its hubs takes them
//   heard    what the device has said                what the hub has said
//
// Refusals also carry a device's offer of an own pass, and the hub's promise to take it (own_pass.h).
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/delivery.h"
#include "wire/message.h"

namespace syncline {

class LinkObstacles {
 public:
  // In Keyspaces::Refusal::cause, this bit offers or promises an own pass.
  static constexpr std::uint8_t pass_bit = 0x80;
  enum class OwnPass : std::uint8_t { no, yes, over_quota };

  struct Entry {
    std::optional<Obstacle> found;
    std::optional<Obstacle> said;
    std::optional<Obstacle> heard;
    OwnPass pass_said = OwnPass::no;
    bool pass_heard = false;
    bool is_passing = false;  // See HubView::is_passing. Counts only with `found`.

    bool empty() const { return !found && !said && !heard && pass_said == OwnPass::no && !pass_heard; }
    bool is_pass_agreed() const { return pass_said == OwnPass::yes && pass_heard; }
    // On a hub: it creates no keyspace for this reader, which has data of it from earlier.
    bool is_lost_for_reader() const {
      return said == Obstacle::read_only && heard == Obstacle::hub_lost_data;
    }
  };

  Entry of(std::string_view keyspace) const {
    const auto entry = entries_.find(keyspace);
    return entry == entries_.end() ? Entry() : entry->second;
  }
  const std::map<std::string, Entry, std::less<>>& all() const { return entries_; }

  // Return whether this is news.
  bool set_found(const std::string& keyspace, std::optional<Obstacle> obstacle) {
    return set(keyspace, &Entry::found, obstacle);
  }
  bool set_passing(const std::string& keyspace, bool is_passing) {
    return set(keyspace, &Entry::is_passing, is_passing);
  }
  bool set_heard(const std::string& keyspace, std::uint8_t cause) {
    const bool is_news = set(keyspace, &Entry::pass_heard, cause >= pass_bit);
    return set(keyspace, &Entry::heard, obstacle_from(cause % std::uint64_t{pass_bit})) || is_news;
  }
  // Plans to tell the peer, if this is news.
  void say(const std::string& keyspace, std::optional<Obstacle> obstacle) {
    if (set(keyspace, &Entry::said, obstacle)) unsent_.insert(keyspace);
  }
  // Like say(), and returns whether this is news.
  bool say_pass(const std::string& keyspace, OwnPass word) {
    if (!set(keyspace, &Entry::pass_said, word)) return false;
    unsent_.insert(keyspace);
    return true;
  }
  // The hub's last sentence about a write rule. It counts only with `forbidden`.
  void set_rule(const std::string& keyspace, std::string sentence) { rules_[keyspace] = std::move(sentence); }
  std::string_view rule_of(std::string_view keyspace, std::optional<Obstacle> obstacle) const {
    const auto found = obstacle == Obstacle::forbidden ? rules_.find(keyspace) : rules_.end();
    return found != rules_.end() ? std::string_view(found->second) : std::string_view();
  }
  // Forgets a keyspace that one side has withdrawn. The peer does so, too.
  void forget(const std::string& keyspace) {
    entries_.erase(keyspace);
    unsent_.erase(keyspace);
    rules_.erase(keyspace);
  }

  bool has_unsent() const { return !unsent_.empty(); }
  // Returns what to send next, in about so many bytes.
  std::vector<Keyspaces::Refusal> take_unsent(std::size_t bytes_max) {
    constexpr std::size_t entry_bytes = 24;  // The most that an entry takes besides its name.
    std::vector<Keyspaces::Refusal> refusals;
    for (std::size_t bytes = 0; !unsent_.empty() && bytes < bytes_max; unsent_.erase(unsent_.begin())) {
      const std::string& name = *unsent_.begin();
      refusals.push_back({name, number_of(of(name).said)});
      if (of(name).pass_said == OwnPass::yes) refusals.back().cause |= pass_bit;
      bytes += name.size() + entry_bytes;
    }
    return refusals;
  }

 private:
  template <class T>
  bool set(const std::string& keyspace, T Entry::*field, T value) {
    if (of(keyspace).*field == value) return false;
    Entry& entry = entries_[keyspace];
    entry.*field = value;
    if (entry.empty()) entries_.erase(keyspace);
    return true;
  }

  std::map<std::string, Entry, std::less<>> entries_;  // Only of keyspaces on the device's list.
  std::set<std::string> unsent_;
  std::map<std::string, std::string, std::less<>> rules_;
};

}  // namespace syncline
