#!build/venv/bin/python3 -B
# Tier: quick
"""What the command line says about mistakes, and what it does with folders."""
import json
import os
import re
import shutil
import signal
import subprocess
import unittest

from PIL import Image

import support  # noqa: F401
from harness import BUILD, ROOT, WAIT, help_of, moved_clock, needs, run, wait_for
from served import GROUP, PEOPLE, Served, picture, read
from sharing import own_daemon, shares_daemon


def biomatch(*command):
    return run(BUILD + "/biomatch", *command)


class HelpTest(unittest.TestCase):
    def test_groups(self):
        for command, status, stream in (((), 2, "stderr"), (("--help",), 0, "stdout"), (("gallery",), 2, "stderr"),
                                        (("gallery", "--help"), 0, "stdout"), (("help", "gallery"), 0, "stdout")):
            done = biomatch(*command)
            self.assertEqual(done.returncode, status, command)
            self.assertIn("gallery create", getattr(done, stream))
            self.assertEqual("cert ca" in getattr(done, stream), "gallery" not in command)
        self.assertEqual(biomatch("--version").stdout, biomatch("version").stdout)
        self.assertEqual(biomatch("help", "gallery", "create").stdout, biomatch("gallery", "create", "--help").stdout)
        self.assertIn("\n  biomatch gallery create residents\n", biomatch("gallery", "create", "--help").stdout)

    def test_first_commands(self):
        first, *others = ([line[2:28].strip() for line in part.splitlines()[1:]] for part in biomatch("--help").stdout.split("\n\n")[1:-1])
        self.assertEqual(first[0], "try")
        self.assertLessEqual(len(first), 8)
        self.assertLessEqual(max(map(len, others)), 25)

    def test_short_help(self):
        names = re.findall(r"^  ([a-z-]+(?: [a-z-]+)?)  ", help_of("biomatch"), re.M)
        lines = {"biomatch " + words for name in names for words in (name, name.split()[0])}
        for line in sorted(lines | {"biomatch", "biomatchd", "biomatch-osia", "biomatch-mosip"}):
            program, *words = line.split()
            done = run(BUILD + "/" + program, *words, "-h", env={**os.environ, "ASAN_OPTIONS": "detect_leaks=0"})
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn("Usage: " + line, done.stdout)
        for script, usage in ("fetch-models", "biomatch-fetch-models [FILE]"), ("install-bundle", "install KEYRING"):
            self.assertIn(usage, run(ROOT + "/scripts/" + script, "-h").stdout)

    def test_other_words_lead_to_the_command(self):
        for words, first in {"restore": "biomatchd --restore", "restroe": "biomatchd --restore", "--fsck": "biomatchd --fsck",
                             "import": "biomatch enrol", "enroll": "biomatch enrol", "subject import": "biomatch enrol",
                             "revoke": "biomatch cert revoke", "help promote": "biomatch standby promote",
                             "delete": "biomatch subject delete", "remove": "biomatch subject delete",
                             "gallery remove": "biomatch gallery delete", "stop": "systemctl stop biomatchd"}.items():
            done = biomatch(*words.split())
            self.assertEqual((done.returncode, done.stdout), (2, ""), words)
            self.assertIn("did you mean:\n  %s  " % first, done.stderr)

    def test_mistakes(self):
        for command, said in ((("idnetify",), "no command 'idnetify'; did you mean 'identify'?"),
                              (("gallery", "crate"), "no command 'gallery crate'; did you mean 'gallery create'?"),
                              (("nonsense",), "no command 'nonsense'\n"),
                              (("health", "--crt=x"), "no option --crt; did you mean --cert?"),
                              (("enrol", "people"), "it takes GALLERY SUBJECT FILE, or GALLERY FOLDER"),
                              (("enrol", "a", "b", "--captured=soon"), '--captured: "soon" is not a time'),
                              (("verify", "a", "b", "c.jpg", *["--image=d.jpg"] * 5), "at most 5 frames"),
                              (("compare", "a.jpg", "b.jpg"), "'biomatch try' starts one"),
                              (("health",), "Give --target=HOST:PORT, BIOMATCH_TARGET or a profile")):
            done = biomatch(*command)
            self.assertEqual(done.returncode, 2, command)
            self.assertIn(said, done.stderr)


