// A hub H and two devices X and Y that seed, edit and erase defaults, with real engines and sessions.
//
// Each seed and each edit has a letter. It writes this letter to a text, a list and a register, and adds a
// bit of its own to a counter. An erasure removes the letters that its store sees. In the end, every store
// must have each other letter exactly once, and the register must show the newest edit.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "sim/rng.h"
#include "store/reader.h"
#include "store/update.h"
#include "sync/seed.h"
#include "tests/sync/border.h"

namespace syncline::seeding {

enum Who : std::uint8_t { h, x, y };
enum class Act : std::uint8_t {
  seed,
  seed_other,
  edit,
  erase,
  meet,
  begin_meeting,
  cut,
  restart,
  damage,
  purge
};

struct Step {
  Who who;
  Act act;
};
using Path = std::vector<Step>;

inline std::string describe(const Path& path) {
  static constexpr const char* acts[] = {
      " seeds A",          " seeds B",      " edits",    " erases",       " meets H",
      " begins to meet H", " cuts its log", " restarts", " loses leaves", " purges"};
  std::string text;
  for (const auto& [who, act] : path)
    text += "HXY"[who] + std::string(acts[static_cast<std::size_t>(act)]) + "; ";
  return text;
}

struct Scene {
  Access access = Access::carry;  // What the hub lets the devices do.
  bool copies = false;            // X and Y write under one actor.
  bool nameless = false;          // A device learns its name when it first meets the hub.
  bool loses_seeds = false;       // Until the last step, no seed that a device pushes reaches the hub.
  std::size_t frames = 12;        // After so many, a meeting that only begins stands still.
  Path start;                     // Comes before each path.
  Path steps;                     // What a path may consist of.
  bool writes_defaults = false;   // A planted defect: a store writes the defaults that it doesn't see.
};

inline std::int64_t bit_of(char letter) { return std::int64_t{1} << (letter - 'A'); }

inline void write_letter(Transaction& transaction, char letter) {
  Update tx(transaction);
  const std::string text(1, letter);
  tx.text("note").insert(tx.text("note").size(), text);
  tx.list("folders").insert<Text>(0).insert(0, text);
  tx.counter("credits").add(bit_of(letter));
  tx.reg("theme").set(text);
}

inline Seed seed_of(char letter, std::string_view keyspace = "shop") {
  return *Seed::make(keyspace, {}, [letter](Transaction& tx) { write_letter(tx, letter); });
}

// A connection that can stand still, and that ends if the device moves its changes to a fresh actor.
class Meeting {
 public:
  Meeting(TestClock& clock, Peer& hub, Peer& device, AccessRules rules, bool loses_seeds)
      : clock_(clock), ends_{&hub, &device}, loses_seeds_(loses_seeds) {
    for (std::size_t i = 0; i < 2; ++i) {
      const SessionSetup options{.node = ends_[i]->node, .chunk_bytes = 1, .relay = false};
      sessions_[i] = std::make_unique<Session>(*ends_[i]->engine, with_role(options, i), clock.now);
    }
    sessions_[0]->limit_peer(std::move(rules));
  }

  // Moves at most so many frames, for at most three seconds. Returns false if the link has ended.
  bool run(std::size_t frames = ~std::size_t{0}) {
    for (int pause = 0; pause < 12; ++pause) {
      for (bool any = true; any;) {
        any = false;
        for (std::size_t from = 0; from < 2; ++from) {
          if (frames == 0) return true;
          const auto frame = sessions_[from]->poll_frame(clock_.now);
          if (!frame) continue;
          any = true, --frames;
          if (!deliver(from, *frame)) return false;
        }
      }
      if (sessions_[0]->in_sync() && sessions_[1]->in_sync()) break;
      clock_.pass(std::chrono::milliseconds(250));
      for (const auto& session : sessions_) session->handle_timeout(clock_.now);
    }
    return true;
  }

 private:
  static SessionSetup with_role(SessionSetup options, std::size_t end) {
    options.attached = end == 1;
    return options;
  }

