// Exchanges the lists of optional features, and routes their messages.
#include "sync/session/health_exchange.h"
#include "sync/session/session_impl.h"

namespace syncline {
namespace {

std::string names_body(const std::vector<std::string>& names) {
  std::string body;
  for (const std::string& name : names) {
    put_varint(body, name.size());
    body.append(name);
  }
  return body;
}

Result<std::vector<std::string>> names_in(std::string_view body, const std::string& what) {
  std::vector<std::string> names;
  std::size_t bytes = 0;
  for (ByteReader in(body); in.left() > 0;) {
    const auto size = in.varint();
    const auto name = size ? in.take(*size) : std::nullopt;
    if (!name) return failure(Errc::malformed, what + ": cut short");
    bytes += name->size();
    if (names.size() == held_prefixes_max || bytes > held_prefix_bytes_max)
      return failure(Errc::limit, what + ": too many");
    names.emplace_back(*name);
  }
  return names;
}

Result<void> take_judged(SessionPeer& peer, std::string_view body) {
  if (peer.has_told_judged()) return failure(Errc::malformed, "judged prefixes: not before the first list");
  auto prefixes = names_in(body, "judged prefixes");
  if (!prefixes) return tl::unexpected(prefixes.error());
  peer.handle_judged(KeyspacePrefixes(std::move(*prefixes)));
  return {};
}

Result<void> take_chosen(KeyspaceScope& scope, std::string_view body) {
  const auto names = names_in(body, "chosen keyspaces");
  if (!names) return tl::unexpected(names.error());
  scope.add_chosen(*names);
  return {};
}

}  // namespace

FeatureList Session::Impl::served_features() const {
  FeatureList served;
  if (parts.grants.source() != nullptr) served.add(Feature::grants);
  if (link.peer.is_attached() && link.peer.rules().roles()) served.add(Feature::copy_checks);
  if (link.peer.rules().write_terms().file()) served.add(Feature::rules);
  if (link.options.files) served.add(Feature::files);
  if (link.peer.is_attached() && engine.is_hub()) served.add(Feature::hub_counts);
  if (!link.edits.prefixes().empty()) served.add(Feature::judged);
  // A limited device could keep the hub's cache of pages empty.
  if (link.options.rereads && link.peer.rules().may_introduce()) served.add(Feature::rereads);
  // An ephemeral hub has said in its greeting that its copies end.
  if (link.options.tells_health && engine.is_hub())
    served.add(engine.has_store() || engine.is_ephemeral() ? Feature::heeds_leaving : Feature::in_memory);
  if (ids) served.add(Feature::spare_ids);
  if (link.relaying.is_announced() && link.peer.is_hub()) {
    served.add(Feature::relays);
    served.add(Feature::hub_counts);
  }
  return served;
}

void Session::Impl::begin_features(Time now) {
  if (parts.spares.is_on() && !link.is_inner())
    ids = std::make_unique<IdExchange>(link, shared, parts.spares);
  const FeatureList served = served_features();
  if (!served.empty()) link.outbox.send_feature(FeatureMessage::list, served.body());
  if (served.has(Feature::judged))
    link.outbox.send_feature(FeatureMessage::judged,
                             names_body(link.peer.shown(link.edits.prefixes().all())));
  if (announcer.scope().chooses() && !link.options.keyspaces.empty())
    link.outbox.send_feature(FeatureMessage::chosen, names_body(link.options.keyspaces));
  grants.begin();
  pace.follow_joining(parts.delivery.joining(), now);
  if (link.options.tells_health && link.peer.is_hub()) made_health();
}

Result<void> Session::Impl::receive_feature(const FeatureMessage& message, Time now) {
  switch (message.type) {
    case FeatureMessage::pace:
      return pace.handle(message.body, now);
    case FeatureMessage::chosen:
      return take_chosen(announcer.scope(), message.body);
    case FeatureMessage::rules:
      write_rules.handle(message.body);
      return {};
    case FileMessage::offer_type:
    case FileMessage::want_type:
    case FileMessage::piece_type:
    case FileMessage::state_type:
      return receive_file(message);
    case FeatureMessage::list:
      link.peer.handle_features(FeatureList(message.body));
      return {};
    case FeatureMessage::grants:
      return grants.handle(message.body, now);
    case FeatureMessage::judged:
      if (auto taken = take_judged(link.peer, message.body); !taken) return taken;
      if (link.demands_records()) announcer.announce_news();
      return {};
    case FeatureMessage::reread:
      return receive_reread(message.body, now);
    case FeatureMessage::health:
      return link.options.tells_health ? made_health().handle(message.body, now) : Result<void>();
    case FeatureMessage::spare_ids:
      return ids ? ids->handle(message.body, now) : Result<void>();
    case FeatureMessage::suspension:
      return receive_suspension(message.body, now);
    case RelayLink::message_type:
      if (link.peer.is_hub()) link.relaying.handle(message.body);
      return {};
    default:  // A feature of a later release.
      return {};
  }
}

}  // namespace syncline
