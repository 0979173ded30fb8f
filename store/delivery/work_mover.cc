#include "store/delivery/work_mover.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "crdt/document/json_scalars.h"
#include "crdt/document/json_tree.h"
#include "fmt/core.h"
#include "store/core/commit/aside_heads.h"
#include "store/core/commit/told_store.h"
#include "store/core/json/json.h"
#include "store/delivery/only_here.h"
#include "store/delivery/store_user.h"
#include "store/reader.h"
#include "sync/attachments/references.h"
#include "sync/replica/known_grants.h"
#include "sync/replica/refused_changes.h"

namespace syncline {
namespace {

// Returns the JSON object with only these keys, or all of it if it can't be taken apart.
std::string with_only_keys(const std::string& values, const std::set<std::string>& keys) {
  const auto tree = document::JsonTree::parse(values);
  if (!tree) return values;
  std::string json;
  for (const std::string& key : keys) {
    const document::JsonNode* const value = tree->root().member(key);
    if (value == nullptr) return values;
    document::append_string(json += json.empty() ? '{' : ',', key);
    json.append(":").append(value->text());
  }
  return json + '}';
}

Result<void> check_item(const SetAside& item, RestoreOptions options) {
  if (!item.restorable)
    return failure(
        Errc::unsupported,
        fmt::format("item {} has only values: compare them with the present data, and dismiss it", item.id));
  if (item.uncertain && !options.even_if_uncertain)
    return failure(Errc::aborted,
                   fmt::format("changes of item {} may still arrive, and would count twice: "
                               "wait until each hub has synced, and then restore it even if uncertain",
                               item.id));
  return {};
}

bool has_only_files(const SetAside& item) {
  return item.values == "{}" && !item.restorable && !item.files.empty();
}

// Returns whether the keyspace uses each file of the item again, and hubs have so many copies of it.
bool are_files_back(const FileConnector& files, const SetAside& item, unsigned copies_min) {
  return files.exchange() != nullptr && std::ranges::all_of(item.files, [&](const std::string& file) {
           const auto reference = FileReference::parse(file);
           const auto record =
               reference ? files.exchange()->record(reference->in(item.keyspace)) : std::nullopt;
           return record && !record->is_dropped && record->copies >= copies_min;
         });
}

// Returns the id of an item that has only files, all of which a hub has got since.
std::optional<std::uint64_t> find_uploaded_item(Engine& engine, AsideList& list, const FileConnector& files) {
  if (files.exchange() == nullptr) return std::nullopt;
  for (const AsideHead& head : read_aside_heads(engine).value_or(std::vector<AsideHead>())) {
    if (!head.has_only_files || engine.find_keyspace(head.keyspace) == nullptr) continue;
    if (const auto entry = list.find(engine, head.id); entry && are_files_back(files, entry->item, 1))
      return head.id;
  }
  return std::nullopt;
}

}  // namespace

void WorkMover::tend(ReplicaLock& lock) {
  constexpr std::chrono::seconds pause(30);  // Each try reads the whole keyspace.
  if (!lock.is_open()) return;
  if (!committer_.has_store()) list_.add_removed_keys(lock.open_access());
  if (list_.take_news()) notifier_.deliveries().notify_aside();
  for (std::string& keyspace : list_.take_arrivals(lock.open_access().engine())) {
    log_.add(Notice{Notice::Kind::work_arrived, std::move(keyspace), "a restore skips them"});
    notifier_.deliveries().notify_aside();
  }
  tend_returns(lock);
  if (!lock.is_open() || !lock.open_access().engine().refused_changes().has_duty()) return;
  auto access = committer_.await_idle(lock);
  if (!access) return;
  const std::set<std::string>& overtaken = access->engine().refused_changes().overtaken();
  const std::chrono::milliseconds now = access->now().monotonic;
  if (overtaken.empty() || now < start_over_at_) return move(std::move(*access));
  const std::string name = *overtaken.begin();  // The drop erases it.
  if (const auto done = start_over(std::move(*access), name); !done) {
    start_over_at_ = now + pause;
    log_.add(LogLevel::warning, "this device keeps a keyspace until it can set its unsent changes aside",
             {{"keyspace", name}, {"detail", done.error().detail}});
  }
}

void WorkMover::tend_returns(ReplicaLock& lock) {
  while (lock.is_open() && find_uploaded_item(lock.open_access().engine(), list_, files_)) {
    auto access = committer_.await_idle(lock);
    if (!access || committer_.refusal(*access)) return;
    const auto id = find_uploaded_item(access->engine(), list_, files_);
    if (!id || !list_.remove_returned(access->engine(), *id) || !commit(std::move(*access))) break;
  }
  while (lock.is_open() && returns_.find_due(lock.open_access())) {
    auto access = committer_.await_idle(lock);
    if (!access || committer_.refusal(*access)) return;
    const auto due = returns_.find_due(*access);
    if (!due) return;
    if (due->is_replaced) {
      keep(std::move(*access), due->id);
    } else {
      bring_back(std::move(*access), due->id);
    }
  }
}

// If this fails, the item stays, and the next link or the next rules try again.
void WorkMover::bring_back(WriteAccess access, std::uint64_t id) {
  Engine& engine = access.engine();
  returns_.note_tried(engine, id);
  if (!check_item_user(engine, id)) return;
  const auto entry = list_.find(engine, id);
  if (!entry || !check_item(entry->item, {}) || engine.records_edits(entry->item.keyspace)) return;
  KeyspaceState& keyspace = *engine.find_keyspace(entry->item.keyspace);
  RefusedChanges& refused = engine.refused_changes();
  const auto when = refused.judge_return(keyspace, entry->work, entry->ticket.role);
  if (when == RefusedChanges::Return::never) return keep(std::move(access), id);
  const auto settle = [&](const RefusedChanges::Rest&) { return list_.remove_returned(engine, id); };
  if (when != RefusedChanges::Return::now ||
      !refused.restore(keyspace, entry->work, false, access.now(), settle))
    return;
  if (commit(std::move(access)))
    log_.add(Notice{Notice::Kind::work_returned, entry->item.keyspace, fmt::format("item {}", id)});
}

void WorkMover::keep(WriteAccess access, std::uint64_t id) {
  list_.void_ticket(access.engine(), id);
  static_cast<void>(committer_.commit(std::move(access), Need::soon));  // On error, the list repeats it.
}

void WorkMover::move(WriteAccess access) {
  Engine& engine = access.engine();
  const Time now = access.now();
  const std::optional<Error> refusal = committer_.refusal(access);
  const auto set_aside = [&](RefusedChanges::Aside aside) -> Result<void> {
    if (refusal) return tl::unexpected(*refusal);
    if (aside.keys.empty()) return {};
    Reader reader(engine, aside.keyspace);
    SetAside item{
        0,         aside.keyspace.name(), now.wall, Obstacle::forbidden, keys_to_json(reader, aside.keys),
        aside.rule};
    if (reader.error()) return tl::unexpected(*reader.error());
    std::vector<FileId> named;
    find_references(item.keyspace, item.values, named);
    for (std::string& file : files_.unsent(item.keyspace)) {
      const auto reference = FileReference::parse(file);
      if (reference && std::find(named.begin(), named.end(), reference->in(item.keyspace)) != named.end())
        item.files.push_back(std::move(file));
    }
    const auto id =
        list_.add(engine, {std::move(item), std::move(aside.work.bytes), aside.work.left, aside.ticket},
                  AsideList::OnFailure::undone);
    return id ? Result<void>() : tl::unexpected(id.error());
  };
  const std::uint64_t news = engine.news();
  const bool has_moved = engine.refused_changes().move_due(now, set_aside);
  links_.wake_for_news(engine, news);
  if (!has_moved) return;
  save_trail(engine);
  static_cast<void>(
      commit(std::move(access)));  // On error, the move is undone, and the next link repeats it.
}

Result<void> WorkMover::start_over(WriteAccess access, const std::string& name) {
  if (const auto refused = committer_.refusal(access)) return tl::unexpected(*refused);
  auto values = read_waiting_work(access, committer_, links_, name);
  if (!values) return tl::unexpected(values.error());
  return aside_.drop(std::move(access), name, std::move(*values), [&](const WriteAccess& held) {
    keyspaces_.create(held, keyspaces_.slot(name));
    log_.add(
        Notice{Notice::Kind::started_over, name, "a copy of this device has moved its unsent changes first"});
  });
}

Result<void> WorkMover::restore(WriteAccess access, std::uint64_t id, RestoreOptions options) {
  if (const auto refused = committer_.refusal(access)) return tl::unexpected(*refused);
  Engine& engine = access.engine();
  if (AsideList::has_returned(engine, id)) return {};
  auto entry = list_.find(engine, id);
  if (!entry) return tl::unexpected(entry.error());
  if (auto own = check_item_user(engine, id); !own) return own;
  SetAside& item = entry->item;
  if (auto possible = check_item(item, options); !possible && !has_only_files(item)) return possible;
  KeyspaceState* const keyspace = engine.find_keyspace(item.keyspace);
  if (keyspace == nullptr && engine.grants().refusal(engine, item.keyspace))
    return failure(Errc::no_peer,
                   fmt::format("keyspace \"{}\" was deleted, or this user was removed from it: dismiss the "
                               "item, or get a new role if the keyspace still exists",
                               item.keyspace));
  if (keyspace == nullptr)
    return failure(
        Errc::no_peer,
        fmt::format("keyspace \"{}\" isn't here: open it, and wait until it has loaded", item.keyspace));
  if (has_only_files(item)) {
    files_.catch_up(access);
    if (!are_files_back(files_, item, 0))
      return failure(
          Errc::unsupported,
          fmt::format("item {} has only files, and no value here refers to some of them: wait until "
                      "the keyspace has loaded, or attach them again, or dismiss the item",
                      id));
    const Result<void> removed = list_.remove(engine, id);
    return removed ? commit(std::move(access)) : removed;
  }
  if (engine.records_edits(item.keyspace))
    return failure(Errc::unsupported,
                   fmt::format("keyspace \"{}\" is judged now: make the edits again", item.keyspace));
  const auto settle = [&](RefusedChanges::Rest rest) {
    if (rest.keys.empty()) return list_.remove(engine, id);
    item.values = with_only_keys(item.values, rest.keys);
    return list_.replace(engine, {item, std::move(rest.bytes), entry->left});
  };
  auto restored =
      engine.refused_changes().restore(*keyspace, entry->work, options.skip_forbidden, access.now(), settle);
  return restored ? commit(std::move(access)) : restored;
}

Result<void> WorkMover::keep_unsaved(WriteAccess access, std::string_view keyspace, std::string values) {
  if (const auto refused = committer_.refusal(access)) return tl::unexpected(*refused);
  if (!values.starts_with('{')) return failure(Errc::invalid_argument, "the values must be a JSON object");
  SetAside item{
      0,  std::string(keyspace), access.now().wall,
      {}, std::move(values),     "a tab made the changes while the keyspace started over or was dropped"};
  const auto id = list_.add(access.engine(), {std::move(item)}, AsideList::OnFailure::undone);
  return id ? commit(std::move(access)) : tl::unexpected(id.error());
}

Result<void> WorkMover::commit(WriteAccess access) {
  const Committed done = committer_.commit(std::move(access), Need::alone);
  if (done.access) notifier_.deliveries().notify_aside();
  if (done.access && done.stored) files_.handle_dismissal(*done.access);
  return done.stored;
}

}  // namespace syncline
