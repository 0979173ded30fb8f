// Sends the requests of a command to its daemon.
#pragma once

#include "bridges/http.h"
#include "service/cli/commands.h"
#include "service/data/duration.h"
#include "service/data/key_form.h"
#include "service/http/message.h"
#include "service/router/backup_api.h"

namespace syncline::service {

// The daemon refused a request, or didn't answer.
struct Failure : std::runtime_error {
  Failure(Exit its_exit, std::string its_error, const std::string& detail)
      : runtime_error(detail), exit(its_exit), error(std::move(its_error)) {}
  bool is_unreachable() const { return error == "unreachable"; }

  Exit exit;
  std::string error;  // The word of the HTTP API, or "unreachable".
};

// How long a command waits while the daemon reads or writes a key of any size.
inline constexpr std::chrono::minutes whole_key_patience{10};

class Client {
 public:
  using Method = bridges::Http::Method;
  struct Ask {
    Method method;
    std::string path;
    Fields query;
    std::string body;
    // Gives up after so long without a byte. The time that the query lets the daemon wait comes on top.
    milliseconds patience = std::chrono::seconds(30);
    bridges::Http::Source source{};  // Takes the place of `body`. It may throw.
    std::function<void(std::string_view)>
        header{};  // Gets each line of the answer's header. It must not throw.
  };

  explicit Client(const CommandLine& line);

  // Gives the answer to `take` as it comes. Throws a Failure, or what `take` threw.
  void stream(const Ask& ask, absl::FunctionRef<void(std::string_view)> take);
  // Returns the whole answer. Throws a Failure.
  Json ask(const Ask& ask);
  // Calls `work` when an endless answer has begun, and then ends the request. Throws like stream().
  void while_open(const Ask& ask, absl::FunctionRef<void()> work);

 private:
  std::string url_of(const Ask& ask) const;
  bool has_asked_only_hubs(const Ask& read);
  Failure unreachable(const Error& error, Method method) const;

  const std::string url_;     // Empty if the daemon is called over...
  const std::string socket_;  // ...this socket.
  std::chrono::steady_clock::time_point give_up_;
  bridges::Http http_;
  std::unique_ptr<BackupApi> backup_;  // If set, it answers instead of a daemon.
};

// Returns `query` with those of these options that are set.
Fields with_options(Fields query, const CommandLine& line, std::initializer_list<const char*> options);

// Returns `data` of the daemon's status: "cluster", "own" or "none". Throws like Client::ask().
std::string held_data_of(const CommandLine& line);

}  // namespace syncline::service
