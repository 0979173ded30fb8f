#include "service/queries/result_streams.h"

#include <utility>

namespace syncline::service {

Refusal refusal_of_query(const Error& error) {
  constexpr int unprocessable = 422;  // The usual 504 would say that something may have changed.
  if (error.code == Errc::timeout) return {unprocessable, name(error.code), error.detail};
  if (error.code == Errc::limit) return {status_of(error.code), "building", error.detail};
  return {error.code, error.detail};
}

Refusal access_has_changed() {
  return {Errc::denied, "the token or its access has changed meanwhile: try again"};
}

RowsStream::RowsStream(HeldRows held, std::function<bool()> is_allowed, std::string opening,
                       std::string closing)
    : held_(std::move(held)),
      is_allowed_(std::move(is_allowed)),
      opening_(std::move(opening)),
      closing_(std::move(closing)),
      writer_(*held_.rows) {}

std::optional<std::string> RowsStream::poll() {
  if (writer_.is_done()) return std::nullopt;
  if (!is_allowed_()) throw access_has_changed();  // Half of the JSON must not look like a whole answer.
  std::string part = std::exchange(opening_, {}) + writer_.next_part(part_bytes);
  return writer_.is_done() ? part + closing_ : part;
}

LiveStream::LiveStream(ResultReader reader)
    : reader_(std::move(reader)), live_share_(reader_.allowances.take_live(reader_.name)) {}

Result<void> LiveStream::watch(TableCatalog::Handle tables, const Query& query) {
  tables_ = std::move(tables);
  auto subscription =
      tables_->value().watch(query, [this](const RowChanges& changes) { handle_changes(changes); });
  if (!subscription) return tl::unexpected(subscription.error());
  subscription_ = *std::move(subscription);
  const std::lock_guard lock(mutex_);
  if (failure_) throw Refusal(*failure_);
  return {};
}

void LiveStream::handle_changes(const RowChanges& changes) {
  const std::size_t bytes = memory_of(*changes.result);
  const auto text = changes.is_first ? std::nullopt : query_json::changes_text(changes, waiting_bytes_max);
  const std::lock_guard lock(mutex_);
  if (state_ == State::failing || state_ == State::ended) return;
  try {
    if (changes.error) throw refusal_of_query(*changes.error);
    latest_ = {};
    latest_ = {changes.result, reader_.allowances.take_bytes(reader_.name, bytes)};
    if (state_ == State::following && text && waiting_.size() + text->size() <= waiting_bytes_max) {
      waiting_ += "event: change\ndata: " + *text + "\n\n";
    } else {
      state_ = State::behind;
      std::string().swap(waiting_);
    }
  } catch (const Refusal& refusal) {
    fail(refusal);
  }
  if (wake_) wake_();
}

void LiveStream::start(std::function<void()> wake) {
  const std::lock_guard lock(mutex_);
  wake_ = std::move(wake);
}

std::optional<std::string> LiveStream::poll() {
  const auto now = std::chrono::steady_clock::now();
  std::optional<std::string> part = snapshot_ ? snapshot_->poll() : std::nullopt;
  if (!part) {
    snapshot_.reset();
    const bool is_allowed = reader_.is_allowed();
    const std::lock_guard lock(mutex_);
    if (state_ == State::ended) return std::nullopt;
    if (!is_allowed) fail(access_has_changed());
    part = next_event();
  }
  if (part->empty() && snapshot_) part = snapshot_->poll();
  if (part->empty() && now >= heartbeat_due_) part = "event: heartbeat\ndata: {}\n\n";
  if (!part->empty()) heartbeat_due_ = now + heartbeat;
  return part;
}

// Returns the events that are due, or begins a snapshot. Needs the lock.
std::string LiveStream::next_event() {
  if (state_ == State::failing) {
    state_ = State::ended;
    return "event: error\ndata: " + dump_json({{"error", failure_->error}, {"detail", failure_->what()}}) +
           "\n\n";
  }
  if (state_ == State::behind) {
    state_ = State::following;
    snapshot_.emplace(latest_, reader_.is_allowed, "event: snapshot\ndata: ", "\n\n");
  }
  return std::exchange(waiting_, {});
}

// Needs the lock.
void LiveStream::fail(const Refusal& refusal) {
  state_ = State::failing;
  failure_ = refusal;
  latest_ = {};
  std::string().swap(waiting_);
}

}  // namespace syncline::service
