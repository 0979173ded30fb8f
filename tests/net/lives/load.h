// The steps and checks of lives under load: narrow links, writers that never pause, and many keyspaces.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/net/lives/crew.h"
#include "tests/net/lives/oracle.h"
#include "tests/net/lives/story.h"

namespace syncline::lives {

// Returns a whole story of its own.
Story make_load_story(std::uint64_t seed);

class Load {
 public:
  Load(Site& site, Oracle& oracle, Crew& crew) : site_(site), oracle_(oracle), crew_(crew) {}

  // Returns false if the step is of another subject.
  bool take(const Step& step);
  void stop_writers() { is_over_ = true; }

 private:
  // A writer that replaces random keys by random bytes.
  struct Stream {
    Host* host = nullptr;
    std::size_t bytes_per_second = 0;
    std::size_t keys = 0;  // In each keyspace.
    std::size_t value_bytes = 0;
    std::size_t keyspaces = 1;
  };
  struct Write {
    Micros at;
    Host* writer;
    std::string keyspace;
    std::size_t bytes;
  };
  // What is known of one store.
  struct Progress {
    std::size_t next = 0;  // The first write that it lacks.
    Micros advanced_at{0};
    Micros old_at{0};  // When its data was last nearly old enough for a warning.
  };

  void begin_stream(const Stream& stream);
  void write(const Stream& stream, std::size_t values);
  bool has(Host& host, std::size_t write) const;
  // Reads the replica, and returns the age of the oldest write that it lacks.
  Micros age_of(Host& host);
  bool is_linked_to_writers(Host& host) const;

  void catch_up(Host& host);
  void watch(Micros length);
  void check_warning(Host& host, Micros age, Micros watched);
  void check_progress(Host& host, Micros watched);
  void check_memory(Host& host);

  void add_tenants(Host& host, std::size_t count);
  void stop_counting(Host& host);

  Site& site_;
  Oracle& oracle_;
  Crew& crew_;
  std::vector<Stream> streams_;
  std::vector<Write> writes_;
  std::map<std::pair<std::string, std::size_t>, std::size_t> value_bytes_;  // By keyspace and key.
  std::size_t data_bytes_ = 0;                                              // Their sum.
  std::map<std::string, Progress> progress_;                                // By store.
  std::size_t tenants_ = 0;
  bool is_over_ = false;
};

}  // namespace syncline::lives
