// The open questions of one wait to its peers. An AskedPeer asks over one link, and wakes it. A QuestionTable
// has one for each link, and forgets those that have ended. The caller's rule says what the answers prove.
//
//   AskedPeer& hub = hubs.of(links, link);
//   hub.ask_version("shop");  // Only the first call asks.
//   if (const auto there = hub.version("shop")) return here.includes(*there);
//
// Internal to the library. Use it under the replica's lock, and call Links::wake() afterwards. It keeps no
// link alive, and may be destroyed anywhere.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/core/links/links.h"
#include "sync/session.h"
#include "sync/session/link_point.h"

namespace syncline {

// Unless its comment says otherwise, a function needs a link that hasn't ended.
class AskedPeer {
 public:
  // Says what a question wakes: only its link, or all links that Links::wake_later() tells.
  enum class Wakes : std::uint8_t { link, all };

  AskedPeer(Links& links, const std::shared_ptr<LinkState>& link, Wakes wakes = Wakes::link)
      : links_(&links), link_(link), tag_(link->tag), wakes_(wakes) {}

  // These also work after the end. A link has failed if it has ended, or only stays to send its error.
  Audiences::Tag tag() const { return tag_; }
  bool has_ended() const {
    const auto link = link_.lock();
    return !link || !link->session;
  }
  bool has_failed() const { return has_ended() || link()->error; }

  std::shared_ptr<LinkState> link() const { return link_.lock(); }
  Session& session() const { return *link()->session; }

  // ---- Which version of a keyspace is on your disk? ----
  // Asks once, as soon as the link shares the keyspace. Returns whether this call has asked.
  bool ask_version(const std::string& keyspace) {
    std::optional<std::uint64_t>& number = versions_[keyspace];
    if (number) return false;
    need(keyspace);
    number = session().ask_version(keyspace);
    if (number) wake();
    return number.has_value();
  }
  // Returns the answer, even that of a peer in doubt (sync/doubts.h). Call ask_version() first.
  std::optional<Version> version(const std::string& keyspace) const {
    const auto number = versions_.at(keyspace);
    return number ? session().answer_even_in_doubt(keyspace, *number) : std::nullopt;
  }
  // Returns whether version() has an answer, and the peer still has all that it ever acknowledged.
  bool is_sure(const std::string& keyspace) const {
    const auto number = versions_.at(keyspace);
    return number && session().answer(keyspace, *number);
  }

  // ---- Is your stored copy sound? ----
  // Asks like Session::ask_reread(), and returns the answer so far.
  Reread reread(const std::string& keyspace, std::chrono::milliseconds since, Time now) {
    versions_.try_emplace(keyspace);
    if (session().ask_reread(keyspace, since, now)) wake();
    return session().reread(keyspace);
  }
  // Keeps later waits from taking these answers. The link may have ended.
  void forget_rereads() const {
    if (has_ended()) return;
    for (const auto& [keyspace, number] : versions_) session().forget_reread(keyspace);
  }

  // ---- How many members or hubs have this? Only ask_count() needs a link that hasn't ended. ----
  // Asks unless a question is open. An unanswered one ends if the link stops sharing the keyspace.
  void ask_count(const std::string& keyspace, const AskCount& question) {
    if (has_open_count()) return;
    need(keyspace);
    count_ = session().ask_count(keyspace, question);
    if (count_) wake();
  }
  bool has_open_count() const { return count_ && !has_ended() && session().counts().has(*count_); }
  std::optional<std::size_t> count() const {
    return has_open_count() ? session().counts().answer(*count_) : std::nullopt;
  }
  // Call it at the end of the wait, because a link has room for few such questions.
  void withdraw_count() const {
    if (!has_open_count()) return;
    session().counts().withdraw(*count_);
    wake();
  }

  // ---- Have you told me all that you have? ----
  // Sends a new probe, and returns its number.
  std::uint64_t probe() {
    last_probe_ = session().begin_probe();
    ++probes_;
    wake();
    return last_probe_;
  }
  int probes() const { return probes_; }
  bool awaits_probe() const { return session().answered_probe() < last_probe_; }

  // ---- Have we exchanged all that we have now? ----
  // Begins a LinkPoint that takes the answer to this probe.
  void begin_point(std::uint64_t probe) { point_.emplace(session(), probe); }
  bool has_point() const { return point_.has_value(); }
  // Returns nothing once the point is reached. May probe the peer again. Call begin_point() first.
  std::optional<Shortfall> shortfall(const PointTerms& terms) {
    std::optional<Shortfall> found = point_->look(session(), terms);
    if (point_->take_probed()) wake();
    return found;
  }

 private:
  // Only a listed keyspace can be asked about.
  void need(const std::string& keyspace) const {
    if (session().note_use(keyspace)) links_->wake_later();
  }
  void wake() const { wakes_ == Wakes::all ? links_->wake_later() : links_->wake_later(link()); }

  Links* links_;
  std::weak_ptr<LinkState> link_;
  Audiences::Tag tag_;
  Wakes wakes_;
  int probes_ = 0;
  std::uint64_t last_probe_ = 0;
  std::optional<std::uint64_t> count_;  // The number of the question.
  // The numbers of the questions, by keyspace. A keyspace has none if only its reread was asked for.
  std::map<std::string, std::optional<std::uint64_t>> versions_;
  std::optional<LinkPoint> point_;
};

// The peers of one wait, in the order of Links::all(). To note more about each, derive `Peer` from AskedPeer.
template <class Peer = AskedPeer>
class QuestionTable {
 public:
  QuestionTable() = default;
  explicit QuestionTable(AskedPeer::Wakes wakes) : wakes_(wakes) {}

  // Returns the peer of this link, valid until the table changes. A wait may last for days, so a new link
  // displaces those that have ended.
  Peer& of(Links& links, const std::shared_ptr<LinkState>& link) {
    if (!std::ranges::binary_search(peers_, link->tag, {}, &Peer::tag))
      forget_if([](const Peer& peer) { return peer.has_ended(); });
    return find_or_add(links, link);
  }
  // Makes the table hold exactly the links that have a session and fit.
  void follow(Links& links, absl::FunctionRef<bool(LinkState&)> fits) {
    forget_if([&](const Peer& peer) { return peer.has_ended() || !fits(*peer.link()); });
    for (const auto& link : links.all())
      if (link->session && fits(*link)) find_or_add(links, link);
  }
  void forget_if(absl::FunctionRef<bool(Peer&)> is_done) { std::erase_if(peers_, is_done); }

  // Returns the peers. Their links may have ended since the last follow().
  std::vector<Peer>& all() { return peers_; }
  const std::vector<Peer>& all() const { return peers_; }

 private:
  Peer& find_or_add(Links& links, const std::shared_ptr<LinkState>& link) {
    const auto at = std::ranges::lower_bound(peers_, link->tag, {}, &Peer::tag);
    if (at != peers_.end() && at->tag() == link->tag) return *at;
    return *peers_.insert(at, Peer{AskedPeer(links, link, wakes_)});
  }

  AskedPeer::Wakes wakes_ = AskedPeer::Wakes::link;
  std::vector<Peer> peers_;
};

}  // namespace syncline
