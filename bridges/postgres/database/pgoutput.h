// Reads the messages of logical replication with the plugin pgoutput, in version 1 of its protocol.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

namespace syncline::postgres {

using TableId = std::uint32_t;        // The oid of a table.
using TransactionId = std::uint32_t;  // The stream has only these lower bits.

// All texts refer to the parsed bytes.
struct StreamMessage {
  struct Other {};
  struct Keepalive {
    bool wants_answer = false;
  };
  struct Begin {
    TransactionId transaction = 0;
  };
  struct Relation {
    TableId table = 0;
    std::vector<std::string_view> columns;
  };
  // A value is missing if it is NULL or wasn't sent.
  using Tuple = std::vector<std::optional<std::string_view>>;
  struct Change {
    TableId table = 0;
    std::vector<Tuple> tuples;  // The row before the change, the row after it, or both.
  };
  struct Truncate {
    std::vector<TableId> tables;
  };
  struct Marker {
    std::string_view content;
  };

  std::uint64_t position = 0;  // How far the server has read its log.
  std::variant<Other, Keepalive, Begin, Relation, Change, Truncate, Marker> body;
};

// Parses the content of one CopyData message. Returns nothing if it is malformed.
std::optional<StreamMessage> parse_stream_message(std::string_view bytes);

}  // namespace syncline::postgres
