#include "store/disk/file/damage/log_check.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <numeric>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "store/disk/file/cell_reader.h"
#include "store/disk/file/checked_files.h"
#include "store/disk/file/damage/frame_sum.h"
#include "store/disk/file/foreign_merge.h"
#include "store/disk/file/leaves/leaf_page.h"

namespace syncline {
namespace {

// Reads the mark in `meta` (foreign_merge.h) before SQLite opens the store, and puts two marks in order.
//
// Each mark is the hash of the one before.
class LogMark {
 public:
  // Makes the mark of a new store.
  LogMark() = default;

  // Takes the root of `meta`. Returns nothing if the rows need several pages, or have no mark.
  static std::optional<LogMark> on(std::string_view page) {
    constexpr char page_of_rows = 0x0a;
    constexpr std::size_t count_in_page = 3, first_pointer = 8;
    // The sizes of the row and its header, the types of the name and of a number of 8 bytes, and the name.
    constexpr std::string_view row_of_mark = "\016\003\023\006log", row_of_closing = "\021\003\031\006closed";
    const std::size_t end = first_pointer + 2 * number16(page, count_in_page);
    if (page[0] != page_of_rows || end > page.size()) return std::nullopt;
    LogMark mark;
    for (std::size_t pointer = first_pointer; pointer < end; pointer += 2) {
      if (number16(page, pointer) + row_of_mark.size() + sizeof value_ > page.size()) return std::nullopt;
      const std::string_view row = page.substr(number16(page, pointer));
      if (row.starts_with(row_of_closing)) mark.is_closed_ = true;
      if (const std::size_t at = row_of_mark.size(); row.starts_with(row_of_mark))
        mark.value_ =
            static_cast<std::int64_t>(std::uint64_t{number32(row, at)} << 32 | number32(row, at + 4));
    }
    return mark.value_ != 0 || end == first_pointer ? std::optional(mark) : std::nullopt;
  }

  bool follows(const LogMark& other) const { return value_ == next_log_mark(other.value_); }
  // These return false for marks that are very far apart, and may take some milliseconds.
  bool skips_from(const LogMark& other) const {
    return value_ != other.value_ && leads_to(next_log_mark(other.value_), value_);
  }
  bool is_before(const LogMark& other) const {
    return value_ == other.value_ ? other.is_closed_ && !is_closed_ : leads_to(value_, other.value_);
  }

 private:
  // Returns whether one or more steps lead from one mark to the other.
  static bool leads_to(std::int64_t from, std::int64_t to) {
    constexpr int steps_max = 1 << 18;
    for (int steps = 0; steps < steps_max; ++steps) {
      from = next_log_mark(from);
      if (from == to) return true;
    }
    return false;
  }

