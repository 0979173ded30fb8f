# Lets a build survive updates of the system's headers, libraries and compilers. Runs before project().
#
# A package manager gives a new file the time at which its package was made. Ninja and make then take the file for
# older than the objects, and keep them. So cmake/notice-updates runs before each build, and deletes them.
set(SYNCLINE_NOTICE_UPDATES sh "${CMAKE_CURRENT_LIST_DIR}/notice-updates" "${CMAKE_BINARY_DIR}")
set(SYNCLINE_SYSTEM_STATE "${CMAKE_BINARY_DIR}/system")

# Makes CMake examine the compiler again, and look again for what it had found. The user's options stay.
function(syncline_forget_system)
  set(forgotten CMAKE_PLATFORM_INFO_INITIALIZED)
  if(CMAKE_CXX_COMPILER STREQUAL "${SYNCLINE_CHOSEN_COMPILER}")
    list(APPEND forgotten CMAKE_C_COMPILER CMAKE_CXX_COMPILER)
  endif()
  get_cmake_property(names CACHE_VARIABLES)
  foreach(name IN LISTS names)
    get_property(type CACHE ${name} PROPERTY TYPE)
    if(type STREQUAL "INTERNAL" AND name MATCHES "^SYNCLINE_(HAS_.*|.*_FOUND)$")
      list(APPEND forgotten ${name})
    elseif(type MATCHES "PATH" AND IS_ABSOLUTE "${${name}}" AND NOT EXISTS "${${name}}"
        AND NOT name MATCHES "^CMAKE_INSTALL_|^SYNCLINE_ARCHIVES$")
      list(APPEND forgotten ${name})
    endif()
  endforeach()
  foreach(name IN LISTS forgotten)
    unset(${name} CACHE)
  endforeach()
  file(REMOVE_RECURSE "${CMAKE_BINARY_DIR}/CMakeFiles/${CMAKE_VERSION}")
endfunction()

# Call this when all dependencies are found. Makes the target notice_updates, which runs before each build.
function(syncline_watch_system)
  if(CMAKE_CROSSCOMPILING)
    return()
  endif()
  find_program(SYNCLINE_LLD ld.lld)
  mark_as_advanced(SYNCLINE_LLD)
  set(paths "${CMAKE_CXX_COMPILER}" ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES}
    ${SYNCLINE_CAPNP} ${SYNCLINE_CCACHE} ${SYNCLINE_LLD} ${SYNCLINE_MIMALLOC})
  get_cmake_property(names CACHE_VARIABLES)
  list(FILTER names INCLUDE REGEX "^SYNCLINE_.*_INCLUDE_DIRS?$")
  foreach(name IN LISTS names)
    list(APPEND paths ${${name}})
  endforeach()
  list(REMOVE_DUPLICATES paths)
  file(WRITE "${SYNCLINE_SYSTEM_STATE}/watched" "")
  foreach(path IN LISTS paths)
    cmake_path(IS_PREFIX CMAKE_BINARY_DIR "${path}" is_built_here)
    if(IS_ABSOLUTE "${path}" AND NOT is_built_here)
      file(APPEND "${SYNCLINE_SYSTEM_STATE}/watched" "${path}\n")
    endif()
  endforeach()
  file(REMOVE "${SYNCLINE_SYSTEM_STATE}/files")
  execute_process(COMMAND ${SYNCLINE_NOTICE_UPDATES})
  add_custom_target(notice_updates COMMAND ${SYNCLINE_NOTICE_UPDATES} BYPRODUCTS "${SYNCLINE_SYSTEM_STATE}/changed"
    COMMENT "Looking for updates of the system" VERBATIM)
  # Ninja first makes what its own file depends on. For make, syncline_private_flags() adds a dependency.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${SYNCLINE_SYSTEM_STATE}/changed")
endfunction()

if(EXISTS "${SYNCLINE_SYSTEM_STATE}/watched")
  execute_process(COMMAND ${SYNCLINE_NOTICE_UPDATES})
endif()
if(EXISTS "${SYNCLINE_SYSTEM_STATE}/updated")
  syncline_forget_system()
  file(REMOVE "${SYNCLINE_SYSTEM_STATE}/updated")
endif()
