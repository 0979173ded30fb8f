# Keeps keyspaces equal to tables of PostgreSQL, and lets it judge their edits. session.h is where to start.
syncline_library(postgres UMBRELLA
  FOLDER bridges/postgres
  HEADERS
    postgres.h
  SOURCES
    ../binding.h
    binding/claims.cc binding/claims.h
    binding/foreign_documents.cc binding/foreign_documents.h
    postgres.cc
    progress.h
    session.cc session.h
    database/alarm.cc database/alarm.h
    database/cascades.cc
    database/cascades.h
    database/catalog.cc database/catalog.h
    database/checks.cc database/checks.h
    database/connection.cc database/connection.h
    database/failure.h
    database/layout.cc database/layout.h
    database/pgoutput.cc database/pgoutput.h
    database/quoting.h
    database/references.cc database/references.h
    database/row_keys.cc database/row_keys.h
    database/setup.cc database/setup.h
    database/table.cc database/table.h
    edits/backlog.cc edits/backlog.h
    edits/edit_plan.cc edits/edit_plan.h
    edits/edit_run.cc edits/edit_run.h
    edits/judge.cc edits/judge.h
    edits/notes.cc edits/notes.h
    edits/premises.cc edits/premises.h
    edits/stalled_edits.cc edits/stalled_edits.h
    edits/step_order.cc edits/step_order.h
    edits/verdict.cc edits/verdict.h
    rows/change_stream.cc rows/change_stream.h
    rows/document_changes.cc rows/document_changes.h
    rows/keyspace_update.cc rows/keyspace_update.h
    rows/marks.cc rows/marks.h
    rows/row_source.cc rows/row_source.h
    rows/row_writer.cc rows/row_writer.h
    rows/scratch.cc rows/scratch.h
    rows/snapshot.h
    rows/sweep.cc rows/sweep.h
  LINKS
    syncline::net
  PRIVATE_LINKS
    syncline_dep::absl
    syncline_dep::fmt
    syncline_dep::pq
    syncline_dep::sqlite
    syncline_dep::xxhash)
