#include "sync/link/rules_exchange.h"

#include <utility>

#include "sync/grants/peer_roles.h"
#include "sync/link/link_context.h"
#include "sync/rules/write_check.h"

namespace syncline::rules {
namespace {

// The first byte of a message.
enum class RulesWord : char { terms = 1, breach = 2, fingerprint = 3 };

constexpr std::size_t terms_bytes_max = std::size_t{8} << 20;

void send_word(LinkContext& link, RulesWord word, std::string_view rest) {
  link.outbox.send_feature(FeatureMessage::rules, std::string(1, static_cast<char>(word)).append(rest));
}

bool is_believed_hub(const LinkContext& link) {
  return link.peer.is_hub() && !link.peer.rules().is_limited();
}

// A hub may lag behind the grants, while the device has the newest entry that any hub has sent.
std::string with_newest_roles(std::string_view json, const KnownGrants& grants) {
  if (grants.user().empty()) return std::string(json);
  auto terms = WriteTerms::from_json(json);
  if (!terms || terms->spelled_user() != spelled_id(grants.user())) return std::string(json);
  for (const Grant& each : grants.entries())
    terms->set_role(each.keyspace, each.role.empty() ? std::string_view("none") : each.role);
  return terms->to_json(AccessRules({{"*", Access::write}}, {}));
}

}  // namespace

RulesExchange::~RulesExchange() {
  if (hub_) write_rules_.remove_hub(*hub_);
}

KnownRules::Hub& RulesExchange::hub() {
  if (!hub_) hub_ = write_rules_.add_hub({link_.peer.node(), address_});
  return **hub_;
}

void RulesExchange::begin(const Hello& hello) {
  address_ = hello.address;
  const AccessRules& access = link_.peer.rules();
  // A hub that hasn't caught up with the grants leaves the device its terms.
  if (access.write_terms().file() && !(access.roles() && access.roles()->is_behind())) {
    std::string terms = access.write_terms().to_json(access);
    // Without terms, the device hears of a rule when this hub refuses a change.
    if (terms.size() > std::min(terms_bytes_max, link_.options.limits.message_bytes_max / 2)) terms.clear();
    send_word(link_, RulesWord::terms, terms);
  }
  send();
}

// The device takes its roles from its entries, so the message doesn't grow with their number.
void RulesExchange::renew_terms() {
  const AccessRules& access = link_.peer.rules();
  const WriteTerms bare(access.write_terms().file(), access.roles()->user());
  const std::string terms = bare.to_json(access);
  if (!terms.empty() && terms.size() <= link_.options.limits.message_bytes_max / 2)
    send_word(link_, RulesWord::terms, terms);
}

bool RulesExchange::send() {
  if (link_.terms && !link_.is_outdated()) {
    for (const auto& [keyspace, sentence] : write_rules_.take_unreported())
      send_breach(link_, keyspace, sentence);
    if (link_.outbox.frames() > 0) return true;
  }
  const KnownRules& desk = write_rules_;
  if (link_.is_inner()) {
    const std::uint64_t revision = desk.revision();
    if (std::exchange(revision_seen_, revision) == revision || terms_sent_ == desk.terms_json()) return false;
    terms_sent_ = desk.terms_json();
    send_word(link_, RulesWord::terms, terms_sent_);
    return true;
  }
  if (fingerprint_sent_ == desk.fingerprint() || !link_.peer.is_hub() || link_.options.attached) return false;
  fingerprint_sent_ = desk.fingerprint();
  std::string number;
  put_varint(number, fingerprint_sent_);
  send_word(link_, RulesWord::fingerprint, number);
  return true;
}

void RulesExchange::send_breach(LinkContext& link, std::string_view keyspace, std::string_view sentence) {
  std::string rest;
  put_varint(rest, keyspace.size());
  send_word(link, RulesWord::breach, rest.append(keyspace).append(sentence));
}

void RulesExchange::note_breach(LinkContext& link, const KeyspaceState& keyspace,
                                const std::string& sentence) {
  ++link.reports.metrics().changes_forbidden;
  link.obstacles.set_rule(keyspace.name(), sentence);
  constexpr std::size_t reported_max = 16;  // One link must not use up the lines of the log.
  if (++link.breaches_reported > reported_max) return;
  const std::string& name = link.peer.name();
  link.reports.notice(Notice::Kind::change_forbidden, keyspace,
                      (name.empty() ? "a device without a name" : shown_text(name)) + ": " + sentence);
}

void RulesExchange::handle(std::string_view body) {
  if (body.empty() || body.size() > 1 + terms_bytes_max) return;
  const RulesWord word{body.front()};
  ByteReader in(body.substr(1));
  if (word == RulesWord::breach) return handle_breach(in);
  if (!is_believed_hub(link_)) return;
  if (word == RulesWord::terms) {
    handle_terms(in.rest());
  } else if (word == RulesWord::fingerprint) {
    hub().fingerprint = in.varint().value_or(0);
  }
}

void RulesExchange::handle_terms(std::string_view json) {
  const WriteTerms former = write_rules_.terms();
  write_rules_.set_terms(with_newest_roles(json, grants_));
  const auto terms = std::make_shared<const WriteTerms>(write_rules_.terms());
  hub().terms = link_.terms = terms;
  link_.reports.note_news();  // Fronts must hear of them.
  if (!terms->file() || *terms == former) return;
  for (const auto& keyspace : link_.keyspaces.all())
    if (const std::string_view role = former.role_in(keyspace->name());
        role != "none" && role != terms->role_in(keyspace->name()))
      grants_.note_new_role(*keyspace);
}

// A device holds back what it finds forbidden, so its hub learns the rule only from this message.
void RulesExchange::handle_breach(ByteReader in) {
  OpenKeyspace* const keyspace = link_.keyspaces.find(in.take(in.varint().value_or(0)).value_or(""));
  if (keyspace == nullptr) return;
  const std::string& name = keyspace->name();
  const std::string sentence = shown_text(in.rest(), Breach::sentence_bytes_max);
  if (is_believed_hub(link_)) {
    keyspace->note_change();
    link_.obstacles.set_rule(name, sentence);
  } else if (link_.peer.is_attached() && link_.access_of_peer(name) == Access::write &&
             link_.obstacles.rule_of(name, Obstacle::forbidden) != sentence) {
    note_breach(link_, *keyspace, sentence);
  }
}

void RulesExchange::handle_first_list(const Keyspaces& list) {
  if (!is_believed_hub(link_) || hub().terms || link_.peer.serves(Feature::rules)) return;
  // A hub that would check this replica has no rules for it.
  const bool is_above = link_.options.attached || !list.access.empty();
  if (!is_above || write_rules_.terms_json().empty()) return;
  write_rules_.assume_terms({});
  link_.reports.note_news();
}

}  // namespace syncline::rules
