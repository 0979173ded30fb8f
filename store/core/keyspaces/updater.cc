#include "store/core/keyspaces/updater.h"

#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "sync/engine.h"
#include "sync/names/names.h"
#include "sync/own/printed_token.h"

namespace syncline {

std::optional<Error> why_no_update(const KeyspaceSlot& slot, const std::string_view* token) {
  if (token != nullptr &&
      (token->empty() || PrintedToken::of(*token).name.size() > Keyspace::token_bytes_max))
    return Error{Errc::invalid_argument, "a token has 1 to 256 bytes"};
  if (slot.name == members_keyspace) return system_error();
  if (is_local_keyspace(slot.name)) return aside_error();
  if (!has_votes(slot.name)) return std::nullopt;
  return Error{Errc::invalid_argument, "only Keyspace::agree() writes to the votes of an agreed keyspace"};
}

// Like run(), but also remembers the token, if there is one.
Result<Version> Updater::write_to(const WriteAccess& access, KeyspaceSlot& slot,
                                  const std::string_view* token, Write write) {
  const LongWrite long_write(access);
  const KeyspaceState& keyspace = slot.keyspace(access);
  const std::size_t before = access.engine().leaf_memory_bytes(keyspace);
  Result<Version> written = run(access, slot, write);
  if (written && token != nullptr) keyspaces_.add_token(slot, *token);
  committer_.note_growth(before, access.engine().leaf_memory_bytes(keyspace));
  return written;
}

Result<Version> Updater::write_and_commit(Turn& turn, KeyspaceSlot& slot, const std::string_view* token,
                                          Write write) {
  committer_.begin_update();
  auto access = slot.enter(turn.lock());
  if (!access) return turn.fail(access.error());
  const auto earlier = token != nullptr ? repeated(*access, slot, *token) : std::nullopt;
  if (earlier && committer_.gathers()) return turn.finish(Result<Version>(*earlier));
  if (!earlier)
    if (const auto refused = committer_.update_refusal(*access, slot.keyspace(*access)))
      return turn.fail(*refused);
  Result<Version> written = earlier ? *earlier : write_to(*access, slot, token, write);
  // Even an update that wrote nothing waits, because its result may rest on changes that aren't on disk yet.
  const Result<void> stored = turn.finish_update(std::move(*access));
  if (!stored) return tl::unexpected(stored.error());
  return written;
}

void Updater::write_batch(const std::shared_ptr<Turns>& turns,
                          absl::FunctionRef<std::vector<BatchedUpdate>()> take, Notifier::Room room) {
  committer_.announce_update();
  Turn turn(turns);
  committer_.begin_update();
  std::vector<BatchedUpdate> batch = take();
  std::vector<Result<Version>> results;
  results.reserve(batch.size());
  for (const BatchedUpdate& update : batch) results.push_back(write_in_batch(turn.lock(), update));
  const Result<void> stored =
      turn.is_open() ? turn.finish_update(turn.open_access(), room) : turn.finish(Result<void>());
  for (std::size_t i = 0; i < batch.size(); ++i) {
    batch[i].write = nullptr;  // What it owns may not outlive the completion.
    batch[i].done(stored ? std::move(results[i]) : tl::unexpected(stored.error()));
  }
}

Result<Version> Updater::write_in_batch(ReplicaLock& lock, const BatchedUpdate& update) {
  KeyspaceSlot& slot = *update.slot;
  const std::string_view text = update.token ? std::string_view(*update.token) : std::string_view();
  const std::string_view* const token = update.token ? &text : nullptr;
  if (auto refused = why_no_update(slot, token)) return tl::unexpected(std::move(*refused));
  const auto access = slot.enter(lock);
  if (!access) return tl::unexpected(access.error());
  if (token != nullptr)
    if (auto earlier = repeated(*access, slot, *token)) return *std::move(earlier);
  if (const auto refused = committer_.update_refusal(*access, slot.keyspace(*access)))
    return tl::unexpected(*refused);
  return write_to(*access, slot, token, update.write);
}

Result<void> Updater::rehearse(const WriteAccess& access, KeyspaceSlot& slot, Write write) {
  const bool is_partial = lacks_data(access, slot);
  Transaction transaction = begin(access, slot);
  write_inside(access, transaction, write);
  if (is_partial && transaction.depends_on_state()) return tl::unexpected(former_data_error(slot.name));
  return access.engine().rehearse(slot.keyspace(access), transaction);
}

std::optional<Result<Version>> Updater::repeated(const WriteAccess& access, const KeyspaceSlot& slot,
                                                 std::string_view token) const {
  if (const auto print = keyspaces_.tokens().print_of(slot.life(), PrintedToken::of(token).name))
    return answer_to_repetition(token, *print, access.engine().version(slot.keyspace(access)));
  return repeated_since_drop(access, links_, slot.name, token);
}

}  // namespace syncline
