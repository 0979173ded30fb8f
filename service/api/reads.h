// The steps that the handlers of reads share. Each function throws a Refusal if the request doesn't fit.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "service/api/call.h"

namespace syncline::service {

// Returns the keyspace that the request names. With the parameter `fresh`, catches up first.
Keyspace keyspace_to_read(const Call& call);
// Returns the tags in a header such as "if-match", or nothing if the request lacks it.
std::optional<TagList> tags_in(const Call& call, std::string_view header);
// Returns whether the caller has the state with this tag already.
bool has_tag(const Call& call, const std::string& tag);
// Answers with the body and its ETag, or with 304 if the caller has this state already. Refuses with 412
// if the request has If-Match without this tag.
Response tagged(const Call& call, const std::string& tag, absl::FunctionRef<std::string()> body);
// Like tagged(), with a hash of the body as its tag.
Response tagged_by_body(const Call& call, std::string body);
// Answers with the page that the parameters `prefix`, `after` and `limit` name.
Response get_page_of(const Call& call, const Keyspace& keyspace, PageOf content);

}  // namespace syncline::service
