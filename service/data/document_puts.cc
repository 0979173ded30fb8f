#include "service/data/document_puts.h"

#include <cstddef>
#include <string>
#include <utility>

#include "crdt/document/json_tree.h"
#include "service/data/document_operations.h"

namespace syncline::service {

std::optional<Operations> parse_document_puts(std::string_view text) {
  constexpr std::size_t bytes_max = std::size_t{4} << 20;  // A longer text may have too many values.
  if (text.size() > bytes_max || !text.starts_with(R"([{"type":"document",)")) return std::nullopt;
  const auto tree = document::JsonTree::parse(text);
  if (!tree) return std::nullopt;
  Operations puts;
  for (const document::JsonNode& put : tree->root().children()) {
    const auto members = put.children();  // Sorted by name.
    const bool is_put = members.size() == 3 && members[0].name() == "put" &&
                        members[0].kind() == document::JsonKind::string && members[1].name() == "type" &&
                        members[1].text() == R"("document")" && members[2].name() == "value";
    auto key = is_put ? name_of(members[0].string()) : std::nullopt;
    if (!key) return std::nullopt;
    puts.edit(typed_document_put(*std::move(key), std::string(members[2].text())));
  }
  return puts;
}

}  // namespace syncline::service
