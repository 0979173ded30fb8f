// Replays the keystrokes with which Kleppmann and Beresford wrote a paper, through the calls that apps use.
// bench/README.md says where to get the recording.
#include <cstdio>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <span>

#include "bench/data.h"
#include "bench/links.h"
#include "bench/workloads.h"
#include "sync/state/digest.h"
#include "wire/codec.h"

namespace syncline::bench {
namespace {

using namespace std::chrono_literals;

struct Keystroke {
  static constexpr char deletes = 0x7f;
  std::uint32_t at;
  char key;

  void operator()(Update& tx) const {
    key == deletes ? tx.text("paper").erase(at) : tx.text("paper").insert(at, {&key, 1});
  }
};
using Keystrokes = std::span<const Keystroke>;

struct Recording {
  std::vector<Keystroke> keystrokes;
  std::string text;
};

std::optional<Recording> read_recording() {
  FILE* const pipe =
      popen(R"(gzip -dc "${SYNCLINE_TEXT_TRACE:-../shared/data/automerge-paper.trace.json.gz}")", "r");
  require(pipe != nullptr, "gzip starts");
  const auto json = nlohmann::json::parse(pipe, nullptr, false);
  if (pclose(pipe) != 0 || !json.is_object()) return std::nullopt;
  Recording recording{{}, json.at("end").get<std::string>()};
  for (const char key : json.at("ins").get<std::string>())
    recording.keystrokes.push_back(
        {json.at("pos").at(recording.keystrokes.size()).get<std::uint32_t>(), key});
  return recording;
}

// A replica in memory. Its clock advances with each keystroke, as if a person typed.
struct Typist {
  explicit Typist(ManualClock& time, const EngineOptions& options = {})
      : clock(time), replica(open_replica(time, options)) {}

  void type(Keystrokes keystrokes) {
    for (const Keystroke& keystroke : keystrokes) {
      clock.advance(std::chrono::milliseconds(60 + keystroke.key));
      require(pad.update(keystroke).has_value(), "a keystroke is written");
    }
  }
  std::string text() const { return *pad.text("paper").str(); }

  ManualClock& clock;
  Replica replica;
  Keyspace pad = replica.keyspace("text");
};

EngineOptions without_log() {
  EngineOptions options;
  options.log_bytes_max = options.log_unsent_bytes_max = 0;
  return options;
}

class TextBench {
 public:
  TextBench(Recording recording, std::size_t runs) : recording_(std::move(recording)), runs_(runs) {}

  void replay() {
    best("keystrokes", [&] {
      Replica replica = *Replica::open({});  // It reads the system's clocks, as an app's does.
      Keyspace pad = replica.keyspace("text");
      const Stopwatch watch;
      for (const Keystroke& keystroke : all())
        require(pad.update(keystroke).has_value(), "a keystroke is written");
      return checked(pad, watch);
    });
    best("one_transaction", [&] {
      Typist ada(clock_);
      const Stopwatch watch;
      const auto written = ada.pad.update([&](Update& tx) {
        for (const Keystroke& keystroke : all()) keystroke(tx);
      });
      require(written.has_value(), "the transaction is written");
      return checked(ada.pad, watch);
    });
  }

  // Measures the whole state: on the wire, in memory and in a file.
  void state() {
    const double empty = allocated_bytes();
    Typist ada(clock_, without_log());
    ada.type(all());
    const double unlogged = allocated_bytes() - empty;
    Typist logged(clock_);
    logged.type(all());
    record("log").ops(all().size()).bytes(allocated_bytes() - empty - 2 * unlogged).print();

    first_read(logged);

    Typist bob(clock_, without_log());
    const double before = allocated_bytes();
    LinkPair(ada.replica, bob.replica, clock_).sync();
    record("memory_closed").ops(recording_.text.size()).bytes(allocated_bytes() - before).print();
    checked(bob.pad, Stopwatch());
    record("memory_open").ops(recording_.text.size()).bytes(allocated_bytes() - before).print();
    from_file(bob.replica);
  }

  void pushes(const char* phase, std::size_t together) {
    Typist ada(clock_), bob(clock_);
    LinkPair link(ada.replica, bob.replica, clock_);
    link.sync();
    Traffic traffic;
    for (std::size_t at = 0; at < all().size(); at += together) {
      ada.type(all().subspan(at, std::min(together, all().size() - at)));
      while (pass_frame(link.a(), link.b(), traffic)) continue;
    }
    checked(bob.pad, Stopwatch());
    record(phase)
        .ops(all().size())
        .bytes(static_cast<double>(traffic.bytes - traffic.frames * frame_overhead_bytes))
        .print();
  }

  // Like the first part of replay(), but also makes the frame for a peer after each keystroke.
  void deltas() {
    best("keystrokes_with_deltas", [&] {
      Typist ada(clock_), bob(clock_);
      LinkPair link(ada.replica, bob.replica, clock_);
      link.sync();
      const Stopwatch watch;
      for (const Keystroke& keystroke : all()) {
        ada.type({&keystroke, 1});
        require(link.a().send().has_value(), "each keystroke is pushed");
      }
      return checked(ada.pad, watch);
    });
  }

