# Keeps attached files in a bucket.
syncline_library(s3 UMBRELLA
  FOLDER bridges/s3
  HEADERS
    s3.h
  SOURCES
    s3.cc
    s3_answers.h
    s3_client.cc
    s3_client.h
    ../http.h
    ../http_environment.h
  LINKS
    syncline::net
  PRIVATE_LINKS
    syncline_dep::absl
    syncline_dep::curl)
