#include "bench/costs/subjects.h"

namespace syncline::bench {
namespace {

using Key = const std::string&;
using Nth = std::size_t;

constexpr Touches whole = Touches::whole;
constexpr std::string_view twenty_letters = "exactly twenty here ";

std::size_t fresh() {
  static std::size_t next = 1'000'000;
  return ++next;
}
std::string pointer_to(Nth i) { return "/" + std::to_string(i); }
std::string member(Nth i) { return R"({")" + std::to_string(i) + R"(":)" + std::to_string(fresh()) + "}"; }

template <class T>
Subject counter_of(const char* name) {
  return {name,
          [](Update& in, Key key, Nth) { in.at<T>(key).add(1); },
          {{"total", [](Reader& in, Key key, Nth) { in.at<T>(key).total(); }}},
          {{"add", [](Update& in, Key key, Nth) { in.at<T>(key).add(1); }}}};
}

template <class T>
Subject flag_of(const char* name) {
  return {name,
          [](Update& in, Key key, Nth) { in.at<T>(key).enable(); },
          {{"enabled", [](Reader& in, Key key, Nth) { in.at<T>(key).enabled(); }}},
          {{"enable", [](Update& in, Key key, Nth) { in.at<T>(key).enable(); }},
           {"disable", [](Update& in, Key key, Nth) { in.at<T>(key).disable(); }}}};
}

template <class T>
Subject set_of(const char* name) {
  return {
      name,
      [](Update& in, Key key, Nth i) { in.at<T>(key).insert(i); },
      {{"contains", [](Reader& in, Key key, Nth i) { in.at<T>(key).contains(i); }},
       {"contains, absent", [](Reader& in, Key key, Nth i) { in.at<T>(key).contains(std::to_string(i)); }},
       {"empty", [](Reader& in, Key key, Nth) { in.at<T>(key).empty(); }},
       {"size", [](Reader& in, Key key, Nth) { in.at<T>(key).size(); }},
       {"elements", [](Reader& in, Key key, Nth) { in.at<T>(key).elements(); }, whole}},
      {{"insert", [](Update& in, Key key, Nth) { in.at<T>(key).insert(fresh()); }},
       {"erase", [](Update& in, Key key, Nth i) { in.at<T>(key).erase(i); }}}};
}

Subject a_register() {
  return {"register",
          [](Update& in, Key key, Nth i) { in.reg(key).set(i); },
          {{"value", [](Reader& in, Key key, Nth) { in.reg(key).value(); }}},
          {{"set", [](Update& in, Key key, Nth) { in.reg(key).set(fresh()); }}}};
}

Subject a_multi_value_register() {
  return {"multi-value register",
          [](Update& in, Key key, Nth i) { in.at<MvRegister<Value>>(key).set(i); },
          {{"values", [](Reader& in, Key key, Nth) { in.at<MvRegister<Value>>(key).values(); }}},
          {{"set", [](Update& in, Key key, Nth) { in.at<MvRegister<Value>>(key).set(fresh()); }}}};
}

Subject a_map() {
  return {"map",
          [](Update& in, Key key, Nth i) { in.map(key).set(std::to_string(i), i); },
          {{"find", [](Reader& in, Key key, Nth i) { in.map(key).find(std::to_string(i)); }},
           {"empty", [](Reader& in, Key key, Nth) { in.map(key).empty(); }},
           {"size", [](Reader& in, Key key, Nth) { in.map(key).size(); }}},
          {{"set", [](Update& in, Key key, Nth i) { in.map(key).set(std::to_string(i), fresh()); }},
           {"erase", [](Update& in, Key key, Nth i) { in.map(key).erase(std::to_string(i)); }}}};
}

Subject a_nested_map() {
  return {"nested map",
          [](Update& in, Key key, Nth i) { in.at<OrMap>(key).at<PnCounter>(std::to_string(i)).add(1); },
          {{"contains", [](Reader& in, Key key, Nth i) { in.at<OrMap>(key).contains(std::to_string(i)); }},
           {"read a child",
            [](Reader& in, Key key, Nth i) { in.at<OrMap>(key).at<PnCounter>(std::to_string(i)).total(); }},
           {"children", [](Reader& in, Key key, Nth) { in.at<OrMap>(key).children(); }, whole}},
          {{"edit a child",
            [](Update& in, Key key, Nth i) { in.at<OrMap>(key).at<PnCounter>(std::to_string(i)).add(1); }},
           {"erase", [](Update& in, Key key, Nth i) { in.at<OrMap>(key).erase(std::to_string(i)); }}}};
}

Subject a_histogram() {
  return {"histogram",
          [](Update& in, Key key, Nth i) { in.at<Histogram>(key).add(static_cast<double>(i % 100)); },
          {{"quantile", [](Reader& in, Key key, Nth) { in.at<Histogram>(key).quantile(0.5); }}},
          {{"add", [](Update& in, Key key, Nth) { in.at<Histogram>(key).add(1.5); }}}};
}

Subject a_count_of_uniques() {
  return {"uniques",
          [](Update& in, Key key, Nth i) { in.at<Uniques>(key).add(i); },
          {{"count", [](Reader& in, Key key, Nth) { in.at<Uniques>(key).count(); }, whole}},
          {{"add", [](Update& in, Key key, Nth) { in.at<Uniques>(key).add(fresh()); }}},
          whole};
}

Subject a_list() {
  return {"list",
          [](Update& in, Key key, Nth i) { in.list(key).insert(i / 2, i); },
          {{"size", [](Reader& in, Key key, Nth) { in.list(key).size(); }},
           {"20 items", [](Reader& in, Key key, Nth i) { in.list(key).items(i, 20); }},
           {"find", [](Reader& in, Key key, Nth) { in.list(key).find("0123456789abcdef"); }},
           {"values", [](Reader& in, Key key, Nth) { in.list(key).values(); }, whole}},
          {{"push_back", [](Update& in, Key key, Nth i) { in.list(key).push_back(i); }},
           {"insert", [](Update& in, Key key, Nth i) { in.list(key).insert(i, i); }},
           {"set", [](Update& in, Key key, Nth i) { in.list(key).set(i, fresh()); }},
           {"move", [](Update& in, Key key, Nth i) { in.list(key).move(i, i / 2); }},
           {"erase", [](Update& in, Key key, Nth i) { in.list(key).erase(i); }}}};
}

Subject a_text() {
  return {"text",
          [](Update& in, Key key, Nth i) { in.text(key).insert(10 * i, twenty_letters); },
          {{"size", [](Reader& in, Key key, Nth) { in.text(key).size(); }},
           {"slice", [](Reader& in, Key key, Nth i) { in.text(key).slice(i, 80); }},
           {"anchor", [](Reader& in, Key key, Nth i) { in.text(key).anchor(i); }},
           {"utf16", [](Reader& in, Key key, Nth i) { in.text(key).utf16(i); }},
           {"spans", [](Reader& in, Key key, Nth) { in.text(key).spans(); }},
           {"str", [](Reader& in, Key key, Nth) { in.text(key).str(); }, whole}},
          {{"insert", [](Update& in, Key key, Nth i) { in.text(key).insert(i, "x"); }},
           {"erase", [](Update& in, Key key, Nth i) { in.text(key).erase(i); }},
           {"mark", [](Update& in, Key key, Nth i) {
              in.text(key).mark({i, i + 1}, "size", fresh());
            }}}};
}

Subject an_object() {
  return {"document's object",
          [](Update& in, Key key, Nth i) {
            auto object = in.doc(key);
            object.exists() ? object.merge(member(i)) : object.put(member(i));
          },
          {{"value", [](Reader& in, Key key, Nth i) { in.doc(key).at(pointer_to(i)).value(); }},
           {"exists", [](Reader& in, Key key, Nth) { in.doc(key).exists(); }},
           {"json", [](Reader& in, Key key, Nth) { in.doc(key).json(); }, whole}},
          {{"set", [](Update& in, Key key, Nth i) { in.doc(key).at(pointer_to(i)).set(fresh()); }},
           {"merge", [](Update& in, Key key, Nth i) { in.doc(key).merge(member(i)); }},
           {"patch",
            [](Update& in, Key key, Nth i) {
              in.doc(key).patch(R"([{"op":"add","path":"/new","value":)" + member(i) + "}]");
            }},
           {"erase", [](Update& in, Key key, Nth i) { in.doc(key).at(pointer_to(i)).erase(); }}}};
}

Subject an_array() {
  return {"document's array",
          [](Update& in, Key key, Nth i) {
            if (i == 0) in.doc(key).put("[]");
            in.doc(key).push_back(member(0));
          },
          {{"size", [](Reader& in, Key key, Nth) { in.doc(key).size(); }},
           {"element", [](Reader& in, Key key, Nth i) { in.doc(key).at(pointer_to(i)).json(); }},
           {"pinned", [](Reader& in, Key key, Nth i) { in.doc(key).at(pointer_to(i)).pinned(); }},
           {"json", [](Reader& in, Key key, Nth) { in.doc(key).json(); }, whole}},
          {{"push_back", [](Update& in, Key key, Nth) { in.doc(key).push_back(member(0)); }},
           {"insert", [](Update& in, Key key, Nth i) { in.doc(key).insert(i, member(0)); }},
           {"set", [](Update& in, Key key, Nth i) { in.doc(key).at(pointer_to(i) + "/0").set(fresh()); }},
           {"move", [](Update& in, Key key, Nth i) { in.doc(key).move(i, i / 2); }},
           {"erase", [](Update& in, Key key, Nth i) { in.doc(key).at(pointer_to(i)).erase(); }}}};
}

Subject a_text_in_a_document() {
  return {"document's text",
          [](Update& in, Key key, Nth i) {
            if (i == 0) in.doc(key).put(R"({"body":"","title":""})");
            in.doc(key).at("/body").text().insert(10 * i, twenty_letters);
          },
          {{"slice", [](Reader& in, Key key, Nth i) { in.doc(key).at("/body").text().slice(i, 80); }},
           {"other member", [](Reader& in, Key key, Nth) { in.doc(key).at("/title").value(); }},
           {"json", [](Reader& in, Key key, Nth) { in.doc(key).json(); }, whole}},
          {{"insert", [](Update& in, Key key, Nth i) { in.doc(key).at("/body").text().insert(i, "x"); }},
           {"erase", [](Update& in, Key key, Nth i) { in.doc(key).at("/body").text().erase(i); }},
           {"set other member", [](Update& in, Key key, Nth) { in.doc(key).at("/title").set(fresh()); }}},
          whole};
}

}  // namespace

std::vector<Subject> all_subjects() {
  return {counter_of<PnCounter>("counter"),
          counter_of<BoundedCounter>("bounded counter"),
          flag_of<EwFlag>("enable-wins flag"),
          flag_of<DwFlag>("disable-wins flag"),
          set_of<OrSet<Value>>("set"),
          set_of<RwSet<Value>>("remove-wins set"),
          a_register(),
          a_multi_value_register(),
          a_map(),
          a_nested_map(),
          a_histogram(),
          a_count_of_uniques(),
          a_list(),
          a_text(),
          an_object(),
          an_array(),
          a_text_in_a_document()};
}

}  // namespace syncline::bench
