// What an engine knows about write rules: its own terms as a device, and the rules of other hubs as a hub.
//
// Internal to sync/ and store/.
#pragma once

#include <array>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "crdt/export.h"
#include "sync/grants/told_facts.h"
#include "sync/keyspace/keyspace_table.h"
#include "sync/replica/judged_keyspaces.h"
#include "sync/rules/write_terms.h"

namespace syncline::rules {

class SYNCLINE_EXPORT KnownRules {
 public:
  // A peer that this replica believes.
  struct Hub {
    std::array<std::uint8_t, 16> node{};
    std::string address;
    std::uint64_t fingerprint = 0;              // Of its rules, or 0 if it has none.
    std::shared_ptr<const WriteTerms> terms{};  // Null unless it gave some.
  };
  using Hubs = std::list<Hub>;

  KnownRules(const KeyspaceTable& keyspaces, ToldFacts& told, const OwnNames& names,
             const JudgedKeyspaces& edits)
      : keyspaces_(keyspaces), told_(told), names_(names), edits_(edits) {}

  // ---- the terms of this replica ----
  // Returns what checks this replica's own changes, or null. It is valid until the terms change.
  const WriteCheck* check_for(const KeyspaceState& state) { return check_for(keyspaces_.of(state)); }
  const WriteCheck* check_for(const OpenKeyspace& keyspace) {
    if (keyspace.rules_revision_ != told_.revision()) bind(keyspace);
    return keyspace.write_check_ == nullptr || is_exempt(keyspace) ? nullptr : keyspace.write_check_.get();
  }
  // Returns whether the access and the terms allow writing a key, or removing it. `keyspace` is null if it
  // isn't open.
  bool allows(std::string_view name, const KeyspaceState* keyspace, std::string_view key, bool removes);
  // Grows when the terms may have changed.
  std::uint64_t revision() const { return told_.revision(); }
  // Returns WriteTerms::to_json(), as a hub or a keeper gave it last.
  std::string_view terms_json() const;
  const WriteTerms& terms();
  void set_terms(std::string_view json);
  // Like set_terms(), unless a linked peer has given terms.
  void assume_terms(std::string_view json);

  // A move ends all links, perhaps before they have reported its breach. So the next link repeats that.
  void note_unreported(const std::string& keyspace, const std::string& rule) { unreported_[keyspace] = rule; }
  // Returns the sentences of the rules by keyspace, once.
  std::map<std::string, std::string> take_unreported() { return std::exchange(unreported_, {}); }

  // ---- the rules of hubs ----
  std::uint64_t fingerprint() const { return fingerprint_; }
  void set_fingerprint(std::uint64_t fingerprint) { fingerprint_ = fingerprint; }
  const Hubs& hubs() const { return hubs_; }
  // The link keeps its entry up to date.
  Hubs::iterator add_hub(const Hub& hub) { return hubs_.insert(hubs_.end(), hub); }
  void remove_hub(Hubs::iterator hub) { hubs_.erase(hub); }

 private:
  void bind(const OpenKeyspace& keyspace);
  // A device has `carry` by default, so only a hub's word counts for it.
  bool is_exempt(const OpenKeyspace& keyspace) const {
    return keyspace.deliveries.access() == Access::carry &&
           (names_.is_hub || keyspace.delivery.access() == Access::carry);
  }

  const KeyspaceTable& keyspaces_;
  ToldFacts& told_;
  const OwnNames& names_;
  const JudgedKeyspaces& edits_;
  WriteTerms terms_;
  std::uint64_t parsed_revision_ = 0;
  std::uint64_t fingerprint_ = 0;
  Hubs hubs_;
  std::map<std::string, std::string> unreported_;
};

}  // namespace syncline::rules
