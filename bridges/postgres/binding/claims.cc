#include "bridges/postgres/binding/claims.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "bridges/postgres/database/failure.h"
#include "bridges/postgres/database/quoting.h"

namespace syncline::postgres {
namespace {

using bridges::Binding;
using bridges::BindingRecord;

constexpr std::size_t counted_documents_max = 100'000;  // Each attempt counts again.

bool overlap(std::string_view a, std::string_view b) { return a.starts_with(b) || b.starts_with(a); }

}  // namespace

Claims::Claims(Replica& replica, const PostgresOptions& options, std::string database, const Catalog& catalog,
               ForeignDocuments documents)
    : replica_(replica),
      records_(replica.keyspace("syncline.bridges")),
      options_(options),
      database_(std::move(database)) {
  std::vector<std::string> held = replica.held_prefixes();
  if (held.empty()) held.emplace_back();
  for (const Table& table : catalog.tables())
    if (table.is_mirrored()) add_claims(catalog, table, held);

  std::vector<Records> earlier;
  std::ranges::transform(claims_, std::back_inserter(earlier),
                         [this](const Claim& claim) { return records_of(claim); });
  if (!Binding::allow({identity(), {}, {}}, options.confirm)) {
    verify();
    for (std::size_t i = 0; i < claims_.size(); ++i) {
      const Claim& claim = claims_[i];
      const auto is_new = [&](const std::string& keyspace) {
        const auto is_under = [&](const std::string& scope) {
          return keyspace.starts_with(claim.pattern.prefix() + scope);
        };
        return claim.pattern.matches(keyspace) && is_under(claim.scope) &&
               std::ranges::none_of(earlier[i], is_under, &Records::value_type::first);
      };
      if (const auto found = documents.find(is_new))
        stop(fmt::format(
            R"(the keyspaces "{}" have documents that aren't rows of the database "{}", such as {})",
            claim.name, options.database, *found));
    }
  }
  for (std::size_t i = 0; i < claims_.size(); ++i) write(claims_[i], earlier[i]);
}

void Claims::add_claims(const Catalog& catalog, const Table& table, const std::vector<std::string>& held) {
  const Table& root = catalog.root_of(table);
  if (!root.pattern) return;
  const KeyspacePattern& pattern = *root.pattern;
  std::string shape;
  for (const std::string& text : pattern.texts()) append_item(shape, text, "{}");
  const std::string key = "postgres/1/" + Binding::tag(shape);
  const PostgresTable& its = *table.options;
  for (const std::string& prefix : held) {
    if (!overlap(prefix, pattern.prefix())) continue;
    const std::string scope = prefix.substr(std::min(prefix.size(), pattern.prefix().size()));
    auto claim = std::ranges::find_if(
        claims_, [&](const Claim& each) { return each.key == key && each.scope == scope; });
    if (claim == claims_.end()) claim = claims_.insert(claim, {pattern, root.options->keyspace, key, scope});
    claim->tables.insert(
        Binding::tag(fmt::format("{}\n{}\n{}\n{}", key_name_of(its), table.sql, its.keyspace, its.via)));
    if (!table.former_key_names.empty())
      claim->renaming += fmt::format(
          R"(; the keys of "{0}" began with "{1}", so if your apps read those, give it key-name = "{1}")",
          its.name, table.former_key_names.front());
  }
}

Claims::Records Claims::records_of(const Claim& claim) const {
  Records records = or_give_up(Binding(records_, claim.key).records());
  std::erase_if(records, [&](const auto& each) { return !overlap(each.first, claim.scope); });
  return records;
}

std::string Claims::mismatch(const Claim& claim, const BindingRecord& record) const {
  if (record.source != database_)
    return fmt::format(R"(the keyspaces "{}" are bound to another database than "{}" of this server)",
                       claim.name, options_.database);
  if (std::ranges::includes(claim.tables, record.parts)) return {};
  return fmt::format(
      "the keyspaces \"{}\" are bound to a table that this bridge lacks, or gives another keyspace or via{}",
      claim.name, claim.renaming);
}

void Claims::verify() {
  Version version = records_.version();
  if (version == verified_) return;
  for (const Claim& claim : claims_)
    for (const auto& [scope, record] : records_of(claim))
      if (const std::string reason = mismatch(claim, record); !reason.empty()) stop(reason);
  verified_ = std::move(version);
}

void Claims::write(const Claim& claim, const Records& earlier) {
  const Binding binding(records_, claim.key);
  or_give_up(records_.update([&](Update& tx) {
    std::uint64_t generation = 0;
    bool is_recorded = false;
    for (const auto& [scope, record] : earlier) {
      generation = std::max(generation, record.number);
      if (!mismatch(claim, record).empty()) {
        binding.erase(tx, scope);
      } else if (scope == claim.scope && record.parts == claim.tables) {
        is_recorded = true;
      }
    }
    if (!is_recorded) binding.write(tx, claim.scope, {generation + 1, database_, claim.tables});
  }));
}

std::string Claims::identity() const {
  std::string change;
  for (const Claim& claim : claims_) {
    change += claim.key + BindingRecord{0, database_, claim.tables}.text();
    for (const auto& [scope, record] : records_of(claim))
      change += fmt::format(" {} {}", record.number, record.source);
  }
  return change;
}

std::string Claims::counted_documents() const {
  std::size_t count = 0;
  for (const std::string& name : replica_.keyspaces()) {
    if (std::ranges::none_of(claims_, [&](const Claim& claim) { return claim.pattern.matches(name); }))
      continue;
    or_give_up(replica_.keyspace(name).for_each_key({}, [&count](std::string_view, Type type) {
      if (type == Type::document) ++count;
      return count <= counted_documents_max;
    }));
    if (count > counted_documents_max) return fmt::format("more than {} documents", counted_documents_max);
  }
  return bridges::counted(count, "document");
}

void Claims::stop(const std::string& reason) const {
  // A bridge of 0.5 has noted no names, so a rename before the first start of this one is unknown.
  const bool knows_renaming =
      std::ranges::any_of(claims_, [](const Claim& claim) { return !claim.renaming.empty(); });
  const std::string effect =
      fmt::format("replaces {} by the rows, and rejects the edits of a table that was removed{}",
                  counted_documents(), knows_renaming ? "" : " or renamed without key-name");
  throw Failure{Binding::allow({identity(), reason, effect}, {}).error()};
}

}  // namespace syncline::postgres
