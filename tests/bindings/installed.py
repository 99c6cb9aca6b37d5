#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""installed.py LANGUAGE BUILD: a binding runs its README, installed from a package and from a git URL.

with_member.sh runs it. The library is copied to a prefix, and the sources to a new repository, so no
program can find this tree. Nothing uses the network.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LANGUAGE, BUILD = sys.argv[1], Path(sys.argv[2]).resolve()
SOURCES = ("LICENSE", "package.json", ".gitignore", "bindings", "include", "docs/symbols-in-versions")


def run(*words, cwd=None, **env):
    print("+", *words, flush=True)
    done = subprocess.run(list(map(str, words)), cwd=cwd, env={**os.environ, **env}, stdout=subprocess.PIPE,
                          text=True, check=False)
    print(done.stdout, end="", flush=True)
    assert done.returncode == 0, f"exit {done.returncode}"
    return done.stdout


def need(*programs):
    found = [shutil.which(name) for name in programs]
    if None in found:
        print(f"SKIPPED: this needs {', '.join(programs)}; run scripts/deps all")
        sys.exit(77)
    return found


def install_library():
    """Copies the libraries, headers and data that are built to where "meson install" would put them."""
    for source, target in json.loads((BUILD / "meson-info/intro-installed.json").read_text()).items():
        source, target = Path(source), work / "root" / target.lstrip("/")
        if re.search(r"\.(h|pc|so[.0-9]*)$|^api.json$", source.name) and source.is_absolute() and source.is_file():
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, target)
            if source.suffix == ".pc":
                target.write_text(target.read_text().replace("prefix=", f"prefix={work}/root", 1))
    libraries = next(work.glob("root/**/libblixard-client.so.*")).parent
    for link in (BUILD / "lib").glob("libblixard*.so*"):
        if link.is_symlink() and not (libraries / link.name).exists():
            (libraries / link.name).symlink_to(os.readlink(link))
    del os.environ["BLIXARD_LIBRARY"]
    os.environ.update(LD_LIBRARY_PATH=str(libraries), PKG_CONFIG_PATH=str(libraries / "pkgconfig"))


def make_repository():
    for name in (*SOURCES, *(path.relative_to(ROOT) for path in ROOT.glob("lib/*.sym"))):
        (repository / name).parent.mkdir(parents=True, exist_ok=True)
        if (ROOT / name).is_dir():
            shutil.copytree(ROOT / name, repository / name, symlinks=True, ignore=shutil.ignore_patterns(
                "node_modules", "target", "__pycache__", "api.json", "Cargo.lock", "blixard_api.lua", "*.rock"))
        else:
            shutil.copy(ROOT / name, repository / name)
    (work / "gitconfig").write_text(f"""
        [user]
        name = test
        email = test@invalid
        [protocol]
        allow = never
        [protocol "file"]
        allow = always
        [url "{url}"]
        insteadOf = https://git.invalid/libblixard
    """)
    os.environ.update(GIT_CONFIG_GLOBAL=str(work / "gitconfig"), GIT_CONFIG_NOSYSTEM="1")
    for words in ("init", "-q", "-b", "main"), ("add", "."), ("commit", "-qm", "sources"):
        run(*need("git"), *words, cwd=repository)


def blocks(kind):
    text = (ROOT / "bindings" / LANGUAGE / "README.md").read_text()
    text = text.replace("unix:/run/blixard/blixard.sock", os.environ["BLIXARD_ADDRESS"])
    return re.findall(rf"^```{kind}\n(.*?)^```", text, re.M | re.S)


def project(name, files):
    for path, text in files.items():
        (work / name / path).parent.mkdir(parents=True, exist_ok=True)
        (work / name / path).write_text(text)
    return work / name


def has_sim():
    return any(work.glob("root/**/libblixard-sim.so.0"))


def is_client_only(program):
    return re.findall(r"\blib(?:blixard\.|raft|sqlite|systemd)", run("ldd", program)) == []


def python():
    [system] = need("python3")
    package = repository / "bindings/python"
    run(system, "-m", "build", "--no-isolation", "--outdir", work / "dist", package)  # the wheel from the sdist
    sources = {"wheel": [next(work.glob("dist/*.whl"))], "sdist": [next(work.glob("dist/*.tar.gz"))],
               "git": [f"git+{url}#subdirectory=bindings/python"], "editable": ["-e", package]}
    for name, source in sources.items():
        port = run(system, ROOT / "tests/support/port.py").strip()
        code = [block for block in blocks("python") if has_sim() or "blixard.testing" not in block]
        code += [f"{test}()" for test in re.findall(r"^def (test_\w+)", "".join(code), re.M)]
        code = "\n".join(code).replace("7420", port).replace("/var/lib/example", f"{work}/{name}/data")
        app = project(name, {"readme.py": code.replace('"billing"', f'"{name}"')})
        run(system, "-m", "venv", "--without-pip", app / "venv")
        run(system, "-m", "pip", "--python", app / "venv/bin/python", "install", "--quiet", "--no-index",
            "--no-cache-dir", "--disable-pip-version-check", *source)
        printed = run(app / "venv/bin/python", "-W", "error", "readme.py", cwd=app).splitlines()
        assert {"b'8080'", "/orders/1", "[('a', 1, (3,))]", "n1"} <= set(printed)


