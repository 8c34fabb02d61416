#!build/venv/bin/python3 -B
# Build: release
"""`biomatch evaluate`: its answers are a real service's, it reads offices' lists, and it leaves no face."""
import csv
import json
import os
import re
import shutil
import signal
import subprocess
import unittest
from collections import Counter
from pathlib import Path

import grpc
import yaml
from PIL import Image, ImageOps

import support  # noqa: F401
from guarded import send
from harness import BUILD, DATA, FETCHED, PACK, ROOT, WAIT, Place, needs, run, wait_for
from messages import common, matching
from served import MATCHING, POLICY, Client, Served, dg2, picture, png, read, told

ADA, ADA_2, BEA, ELSA = ("people/%s.jpg" % name for name in ("ada/01", "ada/02", "bea/01", "elsa/01"))
EXAMPLE = "--policy=" + ROOT + "/config/policy.yaml"


def purpose(name, **options):
    usual = {"legal_basis": "test", "classes": ["lane"], "operations": ["verify"], "galleries": ["people"], "pictures": "files",
             "target_fmr": 0.001, "priority": "lane"}
    return {"name": name, **usual, **options}


def policy(*purposes, **more):
    return json.dumps({"version": "test", "deployment": "example", "purposes": purposes, **more})


def named(message, field):
    return message.DESCRIPTOR.fields_by_name[field].enum_type.values_by_number[getattr(message, field)].name.split("_", 1)[1]


class Evaluated(Place):
    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT + "/build/samples", self.dir, dirs_exist_ok=True)
        os.mkdir(self.path("tmp"))
        self.where = {"cwd": self.dir, "env": os.environ | {"TMPDIR": "tmp"}}

    def save(self, header, rows, encoding="utf-8", **dialect):
        with open(self.path("pairs.csv"), "w", encoding=encoding, newline="") as file:
            csv.writer(file, **dialect).writerows([header.split(","), *rows])

    def command(self, *options):
        own = [] if any(option.startswith("--policy") for option in options) else ["--policy=policy.yaml"]
        own += [] if any(option.startswith("--pack") for option in options) else ["--pack=" + PACK]
        return [BUILD + "/biomatch", "evaluate", "pairs.csv", *own, *options]

    def printed(self, *options, status=0):
        done = run(*self.command(*options), timeout=5 * WAIT, **self.where)  # One command reads hundreds of pictures.
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertEqual(os.listdir(self.path("tmp")), [])
        return done.stderr if status else done.stdout

    def evaluate(self, *options):
        return json.loads(self.printed("--json", *options))

    def rows(self):
        with open(self.path("pairs-results.csv"), encoding="utf-8-sig", newline="") as file:
            return list(csv.DictReader(file))

    def answers(self, side=""):
        return [row[side + "reason"] or row[side + "decision"] for row in self.rows()]

    def page(self):
        return read(self.path("pairs-evaluation.html")).decode()


