# Tests of bridges/. Each runs against the real system, or against brokers that come with its client.
syncline_join_tests(mirror_tests mirrored_keyspace_test etcd_test consul_test zookeeper_test)

if(kafka IN_LIST SYNCLINE_BRIDGES)
  syncline_test(kafka_test
    SOURCES binding_checks.h kafka_binding_test.cc kafka_example_test.cc kafka_fixture.h kafka_mock.h
      kafka_removals_test.cc kafka_stops_test.cc kafka_test.cc kafka_trouble_test.cc log_lines.h
    LINKS syncline::kafka syncline_dep::rdkafka)
  syncline_test(kafka_broker_test SOURCES kafka_broker.h kafka_broker_test.cc kafka_fixture.h
    LINKS syncline::kafka syncline_dep::rdkafka LABELS full MAY_SKIP)
  set_property(TEST kafka_broker_test APPEND PROPERTY ENVIRONMENT GTEST_FILTER=-Slow*)
  foreach(server IN ITEMS kafka kafka3)
    syncline_java_server_test(kafka_broker_test.${server}
      env KAFKA_RIG_SERVER=${server} $<TARGET_FILE:kafka_broker_test>)
  endforeach()
endif()
if(TARGET syncline_mirror)
  syncline_test(mirrored_keyspace_test SOURCES binding_checks.h mirrored_keyspace_test.cc LINKS syncline::mirror)
endif()

# server_test(<name> <sources> LINKS <libraries>): a test that needs a server, and skips itself where none is
# installed.
function(server_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LINKS")
  syncline_test(${name}
    SOURCES ${arg_UNPARSED_ARGUMENTS} log_lines.h mirror_checks.h order_checks.h server.cc server.h servers.h
    LINKS ${arg_LINKS}
    TIMEOUT 600
    MAY_SKIP)
endfunction()

if(etcd IN_LIST SYNCLINE_BRIDGES)
  server_test(etcd_test etcd_example_test.cc etcd_order_test.cc etcd_test.cc web.h
    LINKS syncline::etcd syncline_dep::curl nlohmann_json::nlohmann_json)
endif()
if(TARGET syncline_dep::curl AND TARGET syncline_mirror)
  syncline_test(http_test SOURCES http_test.cc LINKS syncline::mirror syncline_dep::curl)
endif()
if(consul IN_LIST SYNCLINE_BRIDGES)
  server_test(consul_test consul_order_test.cc consul_test.cc web.h LINKS syncline::consul syncline_dep::curl)
endif()
if(postgres IN_LIST SYNCLINE_BRIDGES)
  syncline_test(postgres_test SOURCES postgres_test.cc LINKS syncline::postgres syncline::store syncline_dep::absl MAY_SKIP)
endif()
if(zookeeper IN_LIST SYNCLINE_BRIDGES)
  server_test(zookeeper_test zookeeper_order_test.cc zookeeper_test.cc
    LINKS syncline::zookeeper syncline_dep::zookeeper)
endif()
