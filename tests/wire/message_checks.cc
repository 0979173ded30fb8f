#include "tests/wire/message_checks.h"

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <variant>

#include "crdt/leaf_key.h"
#include "crdt/row.h"
#include "crdt/run.h"

namespace syncline::test {
namespace {

// Finds the error that flaw_in_form() returns.
class Inspector {
 public:
  std::string take() { return std::move(flaw_); }

  void operator()(const Push& push) {
    for (const ChangeView& change : push.changes) {
      check(!change.rows.empty(), "a change without rows");
      check(change.first > 0 && change.first <= pending_counter - change.rows.size(),
            "counters out of range");
      dots(change.dependencies);
      std::string_view before;
      for (const RowView& row : change.rows) {
        leaf(row.leaf);
        check(change.has_runs || before < row.leaf, "rows out of order");
        before = row.leaf;
        check(row.has_payload || (row.stamp == 0 && row.payload.empty()), "a stamp without payload");
        check(!row.has_payload || is_run({row.stamp, row.payload}, row.count), "not a run");
        for (const IndexedRange& gone : row.removed) range(gone.counter, gone.count);
      }
    }
  }
  void operator()(const Chunk& chunk) {
    dots(chunk.version);
    std::string_view before;
    for (const LeafView& view : chunk.leaves) {
      leaf(view.leaf);
      check(before < view.leaf, "leaves out of order");
      before = view.leaf;
      for (const IndexedLiveDot& live : view.dots) {
        range(live.dot.counter, live.count);
        check(live.is_left_out || is_run({live.stamp, live.payload}, live.count), "not a run");
      }
    }
    for (const RowName& row : chunk.dead) {
      leaf(row.leaf);
      range(row.dot.counter, row.count);
    }
  }
  void operator()(const Want& want) {
    dots(want.version);
    dots(want.resume.base);
    dots(want.resume.start);
    if (!want.resume.cursor.empty()) leaf(want.resume.cursor);
  }
  void operator()(const Keyspaces& keyspaces) {
    check(keyspaces.hashes.empty() || keyspaces.hashes.size() == keyspaces.names.size(),
          "not a hash for each name");
  }
  void operator()(const Status& status) { dots(status.version); }
  void operator()(const Cut& cut) {
    for (const auto* version : {&cut.stable, &cut.stable_heard, &cut.met, &cut.heard}) dots(*version);
  }
  template <class Other>
  void operator()(const Other&) {}

 private:
  void check(bool fine, const char* otherwise) {
    if (!fine && flaw_.empty()) flaw_ = otherwise;
  }
  void leaf(std::string_view bytes) { check(parse_leaf_key(bytes).has_value(), "not a leaf key"); }
  void range(std::uint64_t first, std::uint64_t count) {
    check(are_counters(first, count), "counters out of range");
  }
  void dots(std::span<const IndexedDot> dots) {
    for (const IndexedDot& dot : dots) {
      check(dot.counter > 0 && dot.counter < pending_counter, "counter out of range");
    }
  }

  std::string flaw_;
};

// Builds the text of describe().
class Describer {
 public:
  std::string take() { return std::move(text_); }