class ListTest(Evaluated):
    policy = policy(purpose("gate"))

    def test_the_sample_prints_what_the_manual_shows(self):
        shutil.copy(ROOT + "/config/sample/pairs.csv", self.dir)
        printed = self.printed(*re.findall(r"(--policy=\S+) (--purpose=\S+)", read(ROOT + "/README.md").decode().replace("=config", "=" + ROOT + "/config"))[0])
        for line in re.search("## Evaluate your own traffic\n.*?```text\n(.*?)```", read(ROOT + "/docs/import.md").decode(), re.S)[1].splitlines():
            self.assertIn(line, printed)
        self.assertIn("<svg", self.page())
        if PACK != FETCHED and os.path.isdir(DATA):
            self.assertNotIn("only one network", self.page())
        self.assertNotRegex(self.page(), "<img|<script|<link|base64")

    def test_the_page_says_if_liveness_had_one_network(self):
        self.write("policy.yaml", policy(purpose("gate", pad="refer")))
        self.save("capture,reference", [(ADA_2, ADA)])
        self.printed("--pack=" + FETCHED)
        self.assertIn("only one network", self.page())

    def test_a_spreadsheets_list_with_bad_rows_and_hostile_text(self):
        markup = "=1+1<script>alert(1)</script>"
        Path(self.path("chip.bin")).write_bytes(dg2(read(self.path(ADA))))
        self.write("empty.jpg", "")
        foreign = "D:\\Logs\\%s\\people\\ada\\02.jpg" % os.path.basename(self.dir)
        self.save("Live Image,Passport Photo,Old Decision,Age,Impostor,<b>Hall", [
            [foreign, "chip.bin", "No-Match", "30,0", "", markup], [BEA, ADA, "TRUE", "", "x", "東"],
            [ADA_2, ADA, "E17", "", "no", "東"], [ADA_2, ADA, "-1"], ["gone.jpg", ADA], [ADA, ""], ["empty.jpg", ADA],
            [ADA, "policy.yaml"], [BEA, "policy.yaml"], ["policy.yaml", ADA], [ADA_2, ADA, "", "200"], [ADA_2, ADA, "", "", "perhaps"],
        ], "utf-16", delimiter=";")
        result = self.evaluate("--by=<b>hall", "--stopped=e17", "--pictures")
        self.assertEqual(self.answers(), ["MATCH", "NO_MATCH", "MATCH", "MATCH", "FILE_MISSING", "FILE_MISSING", "FIELD_MISSING",
                                          *["IMAGE_FORMAT"] * 3, "AGE_INVALID", "LABEL_INVALID"])
        self.assertEqual([row["row"] for row in result["former_differs"]["rows"]], [2, 3, 4])
        self.assertEqual([row["row"] for row in result["skipped"]["rows"]], [6, 7, 9, 10, 12, 13])
        self.assertIn('"-1"', result["notes"][0])
        self.assertEqual(self.rows()[0]["by_<b>Hall"], "'" + markup)
        self.assertNotRegex(self.page(), "<script|<b>Hall")
        self.assertEqual(self.page().count("data:image/bmp"), 8)

    def test_it_reads_the_truth_or_says_what_it_assumes(self):
        def counted(header, same, different, *options):
            self.save(header, [(ADA_2, ADA, same), (BEA, ADA, different)])
            result = self.evaluate(*options)
            self.assertEqual("assumed" in result, "honest traveller" in self.page().split("Who got through")[0])
            return result["runs"][0]["all"]["impostors"], "former_through" in result, result.get("assumed", "")

        self.assertEqual(counted("img1,img2,label", 1, 0), (1, False, ""))
        self.assertEqual(counted("file_x,file_y,Decision", "Yes", "No", "--column=same=Decision"), (1, False, ""))
        for header, different, expected in (("capture,reference,Urteil", "No", "--column=same=HEADING"),
                                            ("capture,reference,is_same", "", 'nothing under "is_same": 1.'),
                                            ("file_x,file_y,Decision", "No", "--column=same=Decision")):
            impostors, has_former, assumed = counted(header, "Yes", different)
            self.assertEqual((impostors, has_former), (0, "Decision" in header))
            self.assertIn(expected, assumed)
        self.assertIn(assumed, self.printed().split("played")[0])

    def test_a_long_list_has_bands_and_the_commonest_values(self):
        Path(self.path("grey.png")).write_bytes(png(64, 64))
        self.save("capture,reference,age,height,flight", [[ADA, "grey.png", i % 90, 100 + i % 100, "CX%d" % (i % 2 * i)] for i in range(4500)])
        groups = self.evaluate("--by=age", "--by=height", "--by=flight")["runs"][0]["groups"]
        stopped = {group["name"]: group["stopped"]["REFERENCE_NO_FACE"] for group in groups}
        self.assertEqual([stopped[name] for name in ("7 to 10", "75 and over", "190 to under 200", "CX0", "(other values)")],
                         [200, 750, 450, 2250, 2211])
        self.assertEqual([int(row["row"]) for row in self.rows()], list(range(2, 4502)))
        self.assertLess(groups[0]["stop_rate"]["low"], 0.5, "the rows are all one person's")

    def test_one_person_is_no_stranger(self):
        for name in (ADA, ADA_2):
            Path(self.path(name + "x")).write_bytes(read(self.path(name)) + b"\0")
        self.write("policy.yaml", policy(purpose("gate"), galleries={"people": {"case": "upper", "ignore": "()"}}))
        self.save("subject,capture,reference", [["A1(2)", ADA_2, ADA], ["a12", ADA + "x", ADA_2 + "x"], ["B", BEA, BEA]])
        for options, trials, left_out in (([], 3, 0), (["--column=subject="], 4, 2)):
            result = self.evaluate(*options)["runs"][0]
            self.assertEqual((result["all"]["strangers"]["errors"], result["all"]["strangers"]["trials"], result["crossed_left_out"]), (0, trials, left_out))

    def test_the_verdict_names_a_group_and_wrong_labels_count_both_ways(self):
        rows = [[file.parent.name, file, file, "west"] for file in Path(self.dir).glob("people/*/01.jpg") if file.parent.name != "ada"][:4]
        for i in range(4):
            Path(self.path("ada%d.jpg" % i)).write_bytes(read(self.path(ADA)) + bytes(i + 1))
            rows.append(["ada%d" % i, "ada%d.jpg" % i, "ada%d.jpg" % i, "<east>"])
        self.save("subject,capture,reference,site,impostor", rows + [["ada0", ADA, "ada0.jpg", "<east>", "yes"]])
        self.write("policy.yaml", policy(purpose("gate", target_fmr=0.0005)))
        result = self.evaluate()
        first, = result["runs"]
        self.assertEqual({group["name"]: group["target"] for group in first["groups"]}, {"<east>": "missed", "west": "open"})
        self.assertEqual(first["verdict"]["target"], "missed")
        self.assertEqual(re.findall('site "(.*?)"', first["verdict"]["text"]), ["<east>"])
        self.assertRegex(self.page(), 'banner bad">[^<]*&#60;east')
        self.assertEqual([row["row"] for row in result["probably_mislabelled"]["rows"]], [6, 7, 8, 9, 10])
        self.assertEqual([(each["strangers"]["errors"], each["strangers"]["trials"], each["travellers"], each["impostors_through"])
                          for each in (first["all"], first["without_mislabelled"])], [(12, 56, 8, 1), (0, 44, 4, 0)])

    @needs("browser", "node")
    def test_the_page_begins_with_its_verdict(self):
        def seen(*options):
            summary = self.evaluate(*options)["summary"]
            done = run("node", ROOT + "/tests/e2e/support/evaluation.mjs", self.path("pairs-evaluation.html"))
            self.assertEqual(done.returncode, 0, done.stderr)
            phone, tablet = json.loads(done.stdout)
            self.assertEqual((phone, phone["first"], phone["overflow"]), (tablet, summary[0], 0))
            return " ".join(summary), phone["red"]

        self.save("subject,capture,reference,impostor", [["ada", ADA_2, ADA, "yes"]] * 3 + [["bea", ELSA, BEA, ""], ["elsa", ELSA, ELSA, ""]])
        summary, red = seen("--column=impostor=")
        self.assertRegex(summary, "^More people are needed.* needs about [0-9]+ different people.* 4 of 5 travellers got through")
        self.assertEqual(red, [])
        summary, red = seen()
        self.assertEqual(red, ["3 of 3 known impostors got through.", "Impostors through"])
        self.assertIn("The face is not alike enough to the reference.", self.page())
        self.assertEqual(re.findall("<h2>(.*?)</h2>", self.page())[1], "Tries of known impostors that matched")

    def test_impostors_and_the_former_system_count_by_transaction(self):
        self.save("transaction,capture,former,impostor,reference", [[*row, ADA] for row in (
            (1, BEA, "fail", "yes"), (1, ADA_2, "fail", "yes"),
            (2, BEA, "fail", "yes"), (2, ELSA, "fail", "yes"), (2, BEA, "fail", "yes"), (2, ADA_2, "pass", "yes"),
            (3, ADA_2, "fail", ""), (3, BEA, "pass", ""), (4, BEA, "fail", ""), (4, ELSA, "pass", ""))])
        result = self.evaluate()
        self.assertEqual([result["runs"][0]["all"][key] for key in ("impostors", "impostors_through", "impostors_matched_later", "out_of_tries")], [2, 1, 1, 1])
        self.assertEqual(result["summary"][:2], ["1 of 2 known impostors got through.", "1 impostor matched at a later try, after the gate had stopped them."])
        self.assertEqual([(row["row"], row["traveller"]) for row in result["former_differs"]["rows"]], [(3, "MATCH"), (7, "NO_MATCH"), (11, "NO_MATCH")])
        self.assertEqual(result["former_through"], {"travellers": {"both": 1, "only_formerly": 1, "only_now": 0, "neither": 0},
                                                    "impostors": {"both": 0, "only_formerly": 1, "only_now": 1, "neither": 0}})

    def test_guards_judge_each_row_alone_at_its_site_and_on_its_day(self):
        guards = {"pictures": "unattended", "pad": "off", "attempts": {"limit": 1, "window": "1h"}, "max_frames": 2, "min_age": 7,
                  "max_reference_age": {0: "2y"}}
        estate = [{"site": "hall", "class": "lane", "count": 1}, {"site": "lo-wu", "class": "lane", "count": 1, "region": {"left": 0.95}}]
        self.write("policy.yaml", policy(purpose("gate", **guards), purpose("kiosk", operations=["compare", "enrol"], **guards), estate=estate))
        rows = [("NO_MATCH", BEA, ADA)] * 2 + [("MATCH", ADA_2, ADA)] * 6 + [
            ("NO_MATCH", ADA_2, BEA), ("CAPTURE_NOT_FRESH", ELSA, ELSA), ("MATCH", "group.jpg | " + ADA_2, ADA), ("NO_FACE", ADA_2, ADA, "Lo Wu"),
            ("MATCH", ADA_2, ADA, "", "31/01/2015", "01/02/2014", "1970-01-01"), ("REFERENCE_TOO_OLD", ADA_2, ADA, "", "31/01/2015", "01/02/2012"),
            ("UNDER_AGE", ADA_2, ADA, "", "31/01/2015", "", "01/02/2008")]
        for i, (expected, name) in enumerate([("MATCH", ADA_2)] * 6 + [("CAPTURE_NOT_FRESH", ADA)]):
            Path(self.path("copy%d.jpg" % i)).write_bytes(read(self.path(name)) + bytes(i + 1))
            rows.append((expected, "copy%d.jpg" % i, ADA))
        self.save("expected,capture,reference,site,captured,issued,born", rows)
        self.evaluate("--purpose=gate", "--second-purpose=kiosk")
        for side in ("", "second_"):
            self.assertEqual(self.answers(side), [row[0] for row in rows])

    def test_a_second_policy_shows_who_is_treated_differently(self):
        self.write("next.yaml", policy(purpose("gate", min_age=18, cases={"open": ["refer"], "keep": "1d"})))
        self.save("capture,reference,age", [[ADA_2, ADA, 30], [ADA_2, ADA, 12]])
        result = self.evaluate("--second-policy=next.yaml")
        self.assertEqual(result["second_differs"]["rows"], [{"row": 3, "capture": ADA_2, "result": "MATCH", "traveller": "MATCH", "second": "UNDER_AGE"}])
        self.assertEqual([each["all"]["cases"] for each in result["runs"]], [0, 1])

    def test_mistakes_are_explained(self):
        self.save("capture,reference", [["gone.jpg", ADA]])
        self.assertIn("these can be played: border-departure", self.printed(EXAMPLE, "--purpose=walk-through", status=2))
        self.assertIn('no column "site"', self.printed("--by=site", status=2))
        self.assertIn("--out", self.printed("--out=pairs.csv", status=6))
        self.assertIn("gone.jpg", self.printed(status=6))
        self.save("capture,reference", [["policy.yaml", ADA]])
        self.assertIn("no row could be played", self.printed(status=6))
        self.assertEqual(list(Path(self.dir).glob("pairs-*")), [])

    def test_no_signal_leaves_a_face(self):
        self.save("capture,reference", [[ADA_2, ADA]] * 2000)
        for how in (signal.SIGINT, signal.SIGKILL):
            with subprocess.Popen(self.command(), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, **self.where) as process:
                self.assertIn("10 % of 2000 pairs", process.stderr.readline())
                store, = Path(self.path("tmp")).glob("*/store/data.mdb")
                self.assertGreater(store.stat().st_size, 0)
                daemon = wait_for(lambda: run("pgrep", "-P", str(process.pid)).stdout.strip(), "the daemon")
                process.send_signal(how)
                self.assertEqual(process.wait(WAIT), 130 if how == signal.SIGINT else -how)
            wait_for(lambda: run("ps", "-o", "state=", "-p", daemon).stdout.strip() in ("", "Z"), "the daemon's end")
            self.assertFalse((store.parents[1] if how == signal.SIGINT else store).exists())


