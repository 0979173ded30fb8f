#include "store/expiry/expiry_screens.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "crdt/key_logic.h"
#include "fmt/core.h"
#include "store/disk/leaf_group.h"
#include "store/expiry/deadlines.h"
#include "sync/transaction/update_screen.h"

namespace syncline::expiring {
namespace {

// The end of the year 9999. A later deadline is a time in milliseconds.
constexpr seconds deadline_max{253'402'300'799};

// Tries ten digits in the place of each number, and of the rest of its segment, as in a date or a fraction.
bool matches_with_other_time(const NamePattern& keys, std::string_view key) {
  constexpr std::string_view digits = "0123456789";
  if (!keys.has_time() || !key.starts_with(keys.prefix())) return false;
  for (std::size_t begin = keys.prefix().size(); (begin = key.find_first_of(digits, begin)) != key.npos;) {
    const std::size_t end = std::min(key.find_first_not_of(digits, begin), key.size());
    for (const std::size_t rest : {end, std::min(key.find('/', end), key.size())})
      if (keys.match(fmt::format("{}{}{}", key.substr(0, begin), digits, key.substr(rest)))) return true;
    begin = end;
  }
  return false;
}

// What is known about the key that a read or an update has met last. All leaves of a key are neighbours, so
// its deadline is seldom read twice.
class MetKey {
 public:
  MetKey(const ExpiryScreens& screens, std::string_view keyspace, std::chrono::milliseconds wall,
         KeyScreens::NoteDeadline note = {})
      : screens_(screens),
        keyspace_(keyspace),
        now_(std::chrono::floor<seconds>(wall)),
        note_(std::move(note)) {}

  // Turns to the key of this leaf. Returns whether that key has a rule.
  bool meet(std::string_view leaf) {
    if (!path_.empty() && leaf.starts_with(path_)) return rule_ != nullptr;
    const std::string_view path = escaped_key_of(leaf);
    std::string buffer;
    std::string_view key;
    if (!flat_element(path, 0, buffer, key)) return false;
    path_ = path;
    key_ = key;
    rule_ = screens_.find(keyspace_, key_);
    is_over_.reset();
    has_sought_missed_ = false;
    return rule_ != nullptr;
  }

  // Returns the rule that this leaf's key misses only by the form of its time. Looks once for each key.
  const ExpiryRule* missed_rule(std::string_view leaf) {
    if (meet(leaf) || path_.empty() || !leaf.starts_with(path_) || std::exchange(has_sought_missed_, true))
      return nullptr;
    return screens_.find_missed(keyspace_, key_);
  }

  const std::string& path() const { return path_; }
  const std::string& key() const { return key_; }
  // The functions below need a key with a rule.
  const ExpiryRule& rule() const { return *rule_; }
  bool is_known_to_last() const { return is_over_ == false; }
  template <class Source>
  bool is_over(Source& source) {
    if (is_over_) return *is_over_;
    const std::optional<seconds> deadline = deadline_of(source, *rule_, key_, now_);
    if (deadline && note_) note_(path_, *deadline);
    return is_over_.emplace(deadline.value_or(seconds::max()) <= now_);
  }

 private:
  const ExpiryScreens& screens_;
  std::string keyspace_;
  seconds now_;
  KeyScreens::NoteDeadline note_;
  std::string path_;
  std::string key_;
  const ExpiryRule* rule_ = nullptr;
  std::optional<bool> is_over_;  // Empty until the deadline was read.
  bool has_sought_missed_ = false;
};

class ExpiryInRead final : public detail::ReadScreen {
 public:
  explicit ExpiryInRead(MetKey met) : met_(std::move(met)) {}

  bool shows(std::string_view leaf) override { return !met_.meet(leaf) || met_.is_known_to_last(); }
  bool hides(Reader& reader, std::string_view leaf) override {
    return met_.meet(leaf) && met_.is_over(reader);
  }

 private:
  MetKey met_;
};

// A key that the update has written stays visible in it, whatever deadline it got.
class ExpiryInUpdate final : public UpdateScreen {
 public:
  explicit ExpiryInUpdate(MetKey met) : met_(std::move(met)) {}

  bool shows(std::string_view leaf) override { return !meets_unwritten(leaf) || met_.is_known_to_last(); }

  bool hides(Transaction& transaction, std::string_view leaf) override {
    if (!meets_unwritten(leaf)) return false;
    Update tx(transaction);
    bool is_over = false;
    transaction.regardless_of_state([&] { is_over = met_.is_over(tx); });
    return is_over;
  }

  void begin_write(Transaction& transaction, std::string_view leaf) override {
    if (const ExpiryRule* const missed = met_.missed_rule(leaf)) refuse_if_new(transaction, *missed);
    if (!meets_unwritten(leaf)) return;
    Update tx(transaction);
    const bool was_over = hides(transaction, leaf);
    if (met_.rule().at.empty()) {
      if (!was_over) return;
      refuse_key(tx, met_.key(), "has expired: use a key with a later time");
    }
    // Writing only what differs would leave the old marker, which a concurrent sweep removes.
    if (was_over) tx.erase(met_.key());
    Before before{.rule = &met_.rule(), .was_over = was_over};
    transaction.regardless_of_state([&] {
      before.deadline = deadline_of(tx, met_.rule(), met_.key());
      before.had_document = before.deadline || tx.doc(met_.key()).exists();
      before.existed = before.had_document || !types_at(tx.leaves(), met_.key()).empty();
    });
    written_.emplace(met_.key(), before);
  }

  // An erasure also reaches a hidden key, so that a logout beats a renewal on another hub.
  void begin_erasure(Transaction& transaction, std::string_view path) override {
    if (!met_.meet(path) || path != met_.path()) return;
    if (hides(transaction, path)) erase_place(transaction, Place::at(path));
    if (!met_.rule().at.empty()) written_.insert_or_assign(met_.key(), Before{.rule = &met_.rule()});
  }

  // The caller may go on to write, and only the real index follows the leaves. So only a key that takes no
  // write gets a stand-in.
  sequence::Index* index_instead(Transaction& transaction, std::string_view object) override {
    if (!hides(transaction, object)) return nullptr;
    if (met_.rule().at.empty()) {
      const auto no_pages = [](std::string_view, const sequence::PageVisit&) {};
      return &stand_ins_.try_emplace(std::string(object), sequence::Index::build(object, no_pages))
                  .first->second;
    }
    bool has_leaves = false;
    transaction.scan(object, [&](std::string_view, std::span<const LiveDotView>) {
      has_leaves = true;
      return false;
    });
    if (has_leaves) begin_write(transaction, object);
    return nullptr;
  }

  void finish(Transaction& transaction) override {
    Update tx(transaction);
    transaction.regardless_of_state([&] {
      for (const auto& [key, before] : written_)
        if (!tx.failed()) check(tx, key, before);
    });
  }

 private:
  // What a key had before the update wrote it. An erasure makes the key new.
  struct Before {
    const ExpiryRule* rule = nullptr;
    bool was_over = false;
    bool existed = false;
    bool had_document = false;
    std::optional<seconds> deadline{};
  };

  bool meets_unwritten(std::string_view leaf) { return met_.meet(leaf) && !written_.contains(met_.key()); }

  void refuse_if_new(Transaction& transaction, const ExpiryRule& missed) {
    Update tx(transaction);
    const std::string key = met_.key();
    bool is_new = false;
    transaction.regardless_of_state(
        [&] { is_new = !tx.doc(key).exists() && types_at(tx.leaves(), key).empty(); });
    if (is_new)
      refuse_key(tx, key,
                 fmt::format("would never expire: give \"{}\" its time in seconds since 1970, as ten digits",
                             missed.keys.text()));
  }

  static void check(Update& tx, const std::string& key, const Before& before) {
    const ExpiryRule& rule = *before.rule;
    if (const std::optional<seconds> deadline = deadline_of(tx, rule, key, seconds::min())) {
      if (*deadline > std::max(deadline_max, before.deadline.value_or(deadline_max)))
        refuse_key(tx, key, fmt::format("would never expire: give seconds at {}, not milliseconds", rule.at));
    } else if (!tx.doc(key).exists()) {
      if (!types_at(tx.leaves(), key).empty()) {
        if (!before.existed || before.had_document)
          refuse_key(tx, key, "needs a deadline, which only a document has: put one, or use another key");
      } else if (before.was_over) {
        // Only a new value may replace the key, because another hub may have renewed it.
        refuse_key(tx, key, "has expired: put it again");
      }
    } else if (before.deadline && !tx.doc(key).at(rule.at).exists()) {
      set_deadline(tx, rule, key, *before.deadline);
    } else if (before.deadline || !before.had_document) {
      refuse_key(
          tx, key,
          fmt::format("needs a deadline: put it with a ttl, or with seconds since 1970 at {}", rule.at));
    }
  }

  MetKey met_;
  std::map<std::string, Before> written_;
  std::map<std::string, sequence::Index> stand_ins_;
};

}  // namespace

ExpiryScreens::RuleSets ExpiryScreens::sets_of(const KeyScreens* screens) {
  return screens != nullptr ? static_cast<const ExpiryScreens*>(screens)->sets_ : RuleSets();
}

std::unique_ptr<KeyScreens> ExpiryScreens::with(const KeyScreens* present, const ExpiryRules& rules) {
  RuleSets sets = sets_of(present);
  sets.push_back(&rules);
  return std::make_unique<ExpiryScreens>(std::move(sets));
}

std::unique_ptr<KeyScreens> ExpiryScreens::without(const KeyScreens* present, const ExpiryRules& rules) {
  RuleSets sets = sets_of(present);
  std::erase(sets, &rules);
  return sets.empty() ? nullptr : std::make_unique<ExpiryScreens>(std::move(sets));
}

const ExpiryRule* ExpiryScreens::find(std::string_view keyspace, std::string_view key) const {
  for (const ExpiryRules* const rules : sets_)
    if (const ExpiryRule* const rule = rules->find(keyspace, key)) return rule;
  return nullptr;
}

const ExpiryRule* ExpiryScreens::find_missed(std::string_view keyspace, std::string_view key) const {
  for (const ExpiryRules* const rules : sets_)
    for (const ExpiryRule& rule : rules->all())
      if (matches_with_other_time(rule.keys, key) && rule.covers(keyspace)) return &rule;
  return nullptr;
}

bool ExpiryScreens::covers(std::string_view keyspace, std::string_view prefix) const {
  const auto overlaps = [&](const ExpiryRule& rule) {
    const std::string_view fixed = rule.keys.prefix();
    return (fixed.starts_with(prefix) || prefix.starts_with(fixed)) && rule.covers(keyspace);
  };
  return std::ranges::any_of(
      sets_, [&](const ExpiryRules* rules) { return std::ranges::any_of(rules->all(), overlaps); });
}

void ExpiryScreens::screen(Reader& reader, std::chrono::milliseconds wall, NoteDeadline note) const {
  install(reader,
          std::make_unique<ExpiryInRead>(MetKey(*this, reader.keyspace_name(), wall, std::move(note))));
}

void ExpiryScreens::screen(Transaction& transaction, std::chrono::milliseconds wall) const {
  transaction.screen_by(std::make_unique<ExpiryInUpdate>(MetKey(*this, transaction.keyspace_name(), wall)));
}

}  // namespace syncline::expiring
