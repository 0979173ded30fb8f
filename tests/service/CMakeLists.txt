# Tests of service/: first its parts, then the real program as its callers see it.
syncline_test(service_parts_test
  SOURCES event_stream_test.cc findings_test.cc limits_test.cc
  LINKS syncline_service)

if(NOT SYNCLINE_TOOLS)
  return()
endif()
# A replica that syncs over standard input and output. A test carries its bytes over a WebSocket.
add_executable(piped_peer piped_peer.cc)
target_link_libraries(piped_peer PRIVATE syncline::net)
syncline_private_flags(piped_peer)

# The system's Python comes first, because only it finds the packages of the system.
find_program(SYNCLINE_SYSTEM_PYTHON python3 HINTS /usr/bin REQUIRED)
mark_as_advanced(SYNCLINE_SYSTEM_PYTHON)

# program_test(<name> <script> [labels...])
function(program_test name script)
  add_test(NAME ${name} COMMAND "${SYNCLINE_SYSTEM_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/${script}" -v)
  set_tests_properties(${name} PROPERTIES
    TIMEOUT 600 LABELS "${ARGN}" SKIP_REGULAR_EXPRESSION "\nOK \\(skipped="
    ENVIRONMENT "SYNCLINE_BUILD=${PROJECT_BINARY_DIR}")
endfunction()

foreach(subject IN ITEMS access cli events http json metrics sequences)
  program_test(service_${subject}_test ${subject}_test.py)
endforeach()
program_test(service_idle_test idle_test.py slow)
program_test(dashboard_test dashboard_test.py slow)
