"""People who do not exist, and their templates under a service's own seal."""
import hashlib
import os
import struct

import numpy as np
import yaml
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from harness import PACK, dimension
from messages import common
from served import read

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
