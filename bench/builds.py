# SPDX-License-Identifier: Apache-2.0
"""The build that is measured."""
import os
import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[1]


def update(build: pathlib.Path) -> None:
    if subprocess.call(["ninja", "--quiet", "-C", build]) != 0:
        raise SystemExit(f"bench: cannot build in {build}")


def chosen() -> pathlib.Path:
    """The build that BLX_BENCH_BUILD names, as it is; else build-bench, optimized like the packages."""
    if given := os.environ.get("BLX_BENCH_BUILD"):
        return pathlib.Path(given).resolve()
    build = ROOT / "build-bench"
    if not (build / "build.ninja").exists():
        subprocess.run(["meson", "setup", build, ROOT, "-Doptimization=2", "-Ddebug=false", "-Dtests=false"],
                       stdout=subprocess.DEVNULL, check=True)
    update(build)
    return build
