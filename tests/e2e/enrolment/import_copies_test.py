#!build/venv/bin/python3 -B
# Build: release
"""One photograph is one person, and a repeated import changes nothing: `biomatch enrol` under config/doors.yaml."""
import io
import json
import os
import shutil
import unittest
from typing import Any

import grpc

import support  # noqa: F401
from doorway import Doorway, doors_policy
from drawn import Crowd, Seal
from guarded import send
from harness import BUILD, run
from served import PEOPLE, picture, read, told
from shots import decoded, encoded

ADA, HER_OTHER, BEA, FAY = (read("%s/%s.jpg" % (PEOPLE, name)) for name in ("ada/01", "ada/02", "bea/01", "fay/01"))
GALLERIES = "people", "faces", "again", "ruled", "small", "measured", "large", "bare", "erased"
ROOM = 50  # references that a pack's calibration supports at this rate:
TINY_RATE = 1.01e-4


def policy() -> str:
    """Only the shipped registrar keeps portraits, so the other purposes can import templates."""
    whole = json.loads(doors_policy())
    plain = {"legal_basis": "test", "classes": ["admin"], "galleries": ["*"], "pictures": "files", "poor_pictures": "compare"}
    search = {"legal_basis": "test", "classes": ["admin"], "operations": ["identify"], "identify_for": "admission", "pictures": "files",
              "target_fpir": TINY_RATE, "gallery_size": 10}
    whole["purposes"] += [
        plain | {"name": "plain", "operations": ["enrol", "read"]},
        plain | {"name": "blind", "operations": ["enrol"]},
        plain | {"name": "kiosk", "operations": ["enrol"], "pictures": "attended"},
        search | {"name": "narrow", "galleries": ["small"]}]
    return json.dumps(whole, indent=1)


def scaled(data: bytes, share: float) -> bytes:
    image = decoded(data)
    return bytes(encoded(image.resize((round(share * image.width), round(share * image.height))), 80))


def as_png(data: bytes) -> bytes:
    out = io.BytesIO()
    decoded(data).save(out, "PNG", compress_level=1)
    return out.getvalue()


