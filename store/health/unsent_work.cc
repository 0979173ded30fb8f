#include "store/health/unsent_work.h"

#include <algorithm>
#include <iterator>

#include "fmt/core.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/replica/known_grants.h"

namespace syncline {
namespace {

// Returns whether a device has a role in a keyspace, and its hubs neither serve it nor say why. They may have
// paused that role, and have changes that the device lacks.
bool is_role_unanswered(Engine& engine, const Links& links, const Delivery& delivery) {
  const std::string& name = delivery.keyspace;
  if (engine.is_hub() || name.empty() || delivery.obstacle || (delivery.connected && delivery.loaded))
    return false;
  const auto is_listed = [&](const auto& link) { return link->session && link->session->peer_lists(name); };
  const std::optional<Grant> role = engine.grants().entry(name);
  return role && role->access != Access::none && std::ranges::none_of(links.all(), is_listed) &&
         !engine.delivery_desk().is_empty_at_hubs(*engine.find_keyspace(name));
}

}  // namespace

void UnsentWork::note_files(const WriteAccess& access, FileConnector& files,
                            const std::vector<std::string>& names) {
  if (files.exchange() == nullptr) return;
  files.catch_up(access);
  const FileExchange& exchange = *files.exchange();
  for (const std::string& name : names)
    for (const AttachmentStatus& each :
         access.engine().is_hub() ? exchange.list(name) : exchange.unsent(name))
      files_.push_back(each.file);
}

// A device's file must reach a hub. A hub's file must reach a second one, if a linked hub has the keyspace.
std::optional<Error> UnsentWork::why_not_files(const WriteAccess& access, const Links& links,
                                               const FileConnector& files) {
  const FileExchange* const exchange = files.exchange();
  const auto waits = [&](const FileId& file) {
    const std::optional<FileRecord> record = exchange->record(file);
    const AttachmentStatus status = exchange->status(file);
    if (!record || record->is_dropped || status.is_erased) return false;
    if (!access.engine().is_hub()) return record->copies == 0;
    return status.is_readable && !status.is_unreferenced && !record->is_safe &&
           std::ranges::any_of(links.all(), [&](const auto& link) {
             return link->session && link->session->is_to_hub() && link->session->peer_lists(file.keyspace);
           });
  };
  while (exchange != nullptr && !files_.empty() && !waits(files_.back())) files_.pop_back();
  if (exchange == nullptr || files_.empty()) return std::nullopt;
  const AttachmentStatus status = exchange->status(files_.back());
  if (status.state == AttachmentState::refused || status.obstacle == FileObstacle::older_hub)
    return Error{Errc::denied, fmt::format("an attached file of \"{}\" can't be sent: {}",
                                           status.file.keyspace, file_error(status.obstacle).detail)};
  return Error{Errc::timeout,
               fmt::format("no {}hub has an attached file of \"{}\" yet: wait longer, or see the findings",
                           access.engine().is_hub() ? "other " : "", status.file.keyspace)};
}

std::optional<Error> UnsentWork::why_not(const WriteAccess& access, const Links& links,
                                         const AsideList& aside, FileConnector& files) {
  Engine& engine = access.engine();
  const auto delivery_in = [&](const std::string& name) {
    const KeyspaceState* const keyspace = engine.find_keyspace(name);
    return keyspace != nullptr ? engine.delivery_desk().state_of(*keyspace, access.now()) : Delivery();
  };
  if (!goals_) {
    goals_.emplace();
    set_aside_ = aside.count(engine).value_or(0);
    const std::vector<std::string> names = keyspaces_.empty() ? engine.keyspace_names() : keyspaces_;
    note_files(access, files, names);
    for (const std::string& name : names) {
      const Delivery delivery = has_delivery(name) ? delivery_in(name) : Delivery();
      if (delivery.waiting > 0 || is_role_unanswered(engine, links, delivery))
        goals_->emplace(name, engine.version(*engine.find_keyspace(name)));
    }
  }
  if (aside.count(engine).value_or(0) > set_aside_)
    return Error{Errc::denied, "changes were set aside before a hub had them: restore or dismiss them"};
  std::optional<Error> why;
  for (auto goal = goals_->begin(); goal != goals_->end();) {
    const std::string& name = goal->first;
    const Delivery delivery = delivery_in(name);
    const auto has_all = [&](const auto& link) {
      return link->session && link->session->peer_has(name, goal->second);
    };
    if (is_role_unanswered(engine, links, delivery)) {
      if (!why)
        why = Error{Errc::timeout, fmt::format("no hub serves \"{}\", although this user has a role there: "
                                               "connect a hub, or let an operator confirm the roles",
                                               name)};
      goal = std::next(goal);
      continue;
    }
    if (delivery.waiting == 0 || std::ranges::any_of(links.all(), has_all)) {
      goal = goals_->erase(goal);
      continue;
    }
    if (delivery.state == Delivery::State::refused && delivery.obstacle)
      return Error{Errc::denied, fmt::format("the changes in \"{}\" are refused, because {}: {}", name,
                                             reason_of(*delivery.obstacle), remedy_of(*delivery.obstacle))};
    if (!why)
      why = Error{Errc::timeout,
                  fmt::format("no peer has the changes in \"{}\": connect a hub that replicates it", name)};
    goal = std::next(goal);
  }
  return why ? why : why_not_files(access, links, files);
}

}  // namespace syncline