  bool deliver(std::size_t from, const std::string& frame) {
    const auto without_seeds = [](Message& message) {
      if (auto* const push = std::get_if<Push>(&message))
        std::erase_if(push->changes, [](const ChangeView& change) { return change.hlc == 0; });
      return true;
    };
    for (const std::string& each :
         loses_seeds_&& from == 1 ? surgeon_.operate(frame, without_seeds) : std::vector{frame}) {
      const auto taken = sessions_[1 - from]->handle_frame(clock_.now, each);
      ends_[1 - from]->persist();
      if (taken) continue;
      EXPECT_EQ(taken.error().code, Errc::closed) << to_string(taken.error());
      return false;
    }
    return true;
  }

  TestClock& clock_;
  std::array<Peer*, 2> ends_;
  bool loses_seeds_;
  std::array<std::unique_ptr<Session>, 2> sessions_;
  FrameSurgeon surgeon_;
};

class World {
 public:
  explicit World(const Scene& scene)
      : scene_(scene),
        loses_seeds_(scene.loses_seeds),
        peers_{Peer(1, {}, true), Peer(2, {}, true), Peer(scene.copies ? 2 : 3, {}, true)} {
    peers_[y].node[2] = 1;
    if (!scene.nameless) take_name(x), take_name(y);
    for (const Step& step : scene.start) take(step);
  }

  void take(const Step& step) {
    const auto [who, act] = step;
    Peer& peer = peers_[who];
    clock_.pass(std::chrono::milliseconds(1));
    if (act == Act::seed || act == Act::seed_other) seed(peer, act == Act::seed ? 'A' : 'B');
    if (act == Act::edit) edit(peer);
    if (act == Act::erase) erase(peer);
    if (act == Act::meet) meet(who);
    if (act == Act::begin_meeting && !link(who).run(scene_.frames)) meetings_[who].reset();
    if (act == Act::cut) peer.engine->cut_log(*peer.shop, 0, true);
    if (act == Act::restart) restart(who);
    if (act == Act::damage) damage(peer);
    if (act == Act::purge) peer.engine->purge();
    peer.persist();
    if (act == Act::meet || act == Act::begin_meeting)
      histories_[h] = histories_[who] = sim::mix(histories_[h] + who, histories_[who]);
    const std::uint64_t letter = act == Act::edit ? static_cast<std::uint64_t>(next_edit_) : 0;
    histories_[who] = sim::mix(histories_[who], static_cast<std::uint64_t>(act) + 16 * letter);
  }

  // Leaves out steps that can have no effect.
  Path next_steps() const {
    Path steps = scene_.steps;
    std::erase_if(steps, [this](const Step& step) {
      const Peer& peer = peers_[step.who];
      switch (step.act) {
        case Act::seed:
          return peer.version().includes(the_seed('A').version());
        case Act::seed_other:
          return peer.version().includes(the_seed('B').version());
        case Act::begin_meeting:
          return meetings_[step.who] != nullptr;
        case Act::damage:
          return is_damaged_ || peer.version().empty();
        case Act::edit:
        case Act::meet:
          return false;
        default:
          return peer.version().empty();
      }
    });
    return steps;
  }
  std::pair<std::uint64_t, std::uint64_t> hash() const {
    return {sim::mix(histories_[h], histories_[x]), histories_[y]};
  }

  // Lets all stores meet and then seed again, as apps do at every start.
  void expect_each_letter_once() {
    loses_seeds_ = false;
    for (const Who who : {x, y, x}) meet(who);
    std::string letters = written_;
    std::erase_if(letters, [this](char letter) { return erased_.find(letter) != std::string::npos; });
    for (Peer& peer : peers_)
      for (const char letter : {'A', 'B'})
        if (written_.find(letter) != std::string::npos) seed(peer, letter);
    expect_letters(peers_[h], sorted(letters));
    for (const Who who : {x, y}) {
      EXPECT_EQ(peers_[who].engine->digests(*peers_[who].shop), peers_[h].engine->digests(*peers_[h].shop));
      EXPECT_EQ(peers_[who].engine->lost_leaves(*peers_[who].shop).size(), 0U);
    }
    for (const Peer& peer : peers_) {
      // Two copies can reach one version by different edits.
      EXPECT_TRUE(scene_.copies || peer.engine->metrics().divergence_detected == 0);
      EXPECT_EQ(peer.engine->metrics().dots_reused, 0U);
    }
  }

 private:
  static const Seed& the_seed(char letter) {
    static const std::array<Seed, 2> seeds{seed_of('A'), seed_of('B')};
    return seeds[letter == 'A' ? 0 : 1];
  }
  static std::string sorted(std::string letters) {
    std::sort(letters.begin(), letters.end());
    return letters;
  }

