cmake_minimum_required(VERSION 3.25)
# The package must not need any language but C++.
project(consumer LANGUAGES CXX)

find_package(syncline 0.1 CONFIG REQUIRED COMPONENTS crdt store net sim query
  OPTIONAL_COMPONENTS kafka)

set(needs_types syncline::crdt)
set(needs_offline_app syncline::store)
set(needs_own_type syncline::store)
set(needs_edge_service syncline::net)
set(needs_under_faults syncline::sim)
set(needs_open_orders syncline::query)
set(needs_bridge syncline::kafka)
string(REPLACE "," ";" programs "${PROGRAMS}")
foreach(program IN LISTS programs)
  add_executable(${program} ${program}.cc)
  target_link_libraries(${program} PRIVATE ${needs_${program}})
endforeach()

# A program without exceptions still gets errors, as return values.
target_compile_options(types PRIVATE -fno-exceptions -fno-rtti)
