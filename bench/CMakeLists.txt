# Benchmarks, which only the target `benchmarks` builds. bench/README.md shows their results.

add_custom_target(benchmarks)

# syncline_bench(<name> SOURCES <sources...> [LINKS <targets...>])
function(syncline_bench name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  add_executable(${name} ${arg_SOURCES})
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_link_libraries(${name} PRIVATE ${arg_LINKS})
  syncline_private_flags(${name})
  add_dependencies(benchmarks ${name})
endfunction()

syncline_bench(leaf_table_bench SOURCES leaf_table_bench.cc
  LINKS syncline::sync syncline_dep::absl benchmark::benchmark)

syncline_bench(codec_bench SOURCES codec_bench.cc LINKS syncline::wire benchmark::benchmark)

syncline_bench(digest_bench SOURCES digest_bench.cc record.h LINKS syncline::sync syncline_dep::absl syncline_dep::fmt)

syncline_bench(workloads
  SOURCES data.h home.h links.h record.h text.cc w1.cc w2.cc w2_maps.h w2_wire.cc w3.cc w4.cc w5.cc w6.cc w7.cc workloads.cc workloads.h
  LINKS syncline::store syncline_dep::absl syncline_dep::fmt nlohmann_json::nlohmann_json)

set_target_properties(workloads PROPERTIES UNITY_BUILD OFF)  # Its sources have constants with equal names.

syncline_bench(report SOURCES report.cc LINKS syncline_dep::fmt nlohmann_json::nlohmann_json)

syncline_bench(net_bench SOURCES net_bench.cc record.h LINKS syncline::net syncline_dep::fmt syncline_dep::uv)

syncline_bench(rules_bench SOURCES rules_bench.cc LINKS syncline::store syncline_dep::fmt)

syncline_bench(waits_bench SOURCES record.h waits_bench.cc
  LINKS syncline::net syncline_dep::absl syncline_dep::fmt)

syncline_bench(lives_bench SOURCES lives_bench.cc LINKS syncline::net syncline_dep::fmt)

syncline_bench(gossip_peer SOURCES gossip/syncline_peer.cc record.h LINKS syncline::net syncline_dep::fmt)

syncline_bench(join_bench SOURCES data.h join_bench.cc record.h LINKS syncline::net syncline_dep::fmt)

syncline_bench(large_bench SOURCES large_bench.cc record.h LINKS syncline::net syncline_dep::fmt syncline_dep::sqlite)

syncline_bench(types_bench SOURCES data.h home.h links.h record.h types_bench.cc
  LINKS syncline::store syncline_dep::fmt benchmark::benchmark)

syncline_bench(document_bench
  SOURCES data.h document_bench.cc document_data.h document_report.cc document_report.h home.h links.h record.h
  LINKS syncline::store syncline_dep::fmt)

# The types used alone are templates, which an app compiles with its own options. So this has no hardening.
add_executable(rivals_driver rivals/ours.cc)
target_include_directories(rivals_driver PRIVATE "${PROJECT_SOURCE_DIR}")
target_link_libraries(rivals_driver PRIVATE syncline::store)
target_compile_options(rivals_driver PRIVATE ${SYNCLINE_WARNINGS} -O2)
add_dependencies(benchmarks rivals_driver)

syncline_bench(records_bench SOURCES record.h records_bench.cc LINKS syncline::store syncline_dep::fmt)

syncline_bench(store_bench SOURCES data.h record.h store_bench.cc
  LINKS syncline::store syncline_dep::fmt syncline_dep::sqlite)

syncline_bench(busy_bench SOURCES busy_bench.cc record.h
  LINKS syncline::store syncline_dep::absl syncline_dep::fmt syncline_dep::sqlite)
# Optional, and only a baseline (Debian: apt-get install librocksdb-dev).
find_library(SYNCLINE_ROCKSDB_LIBRARY rocksdb)
find_path(SYNCLINE_ROCKSDB_INCLUDE rocksdb/c.h)
if(SYNCLINE_ROCKSDB_LIBRARY AND SYNCLINE_ROCKSDB_INCLUDE)
  target_compile_definitions(busy_bench PRIVATE SYNCLINE_BENCH_ROCKSDB)
  target_include_directories(busy_bench SYSTEM PRIVATE "${SYNCLINE_ROCKSDB_INCLUDE}")
  target_link_libraries(busy_bench PRIVATE "${SYNCLINE_ROCKSDB_LIBRARY}")
endif()

syncline_bench(reads_bench SOURCES reads_bench.cc record.h LINKS syncline::store syncline_dep::fmt)
syncline_bench(fairness_bench SOURCES fairness_bench.cc record.h LINKS syncline::net syncline_dep::fmt)

find_path(SYNCLINE_VALGRIND_INCLUDE valgrind/callgrind.h)
if(SYNCLINE_VALGRIND_INCLUDE)
  syncline_bench(costs_bench
    SOURCES costs/counting.h costs/large_map.cc costs/large_map.h costs/main.cc costs/small_edits.cc
      costs/small_edits.h costs/subjects.cc costs/subjects.h data.h links.h record.h
    LINKS syncline::store syncline_dep::fmt)
endif()

syncline_bench(query_bench SOURCES data.h query_bench.cc record.h
  LINKS syncline::query syncline_dep::fmt syncline_dep::sqlite)

syncline_bench(huge_bench SOURCES data.h huge_bench.cc record.h LINKS syncline::store syncline_dep::fmt)

syncline_bench(hub_bench SOURCES hub_bench.cc links.h record.h LINKS syncline::net syncline_dep::fmt syncline_dep::uv)

syncline_bench(fleet_devices SOURCES fleet/devices.cc record.h LINKS syncline::net syncline_dep::fmt syncline_dep::uv)

syncline_bench(queue_bench SOURCES fleet/queue_bench.cc links.h record.h LINKS syncline::store syncline_dep::fmt)

syncline_bench(presence_bench SOURCES presence_bench.cc record.h LINKS syncline::net syncline_dep::fmt)

syncline_bench(agree SOURCES agree.cc etcd_cluster.h record.h LINKS syncline::net syncline_dep::fmt)

syncline_bench(cluster_bench SOURCES cluster_bench.cc record.h virtual_cluster.cc virtual_cluster.h
  LINKS syncline::sim syncline::store syncline_dep::fmt)

if(SYNCLINE_SERVICE)
  syncline_bench(loop_bench SOURCES loop_bench.cc LINKS syncline::store syncline_dep::fmt)
  target_include_directories(loop_bench SYSTEM PRIVATE "${SYNCLINE_BOOST_INCLUDE_DIR}")
  syncline_bench(http_bench SOURCES http_bench.cc record.h LINKS syncline_service)
  add_dependencies(benchmarks syncline_program syncline-keys)
endif()
