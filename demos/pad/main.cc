// pad: an editor for one text that several people write at once. Start two, each in a terminal:
//
//   pad ada.db --listen 7001
//   pad bob.db --join 7001
//
// README.md in this folder has more.
#include <fmt/core.h>
#include <stdio.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>

#include "demos/pad/editor.h"
#include "demos/pad/network.h"
#include "demos/pad/options.h"
#include "demos/pad/terminal.h"
#include "demos/pad/unicode.h"

namespace pad {
namespace {

using syncline::Result;

constexpr std::chrono::seconds farewell_patience{2};  // How long to wait until other pads have the last edit.
constexpr const char* key_help = "^Z undo  ^Y redo  ^O network  ^C quit";

// Passes keys to the editor and redraws the screen, until the user quits.
class MainLoop {
 public:
  MainLoop(Terminal& terminal, Editor& editor, Network& network)
      : terminal_(terminal), editor_(editor), network_(network) {}

  Result<void> run() {
    using enum Terminal::Input::Kind;
    for (Terminal::Input input{woken}; input.kind != closed; input = terminal_.wait()) {
      if (!handle(input.kind == silence ? decoder_.handle_silence() : decoder_.handle_bytes(input.bytes)))
        break;
      const std::string status =
          problem_.empty() ? fmt::format("{}   {}", network_.status(), key_help) : problem_;
      if (std::exchange(status_, status) == status && input.kind == silence) continue;
      const auto scene = editor_.scene(network_.connected());
      if (!scene) return tl::unexpected(scene.error());
      terminal_.write(screen_.draw(*scene, status, terminal_.size()));
    }
    return {};
  }

 private:
  // Returns false if the user quits.
  bool handle(const std::vector<Key>& keys) {
    const auto is_command = [](const Key& key) {
      return key.kind == Key::Kind::quit || key.kind == Key::Kind::toggle_offline;
    };
    for (auto first = keys.begin();;) {
      const auto command = std::find_if(first, keys.end(), is_command);
      if (command != first) {
        const auto edited = editor_.handle_keys({first, command}, terminal_.size());
        problem_ = edited ? "" : fmt::format("not written: {}", syncline::to_string(edited.error()));
      }
      if (command == keys.end()) return true;
      if (command->kind == Key::Kind::quit) return false;
      network_.toggle_offline();
      first = command + 1;
    }
  }

  Terminal& terminal_;
  Editor& editor_;
  Network& network_;
  KeyDecoder decoder_;
  Screen screen_;
  std::string status_;   // The status line that is on the screen.
  std::string problem_;  // Why the last edit failed.
};

Result<void> edit(syncline::Replica& replica, syncline::Keyspace keyspace, Options options) {
  Editor editor(keyspace, replica.member_id());
  if (auto started = editor.start(options.name); !started) return started;
  const auto watch = keyspace.watch({}, [](const syncline::EventBatch&) { Terminal::wake(); });
  options.node.on_peer = [](const syncline::PeerState&) { Terminal::wake(); };
  options.node.backoff_max = std::chrono::seconds(1);  // A person waits for the link to come back.
  auto node = syncline::Node::start(replica, options.node);
  if (!node) return tl::unexpected(node.error());
  if (options.node.join.empty()) static_cast<void>(node->bootstrap());  // The first pad of a group.
  Network network(*node);
  const auto terminal = Terminal::open();
  if (!terminal)
    return syncline::failure(syncline::Errc::invalid_argument,
                             "editing needs a terminal; in a pipe, use --print");
  auto ended = MainLoop(*terminal, editor, network).run();
  // After a timeout, the file keeps the edits for the next start.
  if (keyspace.pending() > 0 && !network.connected().empty())
    static_cast<void>(node->wait_until_synced(farewell_patience));
  return ended;
}

// Replaces control characters if the output is a terminal, because a peer may have written any.
void print_text(const std::string& text) {
  std::u32string characters = decode(text);
  const auto is_unsafe = [](char32_t each) { return is_control(each) && each != '\n' && each != '\t'; };
  if (::isatty(STDOUT_FILENO) == 1)
    std::replace_if(characters.begin(), characters.end(), is_unsafe, replacement);
  fmt::print("{}", encode(characters));
}

Result<void> run(const Options& options) {
  if (options.print && ::access(options.path.c_str(), F_OK) != 0)
    return syncline::failure(syncline::Errc::invalid_argument, "there is no file " + options.path);
  // Log lines would damage the screen. The status line shows errors instead.
  auto replica = syncline::Replica::open({.path = options.path, .log = [](auto&&...) {}});
  if (!replica) return tl::unexpected(replica.error());
  const syncline::Keyspace keyspace = replica->keyspace("pad");
  if (!options.print) return edit(*replica, keyspace, options);
  const auto text = keyspace.text("text").str();
  if (!text) return tl::unexpected(text.error());
  print_text(*text);
  return {};
}

int complain(const syncline::Error& error, int status) {
  fmt::print(stderr, "pad: {}\n", error.detail);
  return status;
}

}  // namespace
}  // namespace pad

int main(int argc, char** argv) {
  const auto options = pad::parse({argv + (argc > 0 ? 1 : 0), argv + argc});
  if (!options) return pad::complain(options.error(), 2);
  if (options->help) {
    fmt::print("{}", pad::help_text);
    return 0;
  }
  const auto ended = pad::run(*options);
  return ended ? 0 : pad::complain(ended.error(), 1);
}
