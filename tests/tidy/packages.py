#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""packages.py SOURCE_ROOT: packages and documents have the version and dependencies of meson.build.

A dependency that is forgotten in one of them only shows when somebody builds there.
"""
import pathlib
import re
import sys

# How Debian, Fedora, NixOS and Alpine call a dependency of meson.build. Alpine has no systemd.
NAMES = {
    "raft": ("libraft-dev", "pkgconfig(raft)", "raft-cowsql", "raft-cowsql-dev"),
    "libuv": ("libuv1-dev", "pkgconfig(libuv)", "libuv", "libuv-dev"),
    "sqlite3": ("libsqlite3-dev", "pkgconfig(sqlite3)", "sqlite", "sqlite-dev"),
    "jansson": ("libjansson-dev", "pkgconfig(jansson)", "jansson", "jansson-dev"),
    "openssl": ("libssl-dev", "pkgconfig(openssl)", "openssl", "openssl-dev"),
    "libmicrohttpd": ("libmicrohttpd-dev", "pkgconfig(libmicrohttpd)", "libmicrohttpd",
                      "libmicrohttpd-dev"),
    "ldns": ("libldns-dev", "pkgconfig(ldns)", "ldns", "ldns-dev"),
    "yaml-0.1": ("libyaml-dev", "pkgconfig(yaml-0.1)", "libyaml", "yaml-dev"),
    "libcurl": ("libcurl4-openssl-dev", "pkgconfig(libcurl)", "curl", "curl-dev"),
    "libarchive": ("libarchive-dev", "pkgconfig(libarchive)", "libarchive", None),
    "zlib": ("zlib1g-dev", "pkgconfig(zlib)", "zlib", None),
    "ncursesw": ("libncurses-dev", "pkgconfig(ncursesw)", "ncurses", "ncurses-dev"),
    "libedit": ("libedit-dev", "pkgconfig(libedit)", "libedit", "libedit-dev"),
    "libmnl": ("libmnl-dev", "pkgconfig(libmnl)", "libmnl", None),
    "libsystemd": ("libsystemd-dev", "pkgconfig(libsystemd)", "systemdLibs", None),
}
LISTS = (("debian/control", "scripts/deps", "docs/install.md"), ("packaging/rpm/libblixard.spec",),
         ("nix/package.nix",), ("packaging/alpine/APKBUILD",))
VERSIONS = {
    "debian/changelog": "libblixard ({})",
    "packaging/rpm/libblixard.spec": "libblixard-{}.tar.gz",
    "packaging/alpine/APKBUILD": "pkgver={}\n",
    "data/libblixard.wrap": "libblixard-{}.tar.xz",
    "docs/man/man1/blixard.1": "libblixard {}",
    "docs/man/man8/blixard-agentd.8": "libblixard {}",
    "docs/man/man8/blixard-helper.8": "libblixard {}",
    "include/blixard/library.h": 'BLX_VERSION_STRING "{}"',
    "CHANGELOG.md": "## {}",
}
# The files in lib/ that have the symbol versions of a Debian package.
SYMBOLS = {
    "libblixard0": ("libblixard",),
    "libblixard-client0": ("libblixard-client",),
    "libblixard-sim0": ("libblixard", "libblixard-sim"),
}


def faults(root):
    build = (root / "meson.build").read_text()
    needed = dict(re.findall(r"dependency\('([\w.-]+)', version: '>= ([\d.]+)'", build))
    if needed.keys() != NAMES.keys():
        yield f"meson.build: needs {sorted(needed)}, but {__file__} knows {sorted(NAMES)}"
        return
    for dependency, names in NAMES.items():
        for name, files in zip(names, LISTS):
            word = name and re.compile(rf"(?<![\w-]){re.escape(name)}(?![\w-])")
            for file in files:
                if word and not word.search((root / file).read_text()):
                    yield f"{file}: does not name {name}"
        bound = f"{names[0]} (>= {needed[dependency]})"
        if bound not in re.sub(r">= \d+:", ">= ", (root / "debian/control").read_text()):  # no epochs
            yield f"debian/control: does not name {bound}"
    version = re.search(r"\n  version: '([\d.]+)'", build)[1]
    for file, text in VERSIONS.items():
        if text.format(version) not in (root / file).read_text():
            yield f"{file}: does not name {text.format(version).strip()}"


def debian_faults(root):
    for file in sorted(root.glob("debian/*.install")):
        for line in file.read_text().splitlines():
            if any(root.glob(line.split()[0])):
                yield f"debian/{file.name}: dh_install would take {line} from the source"
    for package, libraries in SYMBOLS.items():
        listed = (root / f"debian/{package}.symbols").read_text()
        for library in libraries:
            for node in re.findall(r"(?m)^(BLX_\S+) {", (root / f"lib/{library}.sym").read_text()):
                if f"(symver){node} " not in listed:
                    yield f"debian/{package}.symbols: does not name {node}"


source = pathlib.Path(sys.argv[1])
found = [*faults(source), *debian_faults(source)]
print("\n".join(found))
sys.exit(bool(found))
