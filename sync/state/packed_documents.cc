#include "sync/state/packed_documents.h"

#include <cstdint>

#include "crdt/bytes.h"
#include "crdt/leaf_key.h"

namespace syncline {
namespace {

constexpr std::uint8_t removed_bit = 0x80;
constexpr std::size_t packed_head_bytes = 2;
constexpr std::string_view packed_element_end{"\0\1", 2};

// Returns nothing unless the key begins with that of a document.
std::string_view packed_prefix(std::string_view leaf) {
  const std::size_t end = leaf.find(packed_element_end);
  const bool is_document =
      end < leaf.size() && leaf.substr(end + 2).starts_with(static_cast<char>(Type::document));
  return is_document ? leaf.substr(0, end + 3) : std::string_view();
}

struct PackedField {
  // Takes the next leaf that isn't removed. Its value is empty if there is none.
  static PackedField take(std::string_view& entry) {
    while (!entry.empty()) {
      const auto first = static_cast<std::uint8_t>(entry[0]);
      const std::string_view name(entry.data() + packed_head_bytes, first % removed_bit);
      const std::string_view value(name.data() + name.size(), static_cast<std::uint8_t>(entry[1]));
      entry.remove_prefix(packed_head_bytes + name.size() + value.size());
      if (first < removed_bit) return {name, value};
    }
    return {};
  }
  static PackedField find(std::string_view entry, std::string_view name) {
    if (!name.ends_with(packed_element_end)) return {};
    name.remove_suffix(packed_element_end.size());
    for (;;)
      if (const PackedField field = take(entry); field.value.empty() || field.name == name) return field;
  }

  std::string_view name, value;
};

}  // namespace

bool PackedDocuments::add(std::string_view leaf, std::string_view value) {
  constexpr std::size_t entry_bytes_max = 2'048;  // A search reads an entry from its start.
  if (open_prefix_.empty() || !leaf.starts_with(open_prefix_)) {
    const std::string_view prefix = packed_prefix(leaf);
    if (prefix <= open_prefix_ || prefix.size() > prefix_bytes_max) return false;
    finish();
    open_prefix_ = prefix;
  }
  std::string_view name = leaf.substr(open_prefix_.size());
  if (!name.ends_with(packed_element_end)) return false;
  name.remove_suffix(packed_element_end.size());
  if (name.size() > name_bytes_max || value.size() > UINT8_MAX || open_entry_.size() > entry_bytes_max)
    return false;
  open_entry_ += static_cast<char>(name.size());
  open_entry_ += static_cast<char>(value.size());
  open_entry_.append(name).append(value);
  return true;
}

void PackedDocuments::finish() {
  if (!open_entry_.empty()) entries_.put(open_prefix_, open_entry_);
  open_entry_.clear();
}

std::string_view PackedDocuments::find(std::string_view leaf) const {
  const std::string_view prefix = packed_prefix(leaf);
  if (prefix.empty()) return {};
  return PackedField::find(entries_.find(prefix).value_or(""), leaf.substr(prefix.size())).value;
}

void PackedDocuments::remove(std::string_view leaf) {
  const std::string_view prefix = packed_prefix(leaf);
  const std::span<char> bytes = entries_.find_to_change(prefix);
  std::string_view entry(bytes.data(), bytes.size());
  const PackedField field = PackedField::find(entry, leaf.substr(prefix.size()));
  if (field.value.empty()) return;
  bytes[static_cast<std::size_t>(field.name.data() - entry.data()) - packed_head_bytes] =
      static_cast<char>(field.name.size() | removed_bit);
  if (PackedField::take(entry).value.empty()) entries_.erase(prefix);
}

// ---- scans ----

PackedDocuments::Cursor::Cursor(const PackedDocuments& documents, std::string_view from) {
  const std::string_view prefix = packed_prefix(from);
  entry_ = documents.entries_.lower_bound(prefix.empty() ? from : prefix);
  enter();
  next();
  while (valid() && key() < from) next();
}

void PackedDocuments::Cursor::enter() {
  if (!valid()) return;
  rest_ = entry_.value();
  copy_bytes(key_.data(), entry_.key());
}

void PackedDocuments::Cursor::next() {
  for (; valid(); entry_.next(), enter()) {
    const PackedField field = PackedField::take(rest_);
    if (field.value.empty()) continue;
    copy_bytes(copy_bytes(key_.data() + entry_.key().size(), field.name), packed_element_end);
    key_size_ = entry_.key().size() + field.name.size() + packed_element_end.size();
    value_ = field.value;
    return;
  }
}

}  // namespace syncline
