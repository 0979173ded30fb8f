#include <capnp/message.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "wire/body.h"
#include "wire/codec.h"
#include "wire/compressed.h"
#include "wire/frame.h"
#include "wire/per_thread.h"
#include "wire/schema.capnp.h"

namespace syncline {
namespace {

constexpr std::size_t struct_words_max = 16;  // The root pointer and the largest struct of any message.

// Memory for the message that this thread encodes. A hub may have thousands of links, so they share it.
thread_local auto& body = of_this_thread<std::string>();
thread_local auto& scratch = of_this_thread<std::vector<std::uint64_t>>();  // All zeros between messages.

std::size_t words_for(std::size_t bytes) { return (bytes + word_bytes - 1) / word_bytes; }

capnp::Data::Reader as_data(std::string_view bytes) {
  return {reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size()};  // Characters as bytes.
}

std::size_t list_words(const std::vector<std::string>& texts) {
  std::size_t words = 0;
  for (const std::string& text : texts) words += 1 + words_for(text.size());
  return words;
}

// One large message must not take memory for ever.
void release_large_buffers() {
  constexpr std::size_t kept_bytes_max = 512 * 1024;
  if (body.capacity() > kept_bytes_max) std::string().swap(body);
  if (scratch.capacity() * sizeof scratch.front() > kept_bytes_max)
    std::vector<std::uint64_t>().swap(scratch);
}

std::vector<std::string> finished(std::vector<std::string> frames) {
  release_large_buffers();
  return frames;
}

// Sets `list` to `texts`.
template <class List>
void fill(List list, const std::vector<std::string>& texts) {
  for (std::size_t i = 0; i < texts.size(); ++i) {
    list.set(static_cast<unsigned>(i), as_data(texts[i]));
  }
}

// Each of these returns why no frame can be written, or null.
const char* mistake_in(const WireLimits& limits) {
  if (limits.frame_bytes_max <= FrameHeader::size_bytes) return "WireLimits::frame_bytes_max must be above 8";
  if (limits.elements_per_byte_max == 0 || limits.key_bytes_per_byte_max == 0)
    return "WireLimits::elements_per_byte_max and key_bytes_per_byte_max must be above 0";
  return nullptr;
}

template <class Parts, class KeyOf>
const char* mistake_in_keys(const Parts& parts, KeyOf key_of) {
  for (const auto& part : parts)
    if (!LeafWriter::takes(std::invoke(key_of, part))) return "each leaf key must come from leaf_key()";
  return nullptr;
}

const char* mistake_in(const Push& push) {
  for (const ChangeView& change : push.changes) {
    if (change.rows.empty()) return "each change of a push needs a row";
    if (const char* const mistake = mistake_in_keys(change.rows, &RowView::leaf)) return mistake;
  }
  return nullptr;
}

const char* mistake_in(const Chunk& chunk) {
  const char* const mistake = mistake_in_keys(chunk.leaves, &LeafView::leaf);
  return mistake != nullptr ? mistake : mistake_in_keys(chunk.dead, &RowName::leaf);
}

const char* mistake_in(const Want& want) { return mistake_in_keys(want.lost, std::identity()); }

const char* mistake_in(const Keyspaces& list) {
  const auto fits = [&](std::size_t size) { return size == 0 || size == list.names.size(); };
  return fits(list.access.size()) && fits(list.hashes.size())
             ? nullptr
             : "`access` and `hashes` need one entry for each name, or none";
}

const char* mistake_in(const FeatureMessage& message) {
  const bool is_known = message.type >= FeatureMessage::type_min && message.type <= FeatureMessage::type_max;
  return is_known ? nullptr : "the type of a FeatureMessage must be from type_min to type_max";
}

template <class Other>
const char* mistake_in(const Other& /*message*/) {
  return nullptr;
}

}  // namespace

struct Encoder::State {
  explicit State(WireLimits wire_limits) : limits(wire_limits) {}

  // Returns whether the message may be encoded. A failed one may have changed `streams`, which a Bye doesn't
  // use.
  template <class Kind>
  bool admits(const Kind& message) {
    const char* mistake = mistake_in(limits);
    if (mistake == nullptr) mistake = mistake_in(message);
    if (mistake != nullptr && !error) error = Error{Errc::invalid_argument, mistake};
    return mistake == nullptr && (!error || std::is_same_v<Kind, Bye>);
  }

