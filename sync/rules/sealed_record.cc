#include "sync/rules/sealed_record.h"

#include <cstdint>

#include "crdt/document/json_tree.h"
#include "crdt/document/layout.h"
#include "crdt/leaf_key.h"
#include "fmt/core.h"
#include "sync/rules/leaf_place.h"
#include "sync/state/sha256.h"

namespace syncline::rules {
namespace {

std::string seal_of(std::string_view json) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string seal = "-";
  for (const std::uint8_t byte : Sha256::of(json)) seal.append({digits[byte >> 4U], digits[byte & 15U]});
  return seal;
}

}  // namespace

Result<SealedRecord> SealedRecord::of(std::string_view stem, std::string_view json) {
  const auto tree = document::JsonTree::parse(json);
  if (!tree) return tl::unexpected(tree.error());
  const std::string_view text = tree->root().text();
  if (text.size() > document::piece_bytes_max)
    return failure(Errc::too_large,
                   fmt::format("a sealed record has at most 16 KiB, not {} bytes: split it", text.size()));
  return SealedRecord{std::string(stem) + seal_of(text), std::string(text)};
}

bool SealedRecord::fits(std::string_view key, std::string_view json) {
  return json.size() <= document::piece_bytes_max &&
         document::Held::from(json).form == document::Form::value && key.ends_with(seal_of(json));
}

void SealedRecord::write(Transaction& transaction) const {
  const std::string root = std::string(Place(key).path()).append(root_step);
  transaction.put(transaction.open(root), transaction.hlc(), json);
}

}  // namespace syncline::rules
