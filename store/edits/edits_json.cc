#include "store/edits/edits_json.h"

#include <utility>

#include "crdt/document/json_scalars.h"
#include "crdt/sequence/utf8.h"
#include "sync/rules/write_check.h"

namespace syncline {
namespace {

// A forged key may be any bytes.
void add_edit_text(std::string& json, std::string_view name, std::string_view text) {
  json.append(json.empty() ? "{\"" : ",\"").append(name).append("\":");
  const bool is_utf8 = sequence::measure(text).utf8 == text.size();
  document::append_string(json, is_utf8 ? std::string(text) : rules::shown_text(text));
}

}  // namespace

std::string EditsJson::of(const WaitingEdit& edit) const {
  std::string json;
  add_edit_text(json, "key", edit.key);
  return finish(std::move(json), edit.dot, edit.by, edit.rows);
}

std::string EditsJson::of(const Rejection& rejection) const {
  std::string json;
  add_edit_text(json, "id", rejection.id);
  add_edit_text(json, "code", rejection.code);
  add_edit_text(json, "reason", rejection.reason);
  add_edit_text(json, "at", rejection.at);
  add_edit_text(json, "key", rejection.edit_key);
  return finish(std::move(json), rejection.dot, rejection.by, rejection.rows);
}

std::string EditsJson::finish(std::string json, const std::optional<Dot>& dot, const std::string& by,
                              const std::vector<EditRow>& rows) const {
  add_edit_text(json, "version", dot ? version_text_(Version::up_to(*dot)) : "");
  add_edit_text(json, "by", by);
  append_edit_rows(json.append(",\"rows\":"), rows);
  return json + "}";
}

}  // namespace syncline
