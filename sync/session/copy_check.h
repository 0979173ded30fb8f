// Asks a hub whether it has a device's changes and files, before an entry makes the device give up its copy.
//
// An earlier acknowledgement is no proof, because the hub may have been restored since. Without access, the
// link compares nothing. So the device holds the entry back until the answer. If the link ends before that,
// the next one brings the entry again.
//
// Internal to sync/.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/version.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/grant.h"
#include "sync/link/link_context.h"
#include "sync/replica/known_grants.h"

namespace syncline {

class CopyCheck {
 public:
  struct Checked {
    Grant entry;
    bool has_loss = false;  // The hub lacks changes that it, or another hub, once had.
  };

  struct Copy {
    Version version;
    std::string files;  // See FileExchange::confirmed_marks().
  };

  CopyCheck(const LinkContext& link, const KnownGrants& grants, DeliveryTracker& delivery)
      : link_(link), grants_(grants), delivery_(delivery) {}

  // Holds the entry back. Returns false if there is nothing to ask, or the hub can't answer.
  bool hold(const Grant& entry);
  // Call it when a later entry comes.
  void release(const std::string& keyspace) { held_.erase(keyspace); }
  bool holds_any() const { return !held_.empty(); }
  // Returns the next question, or nothing while one is open.
  std::string take_question();
  // Returns the entries that no longer wait. Tells the tracker what an eviction must set aside.
  Result<std::vector<Checked>> take_answer(std::string_view answer);

 private:
  Copy to_prove(const Grant& entry) const;

  const LinkContext& link_;
  const KnownGrants& grants_;
  DeliveryTracker& delivery_;
  std::map<std::string, Grant> held_;
  std::vector<std::pair<std::string, Version>> asked_;
};

// On a hub: returns the answer to CopyCheck::take_question(). Fails with `malformed`.
Result<std::string> answer_copy_check(const LinkContext& link, Engine& engine, std::string_view question);

}  // namespace syncline
