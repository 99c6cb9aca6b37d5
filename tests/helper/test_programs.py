# SPDX-License-Identifier: Apache-2.0
"""The mode "programs" on archives that the test makes, and on a web server of its own. As root, the
test has a mount namespace of its own."""
import bz2
import contextlib
import gzip
import hashlib
import http.server
import io
import json
import lzma
import os
import pathlib
import shutil
import socket
import ssl
import stat
import struct
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest
import unittest.mock
import zipfile
import zlib

BLIXARD = os.environ["BLIXARD"]
HELPER = os.environ["BLIXARD_HELPER"]
ENV = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
MIB = 1 << 20


def entry(name, content=b"", **fields):
    info = tarfile.TarInfo(name)
    info.size = len(content)
    for field, value in fields.items():
        setattr(info, field, value)
    return info, content


def link(name, target, kind=tarfile.SYMTYPE):
    return entry(name, type=kind, linkname=target)


def tar(*entries, mode="w"):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode=mode) as archive:
        for info, content in entries:
            archive.addfile(info, io.BytesIO(content))
    return out.getvalue()


def zip_entry(name, content=b"", mode=0o100644, **fields):
    info = zipfile.ZipInfo(name)
    info.external_attr = mode << 16
    for field, value in fields.items():
        setattr(info, field, value)
    return info, content


def zip_of(*entries):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        for info, content in entries:
            archive.writestr(info, content)
    return out.getvalue()


def flip(package, at):
    return package[:at] + bytes([package[at] ^ 1]) + package[at:][1:]


def sha256(package):
    return hashlib.sha256(package).hexdigest()


APP = tar(entry("bin/serve", b"#!/bin/sh\n", mode=0o700), entry("data", bytes(range(256)) * 1024))
# tar(entry("a", b"x")) and 200000 zeros, by "zstd -19".
ZSTD = bytes.fromhex("28b52ffd0468c40100f201070dd01d0380c8b52066e41ce89502ef119f25ea075c15c712cf506c010a20"
                     "60370ffbfd399e439da78963c06c6f30271c14c07e126d03aa0900c25118fc")


class Talk:
    """A connection of the member."""

    def __init__(self, root, **request):
        self.socket, theirs = socket.socketpair()
        with theirs:
            self.process = subprocess.Popen([HELPER, "programs", "--dir", root], stdin=theirs,
                                            stdout=theirs, env=ENV)
        self.socket.settimeout(100)
        self.lines = self.socket.makefile("rb")
        self.progress = []
        self.socket.sendall(json.dumps(request).encode() + b"\n")

    def answer(self):
        while "progress" in (line := json.loads(self.lines.readline())):
            self.progress.append(line["progress"])
        return line

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.lines.close()
        self.socket.close()
        assert self.process.wait(100) == 0


class Store(unittest.TestCase):
    def setUp(self):
        os.umask(0o022)
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.root = pathlib.Path(temporary.name).resolve()
        self.store = self.root / "var/lib/blixard-programs"
        self.units = self.root / "run/systemd/transient"
        for path in self.store, self.units, self.root / "etc":
            path.mkdir(parents=True)
        (self.root / "etc/blixard.units").write_text("trust cluster\n")

    def ask(self, verb, package, **fields):
        with Talk(self.root, verb=verb, sha256=sha256(package), **fields) as talk:
            return talk.answer()

    def receive(self, package, sent=None, **fields):
        """Sends other bytes than the package if sent is given, and cuts the stream behind them."""
        with Talk(self.root, verb="receive", sha256=sha256(package), **fields) as talk:
            answer = talk.answer()
            if answer["code"] != "BLX_OK":
                return answer
            self.offset = answer["size"]
            with contextlib.suppress(ConnectionError):
                talk.socket.sendall(struct.pack("<Q", len(package)) + (sent or package)[self.offset:])
            if sent is not None and len(sent) < len(package):
                talk.socket.shutdown(socket.SHUT_WR)
            return talk.answer()

    def install(self, package, **fields):
        self.says(self.receive(package, **fields), "BLX_OK")
        return self.store / sha256(package) / "files"

    def says(self, answer, code, *texts):
        self.assertEqual(answer["code"], code, answer)
        for text in texts:
            self.assertIn(text, answer["message"])

    def listed(self):
        with Talk(self.root, verb="list") as talk:
            self.says(talk.answer(), "BLX_OK")
            return {found.pop("sha256"): found for found in talk.progress}

    def entries(self):
        return sorted(set(os.listdir(self.store)) - {".lock"})

    def refuses(self, package, text, code="BLX_EINVAL"):
        before = self.entries()
        self.says(self.receive(package), code, text)
        self.assertEqual(self.entries(), before)
        self.assertEqual(sorted(os.listdir(self.root)), ["etc", "run", "var"])
        self.assertEqual(os.listdir(self.store.parent), [self.store.name])


