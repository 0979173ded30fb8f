# Functions that bring the libraries which Syncline links to a platform without Debian packages. They run in the
# folder $tools, and put everything for the platform $port into $root. Needs debian.sh.
# shellcheck shell=sh disable=SC2154

# These headers are equal on all 64-bit platforms. Debian installs only the Linux part of those of libuv.
copy_headers() {
  cmake -DSYNCLINE_ARCHIVES="$tools/archives" -Dsources="$tools/sources" -Dpackages=libuv1 \
    -P "$here/libraries/sources.cmake"
  mkdir -p "$root/include" "$root/share/cmake"
  for header in absl capnp fmt kj nlohmann openssl tl sha2.h sqlite3.h utf8proc.h xxh3.h xxhash.h zstd.h zstd_errors.h; do
    [ -e "/usr/include/$header" ] || fail "/usr/include/$header is missing. Install the packages of cmake/packages.txt."
    cp -RLp "/usr/include/$header" "$root/include/"
  done
  cp -RLp "/usr/include/$(gcc -print-multiarch)/openssl" sources/libuv1/include/* "$root/include/"
  cp -RLp /usr/share/cmake/nlohmann_json "$root/share/cmake/"
}

# describe_library MODULE LINKING [COMPILING]: tells pkg-config these options.
describe_library() {
  mkdir -p "$root/lib/pkgconfig"
  printf '%s\n' "Name: $1" "Description: $1 for $port" "Version: $(pkg-config --modversion "$1")" \
    "Cflags: -I$root/include -DCAPNP_LITE=1 ${3:-}" "Libs: $2" >"$root/lib/pkgconfig/$1.pc"
}

# describe_libraries LINKING [COMPILING]: like describe_library, for each library that crdt/ to net/ link.
describe_libraries() {
  for module in absl_btree absl_flat_hash_map capnp fmt kj libmd libutf8proc libuv libxxhash libzstd openssl sqlite3; do
    describe_library "$module" "$@"
  done
}

# Fetches and compiles the libraries, as libraries/CMakeLists.txt describes them.
compile_libraries() {
  echo "syncline: compiling the libraries for $port, which takes some minutes"
  mkdir -p "$root/work"
  {
    CMAKE_BUILD_PARALLEL_LEVEL=${JOBS:-2} cmake -G Ninja -S "$here/libraries" -B "$root/work" \
      --toolchain "$here/toolchain.cmake" -DSYNCLINE_PORT="$port" -DSYNCLINE_PORT_TOOLS="$tools" \
      -DCMAKE_C_FLAGS=-O0 -DCMAKE_CXX_FLAGS=-O0 -DCMAKE_INSTALL_PREFIX="$root" -DCMAKE_INSTALL_LIBDIR=lib &&
      cmake --build "$root/work" -j "${JOBS:-2}" --target install -- -k 0
  } >"$root/work/log" || fail "a library didn't compile: see $root/work/log"
  rm -rf "$root/work"
}
