# The program `syncline`: a daemon with an HTTP API and a dashboard, and the commands that talk to it.
# service/README.md explains the daemon.

add_library(syncline_http STATIC
  http/byte_range.cc http/byte_range.h
  http/channel.cc http/channel.h
  http/connection.cc http/connection.h
  http/message.cc http/message.h
  http/room.cc http/room.h
  http/server.cc http/server.h
  http/streams.cc
  http/tag_list.cc http/tag_list.h
  http/workers.cc http/workers.h)
target_include_directories(syncline_http SYSTEM PRIVATE "${SYNCLINE_BOOST_INCLUDE_DIR}")
# Older Boosts otherwise use std::result_of, which libc++ lacks in C++20.
target_compile_definitions(syncline_http PRIVATE BOOST_ASIO_HAS_STD_INVOKE_RESULT)
target_link_libraries(syncline_http PUBLIC syncline::crdt
  PRIVATE syncline::net syncline_dep::absl syncline_dep::fmt syncline_dep::openssl)

set(dashboard_files "")
foreach(file IN ITEMS index.html dashboard.css dashboard.js
                      charts.js cluster_view.js daemon.js data_view.js document_editor.js document_tree.js page.js
                      files_view.js grants_view.js paged_table.js query_view.js record_table.js)
  file(READ dashboard/${file} content)
  string(APPEND dashboard_files "      {\"${file}\", R\"file(${content})file\"},\n")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS dashboard/${file})
