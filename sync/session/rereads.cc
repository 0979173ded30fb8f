// Asks a hub to read its stored copy of a keyspace again, and answers that question.
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "sync/attachments/file_exchange.h"
#include "sync/session.h"
#include "sync/session/session_impl.h"

namespace syncline {

// The questions of both ends of a link: does the other one's stored copy of a keyspace fit its digest?
//
// Each side has at most one open question about a keyspace, so an answer needs no number. A keyspace that is
// shared again has a new number on the link, so no answer about a dropped copy counts for it.
class RereadQuestions {
 public:
  using Millis = std::chrono::milliseconds;

  // ---- questions to the peer; see Session::ask_reread() ----
  // Returns whether the caller must send a question now.
  bool ask(std::uint32_t keyspace, Millis since, Millis now) {
    constexpr std::chrono::seconds repair_pause{1};
    Asked& asked = asked_[keyspace];
    if (asked.is_open || (asked.result == Reread::sound && asked.answered_at >= since)) return false;
    if (asked.result == Reread::damaged && now < asked.answered_at + repair_pause) return false;
    if (asked.result == Reread::sound) asked.result = Reread::awaited;
    asked.is_open = true;
    return true;
  }
  Reread result(std::uint32_t keyspace) const {
    const auto found = asked_.find(keyspace);
    return found == asked_.end() ? Reread::awaited : found->second.result;
  }
  void forget_sound(std::uint32_t keyspace) {
    if (result(keyspace) == Reread::sound) asked_.erase(keyspace);
  }
  // Ignores an answer without a question.
  void handle_answer(std::uint32_t keyspace, Reread result, Millis now) {
    const auto found = asked_.find(keyspace);
    if (found != asked_.end() && found->second.is_open) found->second = {false, result, now};
  }

  // ---- questions of the peer ----
  void handle_question(std::uint32_t keyspace) {
    if (owed_.insert(keyspace).second) order_.push_back(keyspace);
  }
  bool owes_answer() const { return !order_.empty(); }
  // These three are about the oldest question, which must exist.
  std::uint32_t oldest() const { return order_.front(); }
  // Returns true once for each question.
  bool begin_oldest() { return !std::exchange(has_begun_, true); }
  void end_oldest() {
    owed_.erase(order_.front());
    order_.pop_front();
    has_begun_ = false;
  }

 private:
  struct Asked {
    bool is_open = false;
    Reread result = Reread::awaited;
    Millis answered_at{0};
  };

