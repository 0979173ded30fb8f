#include "tests/tidy/house_rules.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <filesystem>
#include <optional>

#include "tests/support/source_path.h"
#include "tests/tidy/source_text.h"

namespace syncline::tidy {
namespace {

using Words = std::vector<std::string_view>;

// Each folder may include those below it.
struct Layer {
  std::string_view folder;
  int height;
};
constexpr std::array<Layer, 11> layers = {{{"crdt", 0},
                                           {"wire", 1},
                                           {"sync", 2},
                                           {"store", 3},
                                           {"net", 4},
                                           {"sim", 4},
                                           {"query", 4},
                                           {"bridges", 6},
                                           {"calls", 5},
                                           {"bindings", 6},
                                           {"service", 7}}};

// The clients of other systems. Only the bridge in this folder may include them.
struct Client {
  std::string_view headers;
  std::string_view bridge;
};
constexpr std::array<Client, 3> clients = {
    {{"librdkafka/", "kafka"}, {"libpq-fe.h", "postgres"}, {"zookeeper/", "zookeeper"}}};

bool is_one_of(std::string_view word, const Words& words) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

std::string_view first_folder(std::string_view path) {
  const auto slash = path.find('/');
  return slash == std::string_view::npos ? std::string_view{} : path.substr(0, slash);
}

// Returns the height of a folder of the library, or nothing for other folders.
std::optional<int> height(std::string_view folder) {
  for (const Layer& layer : layers)
    if (layer.folder == folder) return layer.height;
  return std::nullopt;
}

// Returns whether `line` contains `token` as a whole word.
bool mentions(std::string_view line, std::string_view token) {
  for (auto at = line.find(token); at != std::string_view::npos; at = line.find(token, at + 1)) {
    const auto after = at + token.size();
    const bool starts = at == 0 || !is_word(token.front()) || !is_word(line[at - 1]);
    const bool ends = after >= line.size() || !is_word(token.back()) || !is_word(line[after]);
    if (starts && ends) return true;
  }
  return false;
}

// Returns whether a word in `line`, or a part of a name such as may_vote or OwnVotes, begins with `stem`.
bool begins_a_word(std::string_view line, std::string_view stem) {
  std::string capital(stem);
  capital.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(stem.front())));
  for (auto at = line.find(stem); at != std::string_view::npos; at = line.find(stem, at + 1))
    if (at == 0 || line[at - 1] == '_' || !is_word(line[at - 1])) return true;
  return line.find(capital) != std::string_view::npos;
}

struct Include {
  std::string_view name;
  bool quoted;
};

std::optional<Include> include_of(std::string_view line) {
  const auto hash = line.find_first_not_of(" \t");
  if (hash == std::string_view::npos || line[hash] != '#') return std::nullopt;
  const auto word = line.find_first_not_of(" \t", hash + 1);
  if (word == std::string_view::npos || !line.substr(word).starts_with("include")) return std::nullopt;
  const auto open = line.find_first_of("<\"", word);
  if (open == std::string_view::npos) return std::nullopt;
  const bool quoted = line[open] == '"';
  const auto close = line.find(quoted ? '"' : '>', open + 1);
  if (close == std::string_view::npos) return std::nullopt;
  return Include{line.substr(open + 1, close - open - 1), quoted};
}

// Returns the path from the root of the file `name`, which is relative to the file `path`.
std::string beside(std::string_view path, std::string_view name) {
  return (std::filesystem::path(path).parent_path() / name).lexically_normal().generic_string();
}

// Headers of the C++ standard library have no dot in their names.
bool is_standard(std::string_view name) { return name.find_first_of("./") == std::string_view::npos; }

bool is_posix(std::string_view name) {
  static const Words headers = {"arpa/inet.h",    "dirent.h",   "errno.h",      "fcntl.h",     "netdb.h",
                                "poll.h",         "pthread.h",  "signal.h",     "spawn.h",     "stdio.h",
                                "stdlib.h",       "string.h",   "termios.h",    "time.h",      "unistd.h",
                                "wchar.h",        "locale.h",   "netinet/in.h", "sys/un.h",    "sys/wait.h",
                                "sys/types.h",    "sys/stat.h", "sys/socket.h", "sys/ioctl.h", "sys/prctl.h",
                                "sys/resource.h", "sys/time.h"};
  return is_one_of(name, headers);
}

