#include "store/core/watch/companions.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "store/core/watch/companion.h"
#include "store/core/watch/stale_set.h"
#include "store/disk/file/sqlite_store.h"
#include "store/system/files.h"
#include "sync/state/leaf_listener.h"

namespace syncline {
namespace {

// Returns the database that a file belongs to, or an empty text if it isn't a file of this store's tables.
std::string_view tables_file_of(std::string_view path, std::string_view store) {
  if (!path.starts_with(store) || !path.substr(store.size()).starts_with(tables_infix)) return {};
  const std::size_t begin = store.size() + tables_infix.size();
  const std::size_t end = std::min(path.find('-', begin), path.size());
  const std::string_view rest = path.substr(end);
  const bool is_ours = path.find('.', begin) == std::string_view::npos &&
                       (rest.empty() || rest == "-wal" || rest == "-journal" || rest == "-shm");
  return is_ours ? path.substr(0, end) : std::string_view();
}

}  // namespace

// SQLite knows the absolute path, which still holds after the program has changed its folder.
std::string store_path_of([[maybe_unused]] const ScrubbedFile& file) {
#ifdef SYNCLINE_WITHOUT_FILES  // SQLite needs files.
  return {};
#else
  if (file.store() == nullptr) return {};
  const char* const path = sqlite3_db_filename(file.store()->database().connection().get(), "main");
  return path != nullptr ? path : "";
#endif
}

// Finds the sets that follow the keyspace of a changed leaf.
class Companions::Routes final : public LeafListener {
 public:
  explicit Routes(const Committer& committer) : committer_(committer) {}

  bool empty() const { return sets_.empty() && others_.empty(); }
  void also_tell(LeafListener& other) {
    stop_telling(other);
    others_.push_back(&other);
  }
  void stop_telling(LeafListener& other) { std::erase(others_, &other); }
  void add(StaleSet& set) {
    forget_routes();
    if (!sets_.insert(&set).second) return;
    for (const std::string& name : set.options().keyspaces) named_.emplace(name, &set);
    if (set.options().also_covers) wide_.push_back(&set);
  }
  void remove(StaleSet& set) {
    forget_routes();
    sets_.erase(&set);
    for (const std::string& name : set.options().keyspaces) named_.erase({name, &set});
    std::erase(wide_, &set);
  }
  const std::set<StaleSet*>& sets() const { return sets_; }

  void note_leaf(const std::string& keyspace, std::string_view leaf, View view) override {
    for (LeafListener* const other : others_) other->note_leaf(keyspace, leaf, view);
    if (sets_.empty()) return;
    const Route& route = route_of(keyspace);
    for (const auto& [set, stale] : route.targets) {
      if (view == route.view) {
        set->note_leaf(*stale, leaf);
      } else if (view == View::persisted) {
        set->note_moved(*stale);
      }
    }
  }
  void note_all(const std::string& keyspace, View view) override {
    for (LeafListener* const other : others_) other->note_all(keyspace, view);
    const Route& route = route_of(keyspace);
    for (const auto& [set, stale] : route.targets)
      view == route.view ? set->note_all(*stale) : set->note_moved(*stale);
  }
  void note_drop(const std::string& keyspace) override {
    for (LeafListener* const other : others_) other->note_drop(keyspace);
    for (const auto& [set, stale] : route_of(keyspace).targets) set->note_all(*stale);
    forget_routes();
  }
  void note_discard(const std::string& keyspace) override {
    if (routes_.contains(&keyspace)) note_drop(keyspace);
  }

 private:
  struct Route {
    View view = View::newest;  // What readers of the keyspace see.
    std::vector<std::pair<StaleSet*, StaleKeyspace*>> targets;
  };

  const Route& route_of(const std::string& keyspace) {
    if (last_keyspace_ == &keyspace) return *last_route_;
    const auto [found, is_new] = routes_.try_emplace(&keyspace);
    if (is_new) found->second = make_route(keyspace);
    last_keyspace_ = &keyspace;
    return *(last_route_ = &found->second);
  }
  Route make_route(const std::string& keyspace) const {
    const bool shows_persisted = committer_.view_of(keyspace) == ReadAccess::View::persisted;
    Route route{shows_persisted ? View::persisted : View::newest, {}};
    for (auto at = named_.lower_bound({keyspace, nullptr}); at != named_.end() && at->first == keyspace; ++at)
      route.targets.emplace_back(at->second, &at->second->keyspace(keyspace));
    for (StaleSet* const set : wide_)
      if (set->options().also_covers(keyspace)) route.targets.emplace_back(set, &set->keyspace(keyspace));
    return route;
  }
  void forget_routes() {
    routes_.clear();
    last_keyspace_ = nullptr;
  }

