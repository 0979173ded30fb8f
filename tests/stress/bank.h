// Data in which a torn, dirty or lost change shows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "store/store.h"
#include "tests/support/random.h"

namespace syncline::stress {

// Returns zero for no value.
std::int64_t number_of(const std::optional<Value>& value);

// The keys under one prefix, which only one replica writes. Each transfer keeps these rules:
// - The balances in the map add up to zero.
// - Each account has a document that repeats its balance.
// - The list has one element for each transfer, and the text has one "ab". The counter counts the transfers.
class Bank {
 public:
  // A read of all accounts isn't brief, so it pauses for other reads.
  static constexpr std::size_t accounts = 1'100;
  // Short texts that never change. Their indexes push each other out of a small cache.
  static constexpr std::size_t notes = 100;
  // A counter to which the transfers of all banks add.
  static constexpr std::string_view all_transfers = "transfers";

  explicit Bank(std::string prefix) : prefix_(std::move(prefix)) {}

  static std::string name_of(std::size_t account);
  const std::string& prefix() const { return prefix_; }
  std::string balances() const { return prefix_ + "balances"; }
  std::string documents() const { return prefix_ + "account/"; }
  std::string note(std::size_t number) const { return prefix_ + "note/" + name_of(number); }
  std::string counter() const { return prefix_ + "counter"; }
  std::string text() const { return prefix_ + "text"; }
  std::string list() const { return prefix_ + "list"; }

  void open(Update& update) const;
  // Makes one transfer, which moves money between so many pairs of accounts.
  void transfer(Update& update, Random& random, int pairs) const;

  // ---- each of these fails the test if a rule is broken ----
  // Returns the balance.
  static std::int64_t check_document(const std::string& json);
  // Returns the number of transfers.
  static std::int64_t check_text(const std::string& text);
  // Checks JSON that has the documents of all accounts.
  static void check_export(const std::string& json);
  // Checks only the sizes, which is quick.
  void check_sizes(Reader& reader) const;
  void check_all(Reader& reader, Random& random) const;

 private:
  void change_balance(Update& update, Random& random, std::int64_t amount) const;

  std::string prefix_;
};

}  // namespace syncline::stress
