#include "service/data/key_form.h"

#include <fmt/core.h>

#include <cmath>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>

#include "crdt/document/json_scalars.h"
#include "service/data/formats.h"
#include "service/data/plain_documents.h"
#include "service/data/refusal.h"
#include "store/disk/leaf_group.h"
#include "sync/state/followed_sum.h"

namespace syncline::service {
namespace {

constexpr std::int64_t exact_integer_max = (std::int64_t{1} << 53) - 1;
// The type in the form of a key that holds objects of several types.
constexpr const char* several_types = "several";

// Checks the size of JSON before it is parsed, because each value then takes up to 100 bytes.
void check_extent(std::string_view text, std::size_t values_max) {
  std::ptrdiff_t depth = 0;
  std::size_t values = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\') ++i;
    if (c == '"') in_string = !in_string;
    if (in_string) continue;
    const bool opens = c == '[' || c == '{';
    if (c == ']' || c == '}') --depth;
    if (opens && ++depth > json_depth_max)
      throw Refusal(Errc::too_large, fmt::format("JSON may nest {} deep", json_depth_max));
    if ((opens || c == ',') && ++values > values_max)
      throw Refusal(Errc::too_large, fmt::format("the JSON has more than {} values: split it", values_max));
  }
}

// The objects that readers see under a key, and a tag that changes with each of their dots.
struct KeySurvey {
  struct Object {
    std::uint64_t sum = 0;
    Json value;  // Null unless the scan alone showed it.
  };
  std::map<Type, Object> objects;
  std::string tag;
};

// Finds both in one scan, because starting a scan of a file costs more than reading a few leaves. Returns
// nothing if the key has more than `dots_max` dots.
template <LeafReader R>
std::optional<KeySurvey> survey_of(R& reader, std::string_view key, bool reads_values,
                                   std::size_t dots_max = std::numeric_limits<std::size_t>::max()) {
  const std::string path = Place(key).path();
  KeySurvey survey;
  std::string buffer;
  std::size_t dots = 0;
  reader.scan(path, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    const Type type{static_cast<std::uint8_t>(leaf[path.size()])};
    KeySurvey::Object& object = survey.objects[type];
    const Shape shape = shape_of(type);
    std::string_view element;
    if (reads_values && (shape == Shape::elements || shape == Shape::fields) &&
        flat_element(leaf, path.size() + 1, buffer, element))
      for (const Value& value : leaf_reading(type, element, live))
        add_shown(object.value, shape, element, value);
    object.sum += sum_of_dots(live);
    dots += live.size();
    return dots <= dots_max;
  });
  if (dots > dots_max) return std::nullopt;
  std::erase_if(survey.objects, [&](const auto& each) {
    return is_hidden(each.first) || (each.second.value.is_null() && !object_exists(reader, key, each.first));
  });
  std::uint64_t total = 0;
  for (const auto& [type, object] : survey.objects) total += object.sum;
  if (!survey.objects.empty()) survey.tag = fmt::format("{:016x}", total);
  return survey;
}

// Returns the tag of survey_of() if the replica keeps the sum of the key's dots. Reads only the objects that
// readers don't see.
template <LeafReader R>
std::optional<std::string> kept_tag(R& reader, std::string_view key) {
  const std::string path = Place(key).path();
  const std::optional<counter::Sum> kept = reader.kept_sum(path);
  if (!kept) return std::nullopt;
  auto total = static_cast<std::uint64_t>(static_cast<std::int64_t>(kept->total));
  bool exists = false;
  for (std::string from = path, object; from.starts_with(path); from = prefix_end(object)) {
    object.clear();
    reader.scan_from(path, from, [&](std::string_view leaf, std::span<const LiveDotView>) {
      object = leaf.substr(0, path.size() + 1);
      return false;
    });
    if (object.empty()) break;
    const Type type{static_cast<std::uint8_t>(object.back())};
    if (!is_hidden(type) && object_exists(reader, key, type)) {
      exists = true;
      continue;
    }
    reader.scan(object, [&total](std::string_view, std::span<const LiveDotView> live) {
      total -= sum_of_dots(live);
      return true;
    });
  }
  return exists ? fmt::format("{:016x}", total) : std::string();
}

template <LeafReader R>
std::string tag_of(R& reader, std::string_view key) {
  constexpr std::size_t surveyed_dots_max = 128;
  if (auto tag = kept_tag(reader, key)) return *std::move(tag);
  if (auto small = survey_of(reader, key, false, surveyed_dots_max)) return std::move(small->tag);
  reader.keep_sum(Place(key).path());
  if (auto tag = kept_tag(reader, key)) return *std::move(tag);
  return survey_of(reader, key, false)->tag;
}

Json form_of(Reader& reader, std::string_view key, std::map<Type, KeySurvey::Object> objects,
             JsonTypes types) {
  Json form;
  for (auto& [type, object] : objects) {
    if (is_summary(type) && types == JsonTypes::always) {
      object.value = value_to_json(summary_reading(reader, key, type));
    } else if (object.value.is_null()) {
      object.value = object_to_json(reader, key, type, types);
    }
    form["type"] = objects.size() == 1 ? type_name(type) : several_types;
    (objects.size() == 1 ? form["value"] : form["value"]["$types"][type_name(type)]) =
        for_javascript(std::move(object.value));
  }
  return form;
}