class RealServiceTest(Evaluated, Served):
    workers = 2
    # So lax a target lets some strangers of a short list match.
    rules = {"target_fmr": 0.01, "refer_fmr": 0.05, "poor_pictures": "compare"}
    policy = policy(purpose("gate", operations=["verify", "compare", "enrol", "extract"], **rules), yaml.safe_load(POLICY)["purposes"][1],
                    purpose("counter", operations=["compare", "read"], **rules), purpose("door"))

    def decide(self, name="gate", **request):
        if "reference" in request:
            return self.lane.call(MATCHING + "Compare", matching.CompareRequest(purpose=name, **request), matching.CompareResponse)
        return self.lane.call(MATCHING + "Verify", matching.VerifyRequest(purpose=name, gallery="people", **request), matching.VerifyResponse)

    def test_templates_need_the_right_to_extract(self):
        probe, denied = picture(self.ada[0]), (grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "")
        self.refused(*denied, self.decide, "door", subject_id="ada", probe=probe, return_template=True)
        self.refused(*denied, self.decide, "counter", reference=probe, probe=probe, return_templates=True)
        self.assertFalse(self.decide(reference=probe, probe=probe).HasField("probe_template"))

    def real_answers(self, capture, **claim):
        answer = self.decide(probe=picture(read(capture)), **claim)
        self.assertTrue(answer.basis.sample_id or not answer.band)
        return {common.DECISION_MATCH: "MATCH", common.DECISION_NO_MATCH: "NO_MATCH"}.get(answer.decision, "REFER"), answer

    @needs("data")
    def test_decisions_and_crossed_pairs_are_those_of_a_real_register_in_any_order(self):
        # The people of one studio resemble each other, so that neighbours change decisions.
        files = sorted(Path(DATA).resolve().glob("faces/london/*/*_neutral.jpg"))
        rows = [[file.parent.name, str(file).replace("neutral", "smiling"), file] for file in files]
        rows += [[file.stem, file, file] for file in sorted(Path(DATA).resolve().glob("faces/ontario/**/*.jpg"))[:14]]
        for subject, _, reference in rows:
            self.lane.enrol(subject, picture(read(reference)))
        self.daemon.stop()
        self.daemon = self.start()
        self.lane = Client(self, self.daemon.port, "lane")
        strangers, impostors = [], []
        for subject, capture, _ in rows[:12]:
            probe = common.Probe(template=self.real_answers(capture, subject_id=subject, return_template=True)[1].probe_template)
            crossed = [(self.decide(subject_id=row[0], probe=probe), row) for row in rows if row[0] != subject]
            strangers.append(sum(answer.decision == common.DECISION_MATCH for answer, _ in crossed))
            impostors += [[row[0], capture, row[2], "yes"] for answer, row in crossed if answer.decision != common.DECISION_NO_MATCH][:2]
        self.assertGreater(sum(strangers), 0)
        self.save("subject,capture,reference,impostor", rows + impostors)
        first = self.evaluate("--purpose=gate", "--second-purpose=counter")
        self.assertEqual([int(row["strangers_matched"]) for row in self.rows()[:12]], strangers)
        real = [(self.real_answers(capture, subject_id=subject)[0], self.real_answers(capture, reference=picture(read(reference)))[0])
                for subject, capture, reference, _ in impostors]
        self.assertEqual([(row["decision"], row["second_decision"]) for row in self.rows()[len(rows):]], real)
        self.save("subject,capture,reference,impostor", reversed(rows + impostors))
        self.assertEqual(self.evaluate("--purpose=gate", "--jobs=3")["runs"], first["runs"][:1])


