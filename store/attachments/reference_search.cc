#include "store/attachments/reference_search.h"

#include <algorithm>
#include <span>

#include "crdt/sequence/index.h"
#include "sync/attachments/references.h"
#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

constexpr std::chrono::milliseconds reference_search_pause{50};  // Lets a burst of writes share a search.
constexpr std::chrono::milliseconds reference_walk_period = std::chrono::hours(24);
constexpr std::chrono::milliseconds reference_walk_retry = std::chrono::minutes(10);
constexpr std::chrono::milliseconds rest_for_each_slice{20};
constexpr std::size_t reference_slice_bytes = std::size_t{1} << 20;  // Base64 takes long to search.

std::uint64_t checksum_of(std::span<const FileId> files) {
  std::uint64_t sum = 0;
  for (const FileId& file : files) {
    sum += file.size;
    for (const auto byte : file.hash) sum = sum * 257 + byte;
  }
  return sum;
}

// Appends the references that begin in `tail` and end in `next`.
void find_references_across(std::string_view keyspace, const std::string& tail, std::string_view next,
                            std::vector<FileId>& found) {
  std::vector<FileId> joined, earlier;
  find_references(keyspace, std::string(tail).append(next.substr(0, reference_span_bytes_max)), joined);
  if (!joined.empty()) find_references(keyspace, tail, earlier);
  // Otherwise a leaf would hold the references of its neighbour, and each change of it would cause a walk.
  for (const FileId& file : joined)
    if (std::find(earlier.begin(), earlier.end(), file) == earlier.end()) found.push_back(file);
}

// Returns the leaf_prefix() of the text whose characters are on this leaf, or an empty view.
std::string_view text_of_page(std::string_view leaf) {
  const std::string_view object = sequence::object_of_page(leaf);
  return !object.empty() && sequence::type_of(object) == Type::text ? object : std::string_view();
}

}  // namespace

Result<bool> ReferenceWalk::step(Engine& engine, std::string_view keyspace, std::vector<FileId>& found,
                                 std::size_t leaves_max) {
  const KeyspaceState* const state = engine.find_keyspace(keyspace);
  if (state == nullptr) return false;
  std::vector<std::string> texts;
  Result<bool> has_more = read_leaves(engine, *state, found, leaves_max, texts);
  for (const std::string& text : texts)
    if (const auto read = read_text(engine, *state, text, found); !read) return tl::unexpected(read.error());
  return has_more;
}

Result<void> ReferenceWalk::revisit(Engine& engine, std::string_view keyspace, std::vector<FileId>& found) {
  const KeyspaceState* const state = engine.find_keyspace(keyspace);
  if (state == nullptr) return {};
  if (const std::string_view text = text_of_page(from_); !text.empty())
    return read_text(engine, *state, text, found);
  std::vector<std::string> unchanged;
  const Result<bool> read = read_leaves(engine, *state, found, 2, unchanged);
  return read ? Result<void>() : tl::unexpected(read.error());
}

// Each character is a dot, and edits scatter neighbours over pages. Only the index has their order.
Result<void> ReferenceWalk::read_text(Engine& engine, const KeyspaceState& keyspace, std::string_view text,
                                      std::vector<FileId>& found) {
  const Result<const sequence::Index*> index = engine.index(keyspace, text);
  if (!index) return tl::unexpected(index.error());
  if ((*index)->size() == 0) return {};
  const std::size_t before = found.size();
  find_references(keyspace.name(), text, found);
  find_references(keyspace.name(), (*index)->text(), found);
  note_holder(text, std::span(found).subspan(before));
  return {};
}

void ReferenceWalk::note_holder(std::string_view name, std::span<const FileId> files) {
  if (holders_ != nullptr && !files.empty()) holders_->try_emplace(std::string(name), checksum_of(files));
}

