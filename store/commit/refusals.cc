// Decides which writes a replica takes after its disk has failed or filled up.
#include <optional>

#include "store/commit/committer.h"
#include "sync/transaction/removals.h"

namespace syncline {

std::optional<Error> Committer::refusal(const WriteAccess& access) {
  if (writer_.refusal() && writer_.ask_again(access.now().monotonic)) {
    access.engine().set_read_only(writer_.refusal().has_value());
    links_.wake_later();
    if (writer_.has_unsaved_doubts()) commit_later();
  }
  if (writer_.refusal()) return writer_.refusal();
  const auto logs = need_logs(access);
  return logs ? std::nullopt : std::optional(logs.error());
}

std::optional<Error> Committer::update_refusal(const WriteAccess& access) {
  std::optional<Error> refused = refusal(access);
  if (refused && writer_.takes_removals() && need_logs(access)) refused.reset();
  return refused;
}

std::optional<Error> Committer::admit_removal(const WriteAccess& access) {
  std::optional<Error> refused = update_refusal(access);
  if (!refused && writer_.refusal()) writer_.admit_removal();
  return refused;
}

void Committer::screen_update(Transaction& transaction) {
  if (!writer_.refusal() || transaction.failed()) return;
  only_removes(transaction) ? writer_.admit_removal() : transaction.fail(*writer_.refusal());
}

Result<void> Committer::need_logs(const WriteAccess& access) {
  if (writer_.state() == RecordWriter::State::in_memory || writer_.logs().is_loaded()) return {};
  auto loaded = writer_.logs().load(*writer_.store(), access.engine());
  file_.report_damage(access.engine(), log_);
  return loaded;
}

}  // namespace syncline
