// The module syncline._native. `_native.pyi` lists what it offers.
#include "bindings/python/native/functions.h"
#include "bindings/python/native/plain_json.h"

namespace syncline::python {
namespace {

constexpr int plain_depth_max = 64;

// ---- `with` blocks. They are native, so that Ctrl-C can't come between the lock and the block. ----

PyObject* plan_update(PyObject* /*module*/, PyObject* const* arguments, Py_ssize_t count) {
  if (count != 3) return PyErr_Format(PyExc_TypeError, "plan_update() takes 3 arguments");
  Handle* const update = Handle::make(nullptr, arguments[0]);
  if (update == nullptr) return nullptr;
  update->once = Py_NewRef(arguments[1]);
  update->wrap = Py_NewRef(arguments[2]);
  return &update->base;
}

PyObject* enter_update(PyObject* self, PyObject* /*nothing*/) {
  Handle& update = *Handle::of(self);
  const Owned wrap(std::exchange(update.wrap, nullptr));
  if (!wrap) return raise_error(sl_invalid_argument, "invalid_argument: an update serves only one block");
  const std::array arguments = {update.source, update.once};
  const Owned begun(Function<sl_begin>::invoke(nullptr, arguments.data(), 2));
  if (!begun) return nullptr;
  update.resource = std::move(Handle::of(begun.get())->resource);
  PyObject* const wrapped = PyObject_CallFunctionObjArgs(wrap.get(), self, nullptr);
  if (wrapped == nullptr) update.resource->close();
  Resource::free_due();
  return wrapped;
}

PyObject* exit_update(PyObject* self, PyObject* const* arguments, Py_ssize_t count) {
  Handle& update = *Handle::of(self);
  if (count != 3 || update.once == nullptr) return PyErr_Format(PyExc_TypeError, "this is no update");
  const bool has_raised = arguments[0] != Py_None;
  if (!update.end_observing(!has_raised)) {
    if (update.resource) update.resource->close();
    Resource::free_due();
    return has_raised ? new_none() : nullptr;
  }
  if (!check_open(update.resource.get())) return nullptr;
  Call call;
  call.use(Handle::of(update.source));
  Parameter<sl_bytes*> version;
  auto* const open = static_cast<sl_update*>(update.resource->give_up());
  if (call.finish(call.run([&] { return sl_commit(open, version.get(call)); })))
    update.version = version.result(call);
  Resource::free_due();
  return update.version == nullptr ? nullptr : new_none();
}

// ---- handles ----

PyObject* version_of_update(PyObject* self, PyObject* /*nothing*/) {
  PyObject* const version = Handle::of(self)->version;
  return version == nullptr ? new_none() : Py_NewRef(version);
}

PyObject* observe(PyObject* self, PyObject* observer) {
  Handle& update = *Handle::of(self);
  if (!check_open(update.resource.get())) return nullptr;
  Py_XDECREF(std::exchange(update.observer, Py_NewRef(observer)));
  return new_none();
}

PyObject* observer_of_update(PyObject* self, PyObject* /*nothing*/) {
  const Handle& update = *Handle::of(self);
  if (!check_open(update.resource.get())) return nullptr;
  return update.observer == nullptr ? new_none() : Py_NewRef(update.observer);
}

// Calls a method that only a handle with a resource has.
template <PyObject* (*method)(Handle&)>
PyObject* with_resource(PyObject* self, PyObject* /*nothing*/) {
  Handle& handle = *Handle::of(self);
  return handle.resource ? method(handle) : PyErr_Format(PyExc_TypeError, "the update hasn't begun");
}

PyObject* close_handle(Handle& handle) {
  handle.resource->close();
  Resource::free_due();
  return new_none();
}
PyObject* is_open(Handle& handle) { return PyBool_FromLong(handle.resource->is_open()); }
PyObject* is_freed(Handle& handle) { return PyBool_FromLong(handle.resource->is_freed()); }
PyObject* check_handle(Handle& handle) { return check_open(handle.resource.get()) ? new_none() : nullptr; }
PyObject* keep_open(Handle& handle) {
  handle.stays_open = true;
  return new_none();
}
PyObject* note_file(Handle& handle) {
  handle.resource->note_file();
  return new_none();
}

PyObject* set_subject(PyObject* self, PyObject* subject) {
  Py_XDECREF(std::exchange(Handle::of(self)->subject, Py_NewRef(subject)));
  return new_none();
}
PyObject* subject_of(PyObject* self, PyObject* /*nothing*/) {
  PyObject* const subject = Handle::of(self)->subject;
  return subject == nullptr ? new_none() : Py_NewRef(subject);
}

// ---- functions of syncline.h that need another form ----

sl_code cancel(sl_replica* replica, std::uint64_t id) {
  sl_cancel(replica, id);
  return sl_ok;
}
template <class Part, std::uint64_t (*id_of)(Part*)>
sl_code id_into(Part* part, std::uint64_t* id) {
  *id = id_of(part);
  return sl_ok;
}
constexpr auto node_id = id_into<sl_node, sl_node_id>;
constexpr auto tables_id = id_into<sl_tables, sl_tables_id>;

// Python's values have all members of their documents, so they need no rereader.
sl_code save_document(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base,
                      int* is_saved) {
  return sl_doc_save(update, key, pointer, json, base, nullptr, nullptr, is_saved);
}
sl_code edit_document(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base,
                      int* is_saved) {
  return sl_doc_edit(update, key, pointer, json, base, nullptr, nullptr, is_saved);
}

// ---- the process ----

PyObject* set_up(PyObject* /*module*/, PyObject* arguments) {
  if (PyArg_ParseTuple(arguments, "OOO", &hooks.make_error, &hooks.text_bytes, &hooks.is_cancelled) == 0)
    return nullptr;
  Py_INCREF(arguments);  // Keeps the functions for good.
  return new_none();
}

PyObject* can_wait(PyObject* /*module*/, PyObject* /*nothing*/) {
  return PyBool_FromLong(!Call::is_running_here() && !Resource::has_update_on_this_thread());
}

PyObject* count_steps(PyObject* /*module*/, PyObject* /*nothing*/) {
  return PyLong_FromUnsignedLongLong(steps_of_thread);
}

PyObject* close_all(PyObject* /*module*/, PyObject* /*nothing*/) {
  for (const Resource::Shared& replica : Resource::replicas()) replica->close();
  Resource::free_due();
  return PyBool_FromLong(Resource::replicas().empty());
}

PyObject* stop_freeing(PyObject* /*module*/, PyObject* /*nothing*/) {
  Resource::stop_freeing();
  return new_none();
}

PyObject* forget_all(PyObject* /*module*/, PyObject* /*nothing*/) {
  const Resource::Inheritance found = Resource::forget_all();
  return Py_BuildValue("NN", PyBool_FromLong(found.has_sqlite), PyBool_FromLong(found.has_node));
}

PyObject* version(PyObject* /*module*/, PyObject* /*nothing*/) { return PyUnicode_FromString(sl_version()); }
PyObject* plain_scalar(PyObject* /*module*/, PyObject* value) { return PlainJson::of(value, 0); }
PyObject* plain_json(PyObject* /*module*/, PyObject* value) { return PlainJson::of(value, plain_depth_max); }

// ---- tables ----

PyMethodDef fast(const char* name, PyObject* (*function)(PyObject*, PyObject* const*, Py_ssize_t)) {
  return {name, reinterpret_cast<PyCFunction>(reinterpret_cast<void (*)()>(function)), METH_FASTCALL,
          nullptr};
}
PyMethodDef bare(const char* name, PyCFunction function) { return {name, function, METH_NOARGS, nullptr}; }

std::array handle_methods = {
    bare("__enter__", enter_update),
    fast("__exit__", exit_update),
    bare("version", version_of_update),
    PyMethodDef{"observe", observe, METH_O, nullptr},
    bare("observer", observer_of_update),
    PyMethodDef{"set_subject", set_subject, METH_O, nullptr},
    bare("subject", subject_of),
    bare("close", with_resource<close_handle>),
    bare("is_open", with_resource<is_open>),
    bare("is_freed", with_resource<is_freed>),
    bare("check", with_resource<check_handle>),
    bare("keep_open", with_resource<keep_open>),
    bare("note_file", with_resource<note_file>),
    PyMethodDef{},
};

#define OFFER(function) fast(#function, Function<function>::invoke)
std::array module_methods = {
    OFFER(sl_open),
    OFFER(sl_backup),
    OFFER(sl_purge),
    OFFER(sl_status),
    OFFER(sl_member),
    OFFER(sl_keyspace_open),
    OFFER(sl_keyspace_drop),
    OFFER(sl_write),
    OFFER(sl_seed),
    OFFER(sl_put),
    OFFER(sl_add),
    OFFER(sl_add_gathered),
    OFFER(sl_remove),
    OFFER(sl_splice),
    OFFER(sl_mark),
    OFFER(sl_insert),
    OFFER(sl_move),
    OFFER(sl_erase),
    OFFER(sl_seal),
    OFFER(sl_erase_in_parts),
    OFFER(sl_merge_json),
    OFFER(sl_peek),
    OFFER(sl_doc_get),
    OFFER(sl_doc_peek),
    OFFER(sl_doc_count),
    OFFER(sl_doc_peek_count),
    OFFER(sl_doc_conflicts),
    OFFER(sl_doc_spans),
    OFFER(sl_doc_put),
    OFFER(sl_doc_put_with_base),
    OFFER(sl_doc_merge),
    OFFER(sl_doc_merge_existing),
    OFFER(sl_doc_identified_by),
    OFFER(sl_doc_declare),
    OFFER(sl_doc_set),
    OFFER(sl_doc_put_if_absent),
    OFFER(sl_doc_try_put),
    OFFER(sl_assign),
    fast("sl_doc_save", Function<save_document>::invoke),
    fast("sl_doc_edit", Function<edit_document>::invoke),
    OFFER(sl_doc_get_pinned),
    OFFER(sl_doc_peek_pinned),
    OFFER(sl_doc_locate),
    OFFER(sl_doc_patch),
    OFFER(sl_doc_erase),
    OFFER(sl_doc_insert),
    OFFER(sl_doc_move),
    OFFER(sl_doc_splice),
    OFFER(sl_doc_mark),
    OFFER(sl_doc_add),
    OFFER(sl_size),
    OFFER(sl_peek_size),
    OFFER(sl_anchor),
    OFFER(sl_anchor_find),
    OFFER(sl_history_open),
    OFFER(sl_history_splice),
    OFFER(sl_history_mark),
    OFFER(sl_history_end_step),
    OFFER(sl_undo),
    OFFER(sl_redo),
    OFFER(sl_get),
    OFFER(sl_spans),
    OFFER(sl_json),
    OFFER(sl_keys),
    OFFER(sl_exists),
    OFFER(sl_peek_exists),
    OFFER(sl_peek_keys),
    OFFER(sl_objects),
    OFFER(sl_peek_objects),
    OFFER(sl_describe),
    OFFER(sl_digest),
    OFFER(sl_changes_since),
    OFFER(sl_repairs),
    OFFER(sl_pending),
    OFFER(sl_reserve_actor),
    OFFER(sl_rights),
    OFFER(sl_rights_give),
    OFFER(sl_rights_take_over),
    OFFER(sl_watch_log),
    OFFER(sl_call),
    OFFER(sl_start),
    OFFER(cancel),
    OFFER(sl_subscribe),
    OFFER(node_id),
    OFFER(tables_id),
    OFFER(sl_queue_open),
    OFFER(sl_queue_take),
    OFFER(sl_queue_descriptor),
    OFFER(sl_presence_set),
    OFFER(sl_presence),
    OFFER(sl_attach),
    OFFER(sl_draft_open),
    OFFER(sl_draft_write),
    OFFER(sl_draft_finish),
    OFFER(sl_file_read),
    OFFER(sl_set_aside_file),
    OFFER(sl_copy_file),
    OFFER(sl_tables_open),
    OFFER(sl_query),
    OFFER(sl_query_explain),
    OFFER(sl_expiry_start),
    OFFER(sl_expiry_get),
    OFFER(sl_expiry_peek),
    OFFER(sl_expiry_is_over),
    OFFER(sl_expiry_put),
    OFFER(sl_expiry_renew),
    OFFER(sl_expiry_sweep),
    OFFER(sl_expiry_reports),
    OFFER(sl_found),
    OFFER(sl_voters),
    OFFER(sl_set_voters),
    OFFER(sl_agree),
    OFFER(sl_hold),
    OFFER(sl_fence),
    OFFER(sl_require),
    OFFER(sl_node_start),
    OFFER(sl_write_as),
    OFFER(sl_connect),
    OFFER(sl_receive),
    OFFER(sl_send),
    OFFER(sl_run),
    OFFER(sl_link_status),
    bare("sl_version", version),
    fast("plan_update", plan_update),
    PyMethodDef{"plain_scalar", plain_scalar, METH_O, nullptr},
    PyMethodDef{"plain_json", plain_json, METH_O, nullptr},
    PyMethodDef{"set_up", set_up, METH_VARARGS, nullptr},
    bare("can_wait", can_wait),
    bare("steps_of_thread", count_steps),
    bare("close_all", close_all),
    bare("stop_freeing", stop_freeing),
    bare("forget_all", forget_all),
    PyMethodDef{},
};

std::array handle_slots = {PyType_Slot{Py_tp_dealloc, reinterpret_cast<void*>(Handle::destroy)},
                           PyType_Slot{Py_tp_methods, handle_methods.data()}, PyType_Slot{}};
PyType_Spec handle_spec = {"syncline._native.Handle", sizeof(Handle), 0,
                           Py_TPFLAGS_DEFAULT | Py_TPFLAGS_DISALLOW_INSTANTIATION, handle_slots.data()};
PyModuleDef definition = {PyModuleDef_HEAD_INIT, "syncline._native", nullptr, -1, module_methods.data()};

}  // namespace
}  // namespace syncline::python

// NOLINTNEXTLINE(bugprone-reserved-identifier): CPython looks for this name.
PyMODINIT_FUNC PyInit__native() {
  using syncline::python::Handle;
  syncline::python::Owned made(PyModule_Create(&syncline::python::definition));
  PyObject* const type = made ? PyType_FromSpec(&syncline::python::handle_spec) : nullptr;
  if (type == nullptr || PyModule_AddObjectRef(made.get(), "Handle", type) != 0) return nullptr;
  Handle::type = reinterpret_cast<PyTypeObject*>(type);
  return made.release();
}
