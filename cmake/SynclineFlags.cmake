# syncline_private_flags(<target>): warnings and hardening for our own code.
# Nothing here reaches who links us, and nothing is set for a whole directory.
include(CheckCXXCompilerFlag)
include(CheckLinkerFlag)
include(CheckPIESupported)
check_pie_supported(LANGUAGES CXX)

set(SYNCLINE_WARNINGS
    -Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion -Wshadow -Wformat=2 -Wimplicit-fallthrough
    -Wnon-virtual-dtor -Woverloaded-virtual -Wcast-align -Wdouble-promotion -Wextra-semi -Wundef
    # Designated initialisers that leave the rest at its default are our way to pass options.
    -Wno-missing-field-initializers)
if(CMAKE_UNITY_BUILD)
  # Sources that are compiled together see each other's constants.
  list(REMOVE_ITEM SYNCLINE_WARNINGS -Wshadow)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 16)
  # std::stable_sort() of libstdc++ 12 calls a function that the same library deprecates.
  list(APPEND SYNCLINE_WARNINGS -Wno-deprecated-declarations)
endif()

# Those of the flags that the compiler (or linker) takes without a word, in `out`.
function(syncline_probe_flags out kind)
  set(CMAKE_REQUIRED_QUIET ON)
  set(CMAKE_REQUIRED_FLAGS -Werror)
  set(known)
  foreach(flag IN LISTS ARGN)
    string(MAKE_C_IDENTIFIER "SYNCLINE_HAS${flag}" variable)
    if(kind STREQUAL "COMPILER")
      check_cxx_compiler_flag("${flag}" ${variable})
    else()
      check_linker_flag(CXX "${flag}" ${variable})
    endif()
    if(${variable})
      list(APPEND known "${flag}")
    endif()
  endforeach()
  set(${out} "${known}" PARENT_SCOPE)
endfunction()

set(SYNCLINE_HARDENING_COMPILE_FLAGS)
set(SYNCLINE_HARDENING_LINK_FLAGS)
if(SYNCLINE_HARDENING)
  # After the OpenSSF guide for C and C++. Left out: -z nodlopen, for language
  # bindings load the library at run time; and -fno-delete-null-pointer-checks,
  # with which g++ can't compile Abseil's hash tables from version 20240722 on.
  syncline_probe_flags(SYNCLINE_HARDENING_COMPILE_FLAGS COMPILER
    -fstrict-flex-arrays=3 -fstack-clash-protection -fstack-protector-strong -fcf-protection=full
    -mbranch-protection=standard -fno-strict-overflow -fno-strict-aliasing
    -ftrivial-auto-var-init=zero -Werror=format-security -Wtrampolines -Wbidi-chars=any)
  syncline_probe_flags(SYNCLINE_HARDENING_LINK_FLAGS LINKER
    -Wl,-z,noexecstack -Wl,-z,relro -Wl,-z,now -Wl,--as-needed -Wl,--no-copy-dt-needed-entries)
endif()

# Position-independent code otherwise never inlines an exported function, and calls libraries by a detour.
syncline_probe_flags(SYNCLINE_CALL_FLAGS COMPILER -fno-semantic-interposition -fno-plt)

# Files may exceed 2 GB on 32-bit systems, too. Fused multiplications would round otherwise than on x86-64.
set(SYNCLINE_PORT_FLAGS)
if(CMAKE_SIZEOF_VOID_P EQUAL 4)
  list(APPEND SYNCLINE_PORT_FLAGS -D_FILE_OFFSET_BITS=64)
endif()
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  list(APPEND SYNCLINE_PORT_FLAGS -ffp-contract=off)
endif()
# An object for Windows otherwise has too few sections for its templates.
if(MINGW)
  list(APPEND SYNCLINE_PORT_FLAGS -Wa,-mbig-obj -DWIN32_LEAN_AND_MEAN -DNOGDI)
endif()

# Ninja compiles in the folder of the build. With a path from there, checkouts share their objects.
set(SYNCLINE_SANITIZER_FLAGS)
if(SYNCLINE_SANITIZER_IGNORELIST)
  configure_file("${SYNCLINE_SANITIZER_IGNORELIST}" "${CMAKE_BINARY_DIR}/ignorelist.txt" COPYONLY)
  set(SYNCLINE_SANITIZER_FLAGS -fsanitize-ignorelist=ignorelist.txt)
endif()

# There are over a hundred test programs, and lld links each in a fraction of the time.
syncline_probe_flags(SYNCLINE_TEST_LINK_FLAGS LINKER -fuse-ld=lld)

# Those of SYNCLINE_OUTER_OPTIONS and SYNCLINE_COLD_OPTIONS that hold for the current folder, in `out`.
function(syncline_outer_options out)
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY "${PROJECT_SOURCE_DIR}" OUTPUT_VARIABLE folder)
  set(options)
  if(folder MATCHES "^(bench|bindings|bridges|calls|demos|net|query|service|store|tools)")
    list(APPEND options ${SYNCLINE_OUTER_OPTIONS})
  endif()
  if(syncline_is_cold OR folder MATCHES "^(bridges|demos|service/bridges|tests|tools)")
    list(APPEND options ${SYNCLINE_COLD_OPTIONS})
  endif()
  list(REMOVE_DUPLICATES options)
  set(${out} "${options}" PARENT_SCOPE)
endfunction()

function(syncline_private_flags target)
  # An app that contains Syncline may hand down include_directories() that have a store/event.h of its own.
  if(NOT PROJECT_IS_TOP_LEVEL)
    target_include_directories(${target} BEFORE PRIVATE "${PROJECT_SOURCE_DIR}")
  endif()
  if(TARGET notice_updates AND NOT CMAKE_GENERATOR MATCHES "Ninja")
    add_dependencies(${target} notice_updates)
  endif()
  target_compile_options(${target} PRIVATE ${SYNCLINE_WARNINGS} ${SYNCLINE_CALL_FLAGS} ${SYNCLINE_HARDENING_COMPILE_FLAGS})
  target_compile_options(${target} PRIVATE ${SYNCLINE_PORT_FLAGS} ${SYNCLINE_SANITIZER_FLAGS})
  # From fmt 12.2 on, fmt/core.h declares fmt::format() only with this.
  if(SYNCLINE_fmt_VERSION VERSION_GREATER_EQUAL 12)
    target_compile_definitions(${target} PRIVATE FMT_DEPRECATED_HEAVY_CORE)
  endif()
  syncline_outer_options(outer)
  target_compile_options(${target} PRIVATE ${outer})
  # Unoptimised objects have a section for each of their many functions, and GNU ld is slow with those.
  target_link_options(${target} PRIVATE $<$<CONFIG:Debug>:${SYNCLINE_TEST_LINK_FLAGS}>)
  if(SYNCLINE_WERROR)
    target_compile_options(${target} PRIVATE -Werror)
  endif()
  if(SYNCLINE_HARDENING)
    target_compile_definitions(${target} PRIVATE _GLIBCXX_ASSERTIONS)
    # The checked string functions need an optimising build.
    target_compile_options(${target} PRIVATE $<$<CONFIG:Release,RelWithDebInfo,MinSizeRel>:-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=3>)
    target_link_options(${target} PRIVATE ${SYNCLINE_HARDENING_LINK_FLAGS})
  endif()
  set_target_properties(${target} PROPERTIES
    CXX_VISIBILITY_PRESET hidden
    VISIBILITY_INLINES_HIDDEN ON
    POSITION_INDEPENDENT_CODE ON
    CXX_EXTENSIONS OFF)
endfunction()
