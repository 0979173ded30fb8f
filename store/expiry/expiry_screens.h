// Hides expired keys from all reads and updates of a replica, by the rules of each Expiry that runs there.
//
// Internal to store/. It never changes, so any thread may read it.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "store/core/reading/key_screens.h"
#include "store/expiry/expiry_rules.h"

namespace syncline::expiring {

class ExpiryScreens final : public KeyScreens {
 public:
  using RuleSets = std::vector<const ExpiryRules*>;

  explicit ExpiryScreens(RuleSets sets) : sets_(std::move(sets)) {}

  // Return the screens that replace `present`, which may be null. The rules must outlive their screens.
  static std::unique_ptr<KeyScreens> with(const KeyScreens* present, const ExpiryRules& rules);
  static std::unique_ptr<KeyScreens> without(const KeyScreens* present, const ExpiryRules& rules);

  // Returns the key's rule in the first set that has one, or null.
  const ExpiryRule* find(std::string_view keyspace, std::string_view key) const;
  // Returns a rule that would match the key if it had ten digits in the place of its time, or null.
  const ExpiryRule* find_missed(std::string_view keyspace, std::string_view key) const;

  bool covers(std::string_view keyspace, std::string_view prefix) const override;
  void screen(Reader& reader, std::chrono::milliseconds wall, NoteDeadline note) const override;
  void screen(Transaction& transaction, std::chrono::milliseconds wall) const override;

 private:
  static RuleSets sets_of(const KeyScreens* screens);

  RuleSets sets_;
};

}  // namespace syncline::expiring
