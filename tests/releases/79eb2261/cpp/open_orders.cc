// Queries: a list of open orders that stays current. docs/apps/queries.md explains it.
#include <syncline/query.h>
#include <syncline/store.h>

#include <iostream>

namespace {

const char* const declaration = R"({
  "keyspaces": "shop",
  "tables": {
    "orders": {
      "prefix": "order/",
      "columns": ["status", "due", "title", {"name": "city", "path": "/address/city"}],
      "indexes": [["status", "due"]],
      "search": ["title"]
    }
  }
})";

}  // namespace

int main() {
  auto replica = syncline::Replica::open();
  if (!replica) return 1;
  auto tables = syncline::Tables::open(*replica, "sales", declaration);
  if (!tables) return 1;

  const auto written = replica->keyspace("shop").update([](syncline::Update& tx) {
    tx.doc("order/1").put(R"({"status": "open", "due": "2026-05-04", "title": "Desk lamp"})");
    tx.doc("order/2").put(R"({"status": "paid", "due": "2026-05-01", "title": "Chair"})");
  });

  const auto sql = "SELECT key, due, title FROM orders WHERE status = ? ORDER BY due, key LIMIT 50";
  const auto open = tables->query(sql, {"open"});
  if (!written || !open) return 1;
  for (const auto& row : open->rows) std::cout << row[1] << ' ' << row[2] << '\n';

  const auto live = tables->watch(sql, {"open"}, [](const syncline::RowChanges& changes) {
    for (const auto& row : changes.removed) std::cout << "row " << row.from << " is gone\n";
    for (const auto& row : changes.added) std::cout << row.values[2] << " is row " << row.to << '\n';
  });
  return live && open->rows.size() == 1 ? 0 : 1;
}
