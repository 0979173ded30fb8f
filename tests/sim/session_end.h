// A machine's end of a connection. It runs an unmodified Session and checks all that it sends and receives.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/inspector.h"
#include "tests/sim/sim_impl.h"
#include "tests/sim/tamper.h"

namespace syncline::sim {

class SessionEnd : public End {
 public:
  SessionEnd(Sim::Impl& sim, std::uint32_t host, std::uint32_t peer);
  ~SessionEnd() override;

  Result<void> receive(std::string_view bytes) override;
  std::optional<std::string> send() override;
  void run() override;
  std::chrono::milliseconds deadline() const override;

  const Session& session() const { return session_; }

 private:
  std::optional<std::string> make_frame();
  void take_events();
  // Checks that the session gives a device no more than the rules allow.
  void check_access() const;
  // Counts the dots that the peer may not pass on.
  std::uint64_t dots_of_others() const;
  // Checks that the peer has on disk what the session reports of it.
  void check_acknowledged() const;

  Sim::Impl& sim_;
  Run& run_;
  const Machine& machine_;
  const Machine& peer_;
  std::uint64_t peer_life_;
  const AccessRules rules_;  // What the peer may do.
  Session session_;
  FrameSplitter splitter_;
  FrameInspector inspector_;          // Inspects what this side sends.
  std::unique_ptr<Tamper> tamper_;    // Alters what this side sends. Null unless a defect is planted.
  std::vector<std::string> altered_;  // Frames from `tamper_` that haven't been sent yet.
  std::vector<std::string> history_;  // The first frames that this side sent.
  // Until this time, a transport would ask the session for frames only if it were woken.
  std::chrono::milliseconds sleeps_until_ = std::chrono::milliseconds::min();
  std::uint64_t taken_ = 0;
  std::uint64_t silences_ = 0;  // How often the session had nothing to send.
};

}  // namespace syncline::sim
