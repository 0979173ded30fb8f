// The command line of pad.
#pragma once

#include <syncline/net.h>

#include <string>
#include <vector>

namespace pad {

inline constexpr const char* help_text =
    R"(pad: an editor for one text that several people write at once, online or offline.

usage: pad FILE [--name NAME] [--listen ADDRESS] [--join ADDRESS]... [--secret FILE]
       pad FILE --print

  FILE                  the database with your copy; it is created if it doesn't exist
  --name NAME           your name on the others' screens (default: FILE without its ending)
  --listen ADDRESS      accept connections at host:port, or at a port of this machine
                        (default: a free port of this machine, which the status line shows)
  --join ADDRESS        connect to another pad, which knows the addresses of all others
  --secret FILE         encrypt, and connect only to pads with the same secret;
                        make one with: syncline-keys secret FILE
  --insecure-plaintext  allow connections to other machines without encryption
  --print               print the text instead of editing it

Ctrl-Z undoes, Ctrl-Y redoes, Ctrl-O goes offline or online, and Ctrl-C quits. Each edit is saved at once.
)";

struct Options {
  std::string path;
  std::string name;
  syncline::NodeOptions node{.cluster = "pad", .listen = "127.0.0.1:0"};
  bool print = false;
  bool help = false;
};

// Returns the options, or `invalid_argument`.
[[nodiscard]] syncline::Result<Options> parse(const std::vector<std::string>& arguments);

}  // namespace pad
