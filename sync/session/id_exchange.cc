#include "sync/session/id_exchange.h"

#include <algorithm>
#include <string>
#include <vector>

#include "sync/session/session_impl.h"

namespace syncline {

bool IdExchange::is_mutual() const { return link_.peer.serves(Feature::spare_ids); }

// A peer may hold the ids whose changes it may bring.
bool IdExchange::may_hold(const SpareId& id) const {
  if (shared_.number_of(id.keyspace) == KeyspaceLists::none) return false;
  const Access access = link_.access_of_peer(id.keyspace);
  return access == Access::carry || (access == Access::write && link_.peer.rules().covers(id.last.actor));
}

void IdExchange::say(const IdMessage& message) {
  link_.outbox.send_feature(FeatureMessage::spare_ids, message.body());
}

// ---- from the peer ----

Result<void> IdExchange::handle(std::string_view body, Time now) {
  auto parsed = IdMessage::parse(body);
  if (!parsed) return tl::unexpected(parsed.error());
  if (!*parsed || !is_mutual()) return {};
  if ((*parsed)->kind == IdMessage::Kind::want) {
    answer(**parsed, now);
  } else {
    accept(**std::move(parsed), now);
  }
  return {};
}

void IdExchange::answer(const IdMessage& want, Time now) {
  IdMessage gift{.kind = IdMessage::Kind::give, .is_answer = true};
  const auto may_have = [this](const SpareId& id) { return may_hold(id); };
  for (const std::string& keyspace : want.keyspaces)
    if (auto id = spares_.take_one(keyspace, want.name, may_have, now.wall))
      gift.ids.push_back(*std::move(id));
  say(gift);
}

// Only an answer may come before the id's changes. So a peer can't fill the memory with invented ids.
void IdExchange::accept(IdMessage gift, Time now) {
  const bool is_awaited = gift.is_answer && std::exchange(awaits_answer_, false);
  for (SpareId& id : gift.ids) {
    if (!may_hold(id)) continue;
    const bool is_known = link_.keyspaces.find(id.keyspace)->actors().find(id.last.actor) != ActorTable::none;
    id.is_named = id.is_named || link_.access_of_peer(id.keyspace) != Access::carry;
    if (is_known || is_awaited) spares_.add(id, now.wall);
  }
  if (!is_awaited) return;
  spares_.note_answer();
  link_.reports.note_news();  // It is the turn of the next hub.
}

// ---- to the peer ----

bool IdExchange::send(Time now) {
  if (considered_ == shared_.numbers() || awaits_answer_ || !spares_.may_ask(now.monotonic)) return false;
  if (!is_mutual() || !link_.peer.is_hub()) return false;
  IdMessage want{.kind = IdMessage::Kind::want, .name = spares_.own_name()};
  for (; considered_ < shared_.numbers() && want.keyspaces.size() < IdMessage::entries_max; ++considered_) {
    const OpenKeyspace* const keyspace = shared_.state_of(considered_);
    if (keyspace != nullptr && shared_.terms_of(considered_).here >= Access::write &&
        spares_.lacks_id(*keyspace))
      want.keyspaces.push_back(keyspace->name());
  }
  if (want.keyspaces.empty()) return false;
  awaits_answer_ = true;
  spares_.note_question(now.monotonic);
  say(want);
  return true;
}

bool IdExchange::may_bring_ids() const {
  if (!link_.peer.is_hub()) return false;
  if (!shared_.is_ticking()) return true;
  if (!is_mutual()) return false;
  for (std::uint32_t number = considered_; number < shared_.numbers(); ++number)
    if (const OpenKeyspace* const each = shared_.state_of(number); each != nullptr && spares_.lacks_id(*each))
      return true;
  return awaits_answer_;
}

bool IdExchange::give_all(Time now) {
  if (!is_mutual() || !link_.peer.is_hub()) return false;
  std::string keyspace;
  Version there;
  const auto may_have = [&](const SpareId& id) {
    if (keyspace != id.keyspace) there = shared_.peer_version(keyspace = id.keyspace);
    return there.counter(id.last.actor) == id.last.counter && may_hold(id);
  };
  const std::vector<SpareId> ids = spares_.take_all(may_have, now.wall);
  IdMessage gift{.kind = IdMessage::Kind::give};
  for (const SpareId& id : ids) {
    gift.ids.push_back(id);
    if (gift.ids.size() < IdMessage::entries_max && &id != &ids.back()) continue;
    say(gift);
    gift.ids.clear();
  }
  return !ids.empty();
}

// ---- in the session ----

IdExchange* Session::spare_ids() const { return established() ? impl_->ids.get() : nullptr; }

bool Session::may_bring_ids() const {
  if (impl_->is_void()) return false;
  return !impl_->is_open() || (impl_->ids && impl_->ids->may_bring_ids());
}

const AccessRules& Session::peer_rules() const { return impl_->link.peer.rules(); }

}  // namespace syncline
