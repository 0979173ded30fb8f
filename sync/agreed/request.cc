#include "sync/agreed/request.h"

#include <algorithm>

#include "crdt/bytes.h"
#include "crdt/hlc.h"
#include "crdt/leaf_key.h"
#include "sync/names/names.h"
#include "sync/state/digest.h"
#include "wire/codec.h"

namespace syncline {
namespace {

std::uint64_t hash_of(std::string_view leaf) { return hash_bytes(leaf, 0); }

constexpr std::string_view order_mark{"\0", 1};  // No leaf is below it.
std::string_view drawn_part(const ActorId& order) { return order.view().substr(common_actor_mark.size()); }

void put_text(std::string& out, std::string_view text) {
  put_varint(out, text.size());
  out += text;
}

void put_id(std::string& out, const RequestId& id) {
  out += id.replica.view();
  put_varint(out, id.number);
  put_varint(out, id.floor);
  out += static_cast<char>(id.cancels);
}

void put_rows(std::string& out, const std::vector<WantedRow>& rows) {
  put_varint(out, rows.size());
  for (const WantedRow& row : rows) {
    put_text(out, row.leaf);
    out += static_cast<char>(row.has_payload);
    if (!row.has_payload) continue;
    put_varint(out, row.stamp);
    put_text(out, row.payload);
  }
}

// Reads what the functions above write. After the first byte that doesn't fit, everything is empty.
class Fields {
 public:
  explicit Fields(std::string_view bytes) : in_(bytes) {}

  bool is_complete() const { return sound_ && in_.left() == 0; }
  bool has_more() const { return sound_ && in_.left() > 0; }
  std::uint64_t number() { return checked(in_.varint()); }
  // Returns how many entries follow. Each takes at least `bytes_min` bytes.
  std::uint64_t count(std::size_t bytes_min) {
    const std::uint64_t count = number();
    if (count > in_.left() / bytes_min) sound_ = false;
    return sound_ ? count : 0;
  }
  std::string text() { return std::string(checked(in_.take(number()))); }
  ActorId actor() { return ActorId::from(checked(in_.take(ActorId::size_bytes))).value_or(ActorId()); }
  bool flag() {
    const std::string_view byte = checked(in_.take(1));
    sound_ = sound_ && static_cast<unsigned char>(byte.front()) < 2;
    return sound_ && byte.front() != 0;
  }
  RequestId id() {
    RequestId id;
    id.replica = actor();
    id.number = number();
    id.floor = number();
    id.cancels = flag();
    return id;
  }
  std::vector<WantedRow> rows() {
    std::vector<WantedRow> rows;
    for (std::uint64_t left = count(2); left > 0 && sound_; --left) {
      WantedRow& row = rows.emplace_back();
      row.leaf = text();
      row.has_payload = flag();
      if (row.has_payload) {
        row.stamp = number();
        row.payload = text();
      }
      sound_ = sound_ && is_leaf_key(row.leaf);
    }
    return rows;
  }

 private:
  template <class T>
  T checked(const std::optional<T>& read) {
    sound_ = sound_ && read.has_value();
    return sound_ ? *read : T();
  }

