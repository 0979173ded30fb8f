// Decides when a session may send this store's changes and merge those of the peer (sync/own/own_work.h).
#include <algorithm>
#include <map>
#include <utility>

#include "sync/session/session_impl.h"

namespace syncline {
namespace {

// Sent before the last chunk of a pass, in messages of at most AskPrints::actors_max each.
constexpr std::size_t actors_told_max = 1'024;

}  // namespace

bool Session::Impl::may_merge(const Shared& each) const {
  return each.own == OwnChanges::open || each.state->own_work.all_sent();
}

// Allows sending and merging if the peer has no different changes under the dots of our unsent ones. If that
// isn't known, asks the peer. `is_equal` means that both sides have the same data.
void Session::Impl::open_own(Shared& each, Time now, bool is_equal) {
  if (each.own != OwnChanges::unknown) return;
  // A peer that may not speak for others can't know better than we what we wrote.
  if (!believes(each)) return let_go(each);
  const bool knows_peer = is_equal || (each.peer.has_version && each.names.knows_peer());
  // The peer may have described our actors only by a hash. A pass would say more, but can't start before
  // this.
  const bool must_ask = !each.names.knows_peer() && !each.state->own_work.all_sent();
  if (!knows_peer && !must_ask) return;
  AskPrints ask;
  ask.keyspace = each.mine;
  bool in_doubt = !knows_peer;
  for (const OwnWork::Unsent& mine : each.state->own_work.unsent()) {
    in_doubt = in_doubt || each.peer.version[mine.actor] > mine.sent;
    const ActorId& actor = each.state->actors[mine.actor];
    const bool is_asked = std::any_of(ask.above.begin(), ask.above.end(),
                                      [&](const Dot& earlier) { return earlier.actor == actor; });
    if (!is_asked && ask.above.size() < AskPrints::actors_max) ask.above.push_back({actor, mine.sent});
  }
  if (!in_doubt) return let_go(each);
  // A read-only store couldn't save moved changes.
  if (core().read_only) return;
  if (peer.reads(Hello::reads_prints)) {
    each.own = OwnChanges::asked;
    return send(ask);
  }
  Prints told;
  for (const Dot& mine : ask.above)
    told.known.push_back({mine.actor, each.peer.version[each.state->actors.find(mine.actor)], {}});
  // Errors need no handling: all sessions are void then, or the disk failed.
  static_cast<void>(compare_own(each, told, now));
}

Result<void> Session::Impl::compare_own(Shared& each, const Prints& prints, Time now) {
  const auto goes = core().compare_own_work(*each.state, prints.known, now);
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
  each.state->own_work.open_link();
  each.state->add_own_prints();
  handle_received(each);
  if (believes(each)) core().check_amnesia(*each.state, each.peer.version.known);
}

// Notes that the peer has this dot. Returns true if the peer can't have got it over this link although the
// change counts as unsent. Another store may have written it. Then nothing is merged until the peer was asked
// again.
bool Session::Impl::is_surprising(Shared& each, const IndexedDot& has) const {
  if (each.own != OwnChanges::open || !believes(each)) return false;
  const OwnWork::Unsent* const mine = each.state->own_work.find(has);
  if (mine == nullptr || has.counter <= each.peer.sent[has.actor]) return false;
  each.peer.version.raise(has.actor, has.counter);
  each.own = OwnChanges::unknown;
  each.state->own_work.close_link();
  return true;
}

bool Session::Impl::is_surprising(Shared& each, const LocalVersion& has) const {
  const auto& unsent = each.state->own_work.unsent();
  return std::any_of(unsent.begin(), unsent.end(), [&](const OwnWork::Unsent& mine) {
    return is_surprising(each, IndexedDot{mine.actor, has[mine.actor]});
  });
}

// For actors that the peer didn't name, a pass only repeats the version that we sent. So these are ignored.
bool Session::Impl::is_surprising(Shared& each, StagedPass& pass) const {
  const auto& unsent = each.state->own_work.unsent();
  return std::any_of(unsent.begin(), unsent.end(), [&](const OwnWork::Unsent& mine) {
    if (!each.names.is_named_by_peer(mine.actor)) return false;
    // The pass has its own numbers for actors.
    const std::uint32_t number = pass.actors.add(each.state->actors, mine.actor);
    return is_surprising(each, IndexedDot{mine.actor, pass.version()[number]});
  });
}

void Session::Impl::handle_received(Shared& each) {
  if (each.own != OwnChanges::open || each.state->own_work.all_sent()) return;
  each.state->handle_received(each.peer.version.known);
  if (each.state->own_work.all_sent()) core().queue_events(*each.state);  // The log may drop them now.
}

Result<void> Session::Impl::on(Shared& each, const AskPrints& ask, Time) {
  Prints answer;
  answer.keyspace = each.mine;
  answer.answer = true;
  for (const Dot& dot : ask.above) {
    const std::uint32_t actor = each.state->actors.find(dot.actor);
    if (actor == ActorTable::none) continue;
    answer.known.push_back({dot.actor, each.state->persisted_version()[actor],
                            each.state->persisted_prints(actor, dot.counter)});
  }
  send(answer);
  return {};
}

Result<void> Session::Impl::on(Shared& each, const Prints& prints, Time now) {
  // They belong to the next push, or to the end of a pass.
  if (!prints.answer) {
    if (each.prints.size() + prints.known.size() > actors_told_max) each.prints.clear();
    for (const Prints::Known& known : prints.known)
      if (believes(each) || peer.rules.covers(known.actor)) each.prints.push_back(known);
    return {};
  }
  if (each.own != OwnChanges::asked) return {};
  for (const Prints::Known& known : prints.known) {
    const std::uint32_t actor = each.state->actors.find(known.actor);
    if (actor != ActorTable::none) each.peer.version.raise(actor, known.counter);
  }
  if (auto compared = compare_own(each, prints, now); !compared) return compared;
  evaluate(each, now);
  return {};
}

void Session::Impl::take_prints(Shared& each) { each.state->take_prints(std::exchange(each.prints, {})); }

// Sends fingerprints of changes in a push that were made offline.
void Session::Impl::send_prints(const Shared& each, const std::vector<LogEntry>& pushed) {
  std::map<std::uint32_t, std::vector<ChangePrint>> found;
  for (const LogEntry& entry : pushed) {
    // The state keeps only the newest fingerprints. But the peer may get nothing after this push, so send
    // those of its older changes, too.
    const std::vector<ChangePrint>& kept = each.state->prints.of(entry.actor);
    if (!kept.empty() && entry.last() <= kept.back().last)
      found[entry.actor].push_back(each.state->print_of(entry));
  }
  Prints prints;
  for (auto& [actor, known] : found) put_prints(each, actor, std::move(known), prints);
  if (!prints.known.empty()) send(prints);
}

// Sends fingerprints of changes that were made offline, before the last chunk of a pass.
void Session::Impl::send_prints(const Shared& each, const LocalVersion& asked, const LocalVersion& version) {
  Prints prints;
  std::size_t told = 0;
  each.state->prints.for_each([&](std::uint32_t actor, const std::vector<ChangePrint>& known) {
    if (version[actor] <= asked[actor] || told == actors_told_max) return;
    std::vector<ChangePrint> news;
    for (const ChangePrint& print : known)
      if (print.last > asked[actor] && print.last <= version[actor]) news.push_back(print);
    if (news.empty()) return;
    ++told;
    put_prints(each, actor, std::move(news), prints);
  });
  if (!prints.known.empty()) send(prints);
}

// Adds fingerprints to a message, and sends it once it is full.
void Session::Impl::put_prints(const Shared& each, std::uint32_t actor, std::vector<ChangePrint> known,
                               Prints& prints) {
  if (!peer.reads(Hello::reads_prints)) return;
  prints.keyspace = each.mine;
  const std::uint64_t last = known.back().last;
  prints.known.push_back({each.state->actors[actor], last, std::move(known)});
  if (prints.known.size() < AskPrints::actors_max) return;
  send(prints);
  prints.known.clear();
}

}  // namespace syncline
