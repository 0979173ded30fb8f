#include "sync/session.h"

#include <algorithm>
#include <utility>

#include "sync/session/session_impl.h"

namespace syncline {

Session::Session(Engine& engine, SessionSetup options, Time now)
    : impl_(std::make_unique<Impl>(engine, std::move(options), now)) {}
Session::~Session() = default;
Session::Session(Session&&) noexcept = default;
Session& Session::operator=(Session&&) noexcept = default;

Result<void> Session::handle_frame(Time now, std::string_view frame) {
  Impl& impl = *impl_;
  if (auto usable = impl.close_after_mistake(); !usable) return usable;
  if (impl.is_void()) return failure(Errc::closed, "the session is over");
  impl.note_bytes(now, 0);
  ++impl.link.progress.frames_heard;
  ++impl.link.metrics.frames_in;
  impl.link.metrics.bytes_in += frame.size();
  auto decoded = impl.decoder.decode(frame);
  if (!decoded) return impl.close(decoded.error().code, decoded.error().detail);
  if (!*decoded) return {};
  impl.link.borrower.note_message();
  const Decoded& whole = **decoded;
  const auto received =
      whole.feature ? impl.receive_feature(*whole.feature, now) : impl.receive(whole.message, now);
  if (!received && !impl.is_void()) return impl.close(received.error().code, received.error().detail);
  if (established()) impl.refusals.look(now);
  if (established()) impl.grants.look(now);
  impl.follow_pace(now);
  return received;
}

void Session::Impl::note_bytes(Time now, std::size_t bytes) {
  link.outbox.note_arrival();
  pace.handle_bytes(now);
  link.borrower.note_bytes(bytes, now.monotonic);
  // On a narrow link, a push takes seconds. Until it is whole, only its full packets show it.
  constexpr std::size_t packet_bytes_min = 1'000;
  if (bytes >= packet_bytes_min && link.peer.is_hub() && link.peer.suspends_pushes())
    parts.intake.note_push(now);
}

void Session::Impl::forget_arrived() {
  parts.reports.taken() = {};
  earlier = {link.progress.frames_heard, link.progress.equal_ticks, pace.answered()};
}

void Session::handle_arrival(Time now, std::size_t bytes) {
  impl_->forget_arrived();
  impl_->note_bytes(now, bytes);
}

Arrived Session::arrived() const {
  Impl& impl = *impl_;
  const std::uint64_t ticks = impl.link.progress.equal_ticks - impl.earlier.equal_ticks;
  return {.has_changes = impl.parts.reports.taken().has_changes,
          .has_pass = impl.parts.reports.taken().has_pass,
          .has_equal_tick = ticks > 0,
          .has_only_equal_ticks = ticks == impl.link.progress.frames_heard - impl.earlier.frames,
          .answers_probe = impl.pace.answered() != impl.earlier.probe};
}

std::uint64_t Session::frames_heard() const { return impl_->link.progress.frames_heard; }

void Session::handle_timeout(Time now) {
  impl_->forget_arrived();
  if (established()) impl_->pace.handle_timeout(now);
  if (established()) impl_->shared.handle_timeout(now);
  if (established()) impl_->beacons.look(now);
  if (established()) impl_->announcer.handle_timeout(now);
  if (established()) impl_->refusals.look(now);
  impl_->follow_pace(now);
}

std::optional<std::string> Session::poll_frame(Time now) {
  Impl& impl = *impl_;
  if (impl.link.is_outdated()) return std::nullopt;
  const bool has_frame = impl.link.outbox.frames() > 0 || (impl.is_open() && impl.send_next(now));
  impl.follow_pace(now);
  if (!has_frame) impl.link.listener.note_rested();
  if (impl.close_after_mistake() && !has_frame) return std::nullopt;
  std::optional<std::string> frame = impl.link.outbox.poll_frame();
  if (!frame) return frame;
  impl.pace.note_frame_sent();
  if (impl.link.acks.must_release(now.monotonic)) impl.shared.call_riders();
  ++impl.link.metrics.frames_out;
  impl.link.metrics.bytes_out += frame->size();
  return frame;
}

std::chrono::milliseconds Session::poll_deadline() const {
  if (!established()) return Agenda::never;
  return std::min({impl_->shared.due(), impl_->beacons.due(), impl_->announcer.due(), impl_->pace.due()});
}

std::optional<SessionEvent> Session::poll_event() { return impl_->link.outbox.poll_event(); }

std::optional<Error> Session::mistake() const { return impl_->link.outbox.mistake(); }

void Session::limit_peer(AccessRules rules) {
  if (established()) return impl_->refuse_late("limit_peer()");
  if (!impl_->link.is_inner()) impl_->link.peer.limit(std::move(rules));
}

void Session::name_peer(std::string name) {
  if (established()) return impl_->refuse_late("name_peer()");
  impl_->link.peer.set_name(std::move(name));
}

Result<Loan> Session::lend(std::string_view keyspace) { return impl_->lend(keyspace); }

bool Session::has_lost_slot() const { return impl_->link.has_lost_slot(); }

std::vector<std::string> Session::take_questions() { return impl_->announcer.take_questions(); }

void Session::set_access(std::string_view keyspace, Access access, Time now) {
  if (established()) impl_->announcer.set_access(keyspace, access, now);
}

void Session::adopt(std::string_view keyspace, Time now) {
  if (established()) impl_->adopt(keyspace, now);
}

void Session::choose_feed(Feed::Kind kind) {
  if (!established() || !impl_->link.peer.choose_feed(kind)) return;
  impl_->link.outbox.send(Feed{kind});
  // What two hubs know of each other after a time in reserve is old. The former relay may have lost changes.
  if (impl_->link.relaying.is_announced() && kind != Feed::Kind::none && impl_->shared.is_ticking()) {
    impl_->shared.tell_changes();
    impl_->shared.handle_feed();
  }
  impl_->shared.call_restless();  // A reserve hub gets the changes that it lacks by other rules.
}

Arrivals Session::take_arrivals() {
  Arrivals arrivals = impl_->link.outbox.take_arrivals();
  arrivals.any = arrivals.any || pace() == Pace::quiet;
  return arrivals;
}

bool Session::is_refused() const { return established() && impl_->is_refused(); }

std::optional<Obstacle> Session::refuses(std::string_view keyspace) const {
  return established() ? impl_->refusals.refuses(keyspace) : std::nullopt;
}

std::vector<RefusedWork> Session::refused_work() const {
  return established() ? impl_->refusals.refused_work() : std::vector<RefusedWork>();
}

void Session::send_addresses(std::vector<std::string> addresses) {
  if (impl_->is_void() || !impl_->is_open()) return;
  Addresses message;
  message.addresses = std::move(addresses);
  impl_->link.outbox.send(message);
}

void Session::send_group(std::vector<std::string> addresses, const std::vector<std::string>& prefixes) {
  if (established())
    impl_->link.outbox.send(Addresses{std::move(addresses), impl_->link.peer.shown(prefixes)});
}

void Session::send_node_list(const NodeList& list) {
  if (established()) impl_->link.outbox.send(list);
}

void Session::leave() {
  if (!established()) return;
  impl_->link.outbox.send(
      Bye{static_cast<std::uint16_t>(Errc::closed), "this node leaves the cluster", true});
  impl_->state = Impl::State::closed;
}

void Session::tick_now(Time now) {
  impl_->pace.hurry();
  if (established() && impl_->shared.is_ticking()) impl_->shared.send_tick(now);
}

bool Session::probe(std::uint64_t number) { return impl_->pace.probe(number); }

std::uint64_t Session::confirmed_probe() const { return impl_->pace.confirmed(); }

Pace Session::pace() const { return impl_->is_void() ? Pace::steady : impl_->pace.pace(); }

void Session::set_tag(std::uint64_t tag) { impl_->link.listener.set_tag(tag); }

bool Session::ask(std::string_view keyspace, std::string_view leaf, std::string_view request) {
  return established() && impl_->ask(keyspace, leaf, request);
}

std::optional<std::uint64_t> Session::ask_version(std::string_view keyspace) {
  Impl& impl = *impl_;
  if (!established()) return std::nullopt;
  KeyspaceSession* const each = impl.shared.find(keyspace);
  if (each == nullptr) return std::nullopt;
  each->keyspace().wake();
  impl.link.listener.call();
  impl.pace.hurry();
  // A hub in reserve then sees what it lacks, and fetches that if the active relay stands still.
  if (impl.link.relaying.pace().peer == LinkPace::Peer::reserve) each->ask_for_status();
  return impl.link.questions.ask(each->number());
}

std::optional<Version> Session::answer(std::string_view keyspace, std::uint64_t question) const {
  if (!established() || !impl_->link.questions.is_answered(impl_->shared.number_of(keyspace), question))
    return std::nullopt;
  return answer_even_in_doubt(keyspace, question);
}

std::optional<Version> Session::answer_even_in_doubt(std::string_view keyspace,
                                                     std::uint64_t question) const {
  if (!established()) return std::nullopt;
  KeyspaceSession* const each = impl_->shared.find(keyspace);
  if (each == nullptr) return std::nullopt;
  const bool is_known = each->keyspace().takes_answers() && each->peer().has_version() &&
                        each->keyspace().names.knows_peer() &&
                        impl_->link.questions.is_answered_at_all(each->number(), question);
  impl_->shared.rest(*each);
  return is_known ? std::optional(peer_version(keyspace)) : std::nullopt;
}

void Session::answer_again(std::string_view keyspace) {
  if (!established()) return;
  const std::uint32_t number = impl_->shared.number_of(keyspace);
  if (!impl_->link.questions.owe_again(number)) return;
  impl_->link.agenda.call(number);
  impl_->link.listener.call();
}

bool Session::peer_lists(std::string_view keyspace) const {
  const SharedKeyspaces& shared = impl_->shared;
  return established() &&
         (shared.lists().offers().contains(keyspace) || shared.number_of(keyspace) != KeyspaceLists::none);
}

std::uint64_t Session::lists_revision() const {
  if (!established() || !impl_->shared.is_ticking()) return 0;
  // A drop takes one off the size. A keyspace is shared only after it was opened, when this side lists it.
  return impl_->link.keyspaces.size() + 2 * impl_->parts.sessions.drops() + impl_->announcer.lists_heard() +
         shared_count();
}

bool Session::is_to_hub() const { return established() && impl_->link.peer.is_hub(); }

HeldPrefixes Session::peer_prefixes() const {
  const auto& prefixes = impl_->link.peer.prefixes();
  return prefixes ? HeldPrefixes(prefixes->all()) : std::nullopt;
}

bool Session::peer_holds(std::string_view keyspace) const {
  const auto& prefixes = impl_->link.peer.prefixes();
  return established() && prefixes && prefixes->covers(keyspace);
}

bool Session::peer_excludes(std::string_view keyspace) const { return impl_->link.peer.excludes(keyspace); }

bool Session::peer_guards_drops() const { return impl_->link.peer.guards_drops(); }

bool Session::must_answer() const { return impl_->link.questions.must_answer(); }

std::uint64_t Session::take_news_for_relays() { return std::exchange(impl_->link.news_for_relays, 0); }

bool Session::follows_third_hubs() const {
  const LinkContext& link = impl_->link;
  // Any change may be that of a follower. But a link that holds has a timer, and one in reserve pushes
  // nothing.
  if (established() && link.relaying.pace().has_relays() && !impl_->pace.is_probing())
    return link.peer.is_in_reserve() ? impl_->shared.follows_third_hubs() : !impl_->pace.is_holding();
  const bool is_mesh = !link.options.relay && link.peer.wants() == Feed::Kind::below &&
                       !link.options.attached && !link.is_inner();
  return !established() || !is_mesh || pace() != Pace::steady || impl_->pace.is_probing() ||
         impl_->shared.follows_third_hubs();
}

bool Session::owes_grant_answer() const { return impl_->grants.owes_answer(); }

bool Session::is_to_active_hub() const {
  return impl_->link.options.attached && impl_->link.peer.gives() != Feed::Kind::none;
}

std::optional<std::uint64_t> Session::ask_count(std::string_view keyspace, const AskCount& question) {
  Impl& impl = *impl_;
  if (!established()) return std::nullopt;
  if (question.counts_hubs() && !impl.link.peer.serves(Feature::hub_counts)) return std::nullopt;
  // Other hubs have links to the same hubs as this one.
  if (impl.link.relaying.is_announced() && !counts_for_us()) return std::nullopt;
  KeyspaceSession* const each = impl.shared.find(keyspace);
  if (each == nullptr) return std::nullopt;
  each->keyspace().wake();
  if (!each->keyspace().believes()) return std::nullopt;
  AskCount addressed = question;
  addressed.keyspace = each->keyspace().terms.mine;
  return impl.link.counts.ask(std::move(addressed));
}

CountTalk& Session::counts() { return impl_->link.counts; }

bool Session::send_proposal(const EarlyVote& proposal) {
  Impl& impl = *impl_;
  if (!established() || impl.link.peer.is_attached() || impl.link.outbox.frames() > 0) return false;
  KeyspaceSession* const each = impl.shared.find(proposal.keyspace);
  if (each == nullptr) return false;
  each->keyspace().wake();
  if (!each->keyspace().is_hub() || !each->gate().is_open()) return false;
  impl.link.outbox.send(Proposal{each->keyspace().terms.mine, proposal.vote});
  return true;
}

std::optional<EarlyVote> Session::take_proposal() { return impl_->link.outbox.take_proposal(); }

std::vector<std::string> Session::take_disputed() {
  const std::set<std::string> names = std::exchange(impl_->disputed, {});
  return {names.begin(), names.end()};
}

bool Session::established() const { return impl_->is_open() && !impl_->is_void(); }

bool Session::in_sync() const {
  if (!established() || !impl_->shared.is_ticking() || impl_->announcer.lacks_offer()) return false;
  if (impl_->announcer.awaits_creation()) return false;
  impl_->shared.look_for_changes();
  return impl_->shared.are_equal() && !impl_->announcer.has_news() && !impl_->announcer.awaits_answer();
}

std::vector<std::string> Session::offered() const {
  return impl_->is_void() ? std::vector<std::string>() : impl_->announcer.offered();
}

Version Session::peer_version(std::string_view keyspace) const {
  return impl_->is_void() ? Version() : impl_->shared.peer_version(keyspace);
}

std::optional<PeerCopy> Session::peer_copy(std::string_view keyspace) const {
  if (agree_on_nothing(keyspace))
    return PeerCopy{true, Version(), impl_->link.keyspaces.find(keyspace)->persisted_digests()};
  return impl_->is_void() ? std::nullopt : impl_->shared.peer_copy(keyspace);
}

PeerLag Session::lag() const { return impl_->is_void() ? PeerLag() : impl_->shared.lag(); }

void Session::for_each_unequal(absl::FunctionRef<void(const std::string&, const PeerLag&)> visit) const {
  if (!impl_->is_void()) impl_->shared.for_each_unequal(visit);
}

bool Session::has_rival_order(std::string_view keyspace) const {
  return established() && impl_->shared.has_rival(impl_->link.keyspaces.find(keyspace));
}

bool Session::peer_has(std::string_view keyspace, const Version& version) const {
  if (!established()) return false;
  KeyspaceSession* const each = impl_->shared.find(keyspace);
  if (each == nullptr || !each->keyspace().believes()) return false;
  // Until fingerprints were compared, the peer may have a copy's changes under our dots.
  const bool has = each->gate().may_merge() && each->peer().has(version);
  impl_->shared.rest(*each);
  return has;
}

const std::array<std::uint8_t, 16>& Session::peer_node() const { return impl_->link.peer.node(); }

const SessionMetrics& Session::metrics() const { return impl_->link.metrics; }

}  // namespace syncline
