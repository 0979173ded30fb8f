#include "store/core/keyspaces/rights_requests.h"

#include <string_view>

#include "crdt/bytes.h"
#include "store/core/reading/members.h"
#include "sync/session.h"

namespace syncline {
namespace {

// A relay puts this word before a request, and then the asker's store or as many spaces.
constexpr std::string_view passed_word = "for";
constexpr std::size_t passed_store_bytes = 16;

// The offers of a replica that leaves are for one peer, and are no number.
bool asks_for_amount(std::string_view request) {
  ByteReader in(request);
  return in.varint() && in.left() == 0;
}

bool is_store_id(std::string_view text) { return text.find_first_not_of("0123456789abcdef") == text.npos; }

}  // namespace

bool loses_id_with_process(const Session& peer) { return peer.is_to_ephemeral() || peer.is_to_memory(); }

std::shared_ptr<LinkState> link_of_asker(const Links& links, const Asked& asked) {
  for (const auto& link : links.all())
    if (link->session && !link->error && link->session->peer_node() == asked.node) return link;
  return nullptr;
}

std::string spread_request(Links& links, Asked& asked) {
  using enum LinkPace::Peer;
  const std::shared_ptr<LinkState> source = link_of_asker(links, asked);
  if (!source) return {};
  const Session& peer = *source->session;
  std::string store = loses_id_with_process(peer) ? member_id_of(asked.node) : std::string();
  const bool was_passed = peer.relay_link() != nullptr && asked.request.starts_with(passed_word) &&
                          asked.request.size() > passed_word.size() + passed_store_bytes;
  if (was_passed) {
    store = asked.request.substr(passed_word.size(), passed_store_bytes);
    if (!is_store_id(store)) store.clear();
    asked.request.erase(0, passed_word.size() + passed_store_bytes);
  }
  const LinkPace::Peer from = peer.role_of_peer();
  // Only a request that comes from its asker goes to other relays, so none can circle.
  const bool is_from_below = from == follower && !was_passed;
  if (!asks_for_amount(asked.request) || (!is_from_below && from != fellow_relay)) return store;
  Asked passed = asked;
  passed.request = std::string(passed_word) + store;
  passed.request.resize(passed_word.size() + passed_store_bytes, ' ');
  passed.request += asked.request;
  for (const auto& link : links.all()) {
    if (link == source || !link->session) continue;
    const LinkPace::Peer to = link->session->role_of_peer();
    const bool is_on_way = to == follower || (to == fellow_relay && is_from_below);
    if (is_on_way && link->session->pass_request(passed)) links.wake_later(link);
  }
  return store;
}

}  // namespace syncline
