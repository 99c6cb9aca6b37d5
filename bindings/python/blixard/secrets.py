# SPDX-License-Identifier: Apache-2.0
"""client.secrets: values that only services can read. include/blixard/secret.h has the rules."""
import ctypes
import json
from dataclasses import dataclass

from . import ffi
from ._convert import Data, Duration, File, data, ms, optional, text
from ._group import Group, Mode, change, method, owned_text
from ._requests import WRITE, Request
from .errors import checked
from .ffi import lib


@dataclass(frozen=True)
class Secret:
    name: str
    version: int
    updated_at: str  #: RFC 3339
    key: str  #: the public key that it is encrypted for


def create_secret_key(file: File) -> str:
    """Adds a new private key to the file, which need not exist. Returns the public key."""
    return owned_text(lib.blx_secret_key_create, optional(file))


class Secrets(Group[Mode]):
    """A secret is encrypted before it is sent. No method returns its value."""

    @method
    def put(self, name: str, value: Data, *, timeout: Duration | None = None) -> Request[int]:
        """Creates a secret or gives it a new version, and returns that."""
        arguments = text(name), *data(value), ms(timeout)

        def run(client: int) -> int:
            version = ctypes.c_uint64()
            checked(lib.blx_secret_put, client, *arguments, version)
            return version.value

        return Request(run, refused=WRITE)

    @method
    def remove(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Services that name the secret continue, but cannot start again."""
        return change(lib.blx_secret_remove, text(name), ms(timeout))

    @method
    def list(self, *, timeout: Duration | None = None) -> Request[dict[str, Secret]]:
        opts = ffi.blx_read_opts(consistency=ffi.BLX_READ_LINEARIZABLE, timeout_ms=ms(timeout))
        return Request(lambda client: {
            item["name"]: Secret(item["name"], item["version"], item["updated_at"], item["key"])
            for item in json.loads(owned_text(lib.blx_secret_list, client, opts))})

    @method
    def use_key(self, file: File, *, timeout: Duration | None = None) -> Request[int]:
        """Encrypts all secrets, now and later, for the last key of the file. Copy the file to the
        hosts first. Returns the number of secrets that were encrypted again."""
        arguments = optional(file), ms(timeout)

        def run(client: int) -> int:
            count = ctypes.c_size_t()
            checked(lib.blx_secret_key_use, client, *arguments, count)
            return count.value

        return Request(run, refused=WRITE)
