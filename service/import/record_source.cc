#include "service/import/record_source.h"

#include <cstdint>
#include <utility>

#include "service/import/messages.h"

namespace syncline::service {

void check_is_record(const document::JsonNode& value, std::size_t line) {
  if (!value.is_object())
    throw wrong_line(
        line, R"(a record must be an object, like {"id":7,"item":"tea"}; syncline doc put stores any JSON)");
}

SourceRecord record_of(document::JsonTree tree, std::size_t line) {
  SourceRecord record{std::move(tree), nullptr, line};
  record.json = &record.tree.root();
  check_is_record(*record.json, line);
  return record;
}

SourceRecord record_of_text(std::string_view json, std::size_t line) {
  return record_of(or_refuse(document::JsonTree::parse(json, {UINT16_MAX, SIZE_MAX})), line);
}

}  // namespace syncline::service