  std::map<std::uint32_t, Asked> asked_;
  std::set<std::uint32_t> owed_;
  std::deque<std::uint32_t> order_;  // Of `owed_`, the oldest first.
  bool has_begun_ = false;
};

namespace {

// The numbers are part of the protocol.
enum class RereadKind : std::uint8_t { question = 1, sound = 2, damaged = 3 };

void send_reread(LinkContext& link, RereadKind kind, const KeyspaceTerms& terms) {
  std::string body;
  put_varint(body, static_cast<std::uint64_t>(kind));
  put_varint(body, terms.mine);
  link.outbox.send_feature(FeatureMessage::reread, body);
  link.listener.call();
}

RereadQuestions& made(std::shared_ptr<RereadQuestions>& questions) {
  if (!questions) questions = std::make_shared<RereadQuestions>();
  return *questions;
}

}  // namespace

Result<void> Session::Impl::receive_reread(std::string_view body, Time now) {
  ByteReader in(body);
  const auto kind = in.varint();
  const auto index = in.varint();
  if (!kind || !index) return failure(Errc::malformed, "reread: cut short");
  if (*index >= shared.lists().heard()) return failure(Errc::malformed, "reread: an unknown keyspace");
  const std::uint32_t number = shared.lists().at_theirs(static_cast<std::uint32_t>(*index));
  if (number == KeyspaceLists::none) return {};  // The peer hasn't heard of a drop yet.
  const auto is = [&](RereadKind each) { return *kind == static_cast<std::uint64_t>(each); };
  if (is(RereadKind::question) && served_features().has(Feature::rereads)) {
    made(rereads).handle_question(number);
    // A device offers its files next, and would otherwise get receipts for checks of up to an hour ago.
    const OpenKeyspace* const keyspace = shared.state_of(number);
    if (FileExchange* const files = parts.grants.files(); files != nullptr && keyspace != nullptr)
      files->forget_checks(keyspace->name());
  }
  if (rereads && (is(RereadKind::sound) || is(RereadKind::damaged)))
    rereads->handle_answer(number, is(RereadKind::sound) ? Reread::sound : Reread::damaged, now.monotonic);
  return {};
}

bool Session::ask_reread(std::string_view keyspace, std::chrono::milliseconds since, Time now) {
  if (!established() || !peer_rereads()) return false;
  const std::uint32_t number = impl_->shared.number_of(keyspace);
  if (number == KeyspaceLists::none || !made(impl_->rereads).ask(number, since, now.monotonic)) return false;
  send_reread(impl_->link, RereadKind::question, impl_->shared.terms_of(number));
  return true;
}

Reread Session::reread(std::string_view keyspace) const {
  if (lists_revision() == 0) return Reread::awaited;
  if (!peer_rereads()) return Reread::unsupported;
  return impl_->rereads ? impl_->rereads->result(impl_->shared.number_of(keyspace)) : Reread::awaited;
}

void Session::forget_reread(std::string_view keyspace) {
  if (established() && impl_->rereads) impl_->rereads->forget_sound(impl_->shared.number_of(keyspace));
}

bool Session::peer_heeds_leaving() const {
  return impl_->link.peer.serves(Feature::heeds_leaving) || is_to_memory();
}

bool Session::peer_rereads() const { return impl_->link.peer.serves(Feature::rereads); }

bool Session::is_to_memory() const { return impl_->link.peer.serves(Feature::in_memory); }

bool Session::peer_differs(std::string_view keyspace) const {
  if (!established()) return false;
  // A damaged hub says this to its readers.
  if (is_to_hub() && impl_->link.obstacles.of(keyspace).heard == Obstacle::hub_lost_data) return true;
  SharedKeyspaces& shared = impl_->shared;
  shared.look_for_changes();
  const std::uint32_t number = shared.number_of(keyspace);
  const KeyspaceSession* const each = number == KeyspaceLists::none ? nullptr : shared.find_unequal(number);
  if (each == nullptr || each->is_apart()) return false;
  const OpenKeyspace& state = each->keyspace().state;
  if (state.leaves().lost().empty() && !state.leaf_digests().is_distrusted()) return each->peer().differs();
  const std::optional<DigestPair>& theirs = each->peer().digests();
  return theirs && theirs->state == LeafDigests::unknown;
}

bool Session::peer_confirms(std::string_view keyspace, const Version& version) const {
  if (!peer_has(keyspace, version)) return version.empty() && agree_on_nothing(keyspace);
  SharedKeyspaces& shared = impl_->shared;
  KeyspaceSession& each = *shared.find(keyspace);
  const bool has_skipped = each.peer().has_skipped();
  shared.rest(each);
  return !has_skipped;
}

bool Session::owes_reread() const { return impl_->rereads && impl_->rereads->owes_answer() && established(); }

std::optional<OwedReread> Session::next_reread() {
  for (; owes_reread(); impl_->rereads->end_oldest())
    if (const OpenKeyspace* const keyspace = impl_->shared.state_of(impl_->rereads->oldest()))
      return OwedReread{keyspace->name(), impl_->rereads->begin_oldest()};
  return std::nullopt;
}

void Session::answer_reread(bool is_sound) {
  if (!owes_reread()) return;
  const std::uint32_t number = impl_->rereads->oldest();
  impl_->rereads->end_oldest();
  if (impl_->shared.state_of(number) == nullptr) return;
  send_reread(impl_->link, is_sound ? RereadKind::sound : RereadKind::damaged,
              impl_->shared.terms_of(number));
}

}  // namespace syncline
