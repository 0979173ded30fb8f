package syncline

/** The functions of syncline.h, as native/jni.cc offers them. Each throws a [SynclineException]. */
@Suppress("ktlint:standard:function-naming", "ktlint:standard:blank-line-before-declaration")
internal object Native {
    /** SIZE_MAX, or the longest timeout. */
    const val MAX = Long.MAX_VALUE

    init {
        loadNativeLibrary()
    }

    external fun sl_open(options: Utf8): Long
    external fun sl_shutdown(replica: Long)
    external fun sl_close(replica: Long)
    external fun sl_backup(replica: Long, path: Utf8)
    external fun sl_purge(replica: Long): Long
    external fun sl_status(replica: Long): Utf8
    external fun sl_member(replica: Long, id: Utf8, label: Utf8, listed: Long)

    external fun sl_call(replica: Long, name: Utf8, arguments: Utf8): Utf8
    external fun sl_start(replica: Long, name: Utf8, arguments: Utf8, queue: Long): Long
    external fun sl_cancel(replica: Long, id: Long)
    external fun sl_queue_open(bytesMax: Long): Long
    external fun sl_queue_take(queue: Long, timeoutMs: Long): Utf8
    external fun obeyInterrupts(thread: Any?)

    external fun sl_keyspace_open(replica: Long, name: Utf8): Long
    external fun sl_keyspace_free(keyspace: Long)
    external fun sl_keyspace_drop(replica: Long, name: Utf8)
    external fun sl_objects(keyspace: Long, place: Utf8): Utf8
    external fun sl_get(keyspace: Long, place: Utf8, type: Utf8, element: Utf8?): Utf8
    external fun sl_json(keyspace: Long, prefix: Utf8): Utf8
    external fun sl_keys(keyspace: Long, prefix: Utf8, first: Utf8, count: Long): Utf8
    external fun versionOf(keyspace: Long): Utf8
    external fun sl_presence_set(keyspace: Long, value: Utf8?)
    external fun sl_presence(keyspace: Long): Utf8

    external fun write(keyspace: Long, once: Utf8?, writer: Any): Utf8
    external fun writeWithoutVersion(keyspace: Long, writer: Any)
    external fun seed(keyspace: Long, writer: Any): Utf8
    external fun agree(keyspace: Long, writer: Any, timeoutMs: Long): Utf8
    external fun sl_update_error(update: Long)
    external fun sl_put(update: Long, place: Utf8, type: Utf8, element: Utf8?, value: Utf8?)
    external fun sl_add(update: Long, place: Utf8, type: Utf8, by: Long)
    external fun sl_remove(update: Long, place: Utf8, type: Utf8, element: Utf8)
    external fun sl_splice(update: Long, place: Utf8, at: Long, erased: Long, inserted: Utf8)
    external fun sl_mark(update: Long, place: Utf8, begin: Long, end: Long, name: Utf8, to: Utf8, edges: Utf8)
    external fun sl_insert(update: Long, place: Utf8, at: Long, type: Utf8?, value: Utf8?)
    external fun sl_move(update: Long, place: Utf8, element: Utf8, to: Long)
    external fun sl_erase(update: Long, key: Utf8)
    external fun sl_seal(update: Long, prefix: Utf8, json: Utf8): Utf8
    external fun sl_merge_json(update: Long, json: Utf8)
    external fun sl_peek_objects(update: Long, place: Utf8): Utf8

    external fun sl_doc_get(keyspace: Long, key: Utf8, pointer: Utf8?): Utf8
    external fun sl_doc_conflicts(keyspace: Long, key: Utf8): Utf8
    external fun sl_doc_peek(update: Long, key: Utf8, pointer: Utf8?): Utf8
    external fun sl_doc_put(update: Long, key: Utf8, pointer: Utf8?, json: Utf8)
    external fun saveDoc(update: Long, key: Utf8, pointer: Utf8?, json: Utf8, base: Utf8?, rereader: Any?): Long
    external fun sl_assign(update: Long, place: Utf8, text: Utf8, base: Utf8)
    external fun editDoc(update: Long, key: Utf8, pointer: Utf8?, json: Utf8, base: Utf8?, rereader: Any?): Long
    external fun sl_doc_put_if_absent(update: Long, key: Utf8, pointer: Utf8?, json: Utf8): Long
    external fun sl_doc_declare(update: Long, parts: Utf8)
    external fun sl_doc_set(update: Long, key: Utf8, pointer: Utf8?, json: Utf8, base: Utf8?)
    external fun sl_doc_identified_by(update: Long, member: Utf8)
    external fun sl_doc_merge(update: Long, key: Utf8, pointer: Utf8?, json: Utf8)
    external fun sl_doc_merge_existing(update: Long, key: Utf8, pointer: Utf8?, json: Utf8)
    external fun sl_doc_patch(update: Long, key: Utf8, pointer: Utf8?, json: Utf8)
    external fun sl_doc_erase(update: Long, key: Utf8, pointer: Utf8?)
    external fun sl_doc_insert(update: Long, key: Utf8, pointer: Utf8?, at: Long, json: Utf8)
    external fun sl_doc_move(update: Long, key: Utf8, pointer: Utf8?, from: Long, to: Long)
    external fun sl_doc_make(update: Long, key: Utf8, pointer: Utf8?, kind: Utf8)
    external fun sl_doc_add(update: Long, key: Utf8, pointer: Utf8?, by: Long)
    external fun sl_doc_splice(update: Long, key: Utf8, pointer: Utf8?, at: Long, erased: Long, text: Utf8)
    external fun sl_doc_mark(
        update: Long,
        key: Utf8,
        pointer: Utf8?,
        begin: Long,
        end: Long,
        name: Utf8,
        to: Utf8,
        edges: Utf8,
    )