endforeach()
configure_file(dashboard/files.cc.in dashboard_files.cc @ONLY)
set_source_files_properties("${CMAKE_CURRENT_BINARY_DIR}/dashboard_files.cc" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

add_library(syncline_config STATIC
  config/config_table.cc config/config_table.h
  config/config_value.cc config/config_value.h)
target_link_libraries(syncline_config PUBLIC syncline::net PRIVATE syncline_dep::absl syncline_dep::fmt syncline_dep::toml)

add_subdirectory(bridges)
add_subdirectory(import)

add_library(syncline_service STATIC
  access/dev_login.cc access/dev_login.h
  access/file_findings.h
  access/gate.cc access/gate.h
  access/login_findings.h
  access/peer_port.cc access/peer_port.h
  access/user_view.h
  access/write_quotas.h
  api/backup_file.h
  api/call.cc api/call.h
  api/deliveries.cc
  api/documents.cc
  api/forwarding.cc api/forwarding.h
  api/grant_requests.cc api/grant_requests.h
  api/keyspace_care.cc
  api/operating.cc
  api/queries.cc
  api/reads.cc api/reads.h
  api/rights.cc
  api/rules_api.cc
  api/seeding.cc api/seeding.h
  api/web_peer.cc
  api/writes.cc api/writes.h
  attachments/download.cc
  attachments/file_report.cc attachments/file_report.h
  attachments/file_routes.cc attachments/file_routes.h
  attachments/file_words.h
  attachments/media_types.h
  daemon/daemon.cc daemon/daemon.h
  daemon/evidence.h
  daemon/lent_leases.cc daemon/lent_leases.h
  daemon/prober.cc daemon/prober.h
  daemon/restore_note.h
  daemon/restore_steps.cc daemon/restore_steps.h
  daemon/rules_in_use.cc daemon/rules_in_use.h
  daemon/small_writes.cc daemon/small_writes.h
  daemon/write_gate.cc daemon/write_gate.h
  dashboard/files.h "${CMAKE_CURRENT_BINARY_DIR}/dashboard_files.cc"
  data/action.h
  data/document_operations.cc data/document_operations.h
  data/document_puts.cc data/document_puts.h
  data/duration.h
  data/exact_json.cc data/exact_json.h
  data/formats.cc data/formats.h
  data/key_form.cc data/key_form.h
  data/operations.cc data/operations.h
  data/plain_documents.cc data/plain_documents.h
  data/refusal.h
  data/restoring.cc data/restoring.h
  data/sequence_actions.cc data/sequence_actions.h
  data/typed_path.h
  edits/edit_routes.cc edits/edit_routes.h
  events/bookmarks.cc events/bookmarks.h
  events/cursor.h
  events/event_stream.cc events/event_stream.h
  events/journal.cc events/journal.h
  events/journal_entry.cc events/journal_entry.h
  events/journals.cc events/journals.h
  events/listeners.cc events/listeners.h
  grants/grant_routes.cc grants/grant_routes.h
  grants/grant_status.cc grants/grant_status.h
  health/check.cc health/check.h
  health/health.cc health/health.h
  health/own_codes.h
  health/shown_findings.cc health/shown_findings.h
  options/service_options.h
  queries/allowances.cc queries/allowances.h
  queries/catalog.cc queries/catalog.h
  queries/result_streams.cc queries/result_streams.h
  queries/spooled_rows.cc queries/spooled_rows.h
  queries/text_matches.cc queries/text_matches.h
  queries/turns.cc queries/turns.h
  reports/listings.cc
  reports/metrics.cc
  reports/reports.cc reports/reports.h
  restore/restore_report.cc restore/restore_report.h
  router/backup_api.cc router/backup_api.h
  router/router.cc router/router.h
  status/advice.cc status/advice.h
  status/census.cc status/census.h
  status/findings.cc status/findings.h
  status/marks.cc status/marks.h
  status/passes.cc status/passes.h
  status/trends.h
  status/wording.cc status/wording.h
  service.cc service.h)
target_link_libraries(syncline_service
  PUBLIC syncline_calls syncline_config syncline_http
  PRIVATE syncline_service_bridges syncline_dep::xxhash)

add_executable(syncline_program
  cli/attachments/backup_files.cc cli/attachments/backup_files.h
  cli/attachments/file_client.cc cli/attachments/file_client.h
  cli/attachments/file_commands.cc
  cli/attachments/file_options.cc cli/attachments/file_options.h
  cli/client.cc cli/client.h
  cli/command_line.cc cli/command_line.h
  cli/commands.cc cli/commands.h
  cli/daemon_log.cc cli/daemon_log.h
  cli/data_commands.cc
  cli/delivery_commands.cc
  cli/document_commands.cc
  cli/edit_commands.cc
  cli/event_parser.h
  cli/grant_commands.cc
  cli/hold.cc
  cli/import.cc
  cli/import_file.h
  cli/import_options.cc cli/import_options.h
  cli/import_preview.h
  cli/import_check.cc cli/import_check.h
  cli/importer.cc cli/importer.h
  cli/signal_notice.cc cli/signal_notice.h
  cli/spool.cc cli/spool.h
  cli/key_pieces.cc cli/key_pieces.h
  cli/keyspace_commands.cc
  cli/login_options.cc cli/login_options.h
  cli/main.cc
  cli/manual.cc
  cli/new_file.h
  cli/operator_commands.cc
  cli/output.h
  cli/pages.h
  cli/postgres_commands.cc
  cli/query.cc
  cli/restore_commands.cc
  cli/result_text.cc cli/result_text.h
  cli/rules_command.cc
  cli/serve.cc
  cli/serve_options.cc cli/serve_options.h
  cli/status.cc
  cli/test_timers.cc cli/test_timers.h
  cli/variables.cc cli/variables.h
  cli/updates.cc cli/updates.h
  cli/watch.cc)
set_target_properties(syncline_program PROPERTIES OUTPUT_NAME syncline)
target_compile_definitions(syncline_program PRIVATE SYNCLINE_VERSION="${PROJECT_VERSION}")
target_link_libraries(syncline_program PRIVATE syncline_import syncline_service syncline_service_bridges syncline_dep::curl syncline_dep::utf8proc)
target_link_libraries(syncline_program PRIVATE $<TARGET_NAME_IF_EXISTS:syncline_s3>)
target_compile_definitions(syncline_program PRIVATE SYNCLINE_WITH_S3=$<TARGET_EXISTS:syncline_s3>)
add_dependencies(libraries syncline_program)

foreach(target IN ITEMS syncline_config syncline_http syncline_service syncline_program)
  syncline_private_flags(${target})
  syncline_compile_together(${target})
endforeach()
syncline_precompile_library_headers(syncline_service)

if(SYNCLINE_INSTALL)
  install(TARGETS syncline_program DESTINATION ${CMAKE_INSTALL_BINDIR})
endif()
# The program writes its own manual and completions, so it must be able to run here.
if(SYNCLINE_INSTALL AND NOT CMAKE_CROSSCOMPILING)
  set(made "${CMAKE_CURRENT_BINARY_DIR}")
  add_custom_command(TARGET syncline_program POST_BUILD
    COMMAND syncline_program manual > syncline.1
    COMMAND syncline_program completion bash > syncline.bash
    COMMAND syncline_program completion zsh > _syncline)
  install(FILES "${made}/syncline.1" DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
  install(FILES "${made}/syncline.bash" RENAME syncline DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  install(FILES "${made}/_syncline" DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
endif()
