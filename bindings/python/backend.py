# SPDX-License-Identifier: Apache-2.0
"""backend.py DIRECTORY: builds the wheel. Also the backend for pip (PEP 517).

It needs nothing but this tree: no compiler, package or network. Equal trees give equal bytes.
"""
import base64
import hashlib
import pathlib
import sys
import zipfile

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]

sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "bindings/api"))
import api_json
import generate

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


def record(name, data):
    digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(data)}\n"


def build_wheel(wheel_directory, config_settings=None, metadata_directory=None):
    api = api_json.describe(ROOT)
    stem = f"blixard-{api['version']}"
    info = f"{stem}.dist-info"
    files = {f"blixard/{path.name}": path.read_bytes()
             for path in sorted((HERE / "blixard").iterdir()) if path.suffix in (".py", ".typed")}
    files["blixard/ffi.py"] = generate.module(api).encode()
    files[f"{info}/LICENSE"] = (ROOT / "LICENSE").read_bytes()
    files[f"{info}/METADATA"] = METADATA.format(**api).encode() + (HERE / "README.md").read_bytes()
    files[f"{info}/WHEEL"] = WHEEL.encode()
    files[f"{info}/RECORD"] = ("".join(record(*file) for file in files.items()) +
                               f"{info}/RECORD,,\n").encode()
    path = pathlib.Path(wheel_directory) / f"{stem}-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        for name, data in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = 0o100644 << 16
            wheel.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return path.name


class UnsupportedOperation(Exception):
    """PEP 517 names this exception."""


def build_sdist(sdist_directory, config_settings=None):
    raise UnsupportedOperation("the source distribution is the archive of libblixard")


if __name__ == "__main__":
    build_wheel(sys.argv[1])
