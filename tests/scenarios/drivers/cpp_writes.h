// The calls of scenarios that can be part of an update, with the typed writers of C++.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "crdt/reading.h"
#include "store/update.h"
#include "tests/scenarios/drivers/cpp_step.h"

namespace syncline::scenarios {

template <class T>
typename T::template Writer<Transaction> at(Update& tx, Step s) {
  const std::string parent = s.text("parent");
  if (parent == "or_map") return tx.at<OrMap>(s.key()).at<T>(s.text("child"));
  if (parent == "g_map") return tx.at<GMap>(s.key()).at<T>(s.text("child"));
  if (parent == "list") return tx.list(s.key()).edit<T>(s.position("child"));
  return tx.at<T>(s.key());
}

// Calls `write` with the writer of the step's type, if that is among these.
template <class... Types, class Write>
void typed(Update& tx, Step s, const Write& write) {
  ((s.text("type") == type_name(Types::type) ? write(at<Types>(tx, s)) : void()), ...);
}

inline DocumentWriter doc(Update& tx, Step s) {
  return tx.doc(s.key()).identified_by(s.text("identified_by")).at(s.text("pointer"));
}

inline void put_document(Update& tx, Step s) {
  std::vector<std::string> whole;
  for (const document::JsonNode& member : s.declared())
    if (member.string() == "whole") whole.push_back("/" + std::string(member.name()));
  DocumentWriter place = doc(tx, s).with_whole(whole);
  s.has("base") ? place.put(s.json("value"), s.json("base")) : place.put(s.json("value"));
  for (const document::JsonNode& member : s.declared()) {
    DocumentWriter part = doc(tx, s).at("/" + std::string(member.name()));
    if (member.string() == "text") part.declare_text();
    if (member.string() == "counter") part.declare_counter();
  }
}

inline void splice(TextWriter text, Step s) {
  text.splice(s.position("at"), s.position("erase"), s.text("text"));
}

inline void add_to_counter(Update& tx, Step s) {
  const std::int64_t by = s.integer("by");
  typed<PnCounter, GCounter>(tx, s, [&](auto counter) { counter.add(by); });
  typed<BoundedCounter>(tx, s, [&](auto counter) { by < 0 ? counter.spend(-by) : counter.add(by); });
}

inline const std::map<std::string, void (*)(Update&, Step)> writes = {
    {"erase", [](Update& tx, Step s) { tx.erase(s.key()); }},
    {"counter.add", add_to_counter},
    {"register.set",
     [](Update& tx, Step s) {
       typed<LwwRegister<Value>, MvRegister<Value>, MaxRegister<Value>, MinRegister<Value>>(
           tx, s, [&](auto reg) { reg.set(s.value()); });
     }},
    {"flag.set",
     [](Update& tx, Step s) {
       typed<EwFlag, DwFlag>(tx, s, [&](auto flag) { s.value() == true ? flag.enable() : flag.disable(); });
     }},
    {"summary.add",
     [](Update& tx, Step s) {
       typed<Uniques>(tx, s, [&](auto uniques) { uniques.add(s.value()); });
       typed<Histogram>(tx, s, [&](auto numbers) { numbers.add(std::stod(to_string(s.value()))); });
     }},
    {"set.add",
     [](Update& tx, Step s) {
       typed<OrSet<Value>, RwSet<Value>, GSet<Value>>(tx, s, [&](auto set) { set.insert(s.value()); });
     }},
    {"set.erase",
     [](Update& tx, Step s) {
       typed<OrSet<Value>, RwSet<Value>>(tx, s, [&](auto set) { set.erase(s.value()); });
     }},
    {"map.set", [](Update& tx, Step s) { at<LwwMap<Value>>(tx, s).set(s.text("name"), s.value()); }},
    {"map.erase",
     [](Update& tx, Step s) {
       typed<LwwMap<Value>, OrMap>(tx, s, [&](auto map) { map.erase(s.text("name")); });
     }},
    {"g_map.create",
     [](Update& tx, Step s) { tx.at<GMap>(s.key()).at<LwwRegister<Value>>(s.text("name")).set(s.value()); }},
    {"text.splice", [](Update& tx, Step s) { splice(at<Text>(tx, s), s); }},
    {"text.assign", [](Update& tx, Step s) { at<Text>(tx, s).assign(s.text("text")); }},
    {"text.mark",
     [](Update& tx, Step s) {
       at<Text>(tx, s).mark({s.position("begin"), s.position("end")}, s.text("name"), s.value());
     }},
    {"list.insert", [](Update& tx, Step s) { at<List>(tx, s).insert(s.position("at"), s.value()); }},
    {"list.insert_text", [](Update& tx, Step s) { at<List>(tx, s).insert<Text>(s.position("at")); }},
    {"list.set", [](Update& tx, Step s) { at<List>(tx, s).set(s.position("at"), s.value()); }},
    {"list.move", [](Update& tx, Step s) { at<List>(tx, s).move(s.position("at"), s.position("to")); }},
    {"list.erase", [](Update& tx, Step s) { at<List>(tx, s).erase(s.position("at")); }},
    {"doc.put", put_document},
    {"doc.set", [](Update& tx, Step s) { doc(tx, s).set_json(s.json("value")); }},
    {"doc.put_if_absent", [](Update& tx, Step s) { doc(tx, s).put_if_absent(s.json("value")); }},
    {"doc.put_json", [](Update& tx, Step s) { doc(tx, s).put(s.text("text")); }},
    {"doc.merge", [](Update& tx, Step s) { doc(tx, s).merge(s.json("value")); }},
    {"doc.merge_existing", [](Update& tx, Step s) { doc(tx, s).merge_existing(s.json("value")); }},
    {"doc.patch", [](Update& tx, Step s) { doc(tx, s).patch(s.json("value")); }},
    {"doc.erase", [](Update& tx, Step s) { doc(tx, s).erase(); }},
    {"doc.insert", [](Update& tx, Step s) { doc(tx, s).insert(s.position("at"), s.json("value")); }},
    {"doc.append", [](Update& tx, Step s) { doc(tx, s).push_back(s.json("value")); }},
    {"doc.move", [](Update& tx, Step s) { doc(tx, s).move(s.position("at"), s.position("to")); }},
    {"doc.add", [](Update& tx, Step s) { doc(tx, s).counter().add(s.integer("by")); }},
    {"doc.splice", [](Update& tx, Step s) { splice(doc(tx, s).text(), s); }},
    {"rights.give",
     [](Update& tx, Step s) { at<BoundedCounter>(tx, s).give(s.actor(), s.integer("amount")); }},
    {"rights.take_over", [](Update& tx, Step s) { at<BoundedCounter>(tx, s).take_over(s.actor()); }},
};

}  // namespace syncline::scenarios