class Archives(Store):
    def receive(self, package, sent=None, **fields):
        """The dry run must give the answer of the host, for each archive of these tests."""
        answer = super().receive(package, sent, **fields)
        with tempfile.NamedTemporaryFile(suffix=".tar") as archive:
            archive.write(package)
            archive.flush()
            site = {"jobs": {"a": {"program": archive.name, "command": ["/bin/true"]}}}
            dry = subprocess.run([BLIXARD, "apply", "--check", "-o", "json", "-"], input=json.dumps(site).encode(),
                                 capture_output=True, check=False, env={**ENV, "LC_ALL": "C.UTF-8"})
        said = [problem["message"].partition(archive.name + ": ")[2] for problem in json.loads(dry.stdout)["problems"]]
        self.assertEqual(said, [] if answer["code"] == "BLX_OK" else [answer["message"]])
        return answer

    def test_a_later_entry_replaces_an_earlier_one(self):
        files = self.install(tar(
            entry("a", b"old"), link("kept", "a", tarfile.LNKTYPE), entry("./a", b"new", mode=0o755),
            link("a", "./a", tarfile.LNKTYPE), link("b", "kept"), link("b", "b", tarfile.LNKTYPE), link("b", "a")))
        self.assertEqual([(files / name).read_bytes() for name in ("a", "b", "kept")], [b"new", b"new", b"old"])
        self.assertTrue(os.access(files / "a", os.X_OK))

    def test_a_refusal_has_its_remedy(self):
        self.refuses(tar(link("venv/bin/python3", "/usr/bin/python3")), "venv --copies")
        self.refuses(gzip.compress(b"#!/bin/sh\n"), "give a single program without compression")
        self.refuses(b"<!DOCTYPE html>", "web page")

    @unittest.skipUnless(shutil.which("cc"), "there is no compiler")
    def test_libarchive_may_have_another_errno_for_formats(self):
        shim = self.root / "etc/shim.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", shim, "-xc", "-"], check=True, input=b"""
            #define _GNU_SOURCE
            #include <dlfcn.h>
            #include <errno.h>
            void archive_set_error(void *archive, int number, const char *format, ...) {
                void (*real)(void *, int, const char *, ...) =
                    dlsym(dlopen("libarchive.so.13", RTLD_NOW | RTLD_NOLOAD), "archive_set_error");
                real(archive, number == EILSEQ ? 134 : number, "EFTYPE");
            }""")
        with unittest.mock.patch.dict(ENV, LD_PRELOAD=str(shim), ASAN_OPTIONS="verify_asan_link_order=0"):
            self.assertEqual(os.listdir(self.install(tar(entry("\u00e4")))), ["\u00e4"])

    def test_files_are_read_only_and_lose_their_owner(self):
        files = self.install(tar(
            entry("./", type=tarfile.DIRTYPE, mode=0o700), entry("./bin//serve", b"x", mode=0o770, uid=7),
            entry("bin", type=tarfile.DIRTYPE, mode=0o2777), entry("lib/\u00e4", b"y", mode=0o600),
            link("bin/lib", "../lib"), link("bin/again", "bin/serve", tarfile.LNKTYPE)))

        found = {str(path.relative_to(files.parent)): stat.filemode(path.lstat().st_mode)
                 for path in [files.parent, *files.parent.rglob("*")]}
        self.assertEqual(found, {
            ".": "drwxr-xr-x", "package": "-r--r--r--", "files": "drwxr-xr-x", "files/bin": "drwxr-xr-x",
            "files/bin/serve": "-r-xr-xr-x", "files/bin/again": "-r-xr-xr-x", "files/bin/lib": "lrwxrwxrwx",
            "files/lib": "drwxr-xr-x", "files/lib/\u00e4": "-r--r--r--"})
        self.assertEqual((files / "bin/lib/\u00e4").read_bytes(), b"y")
        self.assertEqual((files / "bin/serve").stat().st_uid, os.geteuid())

    def test_each_format_is_unpacked(self):
        zipped = io.BytesIO()
        with zipfile.ZipFile(zipped, "w", zipfile.ZIP_DEFLATED) as archive:
            archive.writestr("\u00e4", "x")
        for package in [zipped.getvalue(), *(tar(entry("\u00e4", b"x"), mode="w:" + kind)
                                             for kind in ("gz", "bz2", "xz"))]:
            names = {} if package.startswith(b"PK") else {"names": "latest"}
            self.assertEqual((self.install(package, **names) / "\u00e4").read_bytes(), b"x")

    def test_many_files(self):
        self.assertEqual(len(os.listdir(self.install(tar(*(entry(str(i)) for i in range(501)))))), 501)

    def test_nothing_leaves_the_directory(self):
        for entries, text in [
                ([entry("../x")], 'path "../x" leaves'), ([entry(f"{self.root}/x")], "leaves"),
                ([entry("a/../../x")], "leaves"), ([link("a", str(self.root))], "leaves"),
                ([link("a/b", "../..")], 'link "a/b" to "../.." leaves'),
                ([link("here", "."), link("up", "here/..")], "may leave"),
                ([link("here", "."), link("here/up", "..")], "leads through"),
                ([link("a", "b"), entry("a", b"x")], "twice"),
                ([link("a", "../package", tarfile.LNKTYPE)], "leaves"),
                ([link("a/b", ".."), link("c", "a/b", tarfile.LNKTYPE)], "no earlier file")]:
            self.refuses(tar(*entries), text)

    def test_devices_and_set_id_bits_are_refused(self):
        for kind in tarfile.CHRTYPE, tarfile.BLKTYPE, tarfile.FIFOTYPE:
            self.refuses(tar(entry("a", type=kind)), '"a" is a device, a pipe or a socket')
        for mode in 0o4755, 0o2755:
            self.refuses(tar(entry("a", mode=mode)), '"a" is set-user-ID or set-group-ID')

    def test_damaged_and_empty_archives_are_refused(self):
        for package in APP[:100000], gzip.compress(APP)[:400], b"<html>Not found</html>", b"":
            self.refuses(package, "no valid tar or zip archive")
        self.refuses(tar(), "has no file")

    def test_a_compression_is_verified_up_to_its_last_byte(self):
        padded = tar(entry("a", b"x")) + bytes(200000)  # a reader of tar stops long before the end
        for package, crc_at in (gzip.compress(padded), -8), (bz2.compress(padded), -3), \
                (lzma.compress(padded), -30), (ZSTD, -1):
            for damaged in flip(package, crc_at), package[:-1], package + b"more":
                self.refuses(damaged, "no valid tar or zip archive")
            self.assertEqual((self.install(package) / "a").read_bytes(), b"x")
        self.refuses(flip(gzip.compress(APP, 0), 5000), "gzip data is damaged: incorrect data check")
        self.refuses(flip(gzip.compress(APP), -4), "incorrect length check")

    def test_gzip_may_have_several_members_and_padding(self):
        first, second = gzip.compress(APP[:1024]), gzip.compress(APP[1024:])
        self.assertEqual((self.install(first + second + bytes(700)) / "data").stat().st_size, 256 * 1024)
        self.refuses(first, "end marker of tar is missing")
        self.refuses(first + flip(second, 0), "other data follows its end")
        self.refuses(first + flip(second, -8), "incorrect data check")

    def test_a_tar_archive_ends_with_its_marker(self):
        self.refuses(tar(entry("a", bytes(2048)))[:2560], "end marker of tar is missing")
        self.refuses(APP[:1024] + bytes(512) + APP[1536:], "other data follows the end marker")
        self.refuses(tar(entry("a" * 200)).replace(b"210 path", b"310 path"), "no valid tar")

    def test_a_damaged_zip_archive_is_refused(self):
        inner = zip_of(zip_entry("inner"))
        package = zip_of(zip_entry("name", b"content"), zip_entry("link", b"target", 0o120777),
                         zip_entry("a.jar", inner))
        for part, text in (b"name", "another name"), (b"content", "CRC"), (b"target", "CRC"):
            self.refuses(flip(package, package.index(part)), text)
        self.refuses(package[:package.index(inner) + len(inner)], "zip directory is damaged or cut off")
        self.refuses(zip_of(zip_entry("a"))[:-1], "no zip directory at its end")
        self.refuses(package + b"more", "other data follows its end")
        self.assertEqual(os.readlink(self.install(package) / "link"), "target")

    def test_a_sparse_file_keeps_its_last_hole(self):
        holes = {"GNU.sparse.size": "200000", "GNU.sparse.map": "0,65536,200000,0"}
        files = self.install(tar(entry("a", b"x" * 65536, pax_headers=holes)))
        self.assertEqual((files / "a").read_bytes(), (b"x" * 65536).ljust(200000, b"\0"))

    def test_names_keep_their_bytes(self):
        composed, decomposed = "\u00e9", "e\u0301"
        for package in (tar(entry(composed), entry(decomposed), link("link\u00e4", decomposed)),
                        zip_of(zip_entry(composed), zip_entry(decomposed),
                               zip_entry("link\u00e4", decomposed.encode(), 0o120777))):
            files = bytes(self.install(package))
            self.assertEqual(sorted(os.listdir(files)), [b"e\xcc\x81", b"link\xc3\xa4", b"\xc3\xa9"])
            self.assertEqual(os.readlink(files + b"/link\xc3\xa4"), b"e\xcc\x81")

    def test_names_of_a_zip_archive_from_windows(self):
        unicode_path = struct.pack("<HHBI", 0x7075, 7, 1, zlib.crc32(b"_")) + "\u00f6".encode()
        files = self.install(zip_of(
            zip_entry("\u00e4/", create_system=0), zip_entry("\u00e4\\a", create_system=0),
            zip_entry("_", create_system=0, extra=unicode_path), zip_entry("unix\\x2d")))
        self.assertEqual(sorted(str(path.relative_to(files)) for path in files.rglob("*")),
                         ["unix\\x2d", "\u00e4", "\u00e4/a", "\u00f6"])

    def test_limits(self):
        self.install(tar(entry("a/" * 63 + "a")))
        self.refuses(tar(entry("a/" * 64 + "a")), "more than 64 levels", "BLX_ETOOBIG")
        self.refuses(tar(entry("/".join(["a" * 204] * 5))), "more than 1023 bytes", "BLX_ETOOBIG")
        self.refuses(tar(entry("a" * 256)), "a name with more than 255", "BLX_ETOOBIG")
        self.refuses(entry("a", size=(8 << 30) + 1)[0].tobuf() + APP, "more than 8 GiB", "BLX_ETOOBIG")
        with Talk(self.root, verb="receive", sha256=sha256(APP)) as talk:
            talk.answer()
            talk.socket.sendall(struct.pack("<Q", (4 << 30) + 1))
            self.says(talk.answer(), "BLX_ETOOBIG", "more than 4 GiB")

    def test_the_limit_of_entries(self):
        thousand = gzip.compress(entry(".", type=tarfile.DIRTYPE)[0].tobuf() * 1000)
        self.refuses(thousand * 201, "more than 200000 files", "BLX_ETOOBIG")


