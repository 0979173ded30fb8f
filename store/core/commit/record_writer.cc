#include "store/core/commit/record_writer.h"

#include "store/core/commit/disk_flight.h"
#include "store/core/commit/scrubbed_file.h"
#include "store/disk/file/sqlite_store.h"

namespace syncline {
namespace {

constexpr std::chrono::milliseconds ask_interval = std::chrono::seconds(1);

}  // namespace

void RecordWriter::open(std::shared_ptr<RecordStore> store, FairLock* lock) {
  store_ = std::move(store);
  file_ = as_file(store_.get());
  if (file_ != nullptr) file_->pause_on(lock);
}

void RecordWriter::release_store() {
  if (file_ != nullptr) std::exchange(file_, nullptr)->pause_on(nullptr);
  store_.reset();
}

RecordWriter::State RecordWriter::state() const {
  if (!store_) return State::in_memory;
  return refusal_ && !is_removing_ ? State::refusing : State::writing;
}

Result<void> RecordWriter::begin_commit(Engine& engine, FairLock& lock, bool has_waited) {
  while (auto record = next_record(engine)) {
    if (file_ != nullptr) {
      const FairLock::Pausing pausing(lock, FairLock::no_claims);
      file_->expect_removal(is_removing_);
      auto written = file_->write(*record);
      file_->expect_removal(false);
      if (written) flight_ = std::make_shared<DiskFlight>(*file_, std::move(record), has_waited);
      return written;
    }
    if (auto committed = store_->commit(*record); !committed) return committed;
    note_committed(*record, engine);
  }
  return {};
}

bool RecordWriter::begin_merge() {
  if (file_ == nullptr || refusal_ || !file_->begin_merge()) return false;
  flight_ = std::make_shared<DiskFlight>(*file_, std::nullopt, false);
  return true;
}

Result<void> RecordWriter::finish(Engine& engine) {
  const std::shared_ptr<DiskFlight> flight = std::exchange(flight_, nullptr);
  reservations_.notify();
  const std::optional<Record>& record = flight->record();
  if (!record) {
    file_->finish_merge(flight->run());
    return {};
  }
  flight->end(file_->finish(*record, flight->run()));
  if (!flight->result()) return flight->result();
  const bool had_record = engine.has_record();
  note_committed(*record, engine);
  if (!had_record && engine.has_record()) flight->note_sequel();
  if (is_removing_) {
    is_removing_ = engine.has_record() || !tokens_.unsaved().empty();
    ask_soon();
  }
  return {};
}

Result<void> RecordWriter::begin_facts(const Record& record) {
  if (file_ == nullptr) return store_->commit(record);
  auto written = file_->write(record);
  if (written) flight_ = std::make_shared<DiskFlight>(*file_, record, false);
  return written;
}

Result<void> RecordWriter::store_doubts(std::string doubts) {
  if (file_ != nullptr) {
    doubts_ = std::move(doubts);
    return {};
  }
  Record record;
  record.doubts = std::move(doubts);
  return store_->commit(record);
}

// Tokens and doubts may come without a change. Their record has the sequence number 0.
std::optional<Record> RecordWriter::next_record(Engine& engine) const {
  std::optional<Record> record = engine.poll_record();
  std::vector<TokenRecord> tokens = tokens_.unsaved();
  if (!record && tokens.empty() && !doubts_) return record;
  if (!record) record.emplace();
  record->tokens = std::move(tokens);
  record->doubts = doubts_;
  return record;
}

void RecordWriter::note_committed(const Record& record, Engine& engine) {
  tokens_.note_saved(record.tokens.size());
  if (record.doubts == doubts_) doubts_.reset();
  if (record.sequence == 0) return;
  engine.handle_persisted(record.sequence);
  logs_.add(record, engine);
}

void RecordWriter::refuse(const Error& error) {
  tokens_.undo_unsaved();
  refusal_ = error;
  is_removing_ = false;
  ask_at_ = {};
}

bool RecordWriter::ask_again(std::chrono::milliseconds now) {
  if (!refusal_ || now < ask_at_ || flight_) return false;
  ask_at_ = now + ask_interval;
  if (store_->ready()) refusal_.reset();
  if (!refusal_) is_removing_ = false;
  return true;
}

bool RecordWriter::take_need_for_log_room() { return file_ != nullptr && file_->take_need_for_log_room(); }

}  // namespace syncline
