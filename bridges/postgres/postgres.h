// Takes tables of PostgreSQL offline. Rows become documents, and PostgreSQL judges each edit of them.
// docs/bridges/postgres.md explains the bridge.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "../../crdt/error.h"
#include "../../crdt/export.h"
#include "../../store/pending.h"
#include "../../store/replica.h"

namespace syncline {

// Which rows an edit may newly reference through a foreign key. A delete cascades through it into another
// keyspace only if the options name `visible` or `any`.
enum class PostgresReference {
  same,     // Those in the edit's keyspace, or in a fixed one.
  visible,  // Also those that PostgresOptions::write_role could select for the writer before the edit.
  any,
};

struct PostgresTable {
  // The table's name as the catalog has it, perhaps after a schema and a dot. It begins the keys of its rows.
  std::string name{};
  // Where a row goes, such as "customer/{customer_id}". A row with a NULL in such a column goes nowhere.
  std::string keyspace{};
  // Instead of `keyspace`: a column with a foreign key to another table of the bridge. A row goes where the
  // row goes that it references.
  std::string via{};
  std::vector<std::string> columns{};  // The members of a document. {"*"} means all columns.
  bool allows_insert = false, allows_update = false, allows_delete = false;
  std::vector<std::string> guarded{};   // An edit is rejected if such a column has changed in between.
  std::vector<std::string> counters{};  // An edit adds its difference to such a column.
  // The rules of foreign keys, by one of their columns. A key to a table outside of the bridge needs one.
  // Other keys have `same`, and also reach the keyspace "user/ID" of the writer.
  std::map<std::string, PostgresReference> references{};
  // The present names of columns by their former ones. Edits skip a member whose present name is empty.
  std::map<std::string, std::string> renamed{};
  std::uint32_t lease_ids = 0;  // How many ids of the key's sequence a device gets with one lease.
  bool is_mirrored = true;  // Otherwise its rows stay off the devices, and only references use `keyspace`.
  // What stands for the table in keys and leases, if not `name`. After a rename, the former name lets
  // older apps find their documents.
  std::string key_name{};
  // Lets all readers of a keyspace have its rows, although row security tells those apart. Otherwise such a
  // table stops the bridge.
  bool ignores_read_policies = false;
};

struct PostgresOptions {
  // Addresses such as "db1:5432", or the folder of a socket. The bridge takes the first that accepts writes.
  std::vector<std::string> servers{};
  std::string database{};
  std::string user{};
  std::string password{};
  // PEM files. With an authority, and beyond loopback, the bridge demands TLS and checks the server's name.
  // Without an authority, it trusts those of PGSSLROOTCERT, or else the system's.
  std::string authority{}, certificate{}, key{};
  std::string write_role{};  // The role under which edits run. Empty means `user`; row security needs one.
  std::vector<PostgresTable> tables{};
  std::string cluster = "default";  // NodeOptions::cluster, by which the bridge checks the authors of edits.
  std::chrono::milliseconds timeout = std::chrono::seconds(10);     // For connecting, and for each statement.
  std::chrono::milliseconds check_period = std::chrono::hours(24);  // How often to compare all rows.
  std::chrono::milliseconds retry_max = std::chrono::seconds(30);   // The longest rest after a failure.
  // A function that begins each edit, perhaps after a schema and a dot. It gets the id of the proven user or
  // NULL, and the keyspace. It must only change settings.
  std::string before_edit{};
  std::string confirm{};  // The word that the error `wrong_cluster` has named, to bind the keyspaces anew.
  // Leaves TLS to libpq also beyond loopback, where it is then optional and unchecked. `authority` overrides
  // it.
  bool insecure_plaintext = false;
};

// A setting, right, key or column that the bridge needs and the database lacks.
struct PostgresProblem {
  std::string what;
  std::string remedy;
};

// The texts name keys and keyspaces, so show them only to operators. None has a password or a row's values.
struct PostgresStatus {
  // How far the comparison of all rows is, which follows each start.
  struct Copying {
    std::uint64_t rows = 0;
    std::uint64_t rows_expected = 0;  // PostgreSQL's estimate, and 0 if it has none.
  };

  // An edit that waits for a fault of the setup, such as a trigger that lacks a grant.
  struct Stalled {
    std::string id;  // For PostgresBridge::reject().
    std::string keyspace;
    std::string row;  // The key of its first row.
    std::string reason;
  };