  static void expect_letters(const Peer& peer, const std::string& letters) {
    Reader reader(*peer.engine, *peer.shop);
    EXPECT_EQ(sorted(reader.text("note").str()), letters);
    std::string elements;
    for (const ListItem& item : reader.list("folders").items()) {
      const std::string element = reader.list("folders").at<Text>(item.id).str();
      EXPECT_EQ(element.size(), 1U) << element;
      elements += element;
    }
    EXPECT_EQ(sorted(elements), letters);
    std::int64_t credits = 0;
    for (const char letter : letters) credits += bit_of(letter);
    EXPECT_EQ(reader.counter("credits").total(), credits);
    const std::optional<Value> theme = reader.reg("theme").value();
    if (letters.empty()) {
      EXPECT_EQ(theme, std::nullopt);
    } else if (letters != "AB" || theme != Value("A")) {  // Either of two seeds may win.
      EXPECT_EQ(theme, Value(std::string(1, letters.back())));
    }
  }

  // Returns whether the write succeeded. Only damage may prevent that.
  bool succeeded(const Result<Version>& written) const {
    EXPECT_TRUE(written || (is_damaged_ && written.error().code == Errc::damaged))
        << to_string(written.error());
    return written.has_value();
  }
  Result<Version> write_if_missing(Peer& peer, char letter) const {
    if (Reader(*peer.engine, *peer.shop).text("note").str().find(letter) != std::string::npos)
      return peer.version();
    Transaction tx = peer.engine->begin(*peer.shop, clock_.now);
    write_letter(tx, letter);
    return peer.engine->commit(std::move(tx));
  }
  void seed(Peer& peer, char letter) {
    const Result<Version> seeded = scene_.writes_defaults ? write_if_missing(peer, letter)
                                                          : peer.engine->seed(*peer.shop, the_seed(letter));
    if (succeeded(seeded) && written_.find(letter) == std::string::npos) written_ += letter;
  }
  void edit(Peer& peer) {
    Transaction tx = peer.engine->begin(*peer.shop, clock_.now);
    write_letter(tx, next_edit_);
    if (succeeded(peer.engine->commit(std::move(tx)))) written_ += next_edit_++;
  }
  void erase(Peer& peer) {
    Transaction transaction = peer.engine->begin(*peer.shop, clock_.now);
    Update tx(transaction);
    const std::string seen = tx.text("note").str();
    for (const char* key : {"note", "folders", "credits", "theme"}) tx.erase(key);
    if (succeeded(peer.engine->commit(std::move(transaction)))) erased_ += seen;
  }
  void damage(Peer& peer) {
    for (const auto& [key, live] : peer.content())
      if (!key.starts_with("folders") && peer.disk->rot("shop", key))
        static_cast<void>(peer.engine->distrust(*peer.shop, key));
    is_damaged_ = true;
  }
  void restart(Who who) {
    meetings_[who].reset();
    peers_[who].restart();
    if (!scene_.nameless) take_name(who);
  }

  ActorPrefix name(Who who) const { return {{static_cast<std::uint8_t>(scene_.copies ? x : who)}}; }
  void take_name(Who who) {
    EXPECT_TRUE(peers_[who].engine->write_as(name(who), clock_.now));
    peers_[who].persist();
  }
  Meeting& link(Who who) {
    if (meetings_[who] == nullptr) {
      take_name(who);
      meetings_[who] = std::make_unique<Meeting>(clock_, peers_[h], peers_[who],
                                                 may(scene_.access, name(who)), loses_seeds_);
    }
    return *meetings_[who];
  }
  void meet(Who who) {
    for (int links = 0; links < 3; ++links) {
      const bool has_stayed = link(who).run();
      meetings_[who].reset();
      if (has_stayed) return;
    }
  }

  const Scene& scene_;
  bool loses_seeds_;
  TestClock clock_;
  std::array<Peer, 3> peers_;
  std::array<std::unique_ptr<Meeting>, 3> meetings_;  // By device.
  std::array<std::uint64_t, 3> histories_{};
  std::string written_;
  std::string erased_;
  char next_edit_ = 'C';
  bool is_damaged_ = false;
};

}  // namespace syncline::seeding
