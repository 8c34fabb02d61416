#!build/venv/bin/python3 -B
# Build: release
"""A revocation reaches standby, nodes and gateway without its file, and no lost or older file undoes it."""
import os
import shutil
import unittest

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

import support  # noqa: F401
from authority import Holder, day
from certified import Office
from daemons import Site, follow
from harness import BUILD, ROOT, needs, run, wait_for
from osia import Osia
from persons import STANDBY
from postgres import Postgres
from released_sites import Left, LeftSite
from remains import Remains
from served import POLICY


def large_list(ca: Holder, number: int, *holders: Holder) -> str:
    """A list that needs two items of the store, and two replies."""
    entries = [x509.RevokedCertificateBuilder(holder.serial, day(-1)).build() for holder in holders]
    made = x509.CertificateRevocationListBuilder(ca.name, day(number - 9), day(1), [], entries).add_extension(x509.CRLNumber(number), False)
    made = made.add_extension(x509.UnrecognizedExtension(x509.ObjectIdentifier("2.999"), bytes(1200000)), False)
    return made.sign(ca.key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()


class Machines(Office):
    policy = POLICY + STANDBY

    def setUp(self) -> None:
        super().setUp()
        for number, name in enumerate(("first", "second", "standby"), 2):
            self.biomatch("cert", "endpoint", "pki/ca", "pki/" + name, "biomatch://example/hall/standby/%d" % number)
        self.biomatch("cert", "endpoint", "pki/ca", "pki/lane", "biomatch://example/hall/lane/1")

    def machine(self, name: str, more: str = "") -> Site:
        """It has its own copy of the CA."""
        made = Site(self, name, more)
        os.unlink(made.path("pki"))
        shutil.copytree(self.path("pki"), made.path("pki"))
        return made

    def admits(self, machine: Site, name: str) -> bool:
        return not run(BUILD + "/biomatch", "health", "--target=127.0.0.1:%d" % machine.port, "--ca=pki/ca.pem",
                       "--cert=pki/%s.pem" % name, "--key=pki/%s.key" % name, cwd=self.dir).returncode

    def expect_out(self, machine: Site, *names: str) -> None:
        self.assertEqual([name for name in ("admin", *names) if self.admits(machine, name)], ["admin"])

    def revoke_at(self, machine: Site, name: str, *others: Site) -> None:
        before = [other.daemon.events("revocation_list_taken") for other in others]
        self.biomatch("cert", "revoke", machine.path("pki/ca"), "pki/%s.pem" % name)
        wait_for(lambda: all(other.daemon.events("revocation_list_taken") > n for other, n in zip(others, before)), "the list")

    def in_step(self, changes: int, *machines: Site) -> None:
        wait_for(lambda: all(one.daemon.metrics()["biomatch_changes_total"] == changes for one in machines), "the stored lists")

    def pair(self) -> tuple[Site, Site]:
        leader = self.machine("leader")
        standby = self.machine("standby", follow(leader, None))
        leader.serve(BUILD)
        standby.copy_from(leader).serve(BUILD)
        return leader, standby

    def cluster(self) -> tuple[Site, Site]:
        self.postgres = Postgres(self)
        one, other = (self.machine(name).share() for name in ("one", "other"))
        other.offline("--log-init")
        one.serve(BUILD)
        other.serve(BUILD)
        return one, other


class SharedTest(Machines):
    def test_pair_and_restore(self) -> None:
        leader, standby = self.pair()
        self.revoke_at(leader, "first", standby)
        self.expect_out(standby, "first")
        # This copy of the CA does not know of the first revocation, and its later list does not undo it.
        self.revoke_at(standby, "second", leader)
        self.expect_out(leader, "first", "second")
        self.in_step(2, leader, standby)
        os.unlink(leader.path("pki/ca.crl"))
        wait_for(lambda: leader.daemon.events("revocation_list_lost"), "the warning")
        self.expect_out(leader, "first", "second")
        replacement = self.machine("replacement", follow(leader, None))
        replacement.copy_from(leader)
        replacement.serve(BUILD)
        self.expect_out(replacement, "first", "second")

    @needs("postgres")
    def test_cluster(self) -> None:
        one, other = self.cluster()
        self.revoke_at(one, "first", other)
        self.revoke_at(one, "second", other)
        self.expect_out(other, "first", "second")
        self.in_step(3, one, other)  # two lists, and the removal of the first

    def test_second_ca(self) -> None:
        cards, unlisted = Holder(), Holder()
        card = Holder(cards, "admin")
        card.save(self.path("pki/card"))
        node = self.machine("node")
        node.server = "  client_ca: pki/cas.pem\n  crl: cards.crl\n"

        def publish(text: str, event: str = "certificates_taken") -> None:
            before = node.daemon.events(event)
            self.write("next.crl", text)
            os.rename(self.path("next.crl"), node.path("cards.crl"))
            wait_for(lambda: node.daemon.events(event) > before, event)

        self.write("node/cards.crl", large_list(cards, 5, card))
        self.write("node/pki/cas.pem", self.read("pki/ca.pem").decode() + cards.pem + unlisted.pem)
        node.install(BUILD)
        checked = node.biomatchd("--check-config")
        self.assertEqual(checked.returncode, 78)
        self.assertIn("%x, so every endpoint that it has certified is locked out" % unlisted.serial, checked.stderr)
        node.serve(BUILD)
        self.in_step(2, node)
        publish(large_list(cards, 4), "revocation_list_outdated")
        self.expect_out(node, "card")
        node.serve(BUILD)
        self.expect_out(node, "card")
        publish(large_list(cards, 6))
        self.assertTrue(self.admits(node, "card"))
        # Neither a broken list nor a lost key holds up another revocation.
        os.unlink(node.path("pki/server.key"))
        publish("broken", "certificates_refused")
        self.revoke_at(node, "first")
        wait_for(lambda: node.daemon.events("certificates_refused") > 1 and not self.admits(node, "first"), "the list")
        self.expect_out(node, "first")


class ReleasedTest(Left, Machines):
    """A daemon of 1.6.0 has stored a list that revokes `first`. One of 1.0.0 has carried it without applying it, and applies it now."""

    def check(self, *machines: Site) -> None:
        self.assertNotIn("ca.crl", os.listdir(self.path("pki")))
        for machine in machines:
            items = Remains(self.path("store.key")).of_store(machine.path("store")).items
            self.assertEqual(sum(name.startswith(b"crl/") for name in items), 1)
            machine.serve(BUILD)
            self.expect_out(machine, "first")
            self.assertTrue(self.admits(machine, "second"))

    def test_standby(self) -> None:
        self.unpack("1.0.0+f59ed65", "revoked")
        leader = LeftSite(self, "leader")
        standby = LeftSite(self, "standby", follow(leader, None))
        self.check(leader, standby)
        self.in_step(1, leader, standby)

    @needs("postgres")
    def test_node(self) -> None:
        self.unpack("1.0.0+0a13809", "revoked")
        self.postgres = Postgres(self)
        self.load_log()
        nodes = [LeftSite(self, name).share() for name in ("other", "one")]
        self.check(*nodes)
        for node in nodes:
            node.daemon.wait_until_idle()
        # Nobody has stored the list again. Upgraded nodes also compare their records, by a change without an owner.
        self.assertEqual(self.postgres.ask("SELECT count(owner) FROM biomatch.entry"), "1")


class GatewayTest(Osia):
    def osia_configuration(self) -> str:
        shutil.copy(self.path("pki/ca.pem"), self.path("clients.pem"))
        return super().osia_configuration().replace("server:\n", "server:\n  client_ca: clients.pem\n")

    def test_the_list_of_the_service_holds(self) -> None:
        self.tls.load_cert_chain(self.path("pki/lane.pem"), self.path("pki/lane.key"))
        with self.connect() as connection:
            def status() -> int:
                connection.request("GET", "/v1/galleries?transactionId=1", headers={"Authorization": "Bearer " + self.issuer.token()})
                answer = connection.getresponse()
                answer.read()
                return answer.status

            self.assertEqual(status(), 200)
            self.cert("revoke", self.path("pki/ca"), self.path("pki/lane.pem"))
            wait_for(lambda: status() == 403, "the refusal on an open connection")
        self.end_gateway(self.gateway)
        self.gateway = self.start_gateway()
        with self.assertRaises(OSError):
            self.ask("GET", "galleries")
        self.tls.load_cert_chain(self.path("pki/admin.pem"), self.path("pki/admin.key"))
        self.assertEqual(self.ask("GET", "galleries").status, 200)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
