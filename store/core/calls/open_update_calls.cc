#include <string>
#include <utility>

#include "store/core/keyspaces/open_update.h"
#include "store/core/replica_state.h"
#include "sync/names/names.h"
#include "sync/transaction/second_types.h"

namespace syncline {

// locked -> open -> ended, or locked -> ended if open() fails.
class OpenUpdate::Writing {
 public:
  Writing(std::shared_ptr<Turns> turns, Committer& committer, SlotTable& keyspaces, Updater& updater,
          KeyspaceSlot& slot, std::optional<std::string> token)
      : committer_(committer),
        keyspaces_(keyspaces),
        updater_(updater),
        token_(std::move(token)),
        slot_(slot),
        turn_(announced(std::move(turns))) {
    committer_.begin_update();
  }
  ~Writing() {
    if (!transaction_) return;
    drop_writes();
    turn_.finish();
  }
  Writing(const Writing&) = delete;
  Writing& operator=(const Writing&) = delete;

  Result<void> open() {
    const auto access = slot_.enter(turn_.lock());
    if (!access) return turn_.fail(access.error());
    if (const auto refused = committer_.app_gate().write_refusal(slot_.name)) return turn_.fail(*refused);
    if (token_) repeated_ = updater_.repeated(*access, slot_, *token_);
    if (!repeated_)
      if (const auto refused = committer_.update_refusal(*access, slot_.keyspace(*access)))
        return turn_.fail(*refused);
    lacks_data_ = updater_.lacks_data(*access, slot_);
    if (committer_.has_store()) long_write_.emplace(*access);
    bytes_before_ = access->engine().leaf_memory_bytes(slot_.keyspace(*access));
    transaction_.emplace(Updater::begin(*access, slot_));
    return {};
  }

  Transaction& transaction() { return *transaction_; }
  bool is_repeated() const { return repeated_.has_value(); }

  Result<Version> commit() {
    WriteAccess access = turn_.open_access();
    if (repeated_) drop_writes();
    Result<Version> written = repeated_ ? *repeated_ : apply_writes(access);
    if (repeated_ && committer_.gathers()) return turn_.finish(std::move(written));
    if (!committer_.has_store()) {
      committer_.end_update_in_memory(std::move(access));
      turn_.finish(Notifier::Room::needed);
      return written;
    }
    // Even an update that wrote nothing waits, because its result may rest on changes that aren't on disk.
    const Result<void> stored = turn_.finish_update(std::move(access));
    return stored ? std::move(written) : tl::unexpected(stored.error());
  }

 private:
  std::shared_ptr<Turns> announced(std::shared_ptr<Turns> turns) {
    committer_.announce_update();
    return turns;
  }

  void drop_writes() {
    transaction_.reset();
    long_write_.reset();
  }

  Result<Version> apply_writes(const WriteAccess& access) {
    refuse_second_types(*transaction_);
    Result<Version> written = updater_.apply(access, slot_, *std::move(transaction_), lacks_data_);
    drop_writes();
    if (written && token_) keyspaces_.add_token(slot_, *token_);
    const std::size_t bytes = access.engine().leaf_memory_bytes(slot_.keyspace(access));
    if (committer_.has_store()) committer_.note_growth(bytes_before_, bytes);
    return written;
  }

  Committer& committer_;
  SlotTable& keyspaces_;
  Updater& updater_;
  std::optional<std::string> token_;
  KeyspaceSlot& slot_;
  Turn turn_;
  std::optional<LongWrite> long_write_;
  std::optional<Transaction> transaction_;  // Exists while the update is open.
  std::size_t bytes_before_ = 0;
  std::optional<Result<Version>> repeated_;  // The answer, if the token is known.
  bool lacks_data_ = false;                  // See begin_without_former_data().
};

Result<OpenUpdate> OpenUpdate::begin(Keyspace keyspace, std::optional<std::string_view> token) {
  const bool has_bad_token = token && (token->empty() || token->size() > Keyspace::token_bytes_max);
  if (has_bad_token || keyspace.state_->gate.is_barred() || keyspace.name() == members_keyspace ||
      is_local_keyspace(keyspace.name()) || has_votes(keyspace.name())) {
    const auto nothing = [](Update&) {};  // update() refuses these calls, too, and has the messages.
    return tl::unexpected((token ? keyspace.update(*token, nothing) : keyspace.update(nothing)).error());
  }
  const auto& state = keyspace.state_;
  write_gathered(state, *keyspace.slot_);
  auto writing =
      std::make_unique<Writing>(turns_of(state), state->committer, state->keyspaces, state->updater,
                                *keyspace.slot_, token ? std::optional<std::string>(*token) : std::nullopt);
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