  ByteReader in_;
  bool sound_ = true;
};

// A decision with two rows for one leaf couldn't be applied, so nothing could be decided after it.
bool are_ordered(const std::vector<WantedRow>& rows) {
  return std::adjacent_find(rows.begin(), rows.end(), [](const WantedRow& a, const WantedRow& b) {
           return !(a.leaf < b.leaf);
         }) == rows.end();
}

}  // namespace

void ReadSet::add(std::string_view leaf) { hashes_.push_back(hash_of(leaf)); }

// A loop that writes scans the rest of its range after each write.
void ReadSet::add_range(std::string_view begin, std::string_view end) {
  const bool is_known = !ranges_.empty() && ranges_.back().second == end && ranges_.back().first <= begin;
  if (!is_known) ranges_.emplace_back(begin, end);
}

bool ReadSet::contains(std::string_view leaf) const {
  return std::find(hashes_.begin(), hashes_.end(), hash_of(leaf)) != hashes_.end() ||
         std::any_of(ranges_.begin(), ranges_.end(), [&](const auto& range) {
           return leaf >= range.first && (range.second.empty() || leaf < range.second);
         });
}

// The order is a range that contains no leaf. So voters that don't know this mark ignore it.
void ReadSet::name_order(const ActorId& order) { ranges_.emplace_back(drawn_part(order), order_mark); }

bool ReadSet::fits_order(const ActorId& order) const {
  return std::none_of(ranges_.begin(), ranges_.end(), [&](const auto& range) {
    return range.second == order_mark && range.first != drawn_part(order);
  });
}

void ReadSet::append_to(std::string& out) const {
  put_varint(out, hashes_.size());
  for (const std::uint64_t hash : hashes_) put_varint(out, hash);
  put_varint(out, ranges_.size());
  for (const auto& [begin, end] : ranges_) {
    put_text(out, begin);
    put_text(out, end);
  }
}

Settled::Settled(std::string_view bytes) {
  Fields in(bytes);
  floor_ = in.number();
  while (in.has_more()) {
    const std::uint64_t number = in.number();
    outcomes_.emplace_back(number, in.flag() ? Outcome::cancelled : Outcome::applied);
  }
}

Settled::Outcome Settled::of(std::uint64_t number) const {
  for (const auto& [each, outcome] : outcomes_)
    if (each == number) return outcome;
  return Outcome::none;
}

void Settled::add(const RequestId& id) {
  floor_ = std::max(floor_, id.floor);
  outcomes_.emplace_back(id.number, id.cancels ? Outcome::cancelled : Outcome::applied);
  std::erase_if(outcomes_, [&](const auto& each) { return each.first < floor_; });
}

std::string Settled::to_bytes() const {
  std::string out;
  put_varint(out, floor_);
  for (const auto& [number, outcome] : outcomes_) {
    put_varint(out, number);
    out += static_cast<char>(outcome == Outcome::cancelled);
  }
  return out;
}

bool Request::conflicts_with(const Request& other) const {
  const auto writes_into = [](const Request& a, const Request& b) {
    return std::any_of(a.rows.begin(), a.rows.end(),
                       [&](const WantedRow& row) { return b.touched.contains(row.leaf); });
  };
  return writes_into(*this, other) || writes_into(other, *this);
}

std::string Request::to_bytes() const {
  std::string out;
  put_id(out, id);
  put_varint(out, base);
  put_varint(out, attempts);
  touched.append_to(out);
  put_rows(out, rows);
  return out;
}

// A decision with a larger request or a longer leaf couldn't be sent, so nothing could be decided after it.
std::optional<Request> Request::from_bytes(std::string_view bytes) {
  constexpr std::size_t growth_max = 32;  // Some numbers grow after the replica has checked the size.
  if (bytes.size() > Decision::bytes_max + growth_max) return std::nullopt;
  Fields in(bytes);
  Request request;
  request.id = in.id();
  request.base = in.number();
  request.attempts = in.number();
  for (std::uint64_t left = in.count(1); left > 0; --left) request.touched.hashes_.push_back(in.number());
  for (std::uint64_t left = in.count(2); left > 0; --left) {
    std::string begin = in.text();
    request.touched.ranges_.emplace_back(std::move(begin), in.text());
  }
  request.rows = in.rows();
  const bool is_honest =
      in.is_complete() && request.id.number < Hlc::stamp_max && are_ordered(request.rows) &&
      std::all_of(request.rows.begin(), request.rows.end(), [&](const WantedRow& row) {
        return row.leaf.size() <= WireLimits().leaf_key_bytes_max && request.touched.contains(row.leaf);
      });
  return is_honest ? std::optional(std::move(request)) : std::nullopt;
}

Decision Decision::of(const std::vector<const Request*>& requests, std::size_t bytes_max) {
  Decision decision;
  std::vector<const Request*> taken;
  std::size_t bytes = 0;
  for (const Request* request : requests) {
    const auto conflicts = [&](const Request* other) { return request->conflicts_with(*other); };
    if (std::any_of(taken.begin(), taken.end(), conflicts)) continue;
    bytes += request->to_bytes().size();
    if (!taken.empty() && bytes > bytes_max) break;
    taken.push_back(request);
    decision.add(*request);
    decision.hlc = std::max(decision.hlc, request->id.number);
  }
  return decision;
}

void Decision::add(const Request& request) {
  requests.push_back(request.id);
  rows.insert(rows.end(), request.rows.begin(), request.rows.end());
  std::sort(rows.begin(), rows.end(), [](const WantedRow& a, const WantedRow& b) { return a.leaf < b.leaf; });
}

std::string Decision::to_bytes() const {
  std::string out(maker.view());
  put_varint(out, hlc);
  put_varint(out, requests.size());
  for (const RequestId& id : requests) put_id(out, id);
  put_rows(out, rows);
  return out;
}

std::optional<Decision> Decision::from_bytes(std::string_view bytes) {
  Fields in(bytes);
  Decision decision;
  decision.maker = in.actor();
  decision.hlc = in.number();
  for (std::uint64_t left = in.count(ActorId::size_bytes + 3); left > 0; --left)
    decision.requests.push_back(in.id());
  decision.rows = in.rows();
  return in.is_complete() && are_ordered(decision.rows) ? std::optional(std::move(decision)) : std::nullopt;
}

}  // namespace syncline
