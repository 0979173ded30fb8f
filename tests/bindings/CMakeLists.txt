# These tests see only syncline.h and the shared library.
syncline_test(bindings_test
  SOURCES c_replica.h data_test.cc documents_test.cc misuse_test.cc queries_test.cc sequences_test.cc syncing_test.cc
    expiry_test.cc wrapping_test.cc
    calls_test.cc files_test.cc utf16_test.cc
  LINKS syncline::c nlohmann_json::nlohmann_json)
syncline_test(c_callbacks_test SOURCES c_replica.h dial_callbacks_test.cc
  LINKS syncline::c nlohmann_json::nlohmann_json syncline_dep::expected syncline_dep::openssl)
syncline_test(c_allocations_test SOURCES allocations_test.cc c_replica.h
  LINKS syncline::c nlohmann_json::nlohmann_json)

syncline_test(call_records_test SOURCES records_test.cc LINKS syncline_calls)

add_test(NAME c_exports_test
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_exports"
    "${PROJECT_SOURCE_DIR}/bindings/syncline.h" "$<TARGET_FILE_DIR:syncline_c>/libsyncline.so.0")

set(examples "${PROJECT_SOURCE_DIR}/bindings/examples")
function(c_example target source)
  add_executable(${target} "${examples}/${source}")
  target_link_libraries(${target} PRIVATE syncline::c)
  target_compile_options(${target} PRIVATE
    -Wall -Wextra -Wpedantic -Wstrict-prototypes $<$<BOOL:${SYNCLINE_WERROR}>:-Werror>)
  # It is linked like C++, because only the flags for C++ name the sanitizers.
  set_target_properties(${target} PROPERTIES C_STANDARD 99 C_EXTENSIONS OFF LINKER_LANGUAGE CXX)
endfunction()
c_example(c_example shop.c)
c_example(c_document_example order.c)
c_example(c_query_example query.c)
c_example(c_calls_example calls.c)
# With PASS_REGULAR_EXPRESSION, CTest ignores the exit status. So a failure must show in the output.
set(telling_status sh -c [["$0" "$@" || echo "it ended with status $?"]])
add_test(NAME c_example_test COMMAND ${telling_status} $<TARGET_FILE:c_example>)
set_tests_properties(c_example_test PROPERTIES
  TIMEOUT 60 PASS_REGULAR_EXPRESSION [[^{"cart":."apples".,"sold":2}.$]])
add_test(NAME c_document_example_test COMMAND ${telling_status} $<TARGET_FILE:c_document_example>)
set_tests_properties(c_document_example_test PROPERTIES
  TIMEOUT 60 PASS_REGULAR_EXPRESSION [[^{"lines":."tea","jam".,"status":"open"}.$]])
add_test(NAME c_query_example_test COMMAND ${telling_status} $<TARGET_FILE:c_query_example>)
set_tests_properties(c_query_example_test PROPERTIES
  TIMEOUT 60 PASS_REGULAR_EXPRESSION [[^{"columns":."key".,"rows":.."order/7"..}.$]])
add_test(NAME c_calls_example_test COMMAND ${telling_status} $<TARGET_FILE:c_calls_example>)
set_tests_properties(c_calls_example_test PROPERTIES
  TIMEOUT 60 PASS_REGULAR_EXPRESSION [[^{"id":1,"error":"aborted","code":16,"detail":"the call was cancelled"}.$]])

if(SYNCLINE_SERVICE)
  syncline_python_test(c_languages_test languages_test.py slow)
endif()

find_package(Python3 3.10 COMPONENTS Interpreter)
if(Python3_FOUND)
  add_test(NAME c_interface_test
    COMMAND ${telling_status} "${Python3_EXECUTABLE}" "${examples}/two_replicas.py" "$<TARGET_FILE:syncline_c>")
  # The label keeps it out of builds with a sanitizer, whose library Python can't load.
  set_tests_properties(c_interface_test PROPERTIES
    LABELS slow TIMEOUT 60 PASS_REGULAR_EXPRESSION [[^{"cart":."apples","bread".,"sold":3}.$]])
  add_test(NAME generated_calls_test
    COMMAND "${Python3_EXECUTABLE}" "${PROJECT_SOURCE_DIR}/calls/generate" --check "$<TARGET_FILE:syncline_c>")
  set_tests_properties(generated_calls_test PROPERTIES LABELS slow TIMEOUT 60)
endif()
