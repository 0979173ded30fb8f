// Compares versions and digests with the peer's, and asks for the passes that are needed.
#include <algorithm>
#include <utility>

#include "sync/session/session_impl.h"

namespace syncline {

namespace {
// If more leaves are lost, ask for all leaves instead of naming these.
constexpr std::size_t lost_named_max = 1'024;
}  // namespace

// Replaces strangers by the keyspace's indices if the keyspace has learnt them since the last call.
void Session::Impl::meet_strangers(Shared& each) {
  for (const MetStranger& met : each.names.meet()) {
    each.peer.renumber(met);
    each.needs.renumber(met);
    each.status.renumber(met);
    each.sender.renumber(met);
    renumber_cut(each, met);
  }
}

// Compares the peer's newest digest pair with our own for the same version. If the states differ, plans a
// repair (I6).
void Session::Impl::compare(Shared& each, Time now) {
  const PeerKnowledge::Comparison result = each.peer.compare();
  if (result == PeerKnowledge::Comparison::equal) {
    each.gate.learn({each.state.persisted_version(), {}});
    each.needs.set_repaired();
  }
  if (result != PeerKnowledge::Comparison::diverged) return;
  if (!each.believes() || each.needs.wants_repair() || owns_inbound(each)) return;
  ++core.metrics.divergence_detected;
  core.notice(Notice::Kind::divergence_detected, each.state, "equal versions, unequal states: repairing");
  each.needs.want_repair(options.tick_interval);
  each.needs.delay_repair(now.monotonic);
}

bool Session::Impl::can_mend(const Shared& each) const {
  return each.believes() && each.state.leaves.lost().waiting() > 0 && each.peer.has_version();
}

// Asks for a pass if one is due.
void Session::Impl::evaluate(Shared& each, Time now) {
  each.gate.try_open(now);
  if (is_void()) return;
  if (is_apart(each)) return report_rival(each);
  if (core.read_only || !each.takes_passes()) return each.needs.set_level();
  PassNeeds& needs = each.needs;
  const LocalVersion& version = each.state.version();
  if (each.state.leaf_digests.is_distrusted() && each.believes() && each.peer.has_version() &&
      !needs.wants_repair() && !owns_inbound(each))
    needs.want_repair(options.tick_interval);
  if (each.peer.version().is_within(version)) {
    needs.set_level();
    if (each.peer.has_version() && each.names.knows_peer() && !owns_inbound(each)) end_adoption(each, false);
  } else if (!needs.is_behind() || needs.has_caught_up(version)) {
    // On first contact, ask at once. Later, pushes may still bring the newest changes, so ask only for what
    // is missing after `pass_grace`.
    const bool first_contact = !needs.is_behind() && !each.peer.was_equal();
    needs.set_behind(first_contact ? now.monotonic - options.pass_grace : now.monotonic, each.peer.version());
  }
  const bool repair_due = needs.is_repair_due(now.monotonic);
  const bool pass_due = needs.is_pass_due(now.monotonic, options.pass_grace);
  const bool mend_due = can_mend(each) && needs.is_mending_due(now.monotonic);
  if ((!repair_due && !pass_due && !mend_due) || !each.gate.may_merge()) return;
  if (!each.names.peer_knows_all()) {
    if (!each.names.has_stated()) each.status.request(Reason::tell);
    // The peer gives a pass only if it knows our version.
    return;
  }
  if (!owns_inbound(each)) each.state.expire_inbound(now.monotonic);
  if (each.state.passes.slot.is_free()) return begin_inbound(each, now);
  // A keyspace takes in one pass at a time, and this one may bring what is missing. Look again later.
  if (pass_due) needs.wait_from(now.monotonic);
  if (repair_due) needs.postpone_repair(now.monotonic + options.pass_grace);
  if (mend_due) needs.postpone_mending(now.monotonic + options.pass_grace);
}

void Session::Impl::begin_inbound(Shared& each, Time now) {
  KeyspaceState& state = each.state;
  const bool repair = each.needs.is_repair_due(now.monotonic);
  const bool mends = !repair && can_mend(each) && each.needs.is_mending_due(now.monotonic);
  std::unique_ptr<StagedPass> pass;
  if (!repair && !mends && !each.needs.needs_all()) pass = state.passes.slot.take_parked(peer.node());
  if (pass == nullptr) {
    pass = std::make_unique<StagedPass>();
    pass->kind = repair ? PassKind::repair : mends ? PassKind::mend : PassKind::catch_up;
    pass->full = each.needs.needs_all() || (mends && state.leaves.lost().waiting() > lost_named_max);
  }
  if (mends) each.needs.begin_mending(now.monotonic, options.tick_interval);
  if (repair) each.needs.begin_repair(now.monotonic);
  ask_for(each, std::move(pass), now);
}

void Session::Impl::ask_for(Shared& each, std::unique_ptr<StagedPass> pass, Time now) {
  pass->peer = peer.node();
  each.inbound.ticket =
      each.state.passes.slot.lend(std::move(pass), borrower, each.terms.number, now.monotonic);
  each.inbound.want_due = true;
}

void Session::Impl::end_inbound(Shared& each, bool keep_staged) {
  if (inbound_pass(each).is_repair()) each.needs.retry_repair();
  each.state.end_inbound(keep_staged ? PassSlot::Chunks::keep : PassSlot::Chunks::drop);
  each.inbound.want_due = false;
}

Session::Impl::Millis Session::Impl::stalls_at(const Shared& each) const {
  return each.state.passes.slot.expires_at(each.inbound.ticket);
}

// Gives up the pass that this session receives if it made no progress for too long. Waits a tick before it
// asks again, so that other sessions can ask their peers first.
void Session::Impl::give_up_stalled(Shared& each, Time now) {
  if (stalls_at(each) > now.monotonic) return;
  end_inbound(each, true);
  let_others_ask(each, now.monotonic);
}

void Session::Impl::let_others_ask(Shared& each, Millis now) const {
  const auto others_first = now + options.tick_interval;
  each.needs.wait_from(others_first);
  each.needs.delay_repair(others_first);
}

// Notes the passes that other links took from this one.
void Session::Impl::collect_expired() {
  if (!borrower.has_expired()) return;
  for (const PassBorrower::Expired& pass : borrower.take_expired()) {
    Shared& each = open(pass.keyspace);
    if (pass.kind == PassKind::repair) each.needs.retry_repair();
    each.inbound.want_due = false;
    let_others_ask(each, pass.at);
    schedule(each);
  }
}

Result<void> Session::Impl::close_inbound(Shared& each, const DigestPair& digests, Time now) {
  const std::unique_ptr<StagedPass> pass = each.state.passes.slot.take(each.inbound.ticket);
  pass->digests = digests;
  each.state.stage_for_record({}, true);
  OfferedChanges offered = each.gate.take_offered();
  if (each.gate.is_surprised_by(*pass) || !offered.fit()) {
    each.needs.wait_from(now.monotonic - options.pass_grace);
    evaluate(each, now);
    return {};
  }
  const Digest before = engine.digests(each.state).context;
  const auto merged = core.merge_pass(each.state, *pass, now);
  // Also after an error, because the pass may be merged nevertheless.
  each.gate.send_receipt(std::move(offered));
  if (!merged) return tl::unexpected(merged.error());
  if (!*merged) {
    missed_something(each, *pass, now);
    return {};
  }
  if (peer.gives() == Feed::Kind::none && engine.digests(each.state).context != before)
    outbox.note_stood_in();
  end_adoption(each, true);
  ++metrics.passes_in;
  if (pass->full) ++metrics.full_passes_in;
  if (pass->basis != nullptr) ++metrics.digest_passes_in;
  meet_strangers(each);
  note_pass(each, pass->version(), digests, now);
  return {};
}

// Notes that the peer has everything in a pass that was merged.
void Session::Impl::note_pass(Shared& each, const LocalVersion& version, const DigestPair& digests,
                              Time now) {
  each.needs.set_merged();
  each.state.passes.slot.drop_parked();
  each.gate.learn({version, {}});
  each.names.set_knows_peer();
  each.status.acknowledge_pass();
  each.peer.learn_digests(digests);
  each.peer.complete();
  evaluate(each, now);
}

}  // namespace syncline
