# Installs the package, and checks with readelf how its programs and libraries are protected against attacks on
# memory (cmake/SynclineFlags.cmake). The test lists everything that is missing, and then fails.
cmake_minimum_required(VERSION 3.25)

set(missing)

# expect(<file> <what> <text> <pattern>): the text must match the pattern.
function(expect file what text pattern)
  if(NOT text MATCHES "${pattern}")
    list(APPEND missing "${file}: ${what}")
    set(missing "${missing}" PARENT_SCOPE)
  endif()
endfunction()

function(read_elf out option file)
  execute_process(COMMAND "${READELF}" ${option} --wide "${file}" OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
  set(${out} "${text}" PARENT_SCOPE)
endfunction()

file(REMOVE_RECURSE "${SCRATCH}")
execute_process(COMMAND "${CMAKE_COMMAND}" --install "${BUILD_DIR}" --prefix "${SCRATCH}"
  OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)

# ---- programs and shared libraries ----
file(GLOB linked "${SCRATCH}/bin/*" "${SCRATCH}/${LIBDIR}/*.so")
if(NOT linked)
  message(FATAL_ERROR "no program was installed")
endif()
foreach(file IN LISTS linked)
  read_elf(head --file-header "${file}")
  read_elf(segments --segments "${file}")
  read_elf(dynamic --dynamic "${file}")
  read_elf(symbols --dyn-syms "${file}")
  expect("${file}" "it can't be loaded at any address" "${head}" "Type: +DYN")
  expect("${file}" "its tables of functions can be written" "${segments}" "GNU_RELRO")
  expect("${file}" "functions are looked up late, so their table stays writable" "${dynamic}" "BIND_NOW|Flags:[^\n]* NOW")
  expect("${file}" "its stack can be executed" "${segments}" "GNU_STACK[^\n]* RW +0")
  expect("${file}" "its stack isn't protected" "${symbols}" "__stack_chk_fail")
endforeach()

# ---- static libraries ----
file(GLOB archives "${SCRATCH}/${LIBDIR}/*.a")
foreach(file IN LISTS archives)
  read_elf(symbols --symbols "${file}")
  expect("${file}" "its stack isn't protected" "${symbols}" "__stack_chk_fail")
  read_elf(sections --sections "${file}")
  string(REGEX MATCHALL "\nFile: " members "\n${sections}")
  list(LENGTH members members)
  string(REGEX MATCHALL "\\.note\\.GNU-stack +PROGBITS +0+ +[0-9a-f]+ +0+ +00 +0 " harmless "${sections}")
  list(LENGTH harmless harmless)
  expect("${file}" "only ${harmless} of ${members} objects forbid a stack that can be executed" "${harmless}" "^${members}$")
  # Programs lack this note, because the C library's start files do.
  if(PROCESSOR MATCHES "x86_64|AMD64")
    read_elf(notes --notes "${file}")
    string(REGEX MATCHALL "IBT, SHSTK" marked "${notes}")
    list(LENGTH marked marked)
    expect("${file}" "only ${marked} of ${members} objects check where control flows (CET)" "${marked}" "^${members}$")
  endif()
endforeach()
if(archives)
  # A shared library can contain them only if they can be loaded at any address.
  execute_process(COMMAND "${CXX}" -shared -Wl,--whole-archive ${archives} -Wl,--no-whole-archive -o "${SCRATCH}/all.so"
    RESULT_VARIABLE result ERROR_VARIABLE errors)
  expect("the static libraries" "they can't be loaded at any address:\n${errors}" "${result}" "^0$")
endif()

if(missing)
  list(JOIN missing "\n  " missing)
  message(FATAL_ERROR "what was installed isn't hardened:\n  ${missing}")
endif()
