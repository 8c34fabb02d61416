#!build/venv/bin/python3 -B
# Tier: quick
"""`biomatch try` without a browser: its start and end, who may use it, and the lines that it prints."""
import contextlib
import hashlib
import http.client
import io
import os
import shutil
import signal
import sys
import unittest
from pathlib import Path

import yaml
from PIL import Image

import support  # noqa: F401
from harness import BUILD, ROOT, WAIT, needs, run, wait_for
from tried import SAMPLES, TRY, Tried

ADA = SAMPLES / "people/ada"


def family(pid):
    """The process, and all below it."""
    return [pid, *(each for child in run("pgrep", "-P", str(pid)).stdout.split() for each in family(int(child)))]


def of_process(pid, name):
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return Path(f"/proc/{pid}/{name}").read_bytes()
    return b""


def field(number, value):
    """A protobuf field of text, bytes or a message, with its length in three bytes."""
    return bytes([number << 3 | 2, len(value) & 127 | 128, len(value) >> 7 & 127 | 128, len(value) >> 14]) + value


class TryTest(Tried):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.secret = cls.about["url"].split("#")[1]
        shutil.copy(ADA / "01.jpg", cls.dir / "a.jpg")
        shutil.copy(ADA / "02.jpg", cls.dir / "b.jpg")

    def request(self, path, body=b"", method="POST", **headers):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.about["port"], timeout=WAIT)) as connection:
            connection.request(method, path, body, {"Authorization": "Bearer " + self.secret, **headers})
            response = connection.getresponse()
            response.body = response.read()
            return response

    def command(self, *command, status=0, **environment):
        done = run(*command, env=self.environment | environment, cwd=self.dir)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def save(self, client, name):
        (self.dir / name).write_text(next(each["program"] for each in self.about["clients"] if each["name"] == client))
        return str(self.dir / name)

    def test_the_folder_is_private_and_the_pack_is_named(self):
        folder = self.home / ".local/share/biomatch/try"
        self.assertEqual((self.about["folder"], folder.stat().st_mode & 0o777), (str(folder), 0o700))
        self.assertEqual(self.about["pack"], "faceplugin-0.0.1")
        self.assertIn("SFace could not be fetched, so the pack faceplugin is used", self.said.read_text())
        self.assertIn(f"'biomatch packs --liveness={folder}/packs/faceplugin-0.0.1' adds them", self.said.read_text())

    def test_the_purposes_of_a_rate_differ_only_in_what_they_store(self):
        purposes = {each["name"]: each for each in yaml.safe_load(Path(self.about["folder"], "policy.yaml").read_text())["purposes"]}
        for rate in self.about["rates"]:
            plain, staffed = purposes[rate["purpose"]], purposes[rate["staffed"]]
            self.assertEqual({key for key in plain | staffed if plain.get(key) != staffed.get(key)}, {"name", "operations", "galleries", "keep_image", "cases"})
            self.assertFalse({"keep_image", "cases"} & plain.keys())
        self.assertEqual(self.about["rates"][2]["purpose"], "trial", "the terminal's lines have the rate at which the page begins")

    def test_it_serves_the_whole_officers_page(self):
        for file in Path(ROOT, "src/daemon/officers").iterdir():
            if file.suffix in (".js", ".css"):
                shared = Path(ROOT, "src/base/style.css").read_bytes() if file.suffix == ".css" else b""
                self.assertTrue(self.request("/officers/" + file.name, method="GET").body.startswith(shared + file.read_bytes()), file.name)

    def test_only_its_own_page_may_call(self):
        for path in ("/about", "/preview", "/lane/1", "/biomatch.v1.AdminService/ListGalleries", "/officers/biomatch.v1.CaseService/ListCases"):
            for headers, status in (({"Authorization": ""}, 401), ({"Authorization": "Bearer " + "0" * 32}, 401),
                                    ({"Authorization": "Bearer " + self.secret[:-1]}, 401), ({"Origin": "null"}, 403),
                                    ({"Origin": "http://127.0.0.1:1"}, 403), ({"Host": "localhost.example.org"}, 421)):
                self.assertEqual(self.request(path, **headers).status, status, (path, headers))
            self.assertEqual(self.request(path, method="GET").status, 404)
        self.assertEqual(self.request("/about", Host="localhost:9", Origin="http://localhost:9").status, 200, "as through ssh")
        page = self.request("/", method="GET")
        self.assertIn("frame-ancestors 'none'", page.headers["Content-Security-Policy"])
        self.assertNotIn(self.secret, str(page.headers) + page.body.decode())

    def test_it_listens_at_two_ports_of_loopback(self):
        # The daemon hides its descriptors from its own user, so its log is asked for the operators' port.
        self.assertIn('"ops_port":"0"', Path(self.about["folder"], "biomatchd.log").read_text())
        listening = [line.split()[1] for line in Path("/proc/net/tcp").read_text().splitlines() if line.split()[3] == "0A"]
        for port in (self.about["port"], int(self.about["target"].split(":")[1])):
            self.assertIn("0100007F:%04X" % port, listening)

    def test_a_second_start_opens_the_page_without_the_secret_in_arguments(self):
        (self.dir / "browser").write_text(f'printf %s "$*" >{self.dir}/new && mv {self.dir}/new {self.dir}/opened')
        printed = self.command(*TRY, BROWSER=f"sh {self.dir}/browser")
        for part in (self.about["url"], "running already", "Your browser opens", *(each["lines"] for each in self.about["clients"])):
            self.assertIn(part, printed)
        wait_for((self.dir / "opened").exists, "the browser")
        opened = Path((self.dir / "opened").read_text())
        self.assertIn(self.about["url"], opened.read_text())
        self.assertEqual(opened.stat().st_mode & 0o777, 0o600)
        for pid in family(self.process.pid):
            self.assertNotIn(self.secret.encode(), of_process(pid, "cmdline"))

    def test_without_a_browser_it_says_what_to_do(self):
        self.assertIn("ssh -N -L {0}:127.0.0.1:{0} ".format(self.about["port"]), self.command(*TRY, SSH_CONNECTION="yes"))
        self.assertIn("Open this private address", self.command(*TRY, BROWSER="no-such-browser"))
        self.assertIn("Open this private address", self.command(*TRY, "--no-browser", BROWSER="true"))

    def test_refusals_name_the_next_step(self):
        before = sorted(self.home.iterdir())
        self.assertIn("has other files in it; name a new folder", self.command(*TRY, self.home, status=6))
        self.assertEqual(sorted(self.home.iterdir()), before)
        self.assertIn("Not a directory; name another folder", self.command(*TRY, "a.jpg", status=6))
        self.assertIn("in use; choose another port", self.command(*TRY, "refused", "--port=%d" % self.about["port"], status=6))
        self.assertIn("no pack is called other", self.command(*TRY, "refused", "--pack=other", status=6))

    def test_it_ends_with_its_daemon_and_keeps_its_data(self):
        def shell(about, command):
            return self.command("sh", "-ec", about["clients"][0]["lines"].replace("compare a.jpg b.jpg", command))

        process, first, _ = self.start("other", "--pack=faceplugin")
        shell(first, "enrol trial ada a.jpg")
        processes = family(process.pid)
        self.assertGreater(len(processes), 2)
        process.kill()
        process.wait(WAIT)
        wait_for(lambda: not any(of_process(pid, "cmdline") for pid in processes), "the end of the daemon and its workers")
        (self.dir / "other").rename(self.dir / "moved")
        self.assertIn("keeps its pack, faceplugin-0.0.1", self.command(*TRY, "moved", "--pack=sface", status=6))
        # The policy of an earlier start, which would refuse the trial's certificate, does not stay in force.
        former = (self.dir / "moved/policy.yaml").read_text().replace("deployment: trial", "deployment: former")
        (self.dir / "moved/store/policy.in-force").write_text("# sha256 %s\n%s" % (hashlib.sha256(former.encode()).hexdigest(), former))
        process, second, said = self.start("moved")
        self.assertNotEqual(first["url"].split("#")[1], second["url"].split("#")[1])
        self.assertRegex(shell(second, "verify trial ada b.jpg"), r"\bMATCH")
        os.kill(family(process.pid)[1], signal.SIGKILL)
        self.assertEqual(process.wait(WAIT), 6)
        self.assertIn("the service has ended (Killed)", said.with_name("out").read_text())

    def test_bad_requests_fail_alone(self):
        for path, reason in (("/preview", "IMAGE_CORRUPT"), ("/lane/1", "MESSAGE_MALFORMED"), ("/biomatch.v1.MatchingService/Compare", "MESSAGE_MALFORMED")):
            self.assertEqual(self.request(path, b"\xff" * 100).headers["Biomatch-Reason"], reason)
        self.assertEqual(self.request("/biomatch.v1.MatchingService/Other").status, 422)

    def test_a_preview_is_reduced_and_upright(self):
        picture, saved = Image.new("RGB", (3102, 200), "blue"), io.BytesIO()
        picture.paste("red", (0, 0, 100, 100))
        picture.save(saved, "TIFF")
        shown = Image.open(io.BytesIO(self.request("/preview", saved.getvalue()).body))
        self.assertEqual((shown.size, shown.getpixel((49, 49)), shown.getpixel((49, 50))), ((1551, 100), (255, 0, 0), (0, 0, 255)))

    def test_the_lane_is_one_stream_of_the_newest_page(self):
        frame = field(1, b"trial") + field(2, b"trial") + field(4, b"front") + field(6, field(1, (ADA / "01.jpg").read_bytes()))
        for stream, number in ((10, 1), (10, 2), (11, 1)):
            self.assertRegex(self.request(f"/lane/{stream}", frame).body, rb"(?s)\0\0\0.\n.\x08%c" % number)
        self.assertEqual(self.request("/lane/10", frame).headers["Biomatch-Reason"], "LANE_TAKEN")
        self.assertEqual(self.request("/lane/11").status, 200)
        self.assertEqual(self.request("/lane/12", frame).status, 200, "and the trial has to end while this stream is open")

    @needs("browser")
    def test_the_lines_for_curl(self):
        self.assertIn('"decision":"DECISION_MATCH"', self.command("sh", "-ec", self.about["clients"][1]["lines"]))

    def test_the_lines_for_the_shell(self):
        self.assertRegex(self.command("sh", "-ec", self.about["clients"][0]["lines"]), r"\bMATCH")

    def test_the_lines_for_python(self):
        self.assertEqual(self.command(sys.executable, "-B", self.save("Python", "compare.py"), PYTHONPATH=ROOT + "/clients/python"), "DECISION_MATCH\n")

    @needs("node", "release")
    def test_the_lines_for_node(self):
        shutil.copytree(ROOT + "/clients/node", self.dir / "node_modules/biomatch")
        self.assertEqual(self.command("node", self.save("Node", "compare.mjs"), NODE_PATH=ROOT + "/build/node/node_modules"), "DECISION_MATCH\n")

    @needs("go", "release")
    def test_the_lines_for_go(self):
        self.command(ROOT + "/scripts/client-go", "go", "build", "-o", self.dir / "compare", self.save("Go", "compare.go"))
        self.assertEqual(self.command("./compare"), "DECISION_MATCH\n")

    @needs("release")
    def test_the_lines_for_c(self):
        libraries = self.command("pkg-config", "--libs", ROOT + "/config/biomatch.pc").split()
        self.command("cc", "-Wall", "-Werror", f"-I{ROOT}/include", f"-I{BUILD}/../gen", self.save("C", "compare.c"), f"-L{BUILD}/lib", *libraries)
        self.assertEqual(self.command("./a.out"), "DECISION_MATCH\n")


if __name__ == "__main__":
    unittest.main(verbosity=2)
