# Decides which bridges to build: those in SYNCLINE_BRIDGES.

# syncline_bridge(<name> <library> <Debian package>): adds the option SYNCLINE_<NAME>. With AUTO, the bridge is
# built if the library is installed.
macro(syncline_bridge name library package)
  string(TOUPPER "SYNCLINE_${name}" option)
  set(${option} AUTO CACHE STRING "Build the bridge to ${name}: ON, OFF, or AUTO if ${package} is installed")
  set_property(CACHE ${option} PROPERTY STRINGS AUTO ON OFF)
  set(wanted "${${option}}")
  if(wanted STREQUAL "AUTO")
    find_library(SYNCLINE_FOUND_${library} ${library})
    mark_as_advanced(SYNCLINE_FOUND_${library})
    set(wanted "${SYNCLINE_FOUND_${library}}")
    if(NOT wanted)
      message(STATUS "No bridge to ${name}, because ${package} isn't installed")
    endif()
  endif()
  if(wanted)
    syncline_find_for_bridge(${name})
    list(APPEND SYNCLINE_BRIDGES ${name})
  endif()
endmacro()

set(SYNCLINE_BRIDGES)
syncline_bridge(kafka rdkafka librdkafka-dev)
syncline_bridge(etcd curl libcurl4-openssl-dev)
syncline_bridge(zookeeper zookeeper_mt libzookeeper-mt-dev)
syncline_bridge(consul curl libcurl4-openssl-dev)
syncline_bridge(s3 curl libcurl4-openssl-dev)