  // Builds a message with a root of type `Root` and returns its frames. `content_words` is the size of
  // everything that the root points to.
  template <class Root, class Fill>
  std::vector<std::string> build(MessageType type, std::size_t content_words, const Fill& fill_root) {
    // Uses one segment, so that no segment table has to be sent. The builder needs zeroed memory and zeroes
    // it again afterwards.
    scratch.resize(std::max(scratch.size(), struct_words_max + content_words));
    capnp::MallocMessageBuilder builder(
        kj::arrayPtr(reinterpret_cast<capnp::word*>(scratch.data()), scratch.size()));
    fill_root(builder.initRoot<Root>());
    const auto segments = builder.getSegmentsForOutput();
    SYNCLINE_ASSERT(segments.size() == 1);
    const auto bytes = segments[0].asChars();
    return cut(type, {bytes.begin(), bytes.size()});
  }

  // Builds a message that consists of one body.
  template <class Root>
  std::vector<std::string> build_body(MessageType type) {
    return build<Root>(type, words_for(body.size()), [](auto root) { root.setBody(as_data(body)); });
  }

  std::vector<std::string> cut(MessageType type, std::string_view message) {
    if (message.size() > limits.message_bytes_max) {
      if (!error)
        error = Error{Errc::too_large, "a message has " + std::to_string(message.size()) +
                                           " bytes: raise WireLimits::message_bytes_max at both ends"};
      return {};
    }
    // Leaves out zeros at the end of the last word. The receiver adds them again.
    std::size_t padding = 0;
    while (padding + 1 < word_bytes && message[message.size() - 1 - padding] == '\0') ++padding;
    message.remove_suffix(padding);
    const std::size_t frame_bytes_max = std::min(limits.frame_bytes_max, FrameHeader::frame_bytes_max);
    const std::size_t piece_bytes_max = frame_bytes_max - FrameHeader::size_bytes;
    std::vector<std::string> frames;
    while (!message.empty()) {
      const std::string_view piece = message.substr(0, piece_bytes_max);
      message.remove_prefix(piece.size());
      std::string frame(FrameHeader::size_bytes + piece.size(), '\0');
      piece.copy(frame.data() + FrameHeader::size_bytes, piece.size());
      write_frame_header({.frame_bytes = frame.size(),
                          .type = static_cast<std::uint8_t>(type),
                          .continued = !message.empty()},
                         frame.data());
      frames.push_back(std::move(frame));
    }
    return frames;
  }

  std::vector<std::string> encode(const Hello& hello) {
    const std::string_view node(reinterpret_cast<const char*>(hello.node.data()), hello.node.size());
    return build<schema::Hello>(
        MessageType::hello,
        words_for(hello.cluster.size()) + words_for(node.size()) + words_for(hello.address.size()),
        [&](schema::Hello::Builder root) {
          root.setProtocol(hello.protocol);
          root.setCluster(as_data(hello.cluster));
          root.setNode(as_data(node));
          root.setAddress(as_data(hello.address));
          root.setGuardsDrops(hello.guards_drops);
          root.setReads(hello.reads);
          root.setAttached(hello.attached);
          root.setHasWaiting(hello.has_waiting);
          root.setIdleSeconds(hello.idle_seconds);
          root.setChoosesKeyspaces(hello.chooses_keyspaces);
          root.setEphemeral(hello.ephemeral);
          root.setReleaseMajor(hello.release.major);
          root.setReleaseMinor(hello.release.minor);
          root.setReleasePatch(hello.release.patch);
        });
  }

  std::vector<std::string> encode(const Keyspaces& keyspaces) {
    for (const Digest& hash : keyspaces.hashes) put_digest(body, hash);
    std::string access;
    for (const Access each : keyspaces.access) access.push_back(static_cast<char>(each));
    const Keyspaces::Withdrawn withdrawn = keyspaces.withdrawn.value_or(Keyspaces::Withdrawn());
    if (keyspaces.withdrawn) streams.forget(withdrawn.index);
    std::vector<std::string> refused;
    std::string causes;
    for (const Keyspaces::Refusal& each : keyspaces.refusals) {
      refused.push_back(each.name);
      causes.push_back(static_cast<char>(each.cause));
    }
    const std::size_t words = list_words(keyspaces.names) + words_for(body.size()) +
                              words_for(access.size()) + words_for(withdrawn.name.size()) +
                              list_words(refused) + words_for(causes.size()) +
                              (keyspaces.prefixes ? list_words(*keyspaces.prefixes) : 0);
    return build<schema::Keyspaces>(MessageType::keyspaces, words, [&](schema::Keyspaces::Builder root) {
      fill(root.initNames(static_cast<unsigned>(keyspaces.names.size())), keyspaces.names);
      root.setHashes(as_data(body));
      root.setAccess(as_data(access));
      root.setWithdrawnName(as_data(withdrawn.name));
      root.setWithdrawnIndex(withdrawn.index);
      root.setAnswersDrop(keyspaces.answers_drop);
      if (keyspaces.prefixes) fill_prefixes(root, *keyspaces.prefixes);
      fill(root.initRefused(static_cast<unsigned>(refused.size())), refused);
      root.setCauses(as_data(causes));
    });
  }

