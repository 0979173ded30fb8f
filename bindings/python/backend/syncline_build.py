"""Builds the wheel (PEP 517). As a program, it writes the wheel to the folder that its argument names.

SYNCLINE_LIBRARY names a finished libsyncline.so or libsyncline.dylib. Without it, CMake builds one, with the
further options in SYNCLINE_CMAKE_OPTIONS. The wheel is for the system of that library. CXX and CXXFLAGS name
the compiler of the extension, and its further options.
"""

import base64
import hashlib
import io
import os
import platform
import shlex
import shutil
import subprocess
import sys
import sysconfig
import tarfile
import tempfile
import zipfile
from pathlib import Path

import bundling
import mach_o

HERE = Path(__file__).resolve().parents[1]
ROOT = HERE.parents[1]
VERSION = (ROOT / "version.txt").read_text().strip()
NAME = f"syncline-{VERSION}"
LIBRARIES = "syncline.libs"
EXTENSION = "syncline/_native.abi3.so"  # Also on macOS.


def metadata(licences: list[str]) -> str:
    lines = [
        "Metadata-Version: 2.4",
        "Name: syncline",
        f"Version: {VERSION}",
        "Summary: Offline-first data that merges by itself",
        "License: Apache-2.0; the bundled libraries have their own licences",
        *(f"License-File: {name}" for name in licences),
        "Classifier: Operating System :: POSIX :: Linux",
        "Classifier: Typing :: Typed",
        "Requires-Python: >=3.10",
        "Description-Content-Type: text/markdown",
    ]
    return "\n".join(lines) + "\n\n" + (HERE / "README.md").read_text()


def compiler() -> list[str]:
    return shlex.split(os.environ.get("CXX") or "c++")


def check_tools() -> None:
    given = os.environ.get("SYNCLINE_LIBRARY")
    is_for_macos = mach_o.is_mach_o(Path(given)) if given else sys.platform == "darwin"
    tools = () if is_for_macos else ("ldd", "readelf", "strip", "patchelf")
    missing = [tool for tool in (compiler()[0], *tools) if not shutil.which(tool)]
    if not given and not shutil.which("cmake"):
        missing.append("cmake")
    if not Path(sysconfig.get_path("include"), "Python.h").exists():
        missing.append("Python.h")
    if missing:
        sys.exit(f"syncline: missing {', '.join(missing)}: run `cmake/install-packages build python`")
    if sysconfig.get_config_var("Py_GIL_DISABLED"):
        sys.exit("syncline: this Python has no GIL, which the package needs: use an ordinary build")


def build_library(folder: Path) -> Path:
    if given := os.environ.get("SYNCLINE_LIBRARY"):
        return Path(given).resolve(strict=True)
    options = [
        f"-DSYNCLINE_{part}=OFF" for part in ("TESTS", "TOOLS", "SERVICE", "DEMOS", "BENCH", "INSTALL")
    ]
    options += ["-DCMAKE_BUILD_TYPE=RelWithDebInfo", "-DCMAKE_CXX_FLAGS_RELWITHDEBINFO=-O2 -DNDEBUG"]
    options += ["-GNinja"] if shutil.which("ninja") else []
    options += shlex.split(os.environ.get("SYNCLINE_CMAKE_OPTIONS", ""))
    subprocess.run(["cmake", "-S", str(ROOT), "-B", str(folder), *options], check=True)
    jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(os.cpu_count() or 1)
    subprocess.run(["cmake", "--build", str(folder), "--target", "syncline_c", "-j", jobs], check=True)
    return folder / "bindings" / ("libsyncline.dylib" if sys.platform == "darwin" else "libsyncline.so")


def options_for_macos(library: Path) -> list[str]:
    """The interpreter provides Python's functions when it loads the extension."""
    major, minor = mach_o.oldest_macos(library)
    options = ["-arch", mach_o.processor(library), f"-mmacosx-version-min={major}.{minor}"]
    return [*options, "-bundle", "-Wl,-undefined,dynamic_lookup", f"-Wl,-rpath,@loader_path/../{LIBRARIES}"]


def build_extension(library: Path, extension: Path) -> None:
    command = [*compiler(), "-std=c++20", "-O2", "-fPIC", "-fvisibility=hidden"]
    command += ["-Wall", "-Wextra", "-Wno-missing-field-initializers", "-fstack-protector-strong"]
    command += shlex.split(os.environ.get("CXXFLAGS", ""))
    command += [f"-I{ROOT}", f"-I{ROOT / 'bindings'}", "-isystem", sysconfig.get_path("include")]
    if mach_o.is_mach_o(library):
        command += options_for_macos(library)
    else:
        command += ["-shared", "-fno-plt", "-Wl,-z,relro,-z,now"]
    command += [str(HERE / "native" / "module.cc"), str(library), "-o", str(extension)]
    subprocess.run(command, check=True)


