# SPDX-License-Identifier: Apache-2.0
"""client.views: indexes over JSON values. include/blixard/view.h has the rules."""
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from . import _requests, ffi, results
from ._convert import Duration, ms, optional, string, text, texts, unsigned
from ._group import Group, Mode, change, method
from ._requests import Request
from .ffi import lib
from .results import Consistency, Listing


@dataclass(frozen=True)
class ViewGroup:
    name: str
    count: int
    sums: tuple[int, ...]  #: in the order of the declaration


@dataclass(frozen=True)
class ViewGroups:
    groups: tuple[ViewGroup, ...]
    revision: int
    more: bool  #: another page follows

    def __iter__(self) -> Iterator[ViewGroup]:
        return iter(self.groups)

    def __len__(self) -> int:
        return len(self.groups)


def _groups_of(items: int) -> ViewGroups:
    groups, entry = [], ffi.blx_list_entry()
    for i in range(lib.blx_list_count(items)):
        lib.blx_list_at(items, i, entry)
        groups.append(ViewGroup(string(entry.name), entry.count,
                                tuple(entry.sums[:entry.sums_count])))
    return ViewGroups(tuple(groups), lib.blx_list_revision(items), bool(lib.blx_list_more(items)))


def _page(limit: int, after: str | None, consistency: Consistency | None,
          timeout: Duration | None) -> Any:
    return ffi.blx_list_opts(limit=unsigned(limit, 32), after=optional(after),
                             **_requests._reading(consistency, None, 0, timeout))


class Views(Group[Mode]):
    """A view groups the values that match a pattern by one field, with counts and sums. A read
    raises Busy while a large view is being built. limit and after are as in children()."""

    @method
    def declare(self, name: str, pattern: str, *, by: str | None = None, sums: Sequence[str] = (),
                timeout: Duration | None = None) -> Request[None]:
        """Declares or changes a view. Fields are named like "a.b". Only integers are summed."""
        opts = ffi.blx_view_declare_opts(sums=texts(sums), sums_count=len(sums),
                                         timeout_ms=ms(timeout))
        return change(lib.blx_view_declare, text(name), text(pattern), optional(by), opts)

    @method
    def drop(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        return change(lib.blx_view_drop, text(name), ms(timeout))

    @method
    def groups(self, name: str, *, limit: int = 0, after: str | None = None,
               consistency: Consistency | None = None,
               timeout: Duration | None = None) -> Request[ViewGroups]:
        """Reads the groups, ordered by name."""
        return _requests.list_as(_groups_of, "blx_view_groups", text(name),
                                 _page(limit, after, consistency, timeout))

    @method
    def values(self, name: str, group: str = "", *, limit: int = 0, after: str | None = None,
               consistency: Consistency | None = None,
               timeout: Duration | None = None) -> Request[Listing]:
        """Reads the values of a group. The name of each entry is its path."""
        return _requests.list_as(results.listing_of, "blx_view_values", text(name), text(group),
                                 _page(limit, after, consistency, timeout))
