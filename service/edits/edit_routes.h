// Handles the requests about the edits of judged keyspaces; see docs/judged-edits.md.
#pragma once

#include <string>

#include "service/api/call.h"

namespace syncline::service {

// Returns the text by which callers name the version of an edit.
std::string edit_version_text(const Version& version);

Response get_edits(Call& call);
Response get_verdict(Call& call);
Response get_rejections(Call& call);
Response delete_rejection(Call& call);

}  // namespace syncline::service
