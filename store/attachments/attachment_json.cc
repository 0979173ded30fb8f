// Renders the states of files for HTTP, C, Python and JavaScript.
#include "store/attachments.h"
#include "store/core/json/json.h"

namespace syncline {
namespace {

Json file_obstacle_json(FileObstacle obstacle) {
  return obstacle != FileObstacle::none ? Json(name(obstacle)) : Json();
}

Json file_json_of(const std::string& keyspace, FileObstacle obstacle) {
  Json json;
  json["keyspace"] = keyspace;
  json["obstacle"] = file_obstacle_json(obstacle);
  json["message"] = obstacle != FileObstacle::none ? Json(file_error(obstacle).detail) : Json();
  return json;
}

}  // namespace

std::string attachment_json(const AttachmentStatus& status) {
  Json json = file_json_of(status.file.keyspace, status.obstacle);
  json["reference"] = status.reference;
  json["state"] = name(status.state);
  json["size"] = status.file.size;
  json["bytes_done"] = status.bytes_done;
  json["copies"] = status.copies;
  json["readable"] = status.is_readable;
  json["pinned"] = status.is_pinned;
  return dump_json(json);
}

std::string attachment_json(std::span<const AttachmentReport> reports) {
  std::string text = "[";
  for (const AttachmentReport& report : reports) {
    Json json = file_json_of(report.keyspace, report.obstacle);
    json["files"] = report.files;
    json["bytes"] = report.bytes;
    json["unsent"] = report.unsent;
    json["unsent_bytes"] = report.unsent_bytes;
    json["fetching"] = report.fetching;
    json["missing"] = report.missing;
    json["refused"] = report.refused;
    json["damaged"] = report.damaged;
    json["unreferenced"] = report.unreferenced;
    json["set_aside"] = report.set_aside;
    json["turned_away"] = file_obstacle_json(report.turned_away);
    text.append(text.size() > 1 ? "," : "").append(dump_json(json));
  }
  return text + ']';
}

}  // namespace syncline
