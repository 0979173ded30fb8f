// The server-sent events for one reader. Whatever its cursor is, the reader ends with the keyspace's data.
//
// After each event without "more", the reader holds a state that the keyspace had. The parts of a snapshot or
// a replay are read at different moments. So each part also has the keys that changed since the part before.
#pragma once

#include <set>
#include <variant>

#include "service/events/journal.h"
#include "service/http/message.h"

namespace syncline::service {

class EventStream final : public Stream {
 public:
  static constexpr milliseconds heartbeat{5'000};
  static constexpr std::size_t missed_keys_max = 16'384;  // A reader that missed more gets a snapshot.

  struct Options {
    std::string prefix;
    std::string cursor;                  // Any text that the reader sent. "now" skips the present data.
    std::function<bool()> is_allowed;    // The stream ends when this returns false.
    std::size_t part_bytes = 64 * 1024;  // Snapshots come in parts of about this size.
    // A part also has up to this much of what changed since the part before. Later parts bring the rest.
    std::size_t changed_bytes_max = std::size_t{4} << 20;
    bool takes_edits = false;     // Leaves out the value of a key if edits describe its change.
    bool takes_elements = false;  // With `takes_edits`, also gets the edits of sets and maps.
  };

  EventStream(Replica& replica, std::shared_ptr<Journal> journal, Options options);
  ~EventStream() override;

  void start(std::function<void()> wake) override { sleeper_.wake = std::move(wake); }
  std::optional<std::string> poll() override;
  milliseconds patience() const override;

 private:
  // Following -> Replaying or Copying, if the journal doesn't reach back to the cursor -> Following.
  struct Following {};
  struct Replaying {};
  struct Copying {
    std::optional<std::string> after;  // The last key that was sent. Empty before the first part.
  };
  // The keyspace when this stream last read it.
  struct Moment {
    Version version;
    std::uint64_t repairs = 0;
  };

  std::string next_part();
  std::string part_of(Following&);
  std::string part_of(Replaying&);
  std::string part_of(Copying& copying);
  void catch_up();
  void start_over();
  bool was_undone();
  bool add_changed(Reader& reader, const std::optional<std::string>& last, std::string& members);
  Listeners::Need need() const {
    if (!options_.takes_edits) return Listeners::Need::value;
    return options_.takes_elements ? Listeners::Need::all_edits : Listeners::Need::edits;
  }
  std::optional<std::string> event_of(const Journal::Entry& entry, std::uint64_t dots);
  void read(absl::FunctionRef<void(Reader&)> look);
  std::string id_line() const { return "id: " + cursor_.text() + "\n"; }

  Replica& replica_;
  const std::shared_ptr<Journal> journal_;
  const Options options_;
  Journal::Sleeper sleeper_{options_.prefix};
  Cursor cursor_;  // Where the reader is, or will be once it follows again.
  std::variant<Following, Replaying, Copying> state_;
  Moment read_at_;
  std::uint64_t drops_told_ = journal_->drops();
  std::set<std::string> owed_;  // Keys that the reader has with an older value, or may have missed.
  milliseconds heartbeat_due_{0};
};

}  // namespace syncline::service
