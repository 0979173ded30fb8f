// Creates the messages of a session, and decides which comes next.
#include <algorithm>
#include <utility>

#include "sync/session/session_impl.h"

namespace syncline {
namespace {

constexpr std::size_t name_bytes = 32;  // The most that a keyspace takes in a message besides its name.

}  // namespace

Session::Impl::Impl(Engine& engine_, SessionOptions options_, Time now)
    : LinkContext(engine_, std::move(options_)),
      decoder(options.limits),
      ticks{.due = now.monotonic + options.tick_interval},
      requests(now.monotonic) {
  shared.changes_seen = core.work.changes.end();
  shared.members_seen = core.members.revision;
  Hello hello;
  hello.cluster = options.cluster;
  hello.node = options.node;
  hello.address = options.address;
  hello.reads = Hello::reads_zstd | Hello::reads_prints | Hello::reads_feed | Hello::reads_presence |
                Hello::reads_counts | Hello::reads_proposals | Hello::reads_runs | Hello::reads_offers |
                Hello::reads_headers_apart;
  hello.attached = options.attached;
  outbox.send(hello);
}

Session::Impl::~Impl() {
  // After the engine started a new generation, the keyspaces may be gone.
  if (engine.generation() != generation) return;
  for (const Slot& slot : shared.slots) {
    if (slot.open != nullptr) slot.open->receiver.give_up(PassSlot::Chunks::keep);
    if (slot.open != nullptr ? slot.open->gate.is_open() : !slot.is_unmet) slot.state->own_work.close_link();
    if (slot.terms.peer < Access::carry) slot.state->safe.remove_device();
  }
}

Result<void> Session::Impl::close(Errc code, std::string reason) {
  if (!is_closed()) {
    Bye bye;
    bye.code = static_cast<std::uint16_t>(code);
    bye.reason = reason.substr(0, options.limits.text_bytes_max);
    outbox.send(bye);
    state = State::closed;
  }
  return failure(code, std::move(reason));
}

// Returns whether the peer may learn of this keyspace.
bool Session::Impl::is_served(const std::string& name) const {
  if (name == hubs_keyspace) return peer.rules().may_introduce() && !peer.is_attached() && !options.attached;
  return peer.rules().of(name) > Access::none &&
         (options.keyspaces.empty() || name == members_keyspace ||
          std::binary_search(options.keyspaces.begin(), options.keyspaces.end(), name));
}

// Announces the keyspaces that were opened since the last call.
void Session::Impl::announce_keyspaces() {
  std::vector<KeyspaceState*> fresh;
  const auto all = core.keyspaces.all();
  for (; shared.keyspaces_seen < all.size(); ++shared.keyspaces_seen) {
    KeyspaceState* const each = all[shared.keyspaces_seen].get();
    if (peer.rules().needs_answer(each->name)) {
      shared.access_questions.push_back(each->name);
    } else if (is_served(each->name)) {
      fresh.push_back(each);
    }
  }
  announce(std::move(fresh));
}

// Sends the names of these keyspaces, sorted.
void Session::Impl::announce(std::vector<KeyspaceState*> fresh) {
  std::sort(fresh.begin(), fresh.end(),
            [](const KeyspaceState* a, const KeyspaceState* b) { return a->name < b->name; });
  // The peer compares when the first message arrives, so all names should fit into it.
  const std::size_t bytes_max = options.limits.message_bytes_max / 2;
  std::size_t bytes = 0;
  Keyspaces message;
  for (const KeyspaceState* const keyspace : fresh) {
    if (bytes + keyspace->name.size() + name_bytes > bytes_max) {
      outbox.send(std::exchange(message, {}));
      bytes = 0;
    }
    bytes += keyspace->name.size() + name_bytes;
    message.names.push_back(keyspace->name);
    message.hashes.push_back(tick_part(*keyspace));
    if (peer.rules().is_limited()) message.access.push_back(peer.rules().of(keyspace->name));
  }
  if (lists.announced() == 0 || !message.names.empty()) outbox.send(message);
  for (KeyspaceState* const keyspace : fresh)
    if (const auto match = lists.announce(keyspace->place, keyspace->name)) share(*keyspace, *match);
}

void Session::Impl::send_tick(Time now) {
  look_for_changes();
  outbox.send(Tick{shared.tick_sum});
  ticks.sent = now.monotonic;
  ticks.due = now.monotonic + options.tick_interval;
}

bool Session::Impl::send_status(Shared& each, Time now) {
  if (each.status.note_persisted_passes() && each.peer.digests()) compare(each, now);
  return each.status.send(now);
}

// Sends a push, or a status in place of changes that only a pass can bring.
bool Session::Impl::send_push(Shared& each, Time now) {
  if (!each.pusher.is_ready() || each.sender.holds_up_pushes() || is_apart(each)) return false;
  return each.pusher.send(now) || (each.status.is_requested() && send_status(each, now));
}

// Creates the next frames. Returns false if there is nothing to send.
bool Session::Impl::send_next(Time now) {
  if (core.keyspaces.size() != shared.keyspaces_seen) {
    announce_keyspaces();
    if (outbox.frames() > 0) return true;
  }
  look_for_changes();
  if (send_ask(now)) return true;
  if (const auto message = shared.counts.poll_message()) {
    outbox.send(*message);
    return true;
  }
  while (!agenda.empty() || meet_next()) {
    Shared& each = open(agenda.front());
    ++metrics.keyspaces_looked_at;
    meet_strangers(each);
    if (each.pusher.must_help()) each.pusher.tend_deliveries(now);
    const bool sent =
        each.sender.state() == PassSender::State::holding_end
            ? each.sender.send_held_end(now)
            : send_status(each, now) || each.receiver.send_want(now) ||
                  (each.status.is_requested() && send_status(each, now)) || send_push(each, now) ||
                  each.status.send_question() || each.sender.send_chunk(now) ||
                  (each.gate.is_open() && each.sender.state() != PassSender::State::holding_end &&
                   each.cuts.send(now));
    sent ? agenda.defer_front() : agenda.finish_front();
    schedule(each);
    if (sent) return true;
    rest(each);
  }
  return false;
}

}  // namespace syncline
