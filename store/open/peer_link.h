// The inside of a Replica::Link, for the library's own transports.
//
// Internal to the library. Any thread may call it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/export.h"
#include "store/replica.h"
#include "sync/session.h"

namespace syncline {

class ReplicaLock;
class Turn;
class WriteAccess;
struct LinkState;

class SYNCLINE_EXPORT PeerLink {
 public:
  // Like Replica::connect(). If `node` is empty in the setup, it becomes the replica's own.
  static std::unique_ptr<Replica::Link> open(Replica& replica, SessionSetup setup,
                                             std::function<void()> wake);
  static const PeerLink& of(const Replica::Link& link) { return *link.impl_; }

  // Only the replica's lock guards it.
  const LinkState& state() const { return *link_; }
  // Calls `use` under the replica's lock, unless the link has ended. The caller then polls the link's frames.
  void with_session(absl::FunctionRef<void(Session&)> use) const;

  // Like Link::receive(), for a transport that serves many links on one thread. Doesn't wait for the commit
  // of another thread, unless 4 MiB are waiting. Returns true if it left the commit to run(): call that when
  // the other links have got their bytes, so that they all share one commit.
  Result<bool> hand_in(std::string_view bytes) const { return receive(bytes, true); }
  // Returns how many bytes have arrived since the last call as pieces of files that this replica asked for.
  std::size_t take_file_bytes() const;
  // Returns the keyspaces that the peer has listed, without those that are known to be equal.
  std::vector<std::string> unequal_keyspaces() const;
  // Returns for each of these keyspaces whether the peer has listed it.
  std::vector<bool> peer_lists(std::span<const std::string> keyspaces) const;

  // ---- like Session's functions, with what the replica must do afterwards ----
  // Call send() after these three.
  Result<void> set_access(std::string_view keyspace, Access access) const;
  void adopt(std::string_view keyspace) const;
  void tick_now() const;
  // These three wake the link. probe() returns Session::confirmed_probe(). After an error, probes return 0.
  void change_roles(AccessRules rules) const;
  std::uint64_t probe(std::uint64_t number) const;
  std::uint64_t begin_probe() const;
  // Lends an actor to the front of this inner link (SessionSetup::front), and serves the keyspace to it.
  // Creates the keyspace if it is new. Call it on each new link, for each keyspace of the front. Then give
  // the loan to the front's DeliveryAdmin::borrow(), and call send().
  //
  // A slot keeps its actor, so the fronts need only as many actors as are open at once. A Journal also keeps
  // it across restarts. Always commits. Fails like Session::lend() and Keyspace::update().
  Result<Loan> lend(std::string_view keyspace) const;

 private:
  friend class Replica::Link;
  PeerLink(std::shared_ptr<ReplicaState> state, std::shared_ptr<LinkState> link)
      : state_(std::move(state)), link_(std::move(link)) {}

  // Takes bytes, and commits what they bring. With `may_put_off`, returns true instead if that can wait.
  // Sets `has_more` like look_ahead(), unless it is null or the call fails.
  Result<bool> receive(std::string_view bytes, bool may_put_off, bool* has_more = nullptr) const;
  // Passes whole frames to the session. Keeps the rest until more bytes arrive.
  Result<void> handle(const WriteAccess& access, std::string_view bytes, Time now) const;
  // Returns the next frame. Without one, the link wants to be woken again.
  std::optional<std::string> poll_frame(Turn& turn) const;
  // Returns whether poll_frame() has a frame.
  bool look_ahead(Turn& turn) const;
  // Lets the judge of health see this link's work. Returns the replica if a review is due, because a watcher
  // may destroy the link before.
  std::shared_ptr<ReplicaState> show_health(ReplicaLock& lock, Time now) const;
  void close() const;

  std::shared_ptr<ReplicaState> state_;
  std::shared_ptr<LinkState> link_;
};

// Calls a function of the link's session, as PeerLink::with_session() does:
//   with_session(link, &Session::peer_has, "shop", version)
// After the link's end, returns an empty or false result.
template <class Answer, class... Parameters>
Answer with_session(const Replica::Link& link, Answer (Session::*call)(Parameters...),
                    std::type_identity_t<Parameters>... arguments) {
  const auto ask = [&](Session& session) { return (session.*call)(std::forward<Parameters>(arguments)...); };
  if constexpr (std::is_void_v<Answer>) {
    PeerLink::of(link).with_session(ask);
  } else {
    Answer answer{};
    PeerLink::of(link).with_session([&](Session& session) { answer = ask(session); });
    return answer;
  }
}
template <class Answer, class... Parameters>
Answer with_session(const Replica::Link& link, Answer (Session::*call)(Parameters...) const,
                    std::type_identity_t<Parameters>... arguments) {
  Answer answer{};
  PeerLink::of(link).with_session([&](Session& session) { answer = (session.*call)(arguments...); });
  return answer;
}

}  // namespace syncline
