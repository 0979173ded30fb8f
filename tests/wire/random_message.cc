#include "tests/wire/random_message.h"

#include <algorithm>
#include <set>

#include "crdt/leaf_key.h"
#include "crdt/row.h"

namespace syncline::test {
namespace {

IndexedDot random_dot(Random& random) {
  return {.actor = static_cast<std::uint32_t>(random.one_in(50) ? random.next() : random.below(6)),
          .counter = std::max<std::uint64_t>(random.skewed(), 1)};
}

std::vector<IndexedDot> random_dots(Random& random, std::size_t count) {
  std::vector<IndexedDot> dots;
  for (std::size_t i = 0; i < count; ++i) dots.push_back(random_dot(random));
  return dots;
}

std::vector<ActorId> random_actors(Random& random, std::size_t count) {
  std::vector<ActorId> actors;
  for (std::size_t i = 0; i < count; ++i) actors.push_back(*ActorId::from(random.bytes(16)));
  return actors;
}

std::vector<std::string> random_texts(Random& random, std::size_t count) {
  std::vector<std::string> texts;
  for (std::size_t i = 0; i < count; ++i) texts.push_back(random.bytes(random.below(30)));
  return texts;
}

std::string random_leaf(Random& random) {
  LeafPath path{.key = random.one_in(3) ? "customers" : random.bytes(random.below(8)), .elements = {}};
  const std::size_t depth = 1 + random.below(random.one_in(20) ? 16 : 2);
  for (std::size_t i = 0; i < depth; ++i) {
    path.elements.emplace_back(static_cast<Type>(1 + random.below(random.one_in(10) ? 255 : 5)),
                               random.bytes(random.below(20)));
  }
  return leaf_key(path);
}

std::set<std::string> random_leaves(Random& random, std::size_t count) {
  std::set<std::string> leaves;
  for (std::size_t i = 0; i < count; ++i) leaves.insert(random_leaf(random));
  return leaves;
}

std::string_view random_payload(Random& random, MessageBox& box) {
  return box.keep(random.bytes(random.one_in(3) ? random.below(100) : 5));
}

std::string_view random_units(Random& random, MessageBox& box, std::uint64_t count) {
  constexpr std::string_view units[] = {"a", "b", "ä", "€", "\x82xy"};
  std::string bytes;
  while (count-- > 0) bytes += units[random.below(std::size(units))];
  return box.keep(bytes);
}

// Returns how many dots a range from `first` on has.
std::uint64_t random_count(Random& random, const IndexedDot& first, bool has_runs) {
  return has_runs ? std::min<std::uint64_t>(1 + random.below(9), pending_counter - first.counter) : 1;
}

DigestPair random_digests(Random& random) {
  return {{random.next(), random.next()}, {random.next(), random.next()}};
}

ChangeView random_change(Random& random, MessageBox& box, std::size_t rows_max) {
  ChangeView change;
  const auto leaves = random_leaves(random, 1 + random.below(rows_max));
  change.actor = random_dot(random).actor;
  change.hlc = random.skewed();
  change.first = 1 + random.below(1000);
  const bool has_runs = random.one_in(4);
  if (!has_runs && random.one_in(10)) change.first = pending_counter - leaves.size();  // The last that fit.
  change.dependencies = box.keep(random_dots(random, random.below(4)));
  std::vector<RowView> rows;
  for (const std::string& leaf : leaves) {
    std::vector<IndexedRange> removed;
    for (const IndexedDot& dot : random_dots(random, random.below(3)))
      removed.push_back({dot.actor, dot.counter, random_count(random, dot, has_runs)});
    RowView row{
        .leaf = box.keep(leaf), .removed = box.keep(removed), .count = random_count(random, {}, has_runs)};
    row.has_payload = !random.one_in(3);
    if (row.has_payload && row.count > 1) {
      row.payload = random_units(random, box, row.count);
    } else if (row.has_payload) {
      row.payload = random_payload(random, box);
      row.stamp = random.one_in(2) ? change.hlc : random.one_in(2) ? 0 : random.next();
    }
    rows.push_back(row);
  }
  if (has_runs) rows.push_back(RowView(rows.front()));
  change.has_runs = has_runs;
  change.rows = box.keep(std::move(rows));
  return change;
}

AskPrints random_ask_prints(Random& random) {
  AskPrints ask;
  ask.keyspace = static_cast<std::uint32_t>(random.below(3));
  for (const ActorId& actor : random_actors(random, random.below(4)))
    ask.above.push_back({actor, random.skewed() / 2});
  return ask;
}

Prints random_prints(Random& random) {
  Prints prints;
  prints.keyspace = static_cast<std::uint32_t>(random.below(3));
  prints.kind = static_cast<Prints::Kind>(random.below(3));
  for (const ActorId& actor : random_actors(random, random.below(4))) {
    Prints::Known& known = prints.known.emplace_back();
    known.actor = actor;
    known.counter = random.skewed() / 2;
    std::uint64_t last = 0;
    for (std::size_t i = random.below(4); i > 0; --i)
      known.prints.push_back({last += 1 + random.below(1'000), static_cast<std::uint32_t>(random.next())});
  }
  return prints;
}

Push random_push(Random& random, MessageBox& box, std::size_t size) {
  Push push;
  push.keyspace = static_cast<std::uint32_t>(random.below(3));
  push.definitions = random_actors(random, random.below(4));
  const std::size_t changes = random.one_in(2) ? 1 : random.below(size + 1);
  for (std::size_t i = 0; i < changes; ++i) {
    push.changes.push_back(random_change(random, box, random.one_in(4) ? size : 2));
  }
  return push;
}

Chunk random_chunk(Random& random, MessageBox& box, std::size_t size) {
  Chunk chunk;
  chunk.keyspace = static_cast<std::uint32_t>(random.below(3));
  chunk.pass = static_cast<std::uint32_t>(random.skewed());
  chunk.number = static_cast<std::uint32_t>(random.skewed());
  chunk.definitions = random_actors(random, random.below(4));
  chunk.version = random_dots(random, random.below(12));
  chunk.new_round = random.one_in(2);
  chunk.full = random.one_in(2);
  chunk.closing = random.one_in(2);
  if (chunk.closing) chunk.digests = random_digests(random);
  if (chunk.closing && random.one_in(2))
    for (std::size_t i = 1 + random.below(4); i > 0; --i) chunk.frontier.push_back(random_dot(random).actor);
  chunk.by_digests = random.one_in(3);
  if (chunk.by_digests)
    for (std::size_t i = random.below(5); i > 0; --i)
      chunk.symbols.push_back((chunk.symbols.empty() ? 0 : chunk.symbols.back()) + (random.next() >> 20));
  const bool has_runs = random.one_in(3);
  for (const std::string& leaf : random_leaves(random, random.below(size + 1))) {
    std::vector<IndexedLiveDot> live;
    const std::size_t dots = random.one_in(3) ? random.below(4) : 1;
    for (std::size_t i = 0; i < dots; ++i) {
      live.push_back({.dot = random_dot(random),
                      .stamp = random.one_in(3) ? 0 : random.skewed(),
                      .payload = random_payload(random, box)});
      const IndexedDot dot = live.back().dot;
      const std::uint64_t count = random_count(random, dot, has_runs);
      if (count > 1) live.back() = {dot, 0, random_units(random, box, count), count};
      if (has_runs && random.one_in(4)) live.back() = {dot, 0, {}, count, true};
    }
    chunk.leaves.push_back({box.keep(leaf), box.keep(std::move(live))});
  }
  const std::size_t dead = random.below(size + 1);
  for (std::size_t i = 0; i < dead; ++i) {
    chunk.dead.push_back({random_dot(random), box.keep(random_leaf(random))});
    chunk.dead.back().count = random_count(random, chunk.dead.back().dot, has_runs);
  }
  return chunk;
}

RangeList random_ranges(Random& random, bool digests) {
  RangeList list;
  list.bits = static_cast<unsigned>(random.below(RangeList::bits_max + 1));
  const std::uint64_t skipped = 1 + random.below(4);
  for (std::uint32_t range = 0; range < std::uint32_t{1} << list.bits; ++range) {
    if (!random.one_in(skipped)) continue;
    list.ranges.push_back(range);
    if (digests) list.digests.push_back(static_cast<std::uint16_t>(random.next()));
  }
  return list;
}

Sketch random_sketch(Random& random) {
  Sketch sketch{.keyspace = static_cast<std::uint32_t>(random.below(3)),
                .pass = static_cast<std::uint32_t>(random.skewed())};
  if (random.one_in(2)) {
    sketch.list = random_ranges(random, false);
  } else {
    sketch.first = 1 + random.below(1'000);
  }
  for (std::size_t i = random.below(30); i > 0; --i) sketch.cells.push_back(random.next());
  return sketch;
}

Want random_want(Random& random) {
  Want want;
  want.keyspace = static_cast<std::uint32_t>(random.below(3));
  want.definitions = random_actors(random, random.below(4));
  want.version = random_dots(random, random.below(12));
  want.pass = static_cast<std::uint32_t>(random.skewed());
  want.full = random.one_in(2);
  want.has_resume = random.one_in(2);
  if (want.has_resume) {
    want.resume.base = random_dots(random, random.below(5));
    want.resume.start = random_dots(random, random.below(5));
    want.resume.from_nothing = random.one_in(2);
    if (!random.one_in(3)) want.resume.cursor = random_leaf(random);
  }
  if (random.one_in(2)) return want;
  want.by_digests = random.one_in(2);
  want.repair = random.one_in(2);
  want.leaves = random.skewed();
  want.salt = random.next();
  if (want.by_digests) want.ranges = random_ranges(random, true);
  for (std::size_t i = random.below(4); i > 0; --i) want.lost.push_back(random_leaf(random));
  return want;
}

Status random_status(Random& random) {
  Status status;
  status.keyspace = static_cast<std::uint32_t>(random.below(3));
  status.definitions = random_actors(random, random.below(4));
  status.version = random_dots(random, random.below(12));
  status.has_digests = random.one_in(2);
  if (status.has_digests) status.digests = random_digests(random);
  status.reply = random.one_in(2);
  if (random.one_in(4)) status.question = random.next();
  if (!status.has_digests) return status;
  if (random.one_in(4)) status.answer = random.next();
  if (status.answer % 3 == 1) status.answer_in_doubt = status.answer / 2;
  const auto statement = static_cast<std::uint32_t>(1 + random.below(300));
  if (random.one_in(2))
    status.rest = Rest{random_digests(random).context, statement, random.below(300) > 9 ? 4U : 0U};
  if (random.one_in(2)) status.knows = statement;
  status.more = random.one_in(2);
  return status;
}

Cut random_cut(Random& random) {
  Cut cut;
  cut.keyspace = static_cast<std::uint32_t>(random.below(3));
  cut.definitions = random_actors(random, random.below(4));
  cut.members = random.next();
  cut.epoch = random.skewed();
  cut.acknowledged = random.bytes(random.below(4));
  cut.stable = random_dots(random, random.below(5));
  cut.stable_heard = random_dots(random, random.below(5));
  cut.stable_as_status = random.one_in(2);
  if (cut.acknowledged.empty()) return cut;
  cut.met = random_dots(random, random.below(5));
  cut.heard = random_dots(random, random.below(5));
  cut.met_as_status = random.one_in(2);
  return cut;
}

NodeList random_node_list(Random& random) {
  const auto ids = [&](std::size_t count) {
    std::vector<NodeList::Id> found;
    for (const ActorId& actor : random_actors(random, count)) found.push_back(actor.bytes);
    return found;
  };
  NodeList list{.asks = random.one_in(4), .restarts = random.one_in(2)};
  const NodeList::Id hub = ids(1).front();
  for (const NodeList::Id& node : ids(random.below(5)))
    list.present.push_back({.node = node,
                            .hub = random.one_in(3) ? node : hub,
                            .name = std::string(random.below(20), 'n'),
                            .address = std::string(random.below(20), 'a'),
                            .age_ms = random.skewed()});
  list.gone = ids(random.below(4));
  list.left = ids(random.below(3));
  const auto draw_tags = [&](NodeList::Tags& tags) {
    tags.revision = random.one_in(2) ? 0 : 1 + random.below(1'000);
    for (std::size_t left = tags.revision == 0 ? 0 : random.below(4); left > 0; --left)
      tags.values[std::string(left, 'n')] = std::string(random.below(20), ' ');
  };
  draw_tags(list.tags);
  for (NodeList::Entry& entry : list.present) draw_tags(entry.tags);
  return list;
}

Beacon random_beacon(Random& random) {
  Beacon beacon{.keyspace = static_cast<std::uint32_t>(random.below(3)),
                .sender = random_actors(random, 1).front(),
                .name = random.bytes(random.below(12)),
                .number = random.skewed(),
                .hops = static_cast<std::uint8_t>(random.below(Beacon::hops_max + 1)),
                .value = random.bytes(random.below(60))};
  for (const ActorId& actor : random_actors(random, random.below(4)))
    beacon.after.push_back({actor, 1 + random.below(1'000)});
  return beacon;
}

AskCount random_ask_count(Random& random) {
  AskCount ask{.keyspace = static_cast<std::uint32_t>(random.below(3)),
               .number = random.skewed(),
               .kind = static_cast<AskCount::Kind>(random.below(6)),
               .needed = static_cast<std::uint16_t>(random.below(9))};
  ask.members.resize(random.below(6));
  for (std::uint64_t& member : ask.members) member = random.next();
  for (const ActorId& actor : random_actors(random, random.below(4)))
    ask.version.push_back({actor, 1 + random.below(1'000)});
  return ask;
}

Hello random_hello(Random& random) {
  Hello hello{.protocol = static_cast<std::uint16_t>(random.below(65536)),
              .reads = static_cast<std::uint16_t>(random.skewed()),
              .cluster = random.bytes(random.below(30))};
  for (std::uint8_t& byte : hello.node) byte = static_cast<std::uint8_t>(random.next());
  hello.address = random.bytes(random.below(30));
  hello.attached = random.one_in(2);
  for (std::uint16_t* const number : {&hello.release.major, &hello.release.minor, &hello.release.patch})
    *number = static_cast<std::uint16_t>(random.skewed());
  return hello;
}

}  // namespace

std::string Random::bytes(std::size_t count) {
  std::string bytes(count, '\0');
  // Zeros are frequent: they are what escaping and padding are about.
  for (char& byte : bytes) byte = one_in(8) ? '\0' : static_cast<char>(next());
  return bytes;
}

Message random_message(Random& random, MessageBox& box, std::size_t index, std::size_t size) {
  switch (index) {
    case 0:
      return random_hello(random);
    case 1: {
      Keyspaces keyspaces{random_texts(random, random.below(5))};
      if (random.below(2) == 0)
        for (std::size_t i = 0; i < keyspaces.names.size(); ++i)
          keyspaces.hashes.push_back({random.skewed(), random.skewed()});
      if (keyspaces.names.size() == 1) keyspaces.prefixes = keyspaces.names;
      if (keyspaces.names.size() == 2) keyspaces.refusals = {{keyspaces.names.front(), 200}};
      return keyspaces;
    }
    case 2:
      return Tick{{random.skewed(), random.skewed()}};
    case 3:
      return random_status(random);
    case 4:
      return random_push(random, box, size);
    case 5:
      return random_want(random);
    case 6:
      return random_chunk(random, box, size);
    case 7:
      return Refuse{static_cast<std::uint32_t>(random.skewed()), static_cast<std::uint32_t>(random.skewed()),
                    random.bytes(random.below(40))};
    case 8:
      return Addresses{random_texts(random, random.below(5))};
    case 9:
      return Bye{static_cast<std::uint16_t>(random.below(20)), random.bytes(random.below(40)),
                 random.one_in(2)};
    case 10:
      return random_cut(random);
    case 11:
      return Ranges{static_cast<std::uint32_t>(random.below(3)), static_cast<std::uint32_t>(random.skewed()),
                    random.skewed(), random_ranges(random, random.one_in(2))};
    case 12:
      return random_sketch(random);
    case 13:
      return MoreSymbols{static_cast<std::uint32_t>(random.below(3)),
                         static_cast<std::uint32_t>(random.skewed()), random.skewed()};
    case 15:
      return random_ask_prints(random);
    case 16:
      return random_prints(random);
    case 17:
      return Feed{static_cast<Feed::Kind>(random.below(3))};
    case 18:
      return random_node_list(random);
    case 19:
      return random_ask_count(random);
    case 20:
      return Counted{random.skewed(), static_cast<std::uint16_t>(random.below(9))};
    case 21:
      return Proposal{static_cast<std::uint32_t>(random.below(3)), random.bytes(random.below(60))};
    case 22:
      return random_beacon(random);
    default: {
      const std::uint32_t keyspace = static_cast<std::uint32_t>(random.below(3));
      const ActorId asker = random_actors(random, 1).front();
      const std::string key = random.bytes(random.below(20));
      return Ask{keyspace, asker, leaf_key(key, Type::bounded_counter, {}),
                 random.bytes(random.below(Ask::bytes_max))};
    }
  }
}

}  // namespace syncline::test