class Forms(Store):
    ZIP = zip_of(zip_entry("bin/serve", b"x", 0o100755), zip_entry("app", b"entry"))

    def forms(self, package):
        return sorted(os.listdir(self.store / sha256(package) / "files")), "packed" in self.listed()[sha256(package)]

    def test_a_zip_archive_that_came_as_one_file_gets_its_entries_in_place(self):
        files = self.install(self.ZIP, names="download/app")
        self.assertEqual(self.forms(self.ZIP), (["app", "download"], True))
        inode = files.stat().st_ino
        self.says(self.receive(self.ZIP), "BLX_EEXIST")
        self.assertEqual(self.forms(self.ZIP), (["app", "bin", "download"], False))
        self.assertEqual(((files / "app").read_bytes(), (files / "download").read_bytes()), (b"entry", self.ZIP))
        self.assertEqual((files.stat().st_ino, self.entries()), (inode, [sha256(self.ZIP)]))

    def test_an_unpacked_zip_archive_gets_a_name(self):
        files = self.install(self.ZIP)
        self.says(self.receive(self.ZIP, names="app.jar"), "BLX_EEXIST")
        self.assertEqual(self.forms(self.ZIP), (["app", "app.jar", "bin"], False))
        self.assertTrue(os.access(files / "app.jar", os.X_OK))
        self.assertTrue(self.listed()[sha256(self.ZIP)]["names"].startswith("app.jar/"))

    def test_a_new_host_gets_both_forms_at_once(self):
        self.install(self.ZIP, names="app.jar", unpack=True)
        self.assertEqual(self.forms(self.ZIP), (["app", "app.jar", "bin"], False))

    def test_entries_that_are_refused_do_not_cost_the_name(self):
        package = zip_of(zip_entry("a"), zip_entry("../b"))
        self.install(package, names="app.jar", unpack=True)
        self.says(self.receive(package, names="app.jar", unpack=True), "BLX_EEXIST")
        self.says(self.receive(package), "BLX_EINVAL", "leaves")
        self.assertEqual((self.forms(package), self.entries()), ((["app.jar"], True), [sha256(package)]))

    def test_another_file_stays_what_it_is(self):
        self.install(b"#!/bin/sh\n", names="serve")
        self.says(self.receive(b"#!/bin/sh\n"), "BLX_EEXIST")
        self.assertEqual(self.forms(b"#!/bin/sh\n"), (["serve"], False))