// Returns whether code in the folder must give equal results for equal inputs.
bool is_pure(std::string_view folder) {
  return folder == "crdt" || folder == "wire" || folder == "sync" || folder == "sim";
}

// Returns whether the file must reach the operating system through the layer of its folder.
bool is_above_system(std::string_view path) {
  return (path.starts_with("store/") && !path.starts_with("store/system/")) ||
         (path.starts_with("net/") && !path.starts_with("net/system/"));
}

// Returns whether the line calls a function such as ::open().
bool calls_global(std::string_view line) {
  for (auto at = line.find("::"); at != std::string_view::npos; at = line.find("::", at + 2)) {
    if (at > 0 && (is_word(line[at - 1]) || line[at - 1] == '>' || line[at - 1] == ')')) continue;
    auto end = at + 2;
    while (end < line.size() && is_word(line[end])) ++end;
    if (line.substr(end).starts_with('(')) return true;
  }
  return false;
}

// Returns whether the file is in `folder` or among its tests, which follow the same rules.
bool belongs_to(std::string_view path, std::string_view folder) {
  return path.starts_with(std::string(folder) + "/") ||
         path.starts_with("tests/" + std::string(folder) + "/");
}

// These show the library beside the loop of Asio.
bool is_example_service(std::string_view path) {
  return path == "demos/edge_service.cc" || path == "demos/sessions/main.cc";
}

// Returns whether the file puts a replica together, or defines the calls of its handles.
bool knows_all_parts(std::string_view path) {
  return path == "store/core/replica_state.h" || path.starts_with("store/open/") ||
         (path.starts_with("store/") && path.ends_with("_calls.cc"));
}

// Returns whether the file hands parts of the engine to the constructors of other parts.
bool builds_engine_parts(std::string_view path) {
  return path.starts_with("tests/") ||
         is_one_of(path, {"sync/engine/engine_impl.h", "sync/agreed/council.cc", "sync/link/link_context.cc",
                          "sync/session/session_impl.h", "sync/session/shared_keyspaces.cc",
                          "sync/gossip/keyspace_gossip.cc", "sync/border/keyspace_border.cc"});
}

class Checker {
 public:
  explicit Checker(std::string_view path) : path_(path), folder_(first_folder(path)) {}

  void check_cpp(std::string_view text) {
    const std::string code = code_of(text);
    if (path_.ends_with(".h")) {
      if (code.find("#pragma once") == std::string::npos) report(1, "add #pragma once to this header");
      check_header_name();
    }
    if (code.find("fmt::join(") != std::string::npos && text.find("fmt/ranges.h") == std::string::npos)
      report(1, "include fmt/ranges.h, because only that has fmt::join from fmt 11 on");
    each_line(code, [this](std::string_view line) {
      if (const auto include = include_of(line)) {
        const std::string name =
            is_relative(*include) ? beside(path_, include->name) : std::string(include->name);
        check_include({name, include->quoted});
      } else {
        check_tokens(line);
        check_portable_tokens(line);
        if (folder_ == "store") check_store_tokens(line);
        if (folder_ == "store" || folder_ == "sync") check_metrics(line);
      }
    });
  }

  void check_public_includes(std::string_view text, const std::set<std::string>& public_headers) {
    each_line(code_of(text), [&](std::string_view line) {
      const auto include = include_of(line);
      if (!include || !(include->quoted || height(first_folder(include->name)))) return;
      if (!include->quoted || !public_headers.contains(beside(path_, include->name)))
        report("include only public headers, by their path from this one: " + std::string(include->name));
    });
  }

  // Also reads comments, because a reader of the gossip must need none of these subjects.
  void check_gossip_subjects(std::string_view text) {
    static const Words of_border = {"user", "device", "login",  "access",      "rights",     "grant",
                                    "rule", "judge",  "adopt",  "deliver",     "obstacle",   "quota",
                                    "vote", "voting", "agreed", "rival order", "rival_order"};
    each_line(text, [this](std::string_view line) {
      for (const std::string_view subject : of_border)
        if (begins_a_word(line, subject))
          report("ask sync/gossip/border.h, and move this to sync/border/: " + std::string(subject));
    });
  }

