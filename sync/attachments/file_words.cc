// The names of states and obstacles, and the way out of each obstacle.
#include <array>

#include "sync/attachment.h"

namespace syncline {
namespace {

struct FileObstacleWords {
  const char* name;
  Errc code;
  const char* detail;
};

// In the order of FileObstacle.
constexpr std::array<FileObstacleWords, 11> file_obstacle_words{{
    {"none", Errc::timeout, "the file is still on its way: wait longer"},
    {"wrong_hash", Errc::damaged, "the file's bytes don't match its hash: attach the original again"},
    {"disk_full", Errc::disk_full, "the disk that shall take the file is too full: make room there"},
    {"too_large", Errc::too_large, "the file exceeds the limit for one file: shrink it, or raise the limit"},
    {"keyspace_quota", Errc::limit,
     "the keyspace's files would exceed their quota: erase the references to some, or raise the quota"},
    {"daily_quota", Errc::limit, "this name has used up its daily quota for files: wait, or raise the quota"},
    {"storage", Errc::storage, "the storage for files fails or can't be reached: see the log of its replica"},
    {"no_access", Errc::denied,
     "this device lacks the access to the file's keyspace: ask for it, and for write access to upload"},
    {"busy", Errc::timeout, "the file's transfer has stalled: wait for the next try"},
    {"no_hub", Errc::no_peer, "no connected hub serves the file's keyspace: connect to one"},
    {"older_hub", Errc::unsupported, "the hub keeps no files: attach to a hub that does"},
}};

}  // namespace

const char* name(AttachmentState state) noexcept {
  constexpr std::array names{"unsent", "here", "fetching", "elsewhere", "missing", "refused"};
  return names[static_cast<std::size_t>(state)];
}

const char* name(FileObstacle obstacle) noexcept {
  return file_obstacle_words[static_cast<std::size_t>(obstacle)].name;
}

Error file_error(FileObstacle obstacle) {
  const FileObstacleWords& words = file_obstacle_words[static_cast<std::size_t>(obstacle)];
  return {words.code, words.detail};
}

}  // namespace syncline
