# Connects keyspaces with systems that people already run. Each bridge is a library of its own, and is built only
# if it finds what it needs: see cmake/SynclineBuildDependencies.cmake.

# syncline_http_bridge(<name> <more sources...>): a bridge to a system that speaks JSON over HTTP. It has a mirror, an
# order, and the client of both.
function(syncline_http_bridge name)
  syncline_library(${name} UMBRELLA
    FOLDER bridges/${name}
    HEADERS
      ${name}.h
      ${name}_order.h
    SOURCES
      ${name}.cc
      ${name}_client.cc
      ${name}_client.h
      ${name}_order.cc
      ${ARGN}
      ../first_user.h
      ../http.h
      ../http_address.h
      ../http_environment.h
      ../order_client.h
      ../plaintext.h
    LINKS
      syncline::mirror
    PRIVATE_LINKS
      syncline_dep::absl
      syncline_dep::curl
      # Header-only and used only inside, so users of the installed library don't need it.
      $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
endfunction()

link_libraries($<$<BOOL:${CMAKE_DL_LIBS}>:${CMAKE_DL_LIBS}>)  # For openssl_at_exit.h.

set(mirrors ${SYNCLINE_BRIDGES})
list(REMOVE_ITEM mirrors kafka postgres s3)
if(mirrors)
  add_subdirectory(mirror)
endif()
foreach(bridge IN LISTS SYNCLINE_BRIDGES)
  add_subdirectory(${bridge})
endforeach()
