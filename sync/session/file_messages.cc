// What a FileExchange needs of a session.
#include <utility>

#include "sync/delivery/delivery_tracker.h"
#include "sync/session/session_impl.h"

namespace syncline {

Result<void> Session::Impl::receive_file(const FeatureMessage& message) {
  Result<FileMessage> decoded = FileMessage::decode(message.type, message.body);
  if (!decoded) return tl::unexpected(decoded.error());
  if (link.options.files) file_message = std::make_unique<FileMessage>(std::move(*decoded));
  return {};
}

std::optional<FilePeer> Session::file_peer() const {
  const LinkContext& link = impl_->link;
  if (!link.options.files || lists_revision() == 0) return std::nullopt;
  return FilePeer{.name = link.peer.name(),
                  .store = link.peer.store(),
                  .is_hub = link.peer.is_hub(),
                  .reads_files = link.peer.serves(Feature::files),
                  .takes_uploads = !link.options.attached || is_to_active_hub(),
                  .serves_device = link.options.attached};
}

FileRight Session::file_right(std::string_view keyspace) const {
  if (!established() || !has_delivery(keyspace)) return FileRight::none;
  const std::uint32_t number = impl_->shared.number_of(keyspace);
  if (number == KeyspaceLists::none) return FileRight::none;
  const Access access = impl_->shared.terms_of(number).peer;
  if (access == Access::none) return FileRight::none;
  return access == Access::read ? FileRight::read : FileRight::write;
}

std::uint32_t Session::shared_count() const { return established() ? impl_->shared.numbers() : 0; }

std::string_view Session::shared_name(std::uint32_t number) const {
  const OpenKeyspace* const keyspace = impl_->shared.state_of(number);
  return keyspace != nullptr ? std::string_view(keyspace->name()) : std::string_view();
}

std::optional<FileMessage> Session::take_file_message() {
  const std::unique_ptr<FileMessage> taken = std::move(impl_->file_message);
  if (!taken) return std::nullopt;
  return std::move(*taken);
}

void Session::send_file(const FileMessage& message) {
  if (established()) impl_->link.outbox.send_feature(message.type(), message.body());
}

}  // namespace syncline
