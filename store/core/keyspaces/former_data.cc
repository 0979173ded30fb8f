#include "store/core/keyspaces/former_data.h"

#include <algorithm>
#include <utility>

#include "crdt/document/calls.h"
#include "fmt/core.h"
#include "store/core/reading/members.h"
#include "sync/engine.h"
#include "sync/names/holding.h"
#include "sync/names/names.h"
#include "sync/names/seed_id.h"
#include "sync/own/printed_token.h"
#include "sync/replica/spare_ids.h"

namespace syncline {
namespace {

// Where the data is that a keyspace had before its last drop.
class FormerData {
 public:
  enum class Where {
    nowhere,    // There was no drop, or the data was given up.
    here,       // It is back.
    elsewhere,  // Peers have it, as far as this replica knows.
    vanished,   // The note says `elsewhere`, but linked hubs show that they have nothing more.
  };

  FormerData(const WriteAccess& access, const Links& links, std::string_view name)
      : links_(links), name_(name) {
    const DropNotes notes(access.engine());
    if (notes.empty() || name.starts_with("syncline.") || is_agreed(name) || has_votes(name)) return;
    note_ = notes.find(name);
    // The new hubs may have keyspaces under the prefix that this replica never had.
    const KeyspacePrefixes& held = access.engine().holding().prefixes();
    if (!note_ && held.is_narrow() && !held.covers(name) && notes.is_handed_over(name))
      note_ = DropNote{DropNote::Fate::awaited};
    if (note_ && is_back(access)) {
      where_ = Where::here;
    } else if (note_ && note_->fate != DropNote::Fate::given_up) {
      where_ = has_vanished() ? Where::vanished : Where::elsewhere;
    }
  }

  Where where() const { return where_; }
  const std::optional<DropNote>& note() const { return note_; }
  bool exists() const { return where_ == Where::here || where_ == Where::elsewhere; }
  bool is_awaited() const { return where_ == Where::elsewhere && note_->fate == DropNote::Fate::awaited; }

 private:
  bool is_back(const WriteAccess& access) const {
    const KeyspaceState* const keyspace = access.engine().find_keyspace(name_);
    if (keyspace == nullptr) return false;
    const Version version = access.engine().persisted_version(*keyspace);
    if (!note_->version.empty()) return version.includes(note_->version);
    if (access.engine().spare_ids().is_inherited(*keyspace)) return true;
    const auto is_from_peer = [own = access.engine().own_actor(*keyspace)](const Version::Entry& entry) {
      return entry.first != own && !has_seed_mark(entry.first);
    };
    return std::any_of(version.entries().begin(), version.entries().end(), is_from_peer);
  }

  // Only the heir can witness that, and only while it hasn't handed the keyspace on.
  bool has_vanished() const {
    bool has_witness = false;
    for (const auto& link : links_.all()) {
      if (!link->session || !link->session->is_to_hub()) continue;
      const Session& hub = *link->session;
      if (hub.lists_revision() == 0) return false;
      if (hub.peer_lists(name_) && !hub.peer_copy(name_).value_or(PeerCopy()).equal) return false;
      const bool is_heir =
          note_->heir.empty() ? hub.peer_holds(name_) : is_on_member(hub.peer_node(), note_->heir);
      has_witness = has_witness || (is_heir && !hub.peer_excludes(name_));
    }
    return has_witness;
  }

