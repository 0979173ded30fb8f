// Moves the headers of a text out of its runs, and puts them back. Private to the codec.
//
// A header is a unit that begins with 10xxxxxx (crdt/run.h). Its other bytes are numbers. Between the
// characters they disturb compression, so a chunk sends them apart. wire/README.md has the format.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "crdt/bytes.h"

namespace syncline {

class HeaderSplitter {
 public:
  // Appends whole units to `out`, but only the first byte of each header. Keeps the other bytes.
  void split(std::string_view units, std::string& out);

  // Return what was kept: the second byte of each header, and all later ones. The second bytes are nearly
  // random, but the later ones repeat.
  std::string_view second_bytes() const { return second_; }
  std::string_view later_bytes() const { return later_; }

 private:
  std::string second_;
  std::string later_;
};

class HeaderJoiner {
 public:
  // Overwrites `out`. All calls of join() together may get at most `split_bytes`.
  HeaderJoiner(std::string_view second_bytes, std::string_view later_bytes, std::size_t split_bytes,
               std::string& out);

  // Returns the units from which split() made these bytes, as a view into `out`. Returns an empty view if
  // they aren't `count` whole units, or if bytes of a header are missing.
  std::string_view join(std::string_view split, std::uint64_t count);
  // Returns whether join() has used all bytes of headers.
  bool is_done() const { return second_.empty() && later_.empty(); }

 private:
  bool add_header(char first);

  std::string_view second_;
  std::string_view later_;
  char* at_;  // The end of what was written to `out`.
};

}  // namespace syncline
