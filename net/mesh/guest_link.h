// The link to a guest: a device whose bytes a server beside the node carries, such as one on a WebSocket.
//
// The node admits, limits, adopts and lists a guest like a device on its own port. Use this class on one
// thread, which needn't be the node's.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/admission/entrance.h"

namespace syncline {

class GuestLink {
 public:
  using Milliseconds = std::chrono::milliseconds;

  // `replica` and `node` must outlive the link. Any thread may call `wake`, when send() may have a frame.
  GuestLink(Replica& replica, const Node& node, std::function<void()> wake);
  ~GuestLink();
  GuestLink(const GuestLink&) = delete;
  GuestLink& operator=(const GuestLink&) = delete;

  // Opens the session for a peer that needs no token, and so may do everything.
  void open();
  // Opens the session with the peer's first token, or renews the login with a later one. With `greets`, a
  // name that may do nothing is refused only after its greeting, which says whether work waits there.
  void log_in(std::string_view token, bool greets);
  // Denies a token that the transport has stopped reading because of its size.
  void refuse_long_token();
  bool is_open() const { return link_ != nullptr; }
  const LinkPeer& peer() const { return peer_; }

  // Takes bytes of frames. Returns how long to read nothing.
  Milliseconds receive(std::string_view bytes);
  // Does the work that is due, and returns the next frames or nothing.
  std::optional<std::string> send();
  // Returns when send() is due without `wake`, on the monotonic clock of Replica::now().
  Milliseconds deadline() const;
  // Returns whether the peer owed nothing after the last send(); see Pace.
  bool is_quiet() const { return pace_ == Pace::quiet; }

  // Ends the link if the peer's token or access no longer holds. Returns false once the link has ended.
  bool goes_on();
  // These end the link, unless it has ended. The node reports the reason.
  void end(const Error& reason);
  void deny(Denial denial);
  // Returns why the peer was turned away, if it was.
  const std::optional<Denial>& denial() const { return denial_; }

 private:
  class Bell;
  // none -> after_others -> due -> none. The server first reads its other sockets, whose changes share the
  // commit.
  enum class Commit { none, after_others, due };

  std::optional<std::string> take_frames();
  void drain_events();
  void handle_greeting(const PeerGreeted& greeting);
  void note_verdict(bool has_heard);
  void tell_of_nodes();
  void tell_own_tags();
  Milliseconds now() const { return replica_.now().monotonic; }

  Replica& replica_;
  const Entrance& entrance_;
  const std::shared_ptr<Bell> bell_;
  const std::shared_ptr<LinkGauges> gauges_ = std::make_shared<LinkGauges>();
  LinkPeer peer_;
  std::shared_ptr<Replica::Link> link_;        // Null until the session is open.
  std::optional<PeerAdmission::Visit> visit_;  // Of `link_`.
  std::optional<Denial> denial_;
  std::optional<Milliseconds> nodes_due_;    // When to tell the peer of other nodes. Nothing unless it asks.
  std::optional<std::uint64_t> nodes_told_;  // See Roster::news().
  std::uint64_t tags_told_ = 0;              // See Roster::own_tags().
  std::optional<std::string> next_frame_;    // It didn't fit into the last message.
  Commit commit_ = Commit::none;
  Pace pace_ = Pace::steady;
  bool was_in_sync_ = false;
  bool has_ended_ = false;
};

}  // namespace syncline
