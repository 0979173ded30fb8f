#include "store/disk/journal/record_bytes.h"

#include <algorithm>
#include <concepts>
#include <limits>
#include <optional>
#include <type_traits>
#include <utility>

#include "crdt/bytes.h"
#include "fmt/core.h"
#include "store/disk/journal/journal.h"
#include "sync/state/digest.h"

namespace syncline::journal {
namespace {

template <class T, class Wanted>
concept Is = std::same_as<std::remove_const_t<T>, Wanted>;

// These functions list the fields in their order, for a FieldWriter and for a FieldReader.
void fields(auto& io, Is<IndexedDot> auto& dot) { io(dot.actor, dot.counter); }
void fields(auto& io, Is<Digest> auto& digest) { io(digest.low, digest.high); }
void fields(auto& io, Is<LogRecord> auto& entry) { io(entry.actor, entry.first, entry.bytes); }
void fields(auto& io, Is<TokenRecord> auto& token) { io(token.keyspace, token.token); }
void fields(auto& io, Is<NodeAddress> auto& node) { io(node.address, node.store, node.reached); }
void fields(auto& io, Is<Record> auto& record) {
  io(record.hlc, record.cluster, record.tokens, record.addresses, record.doubts);
}
void fields(auto& io, Is<KeyspaceRecord> auto& part) {
  io(part.name, part.dropped, part.actors, part.version, part.lowered, part.digests.context,
     part.digests.state);
  io(part.self, part.frontier, part.unsent, part.writers, part.prints, part.leaf_count, part.repairs);
  io(part.log_taken_back, part.log_cut, part.log);
}

class FieldWriter {
 public:
  explicit FieldWriter(std::string& out) : out_(out) {}
  void operator()(const auto&... each) { (write(each), ...); }

 private:
  template <class T>
  void write(const T& field) {
    if constexpr (std::unsigned_integral<T>) {
      put_varint(out_, field);
    } else if constexpr (std::convertible_to<T, std::string_view>) {
      put_varint(out_, field.size());
      out_ += field;
    } else if constexpr (Is<T, ActorId>) {
      out_ += field.view();
    } else {
      fields(*this, field);
    }
  }
  template <class T>
  void write(const std::optional<T>& field) {
    write(field.has_value());
    if (field) write(*field);
  }
  template <class T>
  void write(const std::vector<T>& field) {
    write(field.size());
    for (const T& each : field) write(each);
  }
  template <class A, class B>
  void write(const std::pair<A, B>& field) {
    (*this)(field.first, field.second);
  }

  std::string& out_;
};

// After the first field that can't be read, all others are empty.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : in_(bytes) {}
  void operator()(auto&... each) { (read(each), ...); }
  bool has_failed() const { return has_failed_; }
  bool has_more() const { return !has_failed_ && in_.left() > 0; }

 private:
  std::uint64_t number(std::uint64_t max) {
    const auto found = in_.varint();
    has_failed_ = has_failed_ || !found || *found > max;
    return has_failed_ ? 0 : *found;
  }
  std::string_view take(std::uint64_t size) {
    const auto found = in_.take(size);
    has_failed_ = has_failed_ || !found;
    return has_failed_ ? std::string_view() : *found;
  }

  template <class T>
  void read(T& field) {
    if constexpr (std::unsigned_integral<T>) {
      field = static_cast<T>(number(std::numeric_limits<T>::max()));
    } else if constexpr (std::convertible_to<T, std::string_view>) {
      field = take(number(in_.left()));
    } else if constexpr (Is<T, ActorId>) {
      field = ActorId::from(take(ActorId::size_bytes)).value_or(ActorId());
    } else {
      fields(*this, field);
    }
  }
  template <class T>
  void read(std::optional<T>& field) {
    if (number(1) == 1) read(field.emplace());
  }
  template <class T>
  void read(std::vector<T>& field) {
    for (std::uint64_t left = number(in_.left()); left > 0 && !has_failed_; --left)
      read(field.emplace_back());
  }
  template <class A, class B>
  void read(std::pair<A, B>& field) {
    (*this)(field.first, field.second);
  }

