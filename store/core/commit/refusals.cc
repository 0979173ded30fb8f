// Decides which writes a replica takes after its disk has failed or filled up.
#include <optional>

#include "store/core/commit/committer.h"
#include "sync/transaction/removals.h"

namespace syncline {

void Committer::ask_store_again(const WriteAccess& access) {
  if (!writer_.refusal() || !writer_.ask_again(access.now().monotonic)) return;
  access.engine().set_read_only(writer_.refusal().has_value());
  links_.wake_later();
  if (writer_.has_unsaved_doubts()) commit_later();
}

std::optional<Error> Committer::refusal(const WriteAccess& access) {
  ask_store_again(access);
  if (writer_.refusal()) return writer_.refusal();
  const auto logs = need_logs(access);
  return logs ? std::nullopt : std::optional(logs.error());
}

std::optional<Error> Committer::update_refusal(const WriteAccess& access, const KeyspaceState& keyspace) {
  ask_store_again(access);
  if (writer_.refusal())
    return writer_.takes_removals() && need_logs(access) ? std::nullopt : writer_.refusal();
  const auto logs = need_logs_for_update(access, keyspace);
  return logs ? std::nullopt : std::optional(logs.error());
}

std::optional<Error> Committer::admit_removal(const WriteAccess& access) {
  std::optional<Error> refused = refusal(access);
  if (refused && writer_.takes_removals() && need_logs(access)) refused.reset();
  if (!refused && writer_.refusal()) writer_.admit_removal();
  return refused;
}

void Committer::screen_update(Transaction& transaction) {
  if (!writer_.refusal() || transaction.failed()) return;
  only_removes(transaction) ? writer_.admit_removal() : transaction.fail(*writer_.refusal());
}

}  // namespace syncline
