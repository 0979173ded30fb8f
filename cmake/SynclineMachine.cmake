# For the presets: chooses the compiler and the libraries among what this machine has. Runs before project().
#
# SYNCLINE_COMPILERS lists what to try, in order: `gcc`, `clang`, and `CXX` for the environment's variable of that
# name. A toolchain file or CMAKE_CXX_COMPILER wins against the list.

# Many shells have a conda environment of another purpose. Only one with capnp counts as that of environment.yml.
if(NOT DEFINED SYNCLINE_CONDA)
  set(conda "")
  if(NOT "$ENV{CONDA_PREFIX}" STREQUAL "" AND EXISTS "$ENV{CONDA_PREFIX}/bin/capnp" AND NOT CMAKE_TOOLCHAIN_FILE)
    set(conda "$ENV{CONDA_PREFIX}")
  endif()
  set(SYNCLINE_CONDA "${conda}" CACHE STRING "The conda environment that has all tools and libraries, if any")
endif()
if(SYNCLINE_CONDA)
  # The system's headers don't fit this environment's C and C++ libraries.
  list(APPEND CMAKE_PREFIX_PATH "${SYNCLINE_CONDA}")
  list(APPEND CMAKE_IGNORE_PREFIX_PATH / /usr /usr/local /opt/homebrew)
  list(APPEND CMAKE_BUILD_RPATH "${SYNCLINE_CONDA}/lib")
  list(APPEND CMAKE_INSTALL_RPATH "${SYNCLINE_CONDA}/lib")
  set(ENV{PKG_CONFIG_LIBDIR} "${SYNCLINE_CONDA}/lib/pkgconfig:${SYNCLINE_CONDA}/share/pkgconfig")
  set(ENV{PKG_CONFIG_PATH} "")
elseif(CMAKE_HOST_APPLE AND NOT CMAKE_TOOLCHAIN_FILE)
  # Homebrew keeps these out of the usual folders, or has an older version there.
  execute_process(COMMAND brew --prefix OUTPUT_VARIABLE brew OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  if(brew)
    list(APPEND CMAKE_PREFIX_PATH "${brew}/opt/openssl@3" "${brew}/opt/sqlite" "${brew}/opt/libpq" "${brew}")
  endif()
endif()

# Refuses a compiler that is older than the tested ones, or that can't use the system's C++ library.
function(syncline_check_compiler is_good compiler)
  set(probe "${CMAKE_BINARY_DIR}/CMakeFiles/compiler_probe")
  file(WRITE "${probe}.cc" "#include <chrono>\n#include <span>
#if defined(__clang__) ? __clang_major__ < 14 : __GNUC__ < 12\n#error too old\n#endif
int main() { return std::chrono::steady_clock::now().time_since_epoch().count() < 0; }\n")
  execute_process(COMMAND "${compiler}" -std=c++20 "${probe}.cc" -o "${probe}"
    RESULT_VARIABLE status OUTPUT_QUIET ERROR_QUIET)
  if(NOT status EQUAL 0)
    message(STATUS "Passing over ${compiler}: it is too old, or doesn't work here")
    set(${is_good} FALSE PARENT_SCOPE)
  endif()
endfunction()

function(syncline_choose_compiler)
  set(names)
  foreach(family IN LISTS SYNCLINE_COMPILERS)
    if(family STREQUAL "CXX")
      if(NOT "$ENV{CXX}" STREQUAL "")
        return()
      endif()
      continue()
    endif()
    string(REPLACE "cc" "" driver "${family}++")
    list(APPEND names ${driver})
    foreach(version RANGE 12 30)
      list(APPEND names ${driver}-${version})
    endforeach()
  endforeach()
  if(SYNCLINE_CONDA)
    find_program(cxx NAMES ${names} PATHS "${SYNCLINE_CONDA}/bin" NO_DEFAULT_PATH
      VALIDATOR syncline_check_compiler NO_CACHE)
  endif()
  find_program(cxx NAMES ${names} VALIDATOR syncline_check_compiler NO_CACHE)
  if(cxx)
    set(CMAKE_CXX_COMPILER "${cxx}" CACHE FILEPATH "The C++ compiler")
    set(SYNCLINE_CHOSEN_COMPILER "${cxx}" CACHE INTERNAL "")
    string(REGEX REPLACE "clang[+][+]([^/]*)$" "clang\\1" c "${cxx}")
    string(REGEX REPLACE "g[+][+]([^/]*)$" "gcc\\1" c "${c}")
    set(CMAKE_C_COMPILER "${c}" CACHE FILEPATH "The C compiler")
  elseif(NOT "CXX" IN_LIST SYNCLINE_COMPILERS)
    message(FATAL_ERROR "This preset needs clang 14 or later. Install the package clang, or use another preset.")
  endif()
endfunction()

if(NOT CMAKE_CXX_COMPILER AND NOT CMAKE_TOOLCHAIN_FILE)
  syncline_choose_compiler()
endif()