  template <class Builder>
  void fill_prefixes(Builder root, const std::vector<std::string>& prefixes) {
    root.setHasPrefixes(true);
    fill(root.initPrefixes(static_cast<unsigned>(prefixes.size())), prefixes);
  }

  std::vector<std::string> encode(const Tick& tick) {
    return build<schema::Tick>(MessageType::tick, 0, [&](schema::Tick::Builder root) {
      root.setLow(tick.hash.low);
      root.setHigh(tick.hash.high);
    });
  }

  std::vector<std::string> encode(const Status& status) {
    put_status(body, status, streams);
    if (status.question == 0 && status.answer == 0 && status.answer_in_doubt == 0)
      return build_body<schema::ShortStatus>(MessageType::status);
    return build<schema::Status>(MessageType::status, words_for(body.size()),
                                 [&](schema::Status::Builder root) {
                                   root.setBody(as_data(body));
                                   root.setQuestion(status.question);
                                   root.setAnswer(status.answer);
                                   root.setAnswerInDoubt(status.answer_in_doubt);
                                 });
  }

  std::vector<std::string> encode(const Push& push) {
    put_push(body, push, streams, limits);
    return build_body<schema::Push>(MessageType::push);
  }

  std::vector<std::string> encode(const Want& want) {
    put_want(body, want, streams);
    std::string request;
    put_request(request, want);
    return build<schema::Want>(
        MessageType::want,
        words_for(body.size()) + words_for(want.resume.cursor.size()) + words_for(request.size()),
        [&](schema::Want::Builder root) {
          root.setKeyspace(want.keyspace);
          root.setPass(want.pass);
          root.setFull(want.full);
          root.setHasResume(want.has_resume);
          root.setBody(as_data(body));
          root.setRequest(as_data(request));
          if (!want.has_resume) return;
          root.setFromNothing(want.resume.from_nothing);
          root.setCursor(as_data(want.resume.cursor));
        });
  }

  std::vector<std::string> encode(const Chunk& chunk) {
    const BodyContent content = put_chunk(body, chunk, streams, limits);
    const bool compressed = compresses && compress_body(content);
    const std::string erasures = chunk.erasures ? erasures_to_bytes(*chunk.erasures) : std::string();
    const std::size_t words = words_for(body.size()) + words_for(erasures.size());
    return build<schema::Chunk>(MessageType::chunk, words, [&](schema::Chunk::Builder root) {
      root.setKeyspace(chunk.keyspace);
      root.setPass(chunk.pass);
      root.setNumber(chunk.number);
      root.setNewRound(chunk.new_round);
      root.setFull(chunk.full);
      root.setClosing(chunk.closing);
      root.setByDigests(chunk.by_digests);
      root.setCoding(static_cast<std::uint8_t>(compressed ? BodyCoding::zstd : BodyCoding::none));
      root.setRoundSize(chunk.round_size);
      root.setHasFrontier(!chunk.frontier.empty());
      root.setBody(as_data(body));
      if (chunk.erasures) root.setErasures(as_data(erasures));
    });
  }

  // Compresses the body. Returns false and leaves the body unchanged if that saves too little, or if the
  // receiver would take the result for an attack.
  bool compress_body(const BodyContent& content) {
    auto compressed = compress(body, content.text_parts);
    if (!compressed || body.size() > std::uint64_t{compressed->size()} * limits.body_bytes_per_byte_max ||
        !Budget::of_compressed(compressed->size(), limits).take(content))
      return false;
    body = std::move(*compressed);
    return true;
  }

  std::vector<std::string> encode(const Refuse& refuse) {
    return build<schema::Refuse>(MessageType::refuse, words_for(refuse.reason.size()),
                                 [&](schema::Refuse::Builder root) {
                                   root.setKeyspace(refuse.keyspace);
                                   root.setPass(refuse.pass);
                                   root.setReason(as_data(refuse.reason));
                                 });
  }

  std::vector<std::string> encode(const Addresses& addresses) {
    const std::size_t words =
        list_words(addresses.addresses) + (addresses.prefixes ? list_words(*addresses.prefixes) : 0);
    return build<schema::Addresses>(MessageType::addresses, words, [&](schema::Addresses::Builder root) {
      fill(root.initAddresses(static_cast<unsigned>(addresses.addresses.size())), addresses.addresses);
      if (addresses.prefixes) fill_prefixes(root, *addresses.prefixes);
    });
  }

  std::vector<std::string> encode(const Bye& bye) {
    return build<schema::Bye>(MessageType::bye, words_for(bye.reason.size()), [&](schema::Bye::Builder root) {
      root.setCode(bye.code);
      root.setReason(as_data(bye.reason));
      root.setLeaves(bye.leaves);
    });
  }

