"""The default recogniser, rewritten into the forms in which recognisers are published."""
import dataclasses
import os
import struct
from typing import Iterator

import numpy as np

from harness import PACK

TYPES = {"float32": 1, "uint8": 2, "int8": 3, "int32": 6, "int64": 7, "float16": 10}


def varint(n: int) -> bytes:
    n %= 1 << 64
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def field(number: int, value: bytes | str | int | float) -> bytes:
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    if isinstance(value, float):
        return varint(number << 3 | 5) + struct.pack("<f", value)
    data = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(data)) + data


def fields(data: bytes) -> Iterator[tuple[int, bytes | int]]:
    """Reads a message that has only varints and bytes."""
    at = 0

    def number() -> int:
        nonlocal at
        value = shift = 0
        while True:
            value, shift, at = value | (data[at] & 127) << shift, shift + 7, at + 1
            if data[at - 1] < 128:
                return value
    while at < len(data):
        key, value = number(), number()
        yield key >> 3, data[at:at + value] if key & 7 == 2 else value
        at += value if key & 7 == 2 else 0


def every(data: bytes, number: int) -> list:
    return [value for found, value in fields(data) if found == number]


def attribute(name: str, value: int | str | list[int]) -> bytes:
    if isinstance(value, list):
        return field(1, name) + b"".join(field(8, n) for n in value) + field(20, 7)
    return field(1, name) + (field(3, value) + field(20, 2) if isinstance(value, int) else field(4, value) + field(20, 3))


@dataclasses.dataclass
class Node:
    op: str
    inputs: list[str]
    outputs: list[str]
    attributes: list[bytes] = dataclasses.field(default_factory=list)
    name: str = ""
    domain: str = ""


class Network:
    """Its nodes have no names, and the operators are of version 21."""

    def __init__(self) -> None:
        with open(PACK + "/model/fr_feature.onnx", "rb") as file:
            graph = every(file.read(), 7)[0]
        self.nodes = [Node(every(n, 4)[0].decode(), *([name.decode() for name in every(n, i)] for i in (1, 2)), every(n, 5))
                      for n in every(graph, 1)]
        self.tensors = {every(t, 8)[0].decode(): np.frombuffer(
            every(t, 9)[0], "float32" if every(t, 2) == [1] else "int64").reshape(every(t, 1)) for t in every(graph, 5)}
        self.inputs, self.outputs = {"input": ("float32", [1, 3, 112, 112])}, {"output": ("float32", [1, 512])}
        self.more, self.names = b"", 0

    def name(self) -> str:
        self.names += 1
        return "t%d" % self.names

    def constant(self, value: object, kind: str = "float32") -> str:
        name = self.name()
        self.tensors[name] = np.asarray(value).astype(kind)
        return name

    def add(self, op: str, *inputs: str, out: str = "", domain: str = "", **attributes: int | str | list[int]) -> str:
        """Appends a node, which need not be its place in the order of computing."""
        self.nodes.append(Node(op, list(inputs), [out or self.name()], [attribute(*each) for each in attributes.items()], "", domain))
        return self.nodes[-1].outputs[0]

    def take(self, op: str) -> list[Node]:
        """Removes the nodes of an operator."""
        taken = [node for node in self.nodes if node.op == op]
        self.nodes = [node for node in self.nodes if node.op != op]
        return taken

    def quantise(self, name: str, shape: tuple[int, ...]) -> tuple[np.ndarray, np.ndarray]:
        """Replaces weights by bytes around 128, and a scale for each row of the shape."""
        weights = self.tensors.pop(name).reshape(shape)
        scales = np.maximum(np.abs(weights).max(axis=-1), 1e-9) / 127
        return np.round(weights / scales[..., None]) + 128, scales

    def save(self, path: str, external: str = "") -> str:
        graph, beside = b"", b""
        for n in self.nodes:
            graph += field(1, b"".join([*(field(1, name) for name in n.inputs), *(field(2, name) for name in n.outputs), field(3, n.name),
                                        field(4, n.op), *(field(5, each) for each in n.attributes), field(7, n.domain)]))
        for name, value in self.tensors.items():
            data = field(9, value.tobytes())
            if external:
                entries = {"location": external, "offset": str(len(beside)), "length": str(value.nbytes)}
                data = field(14, 1) + b"".join(field(13, field(1, key) + field(2, text)) for key, text in entries.items())
                beside += value.tobytes()
            graph += field(5, b"".join(field(1, n) for n in value.shape) + field(2, TYPES.get(value.dtype.name, 17)) + field(8, name) + data)
        for number, ends in ((11, self.inputs), (12, self.outputs)):
            for name, (kind, shape) in ends.items():
                sizes = b"".join(field(1, field(1, n)) for n in shape)
                graph += field(number, field(1, name) + field(2, field(1, field(1, TYPES[kind]) + field(2, sizes))))
        with open(path, "wb") as file:
            file.write(field(1, 10) + field(7, graph) + field(8, field(2, 21)) + self.more)
        if external:
            with open(os.path.join(os.path.dirname(path), os.path.basename(external)), "wb") as file:
                file.write(beside)
        return path


