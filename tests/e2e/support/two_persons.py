"""What two administrators and an operator do with a stored policy, under this build or another release."""
from __future__ import annotations

import json
from typing import Any

from daemons import Site
from harness import BUILD, run, wait_for

TWO_PERSONS = "policy:\n  activation: two_persons\n"
RIGHTS = """  - name: policy
    legal_basis: test
    classes: [admin]
    operations: [read_policy, propose_policy, approve_policy]
    priority: bulk
"""


def certify_second(place: Any) -> None:
    place.cert("endpoint", place.path("pki/ca"), place.path("pki/second"), "biomatch://example/test/admin/2")


def ask(site: Site, *words: str, who: str = "admin") -> Any:
    """Runs `biomatch policy` of the site's own release."""
    officer = ["--officer=" + who] if words[0] in ("propose", "rollback", "approve") else []
    return run(site.installed + "/biomatch", "policy", *words, *officer, "--purpose=policy", *site.place.client_options(site.port, who))


def does(site: Site, *words: str, who: str = "admin") -> dict[str, Any]:
    done = ask(site, *words, "--json", who=who)
    site.place.assertEqual(done.returncode, 0, done)
    return dict(json.loads(done.stdout))


def propose(site: Site, text: str, *more: str) -> dict[str, Any]:
    wait_for(lambda: does(site, "list").get("versions"), "the first version")
    site.write("proposed.yaml", text)
    return does(site, "propose", site.path("proposed.yaml"), *more)


def in_force(site: Site) -> int:
    """Returns the number of the version by which the daemon decides, or 0."""
    return int(does(site, "show")["version"].get("number", 0))


def approve(site: Site, proposal: dict[str, Any], *others: Site) -> None:
    """Returns when the version is in force at this site and the others."""
    number = int(proposal["version"]["number"])
    does(site, "approve", str(number), who="second")
    for one in site, *others:
        wait_for(lambda: in_force(one) == number, "number %d at %s" % (number, one.name))


def printed(site: Site) -> str:
    """Returns the version in force as this build prints it, whichever release the site has."""
    done = run(BUILD + "/biomatchd", "--config", site.path("biomatchd.yaml"), "--print-policy")
    site.place.assertEqual(done.returncode, 0, done)
    return str(done.stdout)


def awaits_approval(site: Site) -> bool:
    return bool(site.daemon.metrics()["biomatch_policy_unapproved"])