  const Committer& committer_;
  std::vector<LeafListener*> others_;
  std::set<StaleSet*> sets_;
  std::set<std::pair<std::string, StaleSet*>> named_;      // By the keyspaces that the sets name.
  std::vector<StaleSet*> wide_;                            // The sets that cover further keyspaces.
  absl::flat_hash_map<const std::string*, Route> routes_;  // By the address of a keyspace's name.
  const std::string* last_keyspace_ = nullptr;
  const Route* last_route_ = nullptr;
};

Companions::Companions(const Committer& committer) : committer_(committer) {}
Companions::~Companions() = default;

bool Companions::attach(const std::shared_ptr<Companion>& companion, std::string file) {
  const auto has_file = [&](const Attached& other) { return other.file == file; };
  if (!file.empty() && std::any_of(attached_.begin(), attached_.end(), has_file)) return false;
  attached_.push_back({companion.get(), companion, std::move(file)});
  return true;
}

void Companions::detach(const Companion& companion) {
  std::erase_if(attached_, [&](const Attached& each) { return each.companion == &companion; });
}

std::vector<std::shared_ptr<Companion>> Companions::all() const {
  std::vector<std::shared_ptr<Companion>> all;
  for (const Attached& each : attached_)
    if (auto companion = each.owner.lock()) all.push_back(std::move(companion));
  return all;
}

std::chrono::milliseconds Companions::due() const {
  auto first = std::chrono::milliseconds::max();
  for (const Attached& each : attached_) first = std::min(first, each.companion->due());
  return first;
}

Result<void> Companions::remove_closed_files(const ScrubbedFile& of_store) const {
  return remove_files(store_path_of(of_store), [this](std::string_view file) {
    return std::any_of(attached_.begin(), attached_.end(),
                       [&](const Attached& each) { return each.file == file; });
  });
}

Result<void> Companions::remove_files(const std::string& store,
                                      absl::FunctionRef<bool(std::string_view)> is_open) {
  if (store.empty()) return {};
  const std::string folder = store.substr(0, store.size() - os::name_in_folder(store).size());
  const auto names = os::Folder::around(store).names();
  std::error_code error = names ? std::error_code() : names.error();
  for (std::size_t i = 0; !error && i < names->size(); ++i) {
    const std::string path = folder + (*names)[i];
    const std::string_view file = tables_file_of(path, store);
    if (file.empty() || is_open(file)) continue;
    error = os::remove_file(path);
    if (error == std::errc::no_such_file_or_directory) error.clear();
  }
  if (!error || error == std::errc::no_such_file_or_directory) return {};
  return failure(Errc::storage, "the files of tables beside the store can't be removed: " + error.message());
}

void Companions::add(const WriteAccess& access, StaleSet& set) {
  if (routes_ == nullptr) routes_ = std::make_unique<Routes>(committer_);
  routes_->add(set);
  access.engine().listen(routes_.get());
}

void Companions::remove(ReplicaLock& lock, StaleSet& set) {
  if (routes_ == nullptr) return;
  routes_->remove(set);
  if (!routes_->empty()) return;
  if (lock.is_open()) lock.open_access().engine().listen(nullptr);
  routes_.reset();
}

void Companions::also_tell(const WriteAccess& access, LeafListener& other) {
  if (routes_ == nullptr) routes_ = std::make_unique<Routes>(committer_);
  routes_->also_tell(other);
  access.engine().listen(routes_.get());
}

void Companions::stop_telling(LeafListener& other) {
  if (routes_ != nullptr) routes_->stop_telling(other);
}

void Companions::note_all(const std::string& keyspace) {
  if (routes_ != nullptr) routes_->note_drop(keyspace);
}

void Companions::for_each_set(absl::FunctionRef<void(StaleSet&)> visit) const {
  if (routes_ == nullptr) return;
  for (StaleSet* const set : routes_->sets()) visit(*set);
}

void Companions::close() {
  for_each_set([](StaleSet& set) { set.note_closed(); });
}

}  // namespace syncline