  std::int64_t value_ = 0;
  bool is_closed_ = false;  // See mark_closed().
};

// The magic number for little-endian sums, the version, and the size of a page.
constexpr std::string_view log_magic{"\x37\x7f\x06\x82\x00\x2d\xe2\x18\x00\x00\x10\x00", 12};
constexpr std::size_t salt_in_header = 16, sum_in_header = 24;
constexpr std::size_t salt_in_frame = 8, sum_in_frame = 16, page_in_frame = 24;

int count_differences(std::string_view a, std::string_view b) {
  return std::inner_product(a.begin(), a.end(), b.begin(), 0, std::plus(), std::not_equal_to());
}

bool is_whole_header(std::string_view header) {
  return header.starts_with(log_magic.substr(0, 8)) &&
         FrameSum().after(header.substr(0, sum_in_header)) == FrameSum::stored_at(header, sum_in_header);
}

std::string_view salt_of(std::string_view frame) { return frame.substr(salt_in_frame, 8); }
FrameSum sum_after(FrameSum before, std::string_view frame) {
  return before.after(frame.substr(0, salt_in_frame)).after(frame.substr(page_in_frame));
}
bool is_frame_after(FrameSum before, std::string_view frame) {
  return number32(frame, 0) != 0 && sum_after(before, frame) == FrameSum::stored_at(frame, sum_in_frame);
}

// Corrects one wrong byte.
bool mend_header(std::string& header, std::string_view first_frame) {
  for (char& byte : header) {
    for (int tries = 0; tries < 256; ++tries) {
      byte = static_cast<char>(byte + 1);
      if (header.starts_with(log_magic) && is_whole_header(header) &&
          header.substr(salt_in_header, 8) == salt_of(first_frame) &&
          is_frame_after(FrameSum::stored_at(header, sum_in_header), first_frame))
        return true;
    }
  }
  return false;
}

// Returns whether damage to this page costs only rows that have their own checksums.
bool has_only_records(std::string_view page) {
  const bool continues_record = page[0] == 0 && number32(page, 4) != 0;
  return continues_record || is_page_of_recent_log(page) || CheckedFiles::Suspect::of(page);
}

struct FoundFrame {
  enum class State {
    broken,
    bad_page,  // It fails its sum, but the next frame confirms that sum.
    whole,
  };
  State state = State::broken;
  std::uint32_t page = 0;
  std::uint32_t commit_pages = 0;  // In the last frame of a commit, the size of the database.
  std::uint64_t page_sum = 0;
  // For a bad page: what the frame's two numbers were if the damage is in them, and has_only_records().
  std::uint32_t other_page = 0, other_commit_pages = 0;
  bool is_confined = false;
};

class LogCheck {
 public:
  LogCheck(ReadFileAt log, std::size_t frames, ReadFileAt database)
      : log_(log), database_(database), frames_(frames) {}

  std::optional<CheckedLog> run(bool is_synced) {
    std::string header(LogFrames::header_bytes, '\0');
    const std::string first = read_frame(0);
    if (!log_(header, 0) || has_failed_) return std::nullopt;
    const bool is_ended = header.find_first_not_of('\0') == std::string::npos && number32(first, 0) != 0;
    if (is_ended || (is_whole_header(header) && !header.starts_with(log_magic))) return CheckedLog();
    if (!is_whole_header(header) && mend_header(header, first)) patches_[0] = header;
    if (is_whole_header(header)) salt_ = header.substr(salt_in_header, 8);
    read_frames(FrameSum::stored_at(header, sum_in_header));
    if (has_failed_) return std::nullopt;
    const std::size_t finished = finished_frames();
    const std::size_t kept = is_whole_header(header) ? usable_frames(is_synced ? finished : 0) : 0;
    // The first commits of a merged log would set some pages back.
    if (kept < finished && is_merged(is_whole_header(header)))
      return CheckedLog{.patches = {{0, std::string(4, '\0')}}};
    CheckedLog checked{.patches = {patches_.begin(), patches_.lower_bound(LogFrames::offset_of(kept))},
                       .drops_commits = kept < finished,
                       .is_foreign = is_foreign(kept)};
    for (std::size_t i = 0; i < kept; ++i)
      checked.pages.push_back({offset_of_page(frames_[i].page), frames_[i].page_sum});
    return checked;
  }

 private:
  using State = FoundFrame::State;

  // Returns zeros after the end.
  std::string read_frame(std::size_t index) {
    std::string frame(LogFrames::frame_bytes, '\0');
    if (index < frames_.size() && !log_(frame, LogFrames::offset_of(index))) has_failed_ = true;
    return frame;
  }

  // Checks each frame against the stored sum of the one before, so that it finds those behind a bad one.
  void read_frames(FrameSum before) {
    std::string next = read_frame(0);
    for (std::size_t i = 0; i < frames_.size(); ++i) {
      std::string frame = std::exchange(next, read_frame(i + 1));
      if (salt_.empty() && is_frame_after(before, frame)) salt_ = salt_of(frame);
      FoundFrame& found = frames_[i];
      if (salt_of(frame) == salt_ && is_frame_after(before, frame)) {
        found.state = State::whole;
      } else if (!salt_.empty() && (i == 0 || frames_[i - 1].state != State::broken)) {
        found = examine(i, before, frame, next);
      }
      before = FrameSum::stored_at(frame, sum_in_frame);
      if (found.state == State::broken) continue;
      found.page = number32(frame, 0);
      // A power failure can part the two numbers from the salt only if a sector ends between them.
      const bool may_be_torn = (LogFrames::offset_of(i) + std::int64_t{salt_in_frame}) % 512 == 0;
      if (found.state == State::whole || !may_be_torn) found.commit_pages = number32(frame, 4);
      found.page_sum = page_sum(std::string_view(frame).substr(page_in_frame), offset_of_page(found.page));
      if (found.state == State::bad_page) found.page_sum = ~found.page_sum;
      if (found.state == State::whole && found.commit_pages != 0) sizes_.insert(found.commit_pages);
      if (found.page == 0) found = {};
    }
  }

