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
  if (link.peer.reads(Hello::reads_features))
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
  if (!link_.peer.reads(Hello::reads_features)) return false;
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

void RulesExchange::handle(std::string_view body) {
  if (body.empty() || body.size() > 1 + terms_bytes_max) return;
  const RulesWord word{body.front()};
  ByteReader in(body.substr(1));
  if (word == RulesWord::breach) return handle_breach(in);
  if (!is_believed_hub(link_)) return;
  if (word == RulesWord::terms) {
    hub().gave_terms = true;
    write_rules_.set_terms(with_newest_roles(in.rest(), grants_));
    link_.terms = std::make_shared<WriteTerms>(write_rules_.terms());
    link_.reports.note_news();  // Fronts must hear of them.
  } else if (word == RulesWord::fingerprint) {
    hub().fingerprint = in.varint().value_or(0);
  }
}

// A device holds back what it finds forbidden, so its hub learns the rule only from this message.
void RulesExchange::handle_breach(ByteReader in) {
  OpenKeyspace* const keyspace = link_.keyspaces.find(in.take(in.varint().value_or(0)).value_or(""));
  if (keyspace == nullptr) return;
  const std::string& name = keyspace->name();
  if (is_believed_hub(link_)) {
    keyspace->note_change();
  } else {
    const bool is_writer = link_.peer.is_attached() && link_.access_of_peer(name) == Access::write;
    if (!is_writer) return;
    if (link_.obstacles.rule_of(name, Obstacle::forbidden).empty())
      ++link_.reports.metrics().changes_forbidden;
  }
  link_.obstacles.set_rule(name, shown_text(in.rest(), Breach::sentence_bytes_max));
}

void RulesExchange::handle_first_list(const Keyspaces& list) {
  if (!is_believed_hub(link_) || hub().gave_terms || link_.peer.serves(Feature::rules)) return;
  // A hub that would check this replica has no rules for it.
  const bool is_above = link_.options.attached || !list.access.empty();
  if (!is_above || write_rules_.terms_json().empty()) return;
  write_rules_.assume_terms({});
  link_.reports.note_news();
}

}  // namespace syncline::rules
