// Makes the calls of scenarios with the C++ library. tests/scenarios/README.md describes its lines.
//
// usage: scenario_driver HUB_URL
#include <cmath>
#include <condition_variable>
#include <cstdlib>
#include <deque>
#include <iostream>
#include <mutex>

#include "crdt/text_history.h"
#include "net/node.h"
#include "query/tables.h"
#include "store/expiry.h"
#include "store/grants.h"
#include "store/lease.h"
#include "tests/scenarios/drivers/cpp_writes.h"

namespace syncline::scenarios {
namespace {

constexpr std::chrono::seconds patience(30);

// Keeps the keys of each batch of a watch.
class WatchedKeys {
 public:
  WatchedKeys(Keyspace& keyspace, const std::string& prefix)
      : watch_(keyspace.watch(prefix, [this](const EventBatch& batch) {
          const std::lock_guard lock(mutex_);
          batches_.push_back(joined(batch.events, [](const Event& event) { return json_of(event.key); }));
          arrived_.notify_one();
        })) {}

  std::string next() {
    std::unique_lock lock(mutex_);
    if (!arrived_.wait_for(lock, patience, [this] { return !batches_.empty(); }))
      throw Error{Errc::timeout, "no batch came"};
    std::string keys = std::move(batches_.front());
    batches_.pop_front();
    return keys;
  }

