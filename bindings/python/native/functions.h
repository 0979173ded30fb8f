// Makes a Python function of a function of syncline.h, by the types of its parameters.
//
// A text is a str or bytes. Outputs are returned. A watcher or a `wake` function and its context are one
// queue, and a writer and its context are one callable. A step also takes a keyspace instead of an update,
// and then is a change of its own. A keyspace, a node or tables also stand for their replica.
#pragma once

#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>

#include "bindings/python/native/call.h"

namespace syncline::python {

template <class T>
constexpr std::optional<Kind> kind_of() {
  if (std::is_same_v<T, sl_update>) return Kind::update;
  if (std::is_same_v<T, sl_subscription>) return Kind::subscription;
  if (std::is_same_v<T, sl_lease>) return Kind::lease;
  if (std::is_same_v<T, sl_expiry>) return Kind::expiry;
  if (std::is_same_v<T, sl_draft>) return Kind::draft;
  if (std::is_same_v<T, sl_tables>) return Kind::tables;
  if (std::is_same_v<T, sl_link>) return Kind::link;
  if (std::is_same_v<T, sl_node>) return Kind::node;
  if (std::is_same_v<T, sl_keyspace>) return Kind::keyspace;
  if (std::is_same_v<T, sl_replica>) return Kind::replica;
  if (std::is_same_v<T, sl_history>) return Kind::history;
  if (std::is_same_v<T, sl_queue>) return Kind::queue;
  return std::nullopt;
}
template <class T>
concept Opaque = kind_of<T>()
.has_value();

// Each Parameter has get(), which returns the value for C. An input also has load(), which returns false if
// it has set an exception. An output has result(), which returns a new reference.
template <class T>
class Parameter;

template <>
class Parameter<sl_text> {
 public:
  bool load(Call& /*call*/, PyObject* object) {
    Py_ssize_t size = 0;
    if (!PyBytes_CheckExact(object)) {
      text_.data = PyUnicode_CheckExact(object) ? PyUnicode_AsUTF8AndSize(object, &size) : nullptr;
      text_.size = static_cast<std::size_t>(size);
      if (text_.data != nullptr) return true;
      PyErr_Clear();
      converted_.reset(object = PyObject_CallFunctionObjArgs(hooks.text_bytes, object, nullptr));
    }
    char* data = nullptr;
    if (object == nullptr || PyBytes_AsStringAndSize(object, &data, &size) != 0) return false;
    text_ = {data, static_cast<std::size_t>(size)};
    return true;
  }
  sl_text get(Call& /*call*/) const { return text_; }

 private:
  sl_text text_{};
  Owned converted_;
};

template <std::integral T>
class Parameter<T> {
 public:
  bool load(Call& /*call*/, PyObject* object) {
    int overflow = 0;
    const long long number = PyLong_AsLongLongAndOverflow(object, &overflow);
    if (number == -1 && PyErr_Occurred() != nullptr) return false;
    value_ = static_cast<T>(number);
    if (overflow == 0 && std::in_range<T>(number)) return true;
    if (std::is_signed_v<T>)
      return raise_error(sl_overflow, "overflow: the number exceeds 64 bits") != nullptr;
    raise_error(sl_invalid_argument, "invalid_argument: a position or a count is negative or too large");
    return false;
  }
  T get(Call& /*call*/) const { return value_; }

 protected:
  T value_{};
};

// None is SIZE_MAX, which some functions take for the end.
template <>
class Parameter<std::size_t> : public Parameter<unsigned long long> {
 public:
  bool load(Call& call, PyObject* object) {
    value_ = SIZE_MAX;
    return object == Py_None || Parameter<unsigned long long>::load(call, object);
  }
  std::size_t get(Call& /*call*/) const {
    return static_cast<std::size_t>(std::min<unsigned long long>(value_, SIZE_MAX));
  }
};

template <Opaque T>
class Parameter<T*> {
 public:
  bool load(Call& call, PyObject* object) {
    handle_ = Handle::of(object);
    const Kind kind = handle_ != nullptr && handle_->resource ? handle_->resource->kind() : Kind::update;
    if (handle_ == nullptr || !accepts(kind)) {
      PyErr_SetString(PyExc_TypeError, "the argument isn't the right kind of handle");
      return false;
    }
    call.use(handle_);
    return true;
  }
  T* get(Call& /*call*/) const {
    if constexpr (kind_of<T>() == Kind::replica)
      return static_cast<T*>(handle_->resource->replica()->handle());
    return static_cast<T*>(handle_->resource->handle());
  }

 private:
  static bool accepts(Kind kind) {
    if (kind == kind_of<T>()) return true;
    if (kind_of<T>() == Kind::update) return kind == Kind::keyspace;
    return kind_of<T>() == Kind::replica &&
           (kind == Kind::keyspace || kind == Kind::node || kind == Kind::tables);
  }

  Handle* handle_ = nullptr;
};

template <>
class Parameter<sl_watcher> {
 public:
  static sl_watcher get(Call& /*call*/) { return sl_queue_push; }
};
template <>
class Parameter<void (*)(void*)> {
 public:
  static auto get(Call& /*call*/) { return sl_queue_wake; }
};
template <>
class Parameter<sl_writer> {
 public:
  static sl_writer get(Call& /*call*/) { return Call::write; }
};
// The context of one of these three.
template <>
class Parameter<void*> {
 public:
  bool load(Call& call, PyObject* object) {
    if (Handle::of(object) != nullptr) return queue_.emplace().load(call, object);
    call.set_writer(object);
    return true;
  }
  void* get(Call& call) const { return queue_ ? static_cast<void*>(queue_->get(call)) : &call; }

