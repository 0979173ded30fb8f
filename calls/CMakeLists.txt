# The table of calls, which the C interface and the daemon contain. calls/README.md explains it.

add_library(syncline_calls STATIC EXCLUDE_FROM_ALL
  call.cc call.h
  features/data.h
  features/delivery.h
  features/edits.h
  features/files.h
  features/grants.h
  features/health.h
  features/node.h
  features/queries.h
  open_calls.cc open_calls.h
  place.cc place.h
  signature.h
  table.cc table.h)
target_link_libraries(syncline_calls
  PUBLIC syncline::net syncline::query syncline_dep::absl syncline_dep::fmt nlohmann_json::nlohmann_json)
syncline_private_flags(syncline_calls)
syncline_compile_together(syncline_calls)
syncline_precompile_library_headers(syncline_calls)
