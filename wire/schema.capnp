@0xd3a1f6c2b7e94815;
# The messages of a connection. wire/README.md describes the bodies.
#
# New fields get the next free number. No field is ever removed, renumbered or given another type. Receivers
# ignore fields that they don't know.
#
# A field named `body` holds most of a message, as columns and not as Cap'n Proto.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("syncline::schema");

struct Hello {
  protocol @0 :UInt16;
  cluster @1 :Data;
  node @2 :Data;  # 16 bytes.
  address @3 :Data;
  reads @4 :UInt16;  # Bits for the parts of the protocol that the sender can read.
  attached @5 :Bool;
  hasWaiting @6 :Bool;
  guardsDrops @7 :Bool;
  idleSeconds @8 :UInt16;
  choosesKeyspaces @9 :Bool;
  ephemeral @10 :Bool;
  # The sender's release. The defaults make a Hello without these fields one of 0.8.0.
  releaseMajor @11 :UInt16 = 0;
  releaseMinor @12 :UInt16 = 8;
  releasePatch @13 :UInt16 = 0;
}

struct Feed {
  kind @0 :UInt8;
}

struct Keyspaces {
  names @0 :List(Data);
  hashes @1 :Data;  # 16 bytes for each name, low half first. May be empty.
  access @2 :Data;  # One byte for each name, an Access. Empty stands for full access.
  withdrawnName @3 :Data;  # Empty if none is withdrawn.
  withdrawnIndex @4 :UInt32;
  answersDrop @5 :Bool;
  hasPrefixes @6 :Bool;
  prefixes @7 :List(Data);
  refused @8 :List(Data);
  causes @9 :Data;  # One byte for each refused name.
}

struct Tick {
  low @0 :UInt64;
  high @1 :UInt64;
}

struct Status {
  body @0 :Data;
  question @1 :UInt64;
  answer @2 :UInt64;
  answerInDoubt @3 :UInt64;
}

# A Status without a question or an answer. It saves 24 bytes in each acknowledgement.
struct ShortStatus {
  body @0 :Data;
}

struct Push {
  body @0 :Data;
}

struct Want {
  keyspace @0 :UInt32;
  pass @1 :UInt32;
  full @2 :Bool;
  hasResume @3 :Bool;
  fromNothing @4 :Bool;
  body @5 :Data;
  cursor @6 :Data;
  request @7 :Data;
}

struct Chunk {
  keyspace @0 :UInt32;
  pass @1 :UInt32;
  number @2 :UInt32;
  newRound @3 :Bool;
  full @4 :Bool;
  closing @5 :Bool;
  body @6 :Data;
  byDigests @7 :Bool;
  coding @8 :UInt8;  # How the body is coded: 0 for plain, 1 for one Zstandard frame.
  hasFrontier @9 :Bool;
  roundSize @10 :UInt16;  # About how many leaves the round has, or 0.
  erasures @11 :Data;  # Three varints for each range: actor, first counter, count. Null means unknown.
}

struct Refuse {
  keyspace @0 :UInt32;
  pass @1 :UInt32;
  reason @2 :Data;
}

struct Addresses {
  addresses @0 :List(Data);
  hasPrefixes @1 :Bool;
  prefixes @2 :List(Data);
}

struct Bye {
  code @0 :UInt16;
  reason @1 :Data;
  leaves @2 :Bool;
}

struct Cut {
  body @0 :Data;
}

struct Ranges {
  keyspace @0 :UInt32;
  pass @1 :UInt32;
  body @2 :Data;
}

struct Sketch {
  keyspace @0 :UInt32;
  pass @1 :UInt32;
  body @2 :Data;
}

struct MoreSymbols {
  keyspace @0 :UInt32;
  pass @1 :UInt32;
  count @2 :UInt64;
}

struct Ask {
  body @0 :Data;
}

struct AskPrints {
  body @0 :Data;
}

struct Prints {
  body @0 :Data;
}

struct NodeList {
  body @0 :Data;
  tags @1 :Data;
}

struct AskCount {
  body @0 :Data;
}

struct Counted {
  number @0 :UInt64;
  members @1 :UInt16;
}

struct Proposal {
  keyspace @0 :UInt32;
  vote @1 :Data;
}

struct Beacon {
  body @0 :Data;
}

# The types 24 to 63.
struct Feature {
  body @0 :Data;
}
