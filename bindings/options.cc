#include "bindings/options.h"

#include <algorithm>
#include <cstdint>

#include "bindings/call.h"

namespace syncline::bindings {
namespace {

bool is_switch(const Json& json) { return json.is_boolean(); }
bool is_count(const Json& json) { return json.is_number_unsigned() && json.get<std::uint64_t>() <= SIZE_MAX; }
bool is_duration(const Json& json) { return is_count(json) && json.get<std::uint64_t>() <= UINT32_MAX; }
bool is_text(const Json& json) { return json.is_string(); }
bool is_list(const Json& json) { return json.is_array() && std::all_of(json.begin(), json.end(), is_text); }
bool is_text_map(const Json& json) {
  return json.is_object() && std::all_of(json.begin(), json.end(), is_text);
}

}  // namespace

Options::Options(sl_text text) : unread_(text.size == 0 ? Json::object() : parse(text)) {
  if (!unread_.is_object()) refuse_text(text, "a JSON object with options");
}

template <class T>
void Options::read_if(bool (*fits)(const Json&), const char* kind, const char* name, T& to) {
  const auto found = unread_.find(name);
  if (found == unread_.end()) return;
  if (!fits(*found)) refuse(std::string("the option `") + name + "` must be " + kind);
  found->get_to(to);
  unread_.erase(found);
}

void Options::read(const char* name, bool& to) { read_if(is_switch, "true or false", name, to); }

void Options::read(const char* name, std::size_t& to) { read_if(is_count, "an integer from 0 on", name, to); }

void Options::read(const char* name, std::chrono::milliseconds& to) {
  auto count = to.count();
  read_if(is_duration, "an integer from 0 to 2^32 - 1", name, count);
  to = std::chrono::milliseconds(count);
}

void Options::read(const char* name, std::string& to) { read_if(is_text, "a string", name, to); }

void Options::read(const char* name, std::vector<std::string>& to) {
  read_if(is_list, "an array of strings", name, to);
}

void Options::read(const char* name, std::map<std::string, std::string>& to) {
  read_if(is_text_map, "an object of strings", name, to);
}

void Options::read(const char* name, std::vector<Options>& to) {
  std::vector<Json> items;
  read_if([](const Json& json) { return json.is_array(); }, "an array of objects", name, items);
  for (const Json& item : items) {
    const std::string text = item.dump();
    to.emplace_back(sl_text{text.data(), text.size()});
  }
}

void Options::read_wide(const char* name, std::uint64_t& to) {
  read_if([](const Json& json) { return json.is_number_unsigned(); }, "an integer from 0 on", name, to);
}

void Options::finish() const {
  if (!unread_.empty()) refuse("there is no option `" + unread_.begin().key() + "`: docs/c.md lists all");
}

ProfileOptions read_profile(Options& given, bool has_facts) {
  std::string name;
  given.read("profile", name);
  if (name.empty()) return {};
  if (name != "instance") refuse("there is no profile `" + name + "`: choose instance");
  ServiceProfile profile;
  if (has_facts) given.read("peers", profile.peers);
  if (has_facts) given.read("has_lasting_hub", profile.has_lasting_hub);
  return instance_options(profile);
}

}  // namespace syncline::bindings
