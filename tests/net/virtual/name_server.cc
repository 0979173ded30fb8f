#include "tests/net/virtual/name_server.h"

#include <uv.h>

#include <array>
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

bool NameServer::is_down_for(const Machine& asker) const {
  return answers(asker) == Answers::failing || answers(asker) == Answers::masked;
}

int NameServer::error_for(const Machine& asker) const {
  constexpr std::array errors = {UV_EAI_AGAIN, UV_EAI_FAIL, UV_EAI_NONAME, UV_EAI_NODATA, UV_ECONNREFUSED};
  return answers(asker) == Answers::failing ? errors.at(Scheduler::get().draw(errors.size())) : UV_EAI_NONAME;
}

std::vector<std::string> NameServer::look_up(const Machine& asker, const std::string& name) {
  Asker& state = askers_[asker.number()];
  if (is_down_for(asker) && own_names_[asker.number()] != name) {
    // The outage may end meanwhile.
    const bool is_late = state.answers == Answers::failing && Scheduler::get().draw(2) == 0;
    Scheduler::get().pass_time(is_late ? 2 * slow_delay : std::chrono::milliseconds(1));
    return {};
  }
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
