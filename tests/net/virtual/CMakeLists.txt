# A program that links this runs in virtual time. It consists of objects, so that its functions replace libuv's.
add_library(syncline_virtual OBJECT EXCLUDE_FROM_ALL
  fiber.cc fiber.h
  machine.h
  name_server.cc name_server.h
  network.cc network.h
  scheduler.cc scheduler.h
  socket.cc socket.h
  socket_address.h
  uv_loop.cc uv_loop.h
  uv_system.cc
  uv_tcp.cc
  world.cc world.h
  wrapped_calls.cc)
target_include_directories(syncline_virtual PUBLIC "${PROJECT_SOURCE_DIR}")
target_compile_features(syncline_virtual PUBLIC cxx_std_20)
target_link_libraries(syncline_virtual PUBLIC syncline_dep::uv)
syncline_private_flags(syncline_virtual)
syncline_compile_together(syncline_virtual)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS uv_system.cc wrapped_calls.cc)
file(READ uv_system.cc system_calls)
file(READ wrapped_calls.cc other_calls)
string(REGEX MATCHALL "__wrap_[A-Za-z0-9_]+" wraps "${system_calls}${other_calls}")
list(TRANSFORM wraps REPLACE "^__wrap_" "LINKER:--wrap=")
target_link_options(syncline_virtual INTERFACE ${wraps})
