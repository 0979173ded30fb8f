// Shows the run to people: as a live table on a terminal, otherwise as plain lines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossip {

struct PeerView {
  std::string name;  // Its number. A replacement has a mark.
  std::string role;  // "hub" or "device at 2". Empty if all peers are hubs.
  std::string port;
  std::size_t links = 0;
  std::size_t made = 0, received = 0, behind = 0;  // Numbers of changes.
  std::uint64_t bytes_in = 0, bytes_out = 0;
  std::string digest;  // As bytes. Empty while it is unknown.
};

struct View {
  std::string title;
  std::vector<PeerView> peers;
  std::size_t done = 0, total = 0;  // Numbers of changes.
  double seconds = 0;
  std::string state;                     // "two halves", "healed"...
  std::vector<std::string> events;       // The oldest first.
  std::optional<std::size_t> checked{};  // During the proof, how many peers have been checked.
};

// Return texts such as "12,345" and "1.2 MB".
std::string grouped(std::uint64_t count);
std::string human_bytes(std::uint64_t bytes);
// Returns the first eight digits of a digest.
std::string short_digest(std::string_view digest);

// Returns the view as lines of at most `width` columns. If there isn't enough room, the table loses columns,
// and events wrap. With more than `height` lines, it also loses peers and events. A `height` of 0 means no
// limit.
std::vector<std::string> render(const View& view, std::size_t width, std::size_t height, bool colour);

// Displays the view. On a terminal, it redraws a separate screen until close(). Otherwise, it prints lines of
// text.
class Screen {
 public:
  // Checks standard output, TERM and NO_COLOR.
  Screen();
  Screen(const Screen&) = delete;
  ~Screen() { close(); }

  // Shows an event that happened at `seconds`.
  void event(double seconds, const std::string& text);
  // Returns whether it is time for the next picture or line.
  bool due(double seconds) const;
  // Shows the current state.
  void show(const View& view);
  // Returns to the normal screen. The last table and all events stay visible there.
  void close();

 private:
  std::size_t width() const;

  bool live_ = false;  // Redraws instead of printing lines.
  bool colour_ = false;
  bool open_ = false;  // The separate screen is visible.
  double shown_at_ = -1;
  View last_;
};

}  // namespace gossip
