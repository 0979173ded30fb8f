#include "store/core/commit/update_tokens.h"

#include "sync/own/printed_token.h"

namespace syncline {

std::optional<std::string> UpdateTokens::print_of(Life life, std::string_view name) const {
  Tokens::value_type first{life, name};
  if (all_.contains(first)) return std::string();
  first.second.append(PrintedToken::mark);
  for (auto at = all_.lower_bound(first);
       at != all_.end() && at->first == life && at->second.starts_with(first.second); ++at)
    if (const PrintedToken known = PrintedToken::of(at->second); known.name == name)
      return std::string(known.print);
  return std::nullopt;
}

void UpdateTokens::remember(Life life, std::string_view token) {
  const auto [at, fresh] = all_.emplace(life, token);
  if (!fresh) return;
  in_order_.push_back(at);
  if (all_.size() <= Record::tokens_max) return;
  all_.erase(in_order_.front());
  in_order_.pop_front();
}

std::vector<TokenRecord> UpdateTokens::unsaved() const {
  std::vector<TokenRecord> tokens;
  tokens.reserve(unsaved_.size());
  for (const auto& [life, record] : unsaved_) tokens.push_back(record);
  return tokens;
}

void UpdateTokens::undo_unsaved() {
  for (const auto& [life, record] : std::exchange(unsaved_, {})) {
    const auto at = all_.find({life, record.token});
    if (at == all_.end()) continue;
    std::erase(in_order_, Tokens::const_iterator(at));
    all_.erase(at);
  }
}

void UpdateTokens::drop_unsaved(std::string_view keyspace) {
  std::erase_if(unsaved_, [&](const auto& one) { return one.second.keyspace == keyspace; });
}

void UpdateTokens::for_each(absl::FunctionRef<void(Life, const std::string&)> visit) const {
  for (const auto& token : in_order_) visit(token->first, token->second);
}

}  // namespace syncline