  void operator()(const Hello& hello) {
    add("hello", hello.protocol, hello.reads, hello.attached, hello.cluster, hello.address);
    add(ActorId{hello.node}.view());
    if (hello.has_waiting) add("has waiting");
    if (hello.idle_seconds != 0) add("idles for " + std::to_string(hello.idle_seconds));
    if (hello.chooses_keyspaces) add("chooses keyspaces");
    if (hello.ephemeral) add("ephemeral");
    add("release", hello.release.major, hello.release.minor, hello.release.patch);
  }
  void operator()(const Keyspaces& keyspaces) {
    list("keyspaces", keyspaces.names);
    for (const Digest& hash : keyspaces.hashes) add("hash", hash.low, hash.high);
    if (keyspaces.withdrawn) add("withdrawn", keyspaces.withdrawn->index, keyspaces.withdrawn->name);
    if (keyspaces.answers_drop) add("answers a drop");
    if (keyspaces.prefixes) list("prefixes", *keyspaces.prefixes);
    for (const auto& [name, cause] : keyspaces.refusals) add("refused", name, std::uint32_t{cause});
  }
  void operator()(const Tick& tick) { add("tick", tick.hash.low, tick.hash.high); }
  void operator()(const Status& status) {
    add("status", status.keyspace, status.has_digests, status.reply, status.question, status.answer,
        status.answer_in_doubt);
    definitions(status.definitions);
    dots("version", status.version);
    digests(status.digests);
    if (status.rest)
      add("rest", status.rest->sum.low, status.rest->sum.high, status.rest->statement, status.rest->heard);
    add("knows", status.knows, status.more);
  }
  void operator()(const Push& push) {
    add("push", push.keyspace);
    definitions(push.definitions);
    for (const ChangeView& change : push.changes) {
      add("\nchange", change.actor, change.first, change.hlc);
      dots("after", change.dependencies);
      for (const RowView& row : change.rows) {
        add("\n row", row.leaf, row.has_payload, row.stamp, row.payload, row.count);
        for (const IndexedRange& gone : row.removed) add("removes", gone.actor, gone.counter, gone.count);
      }
    }
  }
  void operator()(const Want& want) {
    add("want", want.keyspace, want.pass, want.full, want.has_resume, want.resume.from_nothing,
        want.resume.cursor);
    definitions(want.definitions);
    dots("version", want.version);
    dots("base", want.resume.base);
    dots("start", want.resume.start);
    add(" request", want.by_digests, want.repair, want.leaves, want.salt);
    ranges(want.ranges);
    list("lost", want.lost);
  }
  void operator()(const Ranges& told) {
    add("ranges", told.keyspace, told.pass, told.leaves);
    ranges(told.list);
  }
  void operator()(const Sketch& sketch) {
    add("sketch", sketch.keyspace, sketch.pass, sketch.first);
    ranges(sketch.list);
    for (const std::uint64_t cell : sketch.cells) add(cell);
  }
  void operator()(const MoreSymbols& more) { add("more", more.keyspace, more.pass, more.count); }
  void operator()(const Chunk& chunk) {
    add("chunk", chunk.keyspace, chunk.pass, chunk.number, chunk.new_round, chunk.full, chunk.closing);
    if (chunk.by_digests) add("by digests");
    for (const std::uint64_t symbol : chunk.symbols) add(symbol);
    definitions(chunk.definitions);
    dots("version", chunk.version);
    digests(chunk.digests);
    for (const std::uint32_t actor : chunk.frontier) add("frontier", actor);
    if (chunk.erasures) {
      add("erasures");
      for (const IndexedRange& dots : *chunk.erasures) add(dots.actor, dots.counter, dots.count);
    }
    for (const LeafView& leaf : chunk.leaves) {
      add("\nleaf", leaf.leaf);
      for (const IndexedLiveDot& live : leaf.dots) {
        add("\n dot", live.dot.actor, live.dot.counter, live.stamp, live.payload, live.count,
            live.is_left_out);
      }
    }
    for (const RowName& row : chunk.dead) add("\ndead", row.dot.actor, row.dot.counter, row.leaf, row.count);
  }
  void operator()(const Refuse& refuse) { add("refuse", refuse.keyspace, refuse.pass, refuse.reason); }
  void operator()(const Addresses& addresses) {
    list("addresses", addresses.addresses);
    if (addresses.prefixes) list("prefixes", *addresses.prefixes);
  }
  void operator()(const Bye& bye) { add("bye", bye.code, bye.reason, bye.leaves); }
  void operator()(const Ask& ask) {
    add("ask", ask.keyspace, std::string_view(ask.asker.view()), std::string_view(ask.leaf),
        std::string_view(ask.bytes));
  }
  void operator()(const AskPrints& ask) {
    add("ask prints", ask.keyspace);
    for (const Dot& dot : ask.above) add(std::string_view(dot.actor.view()), dot.counter);
  }
  void operator()(const Prints& prints) {
    add("prints", prints.keyspace, static_cast<unsigned>(prints.kind));
    for (const Prints::Known& known : prints.known) {
      add(" of", std::string_view(known.actor.view()), known.counter);
      for (const ChangePrint& print : known.prints) add(print.last, print.hash);
    }
  }
  void operator()(const Feed& feed) { add("feed", static_cast<std::uint64_t>(feed.kind)); }
  void operator()(const NodeList& presence) {
    add("presence", presence.asks, presence.restarts);
    const auto add_tags = [this](const NodeList::Tags& tags) {
      add("\ntags", tags.revision);
      for (const auto& [name, value] : tags.values) add("\ntag", name, value);
    };
    add_tags(presence.tags);
    for (const NodeList::Entry& entry : presence.present) {
      add("\nnode", ActorId{entry.node}.view(), ActorId{entry.hub}.view(), entry.name, entry.address,
          entry.age_ms);
      add_tags(entry.tags);
    }
    for (const NodeList::Id& id : presence.gone) add("\ngone", ActorId{id}.view());
    for (const NodeList::Id& id : presence.left) add("\nleft", ActorId{id}.view());
  }
  void operator()(const AskCount& ask) {
    add("ask count", ask.keyspace, ask.number, static_cast<std::uint64_t>(ask.kind), ask.needed);
    for (const std::uint64_t member : ask.members) add("\nmember", member);
    for (const Dot& dot : ask.version) add("\nentry", dot.actor.view(), dot.counter);
  }
  void operator()(const Proposal& proposal) {
    add("proposal", proposal.keyspace, std::string_view(proposal.vote));
  }
  void operator()(const Beacon& beacon) {
    add("beacon", beacon.keyspace, beacon.sender.view(), std::string_view(beacon.name), beacon.number,
        beacon.hops, std::string_view(beacon.value));
    for (const Dot& dot : beacon.after) add("\nafter", dot.actor.view(), dot.counter);
  }
  void operator()(const Counted& count) { add("count", count.number, count.members); }
  void operator()(const Cut& cut) {
    add("cut", cut.keyspace, cut.members, cut.epoch, std::string_view(cut.acknowledged));
    definitions(cut.definitions);
    dots("stable", cut.stable);
    dots("heard below", cut.stable_heard);
    dots("met", cut.met);
    dots("heard", cut.heard);
    add("as status", cut.stable_as_status, cut.met_as_status);
  }

