#include "tests/stress/bank.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <map>

namespace syncline::stress {
namespace {

constexpr std::string_view document_start = R"({"balance":)";

std::string document_with(std::int64_t balance) {
  return fmt::format(R"({}{},"debt":{},"remark":"it has {}"}})", document_start, balance, -balance, balance);
}

std::int64_t balance_in(const std::string& json, std::size_t at) {
  return std::strtoll(json.c_str() + std::min(at + document_start.size(), json.size()), nullptr, 10);
}

}  // namespace

std::int64_t number_of(const std::optional<Value>& value) {
  return value && value->integer() ? *value->integer() : 0;
}

std::string Bank::name_of(std::size_t account) { return fmt::format("{:05}", account); }

void Bank::open(Update& update) const {
  for (std::size_t account = 0; account < accounts; ++account) {
    update.map(balances()).set(name_of(account), 0);
    update.doc(documents() + name_of(account)).put(document_with(0));
  }
  for (std::size_t number = 0; number < notes; ++number) update.text(note(number)).insert(0, name_of(number));
}

void Bank::change_balance(Update& update, Random& random, std::int64_t amount) const {
  const std::string account = name_of(random.below(accounts));
  update.map(balances()).set(account, number_of(update.map(balances()).find(account)) + amount);
  auto document = update.doc(documents() + account);
  const std::int64_t balance = number_of(document.at("/balance").value()) + amount;
  if (random.chance(1, 8)) update.erase(documents() + account);
  document.put(document_with(balance));
}

void Bank::transfer(Update& update, Random& random, int pairs) const {
  for (int pair = 0; pair < pairs; ++pair) {
    const auto amount = static_cast<std::int64_t>(random.below(100));
    change_balance(update, random, amount);
    change_balance(update, random, -amount);
  }
  update.counter(counter()).add(1);
  update.counter(all_transfers).add(1);

  auto letters = update.text(text());
  letters.insert(2 * random.below(letters.size() / 2 + 1), "ab");
  if (random.chance(1, 16)) letters.mark({0, 1 + random.below(letters.size())}, "bold", random.chance(1, 2));

  auto elements = update.list(list());
  elements.insert(random.below(elements.size() + 1), 1);
  const std::size_t from = random.below(elements.size());
  if (random.chance(1, 4)) elements.move(from, random.below(elements.size()));
}

std::int64_t Bank::check_document(const std::string& json) {
  const std::int64_t balance = balance_in(json, 0);
  EXPECT_EQ(json, document_with(balance));
  return balance;
}

std::int64_t Bank::check_text(const std::string& text) {
  std::string whole;
  while (whole.size() < text.size()) whole += "ab";
  EXPECT_EQ(text, whole);
  return static_cast<std::int64_t>(text.size() / 2);
}

void Bank::check_export(const std::string& json) {
  std::int64_t sum = 0;
  std::size_t count = 0;
  for (auto at = json.find(document_start); at != std::string::npos; at = json.find(document_start, at + 1)) {
    sum += balance_in(json, at);
    ++count;
  }
  EXPECT_EQ(count, accounts);
  EXPECT_EQ(sum, 0);
}

void Bank::check_sizes(Reader& reader) const {
  const auto transfers = static_cast<std::size_t>(reader.counter(counter()).total());
  EXPECT_EQ(reader.list(list()).size(), transfers);
  EXPECT_EQ(reader.text(text()).size(), 2 * transfers);
}

void Bank::check_all(Reader& reader, Random& random) const {
  const Version version = reader.version();
  const std::int64_t transfers = reader.counter(counter()).total();

  std::map<std::string, std::int64_t> in_map;
  std::int64_t sum = 0;
  reader.map(balances()).for_each("", [&](std::string_view account, const Value& balance) {
    sum += in_map[std::string(account)] = number_of(balance);
    return true;
  });
  EXPECT_EQ(in_map.size(), accounts);
  EXPECT_EQ(sum, 0);

  std::map<std::string, std::int64_t> in_documents;
  for (auto& [key, document] : reader.docs({.prefix = documents(), .reverse = random.chance(1, 4)}))
    in_documents[key.substr(documents().size())] = check_document(document.json().value_or("nothing"));
  EXPECT_TRUE(in_documents == in_map) << "the documents and the map have different balances";

  EXPECT_EQ(check_text(reader.text(text()).str()), transfers);
  EXPECT_EQ(static_cast<std::int64_t>(reader.list(list()).values().size()), transfers);
  EXPECT_EQ(reader.counter(counter()).total(), transfers);
  EXPECT_TRUE(reader.version() == version) << "the version has changed during a read";
}

}  // namespace syncline::stress