class GatesTest(Evaluated, Served):
    """A word is a traveller, and a letter is a try.

    g: good, s: a stranger, e: an empty scene, n: a narrow miss of liveness, a: a clear attack, c: a child,
    t: torn, f: torn, empty and good frames, =: the request before once more.
    """

    workers = 1
    first = [purpose("gate", operations=["verify", "enrol"], pad="record", pad_room=1, raw_scores=True), yaml.safe_load(POLICY)["purposes"][1]]
    policy = policy(*first)

    def setUp(self):
        super().setUp()
        with Image.open(self.path(ADA_2)) as face:
            ImageOps.expand(ImageOps.crop(face, 25), 25).save(self.path("narrow.jpg"), quality=92)
            ImageOps.expand(ImageOps.expand(face, 20), 100, "grey").rotate(4).save(self.path("clear.jpg"), quality=92)
        good, stranger, narrow, clear = (read(self.path(name)) for name in (ADA, BEA, "narrow.jpg", "clear.jpg"))
        self.frames = {"g": [good], "c": [good], "s": [stranger], "e": [png(64, 64)], "n": [narrow], "a": [clear],
                       "t": [good[:3000]], "f": [good[:3000], b"", good]}
        # The threshold has twice the odds of this score, whichever networks the pack has.
        score = self.lane.verify("nobody", picture(narrow)).probe.liveness.raw.score
        usual = {"pad": "refer", "pad_room": 1, "pad_threshold": round(2 * score / (1 + score), 6), "max_frames": 3, "min_age": 7,
                 "attempts": {"limit": 5, "window": "1h"}, "cases": {"open": ["refer"], "keep": "1d", "refer_for": "1d"}}
        special = {"departure": {}, "two-attempts": {"attempts": {"limit": 2, "window": "1h"}}, "rejecting": {"pad": "reject"},
                   "kiosk": {"operations": ["compare", "enrol"], "cases": {"open": ["dead_end"], "keep": "1d"}}}
        self.daemon.stop()
        self.write("policy.yaml", policy(*self.first, *(purpose(name, **usual | more) for name, more in special.items())))
        self.daemon = self.start()
        self.serial = 0

    def file(self, data):
        """Bytes behind the picture make each file another request."""
        self.serial += 1
        Path(self.path(str(self.serial))).write_bytes(data and data + bytes(self.serial))
        return str(self.serial)

    def log(self, word):
        reference, rows = self.file(self.ada[1]), []
        for letter in word:
            rows.append(rows[-1] if letter == "=" else [word, word, reference, ";".join(map(self.file, self.frames[letter])), 5 if letter == "c" else 30])
        return rows

    def cross(self, gate, name, rows):
        """Follows the service's steps. Returns each with the answer's name."""
        subject, reference, steps = name + rows[0][2], picture(read(self.path(rows[0][2]))), []
        if name != "kiosk":
            gate.enrol(subject, reference)
        for *_, files, age in rows:
            images = [{"data": read(self.path(file))} for file in files.split(";")]
            probe = {"frames": {"frames": [{"image": image} for image in images]}} if images[1:] else {"image": images[0]}
            try:
                answer = send(gate, "Enrol" if name == "kiosk" else "Verify", purpose=name, gallery="people", subject_id=subject, age={"years": age},
                              probe=probe, reference=probe, document={"picture": reference})
            except grpc.RpcError as error:
                return steps + [("CALL_OFFICER", told(error)[0])]
            face = answer.comparison if name == "kiosk" else answer
            steps.append((named(answer.next, "step"), named(face, "reason" if face.reason else "decision")))
            if answer.next.step != common.STEP_CAPTURE_AGAIN:
                break
        return steps

    def compare(self, words, *names):
        """Returns who gets through under each of two purposes."""
        logs, real = {word: self.log(word) for word in words.split()}, {name: {} for name in names}
        self.save("subject,transaction,reference,capture,age", sum(logs.values(), []))
        runs = self.evaluate("--purpose=" + names[0], "--second-purpose=" + names[1])["runs"]
        for word, rows in logs.items():
            # All travellers have one face, and an endpoint counts its attempts. So each gets an endpoint.
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + rows[0][2]), "biomatch://example/hall/lane/" + rows[0][2])
            gate = Client(self, self.daemon.port, rows[0][2])
            for name, side in zip(names, ("", "second_")):
                steps = self.cross(gate, name, rows)
                played = [(row[side + "step"], answer) for row, answer in zip(self.rows(), self.answers(side)) if row["subject"] == word and row[side + "step"]]
                self.assertEqual(played, steps, (name, word))
                real[name][word] = steps[-1]
        for figures, ends in zip(runs, real.values()):
            self.assertEqual(figures["all"]["stopped"], Counter(result for step, result in ends.values() if step != "GO_ON"))
            self.assertEqual(figures["all"]["cases"], sum(step == "WAIT_FOR_CASE" for step, _ in ends.values()))
        return [" ".join(word for word, (step, _) in ends.items() if step == "GO_ON") for ends in real.values()]

    def test_each_traveller_takes_the_steps_of_a_real_gate(self):
        self.assertEqual(self.compare("ag nsg esg eeeg s=g e===eg e====eg tg f cg", "departure", "two-attempts"),
                         ["nsg esg s=g e===eg f", "esg s=g e===eg f"])
        self.assertEqual(self.compare("ag ng sss eee c", "rejecting", "kiosk"), ["", "ng"])


if __name__ == "__main__":
    unittest.main()
