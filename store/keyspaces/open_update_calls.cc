#include "store/keyspaces/open_update.h"

#include <algorithm>
#include <string>
#include <utility>

#include "store/dropping/former_data.h"
#include "store/replica/replica_state.h"
#include "sync/agreed/names.h"

namespace syncline {

// locked -> open -> ended, or locked -> ended if open() fails.
class OpenUpdate::Writing {
 public:
  Writing(std::shared_ptr<ReplicaState> state, KeyspaceSlot& slot, std::optional<std::string> token)
      : token_(std::move(token)), slot_(slot), turn_(announced(std::move(state))) {
    if (turn_->has_store) turn_->callers.arrive();
  }
  ~Writing() {
    if (!transaction_) return;
    drop_writes();
    turn_.finish();
  }
  Writing(const Writing&) = delete;
  Writing& operator=(const Writing&) = delete;

  Result<void> open() {
    if (turn_->find(slot_) == nullptr) return turn_.fail(slot_.problem);
    if (token_) repeated_ = repeated_update(*turn_, slot_, *token_);
    if (!repeated_)
      if (const auto refused = turn_->update_refusal()) return turn_.fail(*refused);
    lacks_data_ = !slot_.is_whole && begin_without_former_data(*turn_, slot_);
    if (turn_->has_store) pausing_.emplace(turn_->mutex.base());
    bytes_before_ = turn_->engine->leaf_memory_bytes(*slot_.keyspace);
    transaction_.emplace(turn_->engine->begin(*slot_.keyspace, {.wall = turn_->keeper.wall_time()}));
    return {};
  }

  Transaction& transaction() { return *transaction_; }
  bool is_repeated() const { return repeated_.has_value(); }

  Result<Version> commit() {
    if (repeated_) drop_writes();
    Result<Version> written = repeated_ ? *repeated_ : apply_writes();
    if (repeated_ && turn_->schedule.gathers()) return turn_.finish(std::move(written));
    if (!turn_->has_store) {
      if (turn_->engine->has_events()) static_cast<void>(turn_->drain_engine());  // Only a file can fail.
      return turn_.finish(std::move(written));
    }
    // Even an update that wrote nothing waits, because its result may rest on changes that aren't on disk.
    const Result<void> stored = turn_.finish_update();
    return stored ? std::move(written) : tl::unexpected(stored.error());
  }

 private:
  static std::shared_ptr<ReplicaState> announced(std::shared_ptr<ReplicaState> state) {
    if (state->has_store) state->callers.announce();
    return state;
  }

  void drop_writes() {
    transaction_.reset();
    pausing_.reset();
  }

  Result<Version> apply_writes() {
    turn_->screen_update(*transaction_);
    turn_->links.wake_later();
    Result<Version> written =
        lacks_data_ ? commit_without_former_data(*turn_->engine, slot_.name, *std::move(transaction_))
                    : turn_->engine->commit(*std::move(transaction_));
    drop_writes();
    if (written && token_) {
      turn_->writer.tokens().remember(slot_.life, *token_);
      if (turn_->has_store) turn_->writer.tokens().store_later(slot_.life, slot_.name, *std::move(token_));
    }
    const std::size_t bytes = turn_->engine->leaf_memory_bytes(*slot_.keyspace);
    if (turn_->has_store) turn_->schedule.add(std::max(bytes, bytes_before_) - bytes_before_);
    return written;
  }

  std::optional<std::string> token_;
  KeyspaceSlot& slot_;
  Turn turn_;
  std::optional<FairLock::Pausing> pausing_;
  std::optional<Transaction> transaction_;  // Exists while the update is open.
  std::size_t bytes_before_ = 0;
  std::optional<Version> repeated_;  // The answer, if the token is known.
  bool lacks_data_ = false;          // See begin_without_former_data().
};

Result<OpenUpdate> OpenUpdate::begin(Keyspace keyspace, std::optional<std::string_view> token) {
  const bool has_bad_token = token && (token->empty() || token->size() > Keyspace::token_bytes_max);
  if (has_bad_token || keyspace.state_->mutex.is_inside() || keyspace.name() == members_keyspace ||
      is_local_keyspace(keyspace.name()) || has_votes(keyspace.name())) {
    const auto nothing = [](Update&) {};  // update() refuses these calls, too, and has the messages.
    return tl::unexpected((token ? keyspace.update(*token, nothing) : keyspace.update(nothing)).error());
  }
  auto writing = std::make_unique<Writing>(std::move(keyspace.state_), *keyspace.slot_,
                                           token ? std::optional<std::string>(*token) : std::nullopt);
  if (auto opened = writing->open(); !opened) return tl::unexpected(std::move(opened).error());
  return OpenUpdate(std::move(writing));
}

OpenUpdate::OpenUpdate(std::unique_ptr<Writing> writing) : writing_(std::move(writing)) {}
OpenUpdate::OpenUpdate(OpenUpdate&&) noexcept = default;
OpenUpdate::~OpenUpdate() = default;

Transaction& OpenUpdate::transaction() { return writing_->transaction(); }
bool OpenUpdate::is_repeated() const { return writing_->is_repeated(); }
Result<Version> OpenUpdate::commit() { return std::exchange(writing_, nullptr)->commit(); }

}  // namespace syncline