  // Patches a bad frame so that SQLite would take it, unless it is broken.
  FoundFrame examine(std::size_t index, FrameSum before, std::string& frame, std::string_view next) {
    const auto patch = [&](std::size_t at, const std::string& bytes) {
      frame.replace(at, bytes.size(), bytes);
      patches_[LogFrames::offset_of(index) + static_cast<std::int64_t>(at)] = bytes;
      return FoundFrame{.state = State::whole};
    };
    const FrameSum computed = sum_after(before, frame), stored = FrameSum::stored_at(frame, sum_in_frame);
    const auto is_confirmed = [&](FrameSum sum) {
      return salt_of(next) == salt_ && is_frame_after(sum, next);
    };
    if ((computed == stored && count_differences(salt_of(frame), salt_) == 1) || is_confirmed(computed))
      return patch(salt_in_frame, salt_ + computed.to_bytes());
    if (salt_of(frame) != salt_) return {};

    std::map<std::size_t, std::string> single_bytes;  // A high byte of a word has several explanations.
    if (!is_confirmed(stored) && has_single_byte(computed.bits() ^ stored.bits()))
      single_bytes[sum_in_frame] = computed.to_bytes();
    FrameSum error = stored - computed;
    const auto correct = [&](std::size_t at) {
      const std::string_view pair = std::string_view(frame).substr(at, 8);
      std::string corrected = std::exchange(error, error.before_pair()).corrected(pair);
      if (count_differences(pair, corrected) == 1) single_bytes[at] = corrected;
      return corrected;
    };
    const std::size_t unused = frame.size() - 8;  // The page gets its checksum here when it leaves the log.
    const std::string filler = correct(unused);
    for (std::size_t at = unused - 8; at >= page_in_frame; at -= 8) correct(at);
    const std::string numbers = correct(0);
    if (single_bytes.size() == 1) return patch(single_bytes.begin()->first, single_bytes.begin()->second);

    if (!is_confirmed(stored)) return {};
    patch(unused, filler);
    return {.state = State::bad_page,
            .other_page = number32(numbers, 0),
            .other_commit_pages = number32(numbers, 4),
            .is_confined = has_only_records(std::string_view(frame).substr(page_in_frame))};
  }

  // Returns the end of the last commit after which another one began. Repeated frames only pad a commit.
  std::size_t finished_frames() const {
    std::size_t end = frames_.size() - 1;
    while (end > 0 && (frames_[end - 1].commit_pages == 0 || frames_[end].state != State::whole ||
                       frames_[end].page == frames_[end - 1].page))
      --end;
    return end;
  }

  // Returns the end of the last commit that can be used. Only the first `synced` frames may have bad pages.
  std::size_t usable_frames(std::size_t synced) const {
    std::size_t end = 0;
    std::set<std::uint32_t> later;  // The pages that are written again before `end`.
    for (std::size_t i = frames_.size(); i-- > 0;) {
      const FoundFrame& frame = frames_[i];
      if (frame.state == State::broken ||
          (frame.state == State::bad_page && (i >= synced || !can_pass(frame, later)))) {
        end = 0;
        later.clear();
      } else if (end == 0 && frame.state == State::whole && frame.commit_pages != 0) {
        end = i + 1;
      }
      if (end != 0) later.insert(frame.page);
    }
    return end;
  }

