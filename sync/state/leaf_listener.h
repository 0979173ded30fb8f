// Hears which leaves of an engine change, and nothing else about the changes.
//
// Internal to sync/ and store/.
#pragma once

#include <string>
#include <string_view>

namespace syncline {

// The engine calls these functions in the middle of its work, so they must not call the engine. A keyspace's
// name keeps its address until note_drop().
class LeafListener {
 public:
  // Which reads change: those of the newest state, or those under Engine::show_persisted(). An engine in
  // memory reports only the newest state.
  enum class View { newest, persisted };

  virtual void note_leaf(const std::string& keyspace, std::string_view leaf, View view) = 0;
  // Any leaf of the keyspace may have changed.
  virtual void note_all(const std::string& keyspace, View view) = 0;
  virtual void note_drop(const std::string& keyspace) = 0;
  // A keyspace on trial ends (Engine::end_trial()). No reader has seen it.
  virtual void note_discard(const std::string& keyspace) { note_drop(keyspace); }

 protected:
  ~LeafListener() = default;
};

}  // namespace syncline
