# Converts messages to bytes and back. Only this library uses Cap'n Proto, and no public header includes it.
syncline_library(wire
  HEADERS
    values.h
  SOURCES
    beacon_body.cc
    body.cc
    body.h
    chunk_body.cc
    codec.h
    column.h
    compressed.cc
    compressed.h
    count_body.cc
    decoder.cc
    digest_body.cc
    encoder.cc
    file_message.cc
    file_message.h
    frame.cc
    frame.h
    header_bytes.cc
    header_bytes.h
    kj_comparisons.h
    message.h
    node_list_body.cc
    per_thread.h
    prints_body.cc
    push_body.cc
  LINKS
    syncline::crdt
  PRIVATE_LINKS
    syncline_dep::absl
    syncline_dep::capnp
    syncline_dep::xxhash
    syncline_dep::zstd)
syncline_schema(wire schema.capnp)
# kj_comparisons.h must come before Cap'n Proto's headers, also in generated sources.
target_compile_options(syncline_wire PRIVATE -include "${CMAKE_CURRENT_SOURCE_DIR}/kj_comparisons.h")
syncline_compile_alone(syncline_wire "^(body|chunk_body|decoder|encoder|frame|header_bytes|push_body)[.]")
