#include "sync/gossip/pass_sender.h"

#include <algorithm>
#include <utility>

#include "sync/pass/lost_bounds.h"

namespace syncline {
namespace {

// Returns the sum of the counters. A peer chooses some of them, so the sum may exceed any integer.
double sum_of_counters(const LocalVersion& version) {
  double sum = 0;
  for (const IndexedDot& last : version.since({})) sum += static_cast<double>(last.counter);
  return sum;
}

// Returns whether the peer is new, and should get all leaves without a look at the log. Reading them in order
// is twice as fast, and costs nothing for what was replaced or erased.
//
// The peer's log then lacks the names of dead dots, so peers that stand before this pass cost it more. That
// is only worth it if the history is long, and if the peer has little data of its own.
bool skips_history(const LocalVersion& ours, const LinkVersion& peer) {
  constexpr double short_history_dots = 1'024;
  constexpr double own_share_max = 1.0 / 16;
  if (peer.known.size() != 0) return false;
  const double dots = sum_of_counters(ours);
  return dots > short_history_dots && sum_of_counters(peer.strangers) <= own_share_max * dots;
}

}  // namespace

Result<WantedVersions> WantedVersions::of(const Want& want, const ActorNames& names,
                                          const LinkVersion& peer) {
  auto asked = names.version_of(want.version, names.unnamed_of_peer(peer));
  if (!asked) return tl::unexpected(asked.error());
  auto base = names.version_of(want.resume.base, asked->known);
  auto start = names.version_of(want.resume.start, asked->known);
  if (!base || !start) return failure(Errc::malformed, "an actor without definition");
  return WantedVersions{std::move(*asked), std::move(*base), std::move(*start)};
}

PassSender::State PassSender::state() const {
  if (held_ != nullptr) return State::holding_end;
  if (pass_ == nullptr) return State::idle;
  return pass_->waits() ? State::awaiting_sketch : State::sending;
}

void PassSender::begin(const Want& want, const WantedVersions& versions, Time now) {
  const OpenKeyspace& state = keyspace_.state;
  if (state.leaf_digests().is_distrusted())
    return refuse(want, Error{Errc::damaged, "this replica lost leaves and doesn't know which"});
  id_ = want.pass;
  asked_ = versions.asked.known;
  needs_payloads_ = want.repair || want.has_resume || !want.lost.empty();
  chunks_ = 0;
  version_ = {};
  heard_ = now.monotonic;
  if (has_lost_bounds(want) && !state.leaves().lost().empty()) return begin_within(want.lost);
  if (resume(want, versions) || begin_digest_pass(want)) return;
  const bool full = want.full || want.by_digests ||
                    skips_history(state.persisted_version(), versions.asked) ||
                    !names_all_since(state, asked_);
  pass_ = std::make_unique<OutboundPass>(state, asked_, full,
                                         has_lost_bounds(want) ? std::vector<std::string>() : want.lost);
  // A hub that has had the keyspace needs those names, for the passes and the readers that it serves.
  if (!link_.peer.is_hub()) pass_->avoid_erased();
}

// A damaged replica can't send all leaves. It sends those that the peer has lost, and those that the log
// names.
void PassSender::begin_within(const std::vector<std::string>& bounds) {
  const auto leaves = leaves_within(keyspace_.state, bounds);
  if (!leaves) return abandon(leaves.error());
  pass_ = std::make_unique<OutboundPass>(keyspace_.state, asked_, false, *leaves);
}

// Continues the pass of which the peer has a part. Returns false if it must start from the beginning.
bool PassSender::resume(const Want& want, const WantedVersions& versions) {
  const OpenKeyspace& state = keyspace_.state;
  // A version with strangers can't be one of ours.
  if (!want.has_resume || versions.start.strangers.size() != 0) return false;
  // A copy's pass would hide our unsent changes.
  if (!state.own_work.all_sent() && !sent_rounds_.has(state.name(), versions.start.known, want.resume.cursor))
    return false;
  auto resumed = OutboundPass::resume(state, versions.base.known, versions.start.known,
                                      want.resume.from_nothing, want.resume.cursor);
  if (resumed) pass_ = std::make_unique<OutboundPass>(std::move(*resumed));
  return resumed.has_value();
}

void PassSender::refuse(const Want& want, const Error& why) {
  id_ = want.pass;
  abandon(why);
}

// Ends the pass, and tells the peer why.
void PassSender::abandon(const Error& why) {
  pass_.reset();
  Refuse message;
  message.keyspace = keyspace_.index;
  message.pass = id_;
  message.reason = to_string(why).substr(0, link_.options.limits.text_bytes_max);
  link_.outbox.send(message);
}

Result<void> PassSender::handle(const Sketch& sketch, Time now) {
  // Ignore answers for a pass that was given up.
  if (pass_ == nullptr || sketch.pass != id_) return {};
  heard_ = now.monotonic;
  return pass_->take_cells(sketch);
}

bool PassSender::send_chunk(Time now) {
  if (state() != State::sending || !gate_.is_open()) return false;
  if (!keyspace_.border.may_send_state()) return false;
  // The peer takes the closing version for the sum in our newest statement, so it must not be older.
  if (std::exchange(statement_, keyspace_.names.own_statement()) != keyspace_.names.own_statement())
    pass_->drop_snapshot();
  auto read = pass_->next(link_.slow_start.next_bytes(link_.options.chunk_bytes));
  if (!read) {
    abandon(read.error());
    return true;
  }
  if (read->more_cells > 0) {
    link_.outbox.send(MoreSymbols{keyspace_.index, id_, read->more_cells});
    return true;
  }
  std::vector<IndexedLiveDot> live;
  const Chunk chunk = chunk_of(*read, live);
  // Rows of removed dots name leaves of this chunk, and keys share their prefixes. So each row takes little
  // more than a dot.
  std::size_t estimate = chunk.dead.size() * sizeof(RowName);
  for (const LeafView& leaf : chunk.leaves) estimate += encoded_bytes_estimate(leaf);
  if (estimate > link_.options.limits.message_bytes_max / 2) {
    abandon(Error{Errc::too_large, "one leaf has more live dots than a message can hold"});
    return true;
  }
  for (const auto& [leaf, value] : read->leaves) link_.slow_start.note_sent(leaf.size() + value.size());
  version_ = read->version;
  link_.metrics.leaves_out += chunk.leaves.size();
  link_.progress.leaves_sent += chunk.leaves.size();
  if (chunk.closing) return send_end(chunk, now);
  // A long pass needs the log to its end, and also to continue after a partition.
  constexpr std::uint32_t long_pass_chunks = 64;
  if (chunks_ > long_pass_chunks) keyspace_.state.log_needed_until = now.monotonic + std::chrono::minutes(10);
  sent_rounds_.note(keyspace_.state.name(), pass_->round_start(),
                    chunk.leaves.empty() ? "" : chunk.leaves.back().leaf);
  link_.outbox.send(chunk);
  return true;
}

// Returns the next chunk as a message. It borrows from `read` and `live`.
Chunk PassSender::chunk_of(OutboundPass::Chunk& read, std::vector<IndexedLiveDot>& live) {
  ActorNames& names = keyspace_.names;
  Chunk chunk;
  chunk.keyspace = keyspace_.index;
  chunk.pass = id_;
  chunk.number = chunks_++;
  chunk.new_round = read.new_round;
  chunk.full = pass_->full();
  chunk.closing = read.closing;
  chunk.digests = read.digests;
  chunk.by_digests = pass_->is_by_digests();
  if (!read.closing) chunk.round_size = to_round_size(pass_->round_leaves());
  chunk.symbols = std::move(read.symbols);
  fill_chunk(read, chunk, live);
  for (const std::uint32_t actor : read.frontier) chunk.frontier.push_back(names.name(actor));
  if (chunk.number == 0) {
    names.name_differing(read.version, asked_);
    chunk.version = names.named_entries(read.version);  // It covers all dots in this chunk.
  } else {
    chunk.version = names.named(read.version.since(version_));
  }
  if (read.closing) add_erasures(read.version, chunk);
  chunk.definitions = names.take_definitions();
  return chunk;
}

// Leaves out a list that would take much of the message. The peer then takes each new dot for an erasure.
void PassSender::add_erasures(const LocalVersion& version, Chunk& chunk) {
  constexpr std::size_t share_max = 8;
  std::vector<IndexedRange> erasures = keyspace_.state.erasures().between(asked_, version);
  const std::size_t fitting = link_.options.limits.message_bytes_max / share_max / sizeof(IndexedRange);
  if (erasures.size() > std::min(fitting, Chunk::erasures_max)) return;
  for (IndexedRange& dots : erasures) dots.actor = keyspace_.names.name(dots.actor);
  chunk.erasures = std::move(erasures);
}

// Sends the closing chunk. Holds it back, and returns false, if the peer may not see yet what the pass
// brings. Without its end, a pass has no effect.
bool PassSender::send_end(const Chunk& chunk, Time now) {
  const std::size_t frames_before = link_.outbox.frames();
  gate_.send_prints(asked_, version_);
  ++link_.metrics.passes_out;
  link_.progress.has_sent_pass = true;
  peer_.note_sent(version_);
  owes_status_ = pass_->has_snapshot();
  pass_.reset();
  link_.outbox.send(chunk);
  const std::uint64_t end = keyspace_.state.persisted_log_end();
  if (keyspace_.border.shown_end(end, now) >= end) return true;
  held_ = std::make_unique<HeldEnd>(HeldEnd{link_.outbox.withhold_after(frames_before), end});
  return false;
}

bool PassSender::send_held_end(Time now) {
  if (keyspace_.border.shown_end(keyspace_.state.persisted_log_end(), now) < held_->log_end) return false;
  link_.outbox.send_withheld(std::move(held_->frames));
  held_.reset();
  return true;
}

void PassSender::handle_due(Time now) {
  if (pass_ != nullptr && pass_->waits() && link_.stalls.check(keyspace_.number, heard_, now.monotonic))
    pass_.reset();
}

void PassSender::renumber(const MetStranger& met) {
  if (pass_ != nullptr) pass_->raise_base({met.actor, peer_.version()[met.actor]});
}

}  // namespace syncline
