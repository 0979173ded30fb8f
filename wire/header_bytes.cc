#include "wire/header_bytes.h"

#include "crdt/run.h"

namespace syncline {

void HeaderSplitter::split(std::string_view units, std::string& out) {
  while (!units.empty()) {
    const std::size_t ascii = ascii_prefix(units);
    const std::string_view part = units.substr(0, ascii > 0 ? ascii : unit_size(units.front()));
    units.remove_prefix(part.size());
    if (part.size() > 1 && continues_character(part.front())) {
      out.push_back(part[0]);
      second_.push_back(part[1]);
      later_.append(part.substr(2));
    } else {
      out.append(part);
    }
  }
}

HeaderJoiner::HeaderJoiner(std::string_view second_bytes, std::string_view later_bytes,
                           std::size_t split_bytes, std::string& out)
    : second_(second_bytes), later_(later_bytes) {
  out.resize(split_bytes + second_.size() + later_.size());
  at_ = out.data();
}

[[gnu::flatten]] std::string_view HeaderJoiner::join(std::string_view split, std::uint64_t count) {
  const char* const begin = at_;
  std::uint64_t units = 0;
  while (!split.empty()) {
    if (continues_character(split.front())) {
      if (!add_header(split.front())) return {};
      split.remove_prefix(1);
      ++units;
      continue;
    }
    const std::size_t ascii = ascii_prefix(split);
    const std::size_t size = ascii > 0 ? ascii : unit_size(split.front());
    if (size > split.size()) return {};
    at_ = copy_bytes(at_, {split.data(), size});
    split.remove_prefix(size);
    units += ascii > 0 ? ascii : 1;
  }
  return units == count ? std::string_view(begin, at_) : std::string_view();
}

inline bool HeaderJoiner::add_header(char first) {
  *at_++ = first;
  const std::size_t size = unit_size(first);
  if (size == 1) return true;
  if (second_.empty() || later_.size() < size - 2) return false;
  *at_++ = second_.front();
  at_ = copy_bytes(at_, {later_.data(), size - 2});
  second_.remove_prefix(1);
  later_.remove_prefix(size - 2);
  return true;
}

}  // namespace syncline
