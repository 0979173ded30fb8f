# The job `check` runs .ci/run, which installs its own tools and decides whether a change passes. The other jobs
# run `make demo` and `make test`, as a newcomer does on each system.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      # Tests kill processes, mount file systems, make networks, and start browsers.
      options: --init --privileged --shm-size=2g
    env:
      DEBIAN_FRONTEND: noninteractive
      LANG: C.UTF-8
    steps:
      - name: Install what the image lacks
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git make procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The demo replays the history.
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run

  ubuntu:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: make demo
      - run: make test

  debian-13:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:13
      options: --init
    env:
      DEBIAN_FRONTEND: noninteractive
      LANG: C.UTF-8
    steps:
      - name: Install what the image lacks
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git make
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: make demo
      - run: make test

  # The image has no compiler, no development package and no sudo, so all comes from environment.yml.
  without-root:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:13
      options: --init
    env:
      DEBIAN_FRONTEND: noninteractive
    steps:
      - name: Install what the image lacks
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Give a user the sources
        run: |
          useradd --create-home builder
          cp -R "$GITHUB_WORKSPACE" /home/builder/syncline
          chown -R builder: /home/builder/syncline
      - run: runuser -l builder -c 'cd syncline && micromamba create -y -f environment.yml'
      - run: runuser -l builder -c 'cd syncline && micromamba run -n syncline make demo'
      - run: runuser -l builder -c 'cd syncline && micromamba run -n syncline make test'

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Install the tools and libraries
        run: |
          brew install abseil boost capnp cmake fmt googletest libmd libuv ninja nlohmann-json openssl@3 \
            pkgconf python sqlite tl-expected tomlplusplus utf8proc xxhash zstd
          # The image's default OpenSSL is version 1.1.
          echo "PKG_CONFIG_PATH=$(brew --prefix openssl@3)/lib/pkgconfig" >>"$GITHUB_ENV"
      - run: make demo
      - run: make test