class Transfers(Store):
    def test_a_wrong_checksum_names_both(self):
        other = APP[:-1] + b"x"
        self.says(self.receive(APP, other), "BLX_ECORRUPT", f"expected {sha256(APP)}, got {sha256(other)}")
        self.assertEqual(self.entries(), [])

    def test_a_cut_transfer_leaves_no_program_and_is_resumed(self):
        self.says(self.receive(APP, APP[:140000]), "BLX_ECANCELED", f"cut after 131072 of {len(APP)} bytes")
        self.assertEqual(self.entries(), [sha256(APP) + ".part"])
        self.assertFalse(self.listed()[sha256(APP)]["whole"])

        self.install(APP)
        self.assertEqual(self.offset, 131072)
        self.assertEqual(self.listed(), {sha256(APP): {"whole": True, "size": len(APP)}})
        self.says(self.receive(APP), "BLX_EEXIST")

    def test_what_a_crash_or_an_operator_leaves_is_mended(self):
        files = self.install(APP)
        (files / "data").unlink()
        files.parent.rename(f"{files.parent}.part")  # as in the middle of the unpacking
        self.assertTrue((self.install(APP) / "data").exists())
        self.assertEqual(self.offset, len(APP))

        shutil.rmtree(files)
        self.assertFalse(self.listed()[sha256(APP)]["whole"])
        self.assertTrue((self.install(APP) / "data").exists())

    def test_a_second_transfer_waits_for_the_first(self):
        with Talk(self.root, verb="receive", sha256=sha256(APP)) as first:
            first.answer()
            with Talk(self.root, verb="receive", sha256=sha256(APP)) as second:
                self.assertIn(b"progress", second.lines.readline())
                first.socket.sendall(struct.pack("<Q", len(APP)) + APP)
                self.says(first.answer(), "BLX_OK")
                self.says(second.answer(), "BLX_EEXIST")

    def test_a_package_is_sent_from_an_offset(self):
        self.says(self.ask("send", APP), "BLX_ENOENT")
        self.install(APP)
        with Talk(self.root, verb="send", sha256=sha256(APP), offset=5) as talk:
            self.assertEqual(talk.answer()["size"], len(APP))
            self.assertEqual(talk.lines.read(), APP[5:])

    def test_the_list_of_the_host_must_allow_programs(self):
        (self.root / "etc/blixard.units").write_text("unit a.service\n")
        self.refuses(APP, "allows no delivered programs", "BLX_EPERM")
        self.says(self.ask("download", APP, url="unused"), "BLX_EPERM")

    def test_a_request_names_no_other_path(self):
        for verb in "send", "receive", "remove":
            with Talk(self.root, verb=verb, sha256="../" + "0" * 61) as talk:
                self.says(talk.answer(), "BLX_EINVAL", "64 hex digits")
        self.says(self.receive(b"x", names="../y"), "BLX_EINVAL", "invalid name")
        self.assertEqual(self.entries(), [])

    def test_a_full_disk_keeps_its_reserve_and_the_other_programs(self):
        if "BLX_OWN_MOUNTS" not in os.environ:
            self.skipTest("mounts need root")
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m,nr_inodes=100,mode=755", "disk", self.store],
                       check=True)
        self.addCleanup(subprocess.run, ["umount", self.store], check=True)
        files = self.install(APP)

        self.refuses(tar(entry("a", bytes(3 * MIB))), "less than 1 MiB free", "BLX_ENOSPC")
        self.refuses(tar(*(entry(name, bytes(MIB)) for name in "abc"), mode="w:gz"), "too full", "BLX_ENOSPC")
        self.refuses(tar(*(entry(str(i)) for i in range(80))), "too few free inodes", "BLX_ENOSPC")
        self.assertEqual((files / "bin/serve").read_bytes(), b"#!/bin/sh\n")


