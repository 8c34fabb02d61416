#!build/venv/bin/python3 -B
# Needs: browser, node
# Build: release
"""The page of `biomatch try` in Chromium with a fake camera. This makes the pictures; try.mjs has the scenes.

With LOOKS=FOLDER, it saves a screenshot of each scene at 390, 768 and 1,400 pixels, light and dark.
"""
import shutil
import subprocess
import unittest

from PIL import Image

import support  # noqa: F401
from harness import ROOT, WAIT, run
from heic import save_heic
from tried import SAMPLES, TRY, Tried


def person(name):
    return Image.open(SAMPLES / f"people/{name}.jpg")


class TryPageTest(Tried):
    def make_pictures(self):
        ada, exif = person("ada/02"), Image.Exif()
        exif[0x112] = 6  # the orientation of a phone that is held upright
        ada.rotate(90, expand=True).save(self.dir / "turned.jpg", exif=exif, quality=95)
        save_heic(ada.crop((0, 0, 416, 592)), self.dir / "phone.heic")
        (self.dir / "large.jpg").write_bytes((self.dir / "turned.jpg").read_bytes() + bytes(51 << 20))
        for name in ("ada", "bea"):
            shutil.copy(SAMPLES / f"people/{name}/01.jpg", self.dir / f"{name}.jpg")
        for name, copy in (("iris", "a.jpg"), ("fay", "b.jpg")):
            shutil.copy(SAMPLES / f"people/{name}/01.jpg", self.dir / copy)
        Image.new("RGB", (400, 300), "skyblue").save(self.dir / "sky.png")

    def make_film(self, name, with_stranger):
        """Ada is at the camera, and a stranger may be behind her. Returns the last frame."""
        with open(self.dir / name, "wb") as film:
            film.write(b"YUV4MPEG2 W800 H450 F4:1 Ip A1:1 C420jpeg\n")
            for step in range(20):
                frame = Image.new("RGB", (800, 450), "slategray")
                frame.paste(person("ada/02").resize((312, 448)), (220 + step, 0))
                if with_stranger:
                    frame.paste(person("lena/01").resize((180, 238)), (620 - step, 60))
                luma, blue, red = frame.convert("YCbCr").split()
                film.write(b"FRAME\n" + luma.tobytes() + blue.reduce(2).tobytes() + red.reduce(2).tobytes())
        return frame

    def make_folder(self):
        folder = self.dir / "My photos"
        shutil.copytree(SAMPLES / "people", folder)
        for name in ("<img src=x onerror=alert(1)>\n\u202e'\".jpg", "長" * 80 + ".jpg", ".hidden.jpg"):
            (folder / name).write_bytes((self.dir / "ada.jpg").read_bytes() + name.encode())
        shutil.copy(self.dir / "bea.jpg", folder / "copy.jpg")
        for name in ("phone.heic", "two.jpg", "sky.png"):
            shutil.copy(self.dir / name, folder)
        (folder / "notes.txt").write_text("no picture " * 20)
        (folder / "half.jpg").write_bytes((self.dir / "ada.jpg").read_bytes()[:5000])
        (folder / "z\udcfc").mkdir()  # a name in Latin-1
        for number in range(109):  # more than a browser lists at once
            (folder / f"zero-{number}").touch()

    def test_the_page(self):
        self.make_pictures()
        self.make_film("camera.y4m", False)
        self.make_film("two.y4m", True).save(self.dir / "two.jpg", quality=95)
        self.make_folder()
        self.assertEqual(run(*TRY, env=self.environment | {"BROWSER": "true"}).returncode, 0)
        subprocess.run(["node", ROOT + "/tests/e2e/support/try.mjs", self.about["folder"] + "/open.html", str(self.process.pid), str(WAIT)],
                       cwd=self.dir, check=True, timeout=5 * WAIT)
        self.assertEqual(self.process.wait(WAIT), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
