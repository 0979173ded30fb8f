#include "bridges/postgres/rows/marks.h"

#include <algorithm>

namespace syncline::postgres {

void Marks::see_from(Snapshot snapshot) {
  snapshot_ = std::move(snapshot);
  held_bytes_ = 0;
  for (auto& [transaction, key] : std::exchange(held_, {})) add_streamed(transaction, std::move(key));
  for (const auto& [transaction, table] : std::exchange(held_tables_, {}))
    add_streamed_table(transaction, table);
  std::erase_if(queue_awaits_, [this](TransactionId each) { return snapshot_.sees(each); });
}

void Marks::add(const std::string& key, Cause cause) {
  if (const auto known = ready_.find(key); known != ready_.end()) {
    known->second = std::max(known->second, cause);
  } else if (!is_full()) {
    ready_bytes_ += key.size();
    ready_.emplace(key, cause);
  } else {
    defer(key);
  }
}

void Marks::defer(std::string_view key) {
  if (has_overflowed_) return;
  scratch_.push(key);
  if (scratch_.queued() <= queued_max_) return;
  scratch_.clear_queue();
  has_overflowed_ = true;
}

void Marks::add_streamed(TransactionId transaction, std::string key) {
  if (snapshot_.sees(transaction)) return add(key, Cause::stream);
  if (held_.size() < keys_max && held_bytes_ < bytes_max) {
    held_bytes_ += key.size();
    held_.emplace_back(transaction, std::move(key));
  } else {
    queue_awaits_.insert(transaction);
    defer(key);
  }
}

void Marks::add_streamed_table(TransactionId transaction, TableId table) {
  if (snapshot_.sees(transaction)) {
    ready_tables_.insert(table);
  } else {
    held_tables_.emplace(transaction, table);
  }
}

void Marks::distrust_held(TableId table) {
  for (const auto& [transaction, key] : held_) held_tables_.emplace(transaction, table);
  for (const TransactionId transaction : queue_awaits_) held_tables_.emplace(transaction, table);
}

MarkedKeys Marks::take(std::size_t queued) {
  MarkedKeys keys = std::exchange(ready_, {});
  ready_bytes_ = 0;
  if (queue_awaits_.empty())
    for (std::string& key : scratch_.pop(queued)) keys[std::move(key)] = Cause::other;
  return keys;
}

bool Marks::take_overflow() { return queue_awaits_.empty() && std::exchange(has_overflowed_, false); }

}  // namespace syncline::postgres
