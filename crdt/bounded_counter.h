// A counter that never goes below zero: BoundedCounter.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "bounded_logic.h"
#include "home.h"
#include "standalone.h"

namespace syncline {

// A home that can ask peers: a keyspace.
template <class Home>
concept AskingHome = requires(const Home& home, std::string_view request) {
  home.ask(Type::bounded_counter, request);
};

// Reads a bounded counter. Each call costs O(actors + pairs that gave).
template <class Home>
class BasicBoundedView {
 public:
  explicit BasicBoundedView(Home&& home) : home_(std::move(home)) {}

  // Returns what is left of all that was added, or 0 if nothing was.
  typename Home::template Answer<std::int64_t> total() const {
    return detail::look_repeatable(home_,
                                   [](auto& reader, Place place) { return bounded_total(reader, place); });
  }
  // Returns how much the actor can spend. Pass Keyspace::actor() for what this replica can spend.
  typename Home::template Answer<std::int64_t> available(const ActorId& actor) const {
    return detail::look_repeatable(
        home_, [&actor](auto& reader, Place place) { return bounded_available(reader, place, actor); });
  }
  // Returns the actors that hold rights, sorted. The rights of a lost actor can't be spent until take_over()
  // is called.
  typename Home::template Answer<std::vector<Holding>> holdings() const {
    return detail::look_repeatable(home_,
                                   [](auto& reader, Place place) { return bounded_holdings(reader, place); });
  }

  // Returns how much this replica can spend: 0 before its first write.
  Result<std::int64_t> available() const requires AskingHome<Home> {
    return detail::look_repeatable(home_, [](auto& reader, Place place) {
      const auto self = reader.self();
      return self ? bounded_available(reader, place, *self) : 0;
    });
  }
  // Asks the linked peers for rights, so that this replica can spend `amount`. Returns at once. The rights
  // arrive as ordinary changes of the peers.
  //
  // Each peer gives at most what this replica lacks, as seen there, and only what its
  // ReplicaOptions::give_rights allows. Several peers may give, so more than `amount` may arrive. Only linked
  // peers are asked: ask again when others connect.
  //
  // Fails with `no_peer` if no linked peer has the keyspace and can be asked now. Fails with
  // `invalid_argument` if the amount is below zero, and with `storage` or `disk_full` while this store
  // accepts no writes.
  Result<void> request(std::int64_t amount) const requires AskingHome<Home> {
    if (amount < 0) return failure(Errc::invalid_argument, "request: an amount below zero");
    return home_.ask(Type::bounded_counter, bounded_request(amount));
  }
  // Waits until this replica can spend `amount`. Fails with `timeout` if it can't in time. Don't call this on
  // a thread that carries frames or calls watchers.
  Result<void> wait_for_rights(std::int64_t amount,
                               std::chrono::milliseconds timeout) const requires AskingHome<Home> {
    return home_.wait(timeout, [amount](auto& reader, Place place) {
      const auto self = reader.self();
      return amount <= 0 || (self && bounded_available(reader, place, *self) >= amount);
    });
  }

 protected:
  Home home_;
};

// Writes a bounded counter within a change. An amount of 0 writes nothing. The change fails with
// `invalid_argument` if an amount is below zero, and with `overflow` if a total would exceed 64 bits.
template <LeafAccess A>
class BasicBoundedWriter : public BasicBoundedView<WriteHome<A>> {
 public:
  using BasicBoundedView<WriteHome<A>>::BasicBoundedView;  // Takes a WriteHome<A>.

  using BasicBoundedView<WriteHome<A>>::available;
  // Returns how much this change can still spend.
  std::int64_t available() const { return this->available(this->home_.access().self()); }
  // Adds `by`, and gives the writing actor as many rights. O(log leaves).
  void add(std::int64_t by) { bounded_add(this->home_.access(), this->home_.place(), by); }
  // Subtracts `by`. Fails the change with `no_rights` if this actor holds fewer rights; the error names
  // actors that hold some. The spend counts once its change is on disk. O(log leaves) if the rights that this
  // actor created by adding are enough, else O(actors + pairs that gave).
  void spend(std::int64_t by) { bounded_spend(this->home_.access(), this->home_.place(), by); }
  // Gives rights to another actor. Fails like spend().
  void give(const ActorId& to, std::int64_t by) {
    bounded_give(this->home_.access(), this->home_.place(), to, by);
  }
  // Takes over the rights of an actor whose store is lost. Returns how many. Only for operators.
  //
  // UNSAFE if that store is still in use, if two actors take over from it, or if it wrote anything that isn't
  // here. Then more can be spent than there is.
  std::int64_t take_over(const ActorId& lost) {
    return bounded_take_over(this->home_.access(), this->home_.place(), lost);
  }
};

// A number that never goes below zero, however many replicas subtract from it without a network: seats,
// stock, money. Each actor spends only rights that it holds.
//
//   The warehouse adds 10 and gives 5 to each of two tills. Without a network, each till sells 5.
//   A sixth sale fails there with `no_rights`. Together they have sold 10, never 11.
//
// A bounded counter can't be reset or removed, and neither can a map that contains one. A removal that hadn't
// seen a spend would remove the rights and leave the spend. For an upper bound, count what is left below it.
//
// Memory: a leaf for each actor that added, spent or gave, and one for each pair that gave. A copy restored
// from a backup must write under a new actor. The rights of its old actor then can't be spent.
class BoundedCounter : public Standalone<BoundedCounter> {
 public:
  static constexpr Type type = Type::bounded_counter;
  template <class Home>
  using View = BasicBoundedView<Home>;
  template <LeafAccess A>
  using Writer = BasicBoundedWriter<A>;

  // These functions work like those of BasicBoundedWriter. On error nothing changed.
  [[nodiscard]] SYNCLINE_EXPORT Result<BoundedCounter> add(const ActorId& actor, std::int64_t by);
  [[nodiscard]] SYNCLINE_EXPORT Result<BoundedCounter> spend(const ActorId& actor, std::int64_t by);
  [[nodiscard]] SYNCLINE_EXPORT Result<BoundedCounter> give(const ActorId& actor, const ActorId& to,
                                                            std::int64_t by);
  // Gives `asker` rule(lacking, held) rights. `request` comes from bounded_request(). Works like
  // bounded_answer().
  template <class Rule>
  [[nodiscard]] Result<BoundedCounter> answer(const ActorId& actor, const ActorId& asker,
                                              std::string_view request, Rule&& rule) {
    return try_mutate(actor, 0, [&](LeafEdit& edit) {
      bounded_answer(edit, {}, asker, request, std::forward<Rule>(rule));
    });
  }
  // Like try_take_over(), but returns an empty delta instead of an error.
  BoundedCounter take_over(const ActorId& actor, const ActorId& lost) {
    return try_take_over(actor, lost).value_or(BoundedCounter());
  }
  // Takes the rights of `lost`. Fails with `overflow` if all that `actor` ever took from it would pass 64
  // bits.
  [[nodiscard]] SYNCLINE_EXPORT Result<BoundedCounter> try_take_over(const ActorId& actor,
                                                                     const ActorId& lost);

  SYNCLINE_EXPORT std::int64_t total() const;
  SYNCLINE_EXPORT std::int64_t available(const ActorId& actor) const;
  SYNCLINE_EXPORT std::vector<Holding> holdings() const;

  static bool dot_is_valid(std::string_view element, const LiveDot& live) {
    return bounded_dot_is_valid(element, live);
  }
};

}  // namespace syncline
