// All writes of a life. Each has a key and a value of its own, so a read shows which ones a replica has.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/net/lives/host.h"

namespace syncline::lives {

// Has a bit for each write.
using Writes = std::bitset<512>;

class Ledger {
 public:
  enum class Sort {
    value,    // A register in "app".
    order,    // A register in "orders". A policy denies that keyspace to devices until the faults end.
    flag,     // A register in "flags". Only the second version of the app opens that keyspace.
    tenant,   // A register in "tenant/1", which the app opens at its first use.
    file,     // The bytes of an attached file. Its reference is a `value`.
    timed,    // A key with its deadline in its name. No life lasts until then.
    session,  // A document with such a deadline.
  };

  static constexpr std::array<const char*, 4> keyspaces = {"app", "orders", "flags", "tenant/1"};

  // Writes on the host. Returns the new write, or none if the replica has refused it.
  Writes write(Host& host, Sort sort);
  // Like write(), but uses a key that exists already.
  Writes write_at(Host& host, const std::string& key);
  // Writes so much that a first sync over a narrow link takes a minute.
  static void fill(Host& host);
  // Attaches a file, and writes its reference.
  void attach(Host& host);
  // Attaches the bytes of these files, as an operator does from a backup.
  void attach_again(Host& host, const Writes& files) const;

  // Returns what the host's replica can read, and the files that are on its disk.
  Writes held_by(Host& host) const;
  Writes set_aside_by(Host& host) const;

  // Returns whether the host's store has made a write.
  bool has_writes_by(const Host& host) const { return writers_.contains(host.store()); }

  Writes of(Sort sort) const;
  Writes in(std::string_view keyspace) const;
  // Returns the writes in the keyspaces that the host wants.
  Writes wanted_by(const Host& host) const;
  Writes expiring() const { return of(Sort::timed) | of(Sort::session); }
  // Returns the files whose references are among these writes.
  Writes files_named_by(const Writes& writes) const { return (writes >> 1) & of(Sort::file); }
  // Returns the files that were attached, but whose references couldn't be written.
  Writes unnamed_files() const { return unnamed_files_; }
  // Returns the keys of the first few.
  std::string describe(const Writes& writes) const;

 private:
  struct Entry {
    Sort sort;
    std::string key;  // For a file, its hash.
    std::string value;

    const char* keyspace() const {
      return keyspaces.at(sort <= Sort::tenant ? static_cast<std::size_t>(sort) : 0);
    }
  };

  // A write takes its place before the call, because several fibers write.
  std::optional<std::size_t> add(Entry entry);
  Writes commit(Host& host, std::optional<std::size_t> number);
  std::string next_value() const;

  std::vector<Entry> entries_;
  Writes unnamed_files_;
  std::set<std::string> writers_;  // Their stores.
};

// Returns the paths of the attached files in a folder.
std::vector<std::string> attached_files_in(const std::string& folder);

}  // namespace syncline::lives