  bool can_pass(const FoundFrame& bad, const std::set<std::uint32_t>& later) const {
    const auto exists = [this](std::uint32_t page) { return sizes_.lower_bound(page) != sizes_.end(); };
    const bool may_be_other_page =
        bad.other_page != bad.page && exists(bad.other_page) &&
        (bad.other_commit_pages == 0 || bad.other_commit_pages == bad.commit_pages ||
         sizes_.contains(bad.other_commit_pages));
    if (may_be_other_page)
      return (later.contains(bad.page) || !exists(bad.page)) && later.contains(bad.other_page);
    return later.contains(bad.page) || (bad.is_confined && exists(bad.page));
  }

  // Returns whether the database has the newest version of each page. Without a header, the next log may have
  // overwritten any frames, so only the last one counts.
  bool is_merged(bool has_header) {
    std::set<std::uint32_t> seen;
    std::string page(file_page_bytes, '\0');
    for (auto frame = frames_.rbegin(); frame != frames_.rend() && (has_header || seen.empty()); ++frame) {
      if (frame->state == State::broken || (seen.empty() && frame->commit_pages == 0)) continue;
      if (!seen.insert(frame->page).second || (has_header && frame->state == State::bad_page)) continue;
      if (!database_(page, offset_of_page(frame->page)) || stored_page_sum(page) != frame->page_sum)
        return false;
    }
    return true;
  }

  // The database has the `meta` with which the log began, or one from the log if a merge was cut off.
  bool is_foreign(std::size_t kept) {
    const std::optional<LogMark> first = first_mark(kept);
    std::string page(file_page_bytes, '\0');
    if (!first) return false;
    if (!read_whole_page(root_page_of_meta, page)) return is_never_merged() && first->skips_from(LogMark());
    const std::optional<LogMark> stored = LogMark::on(page);
    const auto has_page = [&](const FoundFrame& frame) { return frame.page_sum == stored_page_sum(page); };
    if (!stored || first->follows(*stored) || std::any_of(frames_.begin(), frames_.end(), has_page))
      return false;
    return first->skips_from(*stored) || first->is_before(*stored);
  }

  std::optional<LogMark> first_mark(std::size_t kept) {
    for (std::size_t i = 0; i < kept && frames_[i].state == State::whole; ++i) {
      if (frames_[i].page != root_page_of_meta) continue;
      std::string frame = read_frame(i);
      apply_patches(patches_, frame, LogFrames::offset_of(i));
      return LogMark::on(std::string_view(frame).substr(page_in_frame));
    }
    return std::nullopt;
  }

  bool read_whole_page(std::uint32_t number, std::string& page) {
    return database_(page, offset_of_page(number)) && CheckedFiles::is_whole(page, offset_of_page(number));
  }

  // Until its first merge, a database has only its first page.
  bool is_never_merged() {
    constexpr std::size_t pages_in_header = 28;
    std::string page(file_page_bytes, '\0');
    return read_whole_page(1, page) && number32(page, pages_in_header) == 1;
  }

  ReadFileAt log_, database_;
  std::vector<FoundFrame> frames_;
  std::string salt_;               // Tells the frames of this log from older ones in the same file.
  std::set<std::uint32_t> sizes_;  // Of the database, after each commit.
  LogPatches patches_;
  bool has_failed_ = false;
};

}  // namespace

void apply_patches(const LogPatches& patches, std::span<char> bytes, std::int64_t offset) {
  const std::int64_t end = offset + std::ssize(bytes);
  for (auto patch = patches.lower_bound(offset - LogFrames::header_bytes); patch != patches.lower_bound(end);
       ++patch) {
    const auto& [begin, right] = *patch;
    for (std::int64_t at = std::max(begin, offset); at < std::min(begin + std::ssize(right), end); ++at)
      bytes[static_cast<std::size_t>(at - offset)] = right[static_cast<std::size_t>(at - begin)];
  }
}

std::optional<CheckedLog> check_log(ReadFileAt log, std::int64_t log_bytes, ReadFileAt database,
                                    bool is_synced) {
  if (log_bytes < LogFrames::offset_of(1)) return CheckedLog();
  const auto frames =
      static_cast<std::size_t>((log_bytes - LogFrames::header_bytes) / LogFrames::frame_bytes);
  return LogCheck(log, frames, database).run(is_synced);
}

}  // namespace syncline
