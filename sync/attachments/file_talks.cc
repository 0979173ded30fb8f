// What peers say about files: offers, questions and their answers.
#include <algorithm>
#include <utility>

#include "sync/attachments/exchange_impl.h"

namespace syncline {

void FileExchange::handle_link(FileLinkId link, const FilePeer& peer, Time now) {
  Impl& self = impl_->at(now);
  Impl::Channel& channel =
      self.channels_.try_emplace(link, link, peer, self.to_offer_, self.to_ask_hubs_, self.to_wake_)
          .first->second;
  channel.peer.takes_uploads = peer.takes_uploads;
  channel.offers.repeat();
  if (!peer.is_hub) return;
  self.hubs_.insert(link);
  self.stir_waiting(peer.takes_uploads);
  self.settle();
}

void FileExchange::handle_shared(FileLinkId link, std::string_view keyspace, Time now) {
  Impl& self = impl_->at(now);
  Impl::Channel* const channel = self.find_channel(link);
  if (channel == nullptr) return;
  if (!channel->peer.is_hub) {
    self.devices_[std::string(keyspace)].insert(link);
    channel->asked_until[std::string(keyspace)] = 0;
    if (follows(keyspace)) channel->to_ask_in.emplace(keyspace);
    self.to_wake_.insert(link);
    return;
  }
  if (!follows(keyspace)) return;
  channel->offers.repeat();
  channel->questions.repeat();
  bool is_announced = false;
  for (Impl::Entry* const entry : self.entries_of(keyspace)) {
    // A hub only searches keyspaces in which it knows of a file, and it may have lost all.
    if (channel->may_pull(*entry) && !std::exchange(is_announced, true)) channel->confirm(entry->file(), {});
    Impl::Talk* const talk = entry->find_talk(link);
    if (talk != nullptr) talk->heard = {};  // The peer may have dropped the keyspace in between.
    if (entry->pulled_from == link) self.end_pull(*entry);  // It begins again, with new wants.
    if (talk != nullptr || entry->is_unsent() || self.is_wanted(*entry)) self.stir(*entry);
  }
  self.shelf(keyspace).is_announced = is_announced;
  self.settle();
}

void FileExchange::handle_unshared(FileLinkId link, std::string_view keyspace, Time now) {
  Impl& self = impl_->at(now);
  Impl::Channel* const channel = self.find_channel(link);
  if (channel == nullptr) return;
  channel->supply.cancel_all(keyspace);
  self.stirred_channels_.insert(link);
  for (const auto& [place, entry] : channel->talks.all()) {
    if (entry->file().keyspace != keyspace) continue;
    Impl::Talk& with = *entry->find_talk(link);
    if (entry->pulled_from == link) self.end_pull(*entry);
    if (with.has_offered) channel->refuse(entry->file(), FileObstacle::busy);
    with = {link, with.is_hub};
    self.stir(*entry);
  }
  self.settle();
}

void FileExchange::handle_closed(FileLinkId link, Time now) {
  Impl& self = impl_->at(now);
  Impl::Channel* const channel = self.find_channel(link);
  if (channel == nullptr) return;
  while (!channel->pulls.empty()) self.end_pull(channel->pulls.front().entry());
  while (Impl::Entry* const entry = channel->talks.take()) {
    if (entry->find_talk(link)->is_source) {
      self.to_ask_hubs_.renew(*entry);
      self.shelf(entry->file().keyspace).to_ask_writers.set(*entry, false);  // settle() appends it again.
    }
    std::erase_if(entry->talks, [link](const Impl::Talk& each) { return each.link == link; });
    self.stir(*entry);
  }
  for (const auto& [keyspace, place] : channel->asked_until) {
    const auto sharing = self.devices_.find(keyspace);
    sharing->second.erase(link);
    if (sharing->second.empty()) self.devices_.erase(sharing);
  }
  self.channels_.erase(link);
  self.transferring_.erase(link);
  if (self.hubs_.erase(link) > 0) self.stir_waiting(false);
  self.settle();
}

bool FileExchange::handle_message(FileLinkId link, const FileMessage& message, Time now) {
  using Kind = FileMessage::Kind;
  Impl& self = impl_->at(now);
  Impl::Channel* const channel = self.find_channel(link);
  if (channel == nullptr || !channel->peer.reads_files) return false;
  const FileRight right = self.surroundings_.right_of(link, message.file.keyspace);
  bool was_asked_for = false;
  if (message.kind == Kind::piece) {
    was_asked_for = self.handle_piece(*channel, message);
  } else if (message.kind != Kind::offer && message.kind != Kind::want) {
    channel->questions.note_answered(message.file);
    self.to_wake_.insert(link);
    if (message.kind != Kind::lacking) channel->offers.note_answered(message.file);
    // A peer that has dropped the keyspace has no rights, but its file must not hold up the others.
    const Impl::Entry* const entry = self.find(message.file);
    const bool counts = right != FileRight::none || (entry != nullptr && entry->pulled_from == link);
    if (message.kind != Kind::stored && counts) self.handle_denial(*channel, message);
    if (message.kind == Kind::stored && right != FileRight::none && self.role_ == Role::hub)
      self.shelf(message.file.keyspace);
    if (message.kind == Kind::stored && right == FileRight::write) self.handle_stored(*channel, message);
  } else if (right == FileRight::none) {
    channel->refuse(message.file, FileObstacle::no_hub);
  } else if (message.kind == Kind::offer) {
    self.handle_offer(*channel, message.file, right);
  } else if (message.length == 0) {
    self.handle_question(*channel, message.file);
  } else {
    self.handle_want(*channel, message);
  }
  self.settle();
  return was_asked_for;
}

std::optional<FileMessage> FileExchange::poll_message(FileLinkId link, Time now) {
  Impl& self = impl_->at(now);
  Impl::Channel* const channel = self.find_channel(link);
  if (channel == nullptr || !channel->peer.reads_files) return std::nullopt;
  if (!channel->outbox.empty()) {
    FileMessage message = std::move(channel->outbox.front());
    channel->outbox.pop_front();
    return message;
  }
  if (auto question = self.next_question(*channel)) return question;
  if (!channel->supply.has_piece()) return std::nullopt;
  FileMessage piece = channel->supply.take_piece();
  if (Impl::Entry* const entry = self.find(piece.file); entry && entry->is_unsent() && channel->peer.is_hub) {
    entry->bytes_done = piece.offset + piece.bytes.size();
    self.changed_.insert(piece.file);
  }
  self.stirred_channels_.insert(link);
  self.settle();
  return piece;
}

bool FileExchange::has_message(FileLinkId link) const {
  const Impl::Channel* const channel = impl_->find_channel(link);
  if (channel == nullptr || !channel->peer.reads_files) return false;
  if (!channel->outbox.empty() || channel->supply.has_piece()) return true;
  if (!channel->peer.is_hub) return !channel->to_ask_in.empty() && channel->questions.has_room();
  return channel->questions.has_next() || (channel->peer.takes_uploads && channel->offers.has_next());
}

std::set<FileLinkId> FileExchange::take_woken() {
  std::set<FileLinkId> links = std::exchange(impl_->to_wake_, {});
  std::erase_if(links, [this](FileLinkId link) { return !has_message(link); });
  for (const FileLinkId hub : impl_->hubs_)
    if (has_message(hub)) links.insert(hub);
  return links;
}

void FileExchange::Impl::call_writers(const std::string& keyspace) {
  const auto sharing = devices_.find(keyspace);
  if (sharing == devices_.end()) return;
  for (const FileLinkId link : sharing->second) {
    find_channel(link)->to_ask_in.insert(keyspace);
    to_wake_.insert(link);
  }
}

// Returns the next file to ask the peer about, or null. A device hears only of its own keyspaces.
const attaching::Entry* FileExchange::Impl::next_sought(Channel& channel) {
  if (channel.peer.is_hub) return channel.questions.has_next() ? &channel.questions.next() : nullptr;
  std::set<std::string>& keyspaces = channel.to_ask_in;
  for (; !keyspaces.empty() && channel.questions.has_room(); keyspaces.erase(keyspaces.begin())) {
    const Shelf* const home = find_shelf(*keyspaces.begin());
    if (home == nullptr) continue;
    Line::Place& passed = channel.asked_until[*keyspaces.begin()];
    const auto next = home->to_ask_writers.all().upper_bound(passed);
    if (next == home->to_ask_writers.all().end()) continue;
    passed = next->first;
    return next->second;
  }
  return nullptr;
}

std::optional<FileMessage> FileExchange::Impl::next_question(Channel& channel) {
  while (const Entry* const entry = next_sought(channel)) {
    // A reader can't bring the file, but the question voids its receipt.
    const FileRight needed = channel.peer.is_hub ? FileRight::write : FileRight::read;
    if (entry->is_coming() || surroundings_.right_of(channel.id, entry->file().keyspace) < needed) continue;
    channel.questions.note_asked(entry->file());
    return FileMessage{FileMessage::Kind::want, entry->file()};
  }
  while (channel.peer.is_hub && channel.peer.takes_uploads && channel.offers.has_next()) {
    const Entry& entry = channel.offers.next();
    const bool needs_new_receipt = entry.is_leaving || entry.doubt == Entry::Doubt::offering;
    if ((entry.is_confirmed_by(channel.id) && !needs_new_receipt) ||
        surroundings_.right_of(channel.id, entry.file().keyspace) == FileRight::none)
      continue;
    channel.offers.note_asked(entry.file());
    return FileMessage{FileMessage::Kind::offer, entry.file()};
  }
  return std::nullopt;
}

attaching::Channel* FileExchange::Impl::find_channel(FileLinkId link) {
  const auto found = channels_.find(link);
  return found == channels_.end() ? nullptr : &found->second;
}

attaching::Talk& FileExchange::Impl::talk(Entry& entry, Channel& channel) {
  stir(entry);
  if (channel.talks.set(entry, true)) entry.talks.push_back({channel.id, channel.peer.is_hub});
  return *entry.find_talk(channel.id);
}

// The status of waiting files depends on the links to hubs.
void FileExchange::Impl::stir_waiting(bool forgets_obstacles) {
  if (role_ == Role::hub) return;
  for (Line* const line : {&to_offer_, &to_ask_hubs_})
    for (const auto& [place, entry] : line->all()) stir(*entry);
  if (!forgets_obstacles) return;
  for (const auto& [place, entry] : stirred_.all()) forget_obstacle(*entry);
}

void FileExchange::Impl::handle_offer(Channel& channel, const FileId& file, FileRight right) {
  if (channel.peer.is_hub && role_ != Role::hub) return channel.refuse(file, FileObstacle::no_hub);
  if (right != FileRight::write) {
    Entry* const known = find(file);
    if (known == nullptr || !channel.may_see(*known)) return channel.refuse(file, FileObstacle::no_access);
    begin_cheap_check(*known);
    return handle_question(channel, file);
  }
  if (!channel.peer.is_hub && channel.talks.size() >= 2 * Channel::device_talks_max)
    return channel.refuse(file, FileObstacle::busy);
  Entry& entry = enter(file);
  Talk& with = talk(entry, channel);
  with.is_source = with.has_offered = true;
  with.told.reset();
  if (!entry.is_here()) return;
  if (!channel.peer.is_hub) entry.record.was_referenced = false;  // Its new reference may follow.
  restart_idle_time(entry);
  // The peer may delete its copy after the answer, so this one must be sound. A peer without a name could
  // also act as a hub, so the limit of one check an hour would protect nothing.
  const bool is_trusted = channel.peer.is_hub || channel.peer.name.empty();
  entry.needs_proof() || is_trusted ? begin_check(entry) : begin_cheap_check(entry);
}

void FileExchange::Impl::handle_question(Channel& channel, const FileId& file) {
  Entry* const known = find(file);
  const bool has = known != nullptr && known->is_here();
  const bool serves = has && channel.may_pull(*known);
  if (has && channel.peer.is_hub) withdraw_receipt(*known, channel.id);
  if (has && known->needs_proof()) begin_check(*known);
  serves ? channel.confirm(file, receipt_of(*known)) : channel.send({FileMessage::Kind::lacking, file});
  if (channel.peer.is_hub ? role_ != Role::hub : channel.talks.size() >= Channel::device_talks_max) return;
  Talk& with = talk(enter(file), channel);
  with.awaits_news = true;
  with.heard = {};
  with.told.reset();
  if (serves) with.told = receipt_of(*known);
}

void FileExchange::Impl::handle_stored(Channel& channel, const FileMessage& message) {
  Entry* const entry = find(message.file);
  if (entry == nullptr) return;
  Talk& with = talk(*entry, channel);
  with.is_source = true;
  if (channel.peer.is_hub && entry->doubt == Entry::Doubt::asking) {
    entry->doubt = Entry::Doubt::offering;
    to_offer_.renew(*entry);
  } else if (channel.peer.is_hub && entry->doubt != Entry::Doubt::none) {
    entry->doubt = message.copies > 0 ? Entry::Doubt::none : Entry::Doubt::waiting;
  }
  if (!channel.peer.is_hub || message.copies == 0) return;
  with.heard = {message.copies, message.is_safe};
  if (!entry->is_here()) return;
  // A hub still has to offer the file again to a third one that has refused it.
  if (role_ != Role::hub) entry->obstacle = FileObstacle::none;
  add_receipts(*entry);
  if (entry->is_leaving && message.is_safe) end_eviction(*entry, true);
}

void FileExchange::Impl::handle_denial(Channel& channel, const FileMessage& message) {
  Entry* const entry = find(message.file);
  if (entry == nullptr) return;
  stir(*entry);
  if (!entry->is_here()) {
    const Talk* const with = entry->find_talk(channel.id);
    if (with != nullptr && with->is_source) {
      // A device's reason isn't this replica's.
      fail_source(*entry, channel.id, channel.peer.is_hub ? message.obstacle : FileObstacle::none);
    }
    if (channel.peer.is_hub && entry->quest == Entry::Quest::hubs && !is_asking_hubs(*entry))
      entry->quest = Entry::Quest::hubs_in_vain;
  } else if (message.kind == FileMessage::Kind::refused) {
    channel.supply.cancel(message.file);
    stirred_channels_.insert(channel.id);
    if (channel.peer.is_hub) entry->obstacle = message.obstacle;
    // A hub refuses a reader's offer only if it lacks the file.
    const bool is_lacking = channel.peer.is_hub && message.obstacle == FileObstacle::no_access;
    if (is_lacking && !entry->record.is_on_hub && entry->record.copies > 0)
      withdraw_receipt(*entry, channel.id);
    if (entry->doubt == Entry::Doubt::offering) entry->doubt = Entry::Doubt::waiting;
    // A device can make this replica hash a file only once an hour.
    const bool may_check = channel.peer.is_hub || entry->check == Entry::Check::due;
    if (message.obstacle == FileObstacle::wrong_hash && may_check) begin_check(*entry);
  } else if (entry->doubt != Entry::Doubt::none && channel.peer.takes_uploads) {
    entry->doubt = Entry::Doubt::none;
    withdraw_receipt(*entry, channel.id);
  } else if (entry->is_leaving && channel.peer.takes_uploads) {
    end_eviction(*entry, false);
  }
}

void FileExchange::Impl::add_receipts(Entry& entry) {
  FileRecord& record = entry.record;
  const Receipt before{record.copies, record.is_safe};
  std::set<std::uint64_t> stores;  // A hub may have two links for a moment.
  for (const Talk& each : entry.talks) {
    if (each.heard.copies == 0) continue;
    stores.insert(find_channel(each.link)->peer.store);
    if (record.is_on_hub) continue;  // The peer's count may include this hub.
    record.copies = std::max(record.copies, each.heard.copies);
    record.is_safe = record.is_safe || each.heard.is_safe;
  }
  if (record.is_on_hub) {
    const auto copies = static_cast<std::uint8_t>(std::min<std::size_t>(stores.size() + 1, UINT8_MAX));
    record.copies = std::max(record.copies, copies);
    record.is_safe = record.copies >= 2;
  }
  if (before != Receipt{record.copies, record.is_safe}) save(entry);
}

// The hub of this link lacks the file, and the stored receipt may have counted it.
void FileExchange::Impl::withdraw_receipt(Entry& entry, FileLinkId link) {
  FileRecord& record = entry.record;
  const bool had_receipt = record.copies > 0;
  record.copies = 0;
  record.is_safe = false;
  for (Talk& each : entry.talks) {
    if (each.link != link && each.heard.copies > 0) record.copies = 1;
    if (each.link == link || !record.is_on_hub) each.heard = {};
  }
  add_receipts(entry);
  save(entry);
  if (!had_receipt) return;
  entry.bytes_done = 0;
  to_offer_.renew(entry);
}

attaching::Receipt FileExchange::Impl::receipt_of(const Entry& entry) const {
  const FileRecord& record = entry.record;
  if (!entry.is_proven() || record.copies == 0) return {};
  return {record.copies,
          record.is_safe || (record.is_on_hub && surroundings_.is_only_hub(record.file.keyspace))};
}

void FileExchange::Impl::settle_talks(Entry& entry, bool needs_source) {
  for (Talk& each : entry.talks) {
    Channel& channel = *find_channel(each.link);
    if (entry.is_proven() && (each.has_offered || (each.awaits_news && channel.may_see(entry)))) {
      const Receipt receipt = receipt_of(entry);
      if (each.told != receipt) channel.confirm(entry.file(), receipt);
      each.told = receipt;
      each.has_offered = false;
      each.awaits_news =
          !each.is_hub && !receipt.is_safe && channel.talks.size() <= Channel::device_talks_max;
    }
    if (channel.sources.set(entry, needs_source && each.is_source)) stirred_channels_.insert(each.link);
  }
  const bool wants = is_wanted(entry);
  for (Talk& each : entry.talks) {
    each.is_source = each.is_source && (wants || each.has_offered);
    if (!entry.is_here() && !each.is_source) each.heard = {};
  }
  std::erase_if(entry.talks, [&](const Talk& each) {
    const bool is_over = !each.is_source && !each.has_offered && !each.awaits_news && each.heard.copies == 0;
    return is_over && find_channel(each.link)->talks.set(entry, false);
  });
}

void FileExchange::Impl::refuse_offers(Entry& entry, FileObstacle why) {
  for (Talk& each : entry.talks)
    if (std::exchange(each.has_offered, false)) find_channel(each.link)->refuse(entry.file(), why);
  stir(entry);
}

void FileExchange::doubt_receipts(std::string_view keyspace, Time now) {
  Impl& self = impl_->at(now);
  for (Impl::Entry* const entry : self.entries_of(keyspace)) {
    entry->doubt = entry->record.copies > 0 ? Impl::Entry::Doubt::asking : Impl::Entry::Doubt::none;
    entry->retry_pause = {};
    self.to_ask_hubs_.renew(*entry);
    self.stir(*entry);
  }
  self.settle();
}

bool FileExchange::awaits_answers() const {
  const auto is_awaited = [&self = *impl_](const auto& each) {
    const Impl::Entry& entry = *each.second;
    if (entry.doubt == Impl::Entry::Doubt::asking) return self.is_asking_hubs(entry);
    return entry.doubt != Impl::Entry::Doubt::none && std::ranges::any_of(self.hubs_, [&](FileLinkId hub) {
             return self.surroundings_.right_of(hub, entry.file().keyspace) == FileRight::write;
           });
  };
  return std::ranges::any_of(impl_->to_ask_hubs_.all(), is_awaited) ||
         std::ranges::any_of(impl_->to_offer_.all(), is_awaited);
}

bool FileExchange::Impl::is_asking_hubs(const Entry& entry) const {
  return std::any_of(hubs_.begin(), hubs_.end(), [&](FileLinkId hub) {
    const Channel& channel = channels_.find(hub)->second;
    return channel.peer.reads_files && channel.questions.is_open(entry) &&
           surroundings_.right_of(hub, entry.file().keyspace) == FileRight::write;
  });
}

}  // namespace syncline
