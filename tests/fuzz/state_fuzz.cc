// Fuzzes the states of data types that are used alone. Apps read them from bytes that came from anywhere.
#include <gtest/gtest.h>

#include <cstdint>
#include <string_view>
#include <type_traits>
#include <vector>

#include "tests/crdt/both_forms.h"
#include "tests/crdt/law_subjects.h"
#include "tests/fuzz/frames.h"
#include "tests/fuzz/sequences.h"

namespace syncline::fuzz {
namespace {

// Random states of a Text or a List. Different states use the same dots for different content.
template <class T>
struct Sequences {
  using State = T;

  static void edit(State& state, const ActorId& actor, std::size_t number) {
    LeafMap leaves = state.state();
    LeafEdit change(leaves, actor);
    edit_sequence(change, {}, State::type, number);
    if (change.error()) return;
    const LeafMap delta = change.take_delta();
    state.merge(*State::from_bytes(encode_state(State::type, delta.context(), delta.leaves())));
  }
  static void mutate(State& state, const ActorId& actor, Random& random) {
    edit(state, actor, random.below(255));
  }
  static State arbitrary(Random& random) {
    State state;
    for (std::size_t left = random.below(8); left > 0; --left)
      mutate(state, law_actor(random.below(law_actors)), random);
    return state;
  }
};

// A state's index follows each merge, but a copy builds a new index. Both must read alike.
template <class State>
void expect_current_index(const State& state) {
  const State copy = state;
  if constexpr (State::type == Type::text) {
    EXPECT_EQ(state.str(), copy.str());
    EXPECT_EQ(state.view().spans(), copy.view().spans());
  } else {
    EXPECT_EQ(state.view().items(), copy.view().items());
  }
}

// Merges the states of one type among the frames, in both orders. Returns whether there are any.
template <class Subject>
bool merge(const std::vector<Frame>& frames) {
  using Alone = typename Subject::State;
  using State = std::conditional_t<is_map(Alone::type) || is_sequence(Alone::type), Alone, BothForms<Alone>>;
  State all;
  bool any = false;
  for (const Frame& frame : frames) {
    const auto state = State::from_bytes(frame.body);
    if (!state) continue;
    any = true;
    EXPECT_EQ(state->to_bytes(), frame.body);
    State other = *state;
    other.merge(all);
    all.merge(*state);
    EXPECT_EQ(all, other);
    other.merge(*state);
    EXPECT_EQ(all, other) << "merged twice";
    if constexpr (traits_of(State::type).logic == TypeTraits::Logic::counter)
      for (std::size_t actor = 0; actor < law_actors; ++actor)
        static_cast<void>(other.add(law_actor(actor), 1));
    if constexpr (is_sequence(State::type)) {
      expect_current_index(all);
      ActorId writer;
      writer.bytes.fill(0xa5);
      if (all.state().context().actors().contains(writer)) continue;
      Subject::edit(all, writer, frame.body.size() % 255);
      expect_current_index(all);
    }
  }
  return any;
}

// Returns a few states that overlap, and deltas of them.
template <class Subject>
std::string states(sim::Rng& rng) {
  Random random(rng.next());
  std::vector<Frame> frames;
  for (std::uint64_t left = 2 + rng.below(2); left > 0; --left) {
    typename Subject::State state = Subject::arbitrary(random);
    for (std::size_t actor = 0; actor < random.below(law_actors); ++actor)
      Subject::mutate(state, law_actor(actor), random);
    frames.push_back({0, state.to_bytes()});
    if constexpr (!is_sequence(Subject::State::type))
      if (rng.below(2) == 0) frames.push_back({0, Subject::mutate(state, law_actor(0), random).to_bytes()});
  }
  return join_frames(frames);
}

template <class... Subjects>
Target target_of() {
  return {.name = "state",
          .run =
              [](std::string_view input) {
                const std::vector<Frame> frames = split_frames(input);
                return (merge<Subjects>(frames) || ...);
              },
          .seed =
              [](sim::Rng& rng) {
                constexpr std::array makers = {states<Subjects>...};
                return rng.pick(makers)(rng);
              },
          .mutate = mutate_frames};
}

const AddTargets state_added({target_of<
    SetLaws, RegisterLaws, MapLaws, CounterLaws<GCounter>, CounterLaws<PnCounter>, GSetLaws, RwSetLaws,
    MvLaws<MvRegister<std::int64_t>>, MvLaws<MaxRegister<std::int64_t>>, MvLaws<MinRegister<std::int64_t>>,
    FlagLaws<EwFlag>, FlagLaws<DwFlag>, BoundedLaws, UniquesLaws, HistogramLaws, NestedLaws<OrMap>,
    NestedLaws<GMap>, Sequences<Text>, Sequences<List>>()});

}  // namespace
}  // namespace syncline::fuzz
