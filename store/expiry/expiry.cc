// Reads and writes keys with deadlines. Each call reads the clock under the replica's lock, so that no
// renewal follows a mark with a later time.
#include "store/expiry.h"

#include <algorithm>
#include <utility>

#include "fmt/format.h"
#include "store/expiry/sweeper.h"

namespace syncline {
namespace expiring {
namespace {

template <class Source>
bool has_ended(Source& source, const ExpiryRule& rule, std::string_view key, seconds now) {
  return deadline_of(source, rule, key, now).value_or(seconds::max()) <= now;
}

// Returns the deadline that a ttl asks for. Fails the update if the key can't have it.
seconds deadline_after(Update& tx, const ExpiryRule* rule, std::string_view key,
                       std::chrono::milliseconds ttl, seconds now) {
  if (rule == nullptr || rule->at.empty())
    refuse_key(tx, key, R"(takes no ttl: give it a rule with "at", as in docs/apps/expiry.md)");
  if (ttl.count() <= 0 || ttl > Expiry::ttl_max)
    refuse_key(tx, key, fmt::format("takes a ttl above zero and up to 100 years, not {} ms", ttl.count()));
  return now + seconds(1) +
         std::chrono::ceil<seconds>(std::clamp<std::chrono::milliseconds>(ttl, {}, Expiry::ttl_max));
}

void raise_deadline(Update& tx, const ExpiryRule& rule, std::string_view key, seconds least) {
  if (!tx.failed() && deadline_of(tx, rule, key) < least) set_deadline(tx, rule, key, least);
}

}  // namespace
}  // namespace expiring

struct Expiry::Impl final : expiring::Sweeper {
  using Sweeper::Sweeper;

  // Fails the update if the expiry has ended.
  static bool may_write(const Impl* expiry, Update& tx) {
    const std::optional<Error> why = expiry != nullptr ? expiry->replica().ended() : ended(nullptr);
    if (why) tx.fail(*why);
    return !why;
  }
  const ExpiryRule* rule_for(Update& tx, std::string_view key) const {
    return rules().find(tx.leaves().keyspace_name(), key);
  }
  std::chrono::seconds now() const { return host().seconds_inside(); }
};

Result<Expiry> Expiry::start(Replica& replica, std::string_view rules) {
  auto parsed = ExpiryRules::parse(rules);
  if (!parsed) return tl::unexpected(parsed.error());
  auto impl = Dependent::launch<Impl>(SharedReplica(replica), *std::move(parsed));
  if (!impl) return tl::unexpected(impl.error());
  return Expiry(std::move(*impl));
}

Expiry::Expiry(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
Expiry::Expiry(Expiry&&) noexcept = default;
Expiry& Expiry::operator=(Expiry&&) noexcept = default;
Expiry::~Expiry() = default;

bool Expiry::covers(std::string_view keyspace) const { return impl_ && impl_->rules().covers(keyspace); }

bool Expiry::is_over(Reader& reader, std::string_view key) const {
  const ExpiryRule* const rule = impl_ ? impl_->rules().find(reader.keyspace_name(), key) : nullptr;
  return rule != nullptr &&
         (reader.hides(Place(key).path()) || expiring::has_ended(reader, *rule, key, impl_->now()));
}

bool Expiry::is_over(Update& tx, std::string_view key) const {
  const ExpiryRule* const rule = impl_ ? impl_->rule_for(tx, key) : nullptr;
  return rule != nullptr &&
         (tx.leaves().hides(Place(key).path()) || expiring::has_ended(tx, *rule, key, impl_->now()));
}

void Expiry::put(Update& tx, std::string_view key, std::string_view json,
                 std::chrono::milliseconds ttl) const {
  replace(
      tx, key, [&] { tx.doc(key).put(json); }, ttl);
}

void Expiry::replace(Update& tx, std::string_view key, absl::FunctionRef<void()> edit,
                     std::chrono::milliseconds ttl) const {
  if (!Impl::may_write(impl_.get(), tx)) return;
  const ExpiryRule* const rule = impl_->rule_for(tx, key);
  const std::chrono::seconds deadline = expiring::deadline_after(tx, rule, key, ttl, impl_->now());
  if (!tx.failed()) edit();
  if (!tx.failed() && tx.doc(key).exists()) expiring::set_deadline(tx, *rule, key, deadline);
}

bool Expiry::renew(Update& tx, std::string_view key, std::chrono::milliseconds ttl) const {
  if (!Impl::may_write(impl_.get(), tx)) return false;
  const ExpiryRule* const rule = impl_->rule_for(tx, key);
  const std::chrono::seconds now = impl_->now();
  const std::chrono::seconds least = expiring::deadline_after(tx, rule, key, ttl, now);
  if (tx.failed() || !tx.doc(key).exists() || expiring::has_ended(tx, *rule, key, now)) return false;
  expiring::raise_deadline(tx, *rule, key, least);
  return !tx.failed();
}

void Expiry::write(Update& tx, std::string_view key, absl::FunctionRef<void()> edit,
                   std::optional<std::chrono::milliseconds> ttl) const {
  if (!Impl::may_write(impl_.get(), tx)) return;
  if (!ttl) return edit();
  const ExpiryRule* const rule = impl_->rule_for(tx, key);
  const std::chrono::seconds asked = expiring::deadline_after(tx, rule, key, *ttl, impl_->now());
  if (tx.failed()) return;
  const std::chrono::seconds before = expiring::deadline_of(tx, *rule, key).value_or(asked);
  edit();
  if (!tx.doc(key).exists()) return;
  const std::chrono::seconds kept = expiring::deadline_of(tx, *rule, key).value_or(before);
  expiring::raise_deadline(tx, *rule, key, std::max(asked, kept));
}

Result<std::uint64_t> Expiry::sweep() {
  return Dependent::with(impl_, [](Impl& expiry) { return expiry.sweep(false); });
}

std::vector<ExpiryReport> Expiry::reports() const {
  return Dependent::find(impl_) ? impl_->reports() : std::vector<ExpiryReport>();
}

}  // namespace syncline
