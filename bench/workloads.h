// The workloads. Each prints its records.
#pragma once

#include <cstddef>

namespace syncline::bench {

// Increments a counter n times. Then measures how many bytes one increment sends.
void run_w1(std::size_t n);
void run_w1_baseline(std::size_t n);

// Fills a map with n entries, overwrites a tenth, removes a tenth, looks all up, and reads all in order.
enum class W2Peer { syncline, btree, hash };
void run_w2(W2Peer peer, std::size_t n);
// Measures the memory of n entries, and separately that of our log.
void run_w2_memory(W2Peer peer, std::size_t n);
// Sends n entries to an empty replica. Measures bytes and the time of both sides.
enum class History { transactions, singles, half_overwritten };
void run_w2_state(History history, std::size_t n);
// Measures the bytes that single changes and batches send.
void run_w2_deltas(std::size_t n);

// Syncs two replicas with n common entries and a thousand more on each side.
void run_w3(std::size_t n);

// Eight replicas change one set, with `ops` operations each, and sync in random pairs until all are equal.
void run_w4(std::size_t ops);

// Compares further types with their baselines: nested maps, sets, registers and a bounded counter.
void run_w5(std::size_t n);
void run_w5_registers(std::size_t n);
// Measures the memory of a set with n elements.
void run_w5_memory(std::size_t n);

// Measures the bytes of ticks, of requests for missing changes, and of the answers. Then inserts and
// erases one element n times and measures what stays in memory.
void run_w6(std::size_t n);

// n keyspaces of one change each: the first sync, ticks, memory, and a change in one of them; the same in a
// file, with opening it.
void run_w7(std::size_t n);
void run_w7_file(std::size_t n);

// Replays the recorded keystrokes of a paper, and measures time, memory and bytes. Prints the best of `runs`.
enum class TextParts { all, replay, state };
void run_text(std::size_t runs, TextParts parts);

}  // namespace syncline::bench
