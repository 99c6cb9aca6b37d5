# SPDX-License-Identifier: Apache-2.0
"""client.members: who belongs to the cluster. include/blixard/client.h has the rules."""
import ctypes
from dataclasses import dataclass
from typing import Literal

from . import _requests, ffi
from ._convert import Duration, File, choice, ms, optional, string, text
from ._group import Group, Mode, change, method, owned_text
from ._handle import check_time
from ._requests import WRITE, Request
from .errors import checked
from .ffi import lib

_ROLES = {"voter": ffi.BLX_TOKEN_VOTER, "learner": ffi.BLX_TOKEN_LEARNER,
          "client": ffi.BLX_TOKEN_CLIENT}


@dataclass(frozen=True)
class Member:
    name: str
    address: str
    role: str  #: "voter", "learner" or "spare"
    is_leader: bool


def enroll(token: str, credentials: File, *, timeout: Duration | None = None) -> None:
    """Uses the token of a client, and writes the secret file that connect() takes."""
    check_time(None)
    checked(lib.blx_client_enroll, ffi.blx_enroll_opts(
        token=text(token), credentials=optional(credentials), timeout_ms=ms(timeout)))


class Members(Group[Mode]):
    """Each change returns once it is committed. Changing means that another one is in progress."""

    @method
    def list(self, *, timeout: Duration | None = None) -> Request[dict[str, Member]]:
        """Returns the members by name, as the asked member knows them. Needs no quorum."""
        def run(client: int) -> dict[str, Member]:
            status = _requests.status(timeout=timeout).run(client)
            return {item["name"]: Member(item["name"], item["address"], item["role"],
                                         item["name"] == status["leader"])
                    for item in status["members"]}

        return Request(run)

    @method
    def create_token(self, name: str, role: Literal["voter", "learner", "client"] = "voter", *,
                     ttl: Duration | None = None, timeout: Duration | None = None) -> Request[str]:
        """Returns a secret with which one process can join() or enroll() under this name. It
        expires after ttl, by default 15 minutes."""
        opts = ffi.blx_token_opts(name=text(name), role=choice(role, _ROLES, "role"),
                                  ttl_ms=ms(ttl), timeout_ms=ms(timeout))
        return Request(lambda client: owned_text(lib.blx_token_create, client, opts), refused=WRITE)

    @method
    def revoke_token(self, name: str, *, timeout: Duration | None = None) -> Request[int]:
        """Withdraws a token. Returns the revision."""
        return _requests.delete(f"/:tokens/{name}", timeout=timeout)

    @method
    def revoke_client(self, name: str, *, timeout: Duration | None = None) -> Request[int]:
        """Locks an enrolled client out. Returns the revision."""
        return _requests.delete(f"/:clients/{name}", timeout=timeout)

    @method
    def promote(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Makes a learner a voter once it has caught up."""
        return change(lib.blx_member_promote, text(name), ms(timeout), waits=True)

    @method
    def demote(self, name: str, *, force: bool = False,
               timeout: Duration | None = None) -> Request[None]:
        """Makes a voter a learner. With force, also if the rest has no majority."""
        function = lib.blx_member_force_demote if force else lib.blx_member_demote
        return change(function, text(name), ms(timeout))

    @method
    def remove(self, name: str, *, force: bool = False,
               timeout: Duration | None = None) -> Request[None]:
        """Removes a member for good. With force, also if the rest has no majority."""
        function = lib.blx_member_force_remove if force else lib.blx_member_remove
        return change(function, text(name), ms(timeout))

    @method
    def set_address(self, name: str, address: str, *,
                    timeout: Duration | None = None) -> Request[None]:
        """Changes the "HOST:PORT" at which the others reach a member."""
        return change(lib.blx_member_set_address, text(name), text(address), ms(timeout))

    @method
    def transfer_leadership(self, to: str | None = None, *,
                            timeout: Duration | None = None) -> Request[None]:
        """Makes this voter the leader, or the best one."""
        return change(lib.blx_leader_transfer, optional(to), ms(timeout))

    @method
    def rotate_key(self, *, timeout: Duration | None = None) -> Request[str]:
        """Replaces the key of the connected member, and returns its pin. The timeout is 30 s."""
        def run(client: int) -> str:
            pin = ctypes.create_string_buffer(ffi.BLX_PIN_SIZE)
            checked(lib.blx_member_rotate_key, client, pin, ms(timeout))
            return string(pin.value)

        return Request(run, refused=WRITE, waits=True)
