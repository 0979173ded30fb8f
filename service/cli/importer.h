// Sends the keys of an import to the daemon, and knows how far it came.
//
// Under random keys, each commit would rewrite blocks all over the daemon's file. So the importer gathers a
// *run* of entries, sorts it by key, and sends it in batches. A second thread sends one run while the caller
// reads the next.
#pragma once

#include <cstddef>
#include <future>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "service/cli/client.h"
#include "service/cli/signal_notice.h"

namespace syncline::service {

class Importer {
 public:
  enum class Source { keys, records };
  struct Entry {
    std::string key;   // A member_name().
    std::string form;  // The text of an object with a "value".
    std::size_t line = 0;
  };

  // Keeps `notice` up to date. It and `line` must outlive the importer.
  Importer(const CommandLine& line, Source source, SignalNotice& notice);

  // Writes the key soon. `percent` says how much of the input is done, if that is known. Throws the Failure
  // or Refusal of an earlier key. If the daemon has refused that key's content, all keys before it are
  // written.
  void add(Entry entry, std::optional<std::size_t> percent);
  // Waits until all keys are written. Throws like add().
  void flush();

  // The calls below must follow flush(), or an exception of add().
  std::size_t written() const { return written_; }
  // Returns whether a database must still accept what was written.
  bool is_judged() const { return is_judged_; }
  // Returns the failure of the whole import, which also says what was written.
  Failure stopped_by(const Failure& failure);
  // Clears the terminal's line.
  void end_progress();

 private:
  using Entries = std::span<const Entry* const>;  // Of `run_`.

  void send_waiting();
  void wait_for_sent();
  bool needs_order();
  void write_run();
  void write_batches(Entries entries);
  void write(Entries entries);
  void write_alone(const Entry& entry);
  void put(Entries entries);
  bool write_in_pieces(const Entry& entry);
  void send_pieces(const Entry& entry, std::vector<std::string> updates);
  Json present_form(const Entry& entry);
  void send(std::string update);
  std::size_t place_of(const Entry& entry) const { return static_cast<std::size_t>(&entry - run_.data()); }
  void note_written(Entries entries);
  // Says what was written. If that `is_uncertain`, the daemon may have written more.
  std::string progress(bool is_uncertain) const;
  void update_notice(bool is_uncertain);
  void show_progress(const std::string& detail);

  const CommandLine& line_;
  Source source_;
  SignalNotice& notice_;
  std::vector<Entry> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::size_t run_bytes_;
  std::optional<std::size_t> waiting_percent_;

  // While a run is on its way, only its thread uses these.
  Client client_;
  std::vector<Entry> run_;  // In the order of the input.
  std::vector<bool> is_written_;
  std::size_t unbroken_ = 0;  // So many entries at the start of the run are written.
  bool may_grow_;             // Batches may exceed `import_bytes`.
  std::size_t batch_bytes_;
  std::size_t written_ = 0;  // Entries before the first one that isn't written.
  std::size_t ahead_ = 0;    // Entries behind it that are written.
  bool is_judged_ = false;
  std::optional<bool> needs_order_;
  std::string last_written_;                // Describes the last entry that `written_` counts.
  std::optional<std::string> partial_key_;  // Some of its pieces were written.
  std::size_t percent_before_ = 0;          // At the start of the run.
  std::optional<std::size_t> percent_;      // At its end.
  bool shows_progress_ = false;             // The terminal's line has the progress.

  std::future<void> sent_;  // It is last, because its destructor waits for the thread.
};

}  // namespace syncline::service