Result<bool> ReferenceWalk::read_leaves(Engine& engine, const KeyspaceState& state,
                                        std::vector<FileId>& found, std::size_t leaves_max,
                                        std::vector<std::string>& texts) {
  const std::string& keyspace = state.name();
  const auto search = [&](const LiveDotView& dot) {
    find_references(keyspace, dot.bytes, found);
    if (!tail_.empty()) find_references_across(keyspace, tail_, dot.bytes, found);
    tail_.clear();
    if (dot.bytes.size() > FileReference::bytes_max)
      tail_ = dot.bytes.substr(dot.bytes.size() - std::min(dot.bytes.size(), reference_span_bytes_max));
  };
  std::optional<std::string> next;
  std::size_t bytes = 0;
  const Result<void> scanned = engine.scan(state, from_, [&](std::string_view leaf, std::string_view value) {
    if (leaves_max == 0 || bytes >= reference_slice_bytes) {
      next = leaf;
      return false;
    }
    --leaves_max;
    bytes += value.size();
    if (const std::string_view text = text_of_page(leaf); !text.empty()) {
      if (text != text_) texts.push_back(text_ = text);
      tail_.clear();
      return true;
    }
    const std::size_t before = found.size();
    find_references(keyspace, leaf, found);  // The element of a set is a part of its leaf's name.
    engine.for_each_live(state, value, search);
    note_holder(leaf, std::span(found).subspan(before));
    return true;
  });
  if (!scanned) return tl::unexpected(scanned.error());
  if (!next && engine.is_unsound(state))
    return failure(Errc::damaged, "the data doesn't match its digest, so references to files may be missing");
  if (next) from_ = *next;
  return next.has_value();
}

void ReferenceSearch::restart(const std::string& keyspace) {
  Plan& plan = plans_[keyspace];
  plan.state = Plan::State::asked;
  schedule(keyspace, plan, {});
  wake_();
}

void ReferenceSearch::forget(const std::string& keyspace) {
  walks_.erase({plans_[keyspace].due, keyspace});
  plans_.erase(keyspace);
  changed_.erase(keyspace);
}

void ReferenceSearch::schedule(const std::string& keyspace, Plan& plan, Millis due) {
  walks_.erase({std::exchange(plan.due, due), keyspace});
  walks_.emplace(due, keyspace);
}

ReferenceSearch::Millis ReferenceSearch::due() const {
  return std::min(walks_.empty() ? Millis::max() : walks_.begin()->first,
                  changed_.empty() ? Millis::max() : changes_due_);
}

std::optional<std::string> ReferenceSearch::run(Engine& engine, Time now) {
  if (!changed_.empty() && changes_due_ <= now.monotonic) {
    search_changed(engine, std::string(changed_.begin()->first), ReferenceWalk::slice_leaves, now);
    if (changed_.empty()) changes_due_ = now.monotonic + reference_search_pause;
  }
  if (walks_.empty() || walks_.begin()->first > now.monotonic) return std::nullopt;
  std::string keyspace = walks_.begin()->second;
  if (Plan& plan = plans_[keyspace]; plan.state == Plan::State::resting) plan.state = Plan::State::asked;
  if (advance(engine, keyspace, now).value_or(true)) return std::nullopt;
  return keyspace;
}

Result<bool> ReferenceSearch::advance(Engine& engine, const std::string& keyspace, Time now) {
  const auto known = plans_.find(keyspace);
  if (known == plans_.end()) return false;
  Plan& plan = known->second;
  if (plan.state == Plan::State::asked) {
    plan = {Plan::State::walking, ReferenceWalk({}, &plan.holders), plan.due, false, {}};
    changed_.erase(keyspace);
    exchange_.begin_search(keyspace);
  }
  if (plan.state == Plan::State::walking) {
    std::vector<FileId> found;
    const Result<bool> has_more = plan.walk.step(engine, keyspace, found);
    for (const FileId& file : found) exchange_.handle_reference(file, now);
    if (has_more.value_or(false)) {
      plan.rests_until = std::max(plan.rests_until, now.monotonic) + rest_for_each_slice;
      return true;
    }
    if (!has_more) plan.outcome = tl::unexpected(has_more.error());
    plan.state = Plan::State::resting;
    const Millis rest = plan.has_gap ? reference_search_pause : reference_walk_period;
    schedule(keyspace, plan, now.monotonic + (has_more ? rest : reference_walk_retry));
    if (catch_up(engine, keyspace, now)) exchange_.end_search(keyspace, now);
    if (plan.has_loss && has_more) schedule(keyspace, plan, std::min(plan.due, plan.rests_until));
  }
  if (!plan.outcome) return tl::unexpected(plan.outcome.error());
  return false;
}

