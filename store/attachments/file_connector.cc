#include "store/attachments/file_connector.h"

#include <algorithm>
#include <map>
#include <set>

#include "store/attachments/reference_search.h"
#include "store/attachments/restore_pause.h"
#include "store/core/links/hub_doubts.h"
#include "store/members/deletion_holds.h"
#include "store/members/member_watch.h"
#include "sync/attachments/references.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/engine.h"
#include "sync/replica/known_grants.h"

namespace syncline {

// What exists only while files are in use. It ends before the engine.
class FileConnector::Open final : public FileSurroundings {
 public:
  Open(const FileConnector& connector, const WriteAccess& access, std::vector<FileRecord> records)
      : connector_(connector),
        engine_(access.engine()),
        now_(access.now()),
        exchange_(connector.limits_, *this, std::move(records), now_),
        search_(exchange_, [&connector] {
          if (connector.driver_) connector.driver_->wake();
        }) {
    engine_.grants().use_files(&exchange_);
  }
  ~Open() { engine_.grants().use_files(nullptr); }
  Open(const Open&) = delete;
  Open& operator=(const Open&) = delete;

  FileRight right_of(FileLinkId link, std::string_view keyspace) const override {
    const auto found = links_.find(link);
    if (found == links_.end() || !found->second->session) return FileRight::none;
    return found->second->session->file_right(keyspace);
  }
  // A hub that is away may hold any keyspace.
  bool is_only_hub(std::string_view keyspace) const override {
    std::set<std::string> harmless{connector_.store_};
    for (const auto& link : hubs_) {
      if (!link->session || !link->session->is_to_hub()) continue;
      const Session& hub = *link->session;
      if (hub.lists_revision() == 0 || hub.peer_lists(keyspace) || hub.peer_holds(keyspace)) return false;
      harmless.insert(member_id_of(hub.peer_node()));
    }
    const auto& known = connector_.committer_.cluster().addresses;
    return std::all_of(known.begin(), known.end(),
                       [&](const NodeAddress& each) { return harmless.contains(each.store); });
  }
  bool is_shut_out(std::string_view keyspace) const override {
    return delivery_of(keyspace).obstacle == Obstacle::no_access;
  }
  bool has_waiting_work(std::string_view keyspace) const override {
    return delivery_of(keyspace).state != Delivery::State::synced;
  }
  // In each case, the hubs may lack the reference to a file, and take that file for garbage.
  bool has_refused_work(std::string_view keyspace) const override {
    const Delivery delivery = delivery_of(keyspace);
    return delivery.state == Delivery::State::refused || delivery.obstacle == Obstacle::hub_lost_data ||
           (delivery.waiting > 0 && !delivery.connected) ||
           remembered_doubt(engine_, keyspace, now_) != HubDoubt::none;
  }

 private:
  friend class FileConnector;

  Delivery delivery_of(std::string_view keyspace) const {
    const KeyspaceState* const state = engine_.find_keyspace(keyspace);
    return state != nullptr ? engine_.delivery_desk().state_of(*state, now_) : Delivery();
  }

