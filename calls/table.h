// The table of calls. C, Python, Kotlin and HTTP find a call here by its name; see calls/README.md.
//
// Internal to Syncline. Any thread may use it.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "calls/call.h"

namespace syncline::calls {

// Takes the result of a wait, like a Completion.
class Done {
 public:
  explicit Done(std::function<void(Answer)> take) : take_(std::move(take)) {}

  template <class AnyResult>
  void operator()(const AnyResult& result) const {
    take_(answer_of(result));
  }
  // Ends a wait that can't begin.
  PendingCall fail(Error error) const {
    take_(tl::unexpected(std::move(error)));
    return {};
  }

 private:
  std::function<void(Answer)> take_;
};

// Takes an event of a watch, as JSON.
using Emit = std::function<void(std::string_view)>;

struct CallSpec {
  enum class Kind { answer, wait, watch };

  Kind kind = Kind::answer;
  std::string_view name{};
  std::string_view about{};
  std::vector<Parameter> parameters{};
  std::string_view result{};

  std::function<Answer(const Call&)> run{};               // Of an answer, and of a wait, which blocks.
  std::function<PendingCall(const Call&, Done)> start{};  // Of a wait.
  std::function<Result<Subscription>(const Call&, Emit)> watch{};  // Of a watch.

  bool has(Takes takes) const;
  Result<Call> check(Json arguments, Target target) const {
    return Call::check(name, parameters, std::move(arguments), std::move(target));
  }
};

class CallTable {
 public:
  // Returns the table with all features.
  static const CallTable& all();

  // Fails with `invalid_argument`.
  Result<const CallSpec*> find(std::string_view name) const;
  // Returns the calls, records and choices as JSON.
  std::string description() const;

  // ---- for calls/features/ ----

  void record(std::string_view name, std::string_view about, std::initializer_list<Field> fields);
  void choice(std::string_view name, std::string_view about, Values values,
              std::vector<std::string_view> names);

  // Adds a call that waits for no peer. `run` returns nothing, or what answer_of() takes.
  template <class Run>
  void answer(const Signature& signature, Run run) {
    add(CallSpec::Kind::answer, signature).run = [run](const Call& call) { return answer_by(run, call); };
  }
  // Like answer(), for a call that the browser's module has, too.
  template <class Run>
  void portable_answer(const Signature& signature, Run run) {
    answer(signature, run);
  }
  // Adds a call that waits, in its blocking form and with a completion. It gets the argument `timeout_ms`.
  template <class Run, class Start>
  void wait(const Signature& signature, Run run, Start start) {
    CallSpec& spec = add(CallSpec::Kind::wait, signature);
    spec.run = [run](const Call& call) { return answer_by(run, call); };
    spec.start = std::move(start);
  }
  // Adds a wait that can only block. If such calls are started, they take turns on one thread.
  template <class Run>
  void wait(const Signature& signature, Run run) {
    wait(signature, run, in_turns([run](const Call& call) { return answer_by(run, call); }));
  }
  // Adds a call that reports events until its Subscription ends.
  template <class Watch>
  void watch(const Signature& signature, Watch watch) {
    add(CallSpec::Kind::watch, signature).watch = watch;
  }

 private:
  struct Record {
    std::string_view about;
    std::vector<Field> fields;
  };
  struct Choice {
    std::string_view about;
    Values values;
    std::vector<std::string_view> names;
  };

  CallSpec& add(CallSpec::Kind kind, const Signature& signature);
  static std::function<PendingCall(const Call&, Done)> in_turns(std::function<Answer(const Call&)> run);

  std::map<std::string_view, CallSpec> calls_;
  std::map<std::string_view, Record> records_;
  std::map<std::string_view, Choice> choices_;
};

}  // namespace syncline::calls
