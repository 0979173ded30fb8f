// The calls about judged keyspaces, for apps and for the judge; see docs/bridges/judged-edits.md.
#include <memory>
#include <utility>

#include "fmt/core.h"
#include "store/core/async/promise.h"
#include "store/core/replica_state.h"
#include "store/delivery/evictions.h"
#include "store/delivery/store_user.h"
#include "store/disk/leaf_group.h"
#include "store/edits/edit_reading.h"
#include "store/edits/judge_access.h"
#include "sync/replica/judged_keyspaces.h"
#include "sync/replica/known_grants.h"

namespace syncline {
namespace {

tl::unexpected<Error> not_judged(std::string_view keyspace) {
  return failure(
      Errc::invalid_argument,
      fmt::format("keyspace \"{}\" isn't judged: open the replica with its prefix in the option judged",
                  keyspace));
}

template <class List>
Result<List> read_if_judged(const Keyspace& keyspace, List (*read)(Reader&)) {
  if (!keyspace.is_judged()) return not_judged(keyspace.name());
  List list;
  if (const auto done = keyspace.read([&](Reader& reader) { list = read(reader); }); !done)
    return tl::unexpected(done.error());
  return list;
}

AwaitedValue<std::optional<Rejection>> verdict_on(KeyspaceSlot& slot, bool is_judged,
                                                  const Version& written) {
  AwaitedValue<std::optional<Rejection>> verdict;
  auto why_not =
      [&slot, is_judged, written, rejection = verdict.value,
       search = std::optional<VerdictSearch>()](const WriteAccess& access) mutable -> std::optional<Error> {
    if (!is_judged) return not_judged(slot.name).value();
    if (written.empty()) return std::nullopt;
    if (written.entries().size() > 1)
      return Error{Errc::invalid_argument,
                   "this version has several writers: pass the version that one update returned"};
    if (!search) search.emplace(Dot{written.entries().front().first, written.entries().front().second});
    const ReadAccess view(access, slot.view);
    Reader reader(view.engine(), slot.keyspace(access));
    const VerdictSearch::State state = search->look(reader);
    if (reader.error()) return reader.error();
    if (state == VerdictSearch::State::absent)
      return Error{Errc::timeout, "this replica doesn't have the edit: ask the replica that made it"};
    if (state == VerdictSearch::State::waiting)
      return Error{Errc::timeout, "the edit wasn't judged in time, and still waits: ask again later"};
    *rejection = search->rejection();
    return std::nullopt;
  };
  verdict.state = {&slot, AwaitedState::Trigger::data, std::move(why_not), Errc::damaged};
  return verdict;
}

}  // namespace

// ---- for apps ----

bool Replica::is_judged(std::string_view keyspace) const { return is_judged_under(state_->judged, keyspace); }
bool Keyspace::is_judged() const { return is_judged_under(state_->judged, slot_->name); }

Result<std::vector<WaitingEdit>> Keyspace::waiting_edits() const {
  return read_if_judged(*this, read_waiting_edits);
}

Result<std::vector<Rejection>> Keyspace::rejections() const { return read_if_judged(*this, read_rejections); }

Result<Version> Keyspace::dismiss_rejection(std::string_view id) {
  if (!is_judged()) return not_judged(name());
  return update([&](Update& tx) {
    if (tx.doc(std::string(rejection_prefix).append(id)).erase()) return;
    tx.fail({Errc::invalid_argument,
             fmt::format("keyspace \"{}\" has no rejection \"{}\": list the rejections again", name(), id)});
  });
}

Result<std::optional<Rejection>> Keyspace::judged(const Version& written,
                                                  std::chrono::milliseconds timeout) const {
  return state_->notifier.wait(verdict_on(*slot_, is_judged(), written), timeout);
}

PendingCall Keyspace::judged_async(const Version& written, std::chrono::milliseconds timeout,
                                   Completion<std::optional<Rejection>> done) const {
  return await_async(state_, verdict_on(*slot_, is_judged(), written), timeout, std::move(done));
}

Subscription Keyspace::watch_edits(std::function<void()> notify) {
  if (!is_judged()) return {};
  const auto shared = std::make_shared<std::function<void()>>(std::move(notify));
  const auto signal = [shared](const auto&...) { (*shared)(); };
  const WatchOptions options{.leaves_max = 4'096, .needs_details = [](std::string_view) { return false; }};
  const auto all = std::make_shared<std::vector<Subscription>>();
  for (const std::string_view prefix : {edit_prefix, rejection_prefix})
    all->push_back(watch(prefix, signal, options));
  all->push_back(watch_drop(signal));
  return Subscription(all);
}

Result<void> Replica::name_writer(std::string_view name) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  const auto access = turn.access();
  if (!access) return turn.fail(access.error());
  if (turn->file.store() != nullptr || os::has_threads)  // In a tab, only the keeper knows the user.
    if (auto noted = note_user(access->engine(), name); !noted) return turn.fail(noted.error());
  access->engine().edit_desk().name_writer(name);
  access->engine().grants().note_name(name);
  turn->evictions.save(*access);  // The next commit stores the name.
  return turn.finish(Result<void>());
}

// ---- for the judge ----

std::vector<StoredEdit> JudgeAccess::edits(Reader& reader, std::size_t max) {
  document::SourceOf source(reader);
  return read_stored_edits(source, max);
}

std::vector<StoredEdit> JudgeAccess::edits(Update& update, std::size_t max) {
  document::SourceOf source(update.leaves());
  return read_stored_edits(source, max);
}

void JudgeAccess::for_each_key(Reader& reader, std::string_view prefix, std::string_view after,
                               absl::FunctionRef<bool(std::string_view, Type)> visit) {
  const auto visit_existing = [&](const LeafGroup& group) {
    return !object_exists(reader, group.key, group.type) || visit(group.key, group.type);
  };
  for_each_stored_group(reader, prefix, visit_existing, after.empty() ? "" : std::string(after) + '\0');
}

Result<void> JudgeAccess::check_option(const Keyspace& keyspace) {
  auto lock = keyspace.state_->gate.lock();
  const auto access = lock.access();
  auto missing = access ? access->engine().edit_desk().missing_option(keyspace.name()) : std::nullopt;
  return missing ? tl::unexpected(*std::move(missing)) : Result<void>();
}

Result<Version> JudgeAccess::update(Keyspace& keyspace, absl::FunctionRef<void(Update&)> write) {
  return keyspace.update([&](Update& tx) {
    tx.leaves().make_no_edit_record();
    write(tx);
  });
}

Result<std::vector<std::string>> JudgeAccess::changes_since(const Keyspace& keyspace,
                                                            const Version& version) {
  return keyspace.all_changes_since(version);
}

}  // namespace syncline
