"""The types that `mypy --always-true BIOMATCH_EXACT_TYPES` makes exact.

Without that option, mypy keeps the first definition of each name. These also accept the programs that were written
for a client without annotations.
"""
from typing import TYPE_CHECKING, Annotated, Any, Generator, Iterator, NoReturn, Optional, Protocol, TypeVar, Union

BIOMATCH_EXACT_TYPES = False
_Exact = TypeVar("_Exact", covariant=True)

if TYPE_CHECKING:
    class _Responses(Iterator[_Exact], Protocol[_Exact], Any):  # type: ignore
        """It fits in place of a generator, and a subclass of the client may return any iterator instead."""
else:
    _Responses = Iterator

if not BIOMATCH_EXACT_TYPES:
    Lenient = Union[_Exact, Any]
    OrNone = Annotated[_Exact, "or None"]
    Fields = dict[str, Any]
    Responses = _Responses[_Exact]
    Base = Any  # A class with this base fits every variable, so one variable can hold the answers of different calls.
else:
    Lenient = Annotated[_Exact, "exact"]  # type: ignore
    OrNone = Optional[_Exact]  # type: ignore
    Fields = NoReturn  # type: ignore
    Responses = Generator[_Exact, None, None]  # type: ignore
    Base = object  # type: ignore
