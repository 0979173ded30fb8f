// Sends the keys of an import to the daemon, in order, and knows how far it came.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "service/cli/client.h"

namespace syncline::service {

class Importer {
 public:
  enum class Source { keys, records };
  struct Entry {
    std::string key;   // A member_name().
    std::string form;  // The text of an object with a "value".
    std::size_t line = 0;
  };

  // `line` must outlive the importer.
  Importer(const CommandLine& line, Source source) : line_(line), source_(source), client_(line) {}

  // Writes the key now or with later ones. `percent` says how much of the input is done, if that is known.
  // Both calls throw a Failure or a Refusal.
  void add(Entry entry, std::optional<std::size_t> percent);
  void flush();

  std::size_t written() const { return written_; }
  // Returns the failure of the whole import, which also says what was written.
  Failure stopped_by(const Failure& failure);
  // Clears the terminal's line.
  void end_progress();

 private:
  void write(std::span<const Entry> entries);
  void write_alone(const Entry& entry);
  void put(std::span<const Entry> entries);
  bool write_in_pieces(const Entry& entry);
  void send_pieces(const Entry& entry, std::vector<std::string> updates);
  Json present_form(const Entry& entry);
  void note_written(std::span<const Entry> entries);
  void show_progress(const std::string& detail);

  const CommandLine& line_;
  Source source_;
  Client client_;
  std::vector<Entry> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::size_t written_ = 0;
  std::string last_written_;                // Describes the last entry that was written.
  std::optional<std::string> partial_key_;  // Some of its pieces were written.
  std::optional<std::size_t> percent_;
  bool shows_progress_ = false;  // The terminal's line has the progress.
};

}  // namespace syncline::service
