#include "sync/session.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sync/agreed/names.h"
#include "sync/session/session_impl.h"

namespace syncline {

Session::Session(Engine& engine, SessionOptions options, Time now)
    : impl_(std::make_unique<Impl>(engine, std::move(options), now)) {}
Session::~Session() = default;
Session::Session(Session&&) noexcept = default;
Session& Session::operator=(Session&&) noexcept = default;

Result<void> Session::handle_frame(Time now, std::string_view frame) {
  Impl& impl = *impl_;
  if (impl.is_void()) return failure(Errc::closed, "the session is over");
  impl.outbox.count_frame();
  ++impl.metrics.frames_in;
  impl.metrics.bytes_in += frame.size();
  auto decoded = impl.decoder.decode(frame);
  if (!decoded) return impl.close(decoded.error().code, decoded.error().detail);
  if (!*decoded) return {};
  const auto received = impl.receive((*decoded)->message, now);
  if (Impl::Shared* const touched = std::exchange(impl.touched, nullptr);
      touched != nullptr && !impl.is_void())
    impl.look_at(*touched);
  if (!received && !impl.is_void()) return impl.close(received.error().code, received.error().detail);
  return received;
}

void Session::handle_timeout(Time now) {
  Impl& impl = *impl_;
  if (impl.is_void() || !impl.is_open()) return;
  impl.look_for_changes();
  const bool is_tick = now.monotonic >= impl.ticks.due && impl.ticks.begun;
  if (is_tick) impl.send_tick(now);
  std::vector<std::uint32_t> due = impl.agenda.take_due(now.monotonic);
  if (is_tick) {
    impl.shared.meets_left = Impl::SharedKeyspaces::meets_max;
    due.insert(due.end(), impl.shared.restless.begin(), impl.shared.restless.end());
    std::sort(due.begin(), due.end());
    due.erase(std::unique(due.begin(), due.end()), due.end());
  }
  for (const std::uint32_t number : due) {
    // A device whose data hasn't changed wouldn't answer the tick of its reserve hub.
    if (is_tick && impl.peer.wants() == Feed::Kind::none) impl.open(number).status.handle_unequal_tick(true);
    impl.handle_due(impl.open(number), now);
    if (impl.is_void()) return;
  }
  // This work may have brought the tick forward, but no deadline may stay in the past.
  impl.look_for_changes();
  impl.ticks.due = std::max(impl.ticks.due, now.monotonic + Impl::Millis(1));
}

std::optional<std::string> Session::poll_frame(Time now) {
  Impl& impl = *impl_;
  if (impl.engine.generation() != impl.generation || impl.engine.is_moving()) return std::nullopt;
  if (impl.outbox.frames() == 0 && (!impl.is_open() || !impl.send_next(now))) return std::nullopt;
  std::optional<std::string> frame = impl.outbox.poll_frame();
  ++impl.metrics.frames_out;
  impl.metrics.bytes_out += frame->size();
  return frame;
}

std::chrono::milliseconds Session::poll_deadline() const {
  Impl& impl = *impl_;
  if (impl.is_void() || !impl.is_open()) return std::chrono::milliseconds::max();
  impl.look_for_changes();
  return std::min(impl.ticks.begun ? impl.ticks.due : Agenda::never, impl.agenda.next_due());
}

std::optional<SessionEvent> Session::poll_event() { return impl_->outbox.poll_event(); }

void Session::limit_peer(AccessRules rules) {
  SYNCLINE_ASSERT(!established());
  impl_->peer.limit(std::move(rules));
}

std::vector<std::string> Session::take_questions() {
  std::vector<std::string> questions = std::exchange(impl_->shared.access_questions, {});
  // The access to votes follows from their agreed keyspace, which neither side may have yet.
  std::set<std::string> agreed;
  for (const std::string& name : questions)
    if (has_votes(name) && impl_->peer.rules().needs_answer(agreed_by(name))) agreed.insert(agreed_by(name));
  for (const std::string& name : questions) agreed.erase(name);
  questions.insert(questions.begin(), agreed.begin(), agreed.end());
  return questions;
}

void Session::set_access(std::string_view keyspace, Access access, Time now) {
  if (established()) impl_->set_access(keyspace, access, now);
}

void Session::adopt(std::string_view keyspace, Time now) {
  if (established()) impl_->adopt(keyspace, now);
}

void Session::choose_feed(Feed::Kind kind) {
  if (established() && impl_->peer.choose_feed(kind)) impl_->outbox.send(Feed{kind});
}

Arrivals Session::take_arrivals() { return impl_->outbox.take_arrivals(); }

bool Session::is_refused() const { return established() && impl_->is_refused(); }

void Session::send_addresses(std::vector<std::string> addresses) {
  if (impl_->is_void() || !impl_->is_open()) return;
  Addresses message;
  message.addresses = std::move(addresses);
  impl_->outbox.send(message);
}

void Session::send_presence(const Presence& presence) {
  if (established() && impl_->peer.reads(Hello::reads_presence)) impl_->outbox.send(presence);
}

void Session::leave() {
  if (!established()) return;
  impl_->outbox.send(Bye{static_cast<std::uint16_t>(Errc::closed), "this node leaves the cluster", true});
  impl_->state = Impl::State::closed;
}

void Session::tick_now(Time now) {
  if (impl_->is_void() || !impl_->is_open() || !impl_->ticks.begun) return;
  impl_->send_tick(now);
}

bool Session::ask(std::string_view keyspace, std::string_view leaf, std::string_view request) {
  return established() && impl_->ask(keyspace, leaf, request);
}

std::optional<std::uint64_t> Session::ask_version(std::string_view keyspace) {
  Impl& impl = *impl_;
  if (!established()) return std::nullopt;
  Impl::Shared* const each = impl.find_shared(impl.engine.find_keyspace(keyspace));
  if (each == nullptr) return std::nullopt;
  each->wake();
  return impl.questions.ask(each->terms.number);
}

std::optional<Version> Session::answer(std::string_view keyspace, std::uint64_t question) const {
  const KeyspaceState* const state = established() ? impl_->engine.find_keyspace(keyspace) : nullptr;
  if (state == nullptr || !impl_->questions.is_answered(impl_->lists.at_place(state->place), question))
    return std::nullopt;
  return answer_even_in_doubt(keyspace, question);
}

std::optional<Version> Session::answer_even_in_doubt(std::string_view keyspace,
                                                     std::uint64_t question) const {
  if (!established()) return std::nullopt;
  Impl::Shared* const each = impl_->find_shared(impl_->engine.find_keyspace(keyspace));
  if (each == nullptr) return std::nullopt;
  const bool is_known = each->believes() && each->peer.has_version() && each->names.knows_peer() &&
                        impl_->questions.is_answered_at_all(each->terms.number, question);
  impl_->rest(*each);
  return is_known ? std::optional(peer_version(keyspace)) : std::nullopt;
}

void Session::answer_again(std::string_view keyspace) {
  const KeyspaceState* const state = established() ? impl_->engine.find_keyspace(keyspace) : nullptr;
  if (state == nullptr) return;
  const std::uint32_t number = impl_->lists.at_place(state->place);
  if (impl_->questions.owe_again(number)) impl_->agenda.call(number);
}

bool Session::peer_lists(std::string_view keyspace) const {
  if (!established()) return false;
  const KeyspaceState* const state = impl_->engine.find_keyspace(keyspace);
  return impl_->lists.offers().contains(keyspace) ||
         (state != nullptr && impl_->lists.at_place(state->place) != KeyspaceLists::none);
}

bool Session::must_answer() const { return impl_->questions.must_answer(); }

bool Session::is_to_active_hub() const {
  return impl_->options.attached && impl_->peer.gives() != Feed::Kind::none;
}

std::optional<std::uint64_t> Session::ask_count(std::string_view keyspace, const AskCount& question) {
  Impl& impl = *impl_;
  if (!established() || !impl.peer.reads(Hello::reads_counts)) return std::nullopt;
  Impl::Shared* const each = impl.find_shared(impl.engine.find_keyspace(keyspace));
  if (each == nullptr) return std::nullopt;
  each->wake();
  if (!each->believes()) return std::nullopt;
  AskCount addressed = question;
  addressed.keyspace = each->terms.mine;
  return impl.shared.counts.ask(std::move(addressed));
}

CountTalk& Session::counts() { return impl_->shared.counts; }

bool Session::send_proposal(const EarlyVote& proposal) {
  Impl& impl = *impl_;
  if (!established() || !impl.peer.reads(Hello::reads_proposals) || impl.peer.is_attached() ||
      impl.outbox.frames() > 0)
    return false;
  Impl::Shared* const each = impl.find_shared(impl.engine.find_keyspace(proposal.keyspace));
  if (each == nullptr) return false;
  each->wake();
  if (!each->is_hub() || !each->gate.is_open()) return false;
  impl.outbox.send(Proposal{each->terms.mine, proposal.vote});
  return true;
}

std::optional<EarlyVote> Session::take_proposal() { return impl_->outbox.take_proposal(); }

bool Session::established() const { return impl_->is_open() && !impl_->is_void(); }

bool Session::in_sync() const {
  if (!established() || !impl_->ticks.begun || impl_->lacks_offer) return false;
  impl_->look_for_changes();
  return impl_->shared.unequal == 0 && impl_->shared.keyspaces_seen == impl_->core.keyspaces.size();
}

std::vector<std::string> Session::offered() const {
  std::vector<std::string> names;
  if (impl_->is_void()) return names;
  for (const auto& [name, offer] : impl_->lists.offers())
    if (impl_->engine.find_keyspace(name) == nullptr && impl_->peer.rules().of(name) >= Access::write)
      names.push_back(name);
  return names;
}

Version Session::peer_version(std::string_view keyspace) const {
  if (impl_->is_void()) return {};
  Impl::Shared* const each = impl_->find_shared(impl_->engine.find_keyspace(keyspace));
  if (each == nullptr) return {};
  std::vector<Version::Entry> entries;
  for (const IndexedDot& entry : each->peer.version().known.since({}))
    entries.emplace_back(each->state.actors[entry.actor], entry.counter);
  for (const IndexedDot& entry : each->peer.version().strangers.since({}))
    entries.emplace_back(each->names.strangers().id_of(strangers_begin + entry.actor), entry.counter);
  impl_->rest(*each);
  return Version::of(std::move(entries));
}

bool Session::peer_has(std::string_view keyspace, const Version& version) const {
  if (!established()) return false;
  Impl::Shared* const each = impl_->find_shared(impl_->engine.find_keyspace(keyspace));
  if (each == nullptr || !each->believes()) return false;
  // Until fingerprints were compared, the peer may have a copy's changes under our dots.
  const bool has =
      each->gate.may_merge() &&
      std::all_of(version.entries().begin(), version.entries().end(), [&](const Version::Entry& entry) {
        const std::uint32_t actor = each->state.actors.find(entry.first);
        return actor != ActorTable::none && each->peer.version().known[actor] >= entry.second;
      });
  impl_->rest(*each);
  return has;
}

const std::array<std::uint8_t, 16>& Session::peer_node() const { return impl_->peer.node(); }

const SessionMetrics& Session::metrics() const { return impl_->metrics; }

}  // namespace syncline
