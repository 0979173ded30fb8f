// The story of a feed. People post, like and follow on a phone and a laptop that aren't connected.
#include <cstdio>
#include <string>

#include "demos/stories/meeting.h"

namespace {

using stories::check;
using stories::meet;
using stories::must;
using stories::say;
using syncline::Keyspace;
using syncline::OrMap;
using syncline::PnCounter;
using syncline::Update;
using Line = syncline::LwwRegister<std::string>;
using People = syncline::OrSet<std::string>;   // Adding wins.
using Readers = syncline::RwSet<std::string>;  // Removing wins.

std::string names(const std::vector<std::string>& all) {
  std::string text;
  for (const std::string& name : all) text += " " + name;
  return text.empty() ? " nobody" : text;
}

void post(Keyspace& feed, const char* id, const char* text) {
  must(feed.update([&](Update& tx) {
    auto entry = tx.at<OrMap>("user/ada").at<OrMap>("posts").at<OrMap>(id);
    entry.at<Line>("text").set(text);
    entry.at<PnCounter>("likes").add(1);  // Ada likes her own posts.
  }));
}

void like(Keyspace& feed, const char* id, int times) {
  must(feed.update([&](Update& tx) {
    tx.at<OrMap>("user/ada").at<OrMap>("posts").at<OrMap>(id).at<PnCounter>("likes").add(times);
  }));
}

}  // namespace

int main(int argc, char** argv) {
  stories::take_no_arguments(argc, argv,
                             "People post, like and follow on a phone and a laptop that aren't connected.");
  auto phone_replica = stories::open();
  auto laptop_replica = stories::open();
  auto phone = phone_replica.keyspace("feed");
  auto laptop = laptop_replica.keyspace("feed");

  say("Ada posts twice. Bob follows her and may read her diary.");
  post(phone, "1", "Hello");
  post(phone, "2", "Rain again");
  must(phone.update([](Update& tx) {
    tx.at<OrMap>("user/ada").at<People>("followers").insert("bob");
    tx.at<OrMap>("user/ada").at<Readers>("diary readers").insert("bob");
  }));
  meet(phone_replica, laptop_replica);

  say("Ada's phone is offline. She deletes post 1 and removes Bob from both lists.");
  must(phone.update([](Update& tx) {
    auto ada = tx.at<OrMap>("user/ada");
    ada.at<OrMap>("posts").erase("1");
    ada.at<People>("followers").erase("bob");
    ada.at<Readers>("diary readers").erase("bob");
  }));
  say("Meanwhile, on the laptop: three people like post 1, two like post 2, and Bob is added to both lists.");
  like(laptop, "1", 3);
  like(laptop, "2", 2);
  must(laptop.update([](Update& tx) {
    tx.at<OrMap>("user/ada").at<People>("followers").insert("bob");
    tx.at<OrMap>("user/ada").at<Readers>("diary readers").insert("bob");
    tx.at<OrMap>("user/ada").at<OrMap>("about").at<Line>("city").set("Ghent");
  }));
  must(phone.update(
      [](Update& tx) { tx.at<OrMap>("user/ada").at<OrMap>("about").at<Line>("language").set("Dutch"); }));

  say("Phone and laptop connect.");
  meet(phone_replica, laptop_replica);
  std::printf("%s\n", must(phone.to_json()).c_str());

  const auto ada = phone.at<OrMap>("user/ada");
  const auto first = ada.at<OrMap>("posts").at<OrMap>("1");
  check(must(first.at<PnCounter>("likes").total()) == 3 && !must(first.at<Line>("text").value()),
        "of post 1 the three likes are left that the deletion hadn't seen; its text and the like before are "
        "gone");
  check(must(ada.at<OrMap>("posts").at<OrMap>("2").at<PnCounter>("likes").total()) == 3,
        "post 2 has all three likes");
  const auto followers = must(ada.at<People>("followers").elements());
  std::printf("  followers:%s\n", names(followers).c_str());
  check(followers.size() == 1, "Bob follows Ada, because adding wins in this set");
  const auto readers = must(ada.at<Readers>("diary readers").elements());
  std::printf("  diary readers:%s\n", names(readers).c_str());
  check(readers.empty(), "Bob may not read the diary, because removing wins in this set");
  check(must(ada.at<OrMap>("about").children()).size() == 2,
        "both wrote about Ada at the same time, and her page has both entries");
  check(phone.digests() == laptop.digests(), "phone and laptop are equal");

  say("The laptop, which now knows of the removal, adds Bob to the diary readers again.");
  must(
      laptop.update([](Update& tx) { tx.at<OrMap>("user/ada").at<Readers>("diary readers").insert("bob"); }));
  meet(phone_replica, laptop_replica);
  check(must(ada.at<Readers>("diary readers").contains("bob")),
        "Bob may read the diary: an addition after the removal counts");
  return stories::outcome();
}
