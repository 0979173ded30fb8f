#include "tests/net/lives/ledger.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "store/core/keyspaces/keyspace_admin.h"

namespace syncline::lives {
namespace {

std::int64_t far_deadline() {
  // A clock that is an hour ahead has passed it.
  return (virt::Scheduler::epoch + virt::Scheduler::get().now() + std::chrono::minutes(45)) /
         std::chrono::seconds(1);
}

}  // namespace

std::vector<std::string> attached_files_in(const std::string& folder) {
  constexpr std::size_t hash_digits = 64;
  std::vector<std::string> paths;
  if (!std::filesystem::exists(folder)) return paths;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder))
    if (entry.path().filename().string().size() == hash_digits &&
        entry.path().parent_path().filename().string().size() == 2)
      paths.push_back(entry.path());
  std::ranges::sort(paths);
  return paths;
}

std::string Ledger::next_value() const { return fmt::format("<write {:03}>", entries_.size()); }

std::optional<std::size_t> Ledger::add(Entry entry) {
  if (entries_.size() == Writes().size()) return std::nullopt;
  entries_.push_back(std::move(entry));
  return entries_.size() - 1;
}

Writes Ledger::commit(Host& host, std::optional<std::size_t> number) {
  if (!number) return {};
  const Entry entry = entries_[*number];
  const bool is_written = host.call([&](Replica& replica, Node& /*node*/) {
    const auto change = [&](Update& tx) {
      tx.leaves().show_expired();  // The host's clock may be beyond the deadline.
      entry.sort == Sort::session ? tx.doc(entry.key).put(entry.value) : tx.reg(entry.key).set(entry.value);
    };
    Keyspace keyspace = replica.keyspace(entry.keyspace());
    return keyspace.update(change) && (host.plan().replica.commit_window.count() == 0 || keyspace.flush());
  });
  if (is_written) writers_.insert(host.store());
  return Writes().set(*number, is_written);
}

Writes Ledger::write(Host& host, Sort sort) {
  Entry entry{sort, fmt::format("key/{:03}", entries_.size()), next_value()};
  if (sort == Sort::timed) entry.key = fmt::format("revoked/{}/{}", far_deadline(), entries_.size());
  if (sort == Sort::session)
    entry = {sort, fmt::format("session/{}", entries_.size()),
             fmt::format(R"({{"until":{}}})", far_deadline())};
  return commit(host, add(entry));
}

Writes Ledger::write_at(Host& host, const std::string& key) {
  return commit(host, add({Sort::value, key, next_value()}));
}

void Ledger::fill(Host& host) {
  const auto change = [](Update& tx) {
    std::string bytes(4'000, '\0');
    for (int i = 0; i < 30; ++i) {
      virt::Scheduler::get().fill(bytes.data(), bytes.size());
      tx.reg(fmt::format("bulk/{}", i)).set(Blob{bytes});
    }
  };
  host.call(
      [&](Replica& replica, Node& /*node*/) { static_cast<void>(replica.keyspace("app").update(change)); });
}

void Ledger::attach(Host& host) {
  const std::string bytes = next_value() + std::string(3'000, '.');
  const Result<std::string> reference = host.call(
      [&](Replica& replica, Node& /*node*/) { return replica.keyspace("app").attach(bytes, "text/plain"); });
  if (!reference) return;
  const auto file = add({Sort::file, hash_text(FileReference::parse(*reference).value().hash), bytes});
  const Writes named =
      commit(host, add({Sort::value, fmt::format("key/{:03}", entries_.size()), *reference}));
  if (file && named.none()) unnamed_files_.set(*file);
}

void Ledger::attach_again(Host& host, const Writes& files) const {
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    if (!files[i]) continue;
    host.call([bytes = entries_[i].value](Replica& replica, Node& /*node*/) {
      static_cast<void>(replica.keyspace("app").attach(bytes, "text/plain"));
    });
  }
}

Writes Ledger::held_by(Host& host) const {
  Writes held;
  // A read fails as a whole if it meets a damaged value. So the second try reads each by itself.
  const auto read = [&](const Keyspace& keyspace, std::size_t first, std::size_t end) {
    Writes found;
    const auto look = [&](Reader& reader) {
      reader.show_expired();
      for (std::size_t i = first; i < end; ++i) {
        const Entry& entry = entries_[i];
        if (entry.sort == Sort::file || keyspace.name() != entry.keyspace()) continue;
        found[i] = entry.sort == Sort::session ? reader.doc(entry.key).json() == entry.value
                                               : reader.reg(entry.key).value() == Value(entry.value);
      }
    };
    const bool is_read = KeyspaceAdmin::inspect(keyspace, look).has_value();
    if (is_read) held |= found;
    return is_read;
  };
  host.call([&](Replica& replica, Node& /*node*/) {
    for (const char* const name : keyspaces) {
      std::optional<Keyspace> keyspace = replica.find_keyspace(name);
      if (!keyspace) continue;
      if (!read(*keyspace, 0, entries_.size()))
        for (std::size_t i = 0; i < entries_.size(); ++i) read(*keyspace, i, i + 1);
      // A kill would lose what is only in memory.
      if (host.plan().replica.commit_window.count() > 0) static_cast<void>(keyspace->flush());
    }
  });
  if (of(Sort::file).none()) return held;
  // A replica deletes its files a moment after it has given them up, and lists lost ones until it looks.
  const std::vector<std::string> paths = attached_files_in(host.files());
  for (const auto& file :
       host.call([](Replica&replica, Node& /*node*/) { return replica.files().list("app"); })) {
    const std::string hash = hash_text(file.file.hash);
    const auto is_its_path = [&](const std::string& path) { return path.ends_with(hash); };
    const auto entry = std::ranges::find(entries_, hash, &Entry::key);
    if (file.is_readable && std::ranges::any_of(paths, is_its_path))
      held.set(static_cast<std::size_t>(entry - entries_.begin()));
  }
  return held;
}

Writes Ledger::set_aside_by(Host& host) const {
  const auto items = host.call([](Replica& replica, Node& /*node*/) { return replica.set_aside(); });
  Writes aside;
  for (const SetAside& item : items.value_or(std::vector<SetAside>()))
    for (std::size_t i = 0; i < entries_.size(); ++i)
      if (item.values.find(entries_[i].value) != std::string::npos) aside.set(i);
  return aside;
}

Writes Ledger::of(Sort sort) const {
  Writes found;
  for (std::size_t i = 0; i < entries_.size(); ++i) found[i] = entries_[i].sort == sort;
  return found;
}

Writes Ledger::in(std::string_view keyspace) const {
  Writes found;
  for (std::size_t i = 0; i < entries_.size(); ++i) found[i] = entries_[i].keyspace() == keyspace;
  return found;
}

Writes Ledger::wanted_by(const Host& host) const {
  Writes wanted;
  for (const char* const name : keyspaces)
    if (host.wants(name)) wanted |= in(name);
  return wanted;
}

std::string Ledger::describe(const Writes& writes) const {
  constexpr std::size_t named_max = 3;
  std::string text;
  for (std::size_t i = 0, named = 0; i < entries_.size() && named < named_max; ++i) {
    if (!writes[i]) continue;
    text += named++ > 0 ? ", " : "";
    text += entries_[i].sort == Sort::file ? fmt::format("the file of key/{:03}", i + 1) : entries_[i].key;
  }
  return writes.count() > named_max ? fmt::format("{} and {} more", text, writes.count() - named_max) : text;
}

}  // namespace syncline::lives
