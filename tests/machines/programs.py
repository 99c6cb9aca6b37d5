# SPDX-License-Identifier: Apache-2.0
"""What a build folder would install, as a tar file that takes the place of the packages' files."""
import io
import json
import re
import subprocess
import tarfile
from pathlib import Path

# No guest needs these, and "meson install" would insist that they are built.
NEEDLESS = re.compile(r"/(include|share|pkgconfig|cmake)/|\.(a|so)$|libblixard-sim")


def introspect(build, subject):
    return json.loads((build / "meson-info" / f"intro-{subject}.json").read_text())


def installed_files(build):
    """The source of each installed path. That of a link is only its name."""
    files = {path: Path(source) for source, path in introspect(build, "installed").items() if not NEEDLESS.search(path)}
    # Meson lists only the last place of a source that it installs twice.
    return files | {path.replace("/user-generators/", "/system-generators/"): source for path, source in files.items()}


def update(build):
    subprocess.run(["ninja", "--quiet", "-C", build, "build.ninja"], check=True)
    targets = {Path(name) for target in introspect(build, "targets") for name in target["filename"]}
    needed = sorted(targets.intersection(installed_files(build).values()))
    subprocess.run(["ninja", "--quiet", "-C", build, *(path.relative_to(build) for path in needed)], check=True)


def link_target(path, files):
    """A library with a longer version, or the unit in the folder above."""
    unit = str(Path(path).parents[1] / Path(path).name)
    return next(other for other in files if other.startswith(path + ".") or other == unit)


def add(tar, path, content=b"", link=None):
    entry = tarfile.TarInfo(path.lstrip("/"))
    entry.size = len(content)
    entry.mode = 0o755 if content.startswith((b"#!", b"\x7fELF")) else 0o644
    if link:
        entry.type, entry.linkname = tarfile.SYMTYPE, link
    tar.addfile(entry, io.BytesIO(content))


def pack(build):
    """Equal programs give equal bytes. With another prefix than /usr, links in /usr replace the packages' files."""
    build = build.resolve()
    update(build)
    prefix = next(option["value"] for option in introspect(build, "buildoptions") if option["name"] == "prefix")
    files = installed_files(build)
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as tar:
        for path, source in sorted(files.items()):
            if source.is_absolute():
                add(tar, path, source.read_bytes())
            else:
                add(tar, path, link=link_target(path, files))
            if prefix != "/usr" and path.startswith(prefix + "/"):
                add(tar, "/usr" + path.removeprefix(prefix), link=path)
    return packed.getvalue()