class Removal(Store):
    def test_an_upload_is_spared_for_an_hour(self):
        files = self.install(APP, upload=True)
        for _ in range(2):
            self.says(self.ask("remove", APP), "BLX_EINUSE", "uploaded")
            os.utime(files.parent / "uploaded", (1, 1))
            self.says(self.receive(APP, upload=True), "BLX_EEXIST")
        os.utime(files.parent / "uploaded", (1, 1))
        self.says(self.ask("remove", APP), "BLX_OK")
        self.assertEqual(self.entries(), [])

    def test_the_program_of_a_unit_stays(self):
        (self.units / "a.service").write_text(f"[Service]\nWorkingDirectory={self.install(APP)}\n")
        self.says(self.ask("remove", APP), "BLX_EINUSE", "a.service")
        (self.units / "a.service").unlink()
        for _ in range(2):
            self.says(self.ask("remove", APP), "BLX_OK")
        self.assertEqual(self.entries(), [])

    def test_the_rest_of_a_transfer_is_removed(self):
        self.receive(APP, APP[:100000])
        self.says(self.ask("remove", APP), "BLX_OK")
        self.assertEqual(self.entries(), [])


class Server(http.server.BaseHTTPRequestHandler):
    may_end = threading.Event()

    def do_CONNECT(self):
        self.send_error(407)

    def do_GET(self):
        if self.path == "/busy":
            self.send_response(429)
            self.send_header("Retry-After", 120)
            self.end_headers()
            return
        moved = {"/moved": "/app", "/to-file": "file:///dev/null"}.get(self.path)
        body = b"#!/bin/sh\n" if self.path == "/script" else APP
        self.send_response(302 if moved else 404 if self.path == "/missing" else 200)
        self.send_header(*(("Location", moved) if moved else ("Content-Length", len(body))))
        self.end_headers()
        with contextlib.suppress(ConnectionError):
            self.wfile.write(b"" if moved else body[:100000] if self.path in ("/cut", "/slow") else body)
        if self.path == "/slow":
            self.may_end.wait(100)

    def log_message(self, *_):
        pass


