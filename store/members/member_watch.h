// Follows the list of members without reading it again for each look.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "store/core/links/links.h"
#include "store/core/reading/members.h"
#include "sync/session.h"

namespace syncline {

class MemberWatch {
 public:
  // Reads the list if it has changed. Returns whether it has other members or shares than before. Fails if
  // the disk does.
  Result<bool> look(const Members& members, Engine& engine) {
    const KeyspaceState* const list = engine.find_keyspace(members_keyspace);
    if (list == nullptr || seen_ == engine.digests(*list)) return false;
    auto read = members.read(engine);
    if (!read) return tl::unexpected(read.error());
    seen_ = engine.digests(*list);
    const bool is_same =
        std::equal(all_.begin(), all_.end(), read->begin(), read->end(),
                   [](const Member& a, const Member& b) { return a.id == b.id && a.share == b.share; });
    all_ = std::move(*read);
    return !is_same;
  }

  const std::vector<Member>& all() const { return all_; }
  bool has_self() const {
    return std::any_of(all_.begin(), all_.end(), [](const Member& each) { return each.self; });
  }
  // Returns the members that count for a keyspace.
  std::vector<Member> of(std::string_view keyspace) const { return counting_for(keyspace, all_); }
  bool counts_self_for(std::string_view keyspace) const {
    return std::any_of(all_.begin(), all_.end(),
                       [&](const Member& each) { return each.self && each.share.covers(keyspace); });
  }
  // Returns whether the link leads to a member, or to a hub that asks members for this device.
  bool speaks_for_members(const LinkState& link) const {
    const auto is_peer = [&](const Member& each) { return is_on_member(link.session->peer_node(), each.id); };
    return link.session && (link.session->counts_for_us() || std::any_of(all_.begin(), all_.end(), is_peer));
  }
  // Returns whether such a link has listed the keyspace.
  bool know_of(const Links& links, std::string_view keyspace) const {
    return std::any_of(links.all().begin(), links.all().end(), [&](const auto& link) {
      return link->session && link->session->peer_lists(keyspace) && speaks_for_members(*link);
    });
  }

 private:
  std::optional<DigestPair> seen_;
  std::vector<Member> all_;
};

}  // namespace syncline
