"""Client of biomatchd: typed errors, repeats by reason, failover by health."""
from .aio import AsyncClient
from .client import Client, picture
from .errors import Denied, Error, InvalidRequest, Refused, Unavailable

__all__ = ["AsyncClient", "Client", "Denied", "Error", "InvalidRequest", "Refused", "Unavailable", "picture"]