  // Two people add 50,000 characters each to the paper. Measures what one does to read the other's work.
  void merge(const char* phase, bool by_push) {
    std::vector<Keystroke> hers, his;
    for (std::size_t inserted = 0; inserted < 50'000;) {
      his.push_back(hers.emplace_back(all()[hers.size()]));
      his.back().at += 50'000;
      if (hers.back().key != Keystroke::deletes) ++inserted;
    }
    best(phase, [&] {
      Typist ada(clock_), bob(clock_);
      ada.type(all());
      std::optional<LinkPair> link(std::in_place, ada.replica, bob.replica, clock_);
      link->sync();
      if (!by_push) link.reset();
      ada.type(hers), bob.type(his);
      if (!by_push) link.emplace(ada.replica, bob.replica, clock_);
      const Elapsed before = link->to_b().receiving;
      const std::uint64_t passes = link->passes();
      by_push ? link->exchange() : link->sync();
      const Stopwatch watch;
      const std::string merged = bob.text();
      const Elapsed time = watch.elapsed() + link->to_b().receiving - before;
      require(merged == ada.text() && by_push == (link->passes() == passes),
              "both read the same, in the way asked for");
      return time;
    });
  }

  // Types the paper into the middle of ten million characters, which were inserted at random places.
  void large() {
    Typist ada(clock_);
    Mulberry32 random(1);
    for (std::size_t size = 0; size < 10'000'000; size += 100) {
      const auto insert = [&](Update& tx) {
        tx.text("paper").insert(random.next() % (size + 1), std::string(100, 'x'));
      };
      require(ada.pad.update(insert).has_value(), "a piece is written");
    }
    std::vector<Keystroke> keystrokes(all().begin(), all().end());
    for (Keystroke& keystroke : keystrokes) keystroke.at += 5'000'000;
    best("keystrokes_in_10_million", [&] {
      const Stopwatch watch;
      ada.type(keystrokes);
      return watch.elapsed();
    });
  }

  // Sets a register once for each keystroke, which shows what any small change costs.
  void small_changes() {
    best("small_changes", [&] {
      Typist ada(clock_);
      const Stopwatch watch;
      for (const Keystroke& each : all())
        require(ada.pad.update([&](Update& tx) { tx.reg("cursor").set(each.at); }).has_value(),
                "a register is set");
      return watch.elapsed();
    });
  }

 private:
  Keystrokes all() const { return recording_.keystrokes; }
  Record record(const char* phase) const { return {"syncline", "text", "Text", all().size(), phase}; }

  template <class Run>
  void best(const char* phase, const Run& run) const {
    Elapsed least = run();
    for (std::size_t i = 1; i < runs_; ++i)
      if (const Elapsed time = run(); time.cpu_ms < least.cpu_ms) least = time;
    record(phase).took(least).print();
  }
  Elapsed checked(const Keyspace& pad, const Stopwatch& watch) const {
    require(pad.text("paper").str() == recording_.text, "the text is the recorded one");
    return watch.elapsed();
  }
  // A new peer decodes the state, checks its digest, stores it, and builds the index to read the text.
  // `decode_and_read` leaves the two middle steps out. `hash_characters` is the least that the check can
  // cost.
  void first_read(Typist& giver) {
    std::vector<std::string> frames;
    best("state_to_first_read", [&] {
      Typist bob(clock_);
      const Elapsed receiving = send_state(giver, bob, frames);
      return receiving + checked(bob.pad, Stopwatch());
    });
    best("decode_and_read", [&] {
      Typist bob(clock_);
      send_state(giver, bob, frames);
      const Stopwatch watch;
      Decoder decoder;
      decoder.accept_all();
      for (const std::string& frame : frames)
        require(decoder.decode(frame).has_value(), "a frame is decoded");
      return checked(bob.pad, watch);
    });
    best("hash_characters", [&] {
      const Stopwatch watch;
      require(hash_units(LeafHash("paper"), {}, 1, recording_.text) != Digest(), "the text has a digest");
      return watch.elapsed();
    });
    std::size_t bytes = 0;
    for (const std::string& frame : frames) bytes += frame.size();
    record("state").bytes(static_cast<double>(bytes)).print();
  }
  // Returns how long the asker took to handle `frames`.
  Elapsed send_state(Typist& giver, Typist& asker, std::vector<std::string>& frames) {
    LinkPair link(giver.replica, asker.replica, clock_);
    frames.clear();
    link.keep_frames_to_b(frames);
    link.sync();
    return link.to_b().receiving;
  }
  void from_file(Replica& replica) const {
    std::string folder = std::filesystem::temp_directory_path() / "syncline-XXXXXX";
    require(mkdtemp(folder.data()) != nullptr, "a temporary folder can be made");
    ReplicaOptions options;
    options.path = folder + "/paper.db";
    require(replica.backup(options.path).has_value(), "the text is saved");
    best("file_to_first_read", [&] {
      const Stopwatch watch;
      Replica opened = *Replica::open(options);
      return checked(opened.keyspace("text"), watch);
    });
    std::filesystem::remove_all(folder);
  }

  Recording recording_;
  std::size_t runs_;
  ManualClock clock_;
};

}  // namespace

void run_text(std::size_t runs, TextParts parts) {
  auto recording = read_recording();
  if (!recording) return fmt::print(stderr, "skipped: set SYNCLINE_TEXT_TRACE, see bench/README.md\n");
  TextBench bench(std::move(*recording), runs);
  if (parts != TextParts::state) bench.replay(), bench.small_changes();
  if (parts != TextParts::replay) bench.state();
  if (parts != TextParts::all) return;
  bench.deltas();
  bench.pushes("push_alone", 1);
  bench.pushes("push_in_tens", 10);
  bench.pushes("push_in_hundreds", 100);
  bench.merge("merge_by_push", true);
  bench.merge("merge_by_pass", false);
  bench.large();
}

}  // namespace syncline::bench
