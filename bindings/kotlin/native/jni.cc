// Offers the functions of syncline.h to Native.kt, under their own names.
//
// Each signature follows from the header, and the JVM compares it with Native.kt when it loads this library.
// Texts pass as byte arrays, because JNI's own strings aren't UTF-8. Handles and numbers pass as `long`. An
// output in the last parameter becomes the result, and an error becomes an exception.
#include <jni.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <new>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "bindings/syncline.h"

namespace {

// The class Native, and the functions that this library calls there. JNI_OnLoad() sets them.
struct {
  JavaVM* machine;
  jclass type;
  jmethodID fail, write, reread, is_interrupted, is_trusted, proxy_for;
} kotlin;

struct Failure {
  sl_code code;
  const char* message;
};

// Returns null if the JVM is out of memory. An exception is pending then.
jbyteArray to_array(JNIEnv* env, sl_text text) {
  const auto size = static_cast<jsize>(text.size);
  jbyteArray array = env->NewByteArray(size);
  if (array != nullptr) env->SetByteArrayRegion(array, 0, size, reinterpret_cast<const jbyte*>(text.data));
  return array;
}

void raise(JNIEnv* env, Failure failure) {
  if (env->ExceptionCheck()) return;
  if (jbyteArray message = to_array(env, sl_str(failure.message)))
    env->CallStaticVoidMethod(kotlin.type, kotlin.fail, static_cast<jint>(failure.code), message);
}

// ---- arguments ----

template <class T>
struct Input {
  using Java = jlong;
  static constexpr const char* signature = "J";

  Input(JNIEnv* /*env*/, jlong given) : number(given) {
    if (std::is_unsigned_v<T> && given < 0)
      throw Failure{sl_invalid_argument, "invalid_argument: a position, size or duration is negative"};
  }
  T get() const {
    if constexpr (std::is_pointer_v<T>) {
      return reinterpret_cast<T>(number);  // NOLINT(performance-no-int-to-ptr): Kotlin keeps handles so.
    } else if constexpr (std::is_unsigned_v<T>) {  // Long.MAX_VALUE stands for SIZE_MAX.
      constexpr T max = std::numeric_limits<T>::max();
      return number == INT64_MAX ? max : static_cast<T>(std::min<std::uint64_t>(number, max));
    } else {
      return static_cast<T>(number);
    }
  }
  jlong number;
};

template <>
struct Input<sl_text> {
  using Java = jbyteArray;
  static constexpr const char* signature = "[B";

  Input(JNIEnv* env, jbyteArray given) : bytes(given != nullptr ? env->GetArrayLength(given) : 0, '\0') {
    if (bytes.empty()) return;
    env->GetByteArrayRegion(given, 0, static_cast<jsize>(bytes.size()), reinterpret_cast<jbyte*>(&bytes[0]));
  }
  sl_text get() const { return {bytes.data(), bytes.size()}; }
  std::string bytes;
};

// An object of the JVM, during one call.
struct Object {
  JNIEnv* env;
  jobject reference;
};

template <>
struct Input<Object> : Object {
  using Java = jobject;
  static constexpr const char* signature = "Ljava/lang/Object;";

  Input(JNIEnv* its_env, jobject given) : Object{its_env, given} {}
  Object get() const { return *this; }
};

// ---- results ----

template <class T>
struct Output {
  using Java = void;
  static constexpr const char* signature = "V";
};

template <class T>
requires(std::is_integral_v<T> || std::is_pointer_v<T>) struct Output<T*> {
  using Java = jlong;
  static constexpr const char* signature = "J";

  static jlong convert(JNIEnv* /*env*/, T value) {
    if constexpr (std::is_pointer_v<T>) {
      return reinterpret_cast<jlong>(value);
    } else {
      return std::is_same_v<T, std::size_t> && value == T(SIZE_MAX) ? -1 : static_cast<jlong>(value);
    }
  }
};

template <>
struct Output<sl_bytes*> {
  using Java = jbyteArray;
  static constexpr const char* signature = "[B";

