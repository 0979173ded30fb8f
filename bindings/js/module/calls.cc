// The portable calls of the table; see calls/README.md. Keeper.call() in src/core/ makes them.
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "bindings/js/module/boundary.h"
#include "calls/features/delivery.h"
#include "calls/features/grants.h"

namespace syncline::web {
namespace {

// Reads the input: the call's name, and then names and values up to an empty name. JavaScript has checked
// them, and passes flags as numbers.
class InputCall {
 public:
  explicit InputCall(Replica& replica) : replica_(replica) {}

  Replica& replica() const { return replica_; }
  static std::string text(std::string_view name) { return std::string(at(name).bytes()); }
  static bool flag(std::string_view name) { return count(name) != 0; }
  static std::uint64_t count(std::string_view name) {
    const Value number = at(name).value();
    return static_cast<std::uint64_t>(number.integer() != nullptr ? *number.integer() : 0);
  }

 private:
  // Returns the input from the value of this argument on.
  static Input at(std::string_view name) {
    Input in;
    in.bytes();
    for (std::string_view next = in.bytes(); next != name; next = in.bytes()) {
      SYNCLINE_ASSERT(!next.empty());
      in.value();
    }
    return in;
  }

  Replica& replica_;
};

// Takes the place of CallTable, and runs one call while the features describe theirs. All is inlined, so the
// module contains neither the descriptions nor the other calls.
class OneCall {
 public:
  explicit OneCall(Replica& replica) : call_(replica) {}

  const calls::Answer& result() const { return result_; }

  template <class Run>
  [[gnu::always_inline]] void portable_answer(const calls::Signature& signature, Run run) {
    if (signature.name == name_) result_ = calls::answer_by(run, call_);
  }
  [[gnu::always_inline]] void answer(const calls::Signature& /*signature*/, auto... /*handlers*/) {}
  [[gnu::always_inline]] void wait(const calls::Signature& /*signature*/, auto... /*handlers*/) {}
  [[gnu::always_inline]] void watch(const calls::Signature& /*signature*/, auto... /*handlers*/) {}
  [[gnu::always_inline]] void record(std::string_view /*name*/, std::string_view /*about*/,
                                     std::initializer_list<calls::Field> /*fields*/) {}
  [[gnu::always_inline]] void choice(std::string_view /*name*/, std::string_view /*about*/,
                                     calls::Values /*values*/,
                                     std::initializer_list<std::string_view> /*names*/) {}

 private:
  InputCall call_;
  std::string_view name_ = Input().bytes();
  calls::Answer result_ = failure(Errc::unsupported, "");
};

}  // namespace

// Answer: the result as JSON text.
SYNCLINE_CALL(keeper_call) int keeper_call(Replica* keeper) {
  OneCall call(*keeper);
  calls::add_delivery_calls(call);
  calls::add_grant_calls(call);
  if (call.result()) answer().text(*call.result());
  return status(call.result());
}

}  // namespace syncline::web
