#include "tests/net/virtual/network.h"

#include "tests/net/virtual/scheduler.h"
#include "tests/net/virtual/socket.h"

namespace syncline::virt {

void Network::add(Machine& machine) {
  for (const Family family : {Family::ipv4, Family::ipv6}) machines_[machine.ip(family)] = &machine;
}

int Network::side(const Machine& machine) const {
  const auto found = sides_.find(machine.number());
  return found == sides_.end() ? 0 : found->second;
}

void Network::heal() {
  sides_.clear();
  cuts_.clear();
  rates_.clear();
  widths_.clear();
}

void Network::interrupt(const Machine& machine, Micros length) {
  interrupted_until_[machine.number()] = Scheduler::get().now() + length;
}

std::size_t Network::rate(const Machine& machine) const {
  const auto found = rates_.find(machine.number());
  return found == rates_.end() ? 0 : found->second;
}

std::size_t Network::width(const Machine& machine) const {
  const auto found = widths_.find(machine.number());
  return found == widths_.end() ? 0 : found->second;
}

Micros Network::take_turn(const Machine& machine, std::size_t bytes) {
  Micros& until = slow_until_[machine.number()];
  until = std::max(until, Scheduler::get().now()) +
          Micros(static_cast<Micros::rep>(bytes * 1'000'000 / width(machine)));
  return until;
}

bool Network::is_slow(const Machine& machine) const {
  const auto until = slow_until_.find(machine.number());
  return rate(machine) > 0 || width(machine) > 0 ||
         (until != slow_until_.end() && Scheduler::get().now() < until->second);
}

void Network::note_slow_arrival(const Machine& machine, Micros arrival) {
  Micros& until = slow_until_[machine.number()];
  until = std::max(until, arrival);
}

Micros Network::distance(const Machine& machine) const {
  const auto found = distances_.find(machine.number());
  return found == distances_.end() ? Micros(0) : found->second;
}

std::vector<std::shared_ptr<Socket>> Network::sockets_of(const Process& process) {
  std::vector<std::shared_ptr<Socket>> all;
  for (const auto& each : sockets_[&process])
    if (auto socket = each.lock()) all.push_back(std::move(socket));
  return all;
}

void Network::reset_connections(const Process& process) {
  for (const auto& socket : sockets_of(process)) socket->reset();
}

void Network::close_sockets(const Process& process) {
  for (const auto& socket : sockets_of(process)) socket->close();
}

bool Network::reaches(const Machine& from, const Machine& to) const {
  return from.is_up() && to.is_up() && side(from) == side(to) &&
         !cuts_.contains({from.number(), to.number()});
}

std::shared_ptr<Socket> Network::open(Process& process) {
  auto socket = std::make_shared<Socket>(*this, process);
  auto& own = sockets_[&process];
  std::erase_if(own, [](const auto& each) { return each.expired(); });
  own.push_back(socket);
  return socket;
}

bool Network::passes(const Machine& from, const Machine& to, Family family) const {
  const auto is_interrupted = [this](const Machine& each) {
    const auto until = interrupted_until_.find(each.number());
    return until != interrupted_until_.end() && Scheduler::get().now() < until->second;
  };
  return &from == &to ||
         (family != dead_family_ && reaches(from, to) && !is_interrupted(from) && !is_interrupted(to));
}

Micros Network::draw_delay() const {
  return delay_ + Micros(Scheduler::get().draw(static_cast<std::size_t>(delay_.count() / 2 + 1)));
}

Machine* Network::machine_at(const std::string& ip, Machine& asker) const {
  if (ip.starts_with("127.") || ip == "::1") return &asker;
  if (const auto behind = balancers_.find(ip); behind != balancers_.end())
    return behind->second.empty() ? nullptr : behind->second[Scheduler::get().draw(behind->second.size())];
  const auto found = machines_.find(ip);
  return found == machines_.end() ? nullptr : found->second;
}

bool Network::add_listener(const Machine& machine, std::uint16_t port,
                           const std::shared_ptr<Socket>& socket) {
  if (listener(machine, port)) return false;
  listeners_[{machine.number(), port}] = socket;
  return true;
}

std::shared_ptr<Socket> Network::listener(const Machine& machine, std::uint16_t port) const {
  const auto found = listeners_.find({machine.number(), port});
  auto socket = found == listeners_.end() ? nullptr : found->second.lock();
  return socket && socket->state() == Socket::State::listening ? socket : nullptr;
}

}  // namespace syncline::virt
