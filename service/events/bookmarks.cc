#include "service/events/bookmarks.h"

#include <xxhash.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <utility>

#include "crdt/bytes.h"

namespace syncline::service {
namespace {

constexpr std::size_t checksum_digits = 32;
constexpr std::string_view format_mark{"\0002", 2};  // Older files begin with the size of a name, never 0.

std::string checksum_of(std::string_view bytes) {
  const XXH128_hash_t hash = XXH3_128bits(bytes.data(), bytes.size());
  return fmt::format("{:016x}{:016x}", hash.high64, hash.low64);
}

void put_sized(std::string& out, std::string_view bytes) {
  put_varint(out, bytes.size());
  out += bytes;
}

std::string take_sized(ByteReader& in) { return std::string(in.take(in.varint().value_or(0)).value_or("")); }

}  // namespace

void Bookmarks::end_runs(const std::filesystem::path& folder, Replica& replica) {
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator(folder, ignored)) {
    Bookmarks bookmarks(file.path());
    const auto keyspace = replica.find_keyspace(bookmarks.keyspace_);
    const Version here = keyspace ? keyspace->version() : Version();
    std::erase_if(bookmarks.marks_, [&](const Mark& mark) {
      const auto version = Version::from_bytes(mark.version);
      return !keyspace || keyspace->repairs() != bookmarks.repairs_ || !version || !here.includes(*version);
    });
    for (Mark& mark : bookmarks.marks_) mark.dots_kept = std::min(mark.dots_kept, here.size());
    bookmarks.save();
  }
}

Bookmarks::Bookmarks(const std::filesystem::path& folder, std::string keyspace)
    : Bookmarks(folder.empty() ? folder : folder / checksum_of(keyspace)) {
  keyspace_ = std::move(keyspace);
}

// The file has a checksum of its rest, its format, the keyspace's name and repairs, and the marks.
Bookmarks::Bookmarks(std::filesystem::path file) : file_(std::move(file)) {
  std::ostringstream content;
  content << std::ifstream(file_, std::ios::binary).rdbuf();
  const std::string all = content.str();
  const std::string_view rest = std::string_view(all).substr(std::min(all.size(), checksum_digits));
  if (!all.starts_with(checksum_of(rest)) || !rest.starts_with(format_mark)) return;
  ByteReader in(rest.substr(format_mark.size()));
  keyspace_ = take_sized(in);
  repairs_ = in.varint().value_or(0);
  while (const auto run = in.varint())
    marks_.push_back({*run, in.varint().value_or(0), in.varint().value_or(0), take_sized(in)});
}

void Bookmarks::add(const Cursor& cursor, const Version& version) {
  marks_.push_back({cursor.run, cursor.number, UINT64_MAX, version.to_bytes()});
  // Versions only grow, so the newest one is the largest.
  while (!marks_.empty() &&
         (marks_.size() > count_max || marks_.size() * marks_.back().version.size() > bytes_max)) {
    std::vector<Mark> kept;  // Has the newest one, unless that alone is too large.
    for (std::size_t i = marks_.size() % 2 + 1; i < marks_.size(); i += 2)
      kept.push_back(std::move(marks_[i]));
    marks_ = std::move(kept);
  }
  save();
}

bool Bookmarks::follow_repairs(std::uint64_t repairs) {
  if (std::exchange(repairs_, repairs) == repairs) return false;
  clear();
  return true;
}

void Bookmarks::clear() {
  marks_.clear();
  save();
}

std::optional<Version> Bookmarks::find(const Cursor& cursor) const {
  const auto mark = std::find_if(marks_.rbegin(), marks_.rend(), [&](const Mark& each) {
    return each.run == cursor.run && each.number <= cursor.number;
  });
  if (mark == marks_.rend() || cursor.dots > mark->dots_kept) return std::nullopt;
  auto version = Version::from_bytes(mark->version);
  return version ? std::optional(std::move(*version)) : std::nullopt;
}

void Bookmarks::save() const {
  if (file_.empty()) return;
  std::string bytes(format_mark);
  put_sized(bytes, keyspace_);
  put_varint(bytes, repairs_);
  for (const Mark& mark : marks_) {
    for (const std::uint64_t number : {mark.run, mark.number, mark.dots_kept}) put_varint(bytes, number);
    put_sized(bytes, mark.version);
  }
  // Removes the old file first, so that no outdated one stays if the disk is full.
  std::error_code ignored;
  std::filesystem::remove(file_, ignored);
  if (!marks_.empty()) std::ofstream(file_, std::ios::binary) << checksum_of(bytes) << bytes;
}

}  // namespace syncline::service
