// Declares a table over JSON documents, and queries it with SQL.
//
//   cc query.c $(pkg-config --cflags --libs syncline-c) -o query
#include <stdio.h>
#include <stdlib.h>
#include <syncline.h>

static const char* const declaration =
    "{\"keyspaces\":\"shop\",\"tables\":{\"orders\":{\"prefix\":\"order/\",\"columns\":[\"status\"]}}}";
static const uint32_t patience_ms = 30000;

static void check(sl_code code) {
  if (code == sl_ok) return;
  fprintf(stderr, "%s\n", sl_last_error());
  exit(EXIT_FAILURE);
}

static int place_orders(void* unused, sl_update* update) {
  (void)unused;
  sl_doc_put(update, sl_str("order/6"), sl_str(""), sl_str("{\"status\":\"paid\"}"));
  sl_doc_put(update, sl_str("order/7"), sl_str(""), sl_str("{\"status\":\"open\"}"));
  return 0;
}

int main(void) {
  sl_replica* replica = NULL;
  sl_keyspace* shop = NULL;
  check(sl_open(sl_str(""), &replica));
  check(sl_keyspace_open(replica, sl_str("shop"), &shop));
  check(sl_write(shop, sl_str(""), place_orders, NULL, NULL));

  sl_tables* tables = NULL;
  check(sl_tables_open(replica, sl_str("sales"), sl_str(declaration), sl_str(""), &tables));
  check(sl_tables_wait(tables, patience_ms));
  sl_bytes json;
  const sl_text sql = sl_str("SELECT key FROM orders WHERE status = ?");
  check(sl_query(tables, sql, sl_str("[\"open\"]"), sl_str(""), &json));
  puts(json.data);  // {"columns":["key"],"rows":[["order/7"]]}
  sl_free(json);
  sl_tables_close(tables);

  sl_keyspace_free(shop);
  sl_close(replica);
  return EXIT_SUCCESS;
}
