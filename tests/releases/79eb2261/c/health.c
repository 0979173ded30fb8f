// Saves a form and a text field, asks for the health, and lets an ephemeral node leave.
#include <stdio.h>
#include <stdlib.h>
#include <syncline.h>

static void check(sl_code code) {
  if (code == sl_ok) return;
  fprintf(stderr, "%s\n", sl_last_error());
  exit(EXIT_FAILURE);
}

static void print(sl_bytes json) {
  puts(json.data);
  sl_free(json);
}

// Stands for a struct that keeps all members.
static int reread(void* calls, sl_text json, sl_text* shown) {
  static char copy[100];
  ++*(int*)calls;
  snprintf(copy, sizeof copy, "%.*s", (int)json.size, json.data);
  *shown = sl_str(copy);
  return 0;
}

static void save_forms(sl_keyspace* shop) {
  const sl_text key = sl_str("order/7"), whole = sl_str(""), base = sl_str("{\"status\":\"open\"}");
  const sl_text edited = sl_str("{\"note\":\"ring\",\"status\":\"open\"}");
  int is_saved = 0, is_erased_saved = 1, calls = 0;
  sl_update* update = NULL;
  check(sl_begin(shop, sl_str(""), &update));
  check(sl_doc_put(update, key, whole, sl_str("{\"status\":\"paid\"}")));
  check(sl_doc_save(update, key, whole, edited, base, reread, &calls, &is_saved));
  check(sl_doc_save(update, sl_str("order/8"), whole, edited, base, NULL, NULL, &is_erased_saved));
  check(sl_assign(update, sl_str("[\"note\"]"), sl_str("Buy oat milk"), sl_str("")));
  check(sl_assign(update, sl_str("[\"note\"]"), sl_str("Buy milk!"), sl_str("Buy milk")));
  check(sl_commit(update, NULL));
  printf("%d %d %d\n", is_saved, is_erased_saved, calls > 0);  // Prints: 1 0 1

  sl_bytes json;
  check(sl_doc_get(shop, key, whole, &json));
  print(json);  // Prints: {"note":"ring","status":"paid"}
  check(sl_get(shop, sl_str("[\"note\"]"), sl_str("text"), sl_str(""), &json));
  print(json);  // Prints: "Buy oat milk!"
}

static void print_health(sl_replica* replica) {
  sl_bytes json;
  check(sl_call(replica, sl_str("ready"), sl_str("{}"), &json));
  print(json);  // Prints: true
  check(sl_call(replica, sl_str("findings"), sl_str("{}"), &json));
  print(json);  // Prints: []
  check(sl_call(replica, sl_str("count_set_aside"), sl_str("{}"), &json));
  print(json);  // Prints: 0
}

static void leave_alone(sl_replica* replica) {
  sl_node* node = NULL;
  const char* options =
      "{\"cluster\":\"edge\",\"listen\":\"127.0.0.1:0\",\"ephemeral\":true,\"forget_after_ms\":60000}";
  check(sl_node_start(replica, sl_str(options), &node));
  char arguments[100];
  snprintf(arguments, sizeof arguments, "{\"node\":%llu,\"within_ms\":100}",
           (unsigned long long)sl_node_id(node));
  sl_bytes json;
  const sl_code code = sl_call(replica, sl_str("node_leave"), sl_str(arguments), &json);
  printf("%d\n", code == sl_no_peer);  // Prints: 1
  sl_node_stop(node);
}

int main(void) {
  sl_replica* replica = NULL;
  sl_keyspace* shop = NULL;
  check(sl_open(sl_str("{\"exact_integers\":true}"), &replica));
  check(sl_keyspace_open(replica, sl_str("shop"), &shop));
  save_forms(shop);
  print_health(replica);
  leave_alone(replica);

  sl_keyspace_free(shop);
  sl_close(replica);
  return EXIT_SUCCESS;
}