def node():
    node, npm = need("node", "npm")
    tools = ROOT / "build-tools/node"
    need(str(tools / "node_modules/.bin/tsc"))
    shutil.copytree(tools / "cache", work / "cache")
    os.environ.update(npm_config_cache=str(work / "cache"), npm_config_offline="true", npm_config_audit="false",
                      npm_config_fund="false", npm_config_update_notifier="false")
    inner, outer = (json.loads((ROOT / path / "package.json").read_text()) for path in ("bindings/node", "."))
    assert all(inner[key] == outer[key] for key in ("name", "version", "engines", "dependencies"))
    run(npm, "pack", "--silent", repository / "bindings/node")
    for name, source in ("tarball", next(work.glob("blixard-*.tgz"))), ("git", f"git+{url}"):
        app = project(name, {
            "package.json": "{}", "readme.js": blocks("js")[0].replace("'reload'", f"'{name}'"),
            "module.mjs": "import {open, Txn, BlixardError} from 'blixard';",
            "types.ts": (ROOT / "tests/bindings/types.ts").read_text()})
        run(npm, "install", source, cwd=app)
        assert any(app.glob("node_modules/blixard/**/api.json"))
        assert "put /app/port" in run(node, "readme.js", cwd=app)
        run(node, "-e", "require('blixard').native.C.blx_version()", cwd=app)
        run(node, "module.mjs", cwd=app)
        # One project has the types of node, and the other has none.
        types = ["--lib", "es2020"] if name == "git" else [
            "--lib", "esnext", "--typeRoots", tools / "node_modules/@types", "--types", "node"]
        run(tools / "node_modules/.bin/tsc", "--strict", "--noEmit", "--skipDefaultLibCheck", "--target", "es2020",
            "--module", "node16", *types, "types.ts", cwd=app)


def rust_from_packages(cargo, manifest):
    crates = repository / "bindings/rust"
    run("sh", "-ec", blocks("sh")[0], cwd=crates, CARGO_NET_OFFLINE="true", CARGO_TARGET_DIR=str(work / "target"),
        PATH=f"{Path(cargo).parent}:{os.environ['PATH']}")
    patches = "[patch.crates-io]\n"
    for crate in work.glob("target/package/*.crate"):
        run("tar", "-xf", crate)
        name, version = crate.stem.rsplit("-", 1)
        patches += f'{name} = {{ path = "{work / crate.stem}" }}\n'
    manifest = manifest.replace(f'git = "{url}"', f'version = "{version}"') + patches
    app = project("packaged", {"Cargo.toml": manifest, "src/main.rs": blocks("rust")[0]})
    assert "/app/port" in run(cargo, "run", "--quiet", "--offline", cwd=app)


def rust():
    cargo, rustc = need("cargo", "rustc")
    os.environ.update(CARGO_HOME=str(work / "cargo"), RUSTC=rustc, CARGO_PROFILE_DEV_DEBUG="false")
    manifest = '[package]\nname = "app"\nversion = "0.1.0"\nedition = "2021"\n' + blocks("toml")[0].replace("URL", url)
    app = project("git", {"Cargo.toml": manifest, "src/main.rs": blocks("rust")[0]})
    assert "/app/port" in run(cargo, "run", "--quiet", cwd=app)
    port = run(sys.executable, ROOT / "tests/support/port.py").strip()
    project("git", {"examples/member.rs": blocks("rust")[1].replace("7420", port).replace("/var/lib", str(work))})
    assert "saved /tenants/acme" in run(cargo, "run", "--quiet", "--example", "member", cwd=app)
    if has_sim():
        project("git", {"Cargo.toml": manifest + blocks("toml")[1].replace("URL", url),
                        "tests/readme.rs": blocks("rust")[2]})
        assert "1 passed" in run(cargo, "test", "--quiet", "--test", "readme", cwd=app)

    rust_from_packages(cargo, manifest)

    app = project("vendored", {"Cargo.toml": manifest.replace(" }", ", default-features = false }"),
                               "src/main.rs": blocks("rust")[0]})
    project("vendored", {".cargo/config.toml": run(cargo, "vendor", cwd=app)})
    for gone in repository, work / "cargo":
        shutil.rmtree(gone)
    assert "/app/port" in run(cargo, "run", "--quiet", "--offline", cwd=app)
    assert is_client_only(app / "target/debug/app")