  const FileConnector& connector_;
  Engine& engine_;
  Time now_;  // Of the last tend().
  std::map<FileLinkId, std::shared_ptr<LinkState>> links_;
  std::vector<std::shared_ptr<LinkState>> hubs_;  // Also those whose first list is still to come.
  FileLinkId last_link_ = 0;
  FileExchange exchange_;
  ReferenceSearch search_;
  std::set<std::string> with_set_aside_;  // Keyspaces that have files in the work that was set aside.
};

FileConnector::FileConnector(const FileLimits& limits, std::string store, Committer& committer,
                             Notifier& notifier, Quorums& quorums, AsideList& aside, Links& links)
    : limits_(limits),
      store_(std::move(store)),
      committer_(committer),
      notifier_(notifier),
      quorums_(quorums),
      aside_(aside),
      links_(links) {}

FileConnector::~FileConnector() = default;

FileExchange& FileConnector::open(const WriteAccess& access, std::vector<FileRecord> records) {
  if (open_) return open_->exchange_;
  open_ = std::make_unique<Open>(*this, access, std::move(records));
  if (os::has_threads && suspects_loss_) open_->exchange_.suspect_loss();
  hold_set_aside(access);
  if (access.engine().is_hub()) open_->exchange_.set_role(FileExchange::Role::hub, access.now());
  for (const auto& link : links_.all()) follow(access, link);
  return open_->exchange_;
}

void FileConnector::suspect_loss() {
  suspects_loss_ = true;
  if (open_) open_->exchange_.suspect_loss();
}

FileExchange* FileConnector::exchange() const { return open_ ? &open_->exchange_ : nullptr; }

void FileConnector::tend(const WriteAccess& access) {
  if (!open_) return;
  FileExchange& files = open_->exchange_;
  open_->now_ = access.now();
  if (access.engine().is_hub()) files.set_role(FileExchange::Role::hub, open_->now_);
  for (const std::string& keyspace : files.take_new_keyspaces()) {
    notifier_.companions().also_tell(access, open_->search_);
    access.engine().note_use(keyspace);
    links_.wake_later();
    open_->search_.restart(keyspace);
    if (driver_) driver_->handle_followed(access, keyspace);
  }
  for (const FileLinkId id : files.take_woken()) links_.wake_later(open_->links_.find(id)->second);
  if (driver_) driver_->handle_work(access);
}

std::chrono::milliseconds FileConnector::due() const {
  return open_ ? std::min(open_->exchange_.poll_deadline(), open_->search_.due()) : Timekeeper::never;
}

void FileConnector::run(const WriteAccess& access) {
  if (!open_ || due() > access.now().monotonic) return;
  open_->exchange_.handle_timeout(access.now());
  if (const auto searched = open_->search_.run(access.engine(), access.now()))
    delete_garbage(access, *searched, FileExchange::Garbage::expired);
  tend(access);
}

void FileConnector::catch_up(const WriteAccess& access) {
  if (!open_) return;
  open_->search_.search_changes(access.engine(), access.now());
  run(access);
  tend(access);
}

void FileConnector::close() {
  if (driver_) driver_->close();
  if (open_) notifier_.companions().stop_telling(open_->search_);
  open_.reset();
}

// ---- links ----

// Tells the exchange what has changed on a link. Returns whether there was anything.
bool FileConnector::follow(const WriteAccess& access, const std::shared_ptr<LinkState>& link) {
  if (!link->session) return false;
  const Session& session = *link->session;
  FileExchange& files = open_->exchange_;
  LinkState::Files& known = link->files;
  const bool has_news = known.id == 0 || known.is_active != session.is_to_active_hub();
  if (!has_news && known.shared >= session.shared_count()) return false;
  const Time now = access.now();
  if (has_news) {
    if (session.is_to_hub() && std::ranges::count(open_->hubs_, link) == 0) open_->hubs_.push_back(link);
    const std::optional<FilePeer> peer = session.file_peer();
    if (!peer) return false;
    if (known.id == 0) open_->links_.emplace(known.id = ++open_->last_link_, link);
    known.is_active = session.is_to_active_hub();
    // Peers with their own transport may be equals without declaring it.
    if (!access.engine().is_hub() && peer->is_hub)
      files.set_role(peer->serves_device ? FileExchange::Role::device : FileExchange::Role::hub, now);
    files.handle_link(known.id, *peer, now);
  }
  for (; known.shared < session.shared_count(); ++known.shared)
    files.handle_shared(known.id, session.shared_name(known.shared), now);
  return true;
}

void FileConnector::handle_message(const WriteAccess& access, const std::shared_ptr<LinkState>& link,
                                   const FileMessage& message) {
  if (!open_ && !driver_) return;
  FileExchange& files = open(access);
  const bool has_news = follow(access, link);
  const bool is_piece = files.handle_message(link->files.id, message, access.now());
  if (is_piece) link->files.bytes_in += message.bytes.size();
  if (has_news || !is_piece) return tend(access);
  if (driver_) driver_->handle_work(access);  // A piece gives other links no work.
}

bool FileConnector::send_next(const WriteAccess& access, const std::shared_ptr<LinkState>& link) {
  if (!link->session || !link->session->established()) return false;
  if (follow(access, link)) tend(access);
  if (!open_->exchange_.has_message(link->files.id)) return false;
  const std::optional<FileMessage> message = open_->exchange_.poll_message(link->files.id, access.now());
  if (message) link->session->send_file(*message);
  if (driver_) driver_->handle_work(access);
  return message.has_value();
}

void FileConnector::handle_unshared(const WriteAccess& access, const LinkState& link,
                                    std::span<const std::string> keyspaces) {
  if (!open_) return;
  for (const std::string& name : keyspaces)
    open_->exchange_.handle_unshared(link.files.id, name, access.now());
  tend(access);
}

void FileConnector::handle_closed(const WriteAccess& access, const LinkState& link) {
  if (!open_) return;
  std::erase_if(open_->hubs_, [&](const auto& each) { return each.get() == &link; });
  if (open_->links_.erase(link.files.id) == 0) return;
  open_->exchange_.handle_closed(link.files.id, access.now());
  tend(access);
}

// ---- garbage ----

void FileConnector::doubt_receipts(const WriteAccess& access) {
  for (const std::string& keyspace : open_->exchange_.keyspaces())
    if (open_->search_.complete(access.engine(), keyspace, access.now()))
      open_->exchange_.doubt_receipts(keyspace, access.now());
  tend(access);
}

void FileConnector::begin_collecting(const std::string& keyspace) { open_->search_.restart(keyspace); }

Result<bool> FileConnector::collect(const WriteAccess& access, const std::string& keyspace,
                                    FileExchange::Garbage garbage) {
  Result<bool> has_more = open_->search_.advance(access.engine(), keyspace, access.now());
  if (!has_more.value_or(true)) delete_garbage(access, keyspace, garbage);
  tend(access);
  return has_more;
}

bool FileConnector::may_lack_references(const WriteAccess& access, std::string_view keyspace) const {
  if (awaits_references_ || is_in_restore_pause(access, keyspace)) return true;
  Engine& engine = access.engine();
  if (!check_holds_of_others(engine, links_, store_)) return true;
  // Only a member ever ends its doubts.
  if (MemberWatch members; engine.doubts().cover(keyspace) &&
                           (!members.look(quorums_.members(), engine).has_value() || members.has_self()))
    return true;
  const std::vector<PassProgress> passes = engine.passes(access.now());
  return std::any_of(passes.begin(), passes.end(),
                     [&](const auto& each) { return each.keyspace == keyspace; });
}

void FileConnector::delete_garbage(const WriteAccess& access, const std::string& keyspace,
                                   FileExchange::Garbage garbage) {
  const Time now = access.now();
  if (pauses_ > 0 || !open_->search_.catch_up(access.engine(), keyspace, now) ||
      !open_->exchange_.has_garbage(keyspace, garbage, now) || !hold_set_aside(access))
    return;
  if (may_lack_references(access, keyspace)) garbage = FileExchange::Garbage::dropped;
  collected_ += open_->exchange_.collect(keyspace, garbage, now);
}

// ---- drops ----

std::vector<std::string> FileConnector::unsent(std::string_view keyspace) const {
  std::vector<std::string> references;
  if (!open_) return references;
  for (AttachmentStatus& each : open_->exchange_.unsent(keyspace))
    references.push_back(std::move(each.reference));
  return references;
}

Result<std::vector<FileId>> FileConnector::set_aside(const WriteAccess& access) const {
  const auto items = aside_.read(access.engine());
  if (!items) return tl::unexpected(items.error());
  std::vector<FileId> files;
  for (const SetAside& item : *items) {
    find_references(item.keyspace, item.values, files);
    for (const std::string& reference : item.files) find_references(item.keyspace, reference, files);
  }
  return files;
}

// Returns false if the list can't be read. Nothing may be deleted then.
bool FileConnector::hold_set_aside(const WriteAccess& access) {
  const auto files = set_aside(access);
  if (!files) return false;
  for (const FileId& file : *files) open_->with_set_aside_.insert(file.keyspace);
  open_->exchange_.hold({files->begin(), files->end()}, access.now());
  return true;
}

void FileConnector::handle_drops(const WriteAccess& access, std::span<const std::string> keyspaces) {
  if (!open_) return;
  const bool may_delete = hold_set_aside(access);
  for (const std::string& name : keyspaces) {
    const bool starts_over = !may_delete || access.engine().find_keyspace(name) != nullptr;
    open_->exchange_.handle_drop(name, starts_over, access.now());
    if (!open_->exchange_.follows(name)) open_->search_.forget(name);
  }
  tend(access);
}

void FileConnector::handle_dismissal(const WriteAccess& access) {
  if (!open_) return;
  for (const std::string& keyspace : std::exchange(open_->with_set_aside_, {}))
    if (open_->exchange_.follows(keyspace)) begin_collecting(keyspace);
  hold_set_aside(access);
  tend(access);
}

bool FileConnector::has_files(std::string_view keyspace, bool only_here) const {
  if (!open_) return false;
  return only_here ? open_->exchange_.has_last_copy(keyspace) : !open_->exchange_.has_all(0, keyspace);
}

void FileHeirs::ask(const WriteAccess& access, const std::string& keyspace) {
  if (!are_needed(keyspace) || !asked_.insert(keyspace).second) return;
  connector_.exchange()->begin_leaving(keyspace, access.now());
  connector_.tend(access);
}

bool FileHeirs::has_all(const WriteAccess& access, const Session& heir, const std::string& keyspace) {
  if (!are_needed(keyspace)) return true;
  ask(access, keyspace);
  for (const auto& link : connector_.links_.all())
    if (link->session && &*link->session == &heir)
      return connector_.exchange()->has_all(link->files.id, keyspace);
  return false;
}

void FileHeirs::end(const WriteAccess& access) {
  for (const std::string& keyspace : std::exchange(asked_, {}))
    connector_.exchange()->end_leaving(keyspace, access.now());
  connector_.tend(access);
}

}  // namespace syncline
