#!/usr/bin/python3 -B
# Needs: former, modules
# Build: release
# Pack: faceplugin
"""A released store with pages of 16 or 32 KiB, as on some arm64 kernels, is converted, searched, backed up and restored."""
import os
import struct
import unittest
from unittest import mock

from daemons import RELEASED, Site
from drawn import Crowd, Seal
from harness import BUILD, ROOT, WAIT, preloaded, wait_for
from messages import admin, enrolment
from persons import make_keys
from served import ADMIN, ENROLMENT, POLICY, Client, Served

PEOPLE = 4200


class LargePagesTest(Served):
    policy = POLICY.replace("gallery_size: 100", "gallery_size: 5000").replace("target_fpir: 0.1", "target_fpir: 0.5")

    def fill(self, machine: Site) -> None:
        office, lane = (Client(self, machine.port, name) for name in ("admin", "lane"))
        office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="office", request_id="g", name="people"), admin.CreateGalleryResponse)
        enrol = lane.method(ENROLMENT + "Enrol", enrolment.EnrolResponse)
        for first in range(0, PEOPLE, 50):
            for call in [enrol.future(enrolment.EnrolRequest(purpose="gate", request_id=str(n), gallery="people", subject_id=str(n),
                                                             reference=self.probes[n]), timeout=WAIT) for n in range(first, first + 50)]:
                call.result()
        wait_for(lambda: office.call(ADMIN + "GetGallery", admin.GetGalleryRequest(purpose="office", name="people"),
                                     admin.GetGalleryResponse).gallery.segments, "a segment")

    def check(self, machine: Site, size: int) -> None:
        with open(machine.path("store/data.mdb"), "rb") as file:
            self.assertEqual(struct.unpack("<40xI", file.read(44)), (size,))
        lane = Client(self, machine.port, "lane")
        for n in range(0, PEOPLE, 199):
            self.assertEqual(lane.identify(self.probes[n]).candidates[0].subject_id, str(n))

    def test_a_released_store(self) -> None:
        """Its pages have 32 KiB, and those of the restored store 16 KiB."""
        self.daemon.stop()
        make_keys(self)
        self.probes = list(map(Seal(self.path("store.key")).probe, Crowd(0, 200).people(PEOPLE)))
        self.enterContext(mock.patch.dict(os.environ, preloaded(BUILD + "/tests/e2e/large_pages.so")))
        os.environ["LMDB_PAGE"] = "32768"
        machine = Site(self, "large")
        machine.serve(RELEASED)
        self.fill(machine)
        machine.serve(BUILD)
        wait_for(lambda: machine.daemon.events("gallery_converted"), "the conversion")
        self.assertFalse(machine.daemon.events("segment_not_converted"))
        self.check(machine, 32768)
        machine.offline("--backup=" + machine.path("copy"), "--key=" + self.path("seal.pub"))
        machine.stop()
        machine.empty_store()
        os.environ["LMDB_PAGE"] = "16384"
        machine.offline("--restore=" + machine.path("copy"), "--key=" + self.path("seal.key"))
        machine.serve(BUILD)
        self.check(machine, 16384)
        machine.stop()


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
