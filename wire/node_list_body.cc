// The body of NodeList. It is short for many devices of one hub: each entry names its hub only if the
// previous one has another. Tags are in a field of their own.
#include <algorithm>

#include "wire/body.h"

namespace syncline {
namespace {

constexpr char asks = 1;
constexpr char restarts = 2;

tl::unexpected<Error> ends_early() { return failure(Errc::malformed, "list of nodes: cut short"); }

void put_id(std::string& out, const NodeList::Id& id) {
  out.append(reinterpret_cast<const char*>(id.data()), id.size());  // Bytes as characters.
}

void put_ids(std::string& out, const std::vector<NodeList::Id>& ids) {
  put_varint(out, ids.size());
  for (const NodeList::Id& id : ids) put_id(out, id);
}

void put_text(std::string& out, const std::string& text) {
  put_varint(out, text.size());
  out += text;
}

bool take_id(ByteReader& in, NodeList::Id& id) {
  const auto bytes = in.take(id.size());
  if (bytes) std::copy(bytes->begin(), bytes->end(), id.begin());
  return bytes.has_value();
}

// Returns how many entries follow.
Result<std::size_t> take_count(ByteReader& in) {
  const auto count = in.varint();
  if (!count) return ends_early();
  if (*count > NodeList::nodes_max) return failure(Errc::limit, "list of nodes: too many nodes");
  return static_cast<std::size_t>(*count);
}

Result<void> take_ids(ByteReader& in, std::vector<NodeList::Id>& ids) {
  const auto count = take_count(in);
  if (!count) return tl::unexpected(count.error());
  for (std::size_t i = 0; i < *count; ++i)
    if (!take_id(in, ids.emplace_back())) return ends_early();
  return {};
}

Result<void> take_text(ByteReader& in, std::string& text) {
  const auto size = in.varint();
  if (size && *size > NodeList::text_bytes_max) return failure(Errc::limit, "list of nodes: text too long");
  const auto bytes = size ? in.take(*size) : std::nullopt;
  if (!bytes) return ends_early();
  if (!std::all_of(bytes->begin(), bytes->end(), [](char c) { return c > ' ' && c <= '~'; }))
    return failure(Errc::malformed, "list of nodes: invalid character");
  text = *bytes;
  return {};
}

Result<void> take_entry(ByteReader& in, const NodeList::Id& previous_hub, NodeList::Entry& entry) {
  entry.hub = previous_hub;
  if (!take_id(in, entry.node)) return ends_early();
  const auto has_other_hub = in.take(1);
  if (!has_other_hub) return ends_early();
  if (static_cast<std::uint8_t>(has_other_hub->front()) > 1)
    return failure(Errc::malformed, "list of nodes: unknown flags");
  if (has_other_hub->front() != 0 && !take_id(in, entry.hub)) return ends_early();
  if (auto taken = take_text(in, entry.name); !taken) return taken;
  if (auto taken = take_text(in, entry.address); !taken) return taken;
  const auto age = in.varint();
  if (!age) return ends_early();
  entry.age_ms = *age;
  return {};
}

// Place 0 stands for the sender, and each further one for an entry.
void put_tags(std::string& out, std::size_t place, const NodeList::Tags& tags) {
  if (tags.revision == 0) return;
  put_varint(out, place);
  put_varint(out, tags.revision);
  put_varint(out, tags.values.size());
  for (const auto& [name, value] : tags.values) {
    put_text(out, name);
    put_text(out, value);
  }
}

// Takes its size off `bytes_left`, and copies nothing.
Result<std::string_view> take_tag_text(ByteReader& in, std::size_t& bytes_left) {
  const auto size = in.varint();
  if (size && *size > bytes_left) return failure(Errc::limit, "list of nodes: tags too long");
  const auto bytes = size ? in.take(*size) : std::nullopt;
  if (!bytes) return ends_early();
  bytes_left -= bytes->size();
  return *bytes;
}

Result<void> take_tags(ByteReader& in, NodeList::Tags& tags) {
  const auto revision = in.varint();
  const auto count = in.varint();
  if (!revision || !count) return ends_early();
  if (*revision == 0) return failure(Errc::malformed, "list of nodes: tags without a revision");
  if (*count > NodeList::Tags::count_max) return failure(Errc::limit, "list of nodes: too many tags");
  tags.revision = *revision;
  std::size_t bytes_left = NodeList::Tags::bytes_max;
  for (std::uint64_t i = 0; i < *count; ++i) {
    const auto name = take_tag_text(in, bytes_left);
    const auto value = name ? take_tag_text(in, bytes_left) : name;
    if (!value) return tl::unexpected(value.error());
    if (!NodeList::Tags::is_name(*name) || !NodeList::Tags::is_value(*value) ||
        !tags.values.emplace(*name, *value).second)
      return failure(Errc::malformed, "list of nodes: invalid tag");
  }
  return {};
}

}  // namespace

void put_node_list(std::string& out, const NodeList& list) {
  out.push_back(static_cast<char>((list.asks ? asks : 0) | (list.restarts ? restarts : 0)));
  put_varint(out, list.present.size());
  NodeList::Id hub{};
  for (const NodeList::Entry& entry : list.present) {
    put_id(out, entry.node);
    const bool other = entry.hub != hub;
    out.push_back(other ? '\1' : '\0');
    if (other) put_id(out, entry.hub);
    hub = entry.hub;
    put_text(out, entry.name);
    put_text(out, entry.address);
    put_varint(out, entry.age_ms);
  }
  put_ids(out, list.gone);
  put_ids(out, list.left);
}

Result<void> take_node_list(std::string_view body, NodeList& list) {
  ByteReader in(body);
  const auto flags = in.take(1);
  if (!flags) return ends_early();
  if (static_cast<std::uint8_t>(flags->front()) > (asks | restarts))
    return failure(Errc::malformed, "list of nodes: unknown flags");
  list.asks = (flags->front() & asks) != 0;
  list.restarts = (flags->front() & restarts) != 0;
  const auto count = take_count(in);
  if (!count) return tl::unexpected(count.error());
  NodeList::Id hub{};
  for (std::size_t i = 0; i < *count; ++i) {
    NodeList::Entry& entry = list.present.emplace_back();
    if (auto taken = take_entry(in, hub, entry); !taken) return taken;
    hub = entry.hub;
  }
  if (auto taken = take_ids(in, list.gone); !taken) return taken;
  if (auto taken = take_ids(in, list.left); !taken) return taken;
  if (in.left() != 0) return failure(Errc::malformed, "list of nodes: bytes left over");
  return {};
}

std::string node_list_tags(const NodeList& list) {
  std::string out;
  put_tags(out, 0, list.tags);
  for (std::size_t i = 0; i < list.present.size(); ++i) put_tags(out, i + 1, list.present[i].tags);
  return out;
}

Result<void> take_node_list_tags(std::string_view bytes, NodeList& list) {
  ByteReader in(bytes);
  for (std::size_t next = 0; in.left() > 0;) {
    const auto place = in.varint();
    if (!place) return ends_early();
    if (*place < next || *place > list.present.size())
      return failure(Errc::malformed, "list of nodes: tags out of place");
    const auto index = static_cast<std::size_t>(*place);
    if (auto taken = take_tags(in, index == 0 ? list.tags : list.present[index - 1].tags); !taken)
      return taken;
    next = index + 1;
  }
  return {};
}

}  // namespace syncline