  std::optional<Error> error;  // Why the bridge doesn't work, and what it does next.
  std::string obstacle;        // What the bridge waits for, such as a lock. Empty if it waits for nothing.
  // How long ago all documents were last known to equal their rows. Empty if they never were.
  std::optional<std::chrono::milliseconds> age;
  std::optional<Copying> copying;

  std::uint64_t edits_waiting = 0;
  std::uint64_t rejections = 0;    // Those that no app has dismissed.
  std::uint64_t rows_skipped = 0;  // Rows that no document can hold.
  // Some names for each trouble. The maps also have the reasons.
  std::map<std::string, std::string> delayed;  // Keyspaces whose edits PostgreSQL can't take at present.
  std::map<std::string, std::string> skipped;  // Keys of rows.
  std::vector<std::string> unbridged;          // Keyspaces that have a judged prefix, but fit no table.

  // Counts since the bridge started.
  std::uint64_t rows_written = 0;  // Documents that it changed or erased.
  std::uint64_t edits_accepted = 0;
  std::uint64_t edits_rejected = 0;
  std::uint64_t writes_undone = 0;  // Changes of documents that came without a record.
  std::uint64_t sweeps = 0;         // Comparisons of all rows of a table.
  std::uint64_t failures = 0;

  std::vector<Stalled> stalled{};  // The first few. `delayed` also has their keyspaces.
};

// Keeps keyspaces equal to tables while this object lives, and lets PostgreSQL judge their waiting edits.
//
// The bridge owns the keyspaces that fit its tables: it erases each document there that isn't a row. If the
// replica has ReplicaOptions::hold, it serves only the keyspaces that this covers. Several replicas may run
// the same bridge at once; each edit still gets one verdict. Any thread may call it.
//
// The keyspaces are bound to their database and tables. If these differ, or if the keyspaces had other
// documents before, the bridge changes nothing and reports `wrong_cluster`.
//
// It may move, and end anywhere. The end of its replica stops it. Then, after a move, and in a forked child,
// it reports `closed`.
class SYNCLINE_EXPORT PostgresBridge {
 public:
  // Returns what hubs and apps need as ReplicaOptions::judged. Fails like start().
  static Result<std::vector<std::string>> judged_prefixes(const PostgresOptions& options);
  // Returns the SQL that prepares the database. It can be run again. Connects to nothing. Fails like start().
  static Result<std::string> setup_sql(const PostgresOptions& options);
  // Connects, and returns all that would keep the bridge from working. Changes nothing. Fails like start(),
  // with `network` or `timeout` if no server answers, and with `denied` if the login is refused.
  static Result<std::vector<PostgresProblem>> check(const PostgresOptions& options);
  // Like check(), but returns what works and may let edits reach further than intended.
  static Result<std::vector<PostgresProblem>> warnings(const PostgresOptions& options);
  // Connects, and tells the bridges of this database to reject the edit that PostgresStatus::stalled names by
  // this id. They do so at its next try, with the code `denied`. Returns the edit's keyspace. Fails like
  // check(), and with `invalid_argument` if no such edit is stalled.
  static Result<std::string> reject(const PostgresOptions& options, const std::string& id);

  // Starts the bridge on a thread of its own. Doesn't wait for PostgreSQL: until it can be reached, status()
  // has the reason. Fails with `invalid_argument` for wrong options.
  static Result<PostgresBridge> start(Replica& replica, PostgresOptions options);
  PostgresBridge(PostgresBridge&&) noexcept;
  PostgresBridge& operator=(PostgresBridge&&) noexcept;
  // Stops at once. The next bridge continues with the edits that have no verdict yet.
  ~PostgresBridge();

  // Waits until no edit waits here, and the documents show all that PostgreSQL had committed before the call.
  // Fails with `timeout`, which has the reason of status().
  Result<void> catch_up(std::chrono::milliseconds timeout) const;
  // Like catch_up(), but returns at once and gives the result to `done`.
  PendingCall catch_up_async(std::chrono::milliseconds timeout, Completion<void> done) const;
  PostgresStatus status() const;

 private:
  struct Impl;
  explicit PostgresBridge(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace syncline