  ByteReader in_;
  bool has_failed_ = false;
};

constexpr std::string_view frame_magic = "SYNJ";
// Where the numbers of a header stand. The magic, the format and the header's checksum stay there in all
// formats, so that a newer one can be told from damage.
struct Field {
  std::size_t at, size;
};
constexpr Field format_field{4, 2}, kind_field{6, 2}, size_field{8, 4}, previous_field{12, 8},
    sum_field{20, 4};

void put_little(std::string& out, std::uint64_t value, std::size_t size) {
  for (std::size_t i = 0; i < size; ++i) out.push_back(static_cast<char>(value >> 8 * i));
}

std::uint64_t little_at(std::string_view bytes, Field field) {
  return first_word(bytes.substr(field.at, field.size));
}

std::uint64_t header_hash(std::string_view header) { return hash_bytes(header.substr(0, sum_field.at), 0); }

bool has_sound_header(std::string_view bytes) {
  return bytes.size() >= Frame::header_bytes && bytes.starts_with(frame_magic) &&
         little_at(bytes, sum_field) == static_cast<std::uint32_t>(header_hash(bytes));
}

bool is_cut_short(std::string_view frame) {
  return frame.size() < Frame::header_bytes + little_at(frame, size_field) + Frame::checksum_bytes;
}

}  // namespace

void append_facts(std::string& out, const Record& record) { FieldWriter{out}(record); }

void begin_keyspace(std::string& out, const KeyspaceRecord& record, std::size_t leaf_bytes) {
  FieldWriter{out}(record, leaf_bytes);
  const std::size_t needed = out.size() + leaf_bytes + Frame::checksum_bytes;
  if (needed > out.capacity()) out.reserve(needed + needed / 16);  // Small keyspaces may follow.
}

Result<ReadRecord> read_record(std::string_view bytes) {
  ReadRecord read;
  FieldReader in(bytes);
  in(read.record);
  while (in.has_more()) {
    std::string_view listed;
    in(read.record.keyspaces.emplace_back(), listed);
    auto leaves = LeafList::from_bytes(listed);
    if (!leaves) return failure(Errc::damaged, "its leaves are cut short or out of order");
    read.leaves.push_back(std::move(*leaves));
  }
  if (in.has_failed()) return failure(Errc::damaged, "it isn't a record");
  return read;
}

std::uint64_t seal_frame(std::string& frame, Frame::Kind kind, std::uint64_t previous) {
  const std::string_view body = std::string_view(frame).substr(Frame::header_bytes);
  std::string header(frame_magic);
  put_little(header, Journal::format, format_field.size);
  put_little(header, static_cast<std::uint16_t>(kind), kind_field.size);
  put_little(header, body.size(), size_field.size);
  put_little(header, previous, previous_field.size);
  const std::uint64_t seed = header_hash(header);
  put_little(header, seed, sum_field.size);
  const std::uint64_t checksum = hash_bytes(body, seed);
  std::copy(header.begin(), header.end(), frame.begin());
  put_little(frame, checksum, Frame::checksum_bytes);
  return checksum;
}

Result<Frame> read_frame(std::string_view bytes) {
  if (!has_sound_header(bytes)) return failure(Errc::damaged, "its header is altered or cut short");
  if (const std::uint64_t format = little_at(bytes, format_field); format > Journal::format)
    return failure(Errc::unsupported,
                   fmt::format("the journal has format {}, and this version reads format {}: "
                               "use a newer version of Syncline",
                               format, Journal::format));
  if (is_cut_short(bytes)) return failure(Errc::damaged, "it is cut short");
  Frame frame;
  frame.kind = static_cast<Frame::Kind>(little_at(bytes, kind_field));
  frame.previous = little_at(bytes, previous_field);
  frame.body = bytes.substr(Frame::header_bytes, static_cast<std::size_t>(little_at(bytes, size_field)));
  frame.checksum = little_at(bytes, {Frame::header_bytes + frame.body.size(), Frame::checksum_bytes});
  if (frame.checksum != hash_bytes(frame.body, header_hash(bytes)))
    return failure(Errc::damaged, "its checksum is wrong");
  const bool is_known = frame.kind == Frame::Kind::snapshot || frame.kind == Frame::Kind::addition;
  if (!is_known || little_at(bytes, format_field) == 0)
    return failure(Errc::damaged, "it has an unknown kind");
  return frame;
}

bool is_unfinished(std::string_view bytes) {
  // After a crash, a file may have its new size, and zeros in place of its new data.
  const std::string_view written = bytes.substr(0, bytes.find_last_not_of('\0') + 1);
  if (written.size() < Frame::header_bytes)
    return frame_magic.starts_with(written.substr(0, frame_magic.size()));
  return has_sound_header(written) && is_cut_short(written);
}

}  // namespace syncline::journal
