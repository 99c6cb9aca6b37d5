# SPDX-License-Identifier: Apache-2.0
"""backend.py DIRECTORY: builds the wheel. Also the backend for pip and build (PEP 517 and 660).

It needs nothing but this tree: no compiler, package or network. Equal trees give equal bytes.
"""
import base64
import gzip
import hashlib
import io
import json
import pathlib
import re
import runpy
import subprocess
import sys
import tarfile
import zipfile

HERE = pathlib.Path(__file__).resolve().parent

METADATA = """Metadata-Version: 2.1
Name: blixard
Version: {version}
Summary: Replicated store for daemons that agree with their peers
License: Apache-2.0
Requires-Python: >=3.10
Requires-External: libblixard (>={version})
Classifier: Typing :: Typed
Description-Content-Type: text/markdown

"""
WHEEL = "Wheel-Version: 1.0\nGenerator: libblixard\nRoot-Is-Purelib: true\nTag: py3-none-any\n"


def generate_ffi():
    """Returns the version and the text of blixard/ffi.py. An editable package calls this too, so
    the generator's modules stay out of this process."""
    root = HERE.parents[1]
    api = json.loads(subprocess.check_output(
        [sys.executable, "-E", root / "bindings/api/api_json.py", root]))
    return api["version"], runpy.run_path(str(HERE / "generate.py"))["module"](api)


def contents():
    """Returns the version, and the files of the source distribution by their names."""
    paths = [HERE / name for name in ("README.md", "backend.py", "pyproject.toml")]
    paths += sorted(path for path in (HERE / "blixard").iterdir() if path.suffix in (".py", ".typed"))
    files = {str(path.relative_to(HERE)): path.read_bytes() for path in paths}
    if (HERE / "PKG-INFO").exists():  # this is such a distribution
        files.update({name: (HERE / name).read_bytes() for name in ("PKG-INFO", "LICENSE")})
        return re.search(r"^Version: (.*)", files["PKG-INFO"].decode(), re.M)[1], files
    version, ffi = generate_ffi()
    files["blixard/ffi.py"] = ffi.encode()
    files["LICENSE"] = (HERE.parents[1] / "LICENSE").read_bytes()
    files["PKG-INFO"] = METADATA.format(version=version).encode() + files["README.md"]
    return version, files


def record(name, data):
    digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(data)}\n"


def write_wheel(directory, is_editable):
    version, sources = contents()
    stem = f"blixard-{version}"
    info = f"{stem}.dist-info"
    files = {"blixard.pth": f"{HERE}\n".encode()} if is_editable else {
        name: data for name, data in sources.items() if name.startswith("blixard/")}
    files[f"{info}/LICENSE"] = sources["LICENSE"]
    files[f"{info}/METADATA"] = sources["PKG-INFO"]
    files[f"{info}/WHEEL"] = WHEEL.encode()
    files[f"{info}/RECORD"] = ("".join(record(*file) for file in files.items()) +
                               f"{info}/RECORD,,\n").encode()
    path = pathlib.Path(directory) / f"{stem}-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        for name, data in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = 0o100644 << 16
            wheel.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return path.name


def build_wheel(wheel_directory, config_settings=None, metadata_directory=None):
    return write_wheel(wheel_directory, is_editable=False)


def build_editable(wheel_directory, config_settings=None, metadata_directory=None):
    return write_wheel(wheel_directory, is_editable=True)


def build_sdist(sdist_directory, config_settings=None):
    version, files = contents()
    path = pathlib.Path(sdist_directory) / f"blixard-{version}.tar.gz"
    with gzip.GzipFile(path, "wb", mtime=0) as packed, tarfile.open(fileobj=packed, mode="w") as sdist:
        for name, data in files.items():
            entry = tarfile.TarInfo(f"blixard-{version}/{name}")
            entry.size = len(data)
            sdist.addfile(entry, io.BytesIO(data))
    return path.name


if __name__ == "__main__":
    build_wheel(sys.argv[1])
