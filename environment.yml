# All that `make demo` and `make test` need, from conda-forge. It needs no root:
#
#   micromamba create -y -f environment.yml
#   micromamba run -n syncline make demo
#
# It has the library, the daemon and the bridges to etcd, Consul and S3. For those to PostgreSQL and Kafka, add libpq
# and librdkafka. cmake/dependencies.txt has the oldest versions.
name: syncline
channels:
  - conda-forge
  - nodefaults
dependencies:
  - clang
  - clangxx
  - lld
  - cmake>=3.25
  - ninja
  - make
  - pkg-config
  - git
  - python>=3.11
  - capnproto
  - cpp-expected
  - fmt
  - gmock
  - gtest
  - libabseil
  - libboost-headers
  - libcurl
  - libiconv
  - libmd
  - libsqlite>=3.40
  - libutf8proc
  - libuv
  - nlohmann_json
  - openssl
  - tomlplusplus
  - xxhash
  - zlib
  - zstd