  static jbyteArray convert(JNIEnv* env, sl_bytes bytes) {
    const bool fits = bytes.size <= INT32_MAX;
    jbyteArray array = fits ? to_array(env, {bytes.data, bytes.size}) : nullptr;
    sl_free(bytes);
    if (!fits) throw Failure{sl_too_large, "too_large: the result exceeds 2 GiB: read it in pieces"};
    return array;
  }
};

// ---- calls ----

template <auto function, class Last, class... Parameters>
typename Output<Last>::Java call(JNIEnv* env, jclass /*type*/, typename Input<Parameters>::Java... given) {
  using Result = typename Output<Last>::Java;
  const auto run = [&](auto... output) {
    const auto direct = [&] { return function(Input<Parameters>(env, given).get()..., output...); };
    if constexpr (std::is_void_v<decltype(direct())>) {
      direct();
    } else if (const sl_code code = direct(); code != sl_ok) {
      throw Failure{code, sl_last_error()};
    }
  };
  try {
    if constexpr (std::is_void_v<Result>) {
      run();
    } else {
      std::remove_pointer_t<Last> output{};
      run(&output);
      return Output<Last>::convert(env, output);
    }
  } catch (const Failure& failure) {
    raise(env, failure);
  } catch (const std::bad_alloc&) {
    raise(env, {sl_internal, "internal: out of memory"});
  }
  return Result();
}

struct Method {
  const char* name;
  std::string signature;
  void* function;
};

template <auto function, class Result, class... Parameters>
Method method_of(const char* name, Result (* /*deduced*/)(Parameters...)) {
  using All = std::tuple<Parameters...>;
  using Last = std::tuple_element_t<sizeof...(Parameters) - 1, All>;
  constexpr std::size_t inputs = sizeof...(Parameters) - !std::is_void_v<typename Output<Last>::Java>;
  return [name]<std::size_t... i>(std::index_sequence<i...>) {
    return Method{name,
                  (std::string("(") + ... + Input<std::tuple_element_t<i, All>>::signature) + ")" +
                      Output<Last>::signature,
                  reinterpret_cast<void*>(&call<function, Last, std::tuple_element_t<i, All>...>)};
  }
  (std::make_index_sequence<inputs>());
}

// ---- callbacks ----

int run_writer(void* context, sl_update* update) {
  const auto [env, writer] = *static_cast<Object*>(context);
  if (env->ExceptionCheck()) return 1;
  const bool commits =
      env->CallStaticBooleanMethod(kotlin.type, kotlin.write, writer, reinterpret_cast<jlong>(update));
  return env->ExceptionCheck() || !commits ? 1 : 0;
}

// A Rereader of Kotlin, and its last answer. The answer's first byte says whether the JSON fits.
struct Rereading {
  Object rereader;
  std::string answer{};
};

int reread(void* context, sl_text json, sl_text* shown) {
  auto& [rereader, answer] = *static_cast<Rereading*>(context);
  JNIEnv* const env = rereader.env;
  if (env->ExceptionCheck()) return 1;
  jbyteArray given = to_array(env, json);
  if (given == nullptr) return 1;
  jobject result = env->CallStaticObjectMethod(kotlin.type, kotlin.reread, rereader.reference, given);
  if (env->ExceptionCheck()) return 1;
  answer = Input<sl_text>(env, static_cast<jbyteArray>(result)).bytes;
  env->DeleteLocalRef(given);
  env->DeleteLocalRef(result);
  *shown = {answer.data() + 1, answer.size() - 1};
  return answer.front() == '+' ? 0 : 1;
}

int is_interrupted(void* context) {
  auto* const env = static_cast<JNIEnv*>(context);
  if (env->ExceptionCheck()) return 1;
  const bool gives_up = env->CallStaticBooleanMethod(kotlin.type, kotlin.is_interrupted);
  return env->ExceptionCheck() || gives_up ? 1 : 0;
}

// Lets the present thread call the JVM while this exists. Drops the exceptions of these calls.
class Visit {
 public:
  Visit() {
    if (kotlin.machine->GetEnv(reinterpret_cast<void**>(&env_), JNI_VERSION_1_6) != JNI_OK)
      has_attached_ = attach(&JavaVM::AttachCurrentThreadAsDaemon);
    has_frame_ = env_ != nullptr && env_->PushLocalFrame(4) == JNI_OK;
  }
  ~Visit() {
    if (env_ != nullptr) env_->ExceptionClear();
    if (has_frame_) env_->PopLocalFrame(nullptr);
    if (has_attached_) kotlin.machine->DetachCurrentThread();
  }
  Visit(const Visit&) = delete;
  Visit& operator=(const Visit&) = delete;

  // Returns null if the JVM doesn't take the thread.
  JNIEnv* env() const { return has_frame_ ? env_ : nullptr; }

 private:
  // The headers of Android and of the JDK declare this parameter differently.
  template <class Env>
  bool attach(jint (JavaVM::*function)(Env**, void*)) {
    return (kotlin.machine->*function)(reinterpret_cast<Env**>(&env_), nullptr) == JNI_OK;
  }

