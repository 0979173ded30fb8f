// What the server does with a channel: first HTTP, and then perhaps one stream until the end.
#pragma once

#include "service/http/channel.h"

namespace syncline::service {

// These return at once. The work goes on until the channel closes.

// Reads requests and answers them, one after the other.
void serve_requests(std::shared_ptr<Channel> channel, bool is_local, bool is_own_account);
// Sends `header`, and then the parts of the stream: as chunks, or as they are.
void serve_body(std::shared_ptr<Channel> channel, std::string header, bool in_chunks,
                std::shared_ptr<Stream> stream);
// Answers the request for a WebSocket that had these headers, and lets the response's stream talk over it.
void serve_websocket(std::shared_ptr<Channel> channel, const Fields& headers, Response response);

}  // namespace syncline::service
