#include <capnp/message.h>
#include <capnp/serialize.h>
#include <kj/exception.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "crdt/leaf_key.h"
#include "wire/body.h"
#include "wire/codec.h"
#include "wire/compressed.h"
#include "wire/frame.h"
#include "wire/per_thread.h"
#include "wire/schema.capnp.h"

namespace syncline {
namespace {

// A peer that hasn't proved its cluster can't make us parse more.
constexpr std::size_t hello_bytes_max = 4 * 1024;
constexpr int nesting_max = 16;
constexpr std::size_t small_push_bytes = 512;

// Each thread keeps the storage of its last small push, because allocating it costs as much as decoding.
std::unique_ptr<MessageStorage>& spare_storage() { return of_this_thread<std::unique_ptr<MessageStorage>>(); }

void keep_storage(MessageStorage* used) {
  used->clear();
  spare_storage().reset(used);
}

std::string_view view(capnp::Data::Reader data) {
  return {reinterpret_cast<const char*>(data.begin()), data.size()};  // Bytes as characters.
}

Result<void> take_text(capnp::Data::Reader data, std::string& text, std::size_t bytes_max) {
  if (data.size() > bytes_max) return failure(Errc::limit, "text: too long");
  text = view(data);
  return {};
}

Result<void> take_texts(capnp::List<capnp::Data>::Reader list, std::vector<std::string>& texts,
                        const WireLimits& limits, std::size_t entries_max) {
  if (list.size() > entries_max) return failure(Errc::limit, "list: too many texts");
  texts.resize(list.size());
  for (std::size_t i = 0; i < texts.size(); ++i) {
    if (auto ok = take_text(list[static_cast<unsigned>(i)], texts[i], limits.text_bytes_max); !ok) return ok;
  }
  return {};
}

}  // namespace

struct Decoder::State {
  explicit State(WireLimits wire_limits) : limits(wire_limits) {}

  Result<std::optional<Decoded>> decode(std::string_view frame) {
    if (frame.size() < FrameHeader::size_bytes) return failure(Errc::malformed, "frame: no header");
    const FrameHeader header = read_frame_header(frame);
    if (header.frame_bytes != frame.size() || frame.size() > limits.frame_bytes_max) {
      return failure(Errc::malformed, "frame: length out of range");
    }
    if (!everything_allowed) {
      if (header.type != static_cast<std::uint8_t>(MessageType::hello) || header.continued ||
          frame.size() > hello_bytes_max) {
        return failure(Errc::malformed, "frame: not a hello");
      }
    }
    if (header.checksum != frame_checksum(frame)) return failure(Errc::malformed, "frame: wrong checksum");
    if (auto ok = join(header, frame.substr(FrameHeader::size_bytes)); !ok) return tl::unexpected(ok.error());
    if (header.continued) return std::nullopt;
    return parse();
  }

  // Appends a frame's body to the current message. Memory grows with the bytes received, not with announced
  // sizes.
  Result<void> join(const FrameHeader& header, std::string_view body) {
    if (storage == nullptr) {
      storage = spare_storage() ? std::move(spare_storage()) : std::make_unique<MessageStorage>();
      type = header.type;
      joined_bytes = 0;
    } else if (type != header.type) {
      return failure(Errc::malformed, "frame: type differs from the message's first frame");
    }
    if (body.empty()) return failure(Errc::malformed, "frame: empty");
    if (body.size() > limits.message_bytes_max - joined_bytes) {
      return failure(Errc::limit, "message: too long");
    }
    auto& words = storage->words;
    // The first word is the segment table.
    const std::size_t bytes = word_bytes + joined_bytes + body.size();
    words.resize((bytes + word_bytes - 1) / word_bytes);
    std::memcpy(reinterpret_cast<char*>(words.data()) + word_bytes + joined_bytes, body.data(), body.size());
    joined_bytes += body.size();
    return {};
  }

