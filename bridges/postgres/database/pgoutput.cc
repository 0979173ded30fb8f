#include "bridges/postgres/database/pgoutput.h"

#include <cstddef>

namespace syncline::postgres {
namespace {

// Reads fields from the front. After a failure, it returns zeros and empty texts.
class StreamFields {
 public:
  explicit StreamFields(std::string_view bytes) : rest_(bytes) {}

  bool is_good() const { return is_good_; }
  bool has_more() const { return is_good_ && !rest_.empty(); }
  void demand(bool condition) { is_good_ = is_good_ && condition; }

  std::string_view bytes(std::size_t count) {
    demand(count <= rest_.size());
    if (!is_good_) return {};
    const std::string_view front = rest_.substr(0, count);
    rest_.remove_prefix(count);
    return front;
  }
  template <class Number>
  Number number() {
    std::uint64_t value = 0;
    for (const char byte : bytes(sizeof(Number))) value = value << 8U | static_cast<unsigned char>(byte);
    return static_cast<Number>(value);
  }
  char letter() { return number<char>(); }
  std::string_view name() {
    const std::string_view text = bytes(rest_.find('\0'));
    bytes(1);
    return text;
  }
  std::string_view counted() { return bytes(number<std::uint32_t>()); }

 private:
  std::string_view rest_;
  bool is_good_ = true;
};

StreamMessage::Relation parse_relation(StreamFields& in) {
  StreamMessage::Relation relation{in.number<TableId>(), {}};
  in.name();    // The schema.
  in.name();    // The table.
  in.letter();  // The replica identity.
  for (auto left = in.number<std::uint16_t>(); left > 0 && in.is_good(); --left) {
    in.letter();  // Flags.
    relation.columns.push_back(in.name());
    in.bytes(8);  // The type and its modifier.
  }
  return relation;
}

StreamMessage::Change parse_change(StreamFields& in) {
  StreamMessage::Change change{in.number<TableId>(), {}};
  do {
    const char role = in.letter();
    in.demand((role == 'K' || role == 'O' || role == 'N') && change.tuples.size() < 2);
    StreamMessage::Tuple& tuple = change.tuples.emplace_back();
    for (auto left = in.number<std::uint16_t>(); left > 0 && in.is_good(); --left) {
      const char form = in.letter();
      in.demand(form == 't' || form == 'n' || form == 'u');
      tuple.push_back(form == 't' ? std::optional(in.counted()) : std::nullopt);
    }
  } while (in.has_more());
  return change;
}

StreamMessage::Truncate parse_truncate(StreamFields& in) {
  StreamMessage::Truncate truncate;
  auto left = in.number<std::uint32_t>();
  in.letter();  // Options.
  for (; left > 0 && in.is_good(); --left) truncate.tables.push_back(in.number<TableId>());
  return truncate;
}

void parse_logged(StreamFields& in, StreamMessage& message) {
  switch (in.letter()) {
    case 'B':
      in.bytes(16);  // The position and the time of the commit.
      message.body = StreamMessage::Begin{in.number<TransactionId>()};
      break;
    case 'R':
      message.body = parse_relation(in);
      break;
    case 'I':
    case 'U':
    case 'D':
      message.body = parse_change(in);
      break;
    case 'T':
      message.body = parse_truncate(in);
      break;
    case 'M':
      in.bytes(9);  // Flags and the position.
      in.name();    // The prefix.
      message.body = StreamMessage::Marker{in.counted()};
      break;
    case 'C':  // A commit, an origin and a type mark no key.
    case 'O':
    case 'Y':
      break;
    default:
      in.demand(false);
  }
}

}  // namespace

std::optional<StreamMessage> parse_stream_message(std::string_view bytes) {
  StreamFields in(bytes);
  StreamMessage message;
  const char kind = in.letter();
  in.demand(kind == 'k' || kind == 'w');
  message.position = in.number<std::uint64_t>();
  if (kind == 'k') {
    in.bytes(8);  // The server's clock.
    message.body = StreamMessage::Keepalive{in.letter() != 0};
  } else {
    in.bytes(16);  // The end of the log, and the server's clock.
    parse_logged(in, message);
  }
  if (!in.is_good()) return std::nullopt;
  return message;
}

}  // namespace syncline::postgres
