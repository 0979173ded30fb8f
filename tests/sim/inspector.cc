#include "tests/sim/inspector.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "crdt/run.h"
#include "sync/state/digest.h"

namespace syncline::sim {
namespace {

// Returns the dot that an index in the sender's dictionary means, or nothing.
std::optional<Dot> resolve(const std::vector<ActorId>& actors, const IndexedDot& dot) {
  if (dot.actor >= actors.size()) return std::nullopt;
  return Dot{actors[dot.actor], dot.counter};
}

// Returns the version's entries for the actors in `named`, or for all other actors.
Version part_of(const Version& version, const std::set<ActorId>& named, bool of_named) {
  Version part;
  for (const auto& [actor, counter] : version.entries())
    if (named.contains(actor) == of_named) part.raise(actor, counter);
  return part;
}

void reach_runs(const Push& push, Marks& marks) {
  for (const ChangeView& change : push.changes) {
    for (const RowView& row : change.rows) {
      if (row.count > 1) marks.reach(row.has_payload ? Mark::run_pushed : Mark::dead_run_pushed);
      for (const IndexedRange& range : row.removed)
        if (range.count > 1) marks.reach(Mark::range_removed);
    }
  }
}

void reach_runs(const Chunk& chunk, Marks& marks) {
  for (const LeafView& leaf : chunk.leaves)
    for (const IndexedLiveDot& live : leaf.dots)
      if (live.count > 1) marks.reach(live.is_left_out ? Mark::payload_left_out : Mark::run_in_pass);
}

}  // namespace

Finding FrameInspector::inspect(std::string_view frame, const Engine& engine, const Disk* disk,
                                std::map<std::string, Oracle, std::less<>>& oracles, Marks& marks,
                                bool strict) {
  auto decoded = decoder_.decode(frame);
  if (!decoded) return "a frame doesn't decode: " + to_string(decoded.error());
  if (!*decoded) {
    marks.reach(Mark::message_continued);
    mid_message_ = true;
    return {};
  }
  const Message& message = (**decoded).message;
  const auto* const end = std::get_if<Chunk>(&message);
  const bool was_held = holds_ends_ && end != nullptr && end->closing;
  const bool just_made = !std::exchange(mid_message_, false) && !was_held;
  // Prints are made together with the next message. That one may leave later than it was read.
  if (const auto* prints = std::get_if<Prints>(&message)) mid_message_ = prints->kind == Prints::Kind::ahead;
  if (const auto* list = std::get_if<Keyspaces>(&message))
    names_.insert(names_.end(), list->names.begin(), list->names.end());

  const auto with = [&](std::uint32_t index, const std::vector<ActorId>& definitions, auto&& fn) -> Finding {
    if (index >= names_.size()) return "a message names a keyspace that wasn't listed";
    Keyspace& keyspace = keyspaces_[index];
    keyspace.actors.insert(keyspace.actors.end(), definitions.begin(), definitions.end());
    for (const ActorId& actor : definitions) {
      if (!keyspace.named.insert(actor).second) return "an actor is named twice";
      const std::uint64_t told = keyspace.rest ? keyspace.rest->counter(actor) : 0;  // The sum covered it.
      if (told > 0) keyspace.status.raise(actor, told);
    }
    const auto oracle = oracles.find(names_[index]);
    if (oracle == oracles.end()) return "a message about an unknown keyspace";
    const auto* state = const_cast<Engine&>(engine).find_keyspace(names_[index]);  // Only to read.
    if (state == nullptr) return "a message about a keyspace that the sender hasn't";
    const Version in_memory = disk != nullptr ? Version() : engine.persisted_version(*state);
    const Sender sender{engine,
                        disk,
                        names_[index],
                        strict ? &oracle->second : nullptr,
                        disk != nullptr ? disk->version(names_[index]) : in_memory,
                        just_made};
    return fn(keyspace, sender);
  };

  if (const auto* status = std::get_if<Status>(&message)) {
    return with(status->keyspace, status->definitions, [&](Keyspace& keyspace, const Sender& sender) {
      return inspect_status(*status, keyspace, sender);
    });
  }
  if (const auto* push = std::get_if<Push>(&message)) {
    marks.reach(Mark::push_sent);
    reach_runs(*push, marks);
    return with(push->keyspace, push->definitions, [&](Keyspace& keyspace, const Sender& sender) {
      return inspect_push(*push, keyspace, sender);
    });
  }
  if (const auto* want = std::get_if<Want>(&message)) {
    if (want->has_resume) marks.reach(Mark::pass_resumed);
    return with(want->keyspace, want->definitions, [&](Keyspace& keyspace, const Sender& sender) {
      return inspect_version(want->version, keyspace, sender, keyspace.status);
    });
  }
  if (const auto* chunk = std::get_if<Chunk>(&message)) {
    if (chunk->new_round && chunk->number != 0) marks.reach(Mark::another_round);
    marks.reach(Mark::dead_row_named, chunk->dead.size());
    reach_runs(*chunk, marks);
    return with(chunk->keyspace, chunk->definitions, [&](Keyspace& keyspace, const Sender& sender) {
      return inspect_chunk(*chunk, keyspace, sender);
    });
  }
  if (const auto* cut = std::get_if<Cut>(&message)) {
    // A Cut also describes other machines' disks. Members::check() checks its effect.
    return with(cut->keyspace, cut->definitions, [&](Keyspace& keyspace, const Sender&) -> Finding {
      for (const auto* version : {&cut->stable, &cut->stable_heard, &cut->met, &cut->heard})
        for (const IndexedDot& entry : *version)
          if (!resolve(keyspace.actors, entry)) return "a cut uses an actor that wasn't defined";
      return {};
    });
  }
  if (std::holds_alternative<Refuse>(message)) marks.reach(Mark::pass_refused);
  return {};
}

Finding FrameInspector::inspect_version(const std::vector<IndexedDot>& entries, const Keyspace& keyspace,
                                        const Sender& sender, Version& version) const {
  for (const IndexedDot& entry : entries) {
    const auto dot = resolve(keyspace.actors, entry);
    if (!dot) return "a version uses an actor that wasn't defined";
    version.raise(dot->actor, dot->counter);
    if (!sender.persisted.contains(*dot)) return "a version was sent before the disk had " + to_string(*dot);
  }
  return {};
}

Finding FrameInspector::inspect_status(const Status& status, Keyspace& keyspace, const Sender& sender) const {
  if (Finding finding = inspect_version(status.version, keyspace, sender, keyspace.status); !finding.empty())
    return finding;
  if (!status.has_digests) return {};
  if (status.rest)
    if (Finding finding = inspect_rest(*status.rest, keyspace, sender); !finding.empty()) return finding;
  // The message took several frames, so the entries at that time aren't known.
  const bool blind = keyspace.statement != 0 && !keyspace.rest;
  if (!sender.just_made || blind) return {};
  if (keyspace.status != part_of(sender.persisted, keyspace.named, true))
    return "the digests are for another version than the disk's";
  const Version others = part_of(sender.persisted, keyspace.named, false);
  if (keyspace.statement == 0 && !others.empty())
    return "the rest is missing although some actors aren't defined";
  if (keyspace.statement != 0 && part_of(*keyspace.rest, keyspace.named, false) != others)
    return "an actor in the rest has newer changes";
  return inspect_digests(status.digests, sender);
}

Finding FrameInspector::inspect_rest(const Rest& rest, Keyspace& keyspace, const Sender& sender) const {
  const bool fresh = std::exchange(keyspace.statement, rest.statement) != rest.statement;
  if (fresh) keyspace.rest.reset();
  if (!sender.just_made) return {};
  const Version others = part_of(sender.persisted, keyspace.named, false);
  if (fresh) keyspace.rest = others;
  Digest sum;
  for (const auto& [actor, counter] : others.entries()) sum += hash_entry(actor, counter);
  return sum == rest.sum ? Finding() : "the rest isn't the sum over all actors that aren't defined";
}

Finding FrameInspector::inspect_digests(const DigestPair& digests, const Sender& sender) const {
  if (!sender.just_made || sender.disk == nullptr) return {};
  const KeyspaceHead* head = sender.disk->keyspace(sender.name);
  const DigestPair stored = head != nullptr ? head->digests : DigestPair{};
  return digests == stored ? Finding() : "the digests aren't those of the disk";
}

Finding FrameInspector::inspect_push(const Push& push, const Keyspace& keyspace, const Sender& sender) const {
  for (const ChangeView& change : push.changes) {
    const auto last = resolve(keyspace.actors, IndexedDot{change.actor, change.last()});
    if (!last) return "a change of an actor that wasn't defined";
    if (!sender.persisted.contains(*last))
      return "change " + to_string(*last) + " was sent before it was on disk";
    if (sender.oracle == nullptr) continue;
    Dot dot{last->actor, change.first};
    for (const RowView& row : change.rows) {
      if (Finding finding = inspect_row(row, dot, keyspace, *sender.oracle); !finding.empty()) return finding;
      dot.counter += row.count;
    }
  }
  return {};
}

Finding FrameInspector::inspect_row(const RowView& row, const Dot& first, const Keyspace& keyspace,
                                    const Oracle& oracle) const {
  const std::vector<Dot> none;
  std::vector<Dot> removed;
  for (const IndexedRange& range : row.removed) {
    auto gone = resolve(keyspace.actors, range.first());
    if (!gone) return "a removed dot of an actor that wasn't defined";
    for (; gone->counter < range.end(); ++gone->counter) removed.push_back(*gone);
  }
  Finding finding;
  for (DotRun run{first, {row.stamp, row.payload}, row.count}; run.count > 0 && finding.empty();) {
    const DotRun one = run.take(1);
    finding = oracle.check_row(one.dot, row.leaf, run.count == 0 ? removed : none, row.has_payload, row.stamp,
                               one.payload.bytes);
  }
  return finding;
}

// Returns whether the chunk keeps the version of the one before, although the sender's may have grown. The
// receiver's oracle then checks the leaves.
bool FrameInspector::is_of_snapshot(const Chunk& chunk, Keyspace& keyspace, const Sender& sender) {
  if (chunk.number != 0 && chunk.version.empty() && keyspace.read_version != sender.persisted) return true;
  keyspace.read_version = sender.just_made ? std::optional(sender.persisted) : std::nullopt;
  const KeyspaceHead* head = sender.disk != nullptr ? sender.disk->keyspace(sender.name) : nullptr;
  keyspace.read_digests = sender.just_made && head != nullptr ? std::optional(head->digests) : std::nullopt;
  return false;
}

Finding FrameInspector::inspect_chunk(const Chunk& chunk, Keyspace& keyspace, const Sender& sender) const {
  if (chunk.number == 0) {
    keyspace.chunk = Version();
    keyspace.chunk_named = keyspace.named;
  }
  if (Finding finding = inspect_version(chunk.version, keyspace, sender, keyspace.chunk); !finding.empty())
    return finding;
  for (const auto& [actor, counter] : keyspace.chunk.entries()) keyspace.chunk_named.insert(actor);
  // The digests in the closing chunk check the other entries.
  const bool is_present = !is_of_snapshot(chunk, keyspace, sender) && sender.just_made;
  if (is_present && keyspace.chunk != part_of(sender.persisted, keyspace.chunk_named, true))
    return "a chunk's version isn't that of the state it was read from";
  const auto* state = const_cast<Engine&>(sender.engine).find_keyspace(sender.name);  // Only to read.
  for (const LeafView& leaf : chunk.leaves) {
    LiveDots sent;
    std::set<Dot> left_out;
    for (const IndexedLiveDot& live : leaf.dots) {
      const auto dot = resolve(keyspace.actors, live.dot);
      if (!dot) return "a live dot of an actor that wasn't defined";
      if (live.is_left_out && (chunk.full || chunk.by_digests))
        return "a pass that is checked by digests left out a payload";
      for (DotRun run{*dot, {live.stamp, live.payload}, live.count}; run.count > 0;) {
        const DotRun one = run.take(1);
        sent.push_back(LiveDot{one.dot, Payload{live.stamp, std::string(one.payload.bytes)}});
        if (live.is_left_out) left_out.insert(one.dot);
      }
    }
    for (const LiveDot& live : sent) {
      if (!sender.persisted.contains(live.dot))
        return to_string(live.dot) + " was sent before it was on disk";
    }
    if (!is_present) continue;
    LiveDots stored;
    std::optional<std::string_view> value;
    if (sender.disk != nullptr) {
      value = sender.disk->leaf(sender.name, leaf.leaf);
    } else if (const auto found = sender.engine.find(*state, leaf.leaf)) {
      value = *found;
    }
    if (value) {
      sender.engine.for_each_live(*state, *value, [&](const LiveDotView& dot) {
        stored.push_back(LiveDot{dot.dot, Payload{dot.stamp, std::string(dot.bytes)}});
        if (left_out.contains(dot.dot)) stored.back().payload = {};
      });
    }
    const auto by_dot = [](const LiveDot& a, const LiveDot& b) { return a.dot < b.dot; };
    std::sort(sent.begin(), sent.end(), by_dot);
    std::sort(stored.begin(), stored.end(), by_dot);
    if (sent != stored) return "a chunk has another value of a leaf than the disk";
  }
  for (const RowName& name : chunk.dead) {
    auto dot = resolve(keyspace.actors, {name.dot.actor, name.dot.counter + name.count - 1});
    if (!dot) return "a dead row of an actor that wasn't defined";
    if (!sender.persisted.contains(*dot)) return "row " + to_string(*dot) + " was sent before it was on disk";
    if (sender.oracle == nullptr) continue;
    for (; dot->counter >= name.dot.counter; --dot->counter)
      if (Finding finding = sender.oracle->check_row_name(*dot, name.leaf); !finding.empty()) return finding;
  }
  if (chunk.closing && keyspace.read_digests && chunk.digests != *keyspace.read_digests)
    return "the digests aren't those of the state that the chunk was read from";
  return {};
}

}  // namespace syncline::sim
