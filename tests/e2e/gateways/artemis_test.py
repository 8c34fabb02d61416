#!build/venv/bin/python3 -B
# Needs: artemis
# Build: release
"""The gateway with the broker that MOSIP's deployment installs, Apache ActiveMQ Artemis, set up as docs/gateways.md says."""
from __future__ import annotations

import json
import os
import re
import socket
import subprocess
import unittest

import support  # noqa: F401
from harness import ROOT, Place, own_port, wait_for
from mosip import Gateway, Processor, Share, person
from served import read

HOME = os.path.join(ROOT, "build/artemis")
BOOTSTRAP = """<broker xmlns="http://activemq.apache.org/schema">
<jaas-security domain="activemq"/><server configuration="file:%s"/></broker>"""
BROKER = """<configuration xmlns="urn:activemq"><core xmlns="urn:activemq:core"><name>test</name>
<persistence-enabled>false</persistence-enabled><security-enabled>false</security-enabled><max-disk-usage>-1</max-disk-usage>
<jmx-management-enabled>false</jmx-management-enabled>
<acceptors><acceptor name="stomp">tcp://127.0.0.1:%d?protocols=STOMP;connectionTtl=3600000</acceptor></acceptors>
<address-settings>%s<address-setting match="#"><default-address-routing-type>ANYCAST</default-address-routing-type>
<default-queue-routing-type>ANYCAST</default-queue-routing-type></address-setting></address-settings></core></configuration>"""


class Broker:
    def __init__(self, case: Place) -> None:
        self.port = own_port(case)
        setting = re.search(r"<address-setting .*?</address-setting>", read(ROOT + "/docs/gateways.md").decode(), re.S).group()
        os.makedirs(case.path("artemis/etc"))
        case.write("artemis/etc/bootstrap.xml", BOOTSTRAP % case.path("artemis/etc/broker.xml"))
        case.write("artemis/etc/broker.xml", BROKER % (self.port, setting))
        case.write("artemis/etc/management.xml", '<management-context xmlns="http://activemq.apache.org/schema"/>')
        with open(case.path("artemis/log"), "wb") as log:
            process = subprocess.Popen(
                ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dartemis.home=" + HOME,
                 "-Dartemis.instance=" + case.path("artemis"), "-cp", HOME + "/lib/artemis-boot.jar",
                 "org.apache.activemq.artemis.boot.Artemis", "run"], stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=case.dir)
        case.addCleanup(process.wait)
        case.addCleanup(process.kill)
        wait_for(lambda: process.poll() is not None or self.listens(), "the broker's start")
        case.assertIsNone(process.poll(), read(case.path("artemis/log")).decode())

    def listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0


class ArtemisTest(Gateway):
    """One case, since the broker takes seconds to start."""

    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace("127.0.0.1:0", "127.0.0.1:%d" % own_port(self), 1)

    def holds(self, requests: int) -> None:
        wait_for(lambda: self.mosip_metrics()["biomatch_mosip_jobs"] == requests, "%d requests at a time" % requests)

    def check_waiting_requests(self) -> None:
        """Requests come side by side, and come again after a restart of the gateway."""
        self.assertEqual(self.daemon.stop(), 0)
        requests = [self.request("delete", referenceId="r%d" % i) for i in range(8)]
        for request in requests:
            self.processor.send(json.dumps(request))
        self.holds(len(requests))
        self.end_gateway(self.gateway)
        self.gateway = self.start_gateway()
        self.daemon = self.start()
        self.assertCountEqual([self.processor.receive()[0]["requestId"] for _ in requests], [each["requestId"] for each in requests])

    def check_second_gateway(self) -> None:
        """It gets nothing until the first one is gone."""
        pings = 'biomatch_mosip_answers_total{operation="ping",failure="0"}'
        self.start_gateway("second.log")
        for _ in range(10):
            self.ask("ping")
        self.assertEqual(self.mosip_metrics("second.log").get(pings, 0), 0)
        self.end_gateway(self.gateway)
        self.ask("ping")
        self.assertEqual(self.mosip_metrics("second.log")[pings], 1)

    def test_default_configuration(self) -> None:
        self.share, self.broker = Share(self), Broker(self)
        self.write("mosip.yaml", self.mosip_configuration())
        self.gateway = self.start_gateway()
        self.processor = Processor(self, "mosip-to-abis", "abis-to-mosip")
        self.assertEqual(self.insert("ada", self.ada[0]), {"returnValue": "1"})
        self.processor.send(json.dumps(self.request("identify", referenceURL=self.share.put(person(self.ada[1])))), True)
        answer, message = self.processor.receive()
        self.assertEqual((answer["candidateList"]["candidates"][0]["referenceId"], message["bytes"]), ("ada", True))
        self.check_waiting_requests()
        self.check_second_gateway()


if __name__ == "__main__":
    unittest.main(verbosity=2)
