// A seed is a change that many replicas make alike, such as the defaults of an app.
//
// It is written against an empty keyspace, has the timestamp 0, and depends on nothing. Its actor is a hash
// of the keyspace's name and the rows, and makes no other change. So equal seeds have equal dots, and a dot
// never stands for two different rows (I5).
//
// Apps use Keyspace::seed(). docs/types/seeds.md has the rules.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/dot.h"
#include "crdt/error.h"
#include "crdt/export.h"
#include "crdt/version.h"
#include "wire/message.h"

namespace syncline {

class Transaction;
struct EngineOptions;

class SYNCLINE_EXPORT Seed {
 public:
  // Returns the seed that `write` makes for this keyspace. Engine::seed() applies it. Calls `write`
  // twice, each time on an empty keyspace of its own.
  //
  // Fails like Engine::commit() with the limits in `options`. Fails as `invalid_argument` for an agreed or a
  // system keyspace, for rights of a bounded counter, and for timestamps from 2^32 on.
  [[nodiscard]] static Result<Seed> make(std::string_view keyspace, const EngineOptions& options,
                                         absl::FunctionRef<void(Transaction&)> write);

  const std::string& keyspace() const { return keyspace_; }
  const ActorId& actor() const { return actor_; }
  // Returns the version that has exactly this seed. It is empty if the seed has no rows.
  Version version() const;
  // Returns the rows in the order of their dots. They borrow from this object.
  std::vector<RowView> rows() const;

 private:
  struct OwnedRow {
    std::string leaf;
    bool has_payload = false;
    std::uint64_t stamp = 0;
    std::string payload;
    std::uint64_t count = 1;
  };

  Seed(std::string_view keyspace, const ActorId& actor) : keyspace_(keyspace), actor_(actor) {}
  Result<void> write_rows(EngineOptions options, absl::FunctionRef<void(Transaction&)> write);
  void rename(const ActorId& actor);

  std::string keyspace_;
  ActorId actor_;
  std::vector<OwnedRow> rows_;
};

}  // namespace syncline
