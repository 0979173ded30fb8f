// Fuzzes references to files, and what a peer can say about files.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "crdt/bytes.h"
#include "sync/attachments/references.h"
#include "tests/fuzz/target.h"
#include "tests/net/attachments/file_world.h"

namespace syncline::fuzz {
namespace {

bool read_file_reference(std::string_view input) {
  std::vector<FileId> found;
  find_references("k", input, found);
  const Result<FileReference> reference = FileReference::parse(input);
  if (!reference) return false;
  EXPECT_EQ(reference->text(), input);
  EXPECT_TRUE(!found.empty() && found.front() == reference->in("k")) << "garbage collection would miss it";
  return true;
}

std::string some_file_reference(sim::Rng& rng) {
  const FileHash hash = Sha256::of(std::to_string(rng.next()));
  return FileReference{hash, rng.below(FileId::size_max), "image/png"}.text();
}

// Each message has a number with its type, its receiver and a pause, then its length, and then its body.
bool read_file_messages(std::string_view input) {
  test::FileWorld world;
  test::FileWorld::Site &hub = world.hub(), &device = world.device("ada"), &stranger = world.device("bob");
  const FileId kept = world.attach(hub, "tea");
  world.attach(device, "milk");
  const FileLinkId to_hub = world.link(device, hub) - 1, to_stranger = world.link(stranger, hub);
  stranger->handle_closed(to_stranger - 1, world.now());
  for (ByteReader in(input); in.left() > 0;) {
    const auto head = in.varint();
    const auto body = in.take(in.varint().value_or(UINT64_MAX));
    if (!head || !body) return false;
    const auto message =
        FileMessage::decode(static_cast<std::uint8_t>(FileMessage::offer_type + *head % 4), *body);
    if (!message) return false;
    EXPECT_TRUE(FileMessage::decode(message->type(), message->body()) == message);
    (*head & 4) != 0 ? hub->handle_message(to_stranger, *message, world.now())
                     : device->handle_message(to_hub, *message, world.now());
    world.run(std::chrono::milliseconds(static_cast<std::int64_t>(*head / 8 % 16)));
  }
  world.cut(stranger);
  EXPECT_TRUE(hub->status(kept).is_readable);
  for (const FileId& file : hub->stored()) EXPECT_TRUE(test::file_of("k", hub.disk.files[file]) == file);
  return true;
}

std::string some_file_messages(sim::Rng& rng) {
  constexpr std::array<std::string_view, 3> contents{"tea", "milk", "honey"};
  std::string input;
  for (std::uint64_t count = rng.between(1, 8); count > 0; --count) {
    const std::string bytes(rng.pick(contents));
    const FileMessage message{static_cast<FileMessage::Kind>(rng.below(6)),
                              test::file_of("k", bytes),
                              0,
                              rng.below(3),
                              bytes,
                              1,
                              rng.one_in(2),
                              static_cast<FileObstacle>(rng.between(1, 10))};
    put_varint(input, message.type() % 4U + 4 * rng.below(32));
    put_varint(input, message.body().size());
    input += message.body();
  }
  return input;
}

const AddTargets attachments_added(
    {{.name = "file_reference", .run = read_file_reference, .seed = some_file_reference},
     {.name = "file_messages", .run = read_file_messages, .seed = some_file_messages}});

}  // namespace
}  // namespace syncline::fuzz
