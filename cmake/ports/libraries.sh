# Functions that bring the libraries which Syncline links to a platform without Debian packages. They run in the
# folder $tools, and put everything for the platform $port into $root. Needs debian.sh.
# shellcheck shell=sh disable=SC2154

all_sources='abseil capnproto fmtlib googletest libmd libuv1 libzstd openssl sqlite3 utf8proc'
export all_sources

# fetch_sources LIBRARIES...
fetch_sources() {
  for library in "$@"; do
    [ ! -d "sources/$library" ] || continue
    echo "syncline: fetching the sources of $library"
    [ -d apt ] || open_archive "$tools/apt" deb-src "$(dpkg --print-architecture)"
    mkdir -p "apt/$library" sources
    (cd "apt/$library" && own_apt source --download-only "$library" && dpkg-source -q -x ./*.dsc unpacked)
    mv "apt/$library/unpacked" "sources/$library"
  done
  rm -rf apt
}

# These headers are equal on all 64-bit platforms. Debian installs only the Linux part of those of libuv.
copy_headers() {
  mkdir -p "$root/include" "$root/share/cmake"
  for header in absl capnp fmt kj nlohmann openssl tl sha2.h sqlite3.h utf8proc.h xxh3.h xxhash.h zstd.h zstd_errors.h; do
    [ -e "/usr/include/$header" ] || fail "/usr/include/$header is missing. Install the packages of cmake/packages.txt."
    cp -RLp "/usr/include/$header" "$root/include/"
  done
  cp -RLp "/usr/include/$(gcc -print-multiarch)/openssl" sources/libuv1/include/* "$root/include/"
  cp -RLp /usr/share/cmake/nlohmann_json "$root/share/cmake/"
}

# describe_libraries LINKING [COMPILING]: tells pkg-config these options for each library.
describe_libraries() {
  mkdir -p "$root/lib/pkgconfig"
  for module in absl_btree absl_flat_hash_map capnp fmt kj libmd libutf8proc libuv libxxhash libzstd openssl sqlite3 \
    ${more_modules:-}; do
    printf '%s\n' "Name: $module" "Description: $module for $port" "Version: $(pkg-config --modversion "$module")" \
      "Cflags: -I$root/include -DCAPNP_LITE=1 ${2:-}" "Libs: $1" >"$root/lib/pkgconfig/$module.pc"
  done
}

# compile_libraries OPTIONS...: the options tell OpenSSL's Configure the platform and its compiler.
compile_libraries() {
  echo "syncline: compiling the libraries for $port, which takes some minutes"
  mkdir -p "$root/work/openssl" "$root/work/sqlite"
  # SQLite's tools run on this machine, and join its sources into one.
  (cd "$root/work/sqlite" && "$tools/sources/sqlite3/configure" --disable-tcl && make sqlite3.c) >"$root/work/log"
  (cd "$root/work/openssl" &&
    "$tools/sources/openssl/Configure" "$@" CFLAGS='-O0 -w' no-shared no-module no-tests no-asm no-async no-engine \
      no-legacy no-aria no-bf no-camellia no-cast no-cmp no-cms no-comp no-ct no-des no-dtls no-ec2m no-idea no-ocsp \
      no-rc2 no-rc4 no-seed no-sm2 no-sm3 no-sm4 no-srp no-ts &&
    make -j "${JOBS:-2}" build_libs && cp libssl.a libcrypto.a "$root/lib/" &&
    cp include/openssl/configuration.h "$root/include/openssl/") >>"$root/work/log"
  {
    cmake -G Ninja -S "$here/libraries" -B "$root/work/others" --toolchain "$here/toolchain.cmake" \
      -DSYNCLINE_PORT="$port" -DSYNCLINE_PORT_TOOLS="$tools" -DCMAKE_INSTALL_PREFIX="$root" -DCMAKE_INSTALL_LIBDIR=lib &&
      cmake --build "$root/work/others" -j "${JOBS:-2}" --target install
  } >>"$root/work/log" || fail "a library didn't compile: see $root/work/log"
  rm -rf "$root/work"
}
