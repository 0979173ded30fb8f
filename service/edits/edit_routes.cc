#include "service/edits/edit_routes.h"

#include <absl/strings/escaping.h>

#include "service/api/writes.h"
#include "store/edits/edits_json.h"

namespace syncline::service {
namespace {

Version edit_version_of(const Call& call) {
  const std::string text = call.required("version");
  if (std::string bytes; absl::WebSafeBase64Unescape(text, &bytes))
    if (auto version = Version::from_bytes(bytes); version && !version->empty()) return *std::move(version);
  throw invalid(fmt::format("version takes what a write has answered, not \"{}\"", text));
}

}  // namespace

std::string edit_version_text(const Version& version) {
  return absl::WebSafeBase64Escape(version.to_bytes());
}

Response get_edits(Call& call) {
  const std::vector<WaitingEdit> edits = or_refuse(call.keyspace().waiting_edits());
  return {.body = fmt::format("{{\"edits\":{}}}\n", EditsJson(edit_version_text).of_all(edits))};
}

Response get_verdict(Call& call) {
  const Version version = edit_version_of(call);
  const std::optional<Rejection> rejection =
      or_refuse(call.keyspace().judged(version, call.wait_of("timeout")));
  // The wait can take minutes, and the answer has data.
  if (!call.daemon.gate.watch(call.caller)())
    throw Refusal(Errc::denied, "the token or its access has changed meanwhile: try again");
  return {.body = fmt::format("{{\"accepted\":{},\"rejection\":{}}}\n", !rejection,
                              rejection ? EditsJson(edit_version_text).of(*rejection) : "null")};
}

Response get_rejections(Call& call) {
  const std::vector<Rejection> rejections = or_refuse(call.keyspace().rejections());
  return {.body = fmt::format("{{\"rejections\":{}}}\n", EditsJson(edit_version_text).of_all(rejections))};
}

Response delete_rejection(Call& call) {
  admit(call);
  const std::string id = call.required("id");
  Keyspace keyspace = call.keyspace();
  const Result<Version> dismissed = keyspace.dismiss_rejection(id);
  if (!dismissed && dismissed.error().code == Errc::invalid_argument && keyspace.is_judged())
    throw not_found(fmt::format("rejection \"{}\"", id));
  or_refuse(dismissed);
  return json_response(Json::object());
}

}  // namespace syncline::service