  JNIEnv* env_ = nullptr;
  bool has_attached_ = false;
  bool has_frame_ = false;
};

int is_trusted(void* route, sl_text host, sl_text chain) {
  const Visit visit;
  JNIEnv* const env = visit.env();
  jbyteArray name = env != nullptr ? to_array(env, host) : nullptr;
  jbyteArray pem = name != nullptr ? to_array(env, chain) : nullptr;
  if (pem == nullptr) return 0;
  const bool trusts =
      env->CallStaticBooleanMethod(kotlin.type, kotlin.is_trusted, static_cast<jobject>(route), name, pem);
  return !env->ExceptionCheck() && trusts ? 1 : 0;
}

// After an exception, returns a size that fails the dial, because a direct one may be unwanted.
std::size_t proxy_for(void* route, sl_text url, char* proxy, std::size_t capacity) {
  const Visit visit;
  JNIEnv* const env = visit.env();
  jbyteArray asked = env != nullptr ? to_array(env, url) : nullptr;
  if (asked == nullptr) return SIZE_MAX;
  auto* const chosen = static_cast<jbyteArray>(
      env->CallStaticObjectMethod(kotlin.type, kotlin.proxy_for, static_cast<jobject>(route), asked));
  if (env->ExceptionCheck()) return SIZE_MAX;
  const auto size = static_cast<std::size_t>(env->GetArrayLength(chosen));
  if (size <= capacity)
    env->GetByteArrayRegion(chosen, 0, static_cast<jsize>(size), reinterpret_cast<jbyte*>(proxy));
  return size;
}

// ---- functions whose parameters don't follow the pattern ----

namespace adapted {

sl_code write(sl_keyspace* keyspace, sl_text once, Object writer, sl_bytes* version) {
  return sl_write(keyspace, once, run_writer, &writer, version);
}
sl_code writeWithoutVersion(sl_keyspace* keyspace, Object writer) {
  return sl_write(keyspace, {}, run_writer, &writer, nullptr);
}
sl_code seed(sl_keyspace* keyspace, Object writer, sl_bytes* version) {
  return sl_seed(keyspace, run_writer, &writer, version);
}
sl_code agree(sl_keyspace* keyspace, Object writer, std::uint32_t timeout_ms, sl_bytes* version) {
  return sl_agree(keyspace, run_writer, &writer, timeout_ms, version);
}
sl_code saveDoc(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base, Object rereader,
                int* is_saved) {
  Rereading rereading{rereader};
  return sl_doc_save(update, key, pointer, json, base, rereader.reference != nullptr ? reread : nullptr,
                     &rereading, is_saved);
}
sl_code editDoc(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base, Object rereader,
                int* is_saved) {
  Rereading rereading{rereader};
  return sl_doc_edit(update, key, pointer, json, base, rereader.reference != nullptr ? reread : nullptr,
                     &rereading, is_saved);
}
sl_code versionOf(sl_keyspace* keyspace, sl_bytes* version) { return sl_digest(keyspace, version, nullptr); }
void nodeId(sl_node* node, std::uint64_t* id) { *id = sl_node_id(node); }
void tablesId(sl_tables* tables, std::uint64_t* id) { *id = sl_tables_id(tables); }

// Makes the waits of this thread end when `thread` is interrupted. Null turns that off.
void obeyInterrupts(Object thread) {
  sl_interrupt_with(thread.reference != nullptr ? is_interrupted : nullptr, thread.env);
}

void retain(Object object, jobject* kept) { *kept = object.env->NewGlobalRef(object.reference); }
void release(jobject kept) {
  if (const Visit visit; visit.env() != nullptr) visit.env()->DeleteGlobalRef(kept);
}
sl_code startNode(sl_replica* replica, sl_text options, jobject route, int checks_trust, int chooses_proxy,
                  sl_node** node) {
  return sl_node_start_with(replica, options, checks_trust != 0 ? is_trusted : nullptr,
                            chooses_proxy != 0 ? proxy_for : nullptr, route, node);
}

}  // namespace adapted

std::vector<Method> methods() {
  using namespace adapted;
#define OFFER(name) method_of<name>(#name, name)
  // clang-format off
  return {
      OFFER(sl_open), OFFER(sl_shutdown), OFFER(sl_close), OFFER(sl_backup), OFFER(sl_purge),
      OFFER(sl_status), OFFER(sl_member), OFFER(sl_call), OFFER(sl_start), OFFER(sl_cancel),
      OFFER(sl_queue_open), OFFER(sl_queue_take), OFFER(obeyInterrupts),
      OFFER(sl_keyspace_open), OFFER(sl_keyspace_free), OFFER(sl_keyspace_drop),
      OFFER(write), OFFER(writeWithoutVersion), OFFER(seed), OFFER(agree), OFFER(sl_update_error),
      OFFER(sl_put), OFFER(sl_add), OFFER(sl_remove), OFFER(sl_splice), OFFER(sl_mark), OFFER(sl_insert),
      OFFER(sl_move), OFFER(sl_erase), OFFER(sl_merge_json), OFFER(sl_peek_objects),
      OFFER(sl_objects), OFFER(sl_json), OFFER(sl_keys), OFFER(sl_spans), OFFER(versionOf),
      OFFER(sl_doc_get), OFFER(sl_doc_peek), OFFER(sl_doc_conflicts), OFFER(sl_doc_spans), OFFER(sl_doc_put),
      OFFER(saveDoc), OFFER(sl_assign), OFFER(sl_doc_set), OFFER(sl_doc_identified_by), OFFER(sl_doc_merge),
      OFFER(sl_doc_merge_existing), OFFER(sl_doc_patch), OFFER(sl_doc_erase), OFFER(sl_doc_insert),
      OFFER(sl_doc_move), OFFER(sl_doc_make), OFFER(sl_doc_splice), OFFER(sl_doc_mark), OFFER(sl_doc_add),
      OFFER(editDoc), OFFER(sl_doc_put_if_absent), OFFER(sl_seal), OFFER(sl_doc_declare),
      OFFER(sl_add_gathered), OFFER(sl_reserve_actor), OFFER(sl_rights), OFFER(sl_rights_give),
      OFFER(sl_rights_take_over), OFFER(sl_get), OFFER(sl_anchor), OFFER(sl_anchor_find),
      OFFER(sl_history_open), OFFER(sl_history_free), OFFER(sl_history_splice), OFFER(sl_history_mark),
      OFFER(sl_history_end_step), OFFER(sl_undo), OFFER(sl_redo), OFFER(sl_presence_set), OFFER(sl_presence),
      OFFER(sl_tables_open), OFFER(sl_tables_close), OFFER(tablesId), OFFER(sl_query),
      OFFER(sl_query_explain), OFFER(sl_attach), OFFER(sl_draft_open), OFFER(sl_draft_write),
      OFFER(sl_draft_finish), OFFER(sl_draft_free), OFFER(sl_file_read), OFFER(sl_set_aside_file),
      OFFER(sl_copy_file), OFFER(sl_expiry_start), OFFER(sl_expiry_stop), OFFER(sl_expiry_get),
      OFFER(sl_expiry_put), OFFER(sl_expiry_renew), OFFER(sl_found), OFFER(sl_hold), OFFER(sl_fence),
      OFFER(sl_require), OFFER(sl_release), OFFER(retain), OFFER(release), OFFER(startNode), OFFER(nodeId),
      OFFER(sl_node_stop)};
  // clang-format on
#undef OFFER
}

}  // namespace