  const Links& links_;
  std::string_view name_;
  std::optional<DropNote> note_;
  Where where_ = Where::nowhere;
};

}  // namespace

// ---- at the drop ----

Bequest::Bequest(Committer& committer, SlotTable& keyspaces, const Links& links, ReplicaLog& log)
    : committer_(committer), keyspaces_(keyspaces), links_(links), log_(log) {
  keyspaces.tokens().for_each(
      [this](UpdateTokens::Life life, const std::string& token) { tokens_[life].push_back(&token); });
}

void Bequest::add(const WriteAccess& access, const std::string& name, DropNote::Fate fate,
                  const Session* heir) {
  const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
  if (keyspace == nullptr || is_agreed(name) || has_votes(name)) return;
  Entry entry{
      name,
      {fate, heir != nullptr ? member_id_of(heir->peer_node()) : "", access.engine().version(*keyspace)}};
  if (const KeyspaceSlot* const slot = keyspaces_.find_slot(name))
    for (const std::string* const token : tokens_[slot->life()]) entry.tokens.push_back(*token);
  const FormerData older(access, links_, name);
  if (older.exists()) entry.note.version.merge(older.note()->version);
  entry.voids_older_tokens = older.note() && !older.exists();
  if (fate == DropNote::Fate::awaited || older.note() || !entry.tokens.empty())
    entries_.push_back(std::move(entry));
}

void Bequest::add_unchecked(const WriteAccess& access, const std::string& name) {
  const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
  if (keyspace == nullptr) return;
  const Version version = access.engine().version(*keyspace);
  for (const auto& link : links_.all())
    if (link->session && link->session->is_to_hub() && link->session->peer_has(name, version))
      return add(access, name, DropNote::Fate::copied, &*link->session);
  add(access, name, DropNote::Fate::given_up, nullptr);
}

Result<void> Bequest::write(const WriteAccess& access) {
  if (const auto refused = committer_.admit_removal(access)) return tl::unexpected(*refused);
  DropNotes notes(access.engine());
  const Time now = access.now();
  for (const Entry& entry : entries_) {
    Result<void> done = entry.voids_older_tokens ? notes.remove_tokens(entry.name, now) : Result<void>();
    if (done) done = notes.put(entry.name, entry.note, now);
    if (done) done = notes.add_tokens(entry.name, entry.tokens, now);
    if (!done) return done;
  }
  return notes.trim_tokens(now);
}

void Bequest::try_commit(ReplicaLock& lock) {
  if (entries_.empty() || !lock.is_open()) return;
  WriteAccess access = lock.open_access();
  Result<void> done = write(access);
  if (done) done = committer_.commit(std::move(access), Need::durable).stored;
  if (!done)
    log_.add(LogLevel::warning, "the update tokens of a dropped keyspace are forgotten",
             {{"detail", done.error().detail}});
}

// ---- at later updates ----

bool awaits_former_data(const WriteAccess& access, const Links& links, std::string_view name) {
  return FormerData(access, links, name).is_awaited();
}

bool begin_without_former_data(const WriteAccess& access, const Links& links, const Committer& committer,
                               KeyspaceSlot& slot) {
  const FormerData data(access, links, slot.name);
  if (data.where() == FormerData::Where::vanished && !committer.known_refusal()) {
    // On error, the next update looks again.
    static_cast<void>(
        DropNotes(access.engine()).put(slot.name, {.version = data.note()->version}, access.now()));
  }
  slot.is_whole = (data.where() == FormerData::Where::nowhere || data.where() == FormerData::Where::here) &&
                  !access.engine().is_on_trial(slot.keyspace(access));
  return data.is_awaited();
}

Error former_data_error(std::string_view name) {
  return {
      Errc::no_peer,
      fmt::format("keyspace \"{}\" was handed over or dropped here, and this request needs its data: use "
                  "a hub that replicates it, or fetch it and try again; if no hub has it any more, drop it "
                  "here as the last copy",
                  name)};
}

Result<Version> commit_without_former_data(Engine& engine, std::string_view name, Transaction transaction) {
  if (!transaction.depends_on_state()) return engine.commit(std::move(transaction));
  Error error = former_data_error(name);
  // The update may be wrong with any data, so it keeps its own error.
  if (const auto& own = transaction.error();
      own && own->code != Errc::aborted && !document::lacks_document(*own))
    error = {own->code, fmt::format("{} ({})", own->detail, error.detail)};
  return tl::unexpected(std::move(error));
}

Result<Version> answer_to_repetition(std::string_view token, std::string_view earlier_print,
                                     Version version) {
  const std::string_view print = PrintedToken::of(token).print;
  if (print.empty() || earlier_print.empty() || print == earlier_print) return version;
  return failure(Errc::invalid_argument,
                 "another write has succeeded with this token, so this one wasn't made: give each write its "
                 "own token, and repeat a write unchanged");
}

std::optional<Result<Version>> repeated_since_drop(const WriteAccess& access, const Links& links,
                                                   std::string_view name, std::string_view token) {
  const auto print = DropNotes(access.engine()).print_of_token(name, PrintedToken::of(token).name);
  if (!print) return std::nullopt;
  const FormerData data(access, links, name);
  if (!data.exists()) return std::nullopt;
  Version version = data.note()->version;
  if (const KeyspaceState* const keyspace = access.engine().find_keyspace(name))
    version.merge(access.engine().version(*keyspace));
  return answer_to_repetition(token, *print, std::move(version));
}

}  // namespace syncline