 private:
  std::optional<Parameter<sl_queue*>> queue_;
};

template <>
class Parameter<sl_bytes*> {
 public:
  Parameter() = default;
  Parameter(const Parameter&) = delete;
  Parameter& operator=(const Parameter&) = delete;
  ~Parameter() { sl_free(bytes_); }
  sl_bytes* get(Call& /*call*/) { return &bytes_; }
  PyObject* result(Call& /*call*/) const {
    return PyBytes_FromStringAndSize(bytes_.data, static_cast<Py_ssize_t>(bytes_.size));
  }

 private:
  sl_bytes bytes_{};
};

// SIZE_MAX is None.
template <std::integral T>
class Parameter<T*> {
 public:
  T* get(Call& /*call*/) { return &value_; }
  PyObject* result(Call& /*call*/) const {
    if (std::is_same_v<T, std::size_t> && value_ == std::numeric_limits<T>::max()) return new_none();
    if constexpr (std::is_signed_v<T>) return PyLong_FromLongLong(value_);
    return PyLong_FromUnsignedLongLong(static_cast<unsigned long long>(value_));
  }

 private:
  T value_{};
};

template <Opaque T>
class Parameter<T**> {
 public:
  T** get(Call& /*call*/) { return &made_; }
  PyObject* result(Call& call) const { return call.adopt(*kind_of<T>(), made_); }

 private:
  T* made_ = nullptr;
};

template <class P>
constexpr bool is_input = requires(P parameter, Call& call) {
  parameter.load(call, nullptr);
};
template <class P>
constexpr bool is_output = requires(P parameter, Call& call) {
  parameter.result(call);
};

inline thread_local unsigned long long steps_of_thread = 0;

// Says whether a function without a timeout may wait.
template <auto function>
constexpr bool may_wait = false;
template <>
inline constexpr bool may_wait<sl_call> = true;

template <auto function>
class Function;

template <class First, class... Rest, sl_code (*function)(First, Rest...)>
class Function<function> {
 public:
  static PyObject* invoke(PyObject* /*module*/, PyObject* const* arguments, Py_ssize_t count) {
    constexpr int inputs = (int{is_input<Parameter<First>>} + ... + int{is_input<Parameter<Rest>>});
    if (count != inputs) return PyErr_Format(PyExc_TypeError, "the function takes %d arguments", inputs);
    Function self;
    if (!self.load(arguments)) return nullptr;
    if constexpr (std::is_same_v<First, sl_update*> && inputs > 1) {
      ++steps_of_thread;
      if (!self.call_.first()->notify(arguments[1])) return nullptr;
    }
    if (!self.call_.check()) return nullptr;
    const sl_code code = self.run();
    // Even if a signal's handler has raised, a new handle needs an object that frees it.
    Owned results(code == sl_ok ? self.results() : nullptr);
    if (!self.call_.finish(code)) results.reset();
    Resource::free_due();
    return results.release();
  }

 private:
  bool load(PyObject* const* next) {
    const auto load_one = [&]<class P>(P& parameter) {
      if constexpr (is_input<P>) return parameter.load(call_, *next++);
      return true;
    };
    return load_one(first_) && std::apply([&](auto&... each) { return (load_one(each) && ...); }, rest_);
  }

  sl_code call_with(First first) {
    return std::apply([&](auto&... each) { return function(first, each.get(call_)...); }, rest_);
  }

  sl_code run() {
    if constexpr (std::is_same_v<First, sl_update*>) {
      return run_step();
    } else {
      constexpr bool waits = (may_wait<function> || ... || std::is_same_v<Rest, std::uint32_t>);
      return call_.run([this] {
        if (waits) sl_interrupt_with(Call::must_give_up, nullptr);
        const sl_code code = call_with(first_.get(call_));
        if (waits) sl_interrupt_with(nullptr, nullptr);
        return code;
      });
    }
  }

  // An open update has the lock already. Its steps keep the GIL, so no two of them run at once.
  sl_code run_step() {
    const Resource& target = *call_.first()->resource;
    if (target.kind() == Kind::update) {
      auto* const update = static_cast<sl_update*>(target.handle());
      return call_with(update) == sl_ok ? sl_ok : sl_update_error(update);
    }
    const sl_writer write = [](void* self, sl_update* update) -> int {
      return static_cast<Function*>(self)->call_with(update);
    };
    return call_.run(
        [&] { return sl_write(static_cast<sl_keyspace*>(target.handle()), {}, write, this, nullptr); });
  }

  // Returns None, the only output, or a pair.
  PyObject* results() {
    constexpr std::size_t outputs = (std::size_t{0} + ... + std::size_t{is_output<Parameter<Rest>>});
    static_assert(outputs <= 2);
    std::array<Owned, 2> made;
    std::size_t next = 0;
    const auto add = [&]<class P>(P& parameter) {
      if constexpr (is_output<P>) made.at(next++).reset(parameter.result(call_));
    };
    std::apply([&](auto&... each) { (add(each), ...); }, rest_);
    if (outputs < 2) return outputs == 0 ? new_none() : made[0].release();
    return made[0] && made[1] ? PyTuple_Pack(2, made[0].get(), made[1].get()) : nullptr;
  }

  Call call_;
  Parameter<First> first_;
  std::tuple<Parameter<Rest>...> rest_;
};

}  // namespace syncline::python
