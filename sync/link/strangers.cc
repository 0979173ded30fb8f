#include "sync/link/strangers.h"

namespace syncline {

std::uint32_t Strangers::refer_to(const ActorId& id, std::size_t more) {
  const std::uint32_t known = keyspace_->find(id);
  if (known != ActorTable::none) return known;
  if (ids_ == nullptr) {
    ids_ = std::make_unique<ActorIds>();
    ids_->reserve(more);
  }
  const std::uint32_t before = ids_->size();
  const std::uint32_t number = ids_->add(id);
  *total_ += ids_->size() - before;
  return strangers_begin + number;
}

std::vector<MetStranger> Strangers::meet() {
  std::vector<MetStranger> met;
  for (; seen_ < keyspace_->size(); ++seen_) {
    const std::uint32_t number = ids_ == nullptr ? ActorIds::none : ids_->find((*keyspace_)[seen_]);
    if (number != ActorIds::none) met.push_back({strangers_begin + number, seen_});
  }
  met_ += static_cast<std::uint32_t>(met.size());
  // The link refers to none of them from here on.
  if (ids_ != nullptr && met_ == ids_->size()) {
    *total_ -= ids_->size();
    ids_.reset();
    met_ = 0;
  }
  return met;
}

LinkVersion Strangers::version_of(const PassActors& pass, const LocalVersion& version) {
  LinkVersion told{version, {}};
  for (std::uint32_t number = pass.known(); number < pass.size(); ++number) told.known.forget(number);
  for (std::uint32_t number = pass.known(); number < pass.size(); ++number)
    if (version[number] > 0) told.raise(refer_to(pass.stranger(number)), version[number]);
  return told;
}

}  // namespace syncline