  void check_machine_paths(std::string_view text) {
    // Each path is in two halves, so that the check doesn't find itself.
    static const std::vector<std::string> places = {std::string("/ho") + "me/", std::string("/ro") + "ot/",
                                                    std::string("/wo") + "rk/", std::string("/fa") + "rm/"};
    each_line(text, [this](std::string_view line) {
      for (const auto& place : places) {
        const auto at = line.find(place);
        if (at == std::string_view::npos) continue;
        // Longer names may end like this, such as "framework/..." and "$HOME/...".
        const bool begins = at == 0 || (!is_word(line[at - 1]) && line[at - 1] != '.' && line[at - 1] != '}');
        if (begins) report("this path exists only on one machine: " + place);
      }
    });
  }

  std::vector<std::string> take() { return std::move(found_); }

 private:
  void report(std::size_t line, std::string_view what) {
    found_.push_back(std::string(path_) + ":" + std::to_string(line) + ": " + std::string(what));
  }
  void report(std::string_view what) { report(line_, what); }

  template <typename Do>
  void each_line(std::string_view text, Do&& check) {
    line_ = 0;
    while (!text.empty()) {
      ++line_;
      const auto end = std::min(text.find('\n'), text.size());
      check(text.substr(0, end));
      text.remove_prefix(std::min(end + 1, text.size()));
    }
  }

  // Returns whether the include has the form that public headers use.
  bool is_relative(const Include& include) const {
    if (!include.quoted || !path_.ends_with(".h")) return false;
    return std::filesystem::exists(std::filesystem::path(source_root()) / beside(path_, include.name));
  }

  void check_header_name() {
    // Installed headers share an include path with the folder net/ of glibc.
    static const Words taken = {"net/ethernet.h", "net/if.h",      "net/if_arp.h",   "net/if_packet.h",
                                "net/if_ppp.h",   "net/if_slip.h", "net/ppp_defs.h", "net/route.h"};
    if (is_one_of(path_, taken)) report(1, "rename this header: glibc has one with this name");
  }

  void check_include(const Include& include) {
    const auto name = include.name;
    const auto target = first_folder(name);
    const auto mine = height(folder_);
    const auto its = height(target);
    const bool aside = is_one_of(target, {"tests", "demos", "bench"});
    if (include.quoted) {
      if (mine && its && *its >= *mine && target != folder_)
        report("this include points the wrong way, see CONTRIBUTING.md: " + std::string(name));
      if (aside && target != folder_ && !belongs_to(path_, target)) {
        report("other folders don't include " + std::string(target) + "/: " + std::string(name));
      }
      if (target.empty()) report("write the path from the root: " + std::string(name));
    }
    if (mine && name.starts_with("crdt/adapters/"))
      report("only apps may include an adapter: " + std::string(name));
    check_owner(name);
    if (name == "store/core/replica_state.h" && !knows_all_parts(path_))
      report("only the *_calls.cc of store/ may include this: " + std::string(name));
    if (name.starts_with("sync/engine/") && !path_.starts_with("sync/engine/"))
      report("only sync/engine/ may see the inside of the engine: " + std::string(name));
    if (name == "sync/replica/engine_parts.h" && !builds_engine_parts(path_))
      report("take the parts that you use in the constructor, not all of " + std::string(name));
    const bool own = include.quoted && (its || aside || target.empty());
    const bool has_unicode = path_ == "crdt/sequence/graphemes.cc" && name == "utf8proc.h";
    if (folder_ == "crdt" && !own && !is_standard(name) && name != "tl/expected.hpp" && !has_unicode &&
        !belongs_to(path_, "crdt/adapters")) {
      report("crdt/ may include only the standard library and tl/expected: " + std::string(name));
    }
    if (path_ == "bindings/syncline.h" && !is_one_of(name, {"stddef.h", "stdint.h", "string.h"}))
      report("the C header may include only stddef.h, stdint.h and string.h: " + std::string(name));
    if (is_pure(folder_) && !include.quoted) check_pure_include(name);
    if (is_above_system(path_) && !own) check_portable_include(name);
    if (folder_ == "demos") check_demo_include(include);
  }

