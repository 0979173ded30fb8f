#include "store/disk/file/row_numbers.h"

namespace syncline {

const RowNumbers::Keyspace* RowNumbers::find(std::string_view name) const {
  const auto known = keyspaces.find(name);
  return known == keyspaces.end() ? nullptr : &known->second;
}

void RowNumbers::note(const KeyspaceRecord& part) {
  if (part.dropped) {
    keyspaces.erase(part.name);
    return;
  }
  Keyspace& known = keyspaces[part.name];
  if (known.id == 0) known.id = next_keyspace++;
  known.actors.insert(known.actors.end(), part.actors.begin(), part.actors.end());
  for (std::size_t i = 0; i < part.log_cut.size(); ++i) known.log.pop_front();
  for (std::uint64_t i = 0; i < part.log_taken_back; ++i) known.log.pop_back();
  for (std::size_t i = 0; i < part.log.size(); ++i) known.log.push_back(next_log++);
}

void RowNumbers::note_loaded(std::string_view keyspace, const std::vector<std::int64_t>& log) {
  ShortQueue<std::int64_t>& known = keyspaces.find(keyspace)->second.log;
  while (!known.empty() && known.front() < loaded_log) known.pop_front();  // Loaded by an earlier call.
  for (auto number = log.rbegin(); number != log.rend(); ++number) known.push_front(*number);
}

void RowNumbers::note(const std::vector<TokenRecord>& tokens) {
  next_token += static_cast<std::int64_t>(tokens.size());
}

}  // namespace syncline
