#include "service/data/operations.h"

#include <fmt/core.h>

#include "crdt/reading.h"
#include "service/data/document_operations.h"
#include "service/data/duration.h"
#include "service/data/formats.h"
#include "service/data/key_form.h"
#include "service/data/refusal.h"
#include "service/data/restoring.h"
#include "service/data/sequence_actions.h"
#include "store/core/operations/rights.h"
#include "store/core/operations/sealing.h"
#include "store/disk/leaf_group.h"

namespace syncline::service {
namespace {

Action insert_element(const Json& json) { return operations::InsertElement{value_in(json)}; }
Action erase_element(const Json& json) { return operations::EraseElement{value_in(json)}; }

Action set_fields(const Json& json) {
  if (!json.is_object()) throw invalid(R"("set" of a map takes an object, like {"name":"Ada"})");
  std::vector<std::pair<std::string, Value>> fields;
  for (const auto& [name, value] : json.items()) fields.emplace_back(name_in(name), value_in(value));
  return operations::SetFields{std::move(fields)};
}

Action erase_field(const Json& json) { return operations::EraseName{name_in(json)}; }
Action set_register(const Json& json) { return operations::SetValue{value_in(json)}; }
Action add_to_uniques(const Json& json) { return operations::CountValue{value_in(json)}; }

Action add_to_histogram(const Json& json) {
  if (!json.is_number()) throw invalid("a histogram takes numbers, not " + json_text(json));
  return operations::CountValue{json.get<double>()};
}

Action give_rights(const Json& json) {
  const Value amount = has_members(json, {"to", "amount"}) ? value_in(json["amount"]) : Value();
  if (amount.integer() == nullptr || !json["to"].is_string())
    throw invalid(R"("give" must be like {"to":ACTOR,"amount":3})");
  const ActorId to = or_refuse(operations::actor_named(json["to"].get<std::string>()));
  return operations::GiveRights{to, *amount.integer()};
}

// An operation such as {"counter":"stock","add":-2}.
struct Verb {
  const char* object;
  const char* verb;
  Action (*parse)(const Json& argument);
  std::vector<Type> types;  // Those that have this operation. A new object gets the first one.
};

const std::vector<Verb>& verbs() {
  static const std::vector<Verb> all = {
      {"counter", "add", add_to_counter, {Type::pn_counter, Type::g_counter, Type::bounded_counter}},
      {"counter", "give", give_rights, {Type::bounded_counter}},
      {"set", "insert", insert_element, {Type::or_set, Type::rw_set, Type::g_set}},
      {"set", "erase", erase_element, {Type::or_set, Type::rw_set, Type::g_set}},
      {"map", "set", set_fields, {Type::lww_map}},
      {"map", "erase", erase_field, {Type::lww_map, Type::or_map}},
      {"reg",
       "set",
       set_register,
       {Type::lww_register, Type::mv_register, Type::max_register, Type::min_register}},
      {"flag", "set", set_register, {Type::ew_flag, Type::dw_flag}},
      {"uniques", "add", add_to_uniques, {Type::uniques}},
      {"histogram", "add", add_to_histogram, {Type::histogram}},
      {"text", "splice", splice_text, {Type::text}},
      {"text", "assign", assign_text, {Type::text}},
      {"text", "mark", mark_text, {Type::text}},
      {"list", "insert", insert_item, {Type::list}},
      {"list", "erase", erase_item, {Type::list}},
      {"list", "set", set_item, {Type::list}},
      {"list", "move", move_item, {Type::list}}};
  return all;
}

// Returns the types that the operation may write: the one that it names, or all of its verb.
std::vector<Type> types_of(const Verb& verb, const Json& operation) {
  if (!operation.contains("type")) return verb.types;
  for (const Type type : verb.types)
    if (operation["type"] == type_name(type)) return {type};
  throw invalid(fmt::format("{} isn't a type of \"{}\"", json_text(operation["type"]), verb.object));
}

operations::Operation operation_of(const Verb& verb, const Json& json) {
  operations::Path path = path_of(verb.object, json);
  std::vector<Type> types = types_of(verb, json);
  Action action = verb.parse(json[verb.verb]);
  return {std::move(path), std::move(types), std::move(action)};
}

// Returns whether a reader finds what was given. Values may be spelt in several ways.
bool reads_as_given(const Json& given, const Json& read) {
  if (const auto value = value_from(given)) return value == value_from(read);
  if (given.contains("$types")) return true;  // The caller chose these types.
  if (given.type() != read.type() || given.size() != read.size()) return false;
  if (given.is_array()) return std::equal(given.begin(), given.end(), read.begin(), reads_as_given);
  for (const auto& member : given.items())
    if (!read.contains(member.key()) || !reads_as_given(member.value(), read[member.key()])) return false;
  return true;
}

std::optional<std::string> ttl_in(const Json& operation) {
  if (!operation.contains("ttl")) return std::nullopt;
  return operation["ttl"].is_string() ? operation["ttl"].get<std::string>() : json_text(operation["ttl"]);
}

}  // namespace

Operations Operations::parse(const Json& list) {
  if (!list.is_array()) throw invalid(R"(an update is an array, like [{"counter":"stock","add":-2}])");
  Operations operations;
  for (std::size_t i = 0; i < list.size(); ++i) {
    try {
      operations.add(list[i]);
    } catch (const std::exception& error) {
      throw invalid(fmt::format("operation {}: {}", i + 1, error.what()));
    }
  }
  return operations;
}

void Operations::add(const Json& operation) {
  if (operation.contains("document")) return edit(document_operation(operation), ttl_in(operation));
  if (has_members(operation, {"expect", "tag"}))
    return expect(name_in(operation["expect"]),
                  TagList::of(operation["tag"].is_null() ? "" : name_in(operation["tag"])));
  if (has_members(operation, {"put", "value"}, {"type", "formats", "places"}))
    return write(name_in(operation["put"]), operation, JsonWrite::replace);
  if (has_members(operation, {"patch", "value"}, {"type"}))
    return write(name_in(operation["patch"]), operation, JsonWrite::patch);
  if (operation.contains("restore"))
    return steps_.push_back({name_in(operation["restore"]), restore_step(operation)});
  if (has_members(operation, {"erase"})) return erase(name_in(operation["erase"]));
  if (has_members(operation, {"seal", "value"})) return seal(name_in(operation["seal"]), operation["value"]);
  std::string known = "expect + tag, put + value, patch + value, seal + value, erase, document + a verb";
  for (const Verb& verb : verbs())
    if (has_members(operation, {verb.object, verb.verb}, {"type", "path"}))
      return edit(operation_of(verb, operation));
  for (const Verb& verb : verbs()) known += fmt::format(", {} + {}", verb.object, verb.verb);
  throw invalid("its members must be one of these: " + known);
}

void Operations::expect(std::string key, TagList tags) {
  conditions_.push_back({std::move(key), std::move(tags), true});
}

void Operations::expect_none(std::string key, TagList tags) {
  conditions_.push_back({std::move(key), std::move(tags), false});
}

void Operations::write(std::string_view key, const Json& form, JsonWrite mode) {
  write_value(key, form, mode);
  const OtherFormats others = mode == JsonWrite::replace ? OtherFormats::remove : OtherFormats::keep;
  if (form.contains("formats") || form.contains("places"))
    steps_.push_back({std::string(key), formats_step(std::string(key), form, others)});
}

void Operations::write_value(std::string_view key, const Json& form, JsonWrite mode) {
  if (form.contains("value") && form.value("type", "") == "document") {
    std::string json = json_text(form["value"]);
    if (mode == JsonWrite::replace) return edit(typed_document_put(std::string(key), std::move(json)));
    return edit(
        document_operation(operations::Path(std::string(key)), {}, operations::MergeJson{std::move(json)}));
  }
  auto write = [json = writing_of(key, form), mode](Update& update) { update.write_json(json, mode); };
  steps_.push_back({std::string(key), std::move(write)});
  untyped_.erase(std::string(key));
  const std::string text = json_text(form["value"]);
  if (mode != JsonWrite::replace || form.contains("type")) return;
  if (text.find("\"$") == std::string::npos) steps_.back().untyped_put = text;
  if (text.find_first_of("[{") == std::string::npos) return;
  if (Json given = Json::parse(text, nullptr, false); reads_differently(given))
    untyped_.emplace(key, std::move(given));
}

void Operations::edit(operations::Operation operation, const std::optional<std::string>& ttl) {
  untyped_.erase(operation.path.key());
  if (ttl && std::holds_alternative<operations::PutJsonIfAbsent>(operation.action))
    throw invalid("put_if_absent takes no ttl: use put, and expect the tag null");
  if (auto* const put = std::get_if<operations::PutJson>(&operation.action);
      put != nullptr && !put->base && !ttl && operation.pointer.empty() &&
      must_be_absent(operation.path.key()))
    operation.action = operations::PutJsonIfAbsent{std::move(put->json)};
  Step& step = steps_.emplace_back();
  if (!std::holds_alternative<operations::EraseJson>(operation.action) || !operation.pointer.empty())
    step.key = operation.path.key();
  if (ttl) step.ttl = parse_duration("ttl", *ttl);
  step.operation = std::move(operation);
}

void Operations::erase(std::string key) {
  untyped_.erase(key);
  steps_.push_back({std::nullopt, [key = std::move(key)](Update& update) { update.erase(key); }});
}

// The key is chosen once, because an update may run several times.
void Operations::seal(std::string_view prefix, const Json& value) {
  const auto record = operations::new_sealed_record(prefix, json_text(value));
  if (record) sealed_keys_.push_back(record->key);
  const auto write = [record](Update& update) {
    record ? record->write(update.leaves()) : update.fail(record.error());
  };
  steps_.push_back({std::nullopt, write});
}

void Operations::take_integers_as_exact() {
  for (Step& step : steps_)
    (step.operation ? step.operation->has_exact_integers : step.has_exact_integers) = true;
}

bool Operations::must_be_absent(std::string_view key) const {
  return std::any_of(conditions_.begin(), conditions_.end(), [key](const Condition& each) {
    return each.key == key && !each.must_match && each.tags.is_any();
  });
}

bool Operations::expects_a_key() const {
  return std::any_of(conditions_.begin(), conditions_.end(),
                     [](const Condition& each) { return each.must_match && !each.tags.matches(""); });
}

bool Operations::Step::renews() const {
  if (!ttl) return false;
  const auto* const put = std::get_if<operations::PutJson>(&operation->action);
  return put == nullptr || put->base || !operation->pointer.empty();
}

bool Operations::Step::run(Update& update) const {
  if (has_exact_integers && !untyped_put.empty() &&
      types_at(update.leaves(), *key) == std::vector{Type::document}) {
    operations::Operation put = typed_document_put(*key, untyped_put);
    put.has_exact_integers = true;
    return operations::save(update.leaves(), put);
  }
  if (!operation) return write(update), true;
  // A renewal after a logout must not make a session without a user.
  if (renews() && !update.doc(operation->path.key()).exists() && !update.failed())
    throw not_found(fmt::format("document \"{}\"", operation->path.key()));
  return operations::save(update.leaves(), *operation);
}

bool Operations::Step::apply(Update& update, const Expiry* expiry) const {
  if (ttl && expiry == nullptr)
    throw invalid(
        "ttl needs a rule for this keyspace, and doesn't work in a seed: see --rules in docs/apps/expiry.md");
  bool is_saved = true;
  const auto edit = [&] { is_saved = run(update); };
  if (!ttl || !key) {
    edit();
  } else if (renews()) {
    expiry->write(update, *key, edit, ttl);
  } else {
    expiry->replace(update, *key, edit, *ttl);
  }
  return is_saved;
}

bool Operations::apply(Update& update, const Expiry* expiry) const {
  for (const auto& [key, tags, must_match] : conditions_) {
    const std::string tag = key_tag(update, key);
    if (must_match ? tags.matches(tag) : tag.empty() || !tags.matches(tag)) continue;
    const char* const reason = tag.empty()                       ? "doesn't exist"
                               : !must_match || tags.matches("") ? "exists already"
                                                                 : "has changed: read it again";
    update.fail({Errc::aborted, fmt::format("the key \"{}\" {}", key, reason)});
    return false;
  }
  bool is_saved = true;
  for (std::size_t i = 0; i < steps_.size() && !update.failed(); ++i)
    is_saved = steps_[i].apply(update, expiry) && is_saved;
  return is_saved;
}

std::vector<operations::Operation> Operations::saves() const {
  std::vector<operations::Operation> found;
  for (const Step& step : steps_) {
    const auto* const put =
        step.operation ? std::get_if<operations::PutJson>(&step.operation->action) : nullptr;
    if (put != nullptr && put->base) found.push_back(*step.operation);
  }
  return found;
}

Json Operations::differing_keys(Update& update) const {
  Json differing = Json::object();
  for (const auto& [key, given] : untyped_) {
    const std::vector<Type> types = types_at(update.leaves(), key);
    if (std::ranges::count(types, Type::document) > 0) continue;  // It reads as given.
    Json read =
        types.empty() ? Json() : object_to_json(update.leaves(), key, types.front(), JsonTypes::where_needed);
    if (!reads_as_given(given, read)) differing[member_name(key)] = for_javascript(std::move(read));
  }
  return differing;
}

}  // namespace syncline::service