  Result<std::optional<Decoded>> parse() {
    const bool is_small =
        type == static_cast<std::uint8_t>(MessageType::push) && joined_bytes <= small_push_bytes;
    const auto release = [](MessageStorage* used) { delete used; };
    std::shared_ptr<MessageStorage> whole(storage.release(), is_small ? keep_storage : +release);
    auto& words = whole->words;
    // Adds the segment table that isn't sent: one segment, and its number of words.
    const std::uint64_t segment_words = words.size() - 1;
    words.front() = column::little_endian(segment_words << 32);
    Decoded decoded;
    try {
      capnp::ReaderOptions options;
      options.traversalLimitInWords = words.size() + 1;  // Each word once, plus the root's pointer.
      options.nestingLimit = nesting_max;
      capnp::FlatArrayMessageReader reader(
          kj::arrayPtr(reinterpret_cast<const capnp::word*>(words.data()), words.size()), options);
      if (type >= FeatureMessage::type_min && type <= FeatureMessage::type_max) {
        decoded.message.emplace<Addresses>();
        decoded.feature = FeatureMessage{type, view(reader.getRoot<schema::Feature>().getBody())};
      } else if (auto ok = take(reader, decoded.message, *whole); !ok) {
        return tl::unexpected(ok.error());
      }
    } catch (const kj::Exception& exception) {
      return failure(Errc::malformed, std::string("message: ") + exception.getDescription().cStr());
    }
    decoded.storage = std::move(whole);
    return std::optional<Decoded>(std::move(decoded));
  }

  Result<void> take(capnp::MessageReader& reader, Message& message, MessageStorage& whole) {
    switch (static_cast<MessageType>(type)) {
      case MessageType::hello:
        return take(reader.getRoot<schema::Hello>(), message.emplace<Hello>());
      case MessageType::keyspaces:
        return take(reader.getRoot<schema::Keyspaces>(), message.emplace<Keyspaces>());
      case MessageType::tick: {
        const auto root = reader.getRoot<schema::Tick>();
        message = Tick{.hash = {root.getLow(), root.getHigh()}};
        return {};
      }
      case MessageType::status: {
        const auto root = reader.getRoot<schema::Status>();
        Status& status = message.emplace<Status>();
        status.question = root.getQuestion();
        status.answer = root.getAnswer();
        status.answer_in_doubt = root.getAnswerInDoubt();
        return take_status(view(root.getBody()), status, streams, limits);
      }
      case MessageType::push:
        return take_push(view(reader.getRoot<schema::Push>().getBody()), message.emplace<Push>(), whole,
                         streams, limits);
      case MessageType::want:
        return take(reader.getRoot<schema::Want>(), message.emplace<Want>(), whole);
      case MessageType::chunk:
        return take(reader.getRoot<schema::Chunk>(), message.emplace<Chunk>(), whole);
      case MessageType::refuse:
        return take(reader.getRoot<schema::Refuse>(), message.emplace<Refuse>());
      case MessageType::addresses:
        return take(reader.getRoot<schema::Addresses>(), message.emplace<Addresses>());
      case MessageType::bye: {
        const auto root = reader.getRoot<schema::Bye>();
        Bye& bye = message.emplace<Bye>();
        bye.code = root.getCode();
        bye.leaves = root.getLeaves();
        return take_text(root.getReason(), bye.reason, limits.text_bytes_max);
      }
      case MessageType::cut:
        return take_cut(view(reader.getRoot<schema::Cut>().getBody()), message.emplace<Cut>(), streams,
                        limits);
      case MessageType::ranges: {
        const auto root = reader.getRoot<schema::Ranges>();
        Ranges& ranges = message.emplace<Ranges>();
        ranges.keyspace = root.getKeyspace();
        ranges.pass = root.getPass();
        return take_ranges(view(root.getBody()), ranges);
      }
      case MessageType::sketch: {
        const auto root = reader.getRoot<schema::Sketch>();
        Sketch& sketch = message.emplace<Sketch>();
        sketch.keyspace = root.getKeyspace();
        sketch.pass = root.getPass();
        return take_sketch(view(root.getBody()), sketch, limits);
      }
      case MessageType::more_symbols: {
        const auto root = reader.getRoot<schema::MoreSymbols>();
        message =
            MoreSymbols{.keyspace = root.getKeyspace(), .pass = root.getPass(), .count = root.getCount()};
        return {};
      }
      case MessageType::ask:
        return take_ask(view(reader.getRoot<schema::Ask>().getBody()), message.emplace<Ask>(), limits);
      case MessageType::ask_prints:
        return take_ask_prints(view(reader.getRoot<schema::AskPrints>().getBody()),
                               message.emplace<AskPrints>(), limits);
      case MessageType::prints:
        return take_prints(view(reader.getRoot<schema::Prints>().getBody()), message.emplace<Prints>(),
                           limits);
      case MessageType::feed: {
        const std::uint8_t kind = reader.getRoot<schema::Feed>().getKind();
        if (kind > static_cast<std::uint8_t>(Feed::Kind::none))
          return failure(Errc::malformed, "feed: unknown kind");
        message = Feed{static_cast<Feed::Kind>(kind)};
        return {};
      }
      case MessageType::node_list: {
        const auto root = reader.getRoot<schema::NodeList>();
        NodeList& list = message.emplace<NodeList>();
        if (auto taken = take_node_list(view(root.getBody()), list); !taken) return taken;
        return take_node_list_tags(view(root.getTags()), list);
      }
      case MessageType::ask_count:
        return take_ask_count(view(reader.getRoot<schema::AskCount>().getBody()), message.emplace<AskCount>(),
                              limits);
      case MessageType::proposal: {
        const auto root = reader.getRoot<schema::Proposal>();
        const std::string_view vote = view(root.getVote());
        if (vote.size() > Proposal::bytes_max) return failure(Errc::limit, "proposal: too long");
        message = Proposal{root.getKeyspace(), std::string(vote)};
        return {};
      }
      case MessageType::beacon:
        return take_beacon(view(reader.getRoot<schema::Beacon>().getBody()), message.emplace<Beacon>(),
                           limits);
      case MessageType::count: {
        const auto root = reader.getRoot<schema::Counted>();
        message = Counted{root.getNumber(), root.getMembers()};
        return {};
      }
    }
    return failure(Errc::unsupported, "message: unknown type " + std::to_string(type));
  }

