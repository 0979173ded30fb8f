# Functions that stand in for Apple's development kit. They run in the folder $tools, after zig was installed, and
# put everything into $root. Needs debian.sh.
# shellcheck shell=sh disable=SC2154
ld64=956.6

# Installs Apple's linker and its other tools for Mach-O files, which conda-forge builds for Linux.
install_apple_tools() {
  echo "syncline: installing Apple's linker, ld64 $ld64, in $root"
  rm -rf "$root/apple"
  micromamba create -y -q -p "$root/apple" -c conda-forge --override-channels "ld64_osx-arm64=$ld64" \
    cctools_impl_osx-arm64
  for tool in ar install_name_tool ld otool ranlib strip; do
    ln -sf "$root"/apple/bin/arm64-apple-darwin*-$tool "$root/bin/$tool"
  done
  ln -sf "$root/apple/bin/llvm-nm" "$root/bin/nm" # As on a Mac. The older nm names no library for a symbol.
}

# zig has the headers of macOS, and the list of the symbols in libSystem. conda-forge has libc++ and libcurl, which
# are parts of macOS, and the headers of Python.
assemble_sdk() {
  rm -rf "$root/sdk" "$root/packages"
  CONDA_OVERRIDE_OSX=14.0 micromamba create -y -q -p "$root/packages" -c conda-forge --override-channels \
    --platform osx-arm64 --no-deps --no-pyc libcxx libcurl python=3.11
  mkdir -p "$root/sdk/usr/lib" "$root/sdk/usr/bin" "$root/include"
  # CMake asks this program for the version of macOS. Without an answer, it sets no run paths.
  printf '#!/bin/sh\necho 14.0\n' >"$root/sdk/usr/bin/sw_vers"
  chmod +x "$root/sdk/usr/bin/sw_vers"
  ln -s "$tools/zig/lib/zig/libc/include/any-macos-any" "$root/sdk/usr/include"
  for name in System dl m pthread; do
    ln -s "$tools/zig/lib/zig/libc/darwin/libSystem.tbd" "$root/sdk/usr/lib/lib$name.tbd"
  done
  # zig has the header of this library, too, but no list of its symbols. These three are those of POSIX.
  cat >"$root/sdk/usr/lib/libiconv.tbd" <<END
--- !tapi-tbd
tbd-version: 4
targets: [arm64-macos]
install-name: /usr/lib/libiconv.2.dylib
exports:
  - targets: [arm64-macos]
    symbols: [_iconv, _iconv_close, _iconv_open]
...
END
  ln -s -t "$root/sdk/usr/lib" "$root"/packages/lib/libc++*.dylib "$root"/packages/lib/libcurl*.dylib
  ln -sfn -t "$root/include" "$root/packages/include/curl" "$root/packages/include/python3.11"
}
