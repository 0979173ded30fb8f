// Gives the PEM files of a node to OpenSSL, and says in plain words what is wrong with one.
//
// All functions fail with `invalid_argument`, which names the file and the cause.
#pragma once

#include <optional>
#include <string>

#include "crdt/error.h"
#include "crdt/export.h"

struct ssl_ctx_st;

namespace syncline {

// Makes the context prove itself by the first certificate in a file, with the others as its chain.
SYNCLINE_EXPORT Result<void> use_key_files(ssl_ctx_st* context, const std::string& certificate,
                                           const std::string& key);
// Makes the context trust the authorities in a file.
Result<void> use_authority_file(ssl_ctx_st* context, const std::string& authority);
// Returns why a peer with the context's authorities would refuse the context's certificate, or nothing.
// Ignores the dates of that certificate, because the node watches its expiry anyway.
std::optional<std::string> doubt_about_issuer(ssl_ctx_st* context);

}  // namespace syncline
