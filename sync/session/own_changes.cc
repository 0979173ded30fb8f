// Decides when a session may send this store's changes and merge those of the peer (sync/own/own_work.h).
#include <algorithm>
#include <map>
#include <utility>

#include "sync/session/session_impl.h"

namespace syncline {
namespace {

// Sent before the last chunk of a pass, in messages of at most AskPrints::actors_max each.
constexpr std::size_t actors_told_max = 1'024;
// Each offer adds an entry of its own, and perhaps one with fingerprints.
constexpr std::size_t entries_ahead_max = actors_told_max + 2 * AskPrints::actors_max;

// Adds the fingerprint of an unsent change to a sorted list.
void add_unsent_print(const KeyspaceState& state, const IndexedDot& last, std::vector<ChangePrint>& prints) {
  const auto entry = state.log.find(last.actor, last.counter);
  if (!entry || !state.own_work.is_unsent(*entry)) return;
  const auto at = std::lower_bound(prints.begin(), prints.end(), ChangePrint{entry->last(), 0});
  if (at == prints.end() || at->last != entry->last()) prints.insert(at, state.print_of(*entry));
}

}  // namespace

bool Session::Impl::may_merge(const Shared& each) const {
  return each.own == OwnChanges::open || each.state.own_work.all_sent();
}

// Allows sending and merging if the peer has no different changes under the dots of our unsent ones. If that
// isn't known, asks the peer. `is_equal` means that both sides have the same data.
void Session::Impl::open_own(Shared& each, Time now, bool is_equal) {
  if (each.own != OwnChanges::unknown) return;
  // A peer that may not speak for others can't know better than we what we wrote.
  if (!each.takes_passes()) return let_go(each);
  const bool knows_peer = is_equal || (each.peer.has_version() && each.names.knows_peer());
  // The peer may have described our actors only by a hash. A pass would say more, but can't start before
  // this.
  const bool must_ask = !each.names.knows_peer() && !each.state.own_work.all_sent();
  if (!knows_peer && !must_ask) return;
  AskPrints ask;
  ask.keyspace = each.terms.mine;
  bool in_doubt = !knows_peer;
  for (const OwnWork::Unsent& mine : each.state.own_work.unsent()) {
    in_doubt = in_doubt || each.peer.version()[mine.actor] > mine.sent;
    const ActorId& actor = each.state.actors[mine.actor];
    const bool is_asked = std::any_of(ask.above.begin(), ask.above.end(),
                                      [&](const Dot& earlier) { return earlier.actor == actor; });
    if (!is_asked && ask.above.size() < AskPrints::actors_max) ask.above.push_back({actor, mine.sent});
  }
  if (!in_doubt) return let_go(each);
  // A read-only store couldn't save moved changes.
  if (core.read_only) return;
  if (peer.reads(Hello::reads_prints)) {
    each.own = OwnChanges::asked;
    return outbox.send(ask);
  }
  Prints told;
  for (const Dot& mine : ask.above)
    told.known.push_back({mine.actor, each.peer.version()[each.state.actors.find(mine.actor)], {}});
  // Errors need no handling: all sessions are void then, or the disk failed.
  static_cast<void>(compare_own(each, told, now));
}

Result<void> Session::Impl::compare_own(Shared& each, const Prints& prints, Time now) {
  const auto goes = core.compare_own_work(each.state, prints.known, now);
  if (!goes) {
    // Ask again later.
    each.own = OwnChanges::unknown;
    return tl::unexpected(goes.error());
  }
  if (!*goes) return failure(Errc::closed, "this store's changes were moved to a fresh actor: connect again");
  let_go(each);
  return {};
}

// Allows sending and merging. From now on, the peer's version says which of our changes it has.
void Session::Impl::let_go(Shared& each) {
  each.own = OwnChanges::open;
  each.state.own_work.open_link();
  each.state.add_own_prints();
  handle_received(each);
  if (each.believes()) core.check_amnesia(each.state, each.peer.version().known);
}

// Notes that the peer has this dot. Returns true if the change counts as unsent, and the peer gave no receipt
// for it. Another store may have written it. Then nothing is merged until the peer was asked
// again.
bool Session::Impl::is_surprising(Shared& each, const IndexedDot& has) const {
  if (each.own != OwnChanges::open || !each.takes_passes()) return false;
  const OwnWork::Unsent* const mine = each.state.own_work.find(has);
  if (mine == nullptr) return false;
  const auto covers = [&](const IndexedDot& last) {
    return last.actor == has.actor && has.counter <= last.counter;
  };
  if (std::any_of(each.receipts.begin(), each.receipts.end(), covers)) return false;
  // An older peer gives no receipts. Without its log, this store can't make the offers for them.
  const bool gets_receipts = peer.reads(Hello::reads_offers) && !each.state.log.expects_older();
  if (!gets_receipts && each.peer.sent().contains(has)) return false;
  each.peer.learn_doubtful(has);
  each.own = OwnChanges::unknown;
  each.state.own_work.close_link();
  return true;
}

bool Session::Impl::is_surprising(Shared& each, const LocalVersion& has) const {
  const auto& unsent = each.state.own_work.unsent();
  return std::any_of(unsent.begin(), unsent.end(), [&](const OwnWork::Unsent& mine) {
    return is_surprising(each, IndexedDot{mine.actor, has[mine.actor]});
  });
}

bool Session::Impl::is_surprising(Shared& each, StagedPass& pass) const {
  const auto& unsent = each.state.own_work.unsent();
  return std::any_of(unsent.begin(), unsent.end(), [&](const OwnWork::Unsent& mine) {
    // The pass has its own numbers for actors.
    const std::uint32_t number = pass.actors.add(each.state.actors, mine.actor);
    return is_surprising(each, IndexedDot{mine.actor, pass.version()[number]});
  });
}

void Session::Impl::handle_received(Shared& each) {
  if (each.own != OwnChanges::open || each.state.own_work.all_sent()) return;
  each.state.handle_received(each.peer.version().known);
  if (each.state.own_work.all_sent()) core.queue_events(each.state);  // The log may drop them now.
}

Result<void> Session::Impl::on(Shared& each, const AskPrints& ask, Time) {
  Prints answer;
  answer.keyspace = each.terms.mine;
  answer.kind = Prints::Kind::answer;
  for (const Dot& dot : ask.above) {
    const std::uint32_t actor = each.state.actors.find(dot.actor);
    if (actor == ActorTable::none) continue;
    answer.known.push_back(
        {dot.actor, each.state.persisted_version()[actor], each.state.persisted_prints(actor, dot.counter)});
  }
  outbox.send(answer);
  return {};
}

Result<void> Session::Impl::on(Shared& each, const Prints& prints, Time now) {
  if (prints.kind == Prints::Kind::receipt) {
    handle_receipt(each, prints);
    return {};
  }
  if (prints.kind == Prints::Kind::ahead) {
    if (each.prints.size() + prints.known.size() > entries_ahead_max) each.prints.clear();
    for (const Prints::Known& known : prints.known)
      if (each.takes_passes() || peer.rules().covers(known.actor)) each.prints.push_back(known);
    return {};
  }
  if (each.own != OwnChanges::asked) return {};
  for (const Prints::Known& known : prints.known) {
    const std::uint32_t actor = each.state.actors.find(known.actor);
    if (actor != ActorTable::none) each.peer.learn_doubtful({actor, known.counter});
  }
  if (auto compared = compare_own(each, prints, now); !compared) return compared;
  evaluate(each, now);
  return {};
}

// Tells the peer which offered changes were taken. It hears this before any message that names their dots.
void Session::Impl::send_receipt(const Shared& each, OfferedChanges offered) {
  std::vector<Prints::Known> taken = std::move(offered).finish();
  if (!taken.empty()) outbox.send(Prints{each.terms.mine, Prints::Kind::receipt, std::move(taken)});
}

void Session::Impl::handle_receipt(Shared& each, const Prints& receipt) {
  for (const Prints::Known& known : receipt.known) {
    const IndexedDot last{each.state.actors.find(known.actor), known.counter};
    if (each.state.own_work.find(last) == nullptr) continue;
    std::erase_if(each.receipts, [&](const IndexedDot& earlier) { return earlier.actor == last.actor; });
    each.receipts.push_back(last);
  }
}

// Returns the actors of our unsent changes, each with its last acknowledged counter. Returns none if the peer
// can't give a receipt.
std::vector<IndexedDot> Session::Impl::offers(const Shared& each) const {
  std::vector<IndexedDot> found;
  if (!peer.reads(Hello::reads_offers) || each.state.log.expects_older() || !each.believes()) return found;
  for (const OwnWork::Unsent& mine : each.state.own_work.unsent()) {
    const auto is_same = [&](const IndexedDot& earlier) { return earlier.actor == mine.actor; };
    if (found.size() < AskPrints::actors_max && std::none_of(found.begin(), found.end(), is_same))
      found.push_back({mine.actor, mine.sent});
  }
  return found;
}

// Sends fingerprints of changes in a push that were made offline.
void Session::Impl::send_prints(const Shared& each, const std::vector<LogEntry>& pushed) {
  const KeyspaceState& state = each.state;
  std::map<std::uint32_t, std::vector<ChangePrint>> found;
  bool has_unsent = false;
  for (const LogEntry& entry : pushed) {
    // The state keeps only the newest fingerprints. But the peer may get nothing after this push, so send
    // those of its older changes, too.
    const std::vector<ChangePrint>& kept = state.prints.of(entry.actor);
    const bool is_unsent = state.own_work.is_unsent(entry);
    if (is_unsent || (!kept.empty() && entry.last() <= kept.back().last))
      found[entry.actor].push_back(state.print_of(entry));
    has_unsent = has_unsent || is_unsent;
  }
  const std::vector<IndexedDot> offered = has_unsent ? offers(each) : std::vector<IndexedDot>();
  // The peer compares its newest change of each actor. That should be the last one before this push.
  for (const IndexedDot& offer : offered) {
    const auto first = std::find_if(pushed.begin(), pushed.end(),
                                    [&](const LogEntry& entry) { return entry.actor == offer.actor; });
    const std::uint64_t before = first != pushed.end() ? first->first - 1 : each.peer.sent()[offer.actor];
    add_unsent_print(state, {offer.actor, before}, found[offer.actor]);
  }
  send_prints(each, std::move(found), offered);
}

// Sends fingerprints of changes that were made offline, before the last chunk of a pass.
void Session::Impl::send_prints(const Shared& each, const LocalVersion& asked, const LocalVersion& version) {
  std::map<std::uint32_t, std::vector<ChangePrint>> found;
  each.state.prints.for_each([&](std::uint32_t actor, const std::vector<ChangePrint>& known) {
    if (version[actor] <= asked[actor] || found.size() == actors_told_max) return;
    for (const ChangePrint& print : known)
      if (print.last > asked[actor] && print.last <= version[actor]) found[actor].push_back(print);
  });
  const std::vector<IndexedDot> offered = offers(each);
  for (const IndexedDot& offer : offered)
    for (const std::uint64_t last : {each.peer.sent()[offer.actor], version[offer.actor]})
      add_unsent_print(each.state, {offer.actor, last}, found[offer.actor]);
  send_prints(each, std::move(found), offered);
}

// Sends fingerprints and offers, in as many messages as they need.
void Session::Impl::send_prints(const Shared& each, std::map<std::uint32_t, std::vector<ChangePrint>> found,
                                const std::vector<IndexedDot>& offered) {
  if (!peer.reads(Hello::reads_prints)) return;
  Prints prints;
  prints.keyspace = each.terms.mine;
  const auto put = [&](const IndexedDot& dot, std::vector<ChangePrint> known) {
    prints.known.push_back({each.state.actors[dot.actor], dot.counter, std::move(known)});
    if (prints.known.size() < AskPrints::actors_max) return;
    outbox.send(prints);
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
  if (!prints.known.empty()) outbox.send(prints);
}

}  // namespace syncline
