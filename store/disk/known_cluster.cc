#include "store/disk/known_cluster.h"

#include <algorithm>

#include "fmt/core.h"

namespace syncline {
namespace {

constexpr std::size_t word_bytes_max = 300;  // A name of 253 bytes, a port, and some room.
constexpr std::string_view reached_word = "reached";
constexpr std::string_view told_word = "told";

// Removes the part of `text` up to and including `end`. Returns it without `end`.
std::string_view take_until(std::string_view& text, char end) {
  const std::size_t at = text.find(end);
  const std::string_view part = text.substr(0, at);
  text.remove_prefix(at == std::string_view::npos ? text.size() : at + 1);
  return part;
}

}  // namespace

bool is_address_word(std::string_view text) {
  return !text.empty() && text.size() <= word_bytes_max &&
         std::none_of(text.begin(), text.end(), [](unsigned char byte) { return byte <= ' '; });
}

Error KnownCluster::refusal() const {
  return Error{Errc::wrong_cluster, "this store belongs to cluster \"" + *name + "\""};
}

void KnownCluster::note(const Record& record) {
  if (record.cluster) name = record.cluster;
  if (record.addresses) addresses = *record.addresses;
}

std::string to_text(std::span<const NodeAddress> addresses) {
  std::string text;
  for (const NodeAddress& one : addresses)
    text += fmt::format("{} {} {}\n", one.address, one.store, one.reached ? reached_word : told_word);
  return text;
}

std::vector<NodeAddress> addresses_from(std::string_view text) {
  std::vector<NodeAddress> addresses;
  while (!text.empty()) {
    std::string_view line = take_until(text, '\n');
    const std::string_view address = take_until(line, ' ');
    const std::string_view store = take_until(line, ' ');
    if (is_address_word(address) && is_address_word(store) && (line == reached_word || line == told_word))
      addresses.push_back({std::string(address), std::string(store), line == reached_word});
  }
  return addresses;
}

}  // namespace syncline
