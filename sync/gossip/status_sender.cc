#include "sync/gossip/status_sender.h"

#include <utility>

namespace syncline {
namespace {

// Returns whether the peer has acknowledged our version since it sent its digests. If our digests then reach
// the peer, it finds them equal and has no reason to send new ones.
bool are_digests_outdated(const PeerKnowledge& peer, const OpenKeyspace& state) {
  const LocalVersion& ours = state.persisted_version();
  const LinkVersion& theirs = peer.version();
  return peer.digests()->context != state.persisted_digests().context && theirs.known.includes(ours) &&
         ours.includes(theirs.known) && LocalVersion().includes(theirs.strangers);
}

}  // namespace

void StatusSender::acknowledge(std::uint32_t actor, Time now) {
  AckTimer& timer = link_.acks;
  // It may wait for the next tick, which saves a packet.
  const bool rides =
      link_.options.acks_ride && keyspace_.border.trust().between_hubs && timer.may_ride(now.monotonic);
  const bool is_first_rider = rides && !acks_.due();
  acks_.add(actor,
            is_first_rider ? timer.add_rider(keyspace_.number, now.monotonic) : timer.plan(now.monotonic));
}

bool StatusSender::send_due(Time now) {
  acks_.resume([this](std::uint32_t actor) { return has_all_of(actor); });
  Status status;
  status.keyspace = keyspace_.index;
  // A peer may ask for our version vector to learn whether it can delete its own copy. If our copy may not
  // have all that the vector promises, the answer must say so.
  const bool is_damaged =
      !keyspace_.state.leaves().lost().empty() || keyspace_.state.leaf_digests().is_distrusted();
  if (is_damaged || keyspace_.border.is_in_doubt())
    status.answer_in_doubt = link_.questions.take_answer_in_doubt(keyspace_.number);
  status.answer = link_.questions.take_answer(keyspace_.number);
  if (status.answer != 0 || status.answer_in_doubt != 0) request(Reason::tell);
  if (is_requested()) {
    put_digests(status);
  } else {
    if (acks_.is_due(now.monotonic)) put_acknowledgements(status, now);
    if (status.version.empty()) return false;
  }
  const std::vector<IndexedDot> entries = std::exchange(status.version, {});
  status.version = keyspace_.names.named(entries);
  keyspace_.names.tell(entries);
  status.definitions = keyspace_.names.take_definitions();
  link_.outbox.send(status);
  return true;
}

// Returns whether the disk here has all that the peer has of this actor.
bool StatusSender::has_all_of(std::uint32_t actor) const {
  return keyspace_.state.persisted_version()[actor] >= peer_.version()[actor];
}

// Completes our version in a status, which also acknowledges all that is on disk.
void StatusSender::put_digests(Status& status) {
  ActorNames& names = keyspace_.names;
  names.choose(peer_.version());
  status.version = keyspace_.state.persisted_version().since(names.told());
  status.has_digests = true;
  status.digests = keyspace_.state.persisted_digests();
  status.reply = awaits_answer_ = std::exchange(reason_, Reason::none) == Reason::ask;
  names.put_rest(status);
  told_pair_ = status.digests;
  for (const std::uint32_t actor : acks_.take())
    if (!has_all_of(actor)) acks_.put_aside(actor);
}

void StatusSender::put_acknowledgements(Status& status, Time now) {
  const LocalVersion& persisted = keyspace_.state.persisted_version();
  std::vector<std::uint32_t> waiting;  // Applied, but not on disk yet.
  for (const std::uint32_t actor : acks_.take()) {
    if (persisted[actor] > keyspace_.names.told()[actor]) status.version.push_back({actor, persisted[actor]});
    if (keyspace_.state.version()[actor] > persisted[actor]) {
      waiting.push_back(actor);
    } else if (!has_all_of(actor)) {
      acks_.put_aside(actor);
    }
  }
  acks_.put_back(std::move(waiting), now.monotonic + link_.options.ack_delay);
  std::sort(status.version.begin(), status.version.end());
}

bool StatusSender::send_question() {
  const std::uint64_t number = link_.questions.take_question(keyspace_.number);
  if (number == 0) return false;
  Status status;
  status.keyspace = keyspace_.index;
  status.question = number;
  link_.outbox.send(status);
  return true;
}

Result<void> StatusSender::handle(const Status& status) {
  VersionQuestions& questions = link_.questions;
  const std::uint32_t number = keyspace_.number;
  if (status.answer != 0 && !questions.handle_answer(number, status.answer))
    return failure(Errc::malformed, "an answer without a question");
  if (status.answer_in_doubt != 0 && !questions.handle_answer_in_doubt(number, status.answer_in_doubt))
    return failure(Errc::malformed, "an answer without a question");
  if (status.question != 0) questions.handle_question(number, status.question);
  // An untrusted peer asks to find out whether its deltas were lost, so it needs even an unchanged answer.
  const bool needs_answer = told() != Told::this_pair || !keyspace_.border.trust().believes_peer;
  if (status.reply && needs_answer) request(Reason::tell);
  return {};
}

void StatusSender::handle_unequal_tick(bool answers_come) {
  // If the peer couldn't read our sum, it may wait for a pass. But it asks only a trusted replica for one.
  const bool both_know =
      peer_.digests() && keyspace_.names.peer_knows_all() && !are_digests_outdated(peer_, keyspace_.state);
  // If our status was sent and the peer's is known or on its way, both sides know what is missing.
  if (told() == Told::this_pair && (both_know || (awaits_answer_ && answers_come))) return;
  request(Reason::ask);
  keyspace_.wake();
}

// Leaves of a pass aren't pushed, so the status tells the sender that we have them, and other peers that they
// can ask for them. Waiting for the next tick would delay the data by a tick per hop.
bool StatusSender::note_persisted_passes() {
  const OpenKeyspace& state = keyspace_.state;
  const std::uint64_t on_disk = state.persisted_passes();
  if (std::exchange(passes_seen_, on_disk) == on_disk) return false;
  const bool is_from_peer = pass_to_acknowledge_ != 0 && pass_to_acknowledge_ <= on_disk;
  if (is_from_peer) pass_to_acknowledge_ = 0;
  const bool is_news = peer_.has_version() && !peer_.version().known.includes(state.persisted_version());
  // Only digests say that a merge has skipped lost leaves, so no acknowledgement may go out before them.
  const bool has_skipped = state.persisted_digests().state == LeafDigests::unknown;
  if (is_from_peer || is_news || has_skipped) request(Reason::tell);
  return is_from_peer;
}

bool StatusSender::is_idle() const {
  return !is_requested() && link_.questions.is_idle(keyspace_.number) && acks_.is_idle();
}

StatusSender::Told StatusSender::told() const {
  if (!told_pair_) return Told::nothing;
  return *told_pair_ == keyspace_.state.persisted_digests() ? Told::this_pair : Told::another_pair;
}

void StatusSender::pack(std::string& out) const { put_varint(out, static_cast<std::uint64_t>(told())); }

void StatusSender::unpack(ByteReader& in, bool has_changed) {
  const auto packed = static_cast<Told>(*in.varint());
  if (packed == Told::nothing) return;
  told_pair_ = packed == Told::this_pair && !has_changed ? keyspace_.state.persisted_digests() : former_pair;
}

}  // namespace syncline
