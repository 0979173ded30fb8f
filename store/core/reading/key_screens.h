// Gives reads and updates the screens that hide expired keys. store/expiry/ implements it.
//
// A Reader or a Transaction without a screen sees all keys, as syncs, backups and watchers must.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "store/reader.h"

namespace syncline {

class Transaction;

class KeyScreens {
 public:
  // Takes the path of a key that a read has met, and a time until which the read's answer for it holds. For a
  // hidden key, that is its deadline.
  using NoteDeadline = std::function<void(std::string_view path, std::chrono::seconds deadline)>;

  virtual ~KeyScreens() = default;

  // Returns whether a key with this prefix may ever be hidden.
  virtual bool covers(std::string_view keyspace, std::string_view prefix) const = 0;
  // Hide the keys that are over at the time `wall`. `note` may be empty.
  virtual void screen(Reader& reader, std::chrono::milliseconds wall, NoteDeadline note) const = 0;
  virtual void screen(Transaction& transaction, std::chrono::milliseconds wall) const = 0;

 protected:
  static void install(Reader& reader, std::unique_ptr<detail::ReadScreen> screen) {
    reader.screen_ = std::move(screen);
  }
};

}  // namespace syncline
