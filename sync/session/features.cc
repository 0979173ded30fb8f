// Exchanges the lists of optional features, and routes their messages.
#include "sync/session/session_impl.h"

namespace syncline {
namespace {

std::string judged_body(const std::vector<std::string>& prefixes) {
  std::string body;
  for (const std::string& prefix : prefixes) {
    put_varint(body, prefix.size());
    body.append(prefix);
  }
  return body;
}

Result<void> take_judged(SessionPeer& peer, std::string_view body) {
  if (peer.has_told_judged()) return failure(Errc::malformed, "judged prefixes: not before the first list");
  std::vector<std::string> prefixes;
  std::size_t bytes = 0;
  for (ByteReader in(body); in.left() > 0;) {
    const auto size = in.varint();
    const auto prefix = size ? in.take(*size) : std::nullopt;
    if (!prefix) return failure(Errc::malformed, "judged prefixes: cut short");
    bytes += prefix->size();
    if (prefixes.size() == held_prefixes_max || bytes > held_prefix_bytes_max)
      return failure(Errc::limit, "judged prefixes: too many");
    prefixes.emplace_back(*prefix);
  }
  peer.handle_judged(KeyspacePrefixes(std::move(prefixes)));
  return {};
}

}  // namespace

FeatureList Session::Impl::served_features() const {
  FeatureList served;
  if (parts.grants.source() != nullptr) served.add(Feature::grants);
  if (link.peer.rules().write_terms().file()) served.add(Feature::rules);
  if (link.options.files) served.add(Feature::files);
  if (!link.edits.prefixes().empty()) served.add(Feature::judged);
  return served;
}

void Session::Impl::begin_features() {
  if (!link.peer.reads(Hello::reads_features)) return link.peer.handle_judged({});
  const FeatureList served = served_features();
  if (!served.empty()) link.outbox.send_feature(FeatureMessage::list, served.body());
  if (served.has(Feature::judged))
    link.outbox.send_feature(FeatureMessage::judged,
                             judged_body(link.peer.shown(link.edits.prefixes().all())));
  grants.begin();
}

Result<void> Session::Impl::receive_feature(const FeatureMessage& message, Time now) {
  switch (message.type) {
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
    default:  // A feature of a later release.
      return {};
  }
}

}  // namespace syncline