  void check_owner(std::string_view name) {
    const bool bench = folder_ == "bench";  // Baselines use the libraries directly.
    if ((name == "uv.h" || name.starts_with("uv/")) && !belongs_to(path_, "net") && !bench &&
        !path_.starts_with("tests/lifetime/")) {
      report("only net/ may include uv.h");
    }
    if (name.starts_with("openssl/")) {
      if (!path_.starts_with("net/tls/") && !path_.starts_with("net/crypto/"))
        report("only net/tls/ and net/crypto/ may include OpenSSL: " + std::string(name));
      if (path_.ends_with(".h") && path_ != "net/crypto/openssl.h") {
        report("headers may not include OpenSSL: " + std::string(name));
      }
    }
    if (name.starts_with("boost/") && !path_.starts_with("service/http/") &&
        !belongs_to(path_, "crdt/adapters") && !bench && !is_example_service(path_))
      report("only service/http/ may include Boost: " + std::string(name));
    const bool is_scratch = path_ == "bridges/postgres/rows/scratch.cc";  // It has a database of its own.
    const bool sets_up_process =                                          // They only configure the library.
        path_ == "tests/net/lives/main.cc" || path_ == "tests/interleavings/replica_search_test.cc";
    if (name == "sqlite3.h" && !belongs_to(path_, "store") && !belongs_to(path_, "query") && !bench &&
        !is_scratch && !sets_up_process) {
      report("only store/ and query/ may include sqlite3.h");
    }
    for (const auto& [client, bridge] : clients) {
      if (!name.starts_with(client)) continue;
      const std::string folder = "bridges/" + std::string(bridge) + "/";
      if (!path_.starts_with(folder) && !path_.starts_with("tests/bridges/")) {
        report("only " + folder + " may include this: " + std::string(name));
      } else if (path_ == folder + std::string(bridge) + ".h" ||
                 path_.starts_with(folder + std::string(bridge) + "_")) {
        if (path_.ends_with(".h")) report("public headers may not include this: " + std::string(name));
      }
    }
    if (name.starts_with("capnp/") || name.starts_with("kj/") || name.ends_with(".capnp.h")) {
      if (!belongs_to(path_, "wire")) {
        report("only wire/ may include Cap'n Proto: " + std::string(name));
      } else if (path_.ends_with(".h") && path_ != "wire/kj_comparisons.h") {
        report("headers may not include Cap'n Proto: " + std::string(name));
      }
    }
  }

  void check_metrics(std::string_view line) {
    const std::size_t at = std::min(line.find("metrics."), line.find("metrics()."));
    if (at == std::string_view::npos || line.substr(0, at).find("++") != std::string_view::npos) return;
    const std::string_view rest = line.substr(std::min(line.find(' ', at), line.size()));
    if (!rest.starts_with(" +=") && !rest.starts_with(" = "))
      report("no decision may read a metric: keep a count of your own");
  }

  void check_store_tokens(std::string_view line) {
    static const Words handles = {"store/replica_handle.h",        "store/core/watch/companion.h",
                                  "store/core/watch/stale_keys.h", "store/attachments/file_host.h",
                                  "store/grants/replica_grants.h", "store/grants/rules_admin.h"};
    static const Words whole = {"ReplicaState&", "ReplicaState*", "CallTurn&", "CallTurn*"};
    static const Words of_commit = {"CommitQueue", "CommitSchedule", "DiskFlight", "RecordWriter"};
    static const Words of_gate = {"unique_ptr<Engine>", "shared_ptr<Engine>", "show_persisted"};
    const auto has = [line](const Words& tokens) {
      return std::any_of(tokens.begin(), tokens.end(),
                         [line](std::string_view token) { return mentions(line, token); });
    };
    const bool may_share = knows_all_parts(path_) || is_one_of(path_, handles);
    if (path_ != "store/core/replica_state.h" && path_ != "store/open/replica_state.cc" &&
        (may_share ? has(whole) : mentions(line, "ReplicaState")))
      report("pass an access and the parts that are needed, not the whole replica");
    if (!path_.starts_with("store/core/commit/") && has(of_commit))
      report("only store/core/commit/ may know the schedule and the writer: tell the Committer your Need");
    if (!path_.starts_with("store/core/access/") && has(of_gate))
      report("only store/core/access/ may own the engine and its view: use a ReadAccess or a WriteAccess");
  }

  void check_pure_include(std::string_view name) {
    static const Words banned = {"thread",     "mutex",     "shared_mutex", "condition_variable",
                                 "future",     "semaphore", "latch",        "barrier",
                                 "stop_token", "fstream",   "filesystem",   "random",
                                 "iostream",   "ctime",     "csignal"};
    if (is_one_of(name, banned) || (!is_standard(name) && is_posix(name)) || name.starts_with("sys/")) {
      report("this folder may not use threads, files, clocks or random numbers: <" + std::string(name) + ">");
    }
  }

