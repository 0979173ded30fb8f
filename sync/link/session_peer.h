// The other end of a link: who it is, what it serves, what it may do, and which changes it wants.
//
// Internal to sync/.
#pragma once

#include <array>
#include <cstdint>
#include <cstring>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/access_rules.h"
#include "sync/grant.h"
#include "sync/link/feature_list.h"
#include "sync/names/keyspace_prefixes.h"
#include "sync/replica/judged_keyspaces.h"
#include "wire/message.h"

namespace syncline {

class SessionPeer {
 public:
  // ---- what its greeting said ----
  void handle_hello(const Hello& hello) {
    node_ = hello.node;
    if (!hello.attached) address_ = hello.address;
    std::memcpy(&store_, node_.data(), sizeof store_);
    guards_drops_ = hello.guards_drops;
    is_attached_ = hello.attached;
    is_ephemeral_ = hello.ephemeral;
    suspends_pushes_ = hello.release >= Hello::Release{0, 9, 0};
  }
  const std::array<std::uint8_t, 16>& node() const { return node_; }
  const std::string& address() const { return address_; }
  // Returns the half of node() that identifies the peer's store.
  std::uint64_t store() const { return store_; }
  // Returns whether it is a device, and this replica is one of its hubs.
  bool is_attached() const { return is_attached_; }
  bool is_ephemeral() const { return is_ephemeral_; }
  // Returns whether it knows FeatureMessage::suspension.
  bool suspends_pushes() const { return suspends_pushes_; }

  // ---- what it serves; final once its first list of keyspaces is here ----
  void handle_features(FeatureList served) { served_ = served; }
  bool serves(Feature feature) const { return served_.has(feature); }

  // ---- where it records edits ----
  void handle_judged(KeyspacePrefixes prefixes) { judged_ = std::move(prefixes); }
  // Returns whether handle_judged() was called. A peer that judges nothing only sends its first list.
  bool has_told_judged() const { return judged_.has_value(); }
  bool judges(std::string_view keyspace) const { return judged_ && is_judged_under(*judged_, keyspace); }

  // ---- what it holds ----
  bool is_hub() const { return !is_attached_ && rules_.may_introduce(); }
  bool guards_drops() const { return guards_drops_; }
  // See DeliveryTracker::joining().
  void handle_joining(std::uint8_t stage) { joining_ = stage; }
  std::uint8_t joining() const { return joining_; }
  // Returns whether what it has can be another replica's first sync.
  bool vouches() const { return is_hub() && joining_ == 0; }
  // Takes the prefixes of its first list. What a device announces means nothing.
  void handle_prefixes(const HeldPrefixes& prefixes) {
    if (prefixes && is_hub()) prefixes_.emplace(*prefixes);
  }
  const std::optional<KeyspacePrefixes>& prefixes() const { return prefixes_; }
  bool excludes(std::string_view keyspace) const { return prefixes_ && !prefixes_->covers(keyspace); }
  // Returns those of a hub's prefixes that the peer may learn of.
  std::vector<std::string> shown(std::vector<std::string> prefixes) const {
    std::erase_if(prefixes, [this](const std::string& each) { return !rules_.allows_any_under(each); });
    return prefixes;
  }

  // ---- which roles a hub has told this device ----
  void note_told(const Grant& entry) { told_serials_[entry.keyspace] = entry.serial; }
  bool has_told(const Grant& entry) const { return told_serials_.contains(entry.keyspace); }
  // Returns whether the hub's last entry for the keyspace is older than this one.
  bool lags_behind(const Grant& entry) const {
    const auto told = told_serials_.find(entry.keyspace);
    return told != told_serials_.end() && told->second < entry.serial;
  }

  // ---- feeds ----
  // Returns the feed that the peer chose.
  Feed::Kind wants() const { return wants_; }
  void handle_feed(const Feed& feed) { wants_ = feed.kind; }
  // Returns the feed that this side chose.
  Feed::Kind gives() const { return gives_; }
  // Returns whether the peer is a hub that leaves it to this one to spread its changes.
  bool is_follower() const { return wants_ == Feed::Kind::all && serves(Feature::relays); }
  // Returns whether either side has chosen that nothing is pushed.
  bool is_in_reserve() const { return wants_ == Feed::Kind::none || gives_ == Feed::Kind::none; }
  // Chooses a feed. Returns whether the peer must be told.
  bool choose_feed(Feed::Kind kind) { return std::exchange(gives_, kind) != kind; }

  // ---- what it may do here ----
  // Returns the name that it has proved to the transport. Empty if it has none.
  const std::string& name() const { return name_; }
  void set_name(std::string name) { name_ = std::move(name); }
  const AccessRules& rules() const { return rules_; }
  void limit(AccessRules rules) { rules_ = std::move(rules); }
  // Notes what the application said about a keyspace; see AccessRules::answer().
  void set_access(std::string_view keyspace, Access access) {
    rules_.answer(std::string(keyspace), access);
    if (access != Access::write) adopted_.erase(std::string(keyspace));
  }
  // Lets the peer give one pass in a keyspace where it may only write.
  void adopt(std::string_view keyspace) { adopted_.emplace(keyspace); }
  bool is_adopted(std::string_view keyspace) const { return adopted_.contains(keyspace); }
  // Returns whether the peer was adopted.
  bool end_adoption(const std::string& keyspace) { return adopted_.erase(keyspace) != 0; }

 private:
  std::array<std::uint8_t, 16> node_{};
  std::uint64_t store_ = 0;
  bool guards_drops_ = false;
  FeatureList served_;
  bool is_attached_ = false;
  bool is_ephemeral_ = false;
  bool suspends_pushes_ = false;
  std::uint8_t joining_ = 0;
  Feed::Kind wants_ = Feed::Kind::below;
  Feed::Kind gives_ = Feed::Kind::below;
  std::optional<KeyspacePrefixes> prefixes_;
  std::optional<KeyspacePrefixes> judged_;
  std::string name_;
  std::string address_;
  AccessRules rules_;
  std::set<std::string, std::less<>> adopted_;
  std::map<std::string, std::uint64_t, std::less<>> told_serials_;  // By keyspace.
};

}  // namespace syncline
