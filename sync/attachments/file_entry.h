// What an exchange knows about one file. Internal to sync/attachments/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sync/attachments/file_job.h"
#include "sync/attachments/file_peer.h"

namespace syncline::attaching {

using Millis = std::chrono::milliseconds;
inline constexpr Millis never = Millis::max();

constexpr bool is_refusal(FileObstacle obstacle) {
  return obstacle != FileObstacle::none && obstacle != FileObstacle::busy &&
         obstacle != FileObstacle::no_hub && obstacle != FileObstacle::older_hub;
}

struct Receipt {
  std::uint8_t copies = 0;
  bool is_safe = false;

  friend bool operator==(const Receipt&, const Receipt&) = default;
};

// What one linked peer has said about the file, and what it waits for.
struct Talk {
  FileLinkId link = 0;
  bool is_hub = false;
  bool is_source = false;         // It claims to have the bytes, and hasn't failed to bring them.
  bool has_offered = false;       // Its offer waits for `stored` or `refused`.
  bool awaits_news = false;       // It must hear when the file is here, and when it is safe.
  Receipt heard{};                // From a hub.
  std::optional<Receipt> told{};  // Since its last question.
};

// A partial file. It keeps the room of the whole file reserved.
struct Partial {
  std::string name;
  Millis used;
};

// Only facts are kept here. FileExchange::Impl::settle() derives all work from them.
struct Entry {
  // `stale` was found by the last search, and not yet by the one that is running.
  enum class Reference : std::uint8_t { none, stale, found };
  // due -> running -> recent -> due, within an hour. If the storage fails: running -> failed -> running.
  // probing: it was hashed recently, and a read finds out whether it is still there.
  enum class Check : std::uint8_t { due, running, recent, probing, failed };
  // Whom this replica has asked for a file that it lacks: hubs -> hubs_in_vain -> writers_too.
  enum class Quest : std::uint8_t { hubs, hubs_in_vain, writers_too };
  // How a device makes sure that its hub still has a file: asking -> offering -> waiting -> none.
  // The question finds a lost record at once. The offer makes the hub check its disk, and a receipt then ends
  // the doubt. While it is waiting for that, the device repeats the question.
  enum class Doubt : std::uint8_t { none, asking, offering, waiting };
  // Which of its keyspace's two quotas includes it.
  enum class Quota : std::uint8_t { none, in_use, garbage };

  const FileId& file() const { return record.file; }
  bool takes_room() const { return record.bytes != FileRecord::Bytes::none; }
  bool is_damaged() const { return record.bytes == FileRecord::Bytes::damaged; }
  bool is_here() const { return takes_room() && !is_damaged(); }
  // Returns whether this replica may give a receipt.
  bool is_proven() const {
    return record.bytes == FileRecord::Bytes::whole && (check == Check::due || check == Check::recent);
  }
  bool needs_proof() const { return !is_proven() && check != Check::probing; }
  bool is_unsent() const { return takes_room() && record.copies == 0 && !record.is_dropped && !is_erased; }
  bool is_referenced() const { return reference != Reference::none; }
  bool is_counted() const { return quota != Quota::none; }
  // Returns whether the bytes are arriving, or wait for their turn.
  bool is_coming() const {
    return pulled_from != 0 || landings > 0 ||
           std::any_of(talks.begin(), talks.end(), [](const Talk& each) { return each.is_source; });
  }
  bool is_confirmed_by(FileLinkId link) const {
    return std::any_of(talks.begin(), talks.end(),
                       [link](const Talk& each) { return each.link == link && each.heard.copies > 0; });
  }
  Talk* find_talk(FileLinkId link) {
    for (Talk& each : talks)
      if (each.link == link) return &each;
    return nullptr;
  }

  FileRecord record;
  std::vector<Talk> talks;
  std::vector<Partial> partials;
  Reference reference = Reference::none;
  Check check = Check::due;
  Quest quest = Quest::hubs;
  Doubt doubt = Doubt::none;
  FileObstacle obstacle = FileObstacle::none;
  Quota quota = Quota::none;
  bool is_erased = false;      // See AttachmentStatus. Only settle() sets it.
  bool is_leaving = false;     // The cache evicts it as soon as a hub confirms it anew.
  std::uint32_t landings = 0;  // Jobs that will turn a draft or a partial file into this file.
  FileLinkId pulled_from = 0;
  std::uint64_t bytes_done = 0;
  Millis idle_since{0};
  Millis retry_at = never;
  Millis retry_pause{0};
};

}  // namespace syncline::attaching
