#include "tests/net/virtual/name_server.h"

#include <utility>

#include "tests/net/virtual/scheduler.h"

namespace syncline::virt {

void NameServer::set_records(const std::string& name, std::vector<std::string> ips) {
  records_[name] = std::move(ips);
}

void NameServer::set_answers(const Machine& asker, Answers answers) {
  askers_[asker.number()] = {answers, records_, Scheduler::get().draw(60)};
}

NameServer::Answers NameServer::answers(const Machine& asker) const {
  const auto found = askers_.find(asker.number());
  return found == askers_.end() ? Answers::right : found->second.answers;
}

std::vector<std::string> NameServer::look_up(const Machine& asker, const std::string& name) {
  Asker& state = askers_[asker.number()];
  if (state.answers == Answers::silent) {
    Scheduler::get().pass_time(silent_delay);
    return {};
  }
  Scheduler::get().pass_time(state.answers == Answers::slow ? slow_delay : std::chrono::milliseconds(1));
  if (state.answers == Answers::absent) return {};
  const std::vector<std::string>& all = (state.answers == Answers::stale ? state.stale : records_)[name];
  if (state.answers != Answers::partial || all.empty()) return all;
  return {all[state.turn++ % all.size()]};
}

}  // namespace syncline::virt
