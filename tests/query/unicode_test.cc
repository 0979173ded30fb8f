// Search and sort in many scripts.
#include "tests/query/fixture.h"

namespace syncline::query_tests {
namespace {

class WorldText : public InMemory {
 protected:
  std::string run(const std::string& sql, const std::vector<Value>& parameters = {}) {
    return spelled(tables.query(sql, parameters));
  }
  void write(const std::string& key, const std::string& text) {
    must(shop.update([&](Update& tx) { tx.map(key).set("body", text); }));
  }
  // Returns the note with brackets around what a person finds by typing this.
  std::string found(const std::string& typed) {
    return run("SELECT highlight(notes_search, 0, '<', '>') FROM notes_search(all_words(?))", {typed});
  }
  std::string found_in(const std::string& text, const std::string& typed) {
    write("note", text);
    return found(typed);
  }

  Tables tables = open_tables(replica, R"({"keyspaces": "shop", "tables": {
    "notes": {"columns": ["body"], "search": "body"},
    "raw": {"columns": [{"name": "body", "as": "json"}], "search": "body"},
    "names": {"columns": [{"name": "body", "collate": "unicode"}], "indexes": ["body"]}}})");
};

TEST_F(WorldText, CaseAndAccentsFold) {
  const std::map<std::string, std::string> typed_for{
      {"Αθήνα", "ΑΘΗΝΑ"},   {"οδός", "ΟΔΟΣ"},      {"ᾠδή", "ωδη"},
      {"Łódź", "lodz"},     {"Straße", "STRASSE"}, {"GROẞ", "gross"},
      {"İzmir", "izmir"},   {"Iğdır", "igdir"},    {"Ærø", "aero"},
      {"Đường", "duong"},   {"Ёлка", "елка"},      {"cafe\u0301", "CAFÉ"},
      {"ＡＢＣ１", "abc1"}, {"ﬁn", "fin"},         {"hy\u00adphen", "hyphen"},
      {"ｶﾞｽ", "ガス"},      {"שָׁלוֹם", "שלום"},      {"أَحْمَـد", "احمد"},
      {"کتاب", "كتاب"},     {"٢٠١٩", "2019"},      {"Երևան", "ԵՐԵՒԱՆ"}};
  for (const auto& [word, typed] : typed_for) {
    EXPECT_EQ(found_in("a " + word + ".", typed), "a <" + word + ">.");
    EXPECT_EQ(run("SELECT fold(?)", {word}), run("SELECT fold(?)", {typed}));
  }
  EXPECT_EQ(run("SELECT fold('Émile, 서울!'), fold(NULL), fold(''), fold(12)"), "emile, 서울! null  12");
}

TEST_F(WorldText, MarksThatAreLettersStay) {
  EXPECT_EQ(found_in("दिल दाल दल", "दाल"), "दिल <दाल> दल");
  EXPECT_EQ(found_in("かき かぎ", "かき"), "<かき> かぎ");
  EXPECT_EQ(found_in("ข้าว ขาว", "ขาว"), "ข้าว <ขาว>");
  EXPECT_EQ(found_in("мой мои", "МОЙ"), "<мой> мои");
}

TEST_F(WorldText, WordsAreFoundWithoutSpaces) {
  EXPECT_EQ(found_in("明天在北京开会", "北京"), "明天在<北京>开会");
  EXPECT_EQ(found("会 明天"), "<明天>在北京开<会>");
  EXPECT_EQ(found("京北"), "");
  EXPECT_EQ(found_in("东北，京都", "北京"), "");
  EXPECT_EQ(found_in("请把report发给我", "report"), "请把<report>发给我");
  EXPECT_EQ(found_in("東京タワーに行く", "タワー"), "東京<タワー>に行く");
  EXPECT_EQ(found_in("ฉันดื่มน้ำเย็น", "น้ำ"), "ฉันดื่ม<น้ำ>เย็น");
  EXPECT_EQ(found_in("서울에서", "서울"), "<서울>에서");
  EXPECT_EQ(found("서우"), "");
}

TEST_F(WorldText, SymbolsAndWrongBytesEndAWord) {
  for (const std::string end : {"🥳", "\U0001faff", "❤️", "™", "½", "\u200bs", "’s", "\xff"})
    EXPECT_EQ(found_in("party" + end, "party"), "<party>" + end);
}

TEST_F(WorldText, OnlyTheValuesOfJsonAreIndexed) {
  put(shop, "note", R"({"body": [{"item": "Buy:\nmilk\u0001C:\\new", "done": true, "n": 12}, null]})");
  for (const char* const word : {"milk", "new", "12"})
    EXPECT_THAT(found(word), HasSubstr(word + std::string(">")));
  for (const char* const word : {"nmilk", "item", "true", "null", "u0001C"}) EXPECT_EQ(found(word), "");
}

TEST_F(WorldText, TextThatResemblesJsonStaysText) {
  EXPECT_EQ(found_in("[a true story]", "true"), "[a <true> story]");
  EXPECT_EQ(found_in(R"("C:\new")", "new"), R"("C:\<new>")");
  write("note", "Buy:\nmilk");
  EXPECT_EQ(run("SELECT key FROM raw_search('milk')"), "note");
}

TEST_F(WorldText, TypedTextIsNeverSyntax) {
  for (const char* const text :
       {"it's", "a-b: c", "\"open", "NOT", "x AND", "NEAR(a", "^5*", "C++ & me?", "8½"})
    EXPECT_THAT(found_in(text, text), HasSubstr("<")) << text;
  EXPECT_EQ(found_in("red lamp", std::string("lamp\0red", 8)), "<red> <lamp>");
  EXPECT_EQ(found("red OR blue"), "");
  const std::string as_typed = "SELECT count(*) FROM notes_search(all_words(?) || '*')";
  for (const Value& nothing : {Value(), Value(""), Value("*\"")}) EXPECT_EQ(run(as_typed, {nothing}), "0");
  EXPECT_EQ(run(as_typed, {"red la"}), "1");
  std::string many;
  for (int i = 0; i < 256; ++i) many += "red ";
  EXPECT_EQ(run(as_typed, {many + "ignored"}), "1");
  EXPECT_THAT(run("SELECT 1 FROM notes_search(?)", {"it's"}), HasSubstr("use all_words(?)"));
}

TEST_F(WorldText, NamesSortLikeADictionaryAndByAnIndex) {
  std::string sorted;
  int key = 99;
  for (const char* const name :
       {"_x",   "~x",     "10",  "adam", "Adam", "Ádám", "Bob",  "de Vries", "Dean", "Émile",
        "Emma", "Łukasz", "Lyn", "Øst",  "Otto", "Zoe",  "Άρης", "βήτα",     "Ёж",   "Єва",
        "Жан",  "Іван",   "Яна", "پدر",  "تاج",  "ไก่",   "ขา",   "アイ",     "がい", "かき"}) {
    write(std::to_string(--key), name);
    sorted.append(sorted.empty() ? "" : "; ").append(name);
  }
  EXPECT_EQ(run("SELECT body FROM notes ORDER BY body COLLATE unicode"), sorted);
  EXPECT_EQ(run("SELECT body FROM names ORDER BY body"), sorted);
  EXPECT_EQ(must(tables.explain({.sql = "SELECT key FROM names ORDER BY body"})),
            "SCAN names USING INDEX names_by_body\n");
  EXPECT_EQ(run("SELECT body FROM names WHERE body = 'Adam'"), "Adam");
  EXPECT_EQ(run("SELECT body FROM notes ORDER BY body LIMIT 3"), "10; Adam; Bob");
}

}  // namespace
}  // namespace syncline::query_tests
