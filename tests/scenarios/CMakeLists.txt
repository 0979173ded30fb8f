# The scenarios that all interfaces play. `make scenarios` adds JavaScript and Python.
add_executable(scenario_driver drivers/cpp_driver.cc)
target_link_libraries(scenario_driver PRIVATE syncline::net syncline::query)
syncline_private_flags(scenario_driver)
syncline_compile_quickly(scenario_driver)
target_link_options(scenario_driver PRIVATE ${SYNCLINE_TEST_LINK_FLAGS})

syncline_python_test(features_test features_test.py)
syncline_python_test(saving_judge_test saving_test.py)

function(scenarios_test name script)
  add_test(NAME ${name} COMMAND "${SYNCLINE_SYSTEM_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${ARGN})
  set_tests_properties(${name} PROPERTIES TIMEOUT 600 ENVIRONMENT "SYNCLINE_BUILD=${PROJECT_BINARY_DIR}")
endfunction()
if(SYNCLINE_SYSTEM_PYTHON)
  scenarios_test(scenarios_test run.py cpp http)
  scenarios_test(save_search_test save_search.py cpp http)
  if(SYNCLINE_BINDINGS)
    scenarios_test(scenarios_c_test run.py c --partners cpp http)
    scenarios_test(save_search_c_test save_search.py c)
    # The label keeps them out of builds with a sanitizer, whose library Python can't load.
    set_tests_properties(scenarios_c_test save_search_c_test PROPERTIES LABELS slow)
  endif()
endif()
