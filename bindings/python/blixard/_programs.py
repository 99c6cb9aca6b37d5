# SPDX-License-Identifier: Apache-2.0
"""The requests that send a program to a node, and that run a command inside a service."""
import ctypes
import os
from collections.abc import Sequence
from dataclasses import dataclass
from typing import BinaryIO

from . import ffi
from ._convert import Data, Duration, File, data, ms, optional, text, texts, words
from ._group import owned_text
from ._requests import WRITE, Request
from .errors import checked
from .ffi import lib

_MFD_CLOEXEC = 1


@dataclass(frozen=True)
class ExecResult:
    status: int  #: the exit status, or 128 plus the signal that has ended the command
    stdout: bytes
    stderr: bytes


def upload(name: str, path: File, node: str | None, timeout: Duration | None) -> Request[dict[str, str]]:
    source, target, timeout_ms = optional(path), (text(name), optional(node)), ms(timeout)

    def run(client: int) -> dict[str, str]:
        size = ctypes.c_uint64()
        sha256 = owned_text(lambda digest, error: lib.blx_program_digest(source, digest, size, error))
        opts = ffi.blx_upload_opts(sha256=text(sha256), timeout_ms=timeout_ms)
        checked(lib.blx_program_upload, client, *target, source, opts)
        return {"sha256": sha256}

    return Request(run, refused=WRITE, waits=True)


def _memory_file() -> BinaryIO:
    # A Python that was built for an old C library, so that it runs anywhere, lacks os.memfd_create().
    fd = ctypes.CDLL(None, use_errno=True).memfd_create(b"blixard-exec", _MFD_CLOEXEC)
    if fd < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return open(fd, "r+b")


def execute(name: str, command: Sequence[str], given: Data, timeout: Duration | None) -> Request[ExecResult]:
    arguments = text(name), texts([*words(command), None])
    content, timeout_ms = data(given)[0], ms(timeout)

    def run(client: int) -> ExecResult:
        # Unlike pipes, files in memory need no second thread to fill and to empty them.
        with _memory_file() as stdin, _memory_file() as stdout, _memory_file() as stderr:
            stdin.write(content)
            stdin.seek(0)
            opts = ffi.blx_exec_opts(timeout_ms=timeout_ms, input_fd=stdin.fileno(), output_fd=stdout.fileno(),
                                     error_fd=stderr.fileno(), signal_fd=-1)
            status = ctypes.c_int()
            checked(lib.blx_service_exec, client, *arguments, opts, status)
            stdout.seek(0)
            stderr.seek(0)
            return ExecResult(status.value, stdout.read(), stderr.read())

    return Request(run, refused=WRITE, waits=True)
