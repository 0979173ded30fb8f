// What an app asks of a node that is running; see net/node.h.
#pragma once

#include <algorithm>
#include <array>
#include <functional>

#include "calls/table.h"
#include "net/node.h"

namespace syncline::calls {

inline std::string peers_json(const Node& node) {
  Json json;
  json["address"] = node.address();
  json["peers"] = Json::array();
  for (const PeerState& peer : node.peers()) {
    Json& shown = json["peers"].emplace_back();
    shown["address"] = peer.address;
    shown["name"] = peer.name;
    shown["connected"] = peer.state == PeerState::State::connected;
    shown["encrypted"] = peer.encrypted;
    shown["in_sync"] = peer.in_sync;
    shown["lacks_changes"] = peer.lag.changes;
    shown["last_error"] = peer.last_error;
  }
  return dump_json(json);
}

inline Json node_json(const NodeInfo& node) {
  Json json;
  json["store"] = node.store;
  json["name"] = node.name;
  json["address"] = node.address;
  json["hub"] = node.hub;
  json["tags"] = node.tags;
  return json;
}

inline std::string nodes_json(const Node& node) {
  Json json = Json::array();
  for (const NodeInfo& each : node.nodes()) json.push_back(node_json(each));
  return dump_json(json);
}

inline std::string node_event_json(const NodeEvent& event) {
  constexpr std::array kinds = {"appeared", "moved", "left", "tags_changed"};
  Json json;
  json["kind"] = kinds.at(static_cast<std::size_t>(event.kind));
  json["node"] = node_json(event.node);
  return dump_json(json);
}

inline Result<void> set_node_tags(const Call& call) {
  const Json& tags = call.json("tags");
  if (!tags.is_object() || !std::all_of(tags.begin(), tags.end(), std::mem_fn(&Json::is_string)))
    return failure(Errc::invalid_argument, R"(the tags must be an object of strings, such as {"zone":"a"})");
  return call.node().set_tags(tags.get<NodeTags>());
}

inline void add_tag_calls(CallTable& table) {
  table.record("NodeInfo", "A node that is connected to the cluster.",
               {{"store", "string", "The id of its store."},
                {"name", "string", "The name that it has proved, or an empty text."},
                {"address", "string", "Where peers can dial it, or an empty text."},
                {"hub", "string", "The store of a device's hub. It is empty for a hub."},
                {"tags", "object", "What it announces, as strings by their names."}});
  table.choice("NodeEventKind", "What has happened to a node.", Values::growing,
               {"appeared", "moved", "left", "tags_changed"});
  table.record("NodeEvent", "A change of another node.", {{"kind", "NodeEventKind"}, {"node", "NodeInfo"}});

  constexpr Parameter node{"node", Takes::node};
  table.answer({"node_list", "Returns the connected nodes, with their tags.", {node}, "[NodeInfo]"},
               [](const Call& call) { return nodes_json(call.node()); });
  table.watch({"node_watch", "Reports each change of another node in `node_list`.", {node}, "NodeEvent"},
              [](const Call& call, const Emit& emit) {
                return call.node().watch([emit](const NodeEvent& event) { emit(node_event_json(event)); });
              });
  table.answer({"node_set_tags", "Replaces the tags of this node.", {node, {"tags", Takes::json}}},
               set_node_tags);
}

inline void add_node_calls(CallTable& table) {
  table.record("NodePeer", "What a node knows about one peer.",
               {{"address", "string"},
                {"name", "string", "The name that the peer has proved, or an empty text."},
                {"connected", "bool"},
                {"encrypted", "bool"},
                {"in_sync", "bool"},
                {"lacks_changes", "integer", "How many changes the peer isn't known to have."},
                {"last_error", "string", "Why the last attempt or link ended, or an empty text."}});
  table.record(
      "NodePeers", "The peers of a node.",
      {{"address", "string", "Where peers can dial this node, or an empty text."}, {"peers", "[NodePeer]"}});

  constexpr Parameter node{"node", Takes::node};
  table.answer({"node_peers", "Returns the links, and the addresses without a link.", {node}, "NodePeers"},
               [](const Call& call) { return peers_json(call.node()); });
  table.wait(
      {"node_wait",
       "Waits until this replica and its peers have exchanged what they had at the call.",
       {node, {"strict", Takes::flag, "true"}}},
      [](const Call& call) {
        return call.node().wait_until_synced_with(call.timeout(), {call.flag("strict")});
      },
      [](const Call& call, const Done& done) {
        return call.node().wait_until_synced_async(call.timeout(), {call.flag("strict")}, done);
      });
  table.wait(
      {"node_wait_ready",
       "Waits until this replica has its cluster's data. A timeout says what is missing.",
       {node}},
      [](const Call& call) { return call.node().wait_until_ready(call.timeout()); },
      [](const Call& call, const Done& done) {
        return call.node().wait_until_ready_async(call.timeout(), done);
      });
  table.answer({"node_log_in", "Gives the device of a user a new token.", {node, {"token"}}},
               [](const Call& call) { return call.node().log_in(call.text("token")); });
  table.answer({"needs_login", "Returns whether this device needs a new token, now or soon.", {}, "bool"},
               [](const Call& call) { return Result<bool>(call.replica().needs_login()); });
  table.watch({"watch_login", "Reports that `needs_login` may have changed.", {}, "object"},
              [](const Call& call, const Emit& emit) {
                return call.replica().watch_login([emit] { emit(R"({"login":true})"); });
              });
  table.answer({"node_reload", "Reads the security files again.", {node}},
               [](const Call& call) { return call.node().reload(); });
  table.answer({"node_adopt",
                "Lets these devices bring this hub all that they have, once.",
                {node, {"names"}, any_keyspace, {"duration_ms", Takes::timeout, "3600000"}}},
               [](const Call& call) {
                 return call.node().adopt(call.text("names"), call.text("keyspace"),
                                          call.duration("duration_ms"));
               });
  table.answer(
      {"node_erase_by",
       "Removes what a name wrote, and returns the number of values.",
       {node, {"name"}, any_keyspace},
       "integer"},
      [](const Call& call) { return call.node().erase_by(call.text("name"), call.text("keyspace")); });
  table.answer(
      {"node_forget", "Stops dialling and missing a hub that is gone for good.", {node, {"address"}}},
      [](const Call& call) { return call.node().forget(call.text("address")); });
  table.answer({"node_bootstrap",
                "Lets this new hub begin a cluster. Returns false if it has found one.",
                {node},
                "bool"},
               [](const Call& call) { return call.node().bootstrap(); });
  constexpr Parameter patience{"within_ms", Takes::timeout, "5000"};
  table.answer(
      {"node_stop",
       "Stops the node. Fails unless a hub has this replica's writes in time. With `briefly`, waits a "
       "second, and fails only if the linked hubs lack data of a replica in memory.",
       {node, patience, {"briefly", Takes::flag, "false"}}},
      [](const Call& call) {
        return call.flag("briefly") ? call.node().checked_stop()
                                    : call.node().stop_within(call.duration("within_ms"));
      });
  table.answer({"node_leave",
                "Stops the node for good. Fails if data or a majority would be lost, unless it is forced.",
                {node, patience, {"force", Takes::flag, "false"}}},
               [](const Call& call) {
                 return call.node().leave_with(call.duration("within_ms"), {call.flag("force")});
               });
  table.answer({"node_pause", "Closes all links, and opens none until `node_resume`.", {node}},
               [](const Call& call) { call.node().pause(); });
  table.answer({"node_resume", "Ends a pause, and dials at once.", {node}},
               [](const Call& call) { call.node().resume(); });
  table.answer(
      {"node_reconnect", "Probes the links and dials again, because the network has changed.", {node}},
      [](const Call& call) { call.node().reconnect(); });
  table.answer({"node_sync_now", "Compares with all peers now instead of at the next tick.", {node}},
               [](const Call& call) { call.node().sync_now(); });
}

}  // namespace syncline::calls
