#include "store/disk/file/continuation.h"

#include <algorithm>
#include <utility>

#include "sync/state/digest.h"

namespace syncline {
namespace {

constexpr std::size_t word_digits = 16;
constexpr std::size_t note_words = 10;  // The last one is a checksum over the others.
constexpr std::size_t line_bytes = note_words * (word_digits + 1);
using Words = std::array<std::uint64_t, note_words - 1>;

std::uint64_t checksum(const Words& words) {
  return hash_bytes({reinterpret_cast<const char*>(words.data()), sizeof words}, 1);
}

void put_word(char* out, std::uint64_t word) {
  static constexpr char digits[] = "0123456789abcdef";
  for (std::size_t i = word_digits; i-- > 0; word >>= 4) out[i] = digits[word & 15];
}

std::optional<std::uint64_t> get_word(std::string_view digits) {
  std::uint64_t word = 0;
  for (const char digit : digits) {
    const bool decimal = digit >= '0' && digit <= '9';
    if (!decimal && !(digit >= 'a' && digit <= 'f')) return std::nullopt;
    word = word << 4 | static_cast<std::uint64_t>(decimal ? digit - '0' : digit - 'a' + 10);
  }
  return word;
}

}  // namespace

std::string ContinuationNote::to_line() const {
  const Words words{number,
                    start,
                    state,
                    next,
                    relies_on,
                    stamp.file_system,
                    stamp.inode,
                    static_cast<std::uint64_t>(stamp.changed),
                    static_cast<std::uint64_t>(stamp.touched)};
  std::string line(line_bytes, ' ');
  for (std::size_t i = 0; i < note_words; ++i)
    put_word(&line[i * (word_digits + 1)], i < words.size() ? words[i] : checksum(words));
  line.back() = '\n';
  return line;
}

std::optional<ContinuationNote> ContinuationNote::from_text(std::string_view text) {
  if (text.size() < line_bytes) return std::nullopt;
  std::array<std::uint64_t, note_words> all{};
  for (std::size_t i = 0; i < note_words; ++i) {
    const auto word = get_word(text.substr(i * (word_digits + 1), word_digits));
    if (!word) return std::nullopt;
    all[i] = *word;
  }
  Words words{};
  std::copy_n(all.begin(), words.size(), words.begin());
  if (checksum(words) != all.back()) return std::nullopt;
  const auto time = [&](std::size_t place) { return static_cast<std::int64_t>(words[place]); };
  return ContinuationNote{.number = words[0],
                          .start = words[1],
                          .state = words[2],
                          .next = words[3],
                          .relies_on = words[4],
                          .stamp = {words[5], words[6], time(7), time(8)}};
}

bool is_only_continuation(const ContinuationFacts& facts, std::uint64_t start, std::uint64_t state) {
  if (!facts.note || facts.note->relies_on >= facts.stamps.size()) return false;
  const ContinuationNote& note = *facts.note;
  return note.start == start && facts.stamps[note.relies_on & 1] == note.stamp && has_fine_time(note.stamp) &&
         (state == note.state || state == note.next);
}

Continuation::Continuation(std::unique_ptr<SideFiles> files, std::optional<std::uint64_t> start)
    : files_(std::move(files)), start_(start) {}

bool Continuation::is_proven(std::uint64_t state) {
  const ContinuationFacts facts{ContinuationNote::from_text(files_->read_note()),
                                {files_->stamp(0), files_->stamp(1)}};
  // Remembers on which stamp the old note relies. The first note of this run must rely on the other stamp, so
  // that the process can be killed before it is written.
  if (facts.note) note_ = *facts.note;
  return start_ && is_only_continuation(facts, *start_, state);
}

bool Continuation::has_same_files(std::uint64_t state) {
  if (!start_) return true;
  const auto note = ContinuationNote::from_text(files_->read_note());
  const auto stamp = note ? files_->stamp(note->relies_on & 1) : std::nullopt;
  return stamp && stamp->changed == note->stamp.changed && (state == note->state || state == note->next);
}

Result<void> Continuation::begin(std::uint64_t state) {
  if (phase_ == Phase::given_up) return {};
  phase_ = Phase::writing;
  // Moves twice, so that both stamps change. A note that we don't know may have relied on either.
  const bool begun = start_ && move_to_other_stamp(state) && move_to_other_stamp(state);
  return begun ? Result<void>() : give_up();
}

Result<void> Continuation::announce(std::uint64_t next) {
  if (phase_ != Phase::writing || next == note_.state) return {};
  // The new note relies on the same stamp as the one before. Until the commit is confirmed, both are valid.
  return write(note_.state, next) ? Result<void>() : give_up();
}

Result<void> Continuation::confirm(std::uint64_t state) {
  if (phase_ != Phase::writing || state == note_.state) return {};
  return move_to_other_stamp(state) ? Result<void>() : give_up();
}

bool Continuation::move_to_other_stamp(std::uint64_t state) {
  const std::size_t before = note_.relies_on & 1;
  const auto stamp = files_->stamp(1 - before);
  if (!stamp) return false;
  note_.relies_on = 1 - before;
  note_.stamp = *stamp;
  return write(state, state) && files_->touch(before, note_.number);
}

bool Continuation::write(std::uint64_t state, std::uint64_t next) {
  ++note_.number;
  note_.start = *start_;
  note_.state = state;
  note_.next = next;
  return files_->write_note(note_.to_line());
}

Result<void> Continuation::give_up() {
  if (phase_ == Phase::given_up) return {};
  const bool first = files_->touch(0, ++note_.number);
  const bool second = files_->touch(1, ++note_.number);
  if (!first || !second)
    return failure(Errc::storage, "the store's side files can't be written: check the disk and their owner");
  phase_ = Phase::given_up;
  return {};
}

}  // namespace syncline