@unittest.skipUnless(os.environ.get("HAS_CURL", "true") == "true", "the build has no libcurl")
class Downloads(Store):
    @classmethod
    def setUpClass(cls):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Server)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.server_close)
        cls.addClassCleanup(server.shutdown)
        cls.url = f"http://127.0.0.1:{server.server_port}"

    def test_a_tar_behind_a_redirect_is_unpacked_whatever_its_name(self):
        self.says(self.ask("download", APP, url=self.url + "/moved", names="moved"), "BLX_OK")
        self.assertEqual(sorted(os.listdir(self.store / sha256(APP) / "files")), ["bin", "data"])

    def test_another_file_is_executable_under_each_of_its_names(self):
        script = b"#!/bin/sh\n"
        self.says(self.ask("download", script, url=self.url + "/script", names="a"), "BLX_OK")
        self.says(self.ask("download", script, url=self.url + "/missing", names="a/b"), "BLX_EEXIST")
        self.assertIn(self.listed()[sha256(script)]["names"], ("a/b", "b/a"))
        self.assertEqual(stat.filemode((self.store / sha256(script) / "files/b").stat().st_mode), "-r-xr-xr-x")

    def test_failures(self):
        (self.root / "etc/app").write_bytes(APP)
        self.says(self.ask("download", b"", url=self.url + "/app"), "BLX_ECORRUPT", sha256(b""), sha256(APP))
        for url, text in [(self.url + "/missing", "status 404"), (self.url + "/to-file", "only HTTP"),
                          (f"file://{self.root}/etc/app", "only HTTP")]:
            self.says(self.ask("download", APP, url=url), "BLX_EFAILED", text)
        self.assertEqual(self.entries(), [])

    def test_a_proxy_and_a_busy_server_are_told_apart(self):
        self.assertEqual(self.ask("download", APP, url=self.url + "/busy")["retry_after"], 120)
        with unittest.mock.patch.dict(ENV, https_proxy=self.url):
            self.says(self.ask("download", APP, url="https://app.invalid/a"), "BLX_EFAILED", "proxy", "407")

    def test_a_token_needs_the_consent_for_one_unit(self):
        for lines, cause in [("program a.service\n", "credential program-token"),
                             ("program a.service\ncredential * unit=b.service\n", "credential program-token"),
                             ("program b.service\ncredential *\n", "credential program-token"),
                             ("program a.service\ncredential program-token\n", "secret git is missing")]:
            (self.root / "etc/blixard.units").write_text(lines)
            self.says(self.ask("download", APP, url=self.url + "/app", secret="git", unit="a.service"),
                      "BLX_EFAILED", cause)

    def test_a_node_continues_a_download_that_was_cut(self):
        self.says(self.ask("download", APP, url=self.url + "/cut"), "BLX_EFAILED", "partial file")
        self.install(APP)
        self.assertEqual(self.offset, 100000)

    def test_the_download_has_no_privileges_and_reports_progress(self):
        self.addCleanup(Server.may_end.set)
        with Talk(self.root, verb="download", sha256=sha256(APP), url=self.url + "/slow") as talk:
            while json.loads(talk.lines.readline())["progress"] != {"done": 100000, "size": len(APP)}:
                pass
            pid = talk.process.pid
            child = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().strip()
            status = pathlib.Path(f"/proc/{child}/status").read_text()
            self.assertIn("Uid:" + f"\t{os.geteuid() or 65534}" * 4, status)
            self.assertIn("CapEff:\t0000000000000000", status)
        self.assertFalse(pathlib.Path(f"/proc/{child}").exists())


