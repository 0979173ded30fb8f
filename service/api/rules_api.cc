// Handles the requests that ask what write rules allow.
#include <algorithm>
#include <optional>
#include <string>

#include "crdt/document/pointer.h"
#include "service/api/call.h"
#include "store/disk/leaf_group.h"
#include "sync/rules/sealed_record.h"
#include "sync/rules/write_check.h"

namespace syncline::service {
namespace {

// A page holds the replica's lock, so it ends at either limit.
constexpr std::size_t checked_keys_max = 1'000;
constexpr std::size_t checked_bytes_max = std::size_t{4} << 20;

// The JSON of a text or a counter may fit a place that refuses each edit of it.
std::optional<rules::Misfit> check_typed_place(const TypedPlace& place, const document::JsonNode* value,
                                               const rules::Schema* schema) {
  for (const std::string& step : or_refuse(document::parse_pointer(place.pointer))) {
    schema = value->is_array() ? &schema->items() : &schema->member(step);
    value = document::follow(*value, {&step, 1});
    if (value == nullptr) return std::nullopt;
  }
  const rules::Flaw flaw = schema->check_growing(value->kind());
  if (flaw == rules::Flaw::none) return std::nullopt;
  return rules::Misfit{place.pointer, schema->demand(flaw)};
}

// Compares one page of stored keys with a file of rules.
class StoredCheck {
 public:
  StoredCheck(const RulesFile& file, std::string_view keyspace) {
    for (const RulesSection& section : file.sections()) {
      if (!section.covers(keyspace)) continue;
      lists_keys_ = lists_keys_ || !section.keys_json.empty();
      for (const KeyRule& rule : section.keys) rules_.push_back(&rule);
      sealed_.insert(sealed_.end(), section.sealed.begin(), section.sealed.end());
    }
  }

  // Returns false if the page is full.
  bool see(Reader& reader, const LeafGroup& group) {
    if (group.key != last_) {
      is_cut_ = keys_++ == checked_keys_max || bytes_ > checked_bytes_max;
      if (is_cut_) return false;
      last_ = group.key;
    }
    if (is_hidden(group.type) || !object_exists(reader, Place(group.key), group.type)) return true;
    if (const auto sentence = check(reader, group)) misfits_[member_name(group.key)] = *sentence;
    return true;
  }
  Json answer() const {
    return {{"misfits", misfits_}, {"next", is_cut_ ? Json(member_name(*last_)) : Json()}};
  }

 private:
  std::optional<std::string> check(Reader& reader, const LeafGroup& group) {
    if (is_sealed(group.key) && !is_record(reader, group))
      return fmt::format("{} is sealed, but its key doesn't end with the hash of its value",
                         rules::shown_text(group.key));
    bool is_named = !lists_keys_;
    for (const KeyRule* const rule : rules_) {
      if (!rule->keys.match(group.key)) continue;
      is_named = true;
      if (const auto misfit = rule->schema ? check_value(reader, group, *rule->schema) : std::nullopt)
        return rules::sentence_about(group.key, *misfit, rule);
    }
    if (is_named) return std::nullopt;
    return rules::sentence_about(group.key, {{}, "may not be changed by any device"}, nullptr);
  }

  bool is_sealed(std::string_view key) const {
    return std::ranges::any_of(sealed_, [&](const NamePattern& keys) { return keys.match(key).has_value(); });
  }
  bool is_record(Reader& reader, const LeafGroup& group) {
    const std::string json = group.type == Type::document ? reader.doc(group.key).json().value_or("") : "";
    bytes_ += json.size();
    return rules::SealedRecord::fits(group.key, json);
  }

  std::optional<rules::Misfit> check_value(Reader& reader, const LeafGroup& group,
                                           const rules::Schema& schema) {
    if (group.type != Type::document) return rules::Misfit{{}, "must be a document"};
    const std::string json = reader.doc(group.key).json().value_or("");
    bytes_ += json.size();
    const auto tree = document::JsonTree::parse(json);
    if (!tree) return rules::Misfit{{}, "can't be checked: " + tree.error().detail};
    if (auto misfit = schema.check(tree->root(), true)) return misfit;
    for (const TypedPlace& place : reader.doc(group.key).typed_places())
      if (auto misfit = check_typed_place(place, &tree->root(), &schema)) return misfit;
    return std::nullopt;
  }

  std::vector<const KeyRule*> rules_;
  std::vector<NamePattern> sealed_;
  bool lists_keys_ = false;
  Json misfits_ = Json::object();
  std::optional<std::string> last_;
  std::size_t keys_ = 0;
  std::size_t bytes_ = 0;
  bool is_cut_ = false;
};

}  // namespace

std::shared_ptr<const rules::WriteCheck> Call::judge() const {
  const WriteTerms& terms = caller.proof.rules.write_terms();
  if (!terms.file()) return nullptr;
  const std::string name = required("keyspace");
  return caller.may(Access::carry, name) ? nullptr
                                         : rules::WriteCheck::of(terms, name, daemon.replica.is_judged(name));
}

Response get_may_write(Call& call) {
  const std::string name = call.required("keyspace");
  const std::string key = call.required("key");
  const auto judge = call.judge();
  const auto allows = [&](bool removes) {
    if (judge && !(removes ? judge->may_remove(key) : judge->may_write(key))) return false;
    return !is_reserved(name) && call.caller.may(Access::write, name) &&
           RulesAdmin(call.daemon.replica).allows(name, key, removes);
  };
  return json_response({{"may_write", allows(false)}, {"may_remove", allows(true)}});
}

Response post_rules_check(Call& call) {
  const std::string name = call.required("keyspace");
  if (!call.caller.may(Access::read, name))
    throw Refusal(Errc::denied, fmt::format("checking needs the right to read \"{}\"", name));
  const auto file = or_refuse(RulesFile::parse(call.request.body));
  if (!file->has_keys(name))
    throw invalid(fmt::format(
        R"(the rules have no "keys" for "{}", so they allow everything there: check their patterns)", name));
  std::string first;
  if (const auto after = call.request.parameter("after")) first = name_of(*after).value_or(*after) + '\0';
  StoredCheck page(*file, name);
  or_refuse(call.keyspace().read([&](Reader& reader) {
    const auto see = [&](const LeafGroup& group) { return page.see(reader, group); };
    for_each_group(reader, {}, see, first);
  }));
  return json_response(page.answer());
}

}  // namespace syncline::service
