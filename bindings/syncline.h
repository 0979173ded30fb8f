// Syncline for C99, and for each language that can call C. docs/c.md introduces it.
//
// Errors: A call that fails returns the reason and leaves its outputs unchanged. Any call can fail with
// sl_invalid_argument, for example because of a null pointer, malformed JSON or an unknown option. Calls that
// read or write data can also fail with sl_closed, sl_storage, sl_damaged and sl_disk_full.
//
// Ownership: Calls only borrow their arguments. The caller frees each handle and each sl_bytes that it
// receives, in any order. Functions that free accept null.
//
// Threads: Any thread may use a handle, except for an sl_update. Free a handle only when no call uses it.
//
// Callbacks: Each gets its `context` back unchanged. It must return normally, without exception or longjmp().
//
// Fork: A child process must neither use nor free a handle of its parent. docs/c.md says what it may open.
//
// Compatibility: A program that follows the last release's docs keeps working, unless CHANGELOG.md names a
// break and its upgrade step. Expect further functions, codes, options and members in JSON.
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#ifdef __cplusplus
extern "C" {
#endif
#pragma GCC visibility push(default)

// The numbers never change. After an error, no data has changed, except where the comment says so.
typedef enum sl_code {
  sl_ok = 0,
  sl_invalid_argument = 1,  // The call was wrong.
  sl_too_large = 2,         // A value, key or change exceeds its limit.
  sl_overflow = 3,          // A counter would exceed 64 bits.
  sl_no_rights = 4,         // This replica holds too few rights of a bounded counter.
  sl_wrong_type = 5,        // The operation doesn't fit the type.
  sl_unknown_type = 6,      // Only a newer library can do this to the type.
  sl_malformed = 7,         // Bytes from a peer aren't valid.
  sl_unsupported = 8,       // A peer or a file has an unsupported version.
  sl_wrong_cluster = 9,     // The peer or the store belongs to another cluster.
  sl_limit = 10,            // A queue or a count reached its limit.
  sl_storage = 11,          // The disk failed, or the file can't be opened.
  sl_damaged = 12,          // Stored bytes aren't what was written.
  sl_timeout = 13,          // The wait ended first. The awaited change may still happen.
  sl_version_too_old = 14,  // The log doesn't reach back to this version. Read everything again.
  sl_network = 15,          // A socket or the lookup of a name failed.
  sl_aborted = 16,          // The update was cancelled or has failed, or a lease is lost.
  sl_closed = 17,           // The replica was closed, or the keyspace was dropped.
  sl_disk_full = 18,        // The disk is full. Reads still work.
  sl_no_peer = 19,          // No peer is connected that could be asked. Try again later.
  sl_denied = 20,           // This replica isn't allowed to do it.
  sl_internal = 21          // The process is out of memory or threads. The call may have taken effect.
} sl_code;

typedef struct sl_replica sl_replica;            // Free it with sl_close().
typedef struct sl_keyspace sl_keyspace;          // Free it with sl_keyspace_free().
typedef struct sl_update sl_update;              // It lives for one call of an sl_writer; or see sl_begin().
typedef struct sl_subscription sl_subscription;  // Free it with sl_unwatch().
typedef struct sl_tables sl_tables;              // Free it with sl_tables_close().
typedef struct sl_lease sl_lease;                // Free it with sl_release().
typedef struct sl_node sl_node;                  // Free it with sl_node_stop().
typedef struct sl_link sl_link;                  // Free it with sl_disconnect().
typedef struct sl_draft sl_draft;                // Free it with sl_draft_free().
typedef struct sl_history sl_history;            // Free it with sl_history_free().
typedef struct sl_queue sl_queue;                // Free it with sl_queue_free().
typedef struct sl_expiry sl_expiry;              // Free it with sl_expiry_stop().

// Borrowed bytes. They may contain zeros, and needn't end with one. If `size` is 0, `data` may be null.
typedef struct sl_text {
  const char* data;
  size_t size;
} sl_text;

// Bytes that the caller frees with sl_free(). A zero follows them, so `data` is also a C string.
typedef struct sl_bytes {
  char* data;
  size_t size;
} sl_bytes;

// Returns a C string as an sl_text.
static inline sl_text sl_str(const char* string) {
  const sl_text text = {string, string ? strlen(string) : 0};
  return text;
}

// Returns the library's version, such as "0.1.0".
const char* sl_version(void);
// Returns the message of this thread's last failure. The message is valid until the thread's next call.
const char* sl_last_error(void);
void sl_free(sl_bytes bytes);

// ---- replicas ----

// Opens a replica. `options` is empty, or a JSON object such as {"path":"app.db"}; docs/c.md lists all
// options. Without a path, the data is in memory. Fails with sl_storage if the file is in use.
// With {"positions":"utf16"}, all positions and sizes of texts count units of UTF-16, also in spans and
// events. A position inside a surrogate pair then fails with sl_invalid_argument.
// With {"exact_integers":true}, a put never takes a changed long integer for a rounded copy of the stored
// one.
sl_code sl_open(sl_text options, sl_replica** replica);
// Frees the handle. The replica closes as soon as its nodes, links and tables are freed, too.
void sl_close(sl_replica* replica);
// Closes the replica now: ends its waits and watches, stops its nodes and tables, and releases its files.
// Other threads may be in calls, and it waits for their open updates. Afterwards calls fail with sl_closed,
// but you still free each handle. Don't call it from a watcher.
sl_code sl_shutdown(sl_replica* replica);
// Copies the replica to a new file while other threads read and write, and its attached files to the folder
// PATH-files. Fails with sl_no_peer while a new replica without own writes awaits its first sync; the call
// "backup" can force it.
sl_code sl_backup(sl_replica* replica, sl_text path);
// Removes erased and overwritten values from the replica's files; other calls wait meanwhile. `changes_kept`
// may be null. It gets the number of a device's changes that stay whole, because they wait for a hub.
sl_code sl_purge(sl_replica* replica, uint64_t* changes_kept);
// Frees the caches of the replica and its tables, for a system that is low on memory. No data is lost.
sl_code sl_trim_memory(sl_replica* replica);
// Returns a JSON object with "id", "keyspaces", "members", "health", "metrics", the number of items that are
// "set_aside", and "notices" since the last call.
sl_code sl_status(sl_replica* replica, sl_bytes* json);
// Adds the replica with this "id" to the members that sl_wait() counts. If `listed` is 0, removes the member.
sl_code sl_member(sl_replica* replica, sl_text id, sl_text label, int listed);

// Opens a keyspace, and creates it if it is new.
sl_code sl_keyspace_open(sl_replica* replica, sl_text name, sl_keyspace** keyspace);
void sl_keyspace_free(sl_keyspace* keyspace);
// Removes a keyspace from this replica. Other replicas keep it. Links go on.
// A device sets its waiting work aside, like sl_start_over(). A hub fails with sl_no_peer unless another hub
// keeps the keyspace. The call `drop` can give the last copy up.
sl_code sl_keyspace_drop(sl_replica* replica, sl_text name);

// ---- writing ----
// A place is a JSON array: a key, then names in nested maps. Examples: ["cart/42"], ["user/7","address"].
// A type is a name such as or_set. An element and a value are JSON, such as 3 or "apples" with its quotes.
// An element of a list is a position or {"id":ID}. It can also be a step of a place: ["tasks",0,"title"].
// A version is printable text that stands for a set of changes. It is valid on each replica of the keyspace.

// Writes one change. Returns 0 to commit the change, or another number to cancel it.
//
// It runs on the calling thread, under the replica's lock. It may call only sl_free(), sl_last_error() and
// functions that take `update`. If one of these fails, the whole update fails. The step may only say
// sl_aborted, but sl_write() returns the first error.
typedef int (*sl_writer)(void* context, sl_update* update);

// Runs `write` and commits what it wrote as one atomic change. Returns a version that covers the change,
// unless `version` is null. `once` is empty, or a token that makes retries safe: this replica skips an update
// whose token succeeded recently.
sl_code sl_write(sl_keyspace* keyspace, sl_text once, sl_writer write, void* context, sl_bytes* version);
// Like sl_write(), but for defaults that exist once, however many replicas seed them. Runs `write` twice,
// each time on an empty keyspace. It must make the same calls on all replicas; see docs/types/seeds.md.
sl_code sl_seed(sl_keyspace* keyspace, sl_writer write, void* context, sl_bytes* version);
// Like sl_write(), but without a function: takes the replica's lock and returns an update. End it with
// sl_commit() or sl_rollback(). Until then, this thread has the limits of an sl_writer, and calls of other
// threads wait. Any thread may use and end the update, but only one at a time.
sl_code sl_begin(sl_keyspace* keyspace, sl_text once, sl_update** update);
// Commits an update from sl_begin(), and frees it even on error. Returns and fails like sl_write(). If the
// token `once` succeeded recently, drops the writes and succeeds.
sl_code sl_commit(sl_update* update, sl_bytes* version);
// Frees an update from sl_begin(), and writes nothing.
void sl_rollback(sl_update* update);
// Returns the first error of an update, or sl_ok. Call it to learn why a step said sl_aborted.
sl_code sl_update_error(sl_update* update);
// Inserts `element` into a set, or sets the field `element` of an lww_map to `value`. Writes `value` to a
// register or flag, or adds it to a uniques or histogram. Makes a text read as `value`, and writes only the
// difference. Sets `element` of a list to `value`, or appends `value` without an element. An argument that
// the type doesn't take must be empty.
sl_code sl_put(sl_update* update, sl_text place, sl_text type, sl_text element, sl_text value);
// Adds to a counter. The update can fail with sl_overflow, or with sl_no_rights for a bounded_counter.
sl_code sl_add(sl_update* update, sl_text place, sl_text type, int64_t by);
// Adds to the pn_counter under a key, which is plain text, and commits nothing. Returns the total that this
// replica knows, with the adds that wait and those of peers. `by` may be 0, to only read.
//
// After 100 ms, all sums of the keyspace become one change. An update of the keyspace, a wait for "durable",
// a stop of the node and closing write them at once. A kill loses them. See docs/operate/service.md.
sl_code sl_add_gathered(sl_keyspace* keyspace, sl_text key, int64_t by, int64_t* total);
// Removes an element from an or_set, rw_set or list, a field from an lww_map, or a name from an or_map.
sl_code sl_remove(sl_update* update, sl_text place, sl_text type, sl_text element);
// Replaces `erased` characters of a text by `inserted`, which is plain UTF-8. Positions count code points,
// unless sl_open() had "positions".
// In texts and lists, a position beyond the end or an unknown id fails the update with sl_invalid_argument.
sl_code sl_splice(sl_update* update, sl_text place, size_t at, size_t erased, sl_text inserted);
// Saves a text field: writes what differs between `base`, which the field showed before, and `text`. What
// peers have typed since then stays. Both are plain UTF-8.
sl_code sl_assign(sl_update* update, sl_text place, sl_text text, sl_text base);
// Formats the characters from `begin` up to `end`. `attribute` is plain text, and the value null removes the
// format. `expand` names the edges at which later typing gets the format: none, before, after or both.
sl_code sl_mark(sl_update* update, sl_text place, size_t begin, size_t end, sl_text attribute, sl_text value,
                sl_text expand);
// Inserts `value` into a list, or an empty object of `type`. One of the two arguments must be empty.
sl_code sl_insert(sl_update* update, sl_text place, size_t at, sl_text type, sl_text value);
// Moves an element of a list, so that its position is `to` afterwards.
sl_code sl_move(sl_update* update, sl_text place, sl_text element, size_t to);
// Removes everything under a key, which is plain text. Concurrent writes of other replicas survive.
sl_code sl_erase(sl_update* update, sl_text key);
// Like sl_erase(), but makes as many changes as a key of any size needs. Readers may see a part of the key
// meanwhile, or after an error. Then call it again.
sl_code sl_erase_in_parts(sl_keyspace* keyspace, sl_text key);
// Writes JSON of at most 16 KiB as a new document, and returns its key, which begins with `prefix`. If the
// rules seal such keys, no user can change or erase it; see docs/users/rules.md.
sl_code sl_seal(sl_update* update, sl_text prefix, sl_text json, sl_bytes* key);
// Writes each member of a JSON object to the key of its name, and keeps existing data. An array for a new key
// or a document needs a type, as in {"cart":{"$types":{"or_set":["tea"]}}}. Otherwise the update fails.
sl_code sl_merge_json(sl_update* update, sl_text json);
// Like sl_get(), but sees the writes of this update.
sl_code sl_peek(sl_update* update, sl_text place, sl_text type, sl_text element, sl_bytes* json);

// ---- documents ----
// A document is any JSON value under a key, which is plain text. It reads back as it was put, with all digits
// of its numbers. `pointer` is empty for the whole document, or a JSON Pointer such as /lines/0/item.
//
// A write fails the update with sl_invalid_argument if its JSON is malformed or its place has no parent. It
// fails it with sl_wrong_type if the place holds another kind of value than the function needs.

// Returns the JSON at a place, or 0 bytes if there is none.
sl_code sl_doc_get(sl_keyspace* keyspace, sl_text key, sl_text pointer, sl_bytes* json);
// Like sl_doc_get(), but sees the writes of this update.
sl_code sl_doc_peek(sl_update* update, sl_text key, sl_text pointer, sl_bytes* json);
// Counts the members of the object at a place, up to `count_max`, without reading their content. Any other
// place has 0.
sl_code sl_doc_count(sl_keyspace* keyspace, sl_text key, sl_text pointer, size_t count_max, size_t* count);
// Like sl_doc_count(), but sees the writes of this update.
sl_code sl_doc_peek_count(sl_update* update, sl_text key, sl_text pointer, size_t count_max, size_t* count);
// Like sl_doc_get(), but also returns the identities of elements, as {"pointer":...,"arrays":{...}}. In a
// pointer, an identity names its element wherever that moves. "pointer" names this place with identities.
// "arrays" maps the pointer of each array, from this place on, to the identities of its elements. An array
// that is stored as one value has none. If the place is a text or a counter, "kind" says which. If it has
// such parts, "counters", "texts" and "whole" have their pointers. If the place is absent, both outputs have
// 0 bytes.
sl_code sl_doc_get_pinned(sl_keyspace* keyspace, sl_text key, sl_text pointer, sl_bytes* json,
                          sl_bytes* identities);
// Like sl_doc_get_pinned(), but sees the writes of this update.
sl_code sl_doc_peek_pinned(sl_update* update, sl_text key, sl_text pointer, sl_bytes* json,
                           sl_bytes* identities);
// Finds a place without reading its content. Returns its pointer with identities as a JSON string, or 0 bytes
// if the place is absent. Also returns the position of an element, or else SIZE_MAX.
sl_code sl_doc_locate(sl_update* update, sl_text key, sl_text pointer, sl_bytes* pinned, size_t* position);
// Returns a JSON array of the writes that don't show, because of a concurrent write or erasure. Each has
// "pointer", "value" and "writer", and may have "time_ms". An erased document can have some, too.
sl_code sl_doc_conflicts(sl_keyspace* keyspace, sl_text key, sl_bytes* json);
// Like sl_spans(), but for a text in a document.
sl_code sl_doc_spans(sl_keyspace* keyspace, sl_text key, sl_text pointer, sl_bytes* json);

// Makes a place read as `json`. Writes only the difference, so concurrent edits of the rest survive. A
// number for a counter is an assignment: it replaces what this replica has seen, and other additions stay.
sl_code sl_doc_put(sl_update* update, sl_text key, sl_text pointer, sl_text json);
// Writes only what differs from `base`, which the caller read earlier. What peers changed since then stays.
sl_code sl_doc_put_with_base(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base);
// Converts JSON to a type of the caller, and back. Sets `shown` to the result and returns 0, or else sets it
// to the reason why the JSON doesn't fit and returns 1. It must not call the library. `shown` must stay valid
// until its next call, or until sl_doc_save() returns.
typedef int (*sl_rereader)(void* context, sl_text json, sl_text* shown);
// Saves a form, like sl_doc_put_with_base(). `base` is empty if the place was absent. Returns 0 in `is_saved`
// if the place, or a part that the caller has edited, was erased since. That stays erased, and the edit
// becomes a conflict.
//
// Pass `reread` if both texts are the JSON of a struct, and otherwise null. Then the members that the struct
// doesn't know stay. The update fails with sl_wrong_type unless the struct would read back as `json`.
sl_code sl_doc_save(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base,
                    sl_rereader reread, void* context, int* is_saved);
// Like sl_doc_save(), for JSON that the caller has computed from `base`. A counter gets the difference
// between both numbers as an addition, so concurrent edits all count.
sl_code sl_doc_edit(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base,
                    sl_rereader reread, void* context, int* is_saved);
// Writes a default, unless the place exists. Returns in `is_put` whether it has written. A default yields to
// each concurrent write, member by member.
sl_code sl_doc_put_if_absent(sl_update* update, sl_text key, sl_text pointer, sl_text json, int* is_put);
// Like sl_doc_put() for a whole document, but does nothing if the key has only objects of other types.
// Returns 0 in `is_put` then, and otherwise 1.
sl_code sl_doc_try_put(sl_update* update, sl_text key, sl_text json, int* is_put);
// Like sl_doc_put(), but also ends the conflicts at and below the place. `base` is empty, or the value that
// the caller read. A text or a counter then keeps the edits that have arrived since.
sl_code sl_doc_set(sl_update* update, sl_text key, sl_text pointer, sl_text json, sl_text base);
// Declares parts of the JSON that the next put, save, edit, set, merge or insert of this update gets. `parts`
// is like [["/likes","counter"],["/body","text"],["/geo","whole"]], with pointers from the root of that JSON.
// A whole part is one value, which never merges by parts. Malformed `parts` fail that next step. For a copied
// value, write ["/likes","counter",true]: a seed ignores that, and so does a place that can't have the kind.
sl_code sl_doc_declare(sl_update* update, sl_text parts);
// Makes the later steps of this update recognise the objects in arrays by this member, which is plain text.
// An empty `member` restores the usual names, such as id.
sl_code sl_doc_identified_by(sl_update* update, sl_text member);
// Applies a JSON Merge Patch (RFC 7396). Fails the update with sl_invalid_argument if the document is absent.
// To create a record and keep unseen members, call sl_doc_save() with an empty base.
sl_code sl_doc_merge(sl_update* update, sl_text key, sl_text pointer, sl_text json);
// Like sl_doc_merge(), but also fails if the place is an absent member.
sl_code sl_doc_merge_existing(sl_update* update, sl_text key, sl_text pointer, sl_text json);
// Applies a JSON Patch (RFC 6902), whose paths begin at `pointer`. A failed test fails the update with
// sl_aborted.
sl_code sl_doc_patch(sl_update* update, sl_text key, sl_text pointer, sl_text json);
// Removes a place, if it exists. Concurrent edits inside the place become conflicts.
sl_code sl_doc_erase(sl_update* update, sl_text key, sl_text pointer);
// Inserts `json` into an array. If `at` is SIZE_MAX, appends it.
sl_code sl_doc_insert(sl_update* update, sl_text key, sl_text pointer, size_t at, sl_text json);
// Moves an element of an array, so that its position is `to` afterwards.
sl_code sl_doc_move(sl_update* update, sl_text key, sl_text pointer, size_t from, size_t to);
// Makes a string a text, or an integer a counter, so that concurrent edits all count. `kind` is text or
// counter. The next three functions also do this. If two replicas convert one place at the same time, the
// edits of both count. This call is no edit: unless the update has put the value, a concurrent write wins.
sl_code sl_doc_make(sl_update* update, sl_text key, sl_text pointer, sl_text kind);
// Like sl_splice(), but for a text in a document. If `at` is SIZE_MAX, appends.
sl_code sl_doc_splice(sl_update* update, sl_text key, sl_text pointer, size_t at, size_t erased,
                      sl_text inserted);
// Like sl_mark(), but for a text in a document.
sl_code sl_doc_mark(sl_update* update, sl_text key, sl_text pointer, size_t begin, size_t end,
                    sl_text attribute, sl_text value, sl_text expand);
// Adds to a counter in a document.
sl_code sl_doc_add(sl_update* update, sl_text key, sl_text pointer, int64_t by);

// ---- rights of a bounded counter; see docs/types/bounded_counter.md ----
// An actor is the id under which a replica writes to one keyspace, as 32 hexadecimal digits.

// Returns this replica's actor, to which others can give rights. It is on disk when this returns.
sl_code sl_reserve_actor(sl_keyspace* keyspace, sl_bytes* actor);
// Returns {"available":N,"holdings":{ACTOR:N}}: what this replica can spend, and who holds rights.
sl_code sl_rights(sl_keyspace* keyspace, sl_text place, sl_bytes* json);
// Gives rights to an actor. The update fails with sl_no_rights if this replica holds too few.
sl_code sl_rights_give(sl_update* update, sl_text place, sl_text to, int64_t amount);
// Waits until this replica can spend `amount`. If it lacks rights, asks the connected peers once. Fails with
// sl_no_peer or sl_timeout. The rights that have arrived stay.
sl_code sl_rights_request(sl_keyspace* keyspace, sl_text place, int64_t amount, uint32_t timeout_ms);
// Takes all rights of an actor whose store is lost. If that store is still in use, this can overspend.
sl_code sl_rights_take_over(sl_update* update, sl_text place, sl_text lost);

// ---- sizes, anchors and undo ----
// `type` is text for the text at `place`, and `pointer` is empty then. Or `type` is document, and `pointer`
// names a string in the document at `place`. Positions count as in sl_splice().

// Returns the length of a text. Also counts the elements of an array in a document, and of the type list.
// With the type of a set or map, counts its elements or names, which takes O(leaves).
// Anything else in a document has the size 0, and so has an absent place.
sl_code sl_size(sl_keyspace* keyspace, sl_text place, sl_text type, sl_text pointer, size_t* size);
// Like sl_size(), but sees the writes of this update.
sl_code sl_peek_size(sl_update* update, sl_text place, sl_text type, sl_text pointer, size_t* size);
// Returns an anchor: printable text that stands for a position, and follows later edits on each replica. It
// stays beside the character on its `side`, which is left or right. A position beyond the end means the end.
sl_code sl_anchor(sl_keyspace* keyspace, sl_text place, sl_text type, sl_text pointer, size_t at,
                  sl_text side, sl_bytes* anchor);
// Returns where an anchor is now. If its character was deleted, that is where the character stood.
sl_code sl_anchor_find(sl_keyspace* keyspace, sl_text place, sl_text type, sl_text pointer, sl_text anchor,
                       size_t* at);

// Creates a history for one text, which undoes only the edits that were made through it. It remembers
// `steps_max` steps, in memory. Use it with one keyspace, and not in sl_seed() or sl_agree(). If an update
// that it has edited isn't committed, it forgets all steps.
sl_code sl_history_open(sl_text place, sl_text type, sl_text pointer, size_t steps_max, sl_history** history);
void sl_history_free(sl_history* history);
// Like sl_splice() and sl_mark(), but these also add the edit to the current step.
sl_code sl_history_splice(sl_update* update, sl_history* history, size_t at, size_t erased, sl_text inserted);
sl_code sl_history_mark(sl_update* update, sl_history* history, size_t begin, size_t end, sl_text attribute,
                        sl_text value, sl_text expand);
// Ends the current step, for example after a word or a pause. A writer may call it.
sl_code sl_history_end_step(sl_history* history);
// These undo or redo one step. They return the position for the cursor, or SIZE_MAX if there was no step.
// `cursor` may be null.
sl_code sl_undo(sl_update* update, sl_history* history, size_t* cursor);
sl_code sl_redo(sl_update* update, sl_history* history, size_t* cursor);

// ---- reading ----

// Returns the value of an object, or 0 bytes if there is none. A set or mv_register reads as an array. With
// `element`, returns only this element of a set or this field of an lww_map. For whole maps, use sl_json().
// A list reads as an array, or as one `element`. Each element has an "id", and a "value" or a "type".
// Fails with sl_wrong_type if the place has only other types, unless `type` is document. So do sl_size(),
// sl_spans() and sl_remove(). To ask for a type, call sl_exists().
sl_code sl_get(sl_keyspace* keyspace, sl_text place, sl_text type, sl_text element, sl_bytes* json);
// Returns a JSON array of a text's formats. Each has "begin", "end", "attribute" and "value".
sl_code sl_spans(sl_keyspace* keyspace, sl_text place, sl_bytes* json);
// Returns everything under the keys that start with `prefix`, as a JSON object.
sl_code sl_json(sl_keyspace* keyspace, sl_text prefix, sl_bytes* json);
// Returns a JSON array of the keys that start with `prefix`, in byte order. It begins at the first key that
// isn't below `first`, and has at most `count` keys. To go on, pass the last key and a zero byte as `first`.
sl_code sl_keys(sl_keyspace* keyspace, sl_text prefix, sl_text first, size_t count, sl_bytes* json);
// Like sl_keys(), but sees the writes of this update.
sl_code sl_peek_keys(sl_update* update, sl_text prefix, sl_text first, size_t count, sl_bytes* json);
// Returns whether a place has an object of this type, or of any type if `type` is empty. For a document,
// `pointer` may name a place in it. Reads no content.
sl_code sl_exists(sl_keyspace* keyspace, sl_text place, sl_text type, sl_text pointer, int* exists);
// Like sl_exists(), but sees the writes of this update.
sl_code sl_peek_exists(sl_update* update, sl_text place, sl_text type, sl_text pointer, int* exists);
// Returns all objects at a place by their types, such as {"lww_map":{"name":"Ada"}}, or {} if there are none.
// Objects inside them have the form {"$types":{TYPE:JSON}}.
sl_code sl_objects(sl_keyspace* keyspace, sl_text place, sl_bytes* json);
// Like sl_objects(), but sees the writes of this update.
sl_code sl_peek_objects(sl_update* update, sl_text place, sl_bytes* json);
// Returns a JSON array of the live writes under a key, including concurrent ones. Each has "place", "type"
// and "writer". It may have "element", and "time_ms" since 1970. A text or list has only the newest write of
// each writer.
sl_code sl_describe(sl_keyspace* keyspace, sl_text key, sl_bytes* json);
// Returns this replica's version, and then its digest. Replicas with equal digests have equal data. Either
// output may be null.
sl_code sl_digest(sl_keyspace* keyspace, sl_bytes* version, sl_bytes* digest);
// Returns a JSON array of the keys that changed since `version`. Fails with sl_version_too_old.
sl_code sl_changes_since(sl_keyspace* keyspace, sl_text version, sl_bytes* json);
// Returns how often this replica has repaired data. Versions don't show repairs. So store this number with a
// version, and read everything again if it differs.
sl_code sl_repairs(sl_keyspace* keyspace, uint64_t* count);
// Returns how many of this replica's own changes no peer is known to have on disk.
sl_code sl_pending(sl_keyspace* keyspace, uint64_t* changes);

// ---- waiting and watching ----

// Lets this thread cancel its waits. From now on, they call `give_up` about every 50 ms, on this thread and
// without a lock. If it returns another number than 0, the wait ends as if its timeout had come. Null turns
// this off. It applies to each function with a `timeout_ms`, and to sl_release(), whose work then goes on in
// the background.
void sl_interrupt_with(int (*give_up)(void* context), void* context);

// Waits until `version` has reached a goal. Fails with sl_timeout. The goals are:
//   here           This replica has the version.
//   durable        This replica has the version on disk.
//   majority, all  So many members confirm over direct links that they have the version on disk.
//   stable         All members have the version on disk. This takes longer, but needs no direct links.
// The call `confirm_hubs` waits for hubs that aren't members.
sl_code sl_wait(sl_keyspace* keyspace, sl_text version, sl_text goal, uint32_t timeout_ms);
// Waits until this replica has each change that a majority of the members has now. Without members, a device
// waits for what its hubs have now. Fails with sl_timeout.
sl_code sl_catch_up(sl_keyspace* keyspace, uint32_t timeout_ms);

// Receives the events of one change as JSON; docs/c.md shows the format. It runs after the commit, on any
// thread, and one at a time in a replica. It may read and write, but must not wait for peers or stop a node.
typedef void (*sl_watcher)(void* context, sl_text json);

// Calls `notify` for each change under keys that start with `prefix`. If `since` is a version instead of
// empty, first reports what changed after that version. Then it can fail with sl_version_too_old.
sl_code sl_watch(sl_keyspace* keyspace, sl_text prefix, sl_text since, sl_watcher notify, void* context,
                 sl_subscription** subscription);
// Calls `notify` with {"dropped":true} each time this replica drops the keyspace. All its data is gone then,
// but sl_watch() reports no removals. The call comes in order with those of sl_watch().
sl_code sl_watch_drop(sl_keyspace* keyspace, sl_watcher notify, void* context,
                      sl_subscription** subscription);
// Calls `notify` with each line of the replica's log, as {"level":LEVEL,"text":TEXT,"fields":{NAME:TEXT}}.
// The levels are debug, info, warning and error. The first watcher also gets the lines of sl_open(). Unlike
// other watchers, `notify` must call no function of this library but sl_queue_push().
sl_code sl_watch_log(sl_replica* replica, sl_watcher notify, void* context, sl_subscription** subscription);
// Ends the watch. If the watcher is running on another thread, waits for it.
void sl_unwatch(sl_subscription* subscription);

// ---- delivery; docs/apps/delivery.md shows the JSON ----

// Returns how a device's keyspace stands with its hubs: "state", "loaded", "connected", "access", "progress",
// "waiting", "cause", "reason" and "remedy".
sl_code sl_delivery(sl_keyspace* keyspace, sl_bytes* json);
// Sets `may` to 1 if the access and the write rules let this replica write the key, and else to 0. Works
// offline; see docs/users/rules.md.
sl_code sl_may_write(sl_keyspace* keyspace, sl_text key, int* may);
// Like sl_may_write(), but asks about erasing the key.
sl_code sl_may_remove(sl_keyspace* keyspace, sl_text key, int* may);
// Returns a JSON array with sl_delivery() of each keyspace.
sl_code sl_deliveries(sl_replica* replica, sl_bytes* json);
// Calls `notify` with sl_delivery() of a keyspace whose state has changed. A slow watcher skips states.
sl_code sl_watch_deliveries(sl_replica* replica, sl_watcher notify, void* context,
                            sl_subscription** subscription);
// Waits until the first sync has come. Fails with sl_timeout. Fails at once if it can't come: with sl_denied
// without access, with sl_no_peer if no hub holds the keyspace, and with sl_limit for a quota.
sl_code sl_wait_loaded(sl_keyspace* keyspace, uint32_t timeout_ms);
// Returns a JSON object with the keys that this device has changed and its hub lacks. A removed key is null.
// Fails with sl_no_peer unless a hub has once answered about the keyspace.
sl_code sl_only_here(sl_replica* replica, sl_text keyspace, sl_bytes* json);
// Sets a device's waiting work aside, empties the keyspace, and gets the hub's state. Returns and fails like
// sl_only_here(), but `json` may be null. Fails with sl_limit if the list of sl_set_aside() is full.
sl_code sl_start_over(sl_replica* replica, sl_text keyspace, sl_bytes* json);
// Returns a JSON array of the work that was set aside, oldest first. Each item has "id", "keyspace", "time",
// "cause", "reason", "values", "restorable", "uncertain" and "arrived". It stays until it is restored or
// dismissed.
sl_code sl_set_aside(sl_replica* replica, sl_bytes* json);
// Repeats the changes of an item as if they had arrived late, and removes it. `options` is empty, or a JSON
// object with the flags "skip_forbidden" and "even_if_uncertain". docs/apps/delivery.md lists the errors.
sl_code sl_restore(sl_replica* replica, uint64_t id, sl_text options);
sl_code sl_dismiss(sl_replica* replica, uint64_t id);
// Calls `notify` with {"set_aside":true} when sl_set_aside() may have changed.
sl_code sl_watch_set_aside(sl_replica* replica, sl_watcher notify, void* context,
                           sl_subscription** subscription);
// Returns a JSON array of the work that this hub doesn't take. Each item has "device", "store", "keyspace",
// "cause", "reason" and "remedy".
sl_code sl_refused_work(sl_replica* replica, sl_bytes* json);

// ---- grants; see docs/users/grants.md ----

// Returns a JSON array of the roles of this device's user, also offline. Each has "keyspace", "role",
// "access" and "manages".
sl_code sl_my_grants(sl_replica* replica, sl_bytes* json);
// Calls `notify` with {"grants":true} when sl_my_grants() may have changed.
sl_code sl_watch_grants(sl_replica* replica, sl_watcher notify, void* context,
                        sl_subscription** subscription);

// In the calls below, a device asks its hub as its user, and a hub acts as an operator. They fail with
// sl_denied, sl_limit, sl_no_peer, or sl_aborted if no user who may manage would remain. After sl_timeout or
// sl_closed, the change may still take effect. Don't make them in a watcher.

// Gives a user a role. An empty role removes the user, whose devices then evict the keyspace.
sl_code sl_grant(sl_replica* replica, sl_text keyspace, sl_text user, sl_text role, uint32_t timeout_ms);
// Returns "members" and "former" ones, each with "user", "role" and "writes_as", which begins the user's
// "writer" in events, conflicts and writes.
sl_code sl_grants_of(sl_replica* replica, sl_text keyspace, uint32_t timeout_ms, sl_bytes* json);
// Returns a "code" that gives this role to one user, and "expires_ms".
sl_code sl_invite(sl_replica* replica, sl_text keyspace, sl_text role, uint64_t ttl_ms, uint32_t timeout_ms,
                  sl_bytes* json);
// Accepts an invitation. Returns an object like those of sl_my_grants().
sl_code sl_accept(sl_replica* replica, sl_text code, uint32_t timeout_ms, sl_bytes* json);
// Returns the open "invitations", each with "id", "role", "maker" and "expires_ms".
sl_code sl_invitations(sl_replica* replica, sl_text keyspace, uint32_t timeout_ms, sl_bytes* json);
// Ends an open invitation, given its id or its code.
sl_code sl_revoke(sl_replica* replica, sl_text keyspace, sl_text invitation, uint32_t timeout_ms);
// Makes all hubs and devices drop the keyspace, and refuse its name for ever.
sl_code sl_delete_keyspace(sl_replica* replica, sl_text keyspace, uint32_t timeout_ms);
// Shuts a user out for ever. Returns the keyspaces that were "deleted" and "left". Only an operator may.
sl_code sl_delete_user(sl_replica* replica, sl_text user, uint32_t timeout_ms, sl_bytes* json);
// Returns what sl_delete_user() would do. That fails while "needs_owner" has a keyspace.
sl_code sl_preview_delete_user(sl_replica* replica, sl_text user, uint32_t timeout_ms, sl_bytes* json);

// ---- queues ----
// A queue keeps messages for a thread of your choice, so that the library's threads never run your code. Pass
// sl_queue_push() as a watcher, and the queue as its context. A writer may call these functions.

// Creates a queue. While messages wait in it, it drops each new one that would make them exceed `bytes_max`.
sl_code sl_queue_open(size_t bytes_max, sl_queue** queue);
// Frees a queue. First end the subscriptions and links that use it. The calls of sl_start() may go on.
void sl_queue_free(sl_queue* queue);
// Adds a message. This is an sl_watcher.
void sl_queue_push(void* queue, sl_text json);
// Adds {"wake":true}, unless a message waits. This is a `wake` function for sl_connect().
void sl_queue_wake(void* queue);
// Makes the queue ignore further messages. Readers get those that wait, and then sl_closed.
void sl_queue_end(sl_queue* queue);
// Removes and returns the oldest message. Fails with sl_timeout if none comes, and with sl_closed after the
// end. Fails once with sl_limit at each point where messages were dropped.
sl_code sl_queue_take(sl_queue* queue, uint32_t timeout_ms, sl_bytes* json);
// Returns a file descriptor that is readable while sl_queue_take() needn't wait. Only pass it to poll() or to
// an event loop: the queue reads and closes it. Fails with sl_limit if the process has too many descriptors,
// and with sl_unsupported on Windows.
sl_code sl_queue_descriptor(sl_queue* queue, int* descriptor);

// ---- the table of calls; "Calls by name" in the manual lists them ----
// Most functions for waits, watches, delivery, grants, judged edits, files and nodes are also calls with a
// name, such as wait_loaded. So a wait needs no thread, and one reader serves all watches. `arguments` is
// empty, or a JSON object such as {"keyspace":"shop","timeout_ms":5000}.

// Makes a call, and returns its JSON result, unless `json` is null. Blocks if the call waits. Refuses a
// watch.
sl_code sl_call(sl_replica* replica, sl_text name, sl_text arguments, sl_bytes* json);
// Begins a call, and returns an id that is unique in the process. A call that waits for no peer is made at
// once, on this thread. If this function fails, no message comes. Otherwise the queue gets these, perhaps
// before this function returns:
//   {"id":7,"event":EVENT}     A watch reports something.
//   {"id":7,"gap":true}        The queue was full, so this watch has lost events. Later ones follow.
//   {"id":7,"result":RESULT}   The call has ended. A full queue takes this message, too.
//   {"id":7,"error":"timeout","code":13,"detail":TEXT}   The call has ended with this sl_code.
// sl_close() and sl_shutdown() end all open calls with sl_closed.
sl_code sl_start(sl_replica* replica, sl_text name, sl_text arguments, sl_queue* queue, uint64_t* id);
// Ends a call early, unless it has ended. Its last message still comes. For a watch, that has the result
// null. A wait gets sl_aborted, or sl_timeout if its request may still take effect, or else its usual result.
void sl_cancel(sl_replica* replica, uint64_t id);
// Begins a watch that calls `notify` with each event, instead of using a queue.
sl_code sl_subscribe(sl_replica* replica, sl_text name, sl_text arguments, sl_watcher notify, void* context,
                     sl_subscription** subscription);
// Returns the "calls" of the table, and the "records" and "choices" of their results, as JSON.
sl_code sl_calls(sl_bytes* json);
// These return what calls take as the arguments "node" and "tables".
uint64_t sl_node_id(sl_node* node);
uint64_t sl_tables_id(sl_tables* tables);

// ---- presence; see docs/apps/presence.md ----

// Shows up to 1 KiB to the connected replicas that can read the keyspace. It is never stored. An empty
// `value` ends this. Web apps expect JSON.
sl_code sl_presence_set(sl_keyspace* keyspace, sl_text value);
// Returns a JSON array of what other replicas show. Each has a proven "name", an "id", and its "value" as a
// string.
sl_code sl_presence(sl_keyspace* keyspace, sl_bytes* json);
// Calls `notify` with {"presence":true} when sl_presence() may have changed.
sl_code sl_watch_presence(sl_keyspace* keyspace, sl_watcher notify, void* context,
                          sl_subscription** subscription);

// ---- judged edits; see docs/bridges/judged-edits.md ----
// These fail with sl_invalid_argument unless the replica's option "judged" covers the keyspace.

// Returns a JSON array of the updates that the judge hasn't answered, in the order of judging. Each has
// "key", "version", "by" and "rows". A row has "key", "old" and "new".
sl_code sl_waiting_edits(sl_keyspace* keyspace, sl_bytes* json);
// Returns a JSON array of the rejections, oldest first. Each has "id", "code", "reason" and "at", and the
// members of the waiting edit.
sl_code sl_rejections(sl_keyspace* keyspace, sl_bytes* json);
// Removes a rejection for all replicas. Fails with sl_invalid_argument if there is none with this id.
sl_code sl_dismiss_rejection(sl_keyspace* keyspace, sl_text id);
// Waits until the update that returned `version` is judged. Returns its rejection, or the JSON null if it was
// accepted. Fails with sl_timeout; the edit still waits then.
sl_code sl_judged(sl_keyspace* keyspace, sl_text version, uint32_t timeout_ms, sl_bytes* json);
// Calls `notify` with {"edits":true} when sl_waiting_edits() or sl_rejections() may have changed.
sl_code sl_watch_edits(sl_keyspace* keyspace, sl_watcher notify, void* context,
                       sl_subscription** subscription);

// ---- queries; see docs/apps/queries.md ----
// `sql` is one read-only statement. `parameters` is empty, a JSON array with a value for each `?`, or an
// object with a value for each `:name`. The `options` of a query are empty, or a JSON object. There, "name"
// chooses a named query instead of `sql`, and "keyspace" limits the query to the rows of one keyspace.

// Opens the tables of a JSON declaration, and returns before they are built. `name` has 1 to 64 letters,
// digits or `_`. `options` is empty, or a JSON object with limits; docs/c.md lists them.
sl_code sl_tables_open(sl_replica* replica, sl_text name, sl_text declaration, sl_text options,
                       sl_tables** tables);
// Frees the handle. The tables close as soon as their live queries are freed, too.
void sl_tables_close(sl_tables* tables);
// Waits until the tables are built. Fails with sl_timeout.
sl_code sl_tables_wait(sl_tables* tables, uint32_t timeout_ms);
// Runs a query that sees all earlier writes, and returns {"columns":[...],"rows":[[...]]}. Fails with
// sl_timeout or sl_too_large if it exceeds a limit, and with sl_limit while the tables are being built.
sl_code sl_query(sl_tables* tables, sl_text sql, sl_text parameters, sl_text options, sl_bytes* json);
// Returns the plan of a query as plain text, with a line for each step. Fails like sl_query().
sl_code sl_query_explain(sl_tables* tables, sl_text sql, sl_text parameters, sl_text options, sl_bytes* plan);
// Calls `notify` with the result of sl_query() before it returns. Then calls it on the tables' thread with
// each change of the result; docs/c.md shows the format. If a later run fails, the last call has "error" and
// "detail". Fails like sl_query(), and with sl_limit if there are too many live queries.
sl_code sl_query_watch(sl_tables* tables, sl_text sql, sl_text parameters, sl_text options, sl_watcher notify,
                       void* context, sl_subscription** subscription);

// ---- attached files; see docs/apps/attachments.md ----
// A reference is plain text that names a file of a keyspace. Write it into any value, also inside a text.

// Stores a file durably, also offline, and returns its reference. `type` is empty, or a media type such as
// image/png. Fails with sl_too_large, sl_limit or sl_denied.
sl_code sl_attach(sl_keyspace* keyspace, sl_text bytes, sl_text type, sl_bytes* reference);
// Like sl_attach(), but piece by piece. One thread at a time may use a draft. After an error, only free it.
sl_code sl_draft_open(sl_keyspace* keyspace, sl_text type, sl_draft** draft);
sl_code sl_draft_write(sl_draft* draft, sl_text bytes);
sl_code sl_draft_finish(sl_draft* draft, sl_bytes* reference);
// Frees the handle. Without sl_draft_finish(), nothing stays. Don't call it inside an update.
void sl_draft_free(sl_draft* draft);
// Waits until a hub has each file that was attached here. Fails with sl_timeout, and at once with the reason
// if a file is refused. The bytes stay, and the replica keeps trying.
sl_code sl_uploaded(sl_keyspace* keyspace, uint32_t timeout_ms);
// Returns a JSON object with "keyspace", "reference", "state", "obstacle", "message", "size", "bytes_done",
// "copies", "readable" and "pinned".
sl_code sl_file_status(sl_keyspace* keyspace, sl_text reference, sl_bytes* json);
// Begins the download unless the bytes are here, and returns at once. Tries a refused transfer again.
sl_code sl_file_request(sl_keyspace* keyspace, sl_text reference);
// Like sl_file_request(), and waits for the bytes. Fails with sl_timeout, or with the reason of a refusal.
sl_code sl_file_fetch(sl_keyspace* keyspace, sl_text reference, uint32_t timeout_ms);
// Returns `size` bytes from `offset` on, or fewer where the file ends. Fails with sl_no_peer if the bytes
// aren't here.
sl_code sl_file_read(sl_keyspace* keyspace, sl_text reference, uint64_t offset, size_t size, sl_bytes* bytes);
// Like sl_file_read(), but for work that was set aside, whose keyspace may be gone.
sl_code sl_set_aside_file(sl_replica* replica, sl_text keyspace, sl_text reference, uint64_t offset,
                          size_t size, sl_bytes* bytes);
// Fetches a file, and keeps it beside the cache. If `is_pinned` is 0, ends that.
sl_code sl_file_pin(sl_keyspace* keyspace, sl_text reference, int is_pinned);
// Deletes the bytes on this device. Fails with sl_no_peer until enough hubs have them, and with sl_denied on
// a hub.
sl_code sl_file_evict(sl_keyspace* keyspace, sl_text reference);
// Makes a reference of `from` work in `keyspace`, too. Fails like sl_file_read() and sl_attach().
sl_code sl_copy_file(sl_keyspace* keyspace, sl_text reference, sl_keyspace* from);
// Returns a JSON array with the sl_file_status() of each file that is here or is wanted.
sl_code sl_files(sl_replica* replica, sl_text keyspace, sl_bytes* json);
// Calls `notify` with the sl_file_status() of a file whenever its state or its progress may have changed.
sl_code sl_watch_files(sl_replica* replica, sl_watcher notify, void* context, sl_subscription** subscription);

// ---- keys that expire; see docs/apps/expiry.md ----
// A key is over once its deadline has come. From sl_expiry_start() to sl_expiry_stop(), all reads, updates
// and queries of the replica treat it as absent. A new document under a rule with "at" then needs a deadline.

// Starts to sweep by these JSON rules, on a thread of its own. The replica stays open until the stop.
sl_code sl_expiry_start(sl_replica* replica, sl_text rules, sl_expiry** expiry);
// Stops the sweeps, and frees the handle. Don't call it inside an update.
void sl_expiry_stop(sl_expiry* expiry);
// Returns the JSON of a document, or 0 bytes if it is absent or over.
sl_code sl_expiry_get(sl_keyspace* keyspace, sl_text key, sl_expiry* expiry, sl_bytes* json);
// Like sl_expiry_get(), but sees the writes of this update.
sl_code sl_expiry_peek(sl_update* update, sl_text key, sl_expiry* expiry, sl_bytes* json);
// Returns 1 if a key of any type is over. An absent document isn't.
sl_code sl_expiry_is_over(sl_update* update, sl_text key, sl_expiry* expiry, int* is_over);
// Puts a JSON object that ends in `ttl_ms`, whatever deadline it had. Fails the update with
// sl_invalid_argument unless that is positive and at most 100 years, and the key has a rule with "at".
sl_code sl_expiry_put(sl_update* update, sl_text key, sl_expiry* expiry, sl_text json, int64_t ttl_ms);
// Makes a document last for at least `ttl_ms` from now on. Returns 0, and writes nothing, if it is absent or
// over. Fails like sl_expiry_put().
sl_code sl_expiry_renew(sl_update* update, sl_text key, sl_expiry* expiry, int64_t ttl_ms, int* renewed);
// Sweeps now, and returns how many keys it erased. `erased` may be null. Don't call it from a watcher.
sl_code sl_expiry_sweep(sl_expiry* expiry, uint64_t* erased);
// Returns a JSON array with an object for each keyspace with a rule. docs/apps/expiry.md lists its members.
sl_code sl_expiry_reports(sl_expiry* expiry, sl_bytes* json);

// ---- agreed keyspaces and leases; see docs/apps/agreed.md ----

// Creates a keyspace whose name begins with "agreed/", with this replica as its only voter. Call it once, on
// one replica.
sl_code sl_found(sl_replica* replica, sl_text keyspace);
// Returns {"self":ID,"voters":[ID...]}: the id under which this replica can vote, and the present voters.
sl_code sl_voters(sl_replica* replica, sl_text keyspace, sl_bytes* json);
// Replaces the voters by a JSON array of ids. Call it on a voter. Fails like sl_agree().
sl_code sl_set_voters(sl_replica* replica, sl_text keyspace, sl_text ids, uint32_t timeout_ms);
// Gives up this replica's copy of an agreed keyspace, and gets it from peers again. Returns the data that it
// gave up. Fails with sl_no_peer unless a peer has the keyspace, and with sl_denied on a voter unless a peer
// follows another order.
sl_code sl_rejoin(sl_replica* replica, sl_text keyspace, sl_bytes* json);
// Like sl_write(), but a majority of the voters decides. Runs `write` again if data that it read has changed.
// Fails with sl_no_peer if no voter can be asked. After sl_timeout, the change may still take effect.
sl_code sl_agree(sl_keyspace* keyspace, sl_writer write, void* context, uint32_t timeout_ms,
                 sl_bytes* version);
// Waits until `key` is free, holds it, and writes the JSON `value` to its lww_register. The lease renews
// itself. If this process dies or is cut off, the key is free soon after `ttl_ms`. Fails with sl_timeout.
sl_code sl_hold(sl_keyspace* keyspace, sl_text key, sl_text value, uint32_t ttl_ms, uint32_t timeout_ms,
                sl_lease** lease);
// Returns a number that is greater for each later holder of the key. Fails with sl_aborted if the lease is
// lost.
sl_code sl_fence(sl_lease* lease, uint64_t* fence);
// Makes sl_agree() fail with sl_aborted unless the lease still holds its key when the change is decided.
sl_code sl_require(sl_update* update, sl_lease* lease);
// Frees the key and the handle. Waits for the voters for at most `ttl_ms`.
void sl_release(sl_lease* lease);

// ---- syncing over TCP ----

// Starts a node on a thread of its own. `options` is a JSON object such as
// {"cluster":"shop","join":[ADDRESS]}. Fails with sl_network if the node can't listen, and with
// sl_wrong_cluster.
sl_code sl_node_start(sl_replica* replica, sl_text options, sl_node** node);
// Returns 1 to trust the certificates of a wss:// hub, instead of the authorities. `chain_pem` has all that
// the hub sent, its own first. The library has only checked that this one names `host`, and that the hub has
// its key. So check the signatures and the dates.
typedef int (*sl_trust_check)(void* context, sl_text host, sl_text chain_pem);
// Chooses the proxy for one dial of `url`: writes "http://[USER:PASSWORD@]HOST:PORT" into `proxy`, and
// returns its size. With 0, the node dials directly. A size above `capacity` fails this dial.
typedef size_t (*sl_proxy_choice)(void* context, sl_text url, char* proxy, size_t capacity);
// Like sl_node_start(), with callbacks for the URLs in "attach". Both may be null, and `choose_proxy` must be
// if the options have "proxy". They run on the node's thread until it is stopped, and must not call the
// library. After a refusal, the node sets the peer's "last_error", and dials again later.
sl_code sl_node_start_with(sl_replica* replica, sl_text options, sl_trust_check check_trust,
                           sl_proxy_choice choose_proxy, void* context, sl_node** node);
// Opens a replica in memory and starts its node, as an instance of a service; see docs/operate/service.md.
// `options` is a JSON object with "cluster", "peers" (an array), "listen", "secret" and "has_lasting_hub".
// Other options of sl_node_start() override the profile, and so do those of sl_open() in the object
// "replica". Fails like those functions, and then returns no handle. Next, make the call "node_wait_ready".
sl_code sl_instance_start(sl_text options, sl_replica** replica, sl_node** node);
// Delivers waiting frames for up to a second, stops the node and frees it.
void sl_node_stop(sl_node* node);
// Returns a JSON object with the node's own "address" and its "peers". Each peer has "address", "name",
// "connected", "encrypted", "in_sync", "lacks_changes" and "last_error".
sl_code sl_node_peers(sl_node* node, sl_bytes* json);
// Waits until a peer is connected, and all connected peers are in sync. Each own change and each unsent
// file must reach a peer. Fails with sl_timeout, and with sl_denied if the hubs deny that work. The call
// "node_wait" with "strict": false leaves out files, and keyspaces that the peers lack or deny.
sl_code sl_node_wait(sl_node* node, uint32_t timeout_ms);
// Gives the device of a user a new token, such as a JWT. Doesn't wait for hubs: "last_error" shows a refusal.
sl_code sl_node_log_in(sl_node* node, sl_text token);
// Reads the node's security files again. If one can't be used, nothing changes.
sl_code sl_node_reload(sl_node* node);
// Closes all links, and opens none until sl_node_resume(). Writing goes on.
sl_code sl_node_pause(sl_node* node);
sl_code sl_node_resume(sl_node* node);
// Tells a device that the network has changed. It probes its links, and dials its hubs again meanwhile.
sl_code sl_node_reconnect(sl_node* node);
// Lets each device that connects within `duration_ms` bring this hub all that it has in a keyspace, once.
// `names` is a name, or the beginning of names and '*'. Such a device could forge any data there.
sl_code sl_node_adopt(sl_node* node, sl_text names, sl_text keyspace, uint32_t duration_ms);
// Removes what a name wrote in a keyspace, on all replicas. Returns the number of values, unless `values` is
// null. After an error, some may be removed already.
sl_code sl_node_erase_by(sl_node* node, sl_text name, sl_text keyspace, uint64_t* values);

// ---- syncing over a transport of your own ----
// After sl_connect(), sl_receive() and `wake`, call sl_run(), and then sl_send() until it returns 0 bytes.
// Only one thread at a time may be in sl_receive() of a link, and only one in sl_send().

// Makes this replica write as the device `name` of a cluster, such as "user:ada". A hub with a policy accepts
// only such changes. Call it before sl_connect(). A node does this by itself.
sl_code sl_write_as(sl_replica* replica, sl_text cluster, sl_text name);
// Creates a link to one peer, which may read and write all shared keyspaces. Calls `wake`, unless it is null,
// on any thread when the link has new work.
sl_code sl_connect(sl_replica* replica, sl_text options, void (*wake)(void* context), void* context,
                   sl_link** link);
// Ends the link. Afterwards `wake` doesn't run.
void sl_disconnect(sl_link* link);
// Takes bytes from the peer, in order and in pieces of any size. An error ends the link, but sl_send() may
// still return frames that tell the peer the reason.
sl_code sl_receive(sl_link* link, sl_text bytes);
// Returns the next frame for the peer, or 0 bytes. Fails if the link has ended; then close the connection.
sl_code sl_send(sl_link* link, sl_bytes* frame);
// Does the work that is due. Returns in how many milliseconds to call it again, unless `next_ms` is null.
// Sending can shorten that time, so call it again after sl_send() returned frames.
sl_code sl_run(sl_link* link, uint32_t* next_ms);
// Returns a JSON object with "established" and "in_sync", and the number of changes that the peer lacks as
// "lacks_changes".
sl_code sl_link_status(sl_link* link, sl_bytes* json);

#pragma GCC visibility pop
#ifdef __cplusplus
}
#endif
