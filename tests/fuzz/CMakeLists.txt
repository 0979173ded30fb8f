# Fuzz targets. An ordinary test runs them on seeds, and a program for libFuzzer runs them for hours.
option(SYNCLINE_FUZZ "Build the programs for libFuzzer; use the preset `fuzz`" OFF)

add_library(syncline_fuzz_frames STATIC frames.cc frames.h target.h)
target_link_libraries(syncline_fuzz_frames PUBLIC syncline_test_messages)
syncline_private_flags(syncline_fuzz_frames)

syncline_test(fuzz_test SOURCES replay_test.cc target.h LINKS syncline::store)

# An object library, because the linker would leave out of an archive what nothing calls.
add_library(syncline_fuzz_libfuzzer OBJECT EXCLUDE_FROM_ALL libfuzzer.cc target.h)
target_include_directories(syncline_fuzz_libfuzzer PRIVATE "${PROJECT_SOURCE_DIR}")
target_link_libraries(syncline_fuzz_libfuzzer PUBLIC GTest::gtest)
target_compile_features(syncline_fuzz_libfuzzer PRIVATE cxx_std_20)
syncline_private_flags(syncline_fuzz_libfuzzer)

# An input is new if it reaches more of the library. Reaching more of these helpers only makes inputs longer.
if(SYNCLINE_FUZZ)
  foreach(helper IN ITEMS syncline_test_messages syncline_fuzz_frames syncline_fuzz_libfuzzer)
    target_compile_options(${helper} PRIVATE -fno-sanitize-coverage=inline-8bit-counters,pc-table -fno-sanitize=fuzzer-no-link)
    # The shared headers are compiled with other options.
    set_target_properties(${helper} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  endforeach()
endif()

add_custom_target(fuzz_programs)

# syncline_fuzz(<name> SOURCES <sources...> LINKS <targets...>): the sources add fuzz targets (target.h).
function(syncline_fuzz name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  target_sources(fuzz_test PRIVATE ${arg_SOURCES})
  target_link_libraries(fuzz_test PRIVATE ${arg_LINKS})
  if(SYNCLINE_FUZZ)
    add_executable(${name}_fuzz ${arg_SOURCES})
    target_include_directories(${name}_fuzz PRIVATE "${PROJECT_SOURCE_DIR}")
    target_link_libraries(${name}_fuzz PRIVATE syncline_fuzz_libfuzzer ${arg_LINKS})
    target_compile_definitions(${name}_fuzz PRIVATE SYNCLINE_NO_MISUSE_WARNINGS)  # As in the tests.
    target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer)
    syncline_private_flags(${name}_fuzz)
    add_dependencies(fuzz_programs ${name}_fuzz)
  endif()
endfunction()

syncline_fuzz(wire SOURCES ids_fuzz.cc relays_fuzz.cc wire_fuzz.cc LINKS syncline_fuzz_frames syncline::sync)
# g++ 12 warns of an overflow in its own std::string that can't happen.
set_source_files_properties(state_fuzz.cc PROPERTIES
  COMPILE_OPTIONS $<$<CXX_COMPILER_ID:GNU>:-Wno-stringop-overread>)
syncline_fuzz(state SOURCES sequences.h state_fuzz.cc LINKS syncline_fuzz_frames)
syncline_fuzz(session SOURCES session_fuzz.cc LINKS syncline_fuzz_frames syncline_sim)
syncline_fuzz(replicas SOURCES replicas_fuzz.cc sequences.h LINKS syncline_sim)
syncline_fuzz(store SOURCES local_facts_fuzz.cc loss_marks_fuzz.cc store_fuzz.cc LINKS syncline_fuzz_frames syncline_sim)
syncline_fuzz(record SOURCES block_fuzz.cc record_fuzz.cc LINKS syncline_sim)
syncline_fuzz(pages SOURCES pages_fuzz.cc LINKS syncline_sim)
syncline_fuzz(journal SOURCES journal_fuzz.cc LINKS syncline_sim)
syncline_fuzz(keys SOURCES keys_fuzz.cc LINKS syncline::net syncline_dep::openssl)
syncline_fuzz(policy SOURCES grants_fuzz.cc login_fuzz.cc policy_fuzz.cc LINKS syncline::net syncline_dep::openssl)
syncline_fuzz(attachments SOURCES attachments_fuzz.cc LINKS syncline::sync syncline_dep::absl)
syncline_fuzz(edits SOURCES edits_fuzz.cc LINKS syncline::sync)
syncline_fuzz(health SOURCES health_fuzz.cc suspension_fuzz.cc LINKS syncline::sync)
syncline_fuzz(bridge SOURCES bridge_fuzz.cc LINKS syncline::store syncline_dep::xxhash)
# These two sources need no libpq.
syncline_fuzz(postgres LINKS syncline::crdt syncline_dep::fmt SOURCES postgres_fuzz.cc
  "${PROJECT_SOURCE_DIR}/bridges/postgres/database/row_keys.cc" "${PROJECT_SOURCE_DIR}/bridges/postgres/database/pgoutput.cc")
syncline_fuzz(saved SOURCES saved_fuzz.cc LINKS syncline::net)
if(TARGET syncline_service)
  syncline_fuzz(import SOURCES config_fuzz.cc import_fuzz.cc LINKS syncline_import syncline_service)
endif()
syncline_fuzz(document SOURCES document_fuzz.cc LINKS syncline::crdt)
syncline_fuzz(declaration SOURCES declaration_fuzz.cc rules_fuzz.cc search_fuzz.cc LINKS syncline::query)
if(SYNCLINE_DEMOS)
  syncline_fuzz(trace SOURCES "${PROJECT_SOURCE_DIR}/tests/demos/trace_fuzz.cc" LINKS gossip_parts)
endif()
