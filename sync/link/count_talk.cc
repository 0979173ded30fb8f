#include "sync/count_talk.h"

#include <utility>

#include "fmt/core.h"

namespace syncline {

std::optional<std::uint64_t> CountTalk::ask(AskCount question) {
  if (own_.size() == questions_max) return std::nullopt;
  question.number = ++asked_;
  own_[asked_].question = std::move(question);
  return asked_;
}

std::optional<std::size_t> CountTalk::answer(std::uint64_t number) const {
  const auto own = own_.find(number);
  return own == own_.end() ? std::nullopt : own->second.answer;
}

void CountTalk::withdraw(std::uint64_t number) {
  const auto own = own_.find(number);
  if (own == own_.end()) return;
  if (number <= sent_ && !own->second.answer)
    withdrawals_.push_back({.keyspace = own->second.question.keyspace, .number = number});
  own_.erase(own);
}

void CountTalk::handle(const Counted& count) {
  const auto own = own_.find(count.number);
  if (own == own_.end()) return;
  const AskCount& question = own->second.question;
  if (count.members <= (question.counts_hubs() ? question.needed : question.members.size()))
    own->second.answer = count.members;
}

Result<void> CountTalk::handle(const std::string& keyspace, const AskCount& question) {
  if (question.kind == AskCount::Kind::withdrawn) {
    open_.erase(question.number);
    std::erase_if(answers_, [&](const Counted& each) { return each.number == question.number; });
    return {};
  }
  if (question.number <= heard_)
    return failure(Errc::malformed, "a question about members has an old number");
  if (open_.size() + answers_.size() == questions_max)
    return failure(Errc::limit, fmt::format("more than {} questions about members at a time", questions_max));
  heard_ = question.number;
  open_[heard_] = {keyspace, question};
  return {};
}

void CountTalk::give_answer(const Counted& count) {
  if (open_.erase(count.number) != 0) answers_.push_back(count);
}

void CountTalk::forget(std::uint32_t mine, const std::string& keyspace) {
  std::erase_if(
      own_, [&](const auto& each) { return each.second.question.keyspace == mine && !each.second.answer; });
  std::erase_if(withdrawals_, [&](const AskCount& each) { return each.keyspace == mine; });
  std::erase_if(open_, [&](const auto& each) { return each.second.keyspace == keyspace; });
}

std::optional<Message> CountTalk::poll_message() {
  const auto take_last = [](auto& list) {
    std::optional<Message> last(std::move(list.back()));
    list.pop_back();
    return last;
  };
  if (!answers_.empty()) return take_last(answers_);
  // Withdrawals leave before new questions, so that the hub has room for those.
  if (!withdrawals_.empty()) return take_last(withdrawals_);
  const auto due = own_.upper_bound(sent_);
  if (due == own_.end()) return std::nullopt;
  sent_ = due->first;
  return due->second.question;
}

}  // namespace syncline
