// Exchanges the lists of optional features, and routes their messages.
#include "sync/session/session_impl.h"

namespace syncline {

FeatureList Session::Impl::served_features() const {
  FeatureList served;
  if (link.core.grants.source() != nullptr) served.add(Feature::grants);
  if (link.peer.rules().write_terms().file()) served.add(Feature::rules);
  if (link.options.files) served.add(Feature::files);
  return served;
}

void Session::Impl::begin_features() {
  if (!link.peer.reads(Hello::reads_features)) return;
  const FeatureList served = served_features();
  if (!served.empty()) link.outbox.send_feature(FeatureMessage::list, served.body());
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
    default:  // A feature of a later release.
      return {};
  }
}

}  // namespace syncline