  Result<void> take(schema::Hello::Reader root, Hello& hello) const {
    hello.protocol = root.getProtocol();
    hello.guards_drops = root.getGuardsDrops();
    hello.reads = root.getReads();
    hello.attached = root.getAttached();
    hello.has_waiting = root.getHasWaiting();
    hello.idle_seconds = root.getIdleSeconds();
    hello.chooses_keyspaces = root.getChoosesKeyspaces();
    hello.ephemeral = root.getEphemeral();
    hello.release = {root.getReleaseMajor(), root.getReleaseMinor(), root.getReleasePatch()};
    const auto node = root.getNode();
    if (node.size() != hello.node.size()) return failure(Errc::malformed, "hello: node isn't 16 bytes");
    std::copy(node.begin(), node.end(), hello.node.begin());
    if (auto ok = take_text(root.getCluster(), hello.cluster, limits.text_bytes_max); !ok) return ok;
    return take_text(root.getAddress(), hello.address, limits.text_bytes_max);
  }

  template <class Root>
  Result<void> take_prefixes(Root root, HeldPrefixes& prefixes) const {
    if (!root.getHasPrefixes()) return {};
    const auto list = root.getPrefixes();
    if (list.size() > held_prefixes_max) return failure(Errc::limit, "prefixes: too many");
    prefixes.emplace();
    std::size_t bytes_left = held_prefix_bytes_max;
    for (const auto prefix : list) {
      if (prefix.size() > bytes_left) return failure(Errc::limit, "prefixes: too long");
      bytes_left -= prefix.size();
      prefixes->emplace_back(view(prefix));
    }
    return {};
  }

  Result<void> take(schema::Addresses::Reader root, Addresses& addresses) const {
    if (auto ok = take_prefixes(root, addresses.prefixes); !ok) return ok;
    return take_texts(root.getAddresses(), addresses.addresses, limits, limits.list_entries_max);
  }

  Result<void> take(schema::Keyspaces::Reader root, Keyspaces& keyspaces) {
    if (auto ok = take_prefixes(root, keyspaces.prefixes); !ok) return ok;
    std::vector<std::string> refused;
    if (auto ok = take_texts(root.getRefused(), refused, limits, limits.keyspaces_max); !ok) return ok;
    const std::string_view causes = view(root.getCauses());
    if (causes.size() != refused.size())
      return failure(Errc::malformed, "keyspaces: not a cause for each refusal");
    for (std::size_t i = 0; i < refused.size(); ++i)
      keyspaces.refusals.push_back({std::move(refused[i]), static_cast<std::uint8_t>(causes[i])});
    keyspaces.answers_drop = root.getAnswersDrop();
    Keyspaces::Withdrawn withdrawn{.index = root.getWithdrawnIndex()};
    if (auto ok = take_text(root.getWithdrawnName(), withdrawn.name, limits.text_bytes_max); !ok) return ok;
    if (!withdrawn.name.empty()) {
      streams.forget(withdrawn.index);
      keyspaces.withdrawn = std::move(withdrawn);
    }
    if (auto ok = take_texts(root.getNames(), keyspaces.names, limits, limits.keyspaces_max); !ok) return ok;
    const std::string_view access = view(root.getAccess());
    if (!access.empty() && access.size() != keyspaces.names.size())
      return failure(Errc::malformed, "keyspaces: not an access for each name");
    for (const char each : access) {
      if (static_cast<unsigned char>(each) > static_cast<unsigned char>(Access::carry))
        return failure(Errc::malformed, "keyspaces: an unknown access");
      keyspaces.access.push_back(static_cast<Access>(each));
    }
    const std::string_view hashes = view(root.getHashes());
    if (hashes.empty()) return {};
    if (hashes.size() != keyspaces.names.size() * sizeof(Digest))
      return failure(Errc::malformed, "keyspaces: not a hash for each name");
    for (std::size_t at = 0; at < hashes.size(); at += sizeof(Digest))
      keyspaces.hashes.push_back(digest_at(hashes, at));
    return {};
  }

