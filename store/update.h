// Writes to a keyspace, inside Keyspace::update():
//
//   shop.update([](auto& tx) {
//     tx.counter("stock/apples").add(-2);
//     tx.set("cart/42").insert("apples");
//     tx.map("customer/42").set("name", "Ada");
//   });
//
// Everything that one function writes is one atomic change. Its reads see its own writes. If an operation
// fails, the whole update fails with this first error, and nothing is written.
//
// An Update and the writers that it returns live as long as the call of update(), and belong to its thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "../crdt/crdt.h"
#include "../crdt/export.h"
#include "../sync/transaction.h"
#include "key_range.h"

namespace syncline {

using DocumentWriter = Document::Writer<Transaction>;
using CounterWriter = PnCounter::Writer<Transaction>;
using SetWriter = OrSet<Value>::Writer<Transaction>;
using MapWriter = LwwMap<Value>::Writer<Transaction>;
using RegisterWriter = LwwRegister<Value>::Writer<Transaction>;
using TextWriter = Text::Writer<Transaction>;
using ListWriter = List::Writer<Transaction>;

// What Update::write_json() does with existing data. All ways write only what differs.
enum class JsonWrite {
  add,      // Keeps elements and fields that the JSON doesn't name.
  replace,  // Makes each key of the JSON read exactly as given.
  patch,    // Like `add`, but in a map a value replaces an object or array, and the other way round.
};

// One atomic change that is being written. Keys are bytes.
//
// A key, or a name in a map, gets its type from its first write. An update that would put a second type there
// fails with `wrong_type` at its end. To change the type, erase the key in the same update. If two replicas
// chose different types at the same time, the key has both objects, and both stay writable.
class SYNCLINE_EXPORT Update {
 public:
  explicit Update(Transaction& transaction) : transaction_(transaction) {}

  DocumentWriter doc(std::string_view key) { return at<Document>(key); }
  CounterWriter counter(std::string_view key) { return at<PnCounter>(key); }
  SetWriter set(std::string_view key) { return at<OrSet<Value>>(key); }
  MapWriter map(std::string_view key) { return at<LwwMap<Value>>(key); }
  RegisterWriter reg(std::string_view key) { return at<LwwRegister<Value>>(key); }
  TextWriter text(std::string_view key) { return at<Text>(key); }
  ListWriter list(std::string_view key) { return at<List>(key); }
  // Writes an object of any type, such as tx.at<GCounter>("visits").add(1) or
  // tx.at<OrMap>("user/42").at<EwFlag>("verified").enable(). Your own type needs a T::Writer<Transaction>. It
  // is constructed from a WriteHome<Transaction> (crdt/home.h), keeps it, and writes through its LeafAccess.
  template <class T>
  typename T::template Writer<Transaction> at(std::string_view key) {
    return typename T::template Writer<Transaction>(WriteHome<Transaction>(transaction_, key));
  }

  // Like Reader::keys() and Reader::docs(), with the writes of this update. The loop may write and erase.
  KeyLoop<Update, std::string> keys(const KeyRange& range = {}) { return {*this, range}; }
  KeyLoop<Update, KeyedDocument<DocumentWriter>> docs(const KeyRange& range = {}) { return {*this, range}; }

  // Removes everything that is visible under the key, of every type and at every depth. Concurrent writes by
  // others survive. Returns whether there was anything. O(leaves under the key).
  //
  // Fails the update with `unknown_type` if there is a leaf of a type that only newer code knows, and with
  // `wrong_type` if there is a bounded counter.
  bool erase(std::string_view key);
  // Writes JSON of at most 16 KiB as a new document, and returns its key: `prefix`, a random part, and the
  // JSON's hash. If the rules seal such keys, no user can change or erase it (docs/users/rules.md). Fails the
  // update with `invalid_argument` or `too_large`, and then returns an empty key.
  std::string seal(std::string_view prefix, std::string_view json);
  // Writes each member of a JSON object to the key of its name. Keeps existing data.
  // - A value is assigned to the existing counter, flag, register or text, or else to an LwwRegister.
  // - An array's values are inserted into the existing set. An MvRegister or a List then has these values and
  //   no others.
  // - An object's members are written to the existing LwwMap, or else as children of an OrMap. An array in an
  //   existing map becomes an OrSet.
  // - An existing document takes the JSON by merge(). A new key becomes a document if no other type can hold
  //   its JSON, such as an array of objects.
  // - {"$types":{"pn_counter":3}} names the type.
  // Fails the update with `wrong_type` if the key has another type. Fails it with `invalid_argument` if
  // something doesn't fit, or needs a type: an array for a new key or a document, or an empty object for a
  // new key. A seed needs no types. docs/guide.md has the mapping.
  //
  // With JsonWrite::replace, also removes what the JSON lacks under these keys. Fails the update with
  // `wrong_type` if a type can't lose it, such as a GSet. An array or an object for a new key then becomes a
  // document, and JSON that names a type replaces any other.
  void write_json(std::string_view json, JsonWrite mode = JsonWrite::add);
  // Makes the update fail with this error and write nothing. If it has already failed, keeps the first error.
  void fail(Error error) { transaction_.fail(std::move(error)); }
  // Like fail(), with `aborted`.
  void abort() { fail(Error{Errc::aborted, "the update gave up"}); }
  // Returns whether the update has failed.
  bool failed() const { return transaction_.failed(); }
  // Returns the leaves of this change (crdt/leaf_access.h), for code that learns types only at run time.
  Transaction& leaves() { return transaction_; }

 private:
  Transaction& transaction_;
};

}  // namespace syncline