JNIEXPORT jint JNICALL JNI_OnLoad(JavaVM* machine, void* /*reserved*/) {
  JNIEnv* env = nullptr;
  if (machine->GetEnv(reinterpret_cast<void**>(&env), JNI_VERSION_1_6) != JNI_OK) return JNI_ERR;
  jclass type = env->FindClass("syncline/Native");
  if (type == nullptr) return JNI_ERR;
  const auto find = [&](const char* name, const char* signature) {
    return env->ExceptionCheck() ? nullptr : env->GetStaticMethodID(type, name, signature);
  };
  kotlin = {machine,
            static_cast<jclass>(env->NewGlobalRef(type)),
            find("fail", "(I[B)V"),
            find("runWriter", "(Ljava/lang/Object;J)Z"),
            find("reread", "(Ljava/lang/Object;[B)[B"),
            find("isInterrupted", "()Z"),
            find("isTrusted", "(Ljava/lang/Object;[B[B)Z"),
            find("proxyFor", "(Ljava/lang/Object;[B)[B")};
  for (Method& method : methods()) {
    const JNINativeMethod offered{const_cast<char*>(method.name), method.signature.data(), method.function};
    if (env->ExceptionCheck() || env->RegisterNatives(type, &offered, 1) != JNI_OK) return JNI_ERR;
  }
  return JNI_VERSION_1_6;
}
