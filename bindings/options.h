// Reads options from a JSON object.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bindings/json.h"
#include "net/profile.h"

namespace syncline::bindings {

class Options {
 public:
  // Refuses `text` unless it is empty or a JSON object.
  explicit Options(sl_text text);

  // If the option was given, these assign it to `to`. They refuse a value of another kind.
  void read(const char* name, bool& to);
  void read(const char* name, std::size_t& to);
  void read(const char* name, std::chrono::milliseconds& to);
  void read(const char* name, std::string& to);
  void read(const char* name, std::vector<std::string>& to);
  void read(const char* name, std::map<std::string, std::string>& to);
  void read(const char* name, std::vector<Options>& to);
  void read_wide(const char* name, std::uint64_t& to);

  // Refuses options that weren't read. Otherwise, a misspelled "path" would silently keep all data in memory.
  void finish() const;

 private:
  template <class T>
  void read_if(bool (*fits)(const Json&), const char* kind, const char* name, T& to);

  Json unread_;
};

// Reads the option "profile", and returns the options that it stands for. Without it, returns the defaults.
// Only a node's options have the profile's facts.
ProfileOptions read_profile(Options& given, bool has_facts);

}  // namespace syncline::bindings