def from_tensorflow() -> Network:
    """float16, channels last, batch -1, an unused domain, automatic padding, l2_normalize, and the norm as first output."""
    n = Network()
    n.inputs, n.more = {"picture": ("float16", [-1, 112, 112, 3])}, field(8, field(1, "ai.onnx.ml") + field(2, 2))
    first = n.nodes[0]
    first.attributes = [attribute("strides", [2, 2]), attribute("auto_pad", "SAME_LOWER")]
    n.add("Transpose", "picture", out="input", perm=[0, 3, 1, 2])
    end = "output"
    for _ in range(30):
        end = n.add("Neg", end)
    squares = n.add("ReduceSum", n.add("Mul", end, end), n.constant([1], "int64"))
    n.add("Sqrt", n.add("Max", squares, n.constant(1e-4)), out="norm")
    n.add("Mul", end, n.add("Reciprocal", "norm"), out="unit")
    n.outputs = {"norm": ("float16", [-1, 1]), "unit": ("float16", [-1, 512])}
    n.tensors = {name: value.astype("float16") if value.dtype == "float32" else value for name, value in n.tensors.items()}
    return n


def in_blocks() -> Network:
    """Weights in blocks, a rectifier that only a quantised range does, PyTorch's normalize, and classes as first output."""
    n = Network()
    for name, shape in [(name, value.shape) for name, value in n.tensors.items() if value.ndim == 4]:
        block = 32 if np.prod(shape[1:]) % 32 == 0 else int(np.prod(shape[1:]))
        weights, scales = n.quantise(name, (shape[0], -1, block))
        wide = n.add("DequantizeLinear", n.constant(weights.reshape(shape[0], -1), "uint8"), n.constant(scales),
                     n.constant(np.full(scales.shape, 128), "uint8"), axis=1, block_size=block)
        n.add("Reshape", wide, n.constant(shape, "int64"), out=name)
        n.inputs[name + "_before"] = ("float32", list(shape))
    # PRelu(x) is Relu(x) + slope (x - Relu(x)).
    last = [node for node in n.nodes if node.op == "PRelu"][-1]
    n.nodes.remove(last)
    grid = n.constant(0.1), n.constant(0, "uint8")
    positive = n.add("DequantizeLinear", n.add("QuantizeLinear", last.inputs[0], *grid), *grid)
    n.add("Add", positive, n.add("Mul", n.add("Sub", last.inputs[0], positive), last.inputs[1]), out=last.outputs[0])
    norm = n.add("Clip", n.add("ReduceL2", "output", n.constant([1], "int64")), n.constant(1e-12), "")
    n.add("Div", "output", n.add("Expand", norm, n.add("Shape", "output")), out="unit")
    n.add("Classify", "output", out="classes", domain="com.example")
    n.outputs = {"classes": ("float32", [1, 64]), "unit": ("float32", [1, 512])}
    return n


def of_integers() -> Network:
    """Convolutions in the dynamic form and in the operator form, in turns."""
    n = Network()
    for number, conv in enumerate(n.take("Conv")):
        x, name, bias = conv.inputs
        shape = n.tensors[name].shape
        weights, scales = n.quantise(name, (shape[0], -1))
        weights, zeros = n.constant(weights.reshape(shape), "uint8"), n.constant(np.full(shape[0], 128), "uint8")
        if number % 2:
            parts = [n.name() for _ in range(3)]
            n.nodes.append(Node("DynamicQuantizeLinear", [x], parts))
            sums = n.add("ConvInteger", parts[0], weights, parts[2], zeros)
            n.nodes[-1].attributes = conv.attributes
            scaled = n.add("Mul", n.add("Cast", sums, to=1), n.add("Mul", parts[1], n.constant(scales[:, None, None])))
            n.add("Add", scaled, n.add("Reshape", bias, n.constant([1, -1, 1, 1], "int64")), out=conv.outputs[0])
            continue
        grid = n.constant(0.5), n.constant(0, "int8")
        steps = np.clip(np.round(n.tensors[bias] / (0.5 * scales)), -2e9, 2e9)
        result = n.add("QLinearConv", n.add("QuantizeLinear", x, *grid), *grid, weights, n.constant(scales), zeros, *grid,
                       n.constant(steps, "int32"))
        n.nodes[-1].attributes = conv.attributes
        n.add("DequantizeLinear", result, *grid, out=conv.outputs[0])
    return n


def narrow() -> Network:
    """It reads 96 by 112 pixels."""
    n = Network()
    n.inputs = {"picture": ("float32", [1, 3, 112, 96])}
    n.add("Pad", "picture", n.constant([0, 0, 0, 8, 0, 0, 0, 8], "int64"), out="input")
    return n


def fragile() -> Network:
    """One large offset, which the last layer takes off again: exact enough in float32, and in nothing coarser."""
    n = Network()
    last = [node for node in n.nodes if node.op == "Conv"][-1]
    x, weights, bias = last.inputs
    n.tensors[bias] = (n.tensors[bias] - 3000 * n.tensors[weights].astype("float64").sum(axis=(1, 2, 3))).astype("float32")
    last.inputs[0] = n.add("Add", x, n.constant(3000))
    return n
