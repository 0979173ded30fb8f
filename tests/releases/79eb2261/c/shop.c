// A phone and a till sync over TCP. The phone buys apples, and the till prints the shop.
//
//   cc shop.c $(pkg-config --cflags --libs syncline-c) -o shop
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syncline.h>

static void check(sl_code code) {
  if (code == sl_ok) return;
  fprintf(stderr, "%s\n", sl_last_error());
  exit(EXIT_FAILURE);
}

// If a step fails, sl_write() returns its error and writes nothing.
static int buy_apples(void* count, sl_update* update) {
  sl_put(update, sl_str("[\"cart\"]"), sl_str("or_set"), sl_str("\"apples\""), sl_str(""));
  sl_add(update, sl_str("[\"sold\"]"), sl_str("pn_counter"), *(int*)count);
  return 0;
}

// Starts a node that dials `peer`. A real program takes the address from its settings.
static sl_node* join(sl_replica* replica, sl_node* peer) {
  sl_bytes json;
  check(sl_node_peers(peer, &json));
  char address[64] = "";
  sscanf(strstr(json.data, "\"address\":"), "\"address\":\"%63[^\"]", address);
  sl_free(json);

  char options[128];
  snprintf(options, sizeof options, "{\"cluster\":\"shop\",\"join\":[\"%s\"]}", address);
  sl_node* node;
  check(sl_node_start(replica, sl_str(options), &node));
  return node;
}

int main(void) {
  sl_replica* phone;
  sl_keyspace* on_phone;
  check(sl_open(sl_str(""), &phone));  // In memory. For a file, pass {"path":"shop.db"}.
  check(sl_keyspace_open(phone, sl_str("shop"), &on_phone));

  int count = 2;
  sl_bytes version;
  check(sl_write(on_phone, sl_str(""), buy_apples, &count, &version));

  sl_replica* till;
  sl_keyspace* at_till;
  sl_node* till_node;
  check(sl_open(sl_str(""), &till));
  check(sl_keyspace_open(till, sl_str("shop"), &at_till));
  check(sl_node_start(till, sl_str("{\"cluster\":\"shop\",\"listen\":\"127.0.0.1:0\"}"), &till_node));
  sl_node* phone_node = join(phone, till_node);

  sl_bytes json;
  check(sl_wait(at_till, sl_str(version.data), sl_str("here"), 30000));
  check(sl_json(at_till, sl_str(""), &json));
  puts(json.data);  // {"cart":["apples"],"sold":2}
  sl_free(json);

  sl_free(version);
  sl_node_stop(phone_node);
  sl_node_stop(till_node);
  sl_keyspace_free(on_phone);
  sl_keyspace_free(at_till);
  sl_close(phone);
  sl_close(till);
  return EXIT_SUCCESS;
}
