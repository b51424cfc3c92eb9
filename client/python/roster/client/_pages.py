"""Reads all pages of a list."""
from __future__ import annotations

import copy
from collections.abc import Callable
from typing import Any, Protocol, TypeVar


class _ListRequest(Protocol):
    page_token: str


class _ListAnswer(Protocol):
    next_page_token: str

    def MergeFrom(self, other: Any, /) -> None: ...


_Request = TypeVar("_Request", bound=_ListRequest)
_Answer = TypeVar("_Answer", bound=_ListAnswer)


def list_all(method: Callable[[_Request], _Answer], request: _Request) -> _Answer:
    """Calls a method such as ListNodes until it has all pages, and returns them as one answer."""
    request = copy.deepcopy(request)
    whole = method(request)
    while whole.next_page_token:
        request.page_token, whole.next_page_token = whole.next_page_token, ""
        whole.MergeFrom(method(request))
    return whole