@shares_daemon
class ConnectionTest(Served):
    workers = 1

    def health(self, *options, **environment):
        done = run(BUILD + "/biomatch", "health", *options, env={**os.environ, "HOME": self.dir, **environment})
        return done.returncode, done.stdout + done.stderr

    def test_profiles(self):
        where = {"target": "localhost:%d" % self.daemon.port, "ca": "../../pki/ca.pem", "cert": "../../pki/lane.pem",
                 "key": "../../pki/lane.key"}
        os.makedirs(self.path(".config/biomatch"))
        self.write(".config/biomatch/profiles.yaml", "default:\n%sgone:\n  target: localhost:1\nbad:\n  colour: red\n"
                   % "".join("  %s: %s\n" % pair for pair in where.items()))
        self.assertEqual(self.health()[0], 0)
        self.assertEqual(self.health("--profile=default", "--target=localhost:1")[0], 5)
        for options, said in ((["--profile=other"], "has no profile other"), (["--profile=gone"], "which certificate"),
                              (["--profile=bad"], 'profiles.yaml:9: a profile has target')):
            status, text = self.health(*options)
            self.assertEqual(status, 2)
            self.assertIn(said, text)

    def test_causes(self):
        pki = ["--target=localhost:%d" % self.daemon.port, "--cert=" + self.path("pki/lane.pem"), "--key=" + self.path("pki/lane.key")]
        self.assertRegex(self.health(*pki, "--ca=/nope.pem")[1], "/nope.pem: No such file or directory")
        late = run(BUILD + "/biomatch", "health", *pki, "--ca=" + self.path("pki/ca.pem"), env=os.environ | moved_clock("+3y"))
        self.assertRegex(late.stderr, r"expired \(valid from 20..-.*Z to 20..-.*Z, this clock says 20..-")
        self.assertIn("cannot read %s: No such file" % self.path("none.pem"),
                      biomatch("cert", "endpoint", self.path("none"), self.path("x"), "biomatch://example/hall/lane/1").stderr)

    @needs("root")
    def test_files_made_under_sudo(self):
        """They belong to whoever called it, where they may write; the service's own directory stays root's."""
        theirs, roots = self.path("theirs"), self.path("roots")
        os.chmod(self.dir, 0o755)
        for directory, owner in ((theirs, 65534), (roots, 0)):
            os.mkdir(directory, 0o755)
            os.chown(directory, owner, owner)
            done = run(BUILD + "/biomatch", "cert", "endpoint", self.path("pki/ca"), directory + "/lane", "biomatch://example/hall/lane/1",
                       env={**os.environ, "SUDO_UID": "65534", "SUDO_GID": "65534"})
            self.assertEqual(done.returncode, 0, done.stderr)
            for name, mode in (("lane.key", 0o600), ("lane.pem", 0o644)):
                found = os.stat(os.path.join(directory, name))
                self.assertEqual((found.st_uid, found.st_gid, found.st_mode & 0o777), (owner, owner, mode))

    def test_certificates_have_names(self):
        """By which a person chooses one in a browser."""
        self.assertRegex(run("openssl", "x509", "-noout", "-subject", "-in", self.path("pki/lane.pem")).stdout, "CN ?= ?hall/lane/1")


