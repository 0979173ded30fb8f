// Ordinary lines for release 0.2. Those that need its exact return types compile only with SYNCLINE_API_0_2.
#include <algorithm>
#include <optional>
#include <string>

#include "store/store.h"

namespace {

syncline::Value zero() { return 0; }
syncline::Value tea() { return "tea"; }

bool plain_lines_work(bool flag) {
  return zero().integer() == 0 && !(zero().integer() != 0) && !(zero().real() == 0) &&
         !(0 == tea().integer()) && (flag ? zero().integer() : 7) == 0 &&
         (flag ? tea().text() : std::string("none")) == "tea" && (flag ? "none" : tea().text()) == "none";
}

#ifdef SYNCLINE_API_0_2
auto text_if(bool flag) {
  if (!flag) return std::optional<std::string>();
  return tea().text();
}

bool exact_lines_work() {
  const std::optional text = tea().text();
  syncline::Replica replica = syncline::Replica::open().value();
  return text_if(true) == "tea" && text->size() == 3 &&
         std::max(std::optional<std::int64_t>(), zero().integer()) == 0 &&
         replica.keyspace("shop").name().append("/archive") == "shop/archive";
}
#else
bool exact_lines_work() { return true; }
#endif

}  // namespace

int main() { return plain_lines_work(true) && exact_lines_work() ? 0 : 1; }
