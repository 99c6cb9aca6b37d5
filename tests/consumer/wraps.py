#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""wraps.py SOURCE_ROOT [ARCHIVE...]: the hash in each wrap is that of the file at each of its URLs.

Nothing is downloaded. So a wrap may have only URLs whose content follows from a file that apt has
fetched from Debian: a file of Debian's pool never changes, and snapshot.debian.org names a file by its
SHA-1. Without such an ARCHIVE, only the forms of the URLs are checked.
"""
import configparser
import hashlib
import re
import sys
from pathlib import Path

root = Path(sys.argv[1])
archives = {Path(path).name: Path(path).read_bytes() for path in sys.argv[2:]}
wraps = [*root.glob("subprojects/*.wrap"), *root.glob("data/*.wrap")]
assert wraps, f"no wrap below {root}"

for path in wraps:
    config = configparser.ConfigParser()
    config.read(path)
    wrap = config["wrap-file"]
    name = wrap["source_filename"]
    archive = archives.pop(name, None)
    package = name.split("_")[0]
    sha1 = "[0-9a-f]{40}" if archive is None else hashlib.sha1(archive).hexdigest()
    known = (re.escape(f"https://deb.debian.org/debian/pool/main/{package[0]}/{package}/{name}"),
             re.escape("https://snapshot.debian.org/file/") + sha1)
    for url in (url for key, url in wrap.items() if key.endswith("_url")):
        assert any(re.fullmatch(form, url) for form in known), f"{path}: {url} is not known to give {name}"
        assert re.fullmatch("[0-9a-f]{64}", wrap.get("source_hash", "")), f"{path}: {url} has no hash"
    assert archive is None or wrap["source_hash"] == hashlib.sha256(archive).hexdigest(), f"{path}: wrong hash"
assert not archives, f"no wrap names {', '.join(archives)}"