std::string page_value(Reader& reader, std::string_view key, const PageQuery& query) {
  if (query.content == PageOf::documents) return reader.doc(key).json().value_or("null");
  Json form = key_form(reader, key, query.types);
  if (query.has_formats) add_formats(reader, key, form);
  return json_text(form);
}

// Fills one page with keys, in their order.
class PageFiller {
 public:
  PageFiller(Reader& reader, const PageQuery& query) : reader_(reader), query_(query), last_(query.after) {}

  KeyPage fill() && {
    // The page skips expired keys itself, so that it can end among very many of them.
    if (query_.expiry != nullptr) reader_.show_expired();
    do {
      const std::string first_key = last_.value_or("");
      for_each_group(
          reader_, query_.prefix, [this](const LeafGroup& group) { return visit(group); }, first_key);
    } while (std::exchange(jumps_, false));
    return std::move(page_);
  }

 private:
  // Passing fewer groups that the page already has costs less than starting the walk again behind them.
  static constexpr std::size_t jumped_keys_min = 8;
  static constexpr std::size_t expired_keys_max = 100'000;

  bool is_full() const { return keys_ == query_.keys_max || page_.members.size() >= query_.bytes_max; }

  bool visit(const LeafGroup& group) {
    if (query_.content == PageOf::documents && group.type != Type::document) return true;
    if (group.key <= last_ || !object_exists(reader_, group.key, group.type)) return true;
    const bool is_over = query_.expiry != nullptr && query_.expiry->is_over(reader_, group.key);
    if (is_over && ++expired_keys_ <= expired_keys_max) {
      last_ = group.key;
      return true;
    }
    if (is_over || is_full()) {
      page_.next = last_;
      return false;
    }
    const std::size_t before = keys_;
    if (group.type == Type::document && query_.expiry == nullptr) add_plain_documents(group.key);
    if (keys_ == before) begin_member(group.key) += page_value(reader_, group.key, query_);
    jumps_ = keys_ - before >= jumped_keys_min;
    return !jumps_;
  }

  void add_plain_documents(std::string_view first_key) {
    for_each_plain_document(
        reader_, query_.prefix, first_key, [this](std::string_view key, std::string_view json) {
          if (query_.content == PageOf::documents) {
            begin_member(key).append(json);
          } else {
            begin_member(key).append(R"({"type":"document","value":)").append(json).push_back('}');
          }
          return !is_full();
        });
  }

  // Returns the text to which the caller must append the member's value.
  std::string& begin_member(std::string_view key) {
    if (keys_++ > 0) page_.members += ',';
    last_ = key;
    document::append_string(page_.members, member_name(key));
    return page_.members += ':';
  }

  Reader& reader_;
  const PageQuery& query_;
  KeyPage page_;
  std::optional<std::string> last_;  // The keys up to this one are done.
  std::size_t keys_ = 0;
  std::size_t expired_keys_ = 0;
  bool jumps_ = false;
};

}  // namespace

Json parse_json(std::string_view text, std::size_t values_max) {
  check_extent(text, values_max);
  or_refuse(check_integers(text));
  try {
    return Json::parse(text);
  } catch (const Json::exception& error) {
    const std::string_view reason = error.what();
    throw Refusal(Errc::malformed,
                  fmt::format("this isn't JSON: {}", reason.substr(reason.find(' ') + 1, 200)));
  }
}

std::string json_text(const Json& json) { return dump_json(json); }

Json for_javascript(Json json) {
  if (json.is_structured()) {
    for (Json& inner : json) inner = for_javascript(std::move(inner));
  } else if (json.is_number_integer()) {
    const auto integer = json.get<std::int64_t>();
    if (integer > exact_integer_max || integer < -exact_integer_max)
      return {{"$int", std::to_string(integer)}};
  } else if (json.is_number_float()) {
    const auto real = json.get<double>();
    if (real == 0 && std::signbit(real)) return {{"$real", "-0"}};
    if (real == std::trunc(real)) return {{"$real", real}};
  }
  return json;
}

Json key_form(Reader& reader, std::string_view key, JsonTypes types) {
  std::map<Type, KeySurvey::Object> objects;
  for (const Type type : types_at(reader, key)) objects.try_emplace(type);
  return form_of(reader, key, std::move(objects), types);
}

std::string key_member(Reader& reader, std::string_view key, JsonTypes types) {
  return json_text(member_name(key)) + ":" + json_text(key_form(reader, key, types));
}

std::string writing_of(std::string_view key, const Json& form) {
  if (!form.contains("value"))
    throw invalid(R"(the JSON has no "value": write it like {"type":"or_set","value":["apples"]})");
  const std::string type = form.value("type", several_types);
  Json writing;
  Json& place = writing[member_name(key)];
  (type == several_types ? place : place["$types"][type]) = form["value"];
  return json_text(writing);
}

std::string key_tag(Update& update, std::string_view key) { return tag_of(update.leaves(), key); }

std::string key_tag(Reader& reader, std::string_view key) { return tag_of(reader, key); }

TaggedForm tagged_form(Reader& reader, std::string_view key, JsonTypes types) {
  KeySurvey survey = *survey_of(reader, key, true);
  return {form_of(reader, key, std::move(survey.objects), types), std::move(survey.tag)};
}

KeyPage read_page(Reader& reader, const PageQuery& query) { return PageFiller(reader, query).fill(); }

}  // namespace syncline::service
