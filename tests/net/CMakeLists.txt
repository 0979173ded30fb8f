# Tests of net/. They only use loopback and ports that the kernel chooses, and wait for conditions.
syncline_join_tests(net_tests net_attachments_test net_node_test net_security_test)

add_library(syncline_test_peers STATIC fixture.h raw_peer.cc raw_peer.h)
target_include_directories(syncline_test_peers PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(syncline_test_peers PUBLIC syncline::net GTest::gtest)
syncline_private_flags(syncline_test_peers)
target_compile_options(syncline_test_peers PRIVATE ${SYNCLINE_TEST_OPTIONS})

syncline_test(net_dial_test SOURCES dial_test.cc loop.h names.cc names.h seeds_test.cc
  LINKS syncline_test_peers syncline_dep::uv)
# Nodes on real sockets.
syncline_test(net_node_test
  SOURCES
    agreed_test.cc
    devices_test.cc
    groups_test.cc
    health_test.cc
    hostile_test.cc
    hub_list_test.cc
    leaving_test.cc
    loop.h
    loop_test.cc
    mesh_test.cc
    node_test.cc
    nodes_test.cc
    quiet_test.cc
    promptness_test.cc
    reunion_test.cc
    profile_test.cc
  LINKS syncline_test_peers syncline_dep::uv)
# Secrets, certificates and the rights of members.
syncline_test(net_security_test
  SOURCES
    access_test.cc
    agreed_access_test.cc
    certificate_test.cc
    certificates.h
    grants_test.cc
    login_test.cc
    roster_test.cc
    saved_files_test.cc
    saved_forms.h
    secret_test.cc
    tls_peer.h
    tls_stream_test.cc
    token_issuer.h
    token_test.cc
  LINKS syncline_test_peers syncline_dep::openssl)
syncline_test(net_callbacks_test SOURCES dial_callbacks_test.cc tls_web_server.h
  LINKS syncline_test_peers syncline_dep::openssl)
# Attached files: in simulation, in a folder, and between nodes.
syncline_test(net_attachments_test
  SOURCES
    attachments/file_exchange_test.cc
    attachments/file_faults_test.cc
    attachments/file_world.h
    attachments/linked_files_test.cc
    attachments/stored_files_test.cc
  LINKS syncline::sim syncline_test_peers syncline_dep::absl syncline_dep::openssl)
# Addresses and the choice of peers, without sockets.
syncline_test(net_topology_test
  SOURCES
    address_book_test.cc
    balancers_test.cc
    address_test.cc
    adoptions_test.cc
    liveness_test.cc
    relay_choice_test.cc
    topology_test.cc
    web_answers_test.cc
  LINKS syncline::net syncline_sim)

# Real nodes in virtual time; see lives/README.md. That needs the linker and the libraries of Linux, and
# sanitizers can't follow its fibers.
include(CheckCXXSourceCompiles)
check_cxx_source_compiles("#include <string>\n#include <sys/single_threaded.h>\nint main() { return __GLIBCXX__ > 0; }"
  SYNCLINE_HAS_GNU_LIBRARIES)
if(SYNCLINE_HAS_GNU_LIBRARIES AND CMAKE_SYSTEM_NAME STREQUAL "Linux" AND NOT SYNCLINE_PORT
    AND NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize|-flto" AND NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION)
  add_subdirectory(virtual)
  add_subdirectory(lives)
  if(SYNCLINE_BENCH)
    syncline_bench(fleet_bench SOURCES fleet_bench.cc LINKS syncline::net syncline_dep::fmt syncline_virtual)
    set_target_properties(fleet_bench PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endif()
