#include "demos/gossip/dashboard.h"

#include "service/service.h"

namespace gossip {
namespace {

syncline::Result<RunningNode> start_service(syncline::Replica& replica,
                                            const syncline::NodeOptions& options) {
  auto started = syncline::service::Service::start(replica, {.node = options});
  if (!started) return tl::unexpected(started.error());
  const std::shared_ptr<syncline::service::Service> service = std::move(*started);
  return RunningNode{{service, &service->node()}, service->url()};
}

[[maybe_unused]] const auto offered = start_with_dashboard = start_service;

}  // namespace
}  // namespace gossip