 private:
  template <class... Parts>
  void add(const Parts&... parts) {
    (one(parts), ...);
  }
  void one(std::string_view bytes) {
    static constexpr char digits[] = "0123456789abcdef";
    text_ += ' ';
    for (const char byte : bytes) {
      const auto value = static_cast<std::uint8_t>(byte);
      if (byte == '\n' || byte == ' ' || (value > 0x20 && value < 0x7f && byte != '%')) {
        text_ += byte;
      } else {
        text_ += {'%', digits[value >> 4], digits[value & 15]};
      }
    }
    text_ += '\'';
  }
  void one(const char* word) { text_ += word; }
  void one(std::uint64_t number) {
    text_ += ' ';
    text_ += std::to_string(number);
  }
  void list(const char* what, const std::vector<std::string>& texts) {
    add(what, texts.size());
    for (const std::string& text : texts) one(std::string_view(text));
  }
  void definitions(const std::vector<ActorId>& actors) {
    add(" defines", actors.size());
    for (const ActorId& actor : actors) one(actor.view());
  }
  void ranges(const RangeList& list) {
    add(" ranges", list.bits);
    for (const std::uint32_t range : list.ranges) add(range);
    for (const std::uint16_t digest : list.digests) add(digest);
  }
  void dots(const char* what, std::span<const IndexedDot> dots) {
    add(" ", what, dots.size());
    for (const IndexedDot& dot : dots) add(dot.actor, dot.counter);
  }
  void digests(const DigestPair& digests) {
    add(" digests", digests.context.low, digests.context.high, digests.state.low, digests.state.high);
  }

  std::string text_;
};

}  // namespace

std::string describe(const Message& message) {
  Describer describer;
  std::visit(describer, message);
  return describer.take();
}

std::string flaw_in_form(const Message& message) {
  Inspector inspector;
  std::visit(inspector, message);
  return inspector.take();
}

std::string flaw(const Message& message) {
  if (std::string found = flaw_in_form(message); !found.empty()) return found;
  Encoder encoder;
  Decoder decoder;
  decoder.accept_all();
  const auto again = decode_all(decoder, encoder.encode(message));
  if (!again) return "not decoded again: " + to_string(again.error());
  const std::string first = describe(message);
  const std::string second = describe(again->message);
  return first == second ? "" : "decoded another time it is\n" + second + "\ninstead of\n" + first;
}

Result<Decoded> decode_all(Decoder& decoder, const std::vector<std::string>& frames) {
  for (std::size_t i = 0; i < frames.size(); ++i) {
    auto decoded = decoder.decode(frames[i]);
    if (!decoded) return tl::unexpected(decoded.error());
    if (decoded->has_value() != (i + 1 == frames.size())) {
      return failure(Errc::invalid_argument, "a message ended early or not at all");
    }
    if (decoded->has_value()) return std::move(**decoded);
  }
  return failure(Errc::invalid_argument, "no frames");
}

}  // namespace syncline::test
