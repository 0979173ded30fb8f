#include "store/core/commit/told_store.h"

#include <algorithm>
#include <string>
#include <utility>

#include "fmt/core.h"
#include "store/reader.h"
#include "store/update.h"
#include "sync/grants/told_facts.h"
#include "sync/tuning.h"

namespace syncline {
namespace {

// One map has all facts in pieces, because a fact may exceed the limits of a change. The name of a field is
// the number of the piece, and then the key. Each kind of note has such a map, too.
constexpr std::string_view told_map = "facts";
constexpr std::size_t told_digits = 6;

std::string piece_name(std::size_t number, const std::string& key) {
  return fmt::format("{:06x}{}", number, key);
}

Result<void> save_pieces(Engine& engine, KeyspaceState& keyspace, std::string_view map,
                         const std::string& key, std::string_view rest) {
  const std::size_t room = std::min(engine.options().value_bytes_max, engine.options().change_bytes_max);
  const std::size_t piece_bytes = std::clamp<std::size_t>(room / 2, 1, 32 * 1024);
  for (std::size_t number = 0;; ++number) {
    const std::string field = piece_name(number, key);
    const std::string_view piece = rest.substr(0, piece_bytes);
    rest.remove_prefix(piece.size());
    Transaction transaction = engine.begin(keyspace, {});
    Update tx(transaction);
    if (!piece.empty()) {
      tx.map(map).set(field, Blob{std::string(piece)});
    } else if (!tx.map(map).erase(field)) {
      return {};
    }
    if (const auto done = engine.commit(std::move(transaction)); !done) return tl::unexpected(done.error());
  }
}

}  // namespace

Result<StoredNotes> load_notes(Engine& engine, std::string_view kind) {
  StoredNotes facts;
  const KeyspaceState* const keyspace = engine.find_keyspace(told_keyspace);
  if (keyspace == nullptr) return facts;
  Reader reader(engine, *keyspace);
  reader.map(kind).for_each({}, [&](std::string_view field, const Value& piece) {
    if (field.size() > told_digits && piece.blob() != nullptr)
      facts[std::string(field.substr(told_digits))] += piece.blob()->bytes;
    return true;
  });
  if (reader.error()) return tl::unexpected(*reader.error());
  return facts;
}

std::string load_note(Engine& engine, std::string_view kind, const std::string& keyspace) {
  std::string note;
  const KeyspaceState* const told = engine.find_keyspace(told_keyspace);
  if (told == nullptr) return note;
  Reader reader(engine, *told);
  for (std::size_t number = 0;; ++number) {
    const std::optional<Value> piece = reader.map(kind).find(piece_name(number, keyspace));
    if (!piece || piece->blob() == nullptr) return reader.error() ? std::string() : note;
    note += piece->blob()->bytes;
  }
}

void save_note(Engine& engine, std::string_view kind, const std::string& keyspace, std::string_view bytes) {
  const auto told = engine.open_keyspace(told_keyspace);
  if (!told) return;
  if (!save_pieces(engine, **told, kind, keyspace, bytes))
    static_cast<void>(save_pieces(engine, **told, kind, keyspace, {}));
  engine.cut_log(**told, 0);
}

Result<void> load_told(Engine& engine) {
  if (engine.find_keyspace(told_keyspace) == nullptr) return {};
  return load_notes(engine, told_map).map([&](StoredNotes facts) {
    engine.told().restore(std::move(facts));
  });
}

void save_trail(Engine& engine) {
  if (tuning_of(engine.options()).stores_pending && engine.told().has_unsaved())
    static_cast<void>(save_told(engine));
}

Result<void> save_told(Engine& engine) {
  const std::set<std::string> keys = engine.told().take_unsaved();
  const auto keyspace = engine.open_keyspace(told_keyspace);
  if (!keyspace) return tl::unexpected(keyspace.error());
  Result<void> all;
  for (const std::string& key : keys)
    if (auto saved = save_pieces(engine, **keyspace, told_map, key, engine.told().find(key)); !saved)
      all = std::move(saved);
  engine.cut_log(**keyspace, 0);  // No peer needs it.
  return all;
}

}  // namespace syncline