bool ReferenceSearch::complete(Engine& engine, const std::string& keyspace, Time now) {
  if (catch_up(engine, keyspace, now) && !plans_[keyspace].has_loss) return true;
  restart(keyspace);
  while (advance(engine, keyspace, now).value_or(false)) {
  }
  return catch_up(engine, keyspace, now);
}

bool ReferenceSearch::catch_up(Engine& engine, const std::string& keyspace, Time now) {
  search_changed(engine, keyspace, changed_leaves_max, now);
  const auto known = plans_.find(keyspace);
  return known != plans_.end() && known->second.state == Plan::State::resting && known->second.outcome &&
         !known->second.has_gap;
}

void ReferenceSearch::search_changes(Engine& engine, Time now) {
  while (!changed_.empty())
    search_changed(engine, std::string(changed_.begin()->first), changed_leaves_max, now);
}

void ReferenceSearch::search_changed(Engine& engine, const std::string& keyspace, std::size_t leaves_max,
                                     Time now) {
  const auto changed = changed_.find(keyspace);
  if (changed == changed_.end()) return;
  std::set<std::string>& leaves = changed->second;
  std::vector<FileId> found;
  bool has_failed = false;
  Plan& plan = plans_[keyspace];
  const auto checksum_at = [&](const std::string& leaf) {
    const auto holder = plan.holders.find(leaf);
    return holder != plan.holders.end() ? holder->second : 0;
  };
  for (; leaves_max > 0 && !leaves.empty(); --leaves_max) {
    const std::string leaf = std::move(leaves.extract(leaves.begin()).value());
    const std::string_view text = text_of_page(leaf);
    while (!text.empty() && !leaves.empty() && text_of_page(*leaves.begin()) == text)
      leaves.erase(leaves.begin());
    const std::string holder(text.empty() ? leaf : text);
    const std::uint64_t before = checksum_at(holder);
    plan.holders.erase(holder);
    if (!ReferenceWalk(leaf, &plan.holders).revisit(engine, keyspace, found)) has_failed = true;
    if (before != 0 && checksum_at(holder) != before) plan.has_loss = true;
  }
  if (plan.has_loss && plan.outcome) schedule(keyspace, plan, std::min(plan.due, plan.rests_until));
  if (leaves.empty()) changed_.erase(changed);
  for (const FileId& file : found) exchange_.handle_reference(file, now);
  if (!has_failed) return;
  plan.has_gap = true;
  schedule(keyspace, plan, std::min(plan.due, now.monotonic + reference_walk_retry));
}

void ReferenceSearch::note_leaf(const std::string& keyspace, std::string_view leaf, View view) {
  if (view != View::newest || !plans_.contains(keyspace)) return;
  if (changed_.empty()) wake_();
  std::set<std::string>& leaves = changed_[keyspace];
  leaves.emplace(leaf);
  if (leaves.size() >= changed_leaves_max) note_all(keyspace, view);
}

// A running walk goes on, so that it reaches its end however much is written.
void ReferenceSearch::note_all(const std::string& keyspace, View view) {
  const auto known = plans_.find(keyspace);
  if (view != View::newest || known == plans_.end()) return;
  changed_.erase(keyspace);
  known->second.has_gap = true;
  schedule(keyspace, known->second, {});
  wake_();
}

}  // namespace syncline
