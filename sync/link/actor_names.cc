#include "sync/link/actor_names.h"

#include <algorithm>
#include <utility>

#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

constexpr std::size_t more_names = 4;  // Each time the peer asks for more, we name this many times as many.

}  // namespace

ActorNames::ActorNames(const KeyspaceState& keyspace, std::size_t unasked, std::size_t& stranger_total)
    : keyspace_(&keyspace), strangers_(keyspace.actors(), stranger_total), unasked_(unasked) {}

std::vector<MetStranger> ActorNames::meet() {
  const std::vector<MetStranger> met = strangers_.meet();
  for (const MetStranger& each : met) {
    mine_.renumber(each.stranger, each.actor);
    theirs_.renumber(each);
  }
  return met;
}

// ---- links at rest ----

bool ActorNames::pack(std::string& out) const {
  constexpr std::size_t names_max = 8;
  const bool settled = (!statement_.begun || statement_.count == 0) && !must_end_rest() && !more_asked_ &&
                       theirs_whole_ && !more_due_ && !mine_.has_new();
  if (!settled || mine_.size() > names_max || theirs_.size() > names_max) return false;
  for (const std::vector<std::uint32_t>* const actors : {&mine_.actors(), &theirs_.actors()})
    if (std::any_of(actors->begin(), actors->end(), is_stranger)) return false;
  // told_ isn't kept. So the next status has the entries of these few actors again.
  put_varint(out, std::uint64_t{statement_.rest.statement} << 2 | (statement_.sent ? 2U : 0U) |
                      (statement_.begun ? 1U : 0U));
  const std::size_t wanted_by_unasked =
      wanted_ / std::max<std::size_t>(unasked_, 1);  // It is a multiple, see begin_statement().
  for (const std::uint64_t number :
       {std::uint64_t{statement_.confirmed_by_peer}, std::uint64_t{wanted_by_unasked},
        std::uint64_t{their_statement_}, std::uint64_t{confirmed_to_peer_}})
    put_varint(out, number);
  for (const std::vector<std::uint32_t>* const actors : {&mine_.actors(), &theirs_.actors()}) {
    put_varint(out, actors->size());
    for (const std::uint32_t actor : *actors) put_varint(out, actor);
  }
  return true;
}

void ActorNames::unpack(ByteReader& in) {
  const auto next = [&in] { return static_cast<std::uint32_t>(*in.varint()); };
  const std::uint32_t statement = next();
  statement_.rest.statement = statement >> 2;
  statement_.sent = (statement & 2) != 0;
  statement_.begun = (statement & 1) != 0;
  statement_.confirmed_by_peer = next();
  wanted_ = next() * std::max<std::size_t>(unasked_, 1);
  their_statement_ = next();
  confirmed_to_peer_ = next();
  for (std::uint32_t left = next(); left > 0; --left) mine_.place(next());
  mine_.take_new();
  for (std::uint32_t left = next(); left > 0; --left) theirs_.add(next());
}

// ---- what this end names ----

std::uint32_t ActorNames::name(std::uint32_t actor) {
  const std::uint64_t told = mine_.has(actor) ? 0 : told_[actor];
  if (told > 0) {
    const bool known = peer_knows_all();
    statement_.rest.sum -= hash_entry(keyspace_->actors()[actor], told);
    --statement_.count;
    if (!known) told_.forget(actor);  // So the next status has its entry.
  }
  return mine_.place(actor);
}

std::vector<IndexedDot> ActorNames::named(std::vector<IndexedDot> entries) {
  for (IndexedDot& entry : entries) entry = named(entry);
  std::sort(entries.begin(), entries.end());
  return entries;
}

void ActorNames::name_differing(const LocalVersion& a, const LocalVersion& b) {
  for (const LocalVersion* const version : {&a, &b})
    for (const IndexedDot& entry : version->since(version == &a ? b : a)) name(entry.actor);
}