@shares_daemon
class AnnotateTest(Served):
    workers = 1

    def asks(self, *command):
        return run(BUILD + "/biomatch", *command, "--purpose=gate", *self.client_options(self.daemon.port, "lane", host="localhost"))

    def colours(self, name):
        """The colour of the bar with the decision, and how much of the rest has it: boxes and landmarks."""
        with Image.open(self.path(name)) as image:
            pixels = image.convert("RGB")
        bar = pixels.getpixel((2, 2))
        rest = pixels.crop((0, 56, pixels.width, pixels.height))
        return bar, sum(pixel == bar for pixel in rest.getdata()), pixels.size

    def test_annotate(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        ada, stranger = PEOPLE + "/ada/02.jpg", PEOPLE + "/bea/01.jpg"
        for name, status, command in (("match.png", 0, ("verify", "people", "ada", ada)),
                                      ("no.png", 1, ("verify", "people", "ada", stranger)),
                                      ("both.png", 0, ("compare", ada, PEOPLE + "/ada/01.jpg")),
                                      ("seen.png", 0, ("analyse", ada, "--json"))):
            done = self.asks(*command, "--annotate=" + self.path(name))
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertGreater(self.colours(name)[1], 200, name)
        self.assertEqual(self.colours("match.png")[0], self.colours("both.png")[0])
        self.assertNotEqual(self.colours("match.png")[0], self.colours("no.png")[0])
        self.assertGreater(self.colours("both.png")[2][0], 1.5 * self.colours("match.png")[2][0])

    @own_daemon
    def test_pipes(self):
        """The picture is read for the call, and again for the drawing."""
        os.mkfifo(self.path("fifo"))
        line = 'cat "$0" > "$1" & exec "$2" compare "$1" <(cat "$0") "${@:3}"'
        done = run("bash", "-c", line, PEOPLE + "/ada/01.jpg", self.path("fifo"), BUILD + "/biomatch", "--annotate=" + self.path("both.png"),
                   "--purpose=gate", *self.client_options(self.daemon.port, "lane"))
        self.assertIn("MATCH", done.stdout, done.stderr)
        self.assertTrue(os.path.getsize(self.path("both.png")))
        self.assertIn("Is a directory", self.asks("analyse", self.dir).stderr)
        self.assertIn("scale it down", self.asks("analyse", "/dev/zero").stderr)

    @own_daemon
    def test_the_daemon_waits_for_no_pipe(self):
        for name in ("pki/server.pem", "policy.yaml"):
            os.mkfifo(self.path("fifo"))
            os.replace(self.path("fifo"), self.path(name))
            done = self.ask_for(self.daemon, "reload")
            self.assertIn("it is a pipe", done.stdout + done.stderr)
        for config in ("biomatchd.yaml", "policy.yaml"):
            self.assertIn("it is a pipe", run(BUILD + "/biomatchd", "--config", self.path(config), "--check-config").stderr)

    def test_the_limits_of_the_service_are_named(self):
        self.assertIn("at most 16 galleries", self.asks("identify", *("g%d" % n for n in range(100)), PEOPLE + "/ada/01.jpg").stderr)
        self.assertIn("at most 5000 subjects", self.asks("expect", "flight", *map(str, range(5001))).stderr)

    def test_scores_beyond_the_calibration(self):
        ada = PEOPLE + "/ada/02.jpg"
        strangers = "".join(self.asks("compare", ada, f"{PEOPLE}/{name}/01.jpg").stdout for name in sorted(os.listdir(PEOPLE))[1:5])
        self.assertRegex(strangers, r"\nscore .*, usual for a stranger\n")
        self.assertRegex(self.asks("compare", ada, PEOPLE + "/ada/01.jpg").stdout, r"\nscore .*, reached by at most \S+ of strangers\n")

    def test_what_cannot_be_drawn(self):
        self.write("there.png", "mine")
        done = self.asks("analyse", PEOPLE + "/ada/02.jpg", "--annotate=" + self.path("there.png"))
        self.assertEqual(done.returncode, 6)
        self.assertIn("File exists", done.stderr)
        self.assertEqual(read(self.path("there.png")), b"mine")
        self.assertEqual(self.asks("extract", PEOPLE + "/ada/02.jpg", self.path("ada.template")).returncode, 0)
        done = self.asks("compare", PEOPLE + "/ada/02.jpg", self.path("ada.template"), "--annotate=" + self.path("new.png"))
        self.assertEqual(done.returncode, 6)
        self.assertFalse(os.path.exists(self.path("new.png")))


class FolderTest(Served):
    workers = 2

    def lane_asks(self, *command):
        return [BUILD + "/biomatch", *command, "--purpose=gate", *self.client_options(self.daemon.port, "lane", host="localhost")]

    def enrol(self, name="faces", status=0):
        done = run(*self.lane_asks("enrol", "people", self.path(name)))
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def put(self, name, source=PEOPLE + "/ada/01.jpg"):
        os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
        shutil.copy(source, self.path(name))

    def test_nothing_is_no_success(self):
        os.mkdir(self.path("faces"))
        self.assertIn("the folder has no files", self.enrol(status=6))
        self.put("faces/flat.jpg")
        self.put("faces/deep/er/01.jpg")
        self.assertIn("no file is in a subject's folder, as in FOLDER/SUBJECT/PICTURE; 2 elsewhere", self.enrol(status=6))

    def test_outcomes(self):
        self.put("faces/ada/01.jpg")
        self.assertIn("created      1", self.enrol())
        self.put("faces/crowd/01.jpg", GROUP)
        self.put("faces/flat.jpg")
        self.write("faces/crowd/notes.txt", "not a picture")
        said = self.enrol(status=4)
        for line in ("done before  1", "referred     1: they need another picture", "1 SEVERAL_FACES: several faces",
                     "refused      1: correct them", "1 IMAGE_FORMAT: the file is not JPEG", "left out     1 files"):
            self.assertIn(line, said)
        self.assertRegex(self.enrol(status=4), r"done before +1\nduplicate +0\nreferred +1")
        os.unlink(self.path("faces/flat.jpg"))
        os.unlink(self.path("faces/crowd/notes.txt"))
        self.enrol(status=3)

    def test_interrupted(self):
        self.put("faces/ada/01.jpg")
        self.enrol()
        for name in "bea", "fay":
            self.put("faces/%s/01.jpg" % name, PEOPLE + "/%s/01.jpg" % name)
        workers, asked = self.daemon.workers(), self.daemon.metrics()["biomatch_audit_entries_total"]
        for worker in workers:  # so that no face is read before the signal is there
            os.kill(worker, signal.SIGSTOP)
        process = subprocess.Popen(self.lane_asks("enrol", "people", self.path("faces"), "--jobs=1"), text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        wait_for(lambda: self.daemon.metrics()["biomatch_audit_entries_total"] > asked, "the first question")
        process.send_signal(signal.SIGINT)
        for worker in workers:
            os.kill(worker, signal.SIGCONT)
        out, err = process.communicate(timeout=WAIT)
        self.assertEqual(process.returncode, 130, out + err)
        self.assertRegex(out, r"not done +\d+: run the same command again to go on")
        self.assertRegex(self.enrol(), r"created +2\ndone before +1")

    def test_identify(self):
        self.put("faces/ada/01.jpg")
        self.enrol()
        self.put("seen/one.jpg", PEOPLE + "/ada/02.jpg")
        done = run(*self.lane_asks("identify", "people", self.path("seen")))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("MATCH      one.jpg  ada\n", done.stdout)
        self.put("seen/deeper/two.jpg", PEOPLE + "/bea/01.jpg")
        done = run(*self.lane_asks("identify", "people", self.path("seen")))
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("2 files: 1 MATCH, 1 NO_MATCH, 0 REFER, 0 failed, 0 not done", done.stdout)
        done = run(*self.lane_asks("identify", "people", self.path("seen"), "--json"))
        self.assertEqual({line["file"] for line in map(json.loads, done.stdout.splitlines())}, {"one.jpg", "deeper/two.jpg"})

    def test_only_a_terminal_gets_the_meaning_of_a_band(self):
        self.put("faces/ada/01.jpg")
        self.enrol()
        meaning = "as alike as two pictures of one person usually are"
        for words, piped, shown in ((("identify", "people"), r" MATE +\S+\n\Z", r" MATE +\S+\n\nMATE: %s\n\Z" % meaning),
                                    (("verify", "people", "ada"), r"\nband +MATE\n\w", r"\nband +MATE\n +%s\n\w" % meaning)):
            command = self.lane_asks(*words, PEOPLE + "/ada/01.jpg")
            self.assertRegex(run(*command).stdout, piped)
            screen, terminal = os.openpty()
            with open(screen, "rb", 0) as reading, open(terminal, "wb", 0) as writing:
                subprocess.run(command, stdout=writing, check=True, timeout=WAIT)
                writing.write(b"end\n")
                self.assertRegex(b"".join(iter(reading.readline, b"end\r\n")).decode().replace("\r", ""), shown)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
