// Asks the peer for spare writers' ids, and gives it some (sync/replica/spare_ids.h).
//
// A gift is never repeated and never taken back. If the link ends, its ids are lost.
//
// Internal to sync/ and store/.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "crdt/error.h"
#include "crdt/export.h"
#include "sync/link/id_message.h"
#include "sync/time.h"

namespace syncline {

class SharedKeyspaces;
class SpareIds;
struct LinkContext;

class SYNCLINE_EXPORT IdExchange {
 public:
  IdExchange(LinkContext& link, SharedKeyspaces& shared, SpareIds& spares)
      : link_(link), shared_(shared), spares_(spares) {}

  // Fails like IdMessage::parse().
  Result<void> handle(std::string_view body, Time now);
  // Asks a hub once about each keyspace in which this replica lacks an id. Returns false if it sends nothing.
  bool send(Time now);

  // Returns whether the peer has NodeOptions::reuse_ids, too.
  bool is_mutual() const;
  // Returns once whether is_mutual() has become true.
  bool take_begun() { return is_mutual() && !std::exchange(has_begun_, true); }
  // Returns whether the peer is a hub that hasn't been asked yet, or hasn't answered.
  bool may_bring_ids() const;
  // Gives the peer, a hub, all spare ids whose changes it has. Returns whether there were any.
  bool give_all(Time now);

 private:
  bool may_hold(const SpareId& id) const;
  void answer(const IdMessage& want, Time now);
  void accept(IdMessage gift, Time now);
  void say(const IdMessage& message);

  LinkContext& link_;
  SharedKeyspaces& shared_;
  SpareIds& spares_;
  std::uint32_t considered_ = 0;  // The keyspaces with lower numbers need no further question.
  bool awaits_answer_ = false;
  bool has_begun_ = false;
};

}  // namespace syncline
