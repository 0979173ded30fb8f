// Exchanges the lists of optional features, and routes their messages.
#include "sync/session/session_impl.h"

namespace syncline {

FeatureList Session::Impl::served_features() const {
  FeatureList served;
  return served;
}

void Session::Impl::begin_features() {
  if (!link.peer.reads(Hello::reads_features)) return;
  const FeatureList served = served_features();
  if (!served.empty()) link.outbox.send_feature(FeatureMessage::list, served.body());
}

Result<void> Session::Impl::receive_feature(const FeatureMessage& message, [[maybe_unused]] Time now) {
  switch (message.type) {
    case FeatureMessage::list:
      link.peer.handle_features(FeatureList(message.body));
      return {};
    default:  // A feature of a later release.
      return {};
  }
}

}  // namespace syncline