    external fun sl_spans(keyspace: Long, place: Utf8): Utf8
    external fun sl_doc_spans(keyspace: Long, key: Utf8, pointer: Utf8): Utf8
    external fun sl_anchor(keyspace: Long, place: Utf8, type: Utf8, inner: Utf8?, at: Long, side: Utf8): Utf8
    external fun sl_anchor_find(keyspace: Long, place: Utf8, type: Utf8, inner: Utf8?, anchor: Utf8): Long
    external fun sl_history_open(place: Utf8, type: Utf8, inner: Utf8?, stepsMax: Long): Long
    external fun sl_history_free(history: Long)
    external fun sl_history_splice(update: Long, history: Long, at: Long, erased: Long, inserted: Utf8)
    external fun sl_history_mark(
        update: Long,
        history: Long,
        begin: Long,
        end: Long,
        name: Utf8,
        to: Utf8,
        edges: Utf8,
    )
    external fun sl_history_end_step(history: Long)
    external fun sl_undo(update: Long, history: Long): Long
    external fun sl_redo(update: Long, history: Long): Long

    external fun sl_add_gathered(keyspace: Long, key: Utf8, by: Long): Long
    external fun sl_reserve_actor(keyspace: Long): Utf8
    external fun sl_rights(keyspace: Long, place: Utf8): Utf8
    external fun sl_rights_give(update: Long, place: Utf8, to: Utf8, amount: Long)
    external fun sl_rights_take_over(update: Long, place: Utf8, lost: Utf8)

    external fun sl_tables_open(replica: Long, name: Utf8, declaration: Utf8, options: Utf8): Long
    external fun sl_tables_close(tables: Long)
    external fun tablesId(tables: Long): Long
    external fun sl_query(tables: Long, sql: Utf8, parameters: Utf8, options: Utf8?): Utf8
    external fun sl_query_explain(tables: Long, sql: Utf8, parameters: Utf8, options: Utf8?): Utf8

    external fun sl_attach(keyspace: Long, bytes: ByteArray, type: Utf8): Utf8
    external fun sl_draft_open(keyspace: Long, type: Utf8): Long
    external fun sl_draft_write(draft: Long, bytes: ByteArray)
    external fun sl_draft_finish(draft: Long): Utf8
    external fun sl_draft_free(draft: Long)
    external fun sl_file_read(keyspace: Long, reference: Utf8, offset: Long, size: Long): ByteArray
    external fun sl_set_aside_file(replica: Long, keyspace: Utf8, file: Utf8, at: Long, size: Long): ByteArray
    external fun sl_copy_file(keyspace: Long, reference: Utf8, from: Long)

    external fun sl_expiry_start(replica: Long, rules: Utf8): Long
    external fun sl_expiry_stop(expiry: Long)
    external fun sl_expiry_get(keyspace: Long, key: Utf8, expiry: Long): Utf8
    external fun sl_expiry_put(update: Long, key: Utf8, expiry: Long, json: Utf8, ttlMs: Long)
    external fun sl_expiry_renew(update: Long, key: Utf8, expiry: Long, ttlMs: Long): Long

    external fun sl_found(replica: Long, keyspace: Utf8)
    external fun sl_hold(keyspace: Long, key: Utf8, value: Utf8, ttlMs: Long, timeoutMs: Long): Long
    external fun sl_fence(lease: Long): Long
    external fun sl_require(update: Long, lease: Long)
    external fun sl_release(lease: Long)

    external fun retain(route: Any): Long
    external fun release(route: Long)
    external fun startNode(replica: Long, options: Utf8, route: Long, hasTrust: Long, hasProxy: Long): Long
    external fun nodeId(node: Long): Long
    external fun sl_node_stop(node: Long)

    // The native library calls these.

    @JvmStatic fun fail(code: Int, message: Utf8): Unit = throw failure(ErrorCode.of(code), message.text())

    @JvmStatic fun runWriter(writer: Any, update: Long): Boolean = (writer as Attempt).run(update)

    @JvmStatic fun reread(rereader: Any, json: Utf8): Utf8 = (rereader as Rereader<*>).run(json)

    @JvmStatic fun isInterrupted(): Boolean = Thread.currentThread().isInterrupted

    @JvmStatic fun isTrusted(route: Any, host: Utf8, pem: Utf8) = (route as Route).isTrusted(host.text(), pem)

    @JvmStatic fun proxyFor(route: Any, url: Utf8): Utf8 = (route as Route).proxyFor(url.text()).utf8()
}
