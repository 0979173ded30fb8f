#include "net/mesh/guest_link.h"

#include <algorithm>
#include <mutex>
#include <utility>
#include <variant>

#include "net/mesh/guests.h"
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"

namespace syncline {

// Wakes the server until the guest is gone. The node's reports can keep the session for longer than the
// server lives.
class GuestLink::Bell {
 public:
  explicit Bell(std::function<void()> wake) : wake_(std::move(wake)) {}

  void ring() {
    const std::lock_guard lock(mutex_);
    if (wake_) wake_();
  }
  void silence() {
    const std::lock_guard lock(mutex_);
    wake_ = nullptr;
  }

 private:
  std::mutex mutex_;
  std::function<void()> wake_;
};

GuestLink::GuestLink(Replica& replica, const Node& node, std::function<void()> wake)
    : replica_(replica),
      entrance_(Entrance::of(node)),
      bell_(std::make_shared<Bell>(std::move(wake))),
      peer_{.link = entrance_.admission->next_link(), .role = PeerState::Role::device, .is_guest = true} {}

GuestLink::~GuestLink() {
  bell_->silence();
  end(Error{Errc::network, "the connection was closed"});
}

void GuestLink::open() {
  SessionSetup session = entrance_.session;
  session.has_hubs = !HealthAdmin(replica_).addresses().empty();
  link_ = PeerLink::open(replica_, std::move(session), [bell = bell_] { bell->ring(); });
  visit_.emplace(*entrance_.admission, peer_, *link_);
}

void GuestLink::log_in(std::string_view token, bool greets) {
  if (has_ended_) return;
  if (is_open()) {
    if (auto denial = visit_->renew(token)) deny(std::move(*denial));
    return;
  }
  const Credentials& credentials = *entrance_.admission->credentials();
  const Credentials::Moment wall(replica_.now().wall);
  auto proof = greets ? credentials.prove(token, wall) : credentials.identify(token, wall);
  if (!proof) return deny(std::move(proof.error()));
  open();
  visit_->prove(std::move(*proof));
  visit_->charge(login_cost_bytes);
}

void GuestLink::refuse_long_token() {
  if (has_ended_) return;
  deny(entrance_.admission->credentials()->refuse_long_token(Credentials::Moment(replica_.now().wall)));
}

GuestLink::Milliseconds GuestLink::receive(std::string_view bytes) {
  if (!is_open() || !goes_on()) return {};
  const std::size_t size = bytes.size();
  while (!has_ended_ && !bytes.empty()) {
    const std::string_view step = peer_.admitted ? bytes : bytes.substr(0, greeting_step_bytes);
    bytes.remove_prefix(step.size());
    const Result<bool> received = PeerLink::of(*link_).hand_in(step);
    if (received && *received && commit_ == Commit::none) commit_ = Commit::after_others;
    drain_events();
    if (!received) break;  // send() tells the peer the reason, and ends the link.
  }
  note_verdict(true);
  return visit_->charge(size);
}

std::optional<std::string> GuestLink::send() {
  if (!is_open() || !goes_on()) return std::nullopt;
  if (commit_ == Commit::after_others) {
    commit_ = Commit::due;
    bell_->ring();
    return std::nullopt;
  }
  drain_events();
  visit_->start_adoptions();
  if (std::exchange(commit_, Commit::none) == Commit::due || now() >= link_->deadline()) link_->run();
  std::optional<std::string> frames = take_frames();
  pace_ = with_session(*link_, &Session::pace);
  if (frames) return frames;
  note_verdict(false);
  if (const auto error = link_->error()) {
    const bool is_shut_out =
        peer_.proof && (peer_.proof->rules.is_nothing() ||
                        (peer_.proof->rules.is_shut_out() && error->code == Errc::denied));
    is_shut_out ? deny({Denial::Kind::no_access, error->detail}) : end(*error);
  }
  tell_of_nodes();
  tell_own_tags();
  return std::nullopt;
}

// A peer that has asked for a slower pace takes several small frames in one message.
std::optional<std::string> GuestLink::take_frames() {
  constexpr std::size_t joined_bytes_max = 4'096;
  std::optional<std::string> frames = next_frame_ ? std::exchange(next_frame_, std::nullopt) : link_->send();
  while (frames && pace_ != Pace::steady && frames->size() < joined_bytes_max) {
    next_frame_ = link_->send();
    if (!next_frame_ || next_frame_->size() > joined_bytes_max) break;
    *frames += *std::exchange(next_frame_, std::nullopt);
  }
  return frames;
}

GuestLink::Milliseconds GuestLink::deadline() const {
  const Milliseconds soon = now() + entrance_.session.tick_interval;
  if (!peer_.admitted) return soon;
  return std::min(link_->deadline(), is_quiet() && !nodes_due_ ? now() + visit_->time_left() : soon);
}

bool GuestLink::goes_on() {
  if (has_ended_ || !is_open()) return !has_ended_;
  std::optional<Denial> denial = visit_->check();
  if (!denial) denial = visit_->check_open();
  if (denial) deny(std::move(*denial));
  return !has_ended_;
}

void GuestLink::end(const Error& reason) {
  if (std::exchange(has_ended_, true)) return;
  if (visit_) visit_->end();
  entrance_.post([guest = Guests::Guest{peer_, link_, gauges_}, reason](Guests& guests) {
    guests.handle_ended(guest, reason);
  });
}

void GuestLink::deny(Denial denial) {
  if (has_ended_) return;
  // A refusal makes the device lock its keyspaces, which only a hub that is ready may cause.
  if (denial.kind == Denial::Kind::no_access && HealthAdmin(replica_).is_joining())
    denial.kind = Denial::Kind::no_room;
  end(denial.error());
  denial_ = std::move(denial);
}

void GuestLink::drain_events() {
  while (!has_ended_) {
    const std::optional<SessionEvent> event = with_session(*link_, &Session::poll_event);
    if (!event) return;
    const auto* const adopted = std::get_if<PeerAdopted>(&*event);
    if (const auto* const greeted = std::get_if<PeerGreeted>(&*event)) {
      if (!peer_.node) handle_greeting(*greeted);
    } else if (const auto* const list = std::get_if<NodeList>(&*event)) {
      if (list->asks && peer_.may_see_nodes() && !nodes_due_) nodes_due_ = now();
      if (peer_.admitted && peer_.may_see_nodes() && list->tags.revision != 0)
        entrance_.post([link = peer_.link, told = NodeList{.tags = list->tags}](Guests& guests) {
          guests.handle_event(link, told);
        });
    } else if (peer_.admitted && (adopted != nullptr || std::holds_alternative<Feed>(*event) ||
                                  std::holds_alternative<PeerLeft>(*event))) {
      if (adopted != nullptr) visit_->handle_adopted(*adopted);
      entrance_.post([link = peer_.link, event](Guests& guests) { guests.handle_event(link, *event); });
    }
  }
}

void GuestLink::handle_greeting(const PeerGreeted& greeting) {
  if (greeting.node == entrance_.session.node) return end(Error{Errc::closed, "that is this node itself"});
  peer_.node = greeting.node;
  if (auto denial = visit_->admit()) return deny(std::move(*denial));
  entrance_.post([guest = Guests::Guest{peer_, link_, gauges_, [bell = bell_] { bell->ring(); }}](
                     Guests& guests) { guests.handle_admitted(guest); });
}

void GuestLink::note_verdict(bool has_heard) {
  const bool is_news = !std::exchange(was_in_sync_, link_->in_sync()) || has_heard;
  if (was_in_sync_ && is_news) gauges_->last_synced_ms = now().count();
}

// Runs only when all frames have left, so nothing queues up for a peer that doesn't read.
void GuestLink::tell_of_nodes() {
  if (!nodes_due_ || now() < *nodes_due_) return;
  nodes_due_ = now() + entrance_.session.tick_interval;
  for (const NodeList& each : entrance_.roster->news(Roster::Part::all, nodes_told_, now()))
    with_session(*link_, &Session::send_node_list, each);
  bell_->ring();
}

void GuestLink::tell_own_tags() {
  if (has_ended_ || !peer_.admitted || !peer_.may_see_nodes()) return;
  if (const std::optional<NodeList> tags = entrance_.roster->own_tags(tags_told_)) {
    with_session(*link_, &Session::send_node_list, *tags);
    bell_->ring();
  }
}

}  // namespace syncline
