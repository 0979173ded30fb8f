// The edits of judged keyspaces. src/linked/edits.ts has the other side, and waits.cc waits for verdicts.
#include <string>

#include "bindings/js/module/boundary.h"
#include "bindings/js/module/keyspace_handle.h"
#include "store/edits/edits_json.h"
#include "store/edits/judge_access.h"

namespace syncline::web {
namespace {

// JavaScript has a Change instead of a version.
std::string no_version_text(const Version& /*version*/) { return {}; }

template <class Item>
int answer_edits(const Result<std::vector<Item>>& items) {
  if (items) answer().json(EditsJson(no_version_text).of_all(*items));
  return status(items);
}

}  // namespace

SYNCLINE_CALL(edits_judged) bool edits_judged(KeyspaceHandle* handle) {
  return handle->keyspace().is_judged();
}

SYNCLINE_CALL(edits_waiting) int edits_waiting(KeyspaceHandle* handle) {
  return answer_edits(handle->keyspace().waiting_edits());
}

SYNCLINE_CALL(edits_rejected) int edits_rejected(KeyspaceHandle* handle) {
  return answer_edits(handle->keyspace().rejections());
}

SYNCLINE_CALL(edits_revision) double edits_revision(KeyspaceHandle* handle) {
  return handle->edits_revision();
}

// Answers the version of the last change that this handle made.
SYNCLINE_CALL(edits_last) void edits_last(KeyspaceHandle* handle) {
  answer().bytes(handle->last_change().to_bytes());
}

// Returns the counter of the last change's dot. If the actor is new, negates it, and answers the actor.
SYNCLINE_CALL(edits_last_dot) double edits_last_dot(KeyspaceHandle* handle) {
  const auto counter = static_cast<double>(handle->last_dot().counter);
  if (!handle->has_new_actor()) return counter;
  answer().bytes(handle->last_dot().actor.view());
  return -counter;
}

// Input: a keyspace. Fails if a hub lets the keeper only read there, because it lacks the option `judged`.
SYNCLINE_CALL(keeper_check_judged) int keeper_check_judged(Replica* keeper) {
  const auto keyspace = keeper->find_keyspace(Input().bytes());
  return keyspace ? status(JudgeAccess::check_option(*keyspace)) : 0;
}

}  // namespace syncline::web