@unittest.skipUnless(os.environ.get("HAS_CURL", "true") == "true", "the build has no libcurl")
class SecureDownloads(Store):
    """The server has a certificate for 127.0.0.1, from a CA of its own."""

    @classmethod
    def setUpClass(cls):
        keys = tempfile.TemporaryDirectory()
        cls.addClassCleanup(keys.cleanup)
        cls.keys = pathlib.Path(keys.name)
        for name, more in ("ca", []), ("server", [
                "-CA", "ca.pem", "-CAkey", "ca.key", "-addext", "subjectAltName=IP:127.0.0.1",
                "-addext", "basicConstraints=CA:FALSE"]):
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                            "-nodes", "-subj", "/CN=" + name, "-keyout", name + ".key", "-out", name + ".pem", *more],
                           cwd=cls.keys, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(cls.keys / "server.pem", cls.keys / "server.key")
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Server)
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.server_close)
        cls.addClassCleanup(server.shutdown)
        cls.port = server.server_port

    def download(self, host="127.0.0.1"):
        return self.ask("download", APP, url=f"https://{host}:{self.port}/moved", names="moved")

    def empty_certificates(self):
        """Returns the file that update-ca-certificates writes, in the test's mount namespace."""
        if "BLX_OWN_MOUNTS" not in os.environ or not os.path.isdir("/etc/ssl/certs"):
            self.skipTest("a mount on /etc/ssl/certs needs root")
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "certs", "/etc/ssl/certs"], check=True)
        self.addCleanup(subprocess.run, ["umount", "/etc/ssl/certs"], check=True)
        return pathlib.Path("/etc/ssl/certs/ca-certificates.crt")

    def test_an_unknown_ca_is_named(self):
        if not os.path.exists("/etc/ssl/certs/ca-certificates.crt"):
            shutil.copy(self.keys / "server.pem", self.empty_certificates())
        self.says(self.download(), "BLX_EFAILED", "certificate is not trusted", "a private CA")
        self.assertEqual(self.entries(), [])

    def test_a_ca_of_the_host_is_trusted_for_the_certified_name(self):
        bundle = self.empty_certificates()
        self.says(self.download(), "BLX_EFAILED", "install ca-certificates")
        bundle.write_bytes((self.keys / "ca.pem").read_bytes())
        self.says(self.download("localhost"), "BLX_EFAILED", "certificate is not trusted", "localhost")
        self.says(self.download(), "BLX_OK")
        self.assertEqual((self.store / sha256(APP) / "files/bin/serve").read_bytes(), b"#!/bin/sh\n")


UNSHARE = ["unshare", "--mount", "--propagation", "private"]
if os.geteuid() == 0 and "BLX_OWN_MOUNTS" not in os.environ and \
        subprocess.run([*UNSHARE, "true"], check=False).returncode == 0:
    os.execvpe(UNSHARE[0], [*UNSHARE, sys.executable, "-B", *sys.argv],
               {**os.environ, "BLX_OWN_MOUNTS": "1"})
unittest.main()
