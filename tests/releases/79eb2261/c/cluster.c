// Begins a cluster, announces tags, and asks a device whether its data is safe.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syncline.h>

static void check(sl_code code) {
  if (code == sl_ok) return;
  fprintf(stderr, "%s\n", sl_last_error());
  exit(EXIT_FAILURE);
}

// Makes a call, and prints `part` if the result contains it. Otherwise prints the whole result.
static void call(sl_replica* replica, const char* name, const char* arguments, const char* part) {
  sl_bytes json;
  check(sl_call(replica, sl_str(name), sl_str(arguments), &json));
  puts(part == NULL || strstr(json.data, part) == NULL ? json.data : part);
  sl_free(json);
}

static void call_node(sl_replica* replica, sl_node* node, const char* name, const char* more,
                      const char* part) {
  char arguments[200];
  snprintf(arguments, sizeof arguments, "{\"node\":%llu%s}", (unsigned long long)sl_node_id(node), more);
  call(replica, name, arguments, part);
}

static void run_a_hub(sl_replica* replica, sl_node* hub) {
  call(replica, "ready", "{}", NULL);                                            // Prints: false
  call(replica, "backup", "{\"path\":\"c-forced.db\",\"force\":true}", NULL);    // Prints: null
  call_node(replica, hub, "node_bootstrap", "", NULL);                           // Prints: true
  call_node(replica, hub, "node_set_tags", ",\"tags\":{\"zone\":\"b\"}", NULL);  // Prints: null
  call_node(replica, hub, "node_list", "", "{\"zone\":\"b\"}");                  // Prints: {"zone":"b"}
}

static void run_a_device(sl_node* hub) {
  sl_replica* db = NULL;
  sl_keyspace* shop = NULL;
  sl_update* update = NULL;
  sl_bytes version, peers;
  check(sl_open(sl_str("{\"path\":\"c-device.db\"}"), &db));
  check(sl_keyspace_open(db, sl_str("shop"), &shop));
  check(sl_begin(shop, sl_str(""), &update));
  check(sl_doc_put(update, sl_str("order/7"), sl_str(""), sl_str("{\"status\":\"open\"}")));
  check(sl_commit(update, &version));
  call(db, "last_copies", "{\"timeout_ms\":1000}", "\"keyspace\":\"shop\"");  // Prints: "keyspace":"shop"
  call(db, "summary", "{}", "\"safe\":false");                                // Prints: "safe":false

  char address[64], text[400];
  check(sl_node_peers(hub, &peers));
  sscanf(strstr(peers.data, "127.0.0.1:"), "%63[^\"]", address);
  sl_free(peers);
  snprintf(text, sizeof text, "{\"cluster\":\"edge\",\"attach\":[\"%s\"],\"rebalance_interval_ms\":0}",
           address);
  sl_node* node = NULL;
  check(sl_node_start(db, sl_str(text), &node));
  snprintf(text, sizeof text, "{\"keyspace\":\"shop\",\"version\":\"%s\",\"hubs\":1,\"timeout_ms\":60000}",
           version.data);
  sl_free(version);
  call(db, "confirm_hubs", text, NULL);                                             // Prints: 1
  call_node(db, node, "node_wait", ",\"strict\":true,\"timeout_ms\":60000", NULL);  // Prints: null
  call(db, "catch_up_all", "{\"timeout_ms\":60000}", NULL);                         // Prints: null
  call(db, "summary", "{}", "\"safe\":true");                                       // Prints: "safe":true
  call(db, "last_copies", "{\"timeout_ms\":60000}", NULL);                          // Prints: []
  call(db, "convert", "{\"format\":7}", NULL);                                      // Prints: null

  sl_node_stop(node);
  sl_keyspace_free(shop);
  sl_close(db);
}

int main(void) {
  sl_replica* replica = NULL;
  sl_keyspace* shop = NULL;
  sl_node* hub = NULL;
  const char* options =
      "{\"cluster\":\"edge\",\"listen\":\"127.0.0.1:0\",\"bootstrap_after\":\"never\",\"reuse_ids\":true,"
      "\"resolve_timeout_ms\":20000,\"tags\":{\"zone\":\"a\"}}";
  check(sl_open(sl_str("{\"path\":\"c-hub.db\"}"), &replica));
  check(sl_keyspace_open(replica, sl_str("shop"), &shop));
  check(sl_node_start(replica, sl_str(options), &hub));
  run_a_hub(replica, hub);
  run_a_device(hub);

  sl_node_stop(hub);
  sl_keyspace_free(shop);
  sl_close(replica);
  return EXIT_SUCCESS;
}
