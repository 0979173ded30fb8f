# The readers of the files that `syncline import` takes. They know no daemon, and open no file.
find_package(Iconv REQUIRED)

add_library(syncline_import STATIC
  couch_dump.cc couch_dump.h
  couch_revisions.cc couch_revisions.h
  csv_column.cc csv_column.h
  csv_guards.cc csv_guards.h
  csv_header.cc csv_header.h
  csv_layout.cc csv_layout.h
  csv_records.cc csv_records.h
  csv_rows.cc csv_rows.h
  import_reader.cc import_reader.h
  import_text.cc import_text.h
  json_records.cc json_records.h
  letters.h
  messages.h
  options.h
  record_keys.cc record_keys.h
  record_reader.cc record_reader.h
  record_source.cc record_source.h)
target_link_libraries(syncline_import PUBLIC syncline::net syncline_dep::fmt
  PRIVATE Iconv::Iconv syncline_dep::utf8proc syncline_dep::xxhash)
syncline_private_flags(syncline_import)
syncline_compile_together(syncline_import)
syncline_precompile_library_headers(syncline_import)
