// Lets PostgreSQL apply or reject edits, each exactly once.
//
// One transaction raises the cursor of an edit's actor, and writes its rows or its rejection. An edit that
// doesn't raise the cursor was judged before, by this bridge or by another one.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "bridges/postgres/edits/backlog.h"
#include "bridges/postgres/edits/edit_plan.h"
#include "store/edits/judge_access.h"

namespace syncline::postgres {

// Returns the key that the edit's rejection has, if there is one.
std::string rejection_key(const std::string& keyspace, const StoredEdit& edit);

class Judge {
 public:
  // PostgreSQL gets slower with more than 64 savepoints in a transaction.
  static constexpr std::size_t edits_per_commit = 32;
  static constexpr int timeouts_max = 10;       // Then the edit is rejected.
  static constexpr std::size_t orders_max = 8;  // How many orders of its rows an edit tries.

  struct Tally {
    std::size_t done = 0;  // So many of the first edits have a verdict now.
    std::uint64_t accepted = 0;
    std::uint64_t rejected = 0;
  };

  // `shapes` are those from which the catalog was read. All arguments must outlive this object.
  Judge(Connection& connection, const PostgresOptions& options, const Catalog& catalog,
        const std::vector<TableShape>& shapes, Backlog& backlog)
      : connection_(connection), options_(options), catalog_(catalog), shapes_(shapes), backlog_(backlog) {}

  // Judges up to `edits_per_commit` edits in order, and commits. If one must wait, delays the keyspace.
  Tally judge(const std::string& keyspace, std::span<const StoredEdit> edits);

 private:
  struct Accepted {};
  struct Later {
    SqlError error;
  };
  using Verdict = std::variant<Accepted, Refusal, Later>;
  // What one order of the steps has led to.
  struct Trial {
    Verdict verdict;
    std::optional<std::size_t> step_to_postpone{};
  };

  Verdict decide(const std::string& keyspace, const StoredEdit& edit);
  Trial attempt(const std::string& keyspace, const std::string& author, const std::vector<Step>& steps);
  std::string author_of(const StoredEdit& edit, const std::string& claimed) const;
  // Sends `pending_` and these statements. The error of a pending one ends the session.
  Answers send(std::vector<Statement> statements);
  void delay(const std::string& keyspace, const SqlError& error);

  Connection& connection_;
  const PostgresOptions& options_;
  const Catalog& catalog_;
  const std::vector<TableShape>& shapes_;
  Backlog& backlog_;
  std::vector<Statement> pending_;  // They go with the next statements, which saves a round trip.
};

}  // namespace syncline::postgres
