"""The profile for services; see docs/operate/service.md."""

import logging
import os
from collections.abc import Mapping, Sequence
from typing import Any

from . import _replica
from ._network import Node


def start_instance(
    cluster: str,
    *,
    peers: str | Sequence[str],
    listen: str,
    secret: str | os.PathLike[str] | None = None,
    has_lasting_hub: bool = False,
    log: logging.Logger | None = None,
    replica: Mapping[str, Any] | None = None,
    **options: Any,
) -> tuple[_replica.Replica, Node]:
    """Opens a replica in memory and starts its node, as an instance of a service. Call wait_ready() next.

    Further options are those of start_node(), and `replica` has those of open(). Both override the profile.
    """
    db = _replica.open(log=log, profile="instance", **(replica or {}))
    try:
        names = [peers] if isinstance(peers, str) else list(peers)
        facts = {"peers": names, "listen": listen, "secret": secret, "has_lasting_hub": has_lasting_hub}
        return db, db.start_node(cluster, profile="instance", **facts, **options)
    except BaseException:
        db.close()
        raise
