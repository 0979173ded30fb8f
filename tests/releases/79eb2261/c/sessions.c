// Attaches a file, and writes a session that expires.
#include <stdio.h>
#include <stdlib.h>
#include <syncline.h>

static void check(sl_code code) {
  if (code == sl_ok) return;
  fprintf(stderr, "%s\n", sl_last_error());
  exit(EXIT_FAILURE);
}

static int log_in(void* expiry, sl_update* update) {
  return sl_expiry_put(update, sl_str("session/1"), expiry, sl_str("{\"user\":\"ada\"}"), 1800000) != sl_ok;
}

int main(void) {
  sl_replica* replica = NULL;
  sl_keyspace* shop = NULL;
  sl_expiry* expiry = NULL;
  sl_bytes file, content, session;
  check(sl_open(sl_str(""), &replica));
  check(sl_keyspace_open(replica, sl_str("shop"), &shop));
  check(sl_attach(shop, sl_str("picture"), sl_str("image/png"), &file));
  check(sl_file_read(shop, sl_str(file.data), 0, 7, &content));
  check(sl_expiry_start(replica, sl_str("{\"shop\":{\"expire\":{\"session/*\":{\"at\":\"/until\"}}}}"),
                        &expiry));
  check(sl_write(shop, sl_str(""), log_in, expiry, NULL));
  check(sl_expiry_get(shop, sl_str("session/1"), expiry, &session));
  printf("%s %s\n", content.data, session.data);
  sl_free(file);
  sl_free(content);
  sl_free(session);
  sl_expiry_stop(expiry);
  sl_keyspace_free(shop);
  sl_close(replica);
  return 0;
}
