#!build/venv/bin/python3 -B
# Build: release
# Needs: browser, node, user-namespaces
"""A registrar's day in Chromium, in an office that `init --policy=doors` has set up. registrar.mjs has the assertions about the page.

With LOOKS=FOLDER, it saves a screenshot of each scene.
"""
import http.server
import io
import pathlib
import shutil
import tempfile
import threading
import unittest

import numpy
from PIL import Image, ImageEnhance
from google.protobuf.json_format import MessageToDict

import support  # noqa: F401
from browsers import Browsers
from drawn import DIM, Seal
from guarded import send
from harness import BUILD, PACK, Daemon, Folder, own_port, run
from heic import save_heic
from served import PEOPLE, Client, picture, read
from shipped import CONFIGURATION
from shots import stamped

# The shipped purposes store portraits, and so refuse computed templates.
DRAWING = "\npurposes:\n  - {name: drawing, legal_basis: test, classes: [admin], operations: [enrol], pictures: files, galleries: [people]}\n"


def person(name):
    return Image.open("%s/%s.jpg" % (PEOPLE, name)).convert("RGB")


class Register(http.server.BaseHTTPRequestHandler):
    """The office's own register. Its page shows what it was asked."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("content-type", "text/plain")
        self.end_headers()
        self.wfile.write(("%s from %s" % (self.path, self.headers["referer"])).encode())

    def log_message(self, *_):
        pass


class RegistrarTest(Browsers, Folder, unittest.TestCase):
    def setUp(self):
        self.dir, self.port = tempfile.mkdtemp(prefix="biomatch-registrar-"), own_port(self)
        self.addCleanup(shutil.rmtree, self.dir)
        self.clean_offline()
        register = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Register)
        threading.Thread(target=register.serve_forever, daemon=True).start()
        self.addCleanup(register.server_close)
        self.addCleanup(register.shutdown)
        page = 'officers: {listen: "127.0.0.1:%d", register_url: "http://127.0.0.1:%d/people/{subject}?id={subject}&view=short"}' % (
            self.port, register.server_port)
        configuration = (CONFIGURATION % (0, PACK, BUILD)).replace('officers: {listen: "127.0.0.1:0"}', page)
        self.write("biomatchd.yaml", configuration.replace("workers: 2", "workers: 1"))
        pathlib.Path(self.path("store")).mkdir()
        self.biomatch("init", "--config=" + self.path("biomatchd.yaml"), "--pack=" + PACK, "--policy=doors", "--officer=Chan Tai Man", "--rank=1")
        self.biomatch("cert", "endpoint", self.path("pki/ca"), self.path("pki/door"), "biomatch://doors/office/door/1")
        self.shipped = read(self.path("policy.yaml")).decode()
        self.daemon = Daemon(self)
        self.door, self.office = (Client(self, self.daemon.port, name) for name in ("door", "admin"))
        self.home("Chan", "admin")

    def biomatch(self, *words):
        done = run(BUILD + "/biomatch", *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def make_pictures(self):
        ada, exif = person("ada/02"), Image.Exif()
        exif[0x112] = 6  # the orientation of a phone that is held upright
        large, file = ada.resize((5 * ada.width, 5 * ada.height)).rotate(90, expand=True), io.BytesIO()
        large.save(file, "JPEG", exif=exif, quality=95)
        pathlib.Path(self.path("phone.jpg")).write_bytes(file.getvalue() + bytes(22 << 20))  # as a phone appends a short video
        bea = person("bea/01")
        save_heic(bea.crop((0, 0, bea.width // 16 * 16, bea.height // 16 * 16)), pathlib.Path(self.path("bea.heic")))
        for name in ("ada", "bea", "elsa", "fay", "gwen"):
            person(name + "/01").save(self.path(name + ".jpg"), quality=95)
        ImageEnhance.Brightness(person("fay/01")).enhance(0.9).save(self.path("fay-again.jpg"), quality=95)
        person("gwen/01").crop((0, 0, person("gwen/01").width * 3 // 5, person("gwen/01").height)).save(self.path("half.jpg"))
        self.write("notes.jpg", "no picture " * 20)
        frame = Image.new("RGB", (800, 600), "slategray")
        frame.paste(ada, (190, 0))
        luma, blue, red = frame.convert("YCbCr").split()
        pathlib.Path(self.path("camera.y4m")).write_bytes(
            b"YUV4MPEG2 W800 H600 F4:1 Ip A1:1 C420jpeg\nFRAME\n" + luma.tobytes() + blue.reduce(2).tobytes() + red.reduce(2).tobytes())

    def at_the_door(self):
        """Ada comes to the door."""
        answer = send(self.door, "Identify", galleries=["people"], probe=picture(stamped(read(PEOPLE + "/ada/01.jpg"))))
        return [MessageToDict(answer)["decision"], *(one.subject_id for one in answer.candidates)]

    def stored(self):
        """Returns the number of each person's pictures."""
        return {one.subject_id: len(one.encounter_ids) for one in send(self.office, "ListSubjects", purpose="registrar", gallery="people").subjects}

    def change_policy(self, *changes):
        policy = self.shipped
        for old, new in changes:
            self.assertIn(old, policy)
            policy = policy.replace(old, new)
        self.write("policy.yaml", policy)
        self.biomatch("reload", "--confirm", "--target=localhost:%d" % self.daemon.port, "--ca=" + self.path("pki/ca.pem"),
                      "--cert=" + self.path("pki/admin.pem"), "--key=" + self.path("pki/admin.key"))

    def confirm_duplicate(self, subject):
        case, = send(self.office, "ListCases", purpose="casework", gallery="people", subject_id=subject).cases
        send(self.office, "ClaimCase", purpose="casework", case_id=case.case_id)
        send(self.office, "DecideCase", purpose="casework", case_id=case.case_id, finding="CASE_FINDING_SAME")

    def add_ids(self, ids):
        self.change_policy(("\npurposes:\n", DRAWING))
        for subject, face in zip(ids, numpy.random.default_rng(1).normal(size=(len(ids), DIM))):
            send(self.office, "Enrol", purpose="drawing", gallery="people", subject_id=subject, reference=Seal(self.path("store.key")).probe(face))
        self.change_policy()

    def test_a_day(self):
        self.make_pictures()
        self.browse("registrar.mjs")


if __name__ == "__main__":
    unittest.main(verbosity=2)
