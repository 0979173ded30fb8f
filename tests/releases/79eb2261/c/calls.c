// Begins a wait without a thread, cancels it, and reads its end from a queue.
//
//   cc calls.c $(pkg-config --cflags --libs syncline-c) -o calls
#include <stdio.h>
#include <stdlib.h>
#include <syncline.h>

static const uint32_t patience_ms = 30000;

static void check(sl_code code) {
  if (code == sl_ok) return;
  fprintf(stderr, "%s\n", sl_last_error());
  exit(EXIT_FAILURE);
}

int main(void) {
  sl_replica* replica = NULL;
  sl_keyspace* shop = NULL;
  check(sl_open(sl_str(""), &replica));
  check(sl_keyspace_open(replica, sl_str("shop"), &shop));

  sl_queue* queue = NULL;
  check(sl_queue_open(1 << 20, &queue));
  uint64_t id = 0;
  const sl_text arguments = sl_str("{\"keyspace\":\"shop\",\"timeout_ms\":60000}");
  check(sl_start(replica, sl_str("wait_loaded"), arguments, queue, &id));
  sl_cancel(replica, id);
  sl_bytes json;
  check(sl_queue_take(queue, patience_ms, &json));
  puts(json.data);  // {"id":1,"error":"aborted","code":16,"detail":"the call was cancelled"}
  sl_free(json);
  sl_queue_free(queue);

  sl_keyspace_free(shop);
  sl_close(replica);
  return EXIT_SUCCESS;
}
