# Tests of net/. They only use loopback and ports that the kernel chooses, and wait for conditions.
# The peers are an object library, because the linker would leave the sanitizer's settings in an
# archive.
add_library(syncline_test_peers OBJECT fixture.h raw_peer.cc raw_peer.h thread_sanitizer.cc)
target_include_directories(syncline_test_peers PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(syncline_test_peers PUBLIC syncline::net GTest::gtest)
syncline_private_flags(syncline_test_peers)

syncline_test(net_address_test SOURCES address_book_test.cc address_test.cc LINKS syncline::net)
syncline_test(net_dial_test SOURCES dial_test.cc loop.h names.cc names.h LINKS syncline_test_peers syncline_dep::uv)
syncline_test(net_node_test SOURCES node_test.cc LINKS syncline_test_peers)
syncline_test(net_promptness_test SOURCES promptness_test.cc LINKS syncline_test_peers)
syncline_test(net_mesh_test SOURCES mesh_test.cc LINKS syncline_test_peers)
syncline_test(net_agreed_test SOURCES agreed_test.cc LINKS syncline_test_peers)
syncline_test(net_devices_test SOURCES devices_test.cc LINKS syncline_test_peers)
syncline_test(net_nodes_test SOURCES nodes_test.cc LINKS syncline_test_peers)
syncline_test(net_reunion_test SOURCES hub_list_test.cc reunion_test.cc LINKS syncline_test_peers)
syncline_test(net_hostile_test SOURCES hostile_test.cc LINKS syncline_test_peers)
syncline_test(net_loop_test SOURCES loop.h loop_test.cc LINKS syncline_test_peers syncline_dep::uv)
syncline_test(net_access_test SOURCES access_test.cc certificates.h tls_peer.h LINKS syncline_test_peers)
syncline_test(net_certificate_test SOURCES certificate_test.cc certificates.h tls_peer.h LINKS syncline_test_peers)
syncline_test(net_secret_test SOURCES secret_test.cc tls_peer.h LINKS syncline_test_peers)
syncline_test(net_token_test SOURCES certificates.h tls_peer.h token_test.cc LINKS syncline_test_peers)
syncline_test(net_tls_stream_test SOURCES tls_stream_test.cc LINKS syncline::net)
syncline_test(net_roster_test SOURCES roster_test.cc LINKS syncline::net)
syncline_test(net_topology_test SOURCES adoptions_test.cc liveness_test.cc topology_sim_test.cc topology_test.cc
  LINKS syncline::net syncline_sim)