 private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<std::string> batches_;
  Subscription watch_;
};

// What the calls of a scenario share.
struct Player {
  Replica replica = take(Replica::open({.judged = {"judged/"}}));
  Expiry expiry = take(Expiry::start(replica, R"({"play/*": {"expire": {"session/*": {"at": "/until"}}}})"));
  std::optional<Keyspace> shop;
  Version edit;
  Anchor anchor;
  TextHistory history;
  std::optional<WatchedKeys> watched;
  std::optional<Lease> lease;
};

auto writer(Step s) {
  return [s](Update& tx) {
    for (const document::JsonNode& each : s.writes()) writes.at(Step(each).text("call"))(tx, Step(each));
  };
}

operations::BoundedView bounded_of(Player& p, Step s) {
  if (!s.has("parent")) return p.shop->at<BoundedCounter>(s.key());
  return p.shop->at<OrMap>(s.key()).at<BoundedCounter>(s.text("child"));
}

void request(Player& p, Step s) {
  take(bounded_of(p, s).request(s.integer("amount")));
  take(bounded_of(p, s).wait_for_rights(s.integer("amount"), s.timeout()));
}

void type_undoably(Player& p, Step s) {
  p.history = TextHistory();
  take(p.shop->update(
      [&](Update& tx) { p.history.splice(tx.text(s.key()), s.position("at"), 0, s.text("text")); }));
}

const std::map<std::string, void (*)(Player&, Step)> commands = {
    {"open",
     [](Player& p, Step s) {
       take(p.shop.emplace(p.replica.keyspace(s.text("keyspace"))).wait_loaded(patience));
     }},
    {"update", [](Player& p, Step s) { take(p.shop->update(writer(s))); }},
    {"update_once", [](Player& p, Step s) { take(p.shop->update(s.text("token"), writer(s))); }},
    {"seed", [](Player& p, Step s) { take(p.shop->seed(writer(s))); }},
    {"agree", [](Player& p, Step s) { take(p.shop->agree(writer(s), patience)); }},
    {"catch_up", [](Player& p, Step) { take(p.shop->catch_up(patience)); }},
    {"text.anchor",
     [](Player& p, Step s) { p.anchor = take(p.shop->text(s.key()).anchor(s.position("at"))); }},
    {"text.type", type_undoably},
    {"text.undo",
     [](Player& p, Step s) { take(p.shop->update([&](Update& tx) { p.history.undo(tx.text(s.key())); })); }},
    {"rights.request", request},
    {"watch", [](Player& p, Step s) { p.watched.emplace(*p.shop, s.text("prefix")); }},
    {"grants.set",
     [](Player& p, Step s) {
       const Grants grants(p.replica, patience);
       take(s.json("role") == "null" ? grants.remove(s.text("keyspace"), s.text("user"))
                                     : grants.set(s.text("keyspace"), s.text("user"), s.text("role")));
     }},
    {"grants.delete",
     [](Player& p, Step s) { take(Grants(p.replica, patience).delete_keyspace(s.text("keyspace"))); }},
    {"presence.set", [](Player& p, Step s) { take(p.shop->set_presence(s.json("value"))); }},
    {"hold",
     [](Player& p, Step s) {
       p.lease.emplace(take(p.shop->hold(s.key(), s.value(), 2 * patience, s.timeout())));
     }},
    {"expiry.put",
     [](Player& p, Step s) {
       take(p.shop->update([&](Update& tx) { p.expiry.put(tx, s.key(), s.json("value"), s.ttl()); }));
     }},
    {"edits.put",
     [](Player& p, Step s) {
       p.edit = take(p.shop->update([&](Update& tx) { tx.doc(s.key()).put(s.json("value")); }));
     }},
    {"edits.dismiss", [](Player& p, Step s) { take(p.shop->dismiss_rejection(s.text("name"))); }},
    {"release", [](Player& p, Step) { p.lease.reset(); }},
};

std::string read_key(Player& p, Step s) {
  const auto all = take(document::JsonTree::parse(take(p.shop->to_json(s.key()))));
  const document::JsonNode* const found = all.root().member(s.key());
  return std::string(found != nullptr ? found->text() : "null");
}

std::string read_keys(Player& p, Step s) {
  std::vector<Value> keys;
  take(p.shop->for_each_key(s.text("prefix"), [&](std::string_view key, Type) {
    keys.emplace_back(key);
    return true;
  }));
  return joined(keys, json_of);
}

std::string read_document(Player& p, Step s) {
  return take(p.shop->doc(s.key()).at(s.text("pointer")).json()).value_or("null");
}

std::string read_spans(Player& p, Step s) {
  return joined(take(p.shop->text(s.key()).spans()), [](const TextSpan& span) {
    std::ostringstream out;
    out << R"({"begin":)" << span.range.begin << R"(,"end":)" << span.range.end << R"(,"attribute":)"
        << json_of(span.attribute) << R"(,"value":)" << json_of(span.value) << '}';
    return out.str();
  });
}

std::string read_rights(Player& p, Step s) {
  const auto member = [](const Holding& each) {
    return json_of(to_string(each.actor)).append(":").append(json_of(each.rights));
  };
  std::ostringstream out;
  out << R"({"available":)" << take(bounded_of(p, s).available()) << R"(,"holdings":)"
      << joined(take(bounded_of(p, s).holdings()), member, "{}") << '}';
  return out.str();
}

std::string renew(Player& p, Step s) {
  bool is_renewed = false;
  take(p.shop->update([&](Update& tx) { is_renewed = p.expiry.renew(tx, s.key(), s.ttl()); }));
  return json_of(is_renewed);
}

std::string read_unexpired(Player& p, Step s) {
  std::optional<std::string> json;
  take(p.shop->read([&](Reader& reader) {
    if (!p.expiry.is_over(reader, s.key())) json = reader.doc(s.key()).json();
  }));
  return json.value_or("null");
}

std::string read_file(Player& p, Step s) {
  const Attachment file = p.shop->file(s.text("file"));
  take(file.fetch(patience));
  return json_of(take(file.read()));
}

std::string run_query(Player& p, Step s) {
  Tables tables = take(Tables::open(p.replica, "scenario", s.json("declaration"), {.time_max = patience}));
  take(tables.wait_built(patience));
  return joined(take(tables.query(s.text("sql"), {s.value()})).rows,
                [](const std::vector<Value>& row) { return joined(row, json_of); });
}

const std::map<std::string, std::string (*)(Player&, Step)> questions = {
    {"get", read_key},
    {"keys", read_keys},
    {"doc.get", read_document},
    {"doc.json", read_document},
    {"keys_with_conflicts",
     [](Player& p, Step s) {
       return joined(take(p.shop->keys_with_conflicts(s.text("prefix"))),
                     [](const std::string& key) { return json_of(key); });
     }},
    {"doc.conflicts",
     [](Player& p, Step s) {
       return joined(take(p.shop->doc(s.key()).conflicts()),
                     [](const DocumentConflict& lost) { return json_of(lost.pointer); });
     }},
    {"doc.lost",
     [](Player& p, Step s) {
       return joined(take(p.shop->doc(s.key()).conflicts()),
                     [](const DocumentConflict& lost) { return lost.json; });
     }},
    {"doc.save",
     [](Player& p, Step s) {
       bool is_saved = false;
       take(p.shop->update([&](Update& tx) { is_saved = doc(tx, s).save(s.json("value"), s.json("base")); }));
       return json_of(is_saved);
     }},
    {"summary.median",
     [](Player& p, Step s) {
       return std::to_string(std::lround(take(p.shop->at<Histogram>(s.key()).quantile(0.5)).value()));
     }},
    {"text.spans", read_spans},
    {"text.find", [](Player& p, Step s) { return json_of(take(p.shop->text(s.key()).find(p.anchor))); }},
    {"actor", [](Player& p, Step) { return json_of(to_string(take(p.shop->reserve_actor()))); }},
    {"rights", read_rights},
    {"watch.next", [](Player& p, Step) { return p.watched->next(); }},
    {"expiry.renew", renew},
    {"expiry.get", read_unexpired},
    {"may_write", [](Player& p, Step s) { return json_of(take(p.shop->may_write(s.key()))); }},
    {"may_remove", [](Player& p, Step s) { return json_of(take(p.shop->may_remove(s.key()))); }},
    {"seal",
     [](Player& p, Step s) {
       std::string key;
       take(p.shop->update([&](Update& tx) { key = tx.seal(s.text("prefix"), s.json("value")); }));
       return json_of(key);
     }},
    {"edits.judged",
     [](Player& p, Step s) {
       const auto rejection = take(p.shop->judged(p.edit, s.timeout()));
       return rejection ? json_of(rejection->code) : json_of(nullptr);
     }},
    {"edits.waiting",
     [](Player& p, Step) {
       return joined(take(p.shop->waiting_edits()), [](const WaitingEdit& each) {
         std::string rows;
         append_edit_rows(rows, each.rows);
         return rows;
       });
     }},
    {"edits.rejections",
     [](Player& p, Step) {
       return joined(take(p.shop->rejections()), [](const Rejection& each) { return json_of(each.id); });
     }},
    {"query", run_query},
    {"file.attach",
     [](Player& p, Step s) { return json_of(take(p.shop->attach(s.text("text"), s.text("type")))); }},
    {"file.read", read_file},
    {"file.state", [](Player& p, Step s) { return json_of(name(p.shop->file(s.text("file")).state())); }},
    {"presence",
     [](Player& p, Step) {
       return joined(p.shop->others_present(), [](const PeerPresence& other) { return other.value; });
     }},
    {"grants.invite",
     [](Player& p, Step s) {
       return json_of(take(Grants(p.replica, patience).invite(s.text("keyspace"), s.text("role"))).code);
     }},
    {"grants.accept",
     [](Player& p, Step s) {
       return json_of(take(Grants(p.replica, patience).accept(s.text("code"))).role);
     }},
    {"grants.of",
     [](Player& p, Step s) {
       const auto member = [](const Grantee& each) { return json_of(each.user) + ':' + json_of(each.role); };
       return joined(take(Grants(p.replica, patience).of(s.text("keyspace"))), member, "{}");
     }},
    {"grants.mine",
     [](Player& p, Step s) {
       for (const Grant& each : Grants(p.replica).mine())
         if (each.keyspace == s.text("keyspace")) return json_of(each.role);
       return json_of(nullptr);
     }},
    {"start_over", [](Player& p, Step s) { return take(p.replica.start_over(s.text("keyspace"))); }},
};

std::string result_of(Player& player, Step step) {
  const std::string call = step.text("call");
  if (questions.contains(call)) return questions.at(call)(player, step);
  commands.at(writes.contains(call) ? "update" : call)(player, step);
  return "null";
}

void serve(const char* hub) {
  Player player;
  NodeOptions options;
  options.cluster = "default";
  options.attach = {hub};
  if (const char* const file = std::getenv("SCENARIO_TOKEN_FILE")) options.security.token = file;
  const Node node = take(Node::start(player.replica, options));
  std::vector<Value> calls;
  const auto offer = [&](const auto& table) {
    for (const auto& entry : table) calls.emplace_back(entry.first);
  };
  offer(writes);
  offer(commands);
  offer(questions);
  std::cout << joined(calls, json_of) << '\n';  // Reading flushes the output.
  for (std::string line; std::getline(std::cin, line);) {
    const auto step = take(document::JsonTree::parse(line));
    try {
      const std::string result = result_of(player, Step(step.root()));
      std::cout << R"({"result":)" << result << "}\n";
    } catch (const Error& error) {
      std::cout << R"({"error":)" << json_of(name(error.code)) << R"(,"detail":)" << json_of(error.detail)
                << "}\n";
    }
  }
}

}  // namespace
}  // namespace syncline::scenarios

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  syncline::scenarios::serve(argv[1]);
}
