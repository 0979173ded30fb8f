// The examples of docs/types and docs/apps/presence.md.
#define SYNCLINE_NO_MISUSE_WARNINGS  // Leave this out in your app.
#include <syncline/crdt.h>
#include <syncline/store.h>

#include <cmath>
#include <iostream>

using namespace syncline;

// Passes on what one end of a link has to send. Returns whether there was anything.
bool carry(Replica::Link& from, Replica::Link& to) {
  from.run();
  bool carried = false;
  while (auto frame = from.send()) carried = to.receive(*frame).has_value();
  return carried;
}

int example_0() {
  std::cout << std::boolalpha;
  const ActorId a{{1}}, b{{2}};  // Two writers, for types outside a keyspace.

  auto laptop = Replica::open(), tablet = Replica::open();
  if (!laptop || !tablet) return 1;
  Keyspace shop = laptop->keyspace("shop");
  Keyspace adas = laptop->keyspace("shared"), bobs = tablet->keyspace("shared");

  // The replicas hear from each other only during sync().
  auto here = laptop->connect({}, [] {}), there = tablet->connect({}, [] {});
  const auto sync = [&] {
    while (carry(*here, *there) || carry(*there, *here) || adas.version() != bobs.version()) {
    }
  };

  {
PnCounter ada, bob;
bob.merge(*ada.add(a, 5));
const auto reset = ada.reset(a);   // Ada sees 5...
const auto more = *bob.add(b, 2);  // ...and not Bob's 2.
ada.merge(more), bob.merge(reset);
std::cout << ada.total() << '\n';  // Prints: 2
std::cout << bob.total() << '\n';  // Prints: 2
}
{
OrSet<std::string> ada, bob;
bob.merge(ada.insert(a, "milk"));
const auto gone = ada.erase(a, "milk");
const auto back = bob.insert(b, "milk");  // Ada never saw this one.
ada.merge(back), bob.merge(gone);
std::cout << ada.contains("milk") << '\n';  // Prints: true
}
{
GSet<std::string> ada, bob;
const auto milk = ada.insert(a, "milk");
const auto eggs = bob.insert(b, "eggs");
ada.merge(eggs), bob.merge(milk);
for (const auto& item : bob.elements()) std::cout << item << ' ';  // Prints: eggs milk
}
{
RwSet<std::string> ada, bob;
bob.merge(ada.insert(a, "carl"));
const auto gone = ada.erase(a, "carl");
const auto back = bob.insert(b, "carl");  // At once: it loses.
ada.merge(back), bob.merge(gone);
std::cout << ada.contains("carl") << '\n';  // Prints: false
ada.merge(bob.insert(b, "carl"));  // Bob has seen the erasure: it counts.
std::cout << ada.contains("carl") << '\n';  // Prints: true
}
{
LwwRegister<std::string> ada, bob;
const auto red = ada.set(a, 5, "red");
const auto blue = bob.set(b, 6, "blue");
ada.merge(blue), bob.merge(red);
std::cout << *ada.value() << '\n';  // Prints: blue
std::cout << *bob.value() << '\n';  // Prints: blue
}
{
MvRegister<std::string> ada, bob;
const auto red = ada.set(a, "red");
const auto blue = bob.set(b, "blue");
ada.merge(blue), bob.merge(red);
for (const auto& value : ada.values()) std::cout << value << ' ';  // Prints: blue red
bob.merge(ada.set(a, "purple"));
for (const auto& value : bob.values()) std::cout << value << ' ';  // Prints: purple
}
{
MaxRegister<std::int64_t> ada, bob;
const auto seven = ada.set(a, 7);
const auto nine = bob.set(b, 9);
ada.merge(nine), bob.merge(seven);
ada.set(a, 8);  // Changes nothing, and returns an empty delta.
std::cout << *ada.value() << '\n';  // Prints: 9
}
{
EwFlag ada, bob;
bob.merge(ada.enable(a));
const auto off = ada.disable(a);
const auto on = bob.enable(b);
ada.merge(on), bob.merge(off);
// A DwFlag would be off.
std::cout << ada.enabled() << '\n';  // Prints: true
}
{
LwwMap<std::string> ada, bob;
bob.merge(ada.set(a, 1, "name", "Ada"));
const auto erased = ada.erase(a, "name");
const auto written = bob.set(b, 1, "name", "Ada L.");
ada.merge(written), bob.merge(erased);
std::cout << *ada.find("name") << '\n';  // Prints: Ada L.
}
{
OrMap ada, bob;
const auto put = [](OrMap& map, const ActorId& who, const char* field) {
  return *map.update(who, 1, [field](auto& root) {
    root.template at<OrMap>("address").template at<EwFlag>(field).enable();
  });
};
bob.merge(put(ada, a, "city"));
const auto erased = *ada.update(a, 2, [](auto& root) { root.erase("address"); });
const auto street = put(bob, b, "street");
ada.merge(street), bob.merge(erased);
for (const auto& [name, type] : ada.at<OrMap>("address").children())
  std::cout << name << ' ';  // Prints: street
std::cout << (ada == bob) << '\n';  // Prints: true
}
{
Uniques ada, bob;
for (const char* visitor : {"carl", "dora"}) ada.add(a, visitor);
for (const char* visitor : {"dora", "emil"}) bob.add(b, visitor);
ada.merge(bob), bob.merge(ada);  // Dora counts once.
std::cout << ada.count() << '\n';  // Prints: 3
std::cout << bob.count() << '\n';  // Prints: 3
}
{
Uniques monday, tuesday;
monday.add(a, "carl"), monday.add(a, "dora");
tuesday.add(a, "dora");
UniquesSummary both = monday.summary();
both.add(tuesday.summary());
std::cout << both.count() << '\n';  // Prints: 2
}
{
Histogram ada, bob;
const auto fast = *ada.add(a, 10);  // Milliseconds.
Distribution several;
for (const double time : {20, 30}) several.add(time);
const auto slow = bob.add(b, several);
ada.merge(slow), bob.merge(fast);
std::cout << ada.count() << '\n';  // Prints: 3
std::cout << std::round(*ada.quantile(0.5)) << '\n';  // Prints: 20
std::cout << std::round(*bob.distribution().max()) << '\n';  // Prints: 30
}

  return 0;
}
int example_1() {
  std::cout << std::boolalpha;
  const ActorId a{{1}}, b{{2}};  // Two writers, for types outside a keyspace.

  auto laptop = Replica::open(), tablet = Replica::open();
  if (!laptop || !tablet) return 1;
  Keyspace shop = laptop->keyspace("shop");
  Keyspace adas = laptop->keyspace("shared"), bobs = tablet->keyspace("shared");

  // The replicas hear from each other only during sync().
  auto here = laptop->connect({}, [] {}), there = tablet->connect({}, [] {});
  const auto sync = [&] {
    while (carry(*here, *there) || carry(*there, *here) || adas.version() != bobs.version()) {
    }
  };

  adas.set_presence(R"({"viewing":"order/7"})");
while (bobs.others_present().empty()) sync();  // An app calls watch_presence() instead.
for (const PeerPresence& other : bobs.others_present())
  std::cout << other.value << '\n';  // Prints: {"viewing":"order/7"}

  return 0;
}
int example_2() {
  std::cout << std::boolalpha;
  const ActorId a{{1}}, b{{2}};  // Two writers, for types outside a keyspace.

  auto laptop = Replica::open(), tablet = Replica::open();
  if (!laptop || !tablet) return 1;
  Keyspace shop = laptop->keyspace("shop");
  Keyspace adas = laptop->keyspace("shared"), bobs = tablet->keyspace("shared");

  // The replicas hear from each other only during sync().
  auto here = laptop->connect({}, [] {}), there = tablet->connect({}, [] {});
  const auto sync = [&] {
    while (carry(*here, *there) || carry(*there, *here) || adas.version() != bobs.version()) {
    }
  };

  BoundedCounter ada, bob;
bob.merge(*ada.add(a, 3)), bob.merge(*ada.give(a, b, 1));
std::cout << ada.spend(a, 2).has_value() << '\n';  // Prints: true
std::cout << bob.spend(b, 1).has_value() << '\n';  // Prints: true
// Bob hasn't heard that Ada sold two, and yet he may not sell them.
std::cout << bob.total() << '\n';  // Prints: 2
std::cout << (bob.spend(b, 1).error().code == Errc::no_rights) << '\n';  // Prints: true
adas.update([](Update& tx) { tx.at<BoundedCounter>("stock").add(10); });
sync();
const auto stock = bobs.at<BoundedCounter>("stock");
if (!stock.request(4)) return 1;  // Asks the peers that are linked, and returns at once.
sync();
if (stock.wait_for_rights(4, std::chrono::seconds(5)))
  bobs.update([](Update& tx) { tx.at<BoundedCounter>("stock").spend(4); });
std::cout << *stock.total() << '\n';  // Prints: 6

  return 0;
}
int example_3() {
  std::cout << std::boolalpha;
  const ActorId a{{1}}, b{{2}};  // Two writers, for types outside a keyspace.

  auto laptop = Replica::open(), tablet = Replica::open();
  if (!laptop || !tablet) return 1;
  Keyspace shop = laptop->keyspace("shop");
  Keyspace adas = laptop->keyspace("shared"), bobs = tablet->keyspace("shared");

  // The replicas hear from each other only during sync().
  auto here = laptop->connect({}, [] {}), there = tablet->connect({}, [] {});
  const auto sync = [&] {
    while (carry(*here, *there) || carry(*there, *here) || adas.version() != bobs.version()) {
    }
  };

  adas.update([](auto& tx) { tx.doc("order/7").put(R"({"status":"open","lines":[{"id":1,"item":"tea"}]})"); });
adas.update([](auto& tx) { tx.doc("order/7").at("/lines/0/item").set("jam"); });
auto order = adas.doc("order/7").json();  // Result<std::optional<std::string>>
std::cout << **order << '\n';  // Prints: {"lines":[{"id":1,"item":"jam"}],"status":"open"}
sync();
adas.update([](auto& tx) { tx.doc("order/7").at("/status").set("paid"); });
bobs.update([](auto& tx) { tx.doc("order/7").at("/lines").push_back(R"({"id":2,"item":"tea"})"); });
sync();
std::cout << **bobs.doc("order/7").json() << '\n';
// Prints: {"lines":[{"id":1,"item":"jam"},{"id":2,"item":"tea"}],"status":"paid"}
adas.update([](auto& tx) { tx.doc("order/7").at("/status").set("sent"); });
bobs.update([](auto& tx) { tx.doc("order/7").at("/status").set("cancelled"); });
sync();
for (const DocumentConflict& lost : *adas.doc("order/7").conflicts())
  std::cout << lost.pointer << '\n';  // Prints: /status

adas.update([](auto& tx) { tx.doc("order/7").at("/status").set("open"); });
std::cout << (*adas.doc("order/7").conflicts()).size() << '\n';  // Prints: 0
adas.update([](auto& tx) { tx.doc("post/1").put(R"({"body":"Fresh figs","likes":0})"); });
sync();
adas.update([](auto& tx) {
  tx.doc("post/1").at("/body").text().insert(6, "ripe ");
  tx.doc("post/1").at("/likes").counter().add(1);
});
bobs.update([](auto& tx) {
  tx.doc("post/1").at("/body").text().insert(10, "!");
  tx.doc("post/1").at("/likes").counter().add(1);
});
sync();
std::cout << **adas.doc("post/1").json() << '\n';  // Prints: {"body":"Fresh ripe figs!","likes":2}
const std::optional<std::string> base = *adas.doc("order/7").json();  // The form opens.
bobs.update([](auto& tx) { tx.doc("order/7").at("/lines/1").erase(); });
sync();

const std::string edited = R"({"status":"paid","lines":[{"id":1,"item":"jam"},{"id":2,"item":"tea"}]})";
bool is_saved = false;
adas.update([&](auto& tx) { is_saved = tx.doc("order/7").save(edited, base); });
std::cout << is_saved << '\n';  // Prints: true
std::cout << **adas.doc("order/7").json() << '\n';  // Prints: {"lines":[{"id":1,"item":"jam"}],"status":"paid"}
const std::optional<std::string> shown = *adas.doc("order/7").json();
bobs.update([](auto& tx) { tx.erase("order/7"); });
sync();

adas.update([&](auto& tx) { is_saved = tx.doc("order/7").save(R"({"status":"sent"})", shown); });
std::cout << is_saved << '\n';  // Prints: false
const auto written = adas.update([](auto& tx) { tx.doc("order/7").at("/status").set("sent"); });
std::cout << syncline::name(written.error().code) << '\n';  // Prints: invalid_argument
const Subscription watch = shop.watch("order/", [](const EventBatch& batch) {
  for (const Event& event : batch.events) std::cout << event.patch << '\n';
});
shop.update([](auto& tx) { tx.doc("order/8").put(R"({"status":"open"})"); });
// Prints: [{"op":"add","path":"","value":{"status":"open"}}]
shop.update([](auto& tx) { tx.doc("order/8").at("/status").set("paid"); });
// Prints: [{"op":"replace","path":"/status","value":"paid"}]

  return 0;
}
int example_4() {
  std::cout << std::boolalpha;
  const ActorId a{{1}}, b{{2}};  // Two writers, for types outside a keyspace.

  auto laptop = Replica::open(), tablet = Replica::open();
  if (!laptop || !tablet) return 1;
  Keyspace shop = laptop->keyspace("shop");
  Keyspace adas = laptop->keyspace("shared"), bobs = tablet->keyspace("shared");

  // The replicas hear from each other only during sync().
  auto here = laptop->connect({}, [] {}), there = tablet->connect({}, [] {});
  const auto sync = [&] {
    while (carry(*here, *there) || carry(*there, *here) || adas.version() != bobs.version()) {
    }
  };

  const auto defaults = [](Update& tx) {
  tx.text("note").assign("Welcome!");
  tx.reg("theme").set("light");
};
adas.seed(defaults);
adas.update([](Update& tx) { tx.reg("theme").set("dark"); });
bobs.seed(defaults);  // Later, on a new device.
sync();
std::cout << *bobs.to_json() << '\n';  // Prints: {"note":"Welcome!","theme":"dark"}

  return 0;
}
int example_5() {
  std::cout << std::boolalpha;
  const ActorId a{{1}}, b{{2}};  // Two writers, for types outside a keyspace.

  auto laptop = Replica::open(), tablet = Replica::open();
  if (!laptop || !tablet) return 1;
  Keyspace shop = laptop->keyspace("shop");
  Keyspace adas = laptop->keyspace("shared"), bobs = tablet->keyspace("shared");

  // The replicas hear from each other only during sync().
  auto here = laptop->connect({}, [] {}), there = tablet->connect({}, [] {});
  const auto sync = [&] {
    while (carry(*here, *there) || carry(*there, *here) || adas.version() != bobs.version()) {
    }
  };

  adas.update([](Update& tx) { tx.text("note").insert(0, "Buy milk"); });
sync();
adas.update([](Update& tx) { tx.text("note").insert(4, "oat "); });  // Both are offline.
bobs.update([](Update& tx) { tx.text("note").assign("Get milk today"); });
sync();
std::cout << *adas.text("note").str() << '\n';  // Prints: Get oat milk today
const Anchor cursor = *adas.text("note").anchor(12);  // Behind "milk".
bobs.update([](Update& tx) { tx.text("note").erase(0, 4); });
sync();
adas.update([&](Update& tx) {
  TextWriter note = tx.text("note");
  note.insert(note.find(cursor), "!");
});
std::cout << *adas.text("note").str() << '\n';  // Prints: oat milk! today
std::string shown = *adas.text("note").str();
const Subscription watch = adas.watch("note", [&](const EventBatch& batch) {
  for (const Event& event : batch.events)
    for (const TextEdit& edit : event.text) shown.replace(edit.at, edit.erased, edit.inserted);
});
adas.update([](Update& tx) { tx.text("note").mark({0, 8}, "bold", true); });
bobs.update([](Update& tx) { tx.text("note").insert(3, "meal"); });
sync();
const TextSpan span = (*bobs.text("note").spans()).front();
std::cout << span.attribute << ' ' << span.range.begin << ' ' << span.range.end << '\n';  // Prints: bold 0 12
TextHistory history;
adas.update([&](Update& tx) { history.splice(tx.text("note"), 0, 7, "soy"); });
bobs.update([](Update& tx) { tx.text("note").erase(13, 6); });
sync();
adas.update([&](Update& tx) { history.undo(tx.text("note")); });
std::cout << *adas.text("note").str() << '\n';  // Prints: oatmeal milk!
adas.update([](Update& tx) {
  for (const char* thing : {"tea", "milk", "bread"}) tx.list("buy").push_back(thing);
});
sync();
adas.update([](Update& tx) { tx.list("buy").move(2, 0); });  // Both are offline.
bobs.update([](Update& tx) { tx.list("buy").set(2, "rye bread"); });
sync();
std::cout << *adas.to_json("buy") << '\n';  // Prints: {"buy":["rye bread","tea","milk"]}
adas.update([](Update& tx) {
  tx.list("todo").insert<OrMap>(0).at<Text>("title").assign("Call Bob");
  tx.list("todo").edit<OrMap>(0).at<EwFlag>("done").enable();
});
const ListView todo = adas.list("todo");
const ListItem first = (*todo.items()).front();
std::cout << *todo.at<OrMap>(first.id).at<Text>("title").str() << '\n';  // Prints: Call Bob
std::cout << *adas.to_json("todo") << '\n';  // Prints: {"todo":[{"done":true,"title":"Call Bob"}]}

  return 0;
}
int main() { return example_0() || example_1() || example_2() || example_3() || example_4() || example_5(); }
