// Reads the numbers and records on SQLite's pages: https://www.sqlite.org/fileformat2.html#record_format
//
// Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace syncline {

inline std::size_t number16(std::string_view page, std::size_t at) {
  return static_cast<std::size_t>(static_cast<std::uint8_t>(page[at])) << 8 |
         static_cast<std::uint8_t>(page[at + 1]);
}

inline std::uint32_t number32(std::string_view page, std::size_t at) {
  return static_cast<std::uint32_t>(number16(page, at) << 16 | number16(page, at + 2));
}

// Reads numbers and bytes from a record. Functions return false if the record is too short or has another
// type.
class CellReader {
 public:
  explicit CellReader(std::string_view bytes) : bytes_(bytes) {}

  bool varint(std::uint64_t& number) {
    number = 0;
    for (int i = 0; i < 9; ++i) {
      if (bytes_.empty()) return false;
      const auto byte = static_cast<std::uint8_t>(bytes_.front());
      bytes_.remove_prefix(1);
      number = i == 8 ? number << 8 | byte : number << 7 | (byte & 0x7fU);
      if (i < 8 && byte < 0x80) return true;
    }
    return true;
  }
  // Reads a column with this serial type, which must be an integer.
  bool integer(std::uint64_t type, std::int64_t& number) {
    constexpr std::size_t sizes[] = {0, 1, 2, 3, 4, 6, 8};
    number = type == 9 ? 1 : 0;
    if (type == 8 || type == 9) return true;
    if (type == 0 || type > 6 || bytes_.size() < sizes[type]) return false;
    auto bits = (static_cast<std::uint8_t>(bytes_.front()) & 0x80) != 0 ? ~std::uint64_t{0} : 0;
    for (std::size_t i = 0; i < sizes[type]; ++i) bits = bits << 8 | static_cast<std::uint8_t>(bytes_[i]);
    number = static_cast<std::int64_t>(bits);
    bytes_.remove_prefix(sizes[type]);
    return true;
  }
  // Reads a column with this serial type, which must be a blob.
  bool blob(std::uint64_t type, std::string_view& bytes) {
    if (type < 12 || type % 2 != 0 || (type - 12) / 2 > bytes_.size()) return false;
    bytes = bytes_.substr(0, static_cast<std::size_t>((type - 12) / 2));
    bytes_.remove_prefix(bytes.size());
    return true;
  }
  std::string_view take(std::size_t size) {
    const std::string_view taken = bytes_.substr(0, size);
    bytes_.remove_prefix(taken.size());
    return taken;
  }
  std::size_t left() const { return bytes_.size(); }

 private:
  std::string_view bytes_;
};

// Returns how many bytes of a record lie on this page. The rest is on other pages.
inline std::size_t local_bytes(std::size_t size, std::size_t usable, bool has_rowid = false) {
  const std::size_t most = has_rowid ? usable - 35 : (usable - 12) * 64 / 255 - 23;
  if (size <= most) return size;
  const std::size_t least = (usable - 12) * 32 / 255 - 23;
  const std::size_t some = least + (size - least) % (usable - 4);
  return some <= most ? some : least;
}

// Reads the serial types of a record's columns. Missing ones stay NULL.
inline bool read_types(CellReader& body, std::span<std::uint64_t> types) {
  const std::size_t size = body.left();
  std::uint64_t head_size = 0;
  if (!body.varint(head_size)) return false;
  const std::size_t taken = size - body.left();
  if (head_size < taken || head_size - taken > body.left()) return false;
  CellReader head(body.take(static_cast<std::size_t>(head_size) - taken));
  for (std::uint64_t& type : types)
    if (head.left() > 0 && !head.varint(type)) return false;
  return head.left() == 0;
}

}  // namespace syncline
