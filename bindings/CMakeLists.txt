# The C interface: syncline.h and libsyncline.so. It is always shared, because other languages load it at run time.

add_library(syncline_c SHARED
  agreeing.cc
  attaching.cc
  call.cc
  call.h
  calling.cc
  dial_callbacks.h
  documents.cc
  expiring.cc
  forwarding.cc
  handles.h
  json.h
  log_watchers.h
  message_queue.h
  object.cc
  object.h
  options.cc
  options.h
  parts.h
  pinned_json.cc
  pinned_json.h
  querying.cc
  queue.cc
  reading.cc
  replica.cc
  rights.cc
  slices.h
  step.h
  syncing.cc
  text_units.h
  texts.cc
  type_checks.cc
  type_checks.h
  version_differences.h
  writing.cc)
add_library(syncline::c ALIAS syncline_c)
target_sources(syncline_c PUBLIC FILE_SET HEADERS FILES syncline.h)
target_compile_definitions(syncline_c PRIVATE SYNCLINE_VERSION="${PROJECT_VERSION}")
target_link_libraries(syncline_c PRIVATE syncline_calls)
syncline_private_flags(syncline_c)
syncline_compile_together(syncline_c)
syncline_precompile_library_headers(syncline_c)

set(exports "${CMAKE_CURRENT_SOURCE_DIR}/exports.map")
if(WIN32)  # Its linkers need a list of the functions.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS syncline.h)
  file(READ syncline.h header)
  string(REGEX REPLACE "\n(static|typedef)[^\n]*" "" header "${header}")
  string(REGEX MATCHALL "\n[a-z][a-z0-9_* ]* sl_[a-z0-9_]+\\(" functions "${header}")
  list(TRANSFORM functions REPLACE ".* (sl_[a-z0-9_]+)\\(" "\\1")
  list(JOIN functions "\n" functions)
  file(CONFIGURE OUTPUT syncline.def CONTENT "EXPORTS\n${functions}\n")
  target_sources(syncline_c PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/syncline.def")
elseif(APPLE)
  target_link_options(syncline_c PRIVATE "LINKER:-exported_symbol,_sl_*")
else()
  target_link_options(syncline_c PRIVATE "LINKER:--version-script=${exports}")
endif()
set_target_properties(syncline_c PROPERTIES
  OUTPUT_NAME syncline
  EXPORT_NAME c
  VERSION ${PROJECT_VERSION}
  SOVERSION 0
  LINK_DEPENDS "${exports}")
add_dependencies(libraries syncline_c)

if(SYNCLINE_INSTALL)
  install(TARGETS syncline_c EXPORT synclineTargets FILE_SET HEADERS)
  configure_file(syncline-c.pc.in syncline-c.pc @ONLY)
  install(FILES "${CMAKE_CURRENT_BINARY_DIR}/syncline-c.pc" DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endif()
