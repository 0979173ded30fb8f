#include "bridges/postgres/rows/change_stream.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <random>
#include <utility>

#include "bridges/postgres/database/checks.h"
#include "bridges/postgres/database/failure.h"

namespace syncline::postgres {
namespace {

std::string random_slot_name() {
  std::random_device random;
  return fmt::format("syncline_{:08x}{:08x}", random(), random());
}

}  // namespace

ChangeStream::ChangeStream(Connection connection, Alarm& alarm, Marks& marks)
    : connection_(std::move(connection)), alarm_(alarm), marks_(marks), slot_(random_slot_name()) {
  connection_.command(
      fmt::format("CREATE_REPLICATION_SLOT {} TEMPORARY LOGICAL pgoutput (SNAPSHOT 'nothing')", slot_));
  connection_.command(fmt::format(
      "START_REPLICATION SLOT {} LOGICAL 0/0 (proto_version '1', publication_names '{}', messages 'true')",
      slot_, own_name));
}

void ChangeStream::use(const Catalog& catalog) {
  catalog_ = &catalog;
  for (auto& [id, relation] : relations_) match(id, relation);
}

void ChangeStream::match(TableId id, Relation& relation) const {
  relation.table = catalog_->find(id);
  if (relation.table != nullptr && !relation.table->is_mirrored()) relation.table = nullptr;
  relation.key.clear();
  if (relation.table == nullptr) return;
  for (const std::string& name : relation.table->key)
    relation.key.push_back(
        static_cast<std::size_t>(std::ranges::find(relation.columns, name) - relation.columns.begin()));
}

void ChangeStream::catch_up(Connection& writer, Connection& reader) {
  const bool was_behind = is_behind();
  awaited_marker_ = fmt::format("{} {}", slot_, ++markers_);
  // The stream has only what is on the server's disk. A standby needn't have the marker.
  const std::array<Statement, 1> marker{
      {{"SELECT set_config('synchronous_commit', 'local', true), pg_logical_emit_message(true, 'syncline', "
        "$1::text)",
        {awaited_marker_}}}};
  Clock::time_point reader_due = reader.idling_ends();
  writer.run(marker);
  // While the server decodes a large transaction of other tables, it sends only a keepalive every 30 s.
  const auto silence_ends = [this] { return connection_.silence_ends() + std::chrono::seconds(40); };
  for (Clock::time_point stream_due = silence_ends(); !awaited_marker_.empty();) {
    if (Clock::now() >= reader_due) {
      reader.ask({"SELECT"});
      reader_due = reader.idling_ends();
    }
    const bool has_read = read_next();
    if (!has_read && ((was_behind && marks_.has_ready()) || marks_.is_full())) break;
    if (has_read || alarm_.wait(connection_.socket(), Alarm::Need::input, std::min(reader_due, stream_due))) {
      stream_due = silence_ends();
    } else if (Clock::now() >= stream_due) {
      connection_.fail_silent();
    }
  }
  if (Clock::now() > released_at_ + std::chrono::seconds(1)) release_wal(writer);
}

void ChangeStream::await_change(Clock::time_point until) {
  for (has_changed_ = false; !has_changed_ && Clock::now() < until;)
    if (!read_next() && !alarm_.rest(connection_.socket(), until)) return;
}

bool ChangeStream::read_next() {
  if (alarm_.is_stopped()) give_up(Errc::aborted, "the bridge was stopped");
  bool must_answer = Clock::now() > acknowledged_at_ + std::chrono::seconds(10);
  const bool has_read = connection_.receive([&](std::string_view bytes) {
    const std::optional<StreamMessage> message = parse_stream_message(bytes);
    if (!message) give_up(Errc::malformed, "PostgreSQL has sent a message that the bridge can't read");
    position_ = std::max(position_, message->position);
    if (const auto* change = std::get_if<StreamMessage::Change>(&message->body)) {
      handle(*change);
    } else if (const auto* begin = std::get_if<StreamMessage::Begin>(&message->body)) {
      transaction_ = begin->transaction;
    } else if (const auto* relation = std::get_if<StreamMessage::Relation>(&message->body)) {
      match(relation->table,
            relations_[relation->table] = {{relation->columns.begin(), relation->columns.end()}});
    } else if (const auto* truncate = std::get_if<StreamMessage::Truncate>(&message->body)) {
      for (const TableId table : truncate->tables) marks_.add_streamed_table(transaction_, table);
      has_changed_ = true;
    } else if (const auto* marker = std::get_if<StreamMessage::Marker>(&message->body)) {
      if (marker->content == awaited_marker_) awaited_marker_.clear();
    } else if (const auto* keepalive = std::get_if<StreamMessage::Keepalive>(&message->body)) {
      must_answer = must_answer || keepalive->wants_answer;
    }
  });
  if (must_answer) acknowledge();
  return has_read;
}

// A table that is unknown now may be one of the bridge when its transaction is seen, because a migration has
// replaced a table by it.
void ChangeStream::handle(const StreamMessage::Change& change) {
  const Relation& relation = relations_[change.table];
  if (relation.table == nullptr) return marks_.add_streamed_table(transaction_, change.table);
  has_changed_ = true;
  for (const StreamMessage::Tuple& tuple : change.tuples) {
    std::string key = relation.table->prefix;
    for (std::size_t i = 0; i < relation.key.size(); ++i) {
      const auto value = relation.key[i] < tuple.size() ? tuple[relation.key[i]] : std::nullopt;
      if (!value) return marks_.add_streamed_table(transaction_, change.table);
      append_key_part(key, relation.table->key_types[i], *value);
    }
    marks_.add_streamed(transaction_, std::move(key));
  }
}

// No bridge resumes a slot, so this one may confirm all that it has received. But PostgreSQL would take that
// for the word of a standby if its setting fits, which can change at any time. It never counts a receiver
// whose last message has no flushed position.
void ChangeStream::release_wal(Connection& writer) {
  Problems problems;
  check_standby_names(writer, problems);
  demand_no(problems);
  acknowledge(position_);
  acknowledge();
  released_at_ = Clock::now();
}

void ChangeStream::acknowledge(std::uint64_t flushed) {
  std::string status = "r";
  for (const std::uint64_t field : {position_, flushed, flushed})  // Written, flushed and applied.
    for (unsigned shift = 64; shift > 0; shift -= 8) status += static_cast<char>(field >> (shift - 8));
  status.append(9, '\0');  // No clock, and no wish for an answer.
  connection_.send(status);
  acknowledged_at_ = Clock::now();
}

}  // namespace syncline::postgres