def go_after_publishing(go, files):
    """What the README says of a module path with a host: old and new programs both build."""
    path = "git.invalid/libblixard.git/bindings/go"
    run("git", "checkout", "-qb", "published", cwd=repository)
    run(go, "mod", "edit", f"-module={path}", cwd=repository / "bindings/go")
    run("git", "commit", "-qam", "publish", cwd=repository)
    old = project("old", files)
    run("sh", "-ec", blocks("sh")[0].replace("HOST", "git.invalid").replace("BRANCH", "published"), cwd=old)
    new = project("new", {**files, "main.go": files["main.go"].replace('"blixard"', f'"{path}"')})
    run(go, "get", f"{path}@published", cwd=new, GOPRIVATE="git.invalid")
    for app in old, new:
        assert "/app/port is 8080" in run(go, "run", ".", cwd=app, GOPRIVATE="git.invalid")


def go_from_a_proxy(go, files):
    """The cache of the first download has the module's zip, in the layout of a proxy."""
    [package] = work.glob("path/pkg/mod/cache/download/git.invalid/**/*.zip")
    app = project("proxied", files)
    env = {"GOPROXY": (work / "path/pkg/mod/cache/download").as_uri(), "GOPATH": str(work / "other-path"),
           "GONOSUMDB": "git.invalid", "GOVCS": "*:off"}
    run(go, "mod", "edit", "-require=blixard@v0.0.0",
        f"-replace=blixard=git.invalid/libblixard.git/bindings/go@{package.stem}", cwd=app)
    run(go, "mod", "tidy", cwd=app, **env)
    assert "/app/port is 8080" in run(go, "run", ".", cwd=app, **env)


def go():
    [go] = need("go")
    os.environ.update(GOCACHE=str(work / "cache"), GOPATH=str(work / "path"), GOFLAGS="-modcacherw -buildvcs=false",
                      GOPROXY="off", CGO_ENABLED="1", PATH=f"{Path(go).parent}:{os.environ['PATH']}")
    files = {"go.mod": "module app\n\ngo 1.27\n", "main.go": blocks("go")[0]}
    app = project("git", files)
    run("sh", "-ec", blocks("sh")[0].replace("HOST", "git.invalid").replace("BRANCH", "main"), cwd=app)
    assert "/app/port is 8080" in run(go, "run", ".", cwd=app, GOPRIVATE="git.invalid")
    go_from_a_proxy(go, files)

    app = project("vendored", files)
    run(go, "mod", "edit", "-require=blixard@v0.0.0", f"-replace=blixard={repository}/bindings/go", cwd=app)
    run(go, "mod", "vendor", cwd=app)
    go_after_publishing(go, files)
    shutil.rmtree(repository)
    run(go, "build", cwd=app)
    assert "/app/port is 8080" in run(app / "app") and is_client_only(app / "app")


def lua():
    luajit, _ = need("luajit", "luarocks")
    run("git", "clone", "-q", url, "git")
    run("git", "archive", "--prefix=archive/", "-o", work / "archive.tar", "main", cwd=repository)
    run("tar", "-xf", "archive.tar")
    for name in "git", "archive":
        app = project(f"{name}-app", {"readme.lua": blocks("lua")[0]})
        run("sh", "-ec", blocks("sh")[1].replace("DIR", str(app)), cwd=name)
        assert run(luajit, "readme.lua", cwd=app) == "8080\n"

    app = project("rock", {"readme.lua": blocks("lua")[0]})
    run("sh", "-ec", blocks("sh")[0].replace("DIR", str(work / "made")), cwd="git", HOME=str(work))
    run("luarocks", "--lua-version", "5.1", "--tree", work / "rocks", "install",
        *work.glob("git/bindings/lua/*.rock"), HOME=str(work))
    shutil.rmtree("git")
    assert run(luajit, "readme.lua", cwd=app, LUA_PATH=f"{work}/rocks/share/lua/5.1/?.lua") == "8080\n"


with tempfile.TemporaryDirectory(prefix="blixard-installed.") as directory:
    work = Path(directory)
    repository = work / "libblixard"
    url = repository.as_uri()
    os.chdir(work)
    install_library()
    make_repository()
    {part.__name__: part for part in (python, node, rust, go, lua)}[LANGUAGE]()