  Result<void> take(schema::Want::Reader root, Want& want, MessageStorage& whole) {
    want.keyspace = root.getKeyspace();
    want.pass = root.getPass();
    want.full = root.getFull();
    want.has_resume = root.getHasResume();
    if (want.has_resume) {
      want.resume.from_nothing = root.getFromNothing();
      const auto cursor = root.getCursor();
      if (cursor.size() > limits.leaf_key_bytes_max) return failure(Errc::limit, "want: cursor too long");
      want.resume.cursor = view(cursor);
      if (!want.resume.cursor.empty() && !is_leaf_key(want.resume.cursor)) {
        return failure(Errc::malformed, "want: cursor isn't a leaf key");
      }
    }
    if (root.hasRequest())
      if (auto ok = take_request(view(root.getRequest()), want, whole, limits); !ok) return ok;
    return take_want(view(root.getBody()), want, streams, limits);
  }

  Result<void> take(schema::Chunk::Reader root, Chunk& chunk, MessageStorage& whole) {
    chunk.keyspace = root.getKeyspace();
    chunk.pass = root.getPass();
    chunk.number = root.getNumber();
    chunk.new_round = root.getNewRound();
    chunk.full = root.getFull();
    chunk.closing = root.getClosing();
    chunk.by_digests = root.getByDigests();
    chunk.round_size = root.getRoundSize();
    if (root.hasErasures()) {
      auto erasures = erasures_from_bytes(view(root.getErasures()));
      if (!erasures) return tl::unexpected(erasures.error());
      chunk.erasures = std::move(*erasures);
    }
    const bool frontier = root.getHasFrontier();
    const std::string_view body = view(root.getBody());
    if (root.getCoding() == static_cast<std::uint8_t>(BodyCoding::none))
      return take_chunk(body, Budget(body.size(), limits), frontier, chunk, whole, streams, limits);
    if (root.getCoding() != static_cast<std::uint8_t>(BodyCoding::zstd))
      return failure(Errc::malformed, "chunk: unknown coding");
    auto plain = decompress(body, limits);
    if (!plain) return tl::unexpected(plain.error());
    whole.body = std::move(*plain);
    return take_chunk(whole.body, Budget::of_compressed(body.size(), limits), frontier, chunk, whole, streams,
                      limits);
  }

  Result<void> take(schema::Refuse::Reader root, Refuse& refuse) const {
    refuse.keyspace = root.getKeyspace();
    refuse.pass = root.getPass();
    return take_text(root.getReason(), refuse.reason, limits.text_bytes_max);
  }

  WireLimits limits;
  KeyspaceStreams streams;
  bool everything_allowed = false;
  std::unique_ptr<MessageStorage> storage;  // The message whose frames are arriving; null between messages.
  std::uint8_t type = 0;                    // That message's type.
  std::size_t joined_bytes = 0;
};

Decoder::Decoder(WireLimits limits) : state_(std::make_unique<State>(limits)) {}
Decoder::~Decoder() = default;
Decoder::Decoder(Decoder&&) noexcept = default;
Decoder& Decoder::operator=(Decoder&&) noexcept = default;

Result<std::optional<Decoded>> Decoder::decode(std::string_view frame) {
  if (!state_) return failure(Errc::invalid_argument, "this decoder was moved: use the new one");
  return state_->decode(frame);
}

void Decoder::accept_all() {
  if (state_) state_->everything_allowed = true;
}

}  // namespace syncline