void ActorNames::name_differing(const LocalVersion& a, const LinkVersion& b) {
  name_differing(a, b.known);
  name_strangers(b);
}

void ActorNames::name_strangers(const LinkVersion& version) {
  for (const IndexedDot& entry : version.strangers.since({})) name(strangers_begin + entry.actor);
}

std::vector<IndexedDot> ActorNames::named_entries(const LinkVersion& version) const {
  std::vector<IndexedDot> entries;
  for (std::uint32_t place = 0; place < mine_.size(); ++place)
    if (const std::uint64_t counter = version[mine_.actors()[place]]; counter > 0)
      entries.push_back({place, counter});
  return entries;
}

std::vector<ActorId> ActorNames::take_definitions() {
  std::vector<ActorId> definitions;
  for (const std::uint32_t actor : mine_.take_new()) definitions.push_back(strangers_.id_of(actor));
  return definitions;
}

// ---- what this end tells of its version ----

void ActorNames::tell(const std::vector<IndexedDot>& entries) {
  for (const IndexedDot& entry : entries) told_.raise(entry.actor, entry.counter);
}

bool ActorNames::peer_knows_all() const {
  if (statement_.begun)
    return statement_.count == 0 || statement_.confirmed_by_peer == statement_.rest.statement;
  return keyspace_->actors().size() <= unasked_;  // Every message can name so few actors.
}

bool ActorNames::has_much_news() const {
  const auto news = keyspace_->persisted_version().since(told_);
  if (news.size() <= unasked_) return false;
  const auto count = std::count_if(news.begin(), news.end(),
                                   [&](const IndexedDot& entry) { return !mine_.has(entry.actor); });
  return static_cast<std::size_t>(count) > unasked_;
}

bool ActorNames::must_end_rest() const {
  return statement_.sent && statement_.count == 0 &&
         statement_.confirmed_by_peer != statement_.rest.statement;
}

// From now on, the sum covers all actors that have no name.
void ActorNames::begin_statement() {
  const LocalVersion& persisted = keyspace_->persisted_version();
  LocalVersion told = persisted;
  statement_.rest = {keyspace_->persisted_digests().context, statement_.rest.statement + 1};
  statement_.count = persisted.since({}).size();
  for (const std::uint32_t actor : mine_.actors()) {
    if (persisted[actor] > 0) {
      statement_.rest.sum -= hash_entry(keyspace_->actors()[actor], persisted[actor]);
      --statement_.count;
    }
    told.forget(actor);
    if (told_[actor] > 0) told.raise(actor, told_[actor]);
  }
  told_ = std::move(told);
  statement_.begun = true;
  wanted_ = std::max<std::size_t>(unasked_, 1);  // It couldn't grow from 0 when the peer asks for more.
  name_latest();
}

void ActorNames::name_latest() {
  for (const std::uint32_t actor : keyspace_->latest_actors(wanted_)) name(actor);
}

void ActorNames::choose(const LinkVersion& peer) {
  if (!statement_.begun || has_much_news()) begin_statement();
  if (std::exchange(more_asked_, false) || more_due_) {
    wanted_ *= more_names;
    name_latest();
  }
  const LocalVersion& persisted = keyspace_->persisted_version();
  if (!peer_knows_all()) {
    for (const std::uint32_t actor : theirs_.actors())
      if (persisted[actor] != peer[actor]) name(actor);
  }
  for (const IndexedDot& entry : persisted.since(told_)) name(entry.actor);
}

void ActorNames::put_rest(Status& status) {
  statement_.rest.heard = theirs_.size();
  if (!peer_knows_all()) status.rest = statement_.rest;
  statement_.sent = status.rest.has_value();
  if (theirs_whole_ && std::exchange(confirmed_to_peer_, their_statement_) != their_statement_)
    status.knows = their_statement_;
  status.more = std::exchange(more_due_, false);
}

// ---- what the peer names and tells ----

