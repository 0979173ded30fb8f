#include "wire/file_message.h"

#include <cstring>
#include <optional>

#include "crdt/bytes.h"

namespace syncline {
namespace {

constexpr std::size_t file_keyspace_bytes_max = 4'096;
// The forms of FileState.
constexpr std::uint64_t file_stored = 0, file_lacking = 1, file_refused = 2;

bool take_file_number(ByteReader& in, std::uint64_t greatest, std::uint64_t& number) {
  const std::optional<std::uint64_t> read = in.varint();
  number = read.value_or(0);
  return read && number <= greatest;
}

bool take_file_id(ByteReader& in, FileId& file) {
  std::uint64_t length = 0;
  if (!take_file_number(in, file_keyspace_bytes_max, length) || length == 0) return false;
  const auto keyspace = in.take(length);
  const auto hash = in.take(file.hash.size());
  if (!keyspace || !hash) return false;
  file.keyspace = *keyspace;
  std::memcpy(file.hash.data(), hash->data(), file.hash.size());
  return take_file_number(in, FileId::size_max, file.size);
}

bool take_file_state(ByteReader& in, FileMessage& message) {
  std::uint64_t form = 0, number = 0, is_safe = 0;
  if (!take_file_number(in, file_refused, form)) return false;
  message.kind = FileMessage::Kind::lacking;
  if (form == file_lacking) return true;
  if (!take_file_number(in, UINT8_MAX, number)) return false;
  if (form == file_refused) {
    const bool is_known = number <= static_cast<std::uint64_t>(FileObstacle::older_hub);
    message.kind = FileMessage::Kind::refused;
    message.obstacle = is_known ? static_cast<FileObstacle>(number) : FileObstacle::storage;
    return number != 0;
  }
  if (!take_file_number(in, number > 0 ? 1 : 0, is_safe)) return false;
  message.kind = FileMessage::Kind::stored;
  message.copies = static_cast<std::uint8_t>(number);
  message.is_safe = is_safe == 1;
  return true;
}

bool take_file_fields(std::uint8_t type, ByteReader& in, FileMessage& message) {
  if (type == FileMessage::offer_type) return true;
  if (type == FileMessage::state_type) return take_file_state(in, message);
  if (!take_file_number(in, message.file.size, message.offset)) return false;
  const std::uint64_t rest = message.file.size - message.offset;
  if (type == FileMessage::want_type) {
    message.kind = FileMessage::Kind::want;
    return take_file_number(in, std::min(rest, FileMessage::want_bytes_max), message.length);
  }
  if (in.left() == 0 || in.left() > FileMessage::piece_bytes_max || in.left() > rest) return false;
  message.kind = FileMessage::Kind::piece;
  message.bytes = in.rest();
  return type == FileMessage::piece_type;
}

}  // namespace

std::uint8_t FileMessage::type() const {
  if (kind == Kind::offer) return offer_type;
  if (kind == Kind::want) return want_type;
  return kind == Kind::piece ? piece_type : state_type;
}

std::string FileMessage::body() const {
  std::string out;
  put_varint(out, file.keyspace.size());
  out.append(file.keyspace).append(reinterpret_cast<const char*>(file.hash.data()), file.hash.size());
  put_varint(out, file.size);
  switch (kind) {
    case Kind::offer:
      break;
    case Kind::want:
      put_varint(out, offset);
      put_varint(out, length);
      break;
    case Kind::piece:
      put_varint(out, offset);
      out.append(bytes);
      break;
    case Kind::stored:
      put_varint(out, file_stored);
      put_varint(out, copies);
      put_varint(out, is_safe ? 1 : 0);
      break;
    case Kind::lacking:
      put_varint(out, file_lacking);
      break;
    case Kind::refused:
      put_varint(out, file_refused);
      put_varint(out, static_cast<std::uint64_t>(obstacle));
      break;
  }
  return out;
}

Result<FileMessage> FileMessage::decode(std::uint8_t type, std::string_view body) {
  ByteReader in(body);
  FileMessage message;
  if (!take_file_id(in, message.file) || !take_file_fields(type, in, message))
    return failure(Errc::malformed, "a message about a file is truncated, or has a number out of range");
  return message;
}

}  // namespace syncline