  void check_portable_include(std::string_view name) {
    // Other rules say who may include the last four.
    static const Words libraries = {"absl", "fmt", "nlohmann", "tl", "capnp", "kj", "librdkafka", "openssl"};
    const bool is_portable = is_standard(name) ? !is_one_of(name, {"csignal", "filesystem", "fstream"})
                                               : is_one_of(first_folder(name), libraries) ||
                                                     is_one_of(name, {"sqlite3.h", "uv.h", "zstd.h"});
    if (!is_portable) report("only store/system/ and net/system/ may include this: " + std::string(name));
  }

  void check_portable_tokens(std::string_view line) {
    static const Words of_system = {"system_clock::now", "clock_gettime", "gettimeofday",    "timegm",
                                    "time(nullptr)",     "getentropy",    "getrandom",       "arc4random_buf",
                                    "random_device",     "uv_random",     "fopen",           "fsync",
                                    "fdatasync",         "flock",         "pthread_sigmask", "__linux__",
                                    "__APPLE__",         "__ANDROID__",   "_WIN32"};
    if (height(folder_) && mentions(line, "__int128") && path_ != "crdt/wide.h" && path_ != "sim/rng.h")
      report("32-bit systems have no __int128: use crdt/wide.h");
    if (!is_above_system(path_)) return;
    const auto is_mentioned = [line](std::string_view token) { return mentions(line, token); };
    if (calls_global(line) || std::any_of(of_system.begin(), of_system.end(), is_mentioned))
      report("only store/system/ and net/system/ may call the operating system");
  }

  void check_demo_include(const Include& include) {
    const auto name = include.name;
    const bool own = include.quoted && (name.starts_with("demos/") || name == "service/service.h");
    const bool known =
        !include.quoted && (is_standard(name) || name.starts_with("syncline/") || name.starts_with("fmt/") ||
                            name.starts_with("nlohmann/") || name.starts_with("mach-o/") || is_posix(name));
    const bool shows_asio = is_example_service(path_) && name == "boost/asio.hpp";
    if (!own && !known && !shows_asio)
      report("demos may include only <syncline/...>, fmt, nlohmann and system headers: " + std::string(name));
  }

  void check_tokens(std::string_view line) {
    static const Words impure = {"steady_clock",   "system_clock",  "high_resolution_clock",
                                 "std::thread",    "std::jthread",  "std::mutex",
                                 "std::async",     "fopen",         "freopen",
                                 "std::rand",      "rand(",         "srand",
                                 "getenv",         "random_device", "mt19937",
                                 "gettimeofday",   "clock_gettime", "getrandom",
                                 "pthread_create", "time(nullptr)"};
    static const Words waits = {"sleep_for", "sleep_until", "usleep", "nanosleep", "sleep("};
    for (const auto token : impure) {
      if (is_pure(folder_) && mentions(line, token)) {
        report("this folder may not use threads, files, clocks or random numbers: " + std::string(token));
      }
    }
    if (is_pure(folder_) && mentions(line, "SYNCLINE_WITHOUT_FILES"))
      report("remove SYNCLINE_WITHOUT_FILES: in this folder, browsers run the same code as native builds");
    for (const auto token : waits) {
      if ((is_pure(folder_) || folder_ == "tests") && mentions(line, token)) {
        report("wait for a condition instead of sleeping: " + std::string(token));
      }
    }
  }

  std::string_view path_;
  std::string_view folder_;
  std::size_t line_ = 0;
  std::vector<std::string> found_;
};

}  // namespace

std::vector<std::string> check_file(std::string_view path, std::string_view text) {
  // Programs that were written against earlier releases must stay as they are.
  if (path.starts_with("tests/releases/")) return {};
  Checker checker(path);
  checker.check_machine_paths(text);
  if (path.starts_with("sync/gossip/")) checker.check_gossip_subjects(text);
  // These programs use the installed package, like programs outside the project.
  const bool outside = path.starts_with("tests/consumer/");
  if (!outside && (path.ends_with(".h") || path.ends_with(".cc"))) checker.check_cpp(text);
  return checker.take();
}

std::vector<std::string> check_public_header(std::string_view path, std::string_view text,
                                             const std::set<std::string>& public_headers) {
  Checker checker(path);
  checker.check_public_includes(text, public_headers);
  return checker.take();
}

}  // namespace syncline::tidy
