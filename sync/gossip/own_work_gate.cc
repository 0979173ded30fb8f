#include "sync/gossip/own_work_gate.h"

#include <algorithm>
#include <utility>

namespace syncline {
namespace {

// Sent before the last chunk of a pass, in messages of at most AskPrints::actors_max actors.
constexpr std::size_t actors_told_max = 1'024;
// Each offer adds an entry of its own, and perhaps one with fingerprints.
constexpr std::size_t entries_ahead_max = actors_told_max + 2 * AskPrints::actors_max;

// Adds the fingerprint of an unsent change to a sorted list.
void add_unsent_print(const OpenKeyspace& state, const IndexedDot& last, std::vector<ChangePrint>& prints) {
  const auto entry = state.log().find(last.actor, last.counter);
  if (!entry || !state.own_work.is_unsent(*entry)) return;
  const auto at = std::lower_bound(prints.begin(), prints.end(), ChangePrint{entry->last(), 0});
  if (at == prints.end() || at->last != entry->last()) prints.insert(at, print_of(state, *entry));
}

}  // namespace

void OwnWorkGate::try_open(bool is_equal) {
  if (state_ != State::unknown) return;
  // A peer that may not speak for others can't know better than we what we wrote.
  if (!keyspace_.border.takes_state()) return open();
  const bool knows_peer = is_equal || (peer_.has_version() && keyspace_.names.knows_peer());
  // The peer may have described our actors only by a hash. A pass would say more, but can't start before
  // this.
  const bool must_ask = !keyspace_.names.knows_peer() && !keyspace_.state.own_work.all_sent();
  if (!knows_peer && !must_ask) return;
  AskPrints ask;
  ask.keyspace = keyspace_.index;
  bool in_doubt = !knows_peer;
  for (const OwnWork::Unsent& mine : keyspace_.state.own_work.unsent()) {
    in_doubt = in_doubt || peer_.version()[mine.actor] > mine.sent;
    const ActorId& actor = keyspace_.state.actors()[mine.actor];
    const bool is_asked = std::any_of(ask.above.begin(), ask.above.end(),
                                      [&](const Dot& earlier) { return earlier.actor == actor; });
    if (!is_asked && ask.above.size() < AskPrints::actors_max) ask.above.push_back({actor, mine.sent});
  }
  if (!in_doubt) return open();
  // A read-only store couldn't save moved changes.
  if (link_.admission.is_read_only()) return;
  state_ = State::asked;
  link_.outbox.send(ask);
}

Result<void> OwnWorkGate::compare(const Prints& prints, Time now) {
  if (keyspace_.state.prints.has_rival_move(prints.known)) {
    own_.note_overtaken(keyspace_.state);  // The gate stays shut.
    return {};
  }
  const auto goes = own_.compare_own_work(keyspace_.state, prints.known, now);
  if (!goes) {
    // Ask again later.
    state_ = State::unknown;
    return tl::unexpected(goes.error());
  }
  if (!*goes) return failure(Errc::closed, "this store's changes were moved to a fresh actor: connect again");
  open();
  return {};
}

void OwnWorkGate::open_at_once() {
  state_ = State::open;
  if (!link_.is_inner()) keyspace_.state.own_work.open_link();
}

// Allows sending and merging. From now on, the peer's version says which of our changes it has.
void OwnWorkGate::open() {
  open_at_once();
  if (link_.is_inner()) return;
  keyspace_.state.prints.add_own();
  note_received();
  if (keyspace_.border.trust().believes_peer) own_.check_amnesia(keyspace_.state, peer_.version().known);
}

bool OwnWorkGate::shut_if_surprised_by(const IndexedDot& has) {
  if (!is_open() || !keyspace_.border.takes_state()) return false;
  const OwnWork::Unsent* const mine = keyspace_.state.own_work.find(has);
  if (mine == nullptr) return false;
  const auto covers = [&](const IndexedDot& last) {
    return last.actor == has.actor && has.counter <= last.counter;
  };
  if (std::any_of(receipts_.begin(), receipts_.end(), covers)) return false;
  // Without its log, this store can't make offers, and so gets no receipts.
  if (keyspace_.state.log().expects_older() && peer_.sent().contains(has)) return false;
  peer_.learn_doubtful(has);
  state_ = State::unknown;
  keyspace_.state.own_work.close_link();
  return true;
}

bool OwnWorkGate::shut_if_surprised_by(const LocalVersion& has) {
  const auto& unsent = keyspace_.state.own_work.unsent();
  return std::any_of(unsent.begin(), unsent.end(), [&](const OwnWork::Unsent& mine) {
    return shut_if_surprised_by(IndexedDot{mine.actor, has[mine.actor]});
  });
}

bool OwnWorkGate::shut_if_surprised_by(StagedPass& pass) {
  const auto& unsent = keyspace_.state.own_work.unsent();
  return std::any_of(unsent.begin(), unsent.end(), [&](const OwnWork::Unsent& mine) {
    // The pass has its own numbers for actors.
    const std::uint32_t number = pass.actors.add(keyspace_.state.actors(), mine.actor);
    return shut_if_surprised_by(IndexedDot{mine.actor, pass.version()[number]});
  });
}

void OwnWorkGate::note_received() {
  if (!is_open() || link_.is_inner()) return;
  const bool had_unsent = !keyspace_.state.own_work.all_sent();
  keyspace_.state.writers.handle_received(peer_.version().known);
  keyspace_.state.writers.note_acknowledged(peer_.version().known);
  if (had_unsent && keyspace_.state.own_work.all_sent())
    link_.reports.queue_events(keyspace_.state);  // The log may drop them now.
}

void OwnWorkGate::handle(const AskPrints& ask) const {
  Prints answer;
  answer.keyspace = keyspace_.index;
  answer.kind = Prints::Kind::answer;
  for (const Dot& dot : ask.above) {
    const std::uint32_t actor = keyspace_.state.actors().find(dot.actor);
    if (actor == ActorTable::none) continue;
    answer.known.push_back({dot.actor, keyspace_.state.persisted_version()[actor],
                            keyspace_.state.prints.persisted(actor, dot.counter)});
  }
  link_.outbox.send(answer);
}

Result<bool> OwnWorkGate::handle(const Prints& prints, Time now) {
  if (prints.kind == Prints::Kind::receipt) {
    handle_receipt(prints);
    return false;
  }
  if (prints.kind == Prints::Kind::ahead) {
    if (prints_.size() + prints.known.size() > entries_ahead_max) prints_.clear();
    for (const Prints::Known& known : prints.known)
      if (keyspace_.border.takes_state_of(known.actor)) prints_.push_back(known);
    return false;
  }
  if (state_ != State::asked) return false;
  for (const Prints::Known& known : prints.known) {
    const std::uint32_t actor = keyspace_.state.actors().find(known.actor);
    if (actor != ActorTable::none) peer_.learn_doubtful({actor, known.counter});
  }
  if (auto compared = compare(prints, now); !compared) return tl::unexpected(compared.error());
  return true;
}

void OwnWorkGate::send_receipt(OfferedChanges offered) const {
  std::vector<Prints::Known> taken = std::move(offered).finish();
  if (!taken.empty()) link_.outbox.send(Prints{keyspace_.index, Prints::Kind::receipt, std::move(taken)});
}

void OwnWorkGate::handle_receipt(const Prints& receipt) {
  for (const Prints::Known& known : receipt.known) {
    const IndexedDot last{keyspace_.state.actors().find(known.actor), known.counter};
    if (keyspace_.state.own_work.find(last) == nullptr) continue;
    std::erase_if(receipts_, [&](const IndexedDot& earlier) { return earlier.actor == last.actor; });
    receipts_.push_back(last);
  }
}

// Returns the actors of our unsent changes, each with its last acknowledged counter. Returns none if the peer
// can't give a receipt.
std::vector<IndexedDot> OwnWorkGate::offers() const {
  std::vector<IndexedDot> found;
  if (keyspace_.state.log().expects_older() || !keyspace_.border.trust().believes_peer) return found;
  for (const OwnWork::Unsent& mine : keyspace_.state.own_work.unsent()) {
    const auto is_same = [&](const IndexedDot& earlier) { return earlier.actor == mine.actor; };
    if (found.size() < AskPrints::actors_max && std::none_of(found.begin(), found.end(), is_same))
      found.push_back({mine.actor, mine.sent});
  }
  return found;
}

void OwnWorkGate::send_prints(std::span<const LogEntry> pushed) const {
  if (link_.is_inner()) return;  // A front compares nothing.
  const OpenKeyspace& state = keyspace_.state;
  PrintsByActor found;
  bool has_unsent = false;
  for (const LogEntry& entry : pushed) {
    // The state keeps only the newest fingerprints. But the peer may get nothing after this push, so send
    // those of its older changes, too.
    const std::vector<ChangePrint>& kept = state.prints.kept().of(entry.actor);
    const bool is_unsent = state.own_work.is_unsent(entry);
    if (is_unsent || (!kept.empty() && entry.last() <= kept.back().last))
      found[entry.actor].push_back(print_of(state, entry));
    has_unsent = has_unsent || is_unsent;
  }
  if (found.empty()) return;
  const std::vector<IndexedDot> offered = has_unsent ? offers() : std::vector<IndexedDot>();
  // The peer compares its newest change of each actor. That should be the last one before this push.
  for (const IndexedDot& offer : offered) {
    const auto first = std::find_if(pushed.begin(), pushed.end(),
                                    [&](const LogEntry& entry) { return entry.actor == offer.actor; });
    const std::uint64_t before = first != pushed.end() ? first->first - 1 : peer_.sent()[offer.actor];
    add_unsent_print(state, {offer.actor, before}, found[offer.actor]);
  }
  send_found(found, offered);
}

void OwnWorkGate::send_prints(const LocalVersion& asked, const LocalVersion& version) const {
  if (link_.is_inner()) return;
  PrintsByActor found;
  keyspace_.state.prints.kept().for_each([&](std::uint32_t actor, const std::vector<ChangePrint>& known) {
    if (version[actor] <= asked[actor] || found.size() == actors_told_max) return;
    for (const ChangePrint& print : known)
      if (print.last > asked[actor] && print.last <= version[actor]) found[actor].push_back(print);
  });
  const std::vector<IndexedDot> offered = offers();
  for (const IndexedDot& offer : offered)
    for (const std::uint64_t last : {peer_.sent()[offer.actor], version[offer.actor]})
      add_unsent_print(keyspace_.state, {offer.actor, last}, found[offer.actor]);
  send_found(found, offered);
}

// Sends fingerprints and offers, in as many messages as they need.
void OwnWorkGate::send_found(PrintsByActor& found, const std::vector<IndexedDot>& offered) const {
  Prints prints;
  prints.keyspace = keyspace_.index;
  const auto put = [&](const IndexedDot& dot, std::vector<ChangePrint> known) {
    prints.known.push_back({keyspace_.state.actors()[dot.actor], dot.counter, std::move(known)});
    if (prints.known.size() < AskPrints::actors_max) return;
    link_.outbox.send(prints);
    prints.known.clear();
  };
  for (auto& [actor, known] : found) {
    if (known.empty()) continue;
    // The peer needs the first one to compare, and keeps the newest.
    while (known.size() > Prints::prints_max) known.erase(known.begin() + 1);
    const IndexedDot last{actor, known.back().last};
    put(last, std::move(known));
  }
  for (const IndexedDot& offer : offered) put(offer, {});
  if (!prints.known.empty()) link_.outbox.send(prints);
}

}  // namespace syncline
