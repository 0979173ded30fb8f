#include "service/cli/commands.h"

namespace syncline::service {

std::span<const Command> all_commands() {
  static const std::string asks = " json url data authority";
  static const std::string writes = " once confirm timeout" + asks;
  static const Command commands[] = {
      {"serve", "", "Run a daemon with a replica, HTTP and a dashboard",
       "data cluster http listen advertise join attach keyspaces memory-mib secret authority certificate key "
       "token-file tokens policy http-certificate http-key allow-origin",
       run_serve},
      {"status", "", "Show which peer lacks what", "wait-equal ready prefix" + asks, run_status},
      {"doctor", "", "Say what is wrong, and what to do", asks, run_doctor},
      {"doc get", "KEYSPACE KEY", "Print a JSON document", "pointer conflicts fresh" + asks, run_doc_get},
      {"doc put", "KEYSPACE KEY [JSON]", "Store any JSON as a document, by writing what differs",
       "file pointer base if-absent" + writes, run_doc_put},
      {"doc patch", "KEYSPACE KEY [JSON]", "Merge an object into a document, or apply a JSON Patch",
       "file pointer" + writes, run_doc_patch},
      {"doc list", "KEYSPACE [PREFIX]", "List documents", "fresh" + asks, run_doc_list},
      {"get", "KEYSPACE KEY", "Print a value as JSON", "writes fresh" + asks, run_get},
      {"list", "KEYSPACE [PREFIX]", "List keys with their types and values", "fresh" + asks, run_list},
      {"put", "KEYSPACE KEY JSON", "Give a key this value, by writing what differs",
       "type if-absent" + writes, run_put},
      {"add", "KEYSPACE KEY NUMBER", "Add to a counter", "type" + writes, run_add},
      {"erase", "KEYSPACE KEY", "Remove a key", writes, run_erase},
      {"update", "KEYSPACE", "Make one change of the operations on standard input", "seed" + writes,
       run_update},
      {"watch", "KEYSPACE [PREFIX]", "Print the data and each change, across restarts", "from exec" + asks,
       run_watch},
      {"export", "KEYSPACE [PREFIX]", "Print all keys as JSON", "fresh" + asks, run_export},
      {"import", "KEYSPACE [FILE]", "Put the keys of an export, or records as documents",
       "key-member key-prefix confirm timeout" + asks, run_import},
      {"hold", "KEYSPACE KEY -- COMMAND...", "Run a command while no other caller holds the key",
       "ttl timeout" + asks, run_hold},
      {"join", "ADDRESS", "Connect the daemon to a peer", asks, run_join},
      {"forget", "ADDRESS", "Stop dialling a peer that is gone for good", asks, run_forget},
      {"members", "[add|remove ID [LABEL]]", "Show or change which stores confirm writes", asks, run_members},
      {"voters", "KEYSPACE [ID...]", "Show or set the voters of an agreed keyspace", "found timeout" + asks,
       run_voters},
      {"vouch", "KEYSPACE", "Let a moved store vote again, while its daemon is stopped", "data", run_vouch},
      {"rejoin", "KEYSPACE", "Give up this copy of an agreed keyspace, and get it from peers", asks,
       run_rejoin},
      {"adopt", "NAMES KEYSPACE", "Take back from devices what the hubs have lost", asks, run_adopt},
      {"backup", "FILE", "Copy the store to a new file while it is in use", asks, run_backup},
      {"purge", "", "Remove erased and overwritten values from the files of the store", asks, run_purge},
      {"scrub", "", "Check the whole store for damage", asks, run_scrub},
      {"reload", "", "Read certificates, tokens and the policy again", asks, run_reload},
      {"completion", "bash|zsh", "Print the script by which a shell completes commands", "", run_completion},
      {"manual", "", "Print the source of the manual page", "", run_manual},
      {"version", "", "Print the version", "", run_version},
      {"help", "[COMMAND...]", "Explain a command and its options", "", run_help}};
  return commands;
}

std::span<const Option> all_options() {
  static constexpr Option options[] = {
      {"data", "DIR", "The data folder of the daemon (default ./syncline-data)"},
      {"url", "URL", "Call this daemon instead, with the token in SYNCLINE_TOKEN"},
      {"json", "", "Print the answer as JSON, for programs"},
      {"cluster", "NAME", "Only peers with this name may connect (default \"default\")"},
      {"http", "ADDRESS", "Where to serve HTTP (default 127.0.0.1:7947)"},
      {"listen", "ADDRESS", "Where peers connect (default 127.0.0.1:7946)"},
      {"advertise", "ADDRESS", "What peers shall dial, if it differs from --listen"},
      {"join", "ADDRESS,...", "Peers to connect to; one leads to all others"},
      {"attach", "ADDRESS,...", "Be a device of these hubs, instead of a hub"},
      {"keyspaces", "PREFIX,...", "Fetch only these keyspaces from peers (default all)"},
      {"memory-mib", "NUMBER", "Memory for caches and logs (default 256)"},
      {"secret", "FILE", "Encrypt links to peers with a shared secret"},
      {"authority", "FILE", "Trust certificates of this authority"},
      {"certificate", "FILE", "The certificate of this node"},
      {"key", "FILE", "The private key of --certificate"},
      {"token-file", "FILE", "The token of this device, instead of a certificate"},
      {"tokens", "FILE", "The tokens of callers and devices; turns HTTPS on"},
      {"policy", "FILE", "What each caller and device may do"},
      {"http-certificate", "FILE", "The certificate for HTTPS (default --certificate)"},
      {"http-key", "FILE", "The private key of --http-certificate"},
      {"allow-origin", "ORIGIN,...", "Let these web pages call, like https://shop.example"},
      {"wait-equal", "DURATION", "Wait so long for all peers to be equal, like 10s"},
      {"ready", "", "Only ask whether the daemon can serve, as a health check"},
      {"prefix", "TEXT", "Show only the keyspaces that begin so"},
      {"writes", "", "Show who wrote each part, and which concurrent write won"},
      {"fresh", "DURATION", "First catch up with a majority of the members, in this time"},
      {"type", "TYPE", "The data type, like pn_counter, lww_map or mv_register"},
      {"file", "FILE", "Read the JSON from this file (default standard input)"},
      {"pointer", "POINTER", "One place in the document, like /lines/0/item"},
      {"base", "FILE", "Write only what differs from this JSON, which you read earlier"},
      {"conflicts", "", "Show the values that lost against concurrent writes"},
      {"if-absent", "", "Write only if the key does not exist"},
      {"seed", "", "Write defaults, which exist once however many daemons write them"},
      {"key-member", "NAME", "Read an array of records or JSON Lines; this member has the key"},
      {"key-prefix", "TEXT", "Begin each imported key with this text, like order/"},
      {"once", "TOKEN", "Ignore repetitions of the write that have this token"},
      {"confirm", "N|majority|all", "Wait until so many members have the write on disk"},
      {"timeout", "DURATION", "How long to wait for peers (default 5s; hold has no limit)"},
      {"from", "CURSOR", "Go on after a cursor that --json printed"},
      {"exec", "COMMAND", "Run a shell command for each event, with JSON as its input"},
      {"ttl", "DURATION", "The key is free so long after its holder died (default 10s)"},
      {"found", "", "Create the keyspace, with this daemon as its only voter"}};
  return options;
}

}  // namespace syncline::service
