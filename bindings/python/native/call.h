// One call of the library: the handles that it uses, and the Python code that runs inside it.
#pragma once

#include <array>
#include <cstddef>

#include "bindings/python/native/handle.h"

namespace syncline::python {

class Call {
 public:
  Call() = default;
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  ~Call() { forget_exception(); }

  // Returns whether this thread is running a writer or a signal handler inside a call.
  static bool is_running_here() { return innermost() != nullptr; }

  // Notes an argument. The first one decides which replica the results belong to.
  void use(Handle* handle) { handles_.at(count_++) = handle; }
  Handle* first() const { return handles_[0]; }
  void set_writer(PyObject* writer) { writer_ = writer; }

  // Sets an exception unless all handles are open. No Python code may run between this and the call.
  bool check() const {
    for (std::size_t i = 0; i < count_; ++i)
      if (!check_open(handles_[i]->resource.get())) return false;
    return true;
  }

  // Returns a new Python object for a handle that the call has made.
  PyObject* adopt(Kind kind, void* made) const {
    Handle* const last = count_ == 0 ? nullptr : handles_[count_ - 1];
    const bool has_queue = last != nullptr && last->resource->kind() == Kind::queue;
    auto resource = Resource::adopt(kind, made, last == nullptr ? nullptr : first()->resource->replica(),
                                    has_queue ? last->resource : nullptr);
    return reinterpret_cast<PyObject*>(
        Handle::make(std::move(resource), reinterpret_cast<PyObject*>(first())));
  }

  // Runs `work` without the GIL, and keeps the handles from being freed meanwhile. Call finish() afterwards.
  template <class Work>
  sl_code run(const Work& work) {
    for (std::size_t i = 0; i < count_; ++i) handles_[i]->resource->enter();
    Call* const outer = std::exchange(innermost(), this);
    sl_code code = sl_ok;
    without_gil([&] { code = work(); });
    innermost() = outer;
    for (std::size_t i = 0; i < count_; ++i) handles_[i]->resource->leave();
    return code;
  }

  // Returns whether the call has succeeded. Otherwise sets the exception that explains it best.
  bool finish(sl_code code) {
    if (code == sl_ok && !is_interrupted_) return true;
    const bool is_outage = code == sl_timeout || code == sl_no_peer || code == sl_closed;
    if (exception_[0] != nullptr && (is_interrupted_ || !is_outage)) {
      PyErr_Restore(exception_[0], exception_[1], exception_[2]);
      exception_ = {};
    } else if (!is_outage || check()) {
      raise_error(code, sl_last_error());
    }
    return false;
  }

  // An sl_writer that calls the Python writer with the handle of the update.
  static int write(void* context, sl_update* update) {
    bool has_failed = true;
    with_gil([&] { has_failed = !static_cast<Call*>(context)->run_writer(update); });
    return has_failed ? 1 : 0;
  }

  // For sl_interrupt_with(). Runs signal handlers, and notices a cancelled task and a closing handle.
  static int must_give_up(void* /*context*/) {
    Call& call = *innermost();
    bool must = true;
    with_gil([&] {
      if (call.is_interrupted_) return;
      const Owned cancelled(PyErr_CheckSignals() == 0 ? PyObject_CallNoArgs(hooks.is_cancelled) : nullptr);
      if (!cancelled) return call.keep_exception(true);
      must = cancelled.get() == Py_True || !call.first()->resource->is_open();
    });
    return must ? 1 : 0;
  }

 private:
  static Call*& innermost() {
    thread_local Call* call = nullptr;
    return call;
  }

  bool run_writer(sl_update* update) {
    if (is_interrupted_) return false;
    forget_exception();  // That of an earlier run, on older data.
    const auto resource = Resource::adopt(Kind::update, update, first()->resource->replica());
    resource->note_borrowed();
    const Owned handle(reinterpret_cast<PyObject*>(Handle::make(resource, nullptr)));
    const Owned result(handle ? PyObject_CallFunctionObjArgs(writer_, handle.get(), nullptr) : nullptr);
    const bool is_written = handle && Handle::of(handle.get())->end_observing(result != nullptr);
    if (!is_written) keep_exception(PyErr_ExceptionMatches(PyExc_Exception) == 0);
    const bool may_commit = is_written && resource->is_open();
    resource->give_up();
    return may_commit;
  }

  void keep_exception(bool is_interruption) {
    std::array<PyObject*, 3> raised{};
    PyErr_Fetch(&raised[0], &raised[1], &raised[2]);
    forget_exception();
    exception_ = raised;
    is_interrupted_ = is_interruption;
  }
  void forget_exception() {
    for (PyObject* const part : std::exchange(exception_, {})) Py_XDECREF(part);
  }

  std::array<Handle*, 2> handles_{};
  std::size_t count_ = 0;
  PyObject* writer_ = nullptr;
  std::array<PyObject*, 3> exception_{};  // Type, value and traceback.
  bool is_interrupted_ = false;           // The exception ends the call, whatever the library returns.
};

}  // namespace syncline::python
