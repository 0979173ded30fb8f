// A device of the user ada, and a hub with the rules of golden_rules/app.json.
#pragma once

#include <fstream>
#include <sstream>

#include "sync/rules/write_check.h"
#include "tests/store/delivery_fixture.h"
#include "tests/support/source_path.h"

namespace syncline {

inline std::string golden_of_rules(const std::string& name) {
  std::ostringstream text;
  text << std::ifstream(source_path("tests/store/golden_rules/") + name, std::ios::binary).rdbuf();
  return text.str();
}

inline WriteTerms terms_of_role(std::string_view role, std::string_view user = "ada") {
  static const auto file = must(RulesFile::parse(golden_of_rules("app.json")));
  WriteTerms terms(file, user);
  terms.set_role("shop", role);
  return terms;
}

// Returns the sentence of a refusal, or an empty text.
inline std::string denial_in(const Result<Version>& written) {
  if (written) return {};
  EXPECT_EQ(code_of(written), "denied") << written.error().detail;
  return written.error().detail;
}

// Returns a JSON string that needs three pieces, unless it is shorter.
inline std::string long_json(char letter, std::size_t size = 35'000) {
  return std::string("\"").append(size, letter).append("\"");
}

class RuledDevice : public DeviceAndHub {
 protected:
  static AccessRules as(std::string_view role) {
    AccessRules access = may(role == "viewer" ? Access::read : Access::write);
    access.write_terms() = terms_of_role(role);
    return access;
  }

  std::string try_put(std::string_view key, std::string_view json) {
    return denial_in(shop().update([&](Update& tx) { tx.doc(key).put(json); }));
  }
  void at_hub(absl::FunctionRef<void(Update&)> write) { must(hub->keyspace("shop").update(write)); }
  std::string hub_json() { return must(hub->keyspace("shop").to_json()); }
};

}  // namespace syncline
