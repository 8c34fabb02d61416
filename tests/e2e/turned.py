"""A second model pack for tests: that of the build with its templates turned. It recognises the same faces with the same
scores, and no template of the one is like any of the other."""
import hashlib
import os
import re

from harness import PACK

NETWORK = "model/fr_feature.onnx"


def _varint(data, at):
    value = shift = 0
    while True:
        byte = data[at]
        at, value, shift = at + 1, value | (byte & 127) << shift, shift + 7
        if byte < 128:
            return value, at


def _fields(data, at, end):
    """The fields of a protobuf message that have bytes: number, begin, end."""
    while at < end:
        key, at = _varint(data, at)
        if key & 7 == 0:
            at = _varint(data, at)[1]
        elif key & 7 == 2:
            length, at = _varint(data, at)
            yield key >> 3, at, at + length
            at += length
        else:
            at += {1: 8, 5: 4}[key & 7]


def _tensors(data):
    """Where the raw numbers of each initializer of an ONNX model are, by name."""
    graph = next((begin, end) for number, begin, end in _fields(data, 0, len(data)) if number == 7)
    for number, begin, end in _fields(data, *graph):
        if number == 5:
            parts = {number: (begin, end) for number, begin, end in _fields(data, begin, end)}
            if 9 in parts:
                yield data[slice(*parts[8])].decode(), parts[9]


def _turn(network):
    """Reverses the elements of the output and changes the sign of every other one: an orthogonal map."""
    data, tensors = bytearray(network), dict(_tensors(network))
    for name, row in (("666", 512 * 4), ("667", 4)):  # weights and bias of the last convolution
        begin, end = tensors[name]
        assert end - begin == 512 * row
        rows = [bytearray(data[at:at + row]) for at in range(begin, end, row)][::-1]
        for turned in rows[::2]:
            turned[3::4] = bytes(byte ^ 0x80 for byte in turned[3::4])
        data[begin:end] = b"".join(rows)
    return bytes(data)


def copy_pack(to, changes):
    """The build's pack in a new directory, with replacements in its manifest."""
    os.makedirs(os.path.join(to, "model"))
    for name in os.listdir(os.path.join(PACK, "model")):
        os.symlink(os.path.join(PACK, "model", name), os.path.join(to, "model", name))
    with open(os.path.join(PACK, "manifest.yaml"), encoding="utf-8") as file:
        manifest = file.read()
    for old, new in changes:
        assert old in manifest, old
        manifest = manifest.replace(old, new)
    with open(os.path.join(to, "manifest.yaml"), "w", encoding="utf-8") as file:
        file.write(manifest)


def make_pack(to):
    """The turned pack, "turned/2.0"."""
    copy_pack(to, [("name: faceplugin", "name: turned"), ("version: 0.0.1", "version: 2.0")])
    network, manifest = os.path.join(to, NETWORK), os.path.join(to, "manifest.yaml")
    with open(network, "rb") as file:
        before = file.read()
    after = _turn(before)
    os.unlink(network)
    with open(network, "wb") as file:
        file.write(after)
    with open(manifest, encoding="utf-8") as file:
        text = file.read().replace(hashlib.sha256(before).hexdigest(), hashlib.sha256(after).hexdigest())
    # Its gate knows directions of the first one's templates, and its precisions have one of them.
    text = re.sub(r"(?m)^(?:recognisability|precisions):\n(^[ \t].*\n)+", "", text)
    with open(manifest, "w", encoding="utf-8") as file:
        file.write(text)