class Copies(Doorway):
    policy = policy()

    def fill(self, files: dict[str, Any]) -> None:
        """The folder gets only these pictures and computed faces. Each template is sealed anew, so no two files are identical."""
        shutil.rmtree(self.path("photos"), ignore_errors=True)
        for name, content in files.items():
            os.makedirs(os.path.dirname(self.path("photos/" + name)), exist_ok=True)
            with open(self.path("photos/" + name), "wb") as file:
                file.write(content if isinstance(content, bytes) else self.sealed(content))

    def sealed(self, face: Any) -> bytes:
        return b"biomatch template 1\n" + bytes(self.seal.probe(face).template.SerializeToString())

    def cli(self, status: int, *words: str, purpose: str = "registrar") -> str:
        done = run(BUILD + "/biomatch", *words[:2], "--timeout=3m", "--purpose=" + purpose, *self.client_options(self.daemon.port, "chan"),
                   *words[2:], cwd=self.dir)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def enrol(self, status: int, gallery: str, *options: str, purpose: str = "plain") -> str:
        return self.cli(status, "enrol", gallery, "photos", *options, purpose=purpose)

    def pairs(self, status: int, gallery: str, *options: str, purpose: str = "plain") -> set[tuple[str, str, bool, str]]:
        summary = json.loads(self.enrol(status, gallery, "--json", *options, purpose=purpose))
        return {(one["subject"], one["other"], one["same_picture"], one["outcome"]) for one in summary["pairs"]}

    def stored(self, gallery: str) -> dict[str, int]:
        listed = send(self.office, "ListSubjects", purpose="registrar", gallery=gallery, page_size=1000).subjects
        return {one.subject_id: len(one.encounter_ids) for one in listed}

    def check_photographs(self) -> None:
        self.fill({"E1 - Copy/a.jpg": ADA, "E1/a.jpg": ADA, "E1/small.jpg": scaled(ADA, 0.6), "#recycle/E2.png": as_png(BEA), "E2/a.jpg": BEA,
                   "E3/a.jpg": FAY, "E4/a.jpg": b"no picture", "E5/a.jpg": b"no picture"})
        for options in ["--dry-run"], []:
            said = self.enrol(4 if not options else 3, "people", *options, purpose="registrar")
            for one, other in ("E1 - Copy", "E1"), ("#recycle", "E2"), ("E2", "#recycle"):
                self.assertIn("not stored as %s, because %s has the same picture" % (one, other), said)
        self.assertIn("2 IMAGE_FORMAT", said)
        self.assertEqual(self.stored("people"), {"E1": 1, "E3": 1})

        # The kept portrait shows that a scaled picture is a copy. Nothing has left an erasure behind.
        self.fill({"X.jpg": scaled(FAY, 0.5), "E1.jpg": scaled(ADA, 0.5), "E2.jpg": BEA})
        self.assertEqual(self.pairs(3, "people", "--flat", purpose="registrar"), {("X", "E3", True, "DUPLICATE")})
        self.assertTrue(send(self.office, "ExamineFile", purpose="plain", gallery="people", subject_id="E2", reference=picture(BEA)).known.has_image)
        self.fill({"E1/a.jpg": HER_OTHER})
        self.enrol(0, "people", purpose="registrar")
        self.assertEqual(self.stored("people"), {"E1": 2, "E2": 1, "E3": 1})

    def check_names_and_lists(self) -> None:
        a, b, c, d, twin, *colleagues = self.crowd.people(530)
        self.fill({"A": a, "A (2)": a, "A_final": a, "B": b, "B2": b, "C": c, "C-1": c, "zz": c, "D": d, "T1": twin, "T2": self.crowd.like(twin, 0.85),
                   **{"P%d" % n: face for n, face in enumerate(colleagues)}})
        found = self.pairs(3, "faces", "--flat")
        self.assertEqual({one for one, _, _, outcome in found if outcome == "DUPLICATE"}, {"A (2)", "A_final", "B", "B2", "C", "C-1", "zz"})
        self.assertEqual({one for one in found if one[3] != "DUPLICATE"}, {("T1", "T2", False, "CREATED"), ("T2", "T1", False, "CREATED")})
        self.assertEqual({one for one in self.stored("faces") if one[0] != "P"}, {"A", "D", "T1", "T2"})

        self.fill({"1": d, "2": b, "3": b, "4": self.crowd.like(a, 0.85)})
        self.write("list.csv", "file,subject\n1,L1\n2,L2\n3,L2-b\n4,L4\n")
        self.assertEqual(self.pairs(3, "faces", "--list=list.csv"), {
            ("L1", "D", True, "CREATED"), ("L2", "L2-b", True, "CREATED"), ("L2-b", "L2", True, "CREATED"), ("L4", "A", False, "CREATED")})
        self.assertEqual(self.pairs(0, "faces", "--list=list.csv"), set())

        # Under the gallery's rule, these two ids are one subject.
        self.cli(0, "gallery", "ids", "ruled", "--case=upper")
        self.fill(dict.fromkeys(("k1", "K1"), self.sealed(a)))
        self.enrol(0, "ruled", "--flat")
        self.assertEqual(self.stored("ruled"), {"K1": 1})

    def check_who_learns_what(self) -> None:
        face, = self.crowd.people(1)
        self.prepare("Enrol", subject_id="secret", reference=self.seal.probe(face))
        self.fill({"new": face})
        self.assertEqual(self.pairs(3, "people", "--flat", purpose="blind"), {("new", "another subject", True, "DUPLICATE")})
        plan = send(self.office, "PlanImport", purpose="kiosk", gallery="people")
        self.assertEqual([field.name for field, _ in plan.ListFields()], ["receipt"])
        asked = {"subject_id": "new", "reference": picture(FAY)}
        for rpc, fields in ("ExamineFile", asked), ("CompareFiles", {}), ("Enrol", asked | {"skip_known": True}):
            with self.assertRaises(grpc.RpcError) as caught:
                send(self.office, rpc, purpose="kiosk", gallery="people", **fields)
            self.assertEqual(told(caught.exception)[0], "PURPOSE_DENIED", rpc)

    def check_an_examination_holds_for_its_file_alone(self) -> None:
        def examine(data: bytes) -> Any:
            return send(self.office, "ExamineFile", purpose="plain", gallery="again", subject_id="swapped", reference=picture(data))
        of_ada = examine(ADA).examined
        send(self.office, "Enrol", purpose="plain", gallery="again", subject_id="swapped", reference=picture(BEA), skip_known=True, examined=of_ada)
        self.assertEqual([examine(data).HasField("known") for data in (ADA, BEA)], [False, True])
        with self.assertRaises(grpc.RpcError) as caught:
            send(self.office, "CompareFiles", purpose="plain", gallery="again", files=[of_ada, of_ada[:-1] + bytes([of_ada[-1] ^ 1])])
        self.assertEqual(caught.exception.code(), grpc.StatusCode.INVALID_ARGUMENT)

    def check_repetitions(self) -> None:
        face, = self.crowd.people(1)
        for name, purpose in ("R/1", "plain"), ("R/2", "plain"), ("R/3", "blind"):
            self.fill({name: self.crowd.like(face, 0.999)})
            self.enrol(0, "again", purpose=purpose)
        self.assertEqual(self.stored("again")["R"], 1)
        self.assertIn("it is stored with another type", self.enrol(3, "again", "--type=visa"))
        self.fill({"R/1": self.crowd.like(face, 0.9)})
        self.enrol(0, "again")
        self.assertEqual(self.stored("again")["R"], 2)

    def check_portraits(self) -> None:
        self.fill({"A.jpg": ADA, "B.jpg": BEA})
        self.enrol(0, "bare", "--flat")
        # Without portraits, the files that are still in the folder show what is a copy.
        self.fill({"A.jpg": ADA, "A.jpeg": scaled(ADA, 0.4), "B.jpg": BEA, "small.jpg": scaled(BEA, 0.4)})
        self.assertEqual(self.pairs(3, "bare", "--flat"), {("small", "B", True, "DUPLICATE")})
        self.assertRegex(self.cli(0, "gallery", "show", "bare"), "portraits +2 references are without one")
        self.fill({"A.jpg": ADA, "B.png": as_png(BEA)})
        self.assertRegex(self.enrol(0, "bare", "--flat", "--dry-run", purpose="registrar"), "first ids +A, B\n(.*\n)*portraits +2 would be added")
        self.assertRegex(self.enrol(0, "bare", "--flat", purpose="registrar"), "created +0\ndone before +2\nportraits +2 added")
        self.assertNotIn("portraits", self.enrol(0, "bare", "--flat", purpose="registrar") + self.cli(0, "gallery", "show", "bare"))
        self.assertEqual(self.stored("bare"), {"A": 1, "B": 1})
        self.assertTrue(send(self.office, "GetImage", purpose="registrar", gallery="bare", subject_id="B").data)

    def check_erasures(self) -> None:
        face, other = self.crowd.people(2)
        files = {"E1/a": face, "E1 - Copy/a": face}
        self.fill(files)
        self.enrol(3, "erased")
        self.cli(0, "subject", "delete", "erased", "E1")
        self.fill(files | {"moved/a": face, "E1 old/a": self.crowd.like(face, 0.85), "E1-2/a": other})
        self.enrol(3, "erased")
        self.assertEqual(self.stored("erased"), {"E1-2": 1})
        self.fill({"E1 - Copy/a": face})
        self.assertIn("E1 - Copy is left out, because it may be a copy of E1, who was erased", self.enrol(3, "erased"))
        self.enrol(0, "erased", "--enrol-erased")

    def check_the_calibration(self) -> None:
        faces = {"P%d" % n: face for n, face in enumerate(self.crowd.people(ROOM + 1))}
        for _ in range(2):
            self.fill(dict(list(faces.items())[:ROOM]))
            self.enrol(0, "small", "--flat")
        self.fill(faces)
        for options in ["--dry-run"], []:
            self.assertRegex(self.enrol(4, "small", "--flat", *options), "(?s)51 references. Purpose narrow can search at most 50, .*--confirm")
        self.assertEqual(len(self.stored("small")), ROOM)
        self.assertRegex(self.enrol(0, "small", "--flat", "--confirm"), "(?s)created +1\n.*too large +purpose narrow")

    def check_a_large_import(self) -> None:
        """The rows between the first files and the last have none, so they cost little."""
        a, b, c = self.crowd.people(3)
        same = self.sealed(a)
        self.fill({"a": same, "b": same, "c": b, "d": b, "e": c})
        rows = ["a,A", "c,C", "e,E", *("lost,L%d" % n for n in range(10000)), "b,B", "d,D"]
        self.write("list.csv", "\n".join(["file,subject", *rows]))
        self.assertEqual(self.pairs(4, "large", "--list=list.csv"), {("A", "B", True, "CREATED"), ("B", "A", True, "CREATED")})
        self.fill({"0 - Copy": same, "0": same, "1": self.sealed(b), "E": c, **{"2/%d" % n: b"" for n in range(10000)}, "z": self.sealed(c)})
        shutil.copy(self.path("photos/1"), self.path("photos/y"))
        self.assertRegex(self.enrol(3, "large", "--flat"), "not checked .* identical files: there are more than 10,000 files\n.*biomatch duplicates large")
        self.assertEqual(self.stored("large"), dict.fromkeys("ABCDE0z", 1))

    def check_an_id_with_a_dash(self) -> None:
        self.fill({"-left/%d" % n: face for n, face in enumerate(self.crowd.people(3))})
        self.assertIn("biomatch subject delete again -- -left\n", self.enrol(3, "again"))
        self.cli(0, "subject", "delete", "again", "--", "-left")

    def test_imports(self) -> None:
        self.seal, self.crowd = Seal(self.path("store.key")), Crowd(0)
        for name in GALLERIES[1:]:
            self.prepare("CreateGallery", name=name)
        for name in [name for name in vars(Copies) if name.startswith("check_")]:
            with self.subTest(name):
                getattr(self, name)()


if __name__ == "__main__":
    unittest.main(verbosity=2)
