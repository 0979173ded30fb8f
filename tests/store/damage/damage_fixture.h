// Stores with damaged bytes.
#pragma once

#include <fstream>
#include <string>

#include "tests/store/bundle_fixture.h"

namespace syncline {

class DamagedFiles : public RecordsInFile {
 protected:
  static void overwrite(const std::string& file, std::size_t at, std::string_view bytes) {
    std::fstream(file, std::ios::binary | std::ios::in | std::ios::out).seekp(static_cast<std::streamoff>(at))
        << bytes;
  }
  void flip(const std::string& file, std::size_t at, unsigned bits) {
    overwrite(file, at, std::string(1, static_cast<char>(read(file).at(at) ^ static_cast<char>(bits))));
  }
  static void put(Replica& replica, const std::string& key, const std::string& text) {
    must(replica.keyspace("shop").update([&](Update& tx) { tx.reg(key).set(text); }));
  }
  // Returns all data, or the name of the error.
  static std::string shown(Replica& replica) {
    const auto json = replica.keyspace("shop").to_json();
    return json ? *json : code_of(json);
  }
};

}  // namespace syncline
