"""Builds the wheel (PEP 517). As a program, it writes the wheel to the folder that its argument names.

SYNCLINE_LIBRARY names a finished libsyncline.so. Without it, CMake builds one, with the further options in
SYNCLINE_CMAKE_OPTIONS.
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

HERE = Path(__file__).resolve().parents[1]
ROOT = HERE.parents[1]
VERSION = (ROOT / "version.txt").read_text().strip()
NAME = f"syncline-{VERSION}"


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


def check_tools() -> None:
    missing = [tool for tool in ("c++", "ldd", "readelf", "strip", "patchelf") if not shutil.which(tool)]
    if "SYNCLINE_LIBRARY" not in os.environ and not shutil.which("cmake"):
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
    return folder / "bindings" / "libsyncline.so"


def build_extension(library: Path, extension: Path) -> None:
    command = ["c++", "-std=c++20", "-O2", "-shared", "-fPIC", "-fvisibility=hidden", "-fno-plt"]
    command += ["-Wall", "-Wextra", "-Wno-missing-field-initializers", "-fstack-protector-strong"]
    command += [f"-I{ROOT}", f"-I{ROOT / 'bindings'}", "-isystem", sysconfig.get_path("include")]
    command += ["-Wl,-z,relro,-z,now", str(HERE / "native" / "module.cc"), str(library), "-o", str(extension)]
    subprocess.run(command, check=True)


def add_libraries(library: Path, tree: Path, licences: Path) -> str:
    """Returns the platform tag. Only a system with Debian's packages knows the licences of its libraries."""
    others = bundling.dependencies(library)
    packages = [bundling.package_of(path) for path in others.values()]
    libc, libc_version = platform.libc_ver()
    machine = sysconfig.get_platform().removeprefix("linux-")
    is_portable = libc == "glibc" and all(packages)
    bundled = {"libsyncline.so.0": library} | (others if is_portable else {})
    bundling.bundle(bundled, tree / "syncline.libs", tree / "syncline" / "_native.abi3.so")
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
        build_extension(library, tree / "syncline" / "_native.abi3.so")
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
