# Programs that show Syncline at work. They only use public headers: <syncline/...>.

# syncline_demo(<name> SOURCES <sources...> [LINKS <targets...>])
function(syncline_demo name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  add_executable(${name} ${arg_SOURCES})
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_link_libraries(${name} PRIVATE ${arg_LINKS})
  syncline_private_flags(${name})
  syncline_compile_together(${name})
endfunction()

# Peers that replay a history and prove that they agree. The parts that can be tested alone are a
# library.
add_library(gossip_parts STATIC
  gossip/attachments.cc
  gossip/channel.cc
  gossip/credentials.cc
  gossip/fleet.cc
  gossip/git_history.cc
  gossip/messages.cc
  gossip/network.cc
  gossip/options.cc
  gossip/plan.cc
  gossip/replay.cc
  gossip/report.cc
  gossip/sample_trace.cc
  gossip/schedule.cc
  gossip/screen.cc
  gossip/subprocess.cc
  gossip/survivors.cc
  gossip/trace.cc)
target_include_directories(gossip_parts PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(gossip_parts PUBLIC syncline::net syncline_dep::fmt PRIVATE nlohmann_json::nlohmann_json)
syncline_private_flags(gossip_parts)
syncline_compile_together(gossip_parts)
add_library(gossip_program OBJECT
  gossip/main.cc gossip/main_loop.cc gossip/orchestrator.cc gossip/revocation.cc gossip/worker.cc)
target_link_libraries(gossip_program PUBLIC gossip_parts)
syncline_private_flags(gossip_program)
syncline_compile_together(gossip_program)
foreach(target IN ITEMS gossip_parts gossip_program)
  syncline_precompile_library_headers(${target})
endforeach()
syncline_demo(gossip SOURCES gossip/dashboard.h system/system.h LINKS gossip_program)
if(SYNCLINE_SERVICE)
  syncline_demo(gossip_web SOURCES gossip/dashboard.cc LINKS gossip_program syncline_service)
endif()
syncline_demo(make_trace SOURCES make_trace.cc LINKS gossip_parts)
syncline_demo(peer SOURCES peer/main.cc peer/shell.cc peer/words.cc terminal/terminal.cc LINKS syncline::net syncline_dep::fmt)
syncline_demo(notes LINKS syncline::net syncline_dep::fmt
  SOURCES
    notes/main.cc
    notes/notebook.cc
    notes/shell.cc
    notes/tour.cc
    terminal/terminal.cc)

# An editor for several people. The parts that need neither a terminal nor a replica are a library.
add_library(pad_parts STATIC pad/keys.cc pad/layout.cc pad/screen.cc pad/unicode.cc)
target_include_directories(pad_parts PUBLIC "${PROJECT_SOURCE_DIR}")
target_compile_features(pad_parts PUBLIC cxx_std_20)
target_link_libraries(pad_parts PRIVATE syncline_dep::fmt)
syncline_private_flags(pad_parts)
syncline_compile_together(pad_parts)
syncline_demo(pad LINKS pad_parts syncline::net syncline_dep::fmt
  SOURCES pad/editor.cc pad/main.cc pad/network.cc pad/options.cc pad/terminal.cc)

syncline_demo(registry SOURCES registry/main.cc registry/voter.cc registry/voter.h LINKS syncline::net syncline_dep::fmt)

# The README's programs, and an example of your own transport.
syncline_demo(readme_example SOURCES readme_example.cc LINKS syncline::net)
syncline_demo(transport_example SOURCES transport_example.cc LINKS syncline::store)

# The services of docs/apps/embedding.md and docs/operate/service.md. Only the daemon makes the build look for Boost.
if(SYNCLINE_SERVICE)
  syncline_demo(edge_service SOURCES edge_service.cc LINKS syncline::net)
  syncline_demo(sessions SOURCES sessions/main.cc sessions/sessions.h LINKS syncline::net)
  foreach(service IN ITEMS edge_service sessions)
    target_include_directories(${service} SYSTEM PRIVATE "${SYNCLINE_BOOST_INCLUDE_DIR}")
    target_compile_definitions(${service} PRIVATE BOOST_ASIO_HAS_STD_INVOKE_RESULT)
    syncline_compile_quickly(${service})
  endforeach()
endif()

# Stories about the data types. Each program checks the story that it tells.
foreach(story analytics cart feed kitchen)
  syncline_demo(${story} LINKS syncline::store
    SOURCES stories/meeting.cc stories/meeting.h stories/${story}.cc)
endforeach()
target_link_libraries(kitchen PRIVATE syncline::query)

foreach(example IN ITEMS cart feed kitchen make_trace notes readme_example transport_example)
  syncline_compile_quickly(${example})
endforeach()
