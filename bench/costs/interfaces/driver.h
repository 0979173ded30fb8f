// What the code for C in calls.txt may use.
#pragma once

#include "bindings/syncline.h"

#define NONE sl_str("")
#define K sl_str("[\"k\"]")

extern sl_replica* db;
extern sl_keyspace *ks, *other;
extern sl_update* tx;
extern sl_tables* tables;
extern sl_history* history;
extern sl_subscription* subscription;
extern sl_text type;
extern sl_bytes out, s;
extern size_t size;
extern int mid, flag;

// Formats a short text, which stays valid for the next 31 calls.
sl_text S(const char* format, ...);
sl_text text_of(sl_bytes bytes);
void ignore(void* context, sl_text json);
// Commits `tx`, unless a step has failed. Returns whether anything has.
int end_update(int has_failed);
// Returns whether the code has failed. drivers.py generates this function.
int run_code(int number, int i);
