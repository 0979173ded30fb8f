#include "sync/replica/known_rules.h"

#include <algorithm>
#include <utility>

#include "sync/edits/edit_record.h"
#include "sync/rules/write_check.h"

namespace syncline {

namespace rules {
namespace {

constexpr const char* terms_fact = "rules";

}  // namespace

std::string_view KnownRules::terms_json() const { return told_.find(terms_fact); }

void KnownRules::set_terms(std::string_view json) { told_.set(terms_fact, json); }

void KnownRules::assume_terms(std::string_view json) {
  if (std::ranges::none_of(hubs_, [](const Hub& hub) { return hub.terms != nullptr; })) set_terms(json);
}

// A newer hub may send keywords that this release can't read. Then only the hub checks.
const WriteTerms& KnownRules::terms() {
  if (std::exchange(parsed_revision_, told_.revision()) != told_.revision())
    terms_ = WriteTerms::from_json(terms_json()).value_or(WriteTerms());
  return terms_;
}

[[gnu::noinline]] void KnownRules::bind(const OpenKeyspace& keyspace) {
  keyspace.write_check_ = may_have_rules(keyspace.name())
                              ? WriteCheck::of(terms(), keyspace.name(), edits_.covers(keyspace.name()))
                              : nullptr;
  keyspace.rules_revision_ = told_.revision();
}

bool KnownRules::allows(std::string_view name, const KeyspaceState* keyspace, std::string_view key,
                        bool removes) {
  const bool is_reserved = is_reserved_for_edits(key) && edits_.covers(name);
  if (is_reserved && (!removes || key.starts_with(edit_prefix))) return false;
  const auto agrees = [&](const WriteCheck* write_check) {
    return write_check == nullptr || is_reserved ||
           (removes ? write_check->may_remove(key) : write_check->may_write(key));
  };
  if (keyspace == nullptr) return names_.is_hub || agrees(WriteCheck::of(terms(), name).get());
  const OpenKeyspace& here = keyspaces_.of(*keyspace);
  return here.deliveries.access() >= Access::write &&
         here.delivery.access().value_or(Access::write) >= Access::write && agrees(check_for(here));
}

}  // namespace rules
}  // namespace syncline
