# SPDX-License-Identifier: Apache-2.0
"""Exceptions. Each one has the code of the C library, and says whether a write was applied."""
import enum
from typing import Any, ClassVar

from . import ffi
from .ffi import lib


class Outcome(enum.Enum):
    """Whether a write that failed can have been applied."""

    NONE = ffi.BLX_OUTCOME_NONE  #: it was no write
    NOT_APPLIED = ffi.BLX_OUTCOME_NOT_APPLIED  #: it was not applied, and never will be
    UNKNOWN = ffi.BLX_OUTCOME_UNKNOWN  #: it may have been applied, or may still be


class Error(Exception):
    """A failure. Codes without a class of their own raise this one.

    code is a constant of blixard.ffi, such as BLX_ENOENT, and name is its name. After a conflict,
    revision is that of the current value. Compare classes or codes, and never messages.
    """

    _classes: ClassVar[dict[int, type["Error"]]] = {}

    def __init_subclass__(cls, code: int | None = None) -> None:
        if code is not None:
            Error._classes[code] = cls

    def __init__(self, code: int, message: str, outcome: Outcome = Outcome.NONE,
                 revision: int = 0) -> None:
        super().__init__(message)
        self.code, self.message, self.outcome, self.revision = code, message, outcome, revision
        self.name: str = lib.blx_err_name(code).decode()

    @property
    def temporary(self) -> bool:
        """Whether the same call may succeed later. Check outcome before you repeat a write."""
        return bool(lib.blx_err_is_temporary(self.code))

    def __str__(self) -> str:
        return f"{self.message} ({self.name})"

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.code, self.message, self.outcome, self.revision)


class Invalid(Error, code=ffi.BLX_EINVAL):
    """An argument is invalid, or the call is not allowed here."""


class NotFound(Error, code=ffi.BLX_ENOENT):
    """There is no such path, lease or file."""


class NoValue(Error, code=ffi.BLX_ENOVALUE):
    """The path has children, but no value."""


class Exists(Error, code=ffi.BLX_EEXIST):
    """There is already a value or a file of that name."""


class Conflict(Error, code=ffi.BLX_ECONFLICT):
    """A guard did not hold, or the current state does not allow this."""


class NoQuorum(Error, code=ffi.BLX_ENOQUORUM):
    """No majority of the voters can be reached."""


class Timeout(Error, code=ffi.BLX_ETIMEOUT):
    """The timeout expired."""


class Busy(Error, code=ffi.BLX_EBUSY):
    """Too many operations are in progress. Try again."""


class Closed(Error, code=ffi.BLX_ECANCELED):
    """The object was closed before or during the call."""


class TooBig(Error, code=ffi.BLX_ETOOBIG):
    """Something is larger than a documented limit."""


class Denied(Error, code=ffi.BLX_EPERM):
    """The access rules or the member do not allow this."""


class InUse(Error, code=ffi.BLX_EINUSE):
    """The directory has a member already, or another process uses it or the address."""


class Forked(Error, code=ffi.BLX_EFORK):
    """The object was created before a fork(). Create another one in the child."""


class Unavailable(Error, code=ffi.BLX_EUNAVAILABLE):
    """The member does not run."""


class NotConnected(Error, code=ffi.BLX_ECONNECT):
    """There is no connection to the member."""


class Compacted(Error, code=ffi.BLX_ECOMPACTED):
    """Changes that a watch needs were discarded. Read the state, and watch again."""


class QuotaExceeded(Error, code=ffi.BLX_EQUOTA):
    """The store has reached its quota."""


class ReadOnly(Error, code=ffi.BLX_EREADONLY):
    """The cluster is a follower of another one, or was demoted."""


class NotMember(Error, code=ffi.BLX_ENOTMEMBER):
    """No member has that name."""


class Changing(Error, code=ffi.BLX_ECHANGING):
    """Another change of the members is in progress."""


class NoPlace(Error, code=ffi.BLX_ENOPLACE):
    """No node fits."""


class Reserved(Error, code=ffi.BLX_ERESERVED):
    """A reservation of that name exists, or the VM is started already."""


class Failed(Error, code=ffi.BLX_EFAILED):
    """A service, a workload or a VM has failed."""


class MigrationFailed(Error, code=ffi.BLX_EMIGRATION):
    """A migration has failed. The service is on its source node."""


def error_of(code: int, error: ffi.blx_error | None = None) -> Error:
    """Returns the exception for a negative code of a function of blixard.ffi."""
    kind = Error._classes.get(code, Error)
    if error is None:
        return kind(code, lib.blx_strerror(code).decode())
    return kind(code, error.message.decode(errors="replace"), Outcome(error.outcome),
                error.revision)


def checked(function: Any, *arguments: Any) -> None:
    """Calls a function of blixard.ffi whose last parameter is a blx_error, and raises that."""
    error = ffi.blx_error()
    code = function(*arguments, error)
    if code < 0:
        raise error_of(code, error)
