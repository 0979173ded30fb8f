// The keyspaces for which a member counts.
//
// Every device can read the list of members, also one that may not learn the names of other keyspaces. So a
// share has only hashes of names and prefixes. store/disk/file/format.md describes its bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/export.h"

namespace syncline {

class SYNCLINE_EXPORT MemberShare {
 public:
  static constexpr std::size_t parts_max = 2'048;  // A share with more parts stands for everything.

  enum class Kind : std::uint8_t {
    prefix,  // The member opens all keyspaces that begin with the text.
    name,    // The member has this keyspace, outside its prefixes.
    stem,    // The member has too many such keyspaces to name them. Some begin with the text.
  };
  struct Part {
    Kind kind = Kind::prefix;
    std::string_view text;
  };

  // Creates the share of a member that counts for all keyspaces.
  MemberShare() = default;
  // Creates a share of these parts. Without any, it stands for everything.
  explicit MemberShare(const std::vector<Part>& parts);

  bool is_everything() const { return marks_.empty(); }
  // Returns whether the member counts for this keyspace. All members count for the list of members.
  bool covers(std::string_view keyspace) const;
  // Returns whether a part of the kind `prefix` covers all names that begin with `text`.
  bool has_prefix_of(std::string_view text) const { return has_beginning(Kind::prefix, text); }
  // Returns the share that has both this one and the other.
  MemberShare with(const MemberShare& other) const;

  std::string to_bytes() const;
  // Takes bytes that can't be read for everything, so that a member never counts for too little.
  static MemberShare from_bytes(std::string_view bytes);

  friend bool operator==(const MemberShare&, const MemberShare&) = default;

 private:
  struct Mark {
    Kind kind = Kind::prefix;
    std::uint16_t size = 0;  // Of the text.
    std::uint64_t hash = 0;
    friend auto operator<=>(const Mark&, const Mark&) = default;
  };

  static MemberShare of(std::vector<Mark> marks);
  static Mark mark_of(Kind kind, std::string_view text);
  bool has_beginning(Kind kind, std::string_view text) const;

  std::vector<Mark> marks_;  // Sorted, and each only once.
};

}  // namespace syncline
