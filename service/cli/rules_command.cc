// The command that tries a file of rules before a hub enforces it.
#include <string>

#include "net/tls/tls_context.h"
#include "service/cli/pages.h"

namespace syncline::service {

int run_rules_check(const CommandLine& line) {
  const auto file = or_refuse(read_rules_file(line.argument(0)));
  Json misfits = Json::object();
  if (line.arguments().size() == 1)
    return show(line, {{"misfits", misfits}}, "The rules are valid. Name a keyspace to check its keys.\n");
  const Client::Ask ask{Client::Method::post,
                        "/v1/rules/check",
                        {{"keyspace", line.argument(1)}},
                        std::string(file->text()),
                        whole_key_patience};
  for_each_page(line, ask, [&](const Json& page) { misfits.update(page.at("misfits")); });
  std::string text;
  for (const Json& sentence : misfits) text.append(printable(sentence.get<std::string>())).push_back('\n');
  show(line, {{"misfits", misfits}}, misfits.empty() ? "All stored keys fit the rules.\n" : text);
  return misfits.empty() ? done : answer_is_no;
}

}  // namespace syncline::service
