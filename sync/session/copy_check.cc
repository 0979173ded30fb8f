#include "sync/session/copy_check.h"

#include <algorithm>

#include "sync/attachments/file_exchange.h"
#include "sync/grants/grant_bytes.h"
#include "sync/grants/peer_roles.h"

namespace syncline {
namespace {

using Copy = CopyCheck::Copy;

void put_copy(std::string& out, const Copy& copy) {
  put_grant_text(out, copy.version.to_bytes());
  put_grant_text(out, copy.files);
}

Result<Copy> take_copy(ByteReader& in) {
  const auto take = [&in] { return in.take(in.varint().value_or(in.left() + 1)); };
  const auto version = take();
  const auto files = version ? take() : std::nullopt;
  if (!files || files->size() % FileExchange::mark_bytes != 0)
    return failure(Errc::malformed, "grants: cut short");
  return Version::from_bytes(*version).map([&](Version read) {
    return Copy{std::move(read), std::string(*files)};
  });
}

Version held_part(const OpenKeyspace& keyspace, Version asked) {
  std::vector<Version::Entry> entries = std::move(asked).entries();
  for (auto& [actor, counter] : entries) {
    const std::uint32_t index = keyspace.actors().find(actor);
    counter = index == ActorTable::none ? 0 : std::min(counter, keyspace.version()[index]);
  }
  return Version::of(std::move(entries));
}

// Returns the part of the version that the hub has, and the files that it lacks. If it can't or mustn't say,
// it confirms all.
Copy judge_copy(const LinkContext& link, Engine& engine, const std::string& name, Copy asked) {
  const KnownGrants& grants = engine.grants();
  const AccessRules& rules = link.peer.rules();
  const auto all = [&] { return Copy{std::move(asked.version), {}}; };
  const auto nothing = [&] { return Copy{{}, std::move(asked.files)}; };
  if (!rules.roles()) return all();
  if (grants.source() != nullptr && grants.refusal(engine, name)) {
    // The device got its copy by a role that the grants have lost, so the deletion didn't mean this data.
    const bool has_lost_role =
        (rules.without_roles(name) == Access::none || rules.roles()->may_take_under(name)) &&
        grants.source()->went_with_other(engine, name, rules.roles()->user());
    return has_lost_role ? nothing() : all();
  }
  if (rules.roles()->entry(name) == nullptr) return all();
  const OpenKeyspace* const keyspace = link.keyspaces.find(name);
  if (keyspace == nullptr) return engine.holds(name) ? nothing() : all();
  if (!link.options.files) asked.files.clear();
  if (grants.files() != nullptr) asked.files = grants.files()->missing_among(name, asked.files);
  return {held_part(*keyspace, std::move(asked.version)), std::move(asked.files)};
}

}  // namespace

// A device that starts over keeps its files.
Copy CopyCheck::to_prove(const Grant& entry) const {
  const OpenKeyspace* const here = link_.keyspaces.find(entry.keyspace);
  if (here == nullptr) return {};
  const FileExchange* const files = entry.evicts() ? grants_.files() : nullptr;
  return {delivery_.unconfirmed(*here), files != nullptr ? files->confirmed_marks(entry.keyspace) : ""};
}

bool CopyCheck::hold(const Grant& entry) {
  if (!link_.peer.serves(Feature::copy_checks)) return false;
  if (const Copy open = to_prove(entry); open.version.empty() && open.files.empty()) return false;
  held_.insert_or_assign(entry.keyspace, entry);
  return true;
}

std::string CopyCheck::take_question() {
  constexpr std::size_t enough_bytes = std::size_t{64} * 1024;
  std::string question;
  if (!asked_.empty()) return question;
  for (const auto& [name, entry] : held_) {
    Copy copy = to_prove(entry);
    put_grant_text(question, name);
    put_copy(question, copy);
    asked_.emplace_back(name, std::move(copy.version));
    if (question.size() >= enough_bytes) break;
  }
  return question;
}

Result<std::vector<CopyCheck::Checked>> CopyCheck::take_answer(std::string_view answer) {
  std::vector<Checked> checked;
  ByteReader in(answer);
  for (const auto& [name, asked] : std::exchange(asked_, {})) {
    const Result<Copy> verdict = take_copy(in);
    if (!verdict) return tl::unexpected(verdict.error());
    const auto held = held_.find(name);
    if (held == held_.end()) continue;
    OpenKeyspace* const keyspace = link_.keyspaces.find(name);
    const bool has_loss = keyspace != nullptr && !verdict->version.includes(asked);
    if (has_loss && held->second.evicts()) delivery_.note_lost(*keyspace, asked, verdict->version);
    if (grants_.files() != nullptr) grants_.files()->withdraw_receipts(name, verdict->files);
    checked.push_back({std::move(held->second), has_loss});
    held_.erase(held);
  }
  return checked;
}

Result<std::string> answer_copy_check(const LinkContext& link, Engine& engine, std::string_view question) {
  std::string answer;
  std::string name;
  for (ByteReader in(question); in.left() > 0;) {
    if (!take_grant_text(in, name)) return failure(Errc::malformed, "grants: cut short");
    Result<Copy> asked = take_copy(in);
    if (!asked) return tl::unexpected(asked.error());
    put_copy(answer, judge_copy(link, engine, name, std::move(*asked)));
  }
  return answer;
}

}  // namespace syncline
