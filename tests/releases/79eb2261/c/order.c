// Stores an order as a JSON document, edits it, and prints it.
//
//   cc order.c $(pkg-config --cflags --libs syncline-c) -o order
#include <stdio.h>
#include <stdlib.h>
#include <syncline.h>

static void check(sl_code code) {
  if (code == sl_ok) return;
  fprintf(stderr, "%s\n", sl_last_error());
  exit(EXIT_FAILURE);
}

// If a step fails, sl_write() returns its error and writes nothing.
static int place_order(void* json, sl_update* update) {
  const sl_text key = sl_str("order/7");
  sl_doc_put(update, key, sl_str(""), sl_str(json));
  sl_doc_put(update, key, sl_str("/status"), sl_str("\"open\""));
  sl_doc_insert(update, key, sl_str("/lines"), SIZE_MAX, sl_str("\"jam\""));
  return 0;
}

int main(void) {
  sl_replica* replica = NULL;
  sl_keyspace* shop = NULL;
  check(sl_open(sl_str(""), &replica));  // In memory. For a file, pass {"path":"shop.db"}.
  check(sl_keyspace_open(replica, sl_str("shop"), &shop));

  char order[] = "{\"lines\":[\"tea\"]}";
  check(sl_write(shop, sl_str(""), place_order, order, NULL));

  sl_bytes json;
  check(sl_doc_get(shop, sl_str("order/7"), sl_str(""), &json));
  puts(json.data);  // {"lines":["tea","jam"],"status":"open"}
  sl_free(json);

  sl_keyspace_free(shop);
  sl_close(replica);
  return EXIT_SUCCESS;
}
