#!build/venv/bin/python3 -B
# Needs: activemq
# Build: release
"""What happens around the gateways for MOSIP and OSIA, as their clients and operators see it."""
from __future__ import annotations

import json
import os
import re
import signal
import unittest
from typing import Any

import support  # noqa: F401
from harness import ROOT, samples, wait_for
from mosip import TO, Artemis, Mosip, Processor
from osia import Issuer, Osia
from outages import Case, Table

HEAD = "| cause | what clients see | what operators see | what heals it |\n|---|---|---|---|\n"
LATER = "Their answers come later."


class Around(Case):
    """A cause around a gateway; operators see events and samples of metrics."""
    __slots__ = ()

    def row(self) -> str:
        return "| %s | %s | %s | %s |\n" % (self.cause, self.gates, ", ".join("`%s`" % sign for sign in self.operators), self.heals)


def signs(log: str, metrics: dict[str, float]) -> set[str]:
    """Events, metrics that are not 0, and metrics with their values."""
    return {*re.findall(r'"event":"(\w+)"', log), *(name for name, value in metrics.items() if value),
            *("%s %g" % sample for sample in metrics.items())}


def play(test: Any, case: Case) -> None:
    case.make(test)
    wait_for(lambda: test.operators_see() >= set(case.operators), "what operators see")
    test.assertEqual(test.clients_see(), case.gates)
    case.heal(test)
    test.check_healed()
    table = Table("outages of the gateways", CASES, HEAD)
    table.seen[case.cause] = case.row()
    table.check(test)


class BrokerTest(Mosip):
    """The registration processor leaves a request, whose answer it gets in the end."""

    def operators_see(self) -> set[str]:
        return signs(self.mosip_log(), self.mosip_metrics())

    def clients_see(self) -> str:
        return LATER if self.processor.answers.empty() else "They are answered."

    def leave(self, processor: Processor) -> None:
        self.left = self.request("ping")
        processor.send(json.dumps(self.left))

    def check_healed(self) -> None:
        self.assertEqual(self.processor.receive()[0]["requestId"], self.left["requestId"])
        self.assertEqual(self.ask("ping")["returnValue"], "1")
        self.assertIn("biomatch_mosip_connected 1", self.operators_see())

    def end_broker(self) -> None:
        self.processor.close()
        sender = Processor(self, TO)
        self.leave(sender)
        sender.end()
        self.broker.kill()

    def start_broker(self) -> None:
        self.broker.start()
        self.processor = Processor(self)

    def test_away(self) -> None:
        play(self, CASES[0])


class FullBrokerTest(BrokerTest):
    def mosip_configuration(self) -> str:
        self.artemis = Artemis(self)
        return super().mosip_configuration().replace(":%d\n" % self.broker.port, ":%d\n" % self.artemis.port, 1)

    def fill(self) -> None:
        self.artemis.full = True
        self.leave(self.processor)

    def make_room(self) -> None:
        self.artemis.full = False

    def test_away(self) -> None:
        play(self, CASES[1])


class KeysTest(Osia):
    def operators_see(self) -> set[str]:
        return signs(self.osia_log(), samples(self.osia_metrics()))

    def clients_see(self) -> str:
        return "`%d`" % self.ask("GET", "galleries").status

    def check_healed(self) -> None:
        wait_for(lambda: self.clients_see() == "`200`", "the new keys")

    def rotate(self) -> None:
        self.issuer = Issuer()
        self.clients_see()

    def reload(self) -> None:
        self.write("jwks.json", json.dumps(self.issuer.jwks()))
        self.gateway.send_signal(signal.SIGHUP)

    def test_keys(self) -> None:
        play(self, CASES[2])


CASES = (
    Around("MOSIP's broker ends, and refuses connections", BrokerTest.end_broker,
           LATER, ("mosip_disconnected", "biomatch_mosip_connected 0"), "its return", BrokerTest.start_broker),
    Around("MOSIP's broker is full", FullBrokerTest.fill,
           LATER, ("mosip_broker_error",), "room in the broker", FullBrokerTest.make_room),
    Around("The issuer of OSIA's tokens has other keys", KeysTest.rotate,
           "`401`", ('biomatch_osia_answers_total{operation="readGalleries",status="401"}',),
           "the issuer's new JWKS file, and `systemctl reload biomatch-osia`", KeysTest.reload),
)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