  std::vector<std::string> encode(const Cut& cut) {
    put_cut(body, cut, streams);
    return build_body<schema::Cut>(MessageType::cut);
  }

  std::vector<std::string> encode(const Ranges& ranges) {
    put_ranges(body, ranges);
    return build<schema::Ranges>(MessageType::ranges, words_for(body.size()),
                                 [&](schema::Ranges::Builder root) { fill_part(root, ranges); });
  }

  std::vector<std::string> encode(const Sketch& sketch) {
    put_sketch(body, sketch);
    return build<schema::Sketch>(MessageType::sketch, words_for(body.size()),
                                 [&](schema::Sketch::Builder root) { fill_part(root, sketch); });
  }

  std::vector<std::string> encode(const MoreSymbols& more) {
    return build<schema::MoreSymbols>(MessageType::more_symbols, 0, [&](schema::MoreSymbols::Builder root) {
      root.setKeyspace(more.keyspace);
      root.setPass(more.pass);
      root.setCount(more.count);
    });
  }

  std::vector<std::string> encode(const Ask& ask) {
    put_ask(body, ask);
    return build_body<schema::Ask>(MessageType::ask);
  }

  std::vector<std::string> encode(const AskPrints& ask) {
    put_ask_prints(body, ask);
    return build_body<schema::AskPrints>(MessageType::ask_prints);
  }

  std::vector<std::string> encode(const Prints& prints) {
    put_prints(body, prints);
    return build_body<schema::Prints>(MessageType::prints);
  }

  std::vector<std::string> encode(const Feed& feed) {
    return build<schema::Feed>(MessageType::feed, 0, [&](schema::Feed::Builder root) {
      root.setKind(static_cast<std::uint8_t>(feed.kind));
    });
  }

  std::vector<std::string> encode(const NodeList& list) {
    put_node_list(body, list);
    const std::string tags = node_list_tags(list);
    const std::size_t words = words_for(body.size()) + words_for(tags.size());
    return build<schema::NodeList>(MessageType::node_list, words, [&](schema::NodeList::Builder root) {
      root.setBody(as_data(body));
      root.setTags(as_data(tags));
    });
  }

  std::vector<std::string> encode(const AskCount& ask) {
    put_ask_count(body, ask);
    return build_body<schema::AskCount>(MessageType::ask_count);
  }

  std::vector<std::string> encode(const Counted& count) {
    return build<schema::Counted>(MessageType::count, 0, [&](schema::Counted::Builder root) {
      root.setNumber(count.number);
      root.setMembers(count.members);
    });
  }

  std::vector<std::string> encode(const Proposal& proposal) {
    return build<schema::Proposal>(MessageType::proposal, proposal.vote.size(),
                                   [&](schema::Proposal::Builder root) {
                                     root.setKeyspace(proposal.keyspace);
                                     root.setVote(as_data(proposal.vote));
                                   });
  }

  std::vector<std::string> encode(const Beacon& beacon) {
    put_beacon(body, beacon);
    return build_body<schema::Beacon>(MessageType::beacon);
  }

  // Sets the fields that all messages of a pass with a body share.
  template <class Builder, class Part>
  void fill_part(Builder& root, const Part& part) const {
    root.setKeyspace(part.keyspace);
    root.setPass(part.pass);
    root.setBody(as_data(body));
  }

  WireLimits limits;
  std::optional<Error> error;
  bool compresses = false;
  KeyspaceStreams streams;
};

Encoder::Encoder(WireLimits limits) : state_(std::make_unique<State>(limits)) {}
Encoder::~Encoder() = default;
Encoder::Encoder(Encoder&&) noexcept = default;
Encoder& Encoder::operator=(Encoder&&) noexcept = default;

std::vector<std::string> Encoder::encode(const Message& message) {
  if (!state_ || !std::visit([this](const auto& kind) { return state_->admits(kind); }, message)) return {};
  body.clear();
  return finished(std::visit([this](const auto& kind) { return state_->encode(kind); }, message));
}

std::vector<std::string> Encoder::encode_feature(const FeatureMessage& message) {
  if (!state_ || !state_->admits(message)) return {};
  return finished(state_->build<schema::Feature>(
      static_cast<MessageType>(message.type), words_for(message.body.size()),
      [&](schema::Feature::Builder root) { root.setBody(as_data(message.body)); }));
}

std::optional<Error> Encoder::error() const {
  return state_ ? state_->error : Error{Errc::invalid_argument, "this encoder was moved: use the new one"};
}

void Encoder::compress_chunks() {
  if (state_) state_->compresses = true;
}

}  // namespace syncline
