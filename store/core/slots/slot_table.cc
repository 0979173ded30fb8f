#include "store/core/slots/slot_table.h"

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/state/shared_read_mark.h"

namespace syncline {

Error system_error() {
  return Error{Errc::invalid_argument,
               "the list of members is changed by Replica::add_member() and remove_member() only"};
}

Error aside_error() {
  return Error{
      Errc::invalid_argument,
      "only the replica changes this keyspace; Replica::dismiss() removes changes that were set aside"};
}

KeyspaceSlot& SlotTable::slot(std::string_view name) {
  if (KeyspaceSlot* const found = find_slot(name)) return *found;
  const UpdateTokens::Life life = committer_.tokens().begin_life();
  KeyspaceSlot& made =
      slots_.try_emplace(std::string(name), name, committer_.view_of(name), life).first->second;
  assign_screens(made);
  return made;
}

void SlotTable::assign_screens(KeyspaceSlot& slot) const {
  slot.screens_ = screens_ && screens_->covers(slot.name, {}) ? screens_.get() : nullptr;
}

std::unique_ptr<KeyScreens> SlotTable::replace_screens(std::unique_ptr<KeyScreens> screens) {
  screens_.swap(screens);
  for (auto& [name, slot] : slots_) assign_screens(slot);
  return screens;
}

KeyspaceSlot* SlotTable::find_slot(std::string_view name) {
  SYNCLINE_ASSERT(!SharedReadMark::is_set());
  const auto found = slots_.find(name);
  return found == slots_.end() ? nullptr : &found->second;
}

bool SlotTable::is_locked(std::string_view name) const {
  const auto found = slots_.find(name);
  return found != slots_.end() && found->second.is_locked();
}

KeyspaceSlot* SlotTable::next_slot(CollectingSchedule& turns) {
  const auto next = turns.next(slots_);
  return next == slots_.end() ? nullptr : &next->second;
}

void SlotTable::create(const WriteAccess& access, KeyspaceSlot& slot) {
  if (auto opened = access.engine().open_keyspace(slot.name); !opened) {
    slot.problem_ = std::move(opened.error());
    return;
  }
  links_.wake_later();
  slot.find(access);
}

void SlotTable::open(ReplicaLock& lock, KeyspaceSlot& slot) {
  finish_drop(lock, slot.name);
  auto access = lock.access();
  if (!access || slot.find_even_if_locked(*access) != nullptr) return;
  create(*access, slot);
  static_cast<void>(committer_.commit(std::move(*access), Need::soon));
}

void SlotTable::finish_drop(ReplicaLock& lock, std::string_view name) {
  auto access = lock.access();
  if (access && access->engine().awaits_drop(name) && !committer_.refusal(*access))
    static_cast<void>(committer_.commit(std::move(*access), Need::durable));
}

// ---- events ----

void SlotTable::note_dropped(KeyspaceSlot& slot, const Error& why) {
  slot.keyspace_ = nullptr;
  slot.problem_ = why;
  slot.is_locked_ = false;
  slot.life_ = committer_.tokens().begin_life();
  committer_.tokens().drop_unsaved(slot.name);
  slot.is_whole = false;
  slot.collecting.reset();
  slot.leases.reset();
}

void SlotTable::set_locked(KeyspaceSlot& slot, bool is_locked) {
  slot.is_locked_ = is_locked;
  if (!is_locked) return;
  slot.keyspace_ = nullptr;
  slot.problem_ = {Errc::denied, "keyspace \"" + slot.name +
                                     "\" is locked, because the hub denies it to this user: ask the hub's "
                                     "operator for access"};
}

void SlotTable::note_discarded(std::string_view name) {
  if (KeyspaceSlot* const found = find_slot(name)) found->keyspace_ = nullptr;
}

void SlotTable::note_undone(const Error& why) {
  for (auto& [name, each] : slots_) each.undone_ = why;
}

void SlotTable::close() {
  for (auto& [name, each] : slots_) {
    each.keyspace_ = nullptr;
    each.is_locked_ = false;
    each.problem_ = closed_error();
    each.watchers.end();
  }
}

// ---- tokens ----

void SlotTable::add_token(const KeyspaceSlot& slot, std::string_view token) {
  committer_.tokens().remember(slot.life_, token);
  if (committer_.has_store()) committer_.tokens().store_later(slot.life_, slot.name, std::string(token));
}

void SlotTable::restore_tokens(std::span<const TokenRecord> stored) {
  for (const TokenRecord& one : stored) committer_.tokens().remember(slot(one.keyspace).life_, one.token);
}

std::vector<TokenRecord> SlotTable::valid_tokens() const {
  std::map<UpdateTokens::Life, const std::string*> names;
  for (const auto& [name, each] : slots_) names.emplace(each.life_, &name);
  std::vector<TokenRecord> valid;
  tokens().for_each([&](UpdateTokens::Life life, const std::string& token) {
    if (const auto name = names.find(life); name != names.end()) valid.push_back({*name->second, token});
  });
  return valid;
}

}  // namespace syncline
