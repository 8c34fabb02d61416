"""People who do not exist, and their templates under a service's own seal."""
import hashlib
import os
import struct
import time

import numpy as np
import yaml
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from dumps import framed, seal
from harness import BUILD, PACK, dimension, run
from messages import common, dump
from served import Client, read

DIM = dimension()


class Seal:
    """Makes and reads the templates of a store key's service."""

    def __init__(self, key_file, pack=PACK):
        self.cipher = AESGCM(HKDF(hashes.SHA256(), 32, None, b"biomatch store v1 aead 2").derive(read(key_file)[:32]))
        manifest = yaml.load(read(pack + "/manifest.yaml"), yaml.CSafeLoader)
        self.model = "%s/%s" % (manifest["name"], manifest["version"])
        self.digest = hashlib.sha256(b"".join(
            bytes.fromhex(model["sha256"]) + b"%dx%d %d %.9g %.9g\n" % (
                model["width"], model["height"], ("bgr", "rgb", "grey").index(model["colour"]), model["mean"], model["scale"])
            for model in map(manifest.get, ("detector", "landmarks", "embedding")))).digest()

    def probe(self, face, recognisability=1.0):
        nonce = os.urandom(12)
        plain = unit(face).astype("<f4").tobytes() + struct.pack("<f", recognisability)
        return common.Probe(template=common.Template(model=self.model, data=nonce + self.cipher.encrypt(nonce, plain, self.digest)))

    def face(self, template):
        return np.frombuffer(self.cipher.decrypt(template.data[:12], template.data[12:], self.digest), "<f4")[:DIM].astype(float)


def unit(faces):
    return faces / np.linalg.norm(faces, axis=-1, keepdims=True)


class Crowd:
    """People whose strangers score about `share`, and who differ in so many dimensions."""

    def __init__(self, share, dimensions=100, seed=1, middle=None):
        self.chance, self.share = np.random.default_rng(seed), share
        first = self.chance.normal(size=DIM) if middle is None else middle
        axes = np.linalg.qr(np.column_stack([first, self.chance.normal(size=(DIM, dimensions))]))[0].T
        self.middle, self.axes = unit(first), axes[1:]

    def people(self, n):
        own = unit(self.chance.normal(size=(n, len(self.axes)))) @ self.axes
        return self.share ** 0.5 * self.middle + (1 - self.share) ** 0.5 * own

    def like(self, face, cosine, towards=None):
        """A face with this cosine to the given one. The rest of it is drawn, or points towards another face."""
        other = self.chance.normal(size=DIM) if towards is None else towards
        return cosine * face + (1 - cosine ** 2) ** 0.5 * unit(other - other @ face * face)


def load_people(place, subjects, encounters=("1",)):
    """In place of Served.open_service: starts with a store whose gallery `people` has these subjects. That is faster than enrolments."""
    keys, now = Seal(place.path("store.key")), {"seconds": int(time.time()) - 60}
    facts = {"captured_at": now, "enrolled_at": now, "recognisability": 1, "status": 1}
    parts = [{"header": {"format": "biomatch-dump-1", "made_at": now, "software": "test"}},
             {"gallery": {"name": "people", "model": keys.model, "model_digest": keys.digest, "dimension": DIM, "created_at": now}}]
    parts += [{"subject": {"subject_id": subject,
                           "encounters": [{"facts": {"encounter_id": name, **facts}, "template": face.tobytes()} for name in encounters]}}
              for subject, face in zip(subjects, Crowd(0).people(len(subjects)).astype("<f4"))]
    stream = b"".join(framed(dump.DumpRecord(**part)) for part in parts)
    end = {"galleries": 1, "subjects": len(subjects), "encounters": len(subjects) * len(encounters), "sha256": hashlib.sha256(stream).digest()}
    run("openssl", "genpkey", "-algorithm", "X25519", "-out", place.path("dump.key"))
    run("openssl", "pkey", "-in", place.path("dump.key"), "-pubout", "-out", place.path("dump.pub"))
    seal(place.path("dump"), stream + framed(dump.DumpRecord(end=end)), read(place.path("dump.pub")))
    done = run(BUILD + "/biomatchd", "--config", place.path("biomatchd.yaml"), "--load=" + place.path("dump"), "--key=" + place.path("dump.key"))
    place.assertEqual(done.returncode, 0, done.stderr)
    place.daemon = place.start()
    place.lane, place.office = (Client(place, place.daemon.port, name) for name in ("lane", "admin"))
    place.close_replay(place.daemon)
