// The lines of the manual about attachments, expiry, grants and rules.
#include <syncline/store.h>
#include <syncline/store/expiry.h>
#include <syncline/store/grants.h>

#include <iostream>
#include <sstream>

using namespace std::chrono_literals;
using namespace syncline;

int main() {
  Replica replica = Replica::open({.path = "features.db"}).value();
  Keyspace shop = replica.keyspace("shop"), edge = replica.keyspace("edge"),
           project = replica.keyspace("project");
  std::istringstream stream("picture");

  const std::string reference = shop.attach(stream, "image/png").value();
  shop.update([&](Update& tx) { tx.map("tea").set("photo", reference); }).value();

  const Attachment photo = shop.file(reference);
  const Result<void> fetched = photo.fetch(std::chrono::seconds(30));
  const std::string content = fetched ? photo.read().value() : "";

  const char* rules = R"({"edge": {"expire": {"session/*": {"at": "/until"}}}})";
  syncline::Expiry expiry = syncline::Expiry::start(replica, rules).value();
  edge.update([&](auto& tx) { expiry.put(tx, "session/f3a9", R"({"user":"ada"})", 30min); }).value();

  std::optional<std::string> session;
  const auto renewed = edge.update([&](auto& tx) {
    if (expiry.renew(tx, "session/f3a9", 30min)) session = tx.doc("session/f3a9").json();
  });

  syncline::Grants grants(replica);
  auto given = grants.set("project/ada/plans", "bob", "editor");
  auto invitation = grants.invite("project/ada/plans", "viewer");

  const bool may_edit = project.may_write("comment/bob/1").value();
  const auto written = project.update([](auto& tx) { tx.doc("issue/4").put(R"({"title":17})"); });

  std::cout << content << ' ' << session.value() << '\n';
  return renewed && may_edit && written && !given && !invitation ? 0 : 1;  // Grants need a hub.
}