def add_library_for_macos(library: Path, tree: Path) -> str:
    """Returns the platform tag. The copy loads its dependencies from where the build has found them."""
    (tree / LIBRARIES).mkdir()
    # It stays unchanged, because macOS refuses a library whose signature doesn't match.
    shutil.copyfile(library, tree / LIBRARIES / Path(mach_o.install_name(library)).name)
    major, _ = mach_o.oldest_macos(library)  # From macOS 11 on, pip knows only the minor version 0.
    return f"macosx_{major}_0_{mach_o.processor(library)}"


def add_libraries(library: Path, tree: Path, licences: Path) -> str:
    """Returns the platform tag. Only a system with Debian's packages knows the licences of its libraries."""
    if mach_o.is_mach_o(library):
        return add_library_for_macos(library, tree)
    others = bundling.dependencies(library)
    packages = [bundling.package_of(path) for path in others.values()]
    libc, libc_version = platform.libc_ver()
    machine = sysconfig.get_platform().removeprefix("linux-")
    is_portable = libc == "glibc" and all(packages)
    bundled = {"libsyncline.so.0": library} | (others if is_portable else {})
    bundling.bundle(bundled, tree / LIBRARIES, tree / EXTENSION)
    if not is_portable:
        return f"linux_{machine}"
    bundling.copy_licences({*filter(None, packages), *bundling.HEADER_PACKAGES}, licences)
    versions = bundling.output_of("readelf", "--version-info", "--wide", *tree.rglob("*.so*"))
    return f"manylinux_2_{bundling.glibc_needed(versions, int(libc_version.split('.')[1]))}_{machine}"


def pack(tree: Path, wheel: Path) -> None:
    record = f"{NAME}.dist-info/RECORD"
    lines = []
    with zipfile.ZipFile(wheel, "w", zipfile.ZIP_DEFLATED, strict_timestamps=False) as archive:
        for path in sorted(filter(Path.is_file, tree.rglob("*"))):
            data, name = path.read_bytes(), path.relative_to(tree).as_posix()
            digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip("=")
            lines.append(f"{name},sha256={digest},{len(data)}\n")
            archive.write(path, name)
        archive.writestr(record, "".join(lines) + f"{record},,\n")


def build_wheel(
    wheel_directory: str, config_settings: object = None, metadata_directory: object = None
) -> str:
    check_tools()
    with tempfile.TemporaryDirectory() as scratch:
        library = build_library(Path(scratch, "build"))
        tree = Path(scratch, "tree")
        shutil.copytree(HERE / "syncline", tree / "syncline", ignore=shutil.ignore_patterns("__pycache__"))
        build_extension(library, tree / EXTENSION)
        info = tree / f"{NAME}.dist-info"
        (licences := info / "licenses").mkdir(parents=True)
        shutil.copyfile(ROOT / "LICENSE", licences / "LICENSE")
        tag = "cp310-abi3-" + add_libraries(library, tree, licences)
        (info / "METADATA").write_text(metadata(sorted(os.listdir(licences))))
        (info / "WHEEL").write_text(
            f"Wheel-Version: 1.0\nGenerator: syncline\nRoot-Is-Purelib: false\nTag: {tag}\n"
        )
        pack(tree, Path(wheel_directory, f"{NAME}-{tag}.whl"))
    return f"{NAME}-{tag}.whl"


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    """Packs all files that Git tracks, because the wheel needs the whole library."""
    with tarfile.open(Path(sdist_directory, f"{NAME}.tar.gz"), "w:gz") as archive:
        for name in bundling.output_of("git", "-C", ROOT, "ls-files", "-z").split("\0")[:-1]:
            archive.add(ROOT / name, f"{NAME}/{name}")
        text = metadata([]).encode()
        entry = tarfile.TarInfo(f"{NAME}/PKG-INFO")
        entry.size = len(text)
        archive.addfile(entry, io.BytesIO(text))
    return f"{NAME}.tar.gz"


if __name__ == "__main__":
    os.makedirs(sys.argv[1], exist_ok=True)
    print(Path(sys.argv[1], build_wheel(sys.argv[1])))
