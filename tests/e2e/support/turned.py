"""A second model pack for tests: that of the build with its templates turned. It recognises the same faces with the same
scores, and no template of the one is like any of the other."""
import base64
import hashlib
import os
import re

import yaml

from harness import MODEL, PACK, dimension, link_networks

NAME, VERSION = MODEL.split("/")
# The recogniser, the tensors that scale and shift its output, and the others that have a row for each element of the output.
NETWORK, SIGNED, UNSIGNED = {
    "faceplugin": ("model/fr_feature.onnx", ("666", "667"), ()),
    "sface": ("model/face_recognition_sface_2021dec.onnx", ("fc1_gamma", "fc1_beta"),
              ("pre_fc1_weight", "pre_fc1_bias", "fc1_moving_mean", "fc1_moving_var")),
}[NAME]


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
            if numbers := parts.get(9) or parts.get(4):  # raw_data, or packed float_data
                yield data[slice(*parts[8])].decode(), numbers


def _turn(network):
    """Reverses the elements of the output and changes the sign of every other one: an orthogonal map."""
    data, tensors = bytearray(network), dict(_tensors(network))
    for name in SIGNED + UNSIGNED:
        begin, end = tensors[name]
        row, rest = divmod(end - begin, dimension())
        assert not rest
        rows = [bytearray(data[at:at + row]) for at in range(begin, end, row)][::-1]
        for turned in rows[::2] if name in SIGNED else ():
            turned[3::4] = bytes(byte ^ 0x80 for byte in turned[3::4])
        data[begin:end] = b"".join(rows)
    return bytes(data)


def _turn_centre(found):
    """The same map for the axis that a pack takes off its templates, which has a signed byte for each element."""
    axis = bytearray(base64.b64decode(found[2]))[::-1]
    axis[::2] = bytes(-byte & 255 for byte in axis[::2])
    return "%s    %s\n" % (found[1], base64.b64encode(axis).decode())


def turned_gate() -> str:
    """The section of the recognisability check for the turned pack, which make_pack leaves out."""
    with open(os.path.join(PACK, "manifest.yaml"), encoding="utf-8") as file:
        gate = yaml.safe_load(file)["recognisability"]
    # Reversing all bytes also reverses the order of the directions, which does not matter.
    gate["directions"] = _turn_centre(("", "", gate["directions"])).strip()
    return yaml.safe_dump({"recognisability": gate})


def copy_pack(to, changes):
    """The build's pack in a new directory, with replacements in its manifest."""
    link_networks(to)
    with open(os.path.join(PACK, "manifest.yaml"), encoding="utf-8") as file:
        manifest = file.read()
    for old, new in changes:
        assert old in manifest, old
        manifest = manifest.replace(old, new)
    with open(os.path.join(to, "manifest.yaml"), "w", encoding="utf-8") as file:
        file.write(manifest)


def make_pack(to):
    """The turned pack, "turned/2.0"."""
    copy_pack(to, [("name: " + NAME, "name: turned"), ("version: " + VERSION, "version: 2.0")])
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
    text = re.sub(r"(?m)(^centre:\n(?:  .*\n)*?  axis: >-\n)((?:    .*\n)+)", _turn_centre, text)
    with open(manifest, "w", encoding="utf-8") as file:
        file.write(text)