Result<bool> ActorNames::define(const std::vector<ActorId>& definitions, std::size_t names_max) {
  if (theirs_.size() + definitions.size() > names_max)
    return failure(Errc::limit, "the peer named too many actors");
  for (const ActorId& id : definitions) {
    if (!theirs_.add(strangers_.refer_to(id, definitions.size())))
      return failure(Errc::malformed, "the peer named an actor twice");
  }
  return !definitions.empty() && !peer_knows_all();  // Both sums must leave them out.
}

Result<IndexedDot> ActorNames::dot_of(const IndexedDot& dot) const {
  if (dot.actor >= theirs_.size())
    return failure(Errc::malformed, "the peer refers to an actor that it didn't define");
  return IndexedDot{theirs_.actors()[dot.actor], dot.counter};
}

Result<LinkVersion> ActorNames::version_of(const std::vector<IndexedDot>& entries) const {
  LinkVersion version;
  for (const IndexedDot& entry : entries) {
    const auto dot = dot_of(entry);
    if (!dot) return tl::unexpected(dot.error());
    version.raise(dot->actor, dot->counter);
  }
  return version;
}

LocalVersion ActorNames::beside_names(LocalVersion version) const {
  for (const std::uint32_t actor : theirs_.actors()) version.forget(actor);
  return version;
}

Result<LinkVersion> ActorNames::version_of(const std::vector<IndexedDot>& entries,
                                           const LocalVersion& base) const {
  auto version = version_of(entries);
  if (version) version->known.merge(beside_names(base));
  return version;
}

LocalVersion ActorNames::unnamed_of_peer(const LinkVersion& peer) const {
  if (their_statement_ == 0 || !theirs_whole_) return {};  // No sum came, or we can't read it.
  return beside_names(peer.known);
}

ActorNames::Heard ActorNames::hear(const Status& status, const LinkVersion& peer) {
  Heard heard;
  if (status.knows == statement_.rest.statement) statement_.confirmed_by_peer = status.knows;
  if (status.more && !peer_knows_all()) more_asked_ = heard.answer = true;
  if (!status.rest) {
    theirs_whole_ = true;
    return heard;
  }
  if (std::exchange(their_statement_, status.rest->statement) != status.rest->statement)
    theirs_whole_ = false;
  if (!theirs_whole_) {
    heard.others = others_by(status.rest->sum);
    theirs_whole_ = heard.others.has_value();
  }
  // If neither end has names left to send, the difference is among unnamed actors.
  const bool settled = !has_names_to_say() && status.rest->heard == mine_.size();
  if (theirs_whole_) {
    heard.answer = heard.answer || confirmed_to_peer_ != their_statement_;
  } else if (!settled) {
    heard.answer = heard.answer || has_names_to_say();
  } else if (!peer_knows_all() || peer.is_within(keyspace_->version())) {
    more_due_ = heard.answer = true;
  }  // Otherwise we lack something, and the pass that brings it tells the whole version.
  return heard;
}

// Returns whether the peer still needs names from us.
bool ActorNames::has_names_to_say() const {
  const auto news = keyspace_->persisted_version().since(told_);
  return !statement_.begun || std::any_of(news.begin(), news.end(),
                                          [&](const IndexedDot& entry) { return !mine_.has(entry.actor); });
}

// Returns our entries for the actors that the peer didn't name if they add up to `sum`. Then the peer has
// equal entries.
std::optional<LocalVersion> ActorNames::others_by(const Digest& sum) const {
  LocalVersion others = keyspace_->persisted_version();
  Digest ours = keyspace_->persisted_digests().context;
  for (const std::uint32_t actor : theirs_.actors()) {
    if (others[actor] > 0) ours -= hash_entry(keyspace_->actors()[actor], others[actor]);
    others.forget(actor);
  }
  if (ours != sum) return std::nullopt;
  return others;
}

}  // namespace syncline
