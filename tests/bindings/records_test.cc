// The records of the table of calls must have what the library really prints.
#include <gtest/gtest.h>

#include <string>

#include "calls/features/node.h"
#include "calls/table.h"
#include "store/attachments.h"
#include "store/edits/edits_json.h"

namespace syncline::test {
namespace {

const Json& table_of_calls() {
  static const Json table = Json::parse(calls::CallTable::all().description());
  return table;
}

void expect_type(const Json& json, std::string type) {
  SCOPED_TRACE(type + " " + json.dump());
  if (type.ends_with('?')) {
    if (json.is_null()) return;
    type.pop_back();
  }
  if (type.starts_with('[')) {
    ASSERT_TRUE(json.is_array() && !json.empty());
    for (const Json& each : json) expect_type(each, type.substr(1, type.size() - 2));
  } else if (table_of_calls()["choices"].contains(type)) {
    const Json& values = table_of_calls()["choices"][type]["values"];
    EXPECT_NE(std::find(values.begin(), values.end(), json), values.end());
  } else if (table_of_calls()["records"].contains(type)) {
    const Json& fields = table_of_calls()["records"][type]["fields"];
    EXPECT_EQ(json.size(), fields.size());
    for (const Json& field : fields) expect_type(json.at(field["name"].get<std::string>()), field["type"]);
  } else {
    const bool is_integer = type == "integer" || type == "time";
    EXPECT_TRUE(is_integer ? json.is_number_integer()
                           : json.type_name() == (type == "bool" ? "boolean" : type));
  }
}

void expect_text(const std::string& json, const char* type) { expect_type(Json::parse(json), type); }

TEST(Records, OfDeliveryHaveEachMemberAndEachCause) {
  for (std::uint64_t number = 0; number_of(obstacle_from(number)) == number; ++number) {
    const std::optional<Obstacle> obstacle = obstacle_from(number);
    expect_text(
        delivery_json(Delivery{.access = Access::read, .progress = PassProgress{}, .obstacle = obstacle}),
        "Delivery");
    const SetAside item{.obstacle = obstacle, .values = "{}", .files = {"a"}, .lost_by_hub = true};
    expect_text(set_aside_json({&item, 1}), "[SetAside]");
    const RefusedWork work{.obstacle = obstacle.value_or(Obstacle::quota)};
    expect_text(refused_work_json({&work, 1}), "[RefusedWork]");
  }
}

TEST(Records, OfNodesHaveEachKindOfEvent) {
  for (int number = 0; number <= static_cast<int>(NodeEvent::Kind::tags_changed); ++number)
    expect_text(calls::node_event_json({static_cast<NodeEvent::Kind>(number), {}}), "NodeEvent");
}

TEST(Records, OfLastCopiesHaveEachCause) {
  for (int number = 0; number <= static_cast<int>(LastCopy::Cause::set_aside); ++number) {
    const LastCopy copy{"shop", static_cast<LastCopy::Cause>(number), "reason", "remedy"};
    expect_text(last_copies_json({&copy, 1}), "[LastCopy]");
  }
}

TEST(Records, OfSummariesHaveEachKindOfProblem) {
  SyncSummary summary{.current_at = std::chrono::milliseconds(1)};
  for (int number = 0; number <= static_cast<int>(SyncProblem::Kind::set_aside); ++number)
    summary.problems.push_back(
        {static_cast<SyncProblem::Kind>(number), "shop", Obstacle::quota, "why", "how"});
  expect_text(summary_json(summary), "SyncSummary");
}

TEST(Records, OfFindingsHaveEachCode) {
  for (int number = 0; number <= static_cast<int>(Finding::Code::expiry_late); ++number) {
    const Finding finding{.code = static_cast<Finding::Code>(number), .cause = LinkFault::silent};
    expect_text(findings_json({&finding, 1}), "[Finding]");
  }
}

TEST(Records, OfFilesHaveEachMemberAndEachObstacle) {
  for (int number = 0; number <= static_cast<int>(FileObstacle::older_hub); ++number)
    expect_text(attachment_json(AttachmentStatus{.obstacle = static_cast<FileObstacle>(number)}),
                "FileStatus");
}

TEST(Records, OfGrantsAndEditsHaveEachMember) {
  using Kind = GrantRequest::Kind;
  const GrantAnswer answer{.grants = {Grant{.role = "owner"}},
                           .members = {{"ada", "owner"}, {"bob", ""}},
                           .deletion = {{"a"}, {"b"}, {"c"}},
                           .invitations = {OpenInvitation{}}};
  for (const auto& [kind, type] : {std::pair{Kind::set, "RoleChange"},
                                   {Kind::remove, "RoleChange"},
                                   {Kind::invite, "Invitation"},
                                   {Kind::accept, "Grant"},
                                   {Kind::members, "Grantees"},
                                   {Kind::delete_user, "UserDeletion"},
                                   {Kind::invitations, "OpenInvitations"}})
    expect_text(answer_json({kind}, answer), type);
  const EditsJson edits(calls::version_to_text);
  expect_text(edits.of(WaitingEdit{.rows = {EditRow{}}}), "WaitingEdit");
  expect_text(edits.of(Rejection{.rows = {EditRow{}}}), "Rejection");
}

TEST(Records, OfANodeHaveEachMember) {
  Replica replica = Replica::open().value();
  Node other = Node::start(replica, {.cluster = "shop", .listen = "127.0.0.1:0"}).value();
  Replica joining = Replica::open().value();
  Node node = Node::start(joining, {.cluster = "shop", .join = {other.address()}}).value();
  ASSERT_TRUE(node.wait_until_synced(std::chrono::seconds(30)));
  expect_text(calls::peers_json(node), "NodePeers");
}

}  // namespace
}  // namespace syncline::test
