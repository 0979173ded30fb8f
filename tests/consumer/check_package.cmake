# Installs the library, moves the installed files, and uses them like any other project: by find_package and
# by pkg-config. The test fails if any step fails.
cmake_minimum_required(VERSION 3.25)

function(run)
  execute_process(COMMAND ${ARGN} COMMAND_ECHO STDOUT COMMAND_ERROR_IS_FATAL ANY)
endfunction()

file(REMOVE_RECURSE "${SCRATCH}")
run("${CMAKE_COMMAND}" --install "${BUILD_DIR}" --prefix "${SCRATCH}/installed")
# This finds packages that remember where they were installed.
set(prefix "${SCRATCH}/moved")
file(RENAME "${SCRATCH}/installed" "${prefix}")
# This copy can't reach back into the source tree by a relative path.
file(COPY "${SOURCES}/" DESTINATION "${SCRATCH}/source")

run("${CMAKE_COMMAND}" -G "${GENERATOR}" -S "${SCRATCH}/source" -B "${SCRATCH}/build"
    "-DCMAKE_CXX_COMPILER=${CXX}" "-DCMAKE_PREFIX_PATH=${prefix}" "-DPROGRAMS=${PROGRAMS}")
run("${CMAKE_COMMAND}" --build "${SCRATCH}/build")
string(REPLACE "," ";" programs "${PROGRAMS}")
foreach(program IN LISTS programs)
  run("${SCRATCH}/build/${program}")
endforeach()

set(ENV{PKG_CONFIG_PATH} "${prefix}/${LIBDIR}/pkgconfig")
if(C_EXAMPLE)
  execute_process(COMMAND pkg-config --cflags --libs syncline-c OUTPUT_VARIABLE flags COMMAND_ERROR_IS_FATAL ANY)
  separate_arguments(flags UNIX_COMMAND "${flags}")
  run("${CC}" "${C_EXAMPLE}" -o "${SCRATCH}/c_example" ${flags} "-Wl,-rpath,${prefix}/${LIBDIR}")
  run("${SCRATCH}/c_example")
endif()

foreach(program IN LISTS programs)
  set(module syncline)
  if(program STREQUAL "under_faults")
    set(module syncline-sim)
  elseif(program STREQUAL "open_orders")
    set(module syncline-query)
  elseif(program STREQUAL "bridge")
    set(module syncline-kafka)
  endif()
  execute_process(COMMAND pkg-config --cflags --libs ${module}
    OUTPUT_VARIABLE flags OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  separate_arguments(flags UNIX_COMMAND "${flags}")
  run("${CXX}" -std=c++20 "${SCRATCH}/source/${program}.cc" -o "${SCRATCH}/${program}" ${flags}
      "-Wl,-rpath,${prefix}/${LIBDIR}")
  run("${SCRATCH}/${program}")
endforeach()
