#include "service/events/event_stream.h"

#include <algorithm>

#include "service/data/key_form.h"
#include "service/data/refusal.h"
#include "service/events/journals.h"
#include "store/health/health_admin.h"

namespace syncline::service {
namespace {

std::string event_text(std::string_view kind, std::string_view id_line, std::string_view members,
                       std::string_view rest) {
  return fmt::format("event: {}\n{}data: {{\"keys\":{{{}}}{}}}\n\n", kind, id_line, members, rest);
}

constexpr std::string_view more_follows = R"(,"more":true)";
// Replaces the reader's cursor while it has only some parts. Its old cursor no longer describes its data.
constexpr std::string_view no_cursor = "id: partial\n";

// A comment, because a heartbeat would say that the reader is up to date.
constexpr std::string_view first_sync_comment = ": waiting for the cluster's data\n";
constexpr milliseconds first_sync_pause{1'000};

}  // namespace

EventStream::EventStream(Replica& replica, std::shared_ptr<Journal> journal, Options options)
    : replica_(replica), journal_(std::move(journal)), options_(std::move(options)) {
  journal_->listeners().join(options_.prefix, need());
  cursor_ = options_.cursor == "now" ? journal_->end() : Cursor::parse(options_.cursor).value_or(Cursor());
}

EventStream::~EventStream() {
  journal_->forget(sleeper_);
  journal_->listeners().leave(options_.prefix, need(), replica_.now().monotonic + Journals::linger);
}

std::optional<std::string> EventStream::poll() {
  if (!options_.is_allowed()) return std::nullopt;
  // A snapshot of a replica that still lacks its cluster's data would empty the reader's copy.
  const bool resumes = !options_.cursor.empty() && cursor_.run != journal_->end().run;
  if (resumes && HealthAdmin(replica_).is_joining()) {
    if (replica_.now().monotonic < heartbeat_due_) return std::string();
    heartbeat_due_ = replica_.now().monotonic + first_sync_pause;
    return std::string(first_sync_comment);
  }
  std::string part = next_part();
  const milliseconds now = replica_.now().monotonic;
  if (part.empty() && now >= heartbeat_due_) part = "event: heartbeat\n" + id_line() + "data: {}\n\n";
  if (!part.empty()) heartbeat_due_ = now + heartbeat;
  return part;
}

milliseconds EventStream::patience() const { return heartbeat_due_ - replica_.now().monotonic; }

std::string EventStream::next_part() {
  return std::visit([this](auto& state) { return part_of(state); }, state_);
}

std::string EventStream::part_of(Following&) {
  std::string events;
  while (events.size() < options_.part_bytes) {
    const Journal::Next next = journal_->after(cursor_, sleeper_);
    if (next.is_lost) {
      catch_up();
      return events + next_part();
    }
    if (!next.entry) break;
    // A reader of edits goes from change to change, and so it needs no values ahead of their changes.
    const std::uint64_t dots = options_.takes_edits ? next.entry->change_dots : next.entry->dots;
    // The reader may have a newer state than the entry, from a snapshot. It must not go back.
    const bool is_stale = dots < cursor_.dots;
    if (is_stale && was_undone()) {
      start_over();
      return events + next_part();
    }
    const Cursor had = cursor_;
    ++cursor_.number;
    if (is_stale || (options_.takes_edits && dots == 0)) continue;
    const std::optional<std::string> event = event_of(*next.entry, dots);
    if (!event) {
      cursor_ = had;
      catch_up();
      return events + next_part();
    }
    events += *event;
  }
  return events;
}

// Brings the reader to the state with so many dots. Returns an empty text if none of its keys changed, and
// nothing if the entry lacks a value that it needs.
std::optional<std::string> EventStream::event_of(const Journal::Entry& entry, std::uint64_t dots) {
  // Otherwise the reader's values may have these edits already.
  const bool gets_edits = cursor_.dots < dots && dots == entry.change_dots;
  std::string members;
  std::string edits;
  for (const JournalEntry::Key& key : entry.keys_with(options_.prefix)) {
    const bool has_elements = options_.takes_elements && !key.elements.empty();
    // The children of a map come whole, and so they include the edits inside them.
    const std::string& own_edits = has_elements ? key.elements : key.edits;
    if (gets_edits && !own_edits.empty()) append_item(edits, own_edits);
    if (has_elements || (options_.takes_edits && key.is_edited_only)) continue;
    if (key.member.empty() || dots != entry.dots) return std::nullopt;
    append_item(members, key.member);
  }
  cursor_.dots = dots;
  if (members.empty() && edits.empty()) return members;
  return event_text("change", id_line(), members,
                    (edits.empty() ? edits : fmt::format(R"(,"edited":[{}])", edits)) + entry.about);
}

// Returns whether the keyspace has lost changes that the reader got.
bool EventStream::was_undone() {
  const std::optional<Keyspace> keyspace = journal_->attach();
  const Version now = keyspace ? keyspace->version() : Version();
  return now.size() < cursor_.dots || !now.includes(read_at_.version);
}

void EventStream::catch_up() {
  // Notes the newest change before it looks at any data. In the other order, a change between both is lost.
  const Cursor had = std::exchange(cursor_, journal_->end());
  read([](Reader&) {});
  auto keys = journal_->keys_after(had);
  if (keys) std::erase_if(*keys, [&](const std::string& key) { return !key.starts_with(options_.prefix); });
  if (!keys || keys->size() > missed_keys_max) return start_over();
  owed_ = {keys->begin(), keys->end()};
  state_ = Replaying();
}

void EventStream::start_over() {
  cursor_ = journal_->end();
  owed_.clear();
  state_ = Copying();
}

// Adds the keys that changed since the last read, unless they come after `last`. Returns false if they aren't
// known, or too many.
bool EventStream::add_changed(Reader& reader, const std::optional<std::string>& last, std::string& members) {
  if (reader.repairs() != read_at_.repairs || !reader.version().includes(read_at_.version)) return false;
  const auto keys = reader.logged_changes_since(read_at_.version);
  if (!keys) return false;
  for (const std::string& key : *keys) {
    if (!key.starts_with(options_.prefix) || (last && key > *last)) continue;
    if (members.size() < options_.changed_bytes_max) {
      append_item(members, key_member(reader, key));
      owed_.erase(key);
    } else {
      owed_.insert(key);
    }
  }
  return owed_.size() <= missed_keys_max;
}

std::string EventStream::part_of(Replaying&) {
  std::string members;
  bool is_known = true;
  read([&](Reader& reader) {
    is_known = add_changed(reader, std::nullopt, members);
    const std::size_t bytes_max = members.size() + options_.part_bytes;
    for (; is_known && !owed_.empty() && members.size() < bytes_max; owed_.erase(owed_.begin()))
      append_item(members, key_member(reader, *owed_.begin()));
  });
  if (!is_known) {
    start_over();
    return next_part();
  }
  if (!owed_.empty()) return event_text("change", no_cursor, members, more_follows);
  state_ = Following();
  return event_text(members.empty() ? "heartbeat" : "change", id_line(), members, {});
}

std::string EventStream::part_of(Copying& copying) {
  std::string members;
  KeyPage page;
  bool is_known = true;
  read([&](Reader& reader) {
    is_known = !copying.after || add_changed(reader, copying.after, members);
    page = read_page(reader,
                     {.prefix = options_.prefix, .after = copying.after, .bytes_max = options_.part_bytes});
  });
  if (!is_known) {
    start_over();
    return next_part();
  }
  if (!page.members.empty()) append_item(members, page.members);
  const char* const kind = copying.after ? "change" : "snapshot";
  const std::uint64_t drops = copying.after ? drops_told_ : journal_->drops();
  const std::string dropped = std::exchange(drops_told_, drops) != drops ? R"(,"dropped":true)" : "";
  copying.after = page.next;
  if (!page.next) state_ = Replaying();
  if (page.next || !owed_.empty())
    return event_text(kind, no_cursor, members, dropped + std::string(more_follows));
  state_ = Following();
  return event_text(kind, id_line(), members, dropped);
}

// Reads present values, unless the keyspace doesn't exist yet.
void EventStream::read(absl::FunctionRef<void(Reader&)> look) {
  const std::optional<Keyspace> keyspace = journal_->attach();
  if (!keyspace) return;
  or_refuse(keyspace->read([&](Reader& reader) {
    look(reader);
    read_at_ = {reader.version(), reader.repairs()};
    cursor_.dots = read_at_.version.size();
  }));
}

}  // namespace syncline::service
