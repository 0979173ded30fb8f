// The driver for C; see drivers.py.
#include "driver.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

sl_replica* db;
sl_keyspace *ks, *other;
sl_update* tx;
sl_tables* tables;
sl_history* history;
sl_subscription* subscription;
sl_text type;
sl_bytes out, s;
size_t size;
int mid, flag;

sl_text S(const char* format, ...) {
  static char texts[32][512];
  static unsigned next;
  char* const text = texts[next++ % 32];
  va_list arguments;
  va_start(arguments, format);
  (void)vsnprintf(text, sizeof texts[0], format, arguments);
  va_end(arguments);
  return sl_str(text);
}

sl_text text_of(sl_bytes bytes) {
  const sl_text text = {bytes.data, bytes.size};
  return text;
}

void ignore(void* context, sl_text json) { (void)context, (void)json; }

int end_update(int has_failed) { return sl_commit(tx, NULL) != sl_ok || has_failed; }

static int begin(const char* store) {
  if (db != NULL) (void)sl_shutdown(db);
  sl_keyspace_free(ks);
  sl_close(db);
  return sl_open(store[0] == '-' ? NONE : S("{\"path\":\"%s/replica.db\"}", store), &db) ||
         sl_keyspace_open(db, S("app"), &ks);
}

static double microseconds(void) {
  struct timespec now;
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
  return (1e6 * (double)now.tv_sec) + ((double)now.tv_nsec / 1e3);
}

static int next_number(char* line) { return (int)strtol(strtok(line, " "), NULL, 10); }

int main(void) {
  char line[512];
  while (fgets(line, sizeof line, stdin) != NULL) {
    if (line[0] == '\n') {
      puts("");
      (void)fflush(stdout);
      continue;
    }
    const int number = next_number(line);
    const int first = next_number(NULL);
    const int count = next_number(NULL);
    type = sl_str(strtok(NULL, " "));
    mid = next_number(NULL);
    const double began = microseconds();
    int has_failed = number == 0 && begin(strtok(NULL, "\n"));
    if (number == 1) has_failed = sl_watch(ks, NONE, NONE, ignore, NULL, &subscription) != sl_ok;
    for (int i = first; number > 1 && i < first + count && !has_failed; ++i) {
      has_failed = run_code(number, i);
      sl_free(out);
      out.data = NULL;
    }
    has_failed ? printf("failed: %s\t", sl_last_error()) : printf("%f\t", microseconds() - began);
  }
  return 0;
}
