"""The networks of bench/recognisers as ONNX graphs: the usual recognisers with drawn weights, and two trained classifiers."""
from typing import Any, Callable

import numpy as np
from onnx import TensorProto, helper, load_from_string, numpy_helper


class Graph:
    """A graph under construction. Weights are drawn, unless a model of the hub is named that has them."""

    def __init__(self, trained: str = "") -> None:
        self.nodes: list = []
        self.constants: list = []
        self.random = np.random.default_rng(1)
        self.trained = {}
        if trained:
            from huggingface_hub import hf_hub_download
            from safetensors.numpy import load_file
            self.trained = load_file(hf_hub_download(trained, "model.safetensors"))

    def weights(self, name: str, shape: tuple, spread: float = 0.1, mean: float = 0) -> np.ndarray:
        if self.trained:
            return self.trained[name].reshape(shape)
        return (self.random.random(shape, np.float32) - 0.5) * (spread * 12 ** 0.5) + mean

    def name(self, value: Any) -> str:
        if isinstance(value, str):
            return value
        array = np.asarray(value, np.float32 if isinstance(value, float) else None)
        self.constants.append(numpy_helper.from_array(array, "c%d" % len(self.constants)))
        return self.constants[-1].name

    def op(self, kind: str, *inputs: Any, **attributes: Any) -> str:
        name = "%s_%d" % (kind, len(self.nodes))
        self.nodes.append(helper.make_node(kind, [self.name(each) for each in inputs], [name], name, **attributes))
        return name

    def conv(self, x: str, inputs: int, channels: int, taps: int, stride: int = 1, groups: int = 1, name: str = "") -> str:
        weights = self.weights(name + ".weight", (channels, inputs // groups, taps, taps), (groups / inputs) ** 0.5 / taps)
        return self.op("Conv", x, weights, kernel_shape=[taps] * 2, strides=[stride] * 2, pads=[taps // 2] * 4, group=groups)

    def batch_norm(self, x: str, channels: int, name: str = "") -> str:
        parts = ((".weight", 1), (".bias", 0), (".running_mean", 0), (".running_var", 1))
        return self.op("BatchNormalization", x, *(self.weights(name + part, (channels,), mean=mean) for part, mean in parts))

    def activate(self, x: str, channels: int) -> str:
        return self.op("PRelu", self.batch_norm(x, channels), self.weights("", (channels, 1, 1), 0.05, 0.2))

    def linear(self, x: str, inputs: int, channels: int, name: str = "") -> str:
        x = self.op("MatMul", x, self.weights(name + ".weight", (channels, inputs), inputs ** -0.5).T)
        return self.op("Add", x, self.weights(name + ".bias", (channels,)))

    def layer_norm(self, x: str, channels: int, name: str) -> str:
        centred = self.op("Sub", x, self.op("ReduceMean", x, axes=[-1]))
        variance = self.op("ReduceMean", self.op("Pow", centred, 2.0), axes=[-1])
        x = self.op("Div", centred, self.op("Sqrt", self.op("Add", variance, 1e-6)))
        x = self.op("Mul", x, self.weights(name + ".weight", (channels,), mean=1))
        return self.op("Add", x, self.weights(name + ".bias", (channels,)))

    def finish(self, output: str, side: int, channels: int) -> bytes:
        graph = helper.make_graph(self.nodes, "network", [helper.make_tensor_value_info("data", TensorProto.FLOAT, [1, 3, side, side])],
                                  [helper.make_tensor_value_info(output, TensorProto.FLOAT, [1, channels])], self.constants)
        return helper.make_model(graph, opset_imports=[helper.make_opsetid("", 13)], ir_version=8).SerializeToString()


def mobile() -> bytes:
    """Depthwise separable, of SFace's shape."""
    g = Graph()
    x, inputs = g.activate(g.conv("data", 3, 32, 3), 32), 32
    for channels, stride in [(64, 1), (128, 2), (128, 1), (256, 2), (256, 1), (512, 2), *[(512, 1)] * 5, (1024, 2), (1024, 1)]:
        x = g.activate(g.conv(x, inputs, inputs, 3, stride, inputs), inputs)
        x, inputs = g.activate(g.conv(x, inputs, channels, 1), channels), channels
    return g.finish(g.batch_norm(g.linear(g.op("Flatten", g.batch_norm(x, 1024)), 1024 * 49, 128), 128), 112, 128)


def improved_resnet(*units: int) -> bytes:
    """The IR networks of ArcFace, AdaFace and AuraFace."""
    g = Graph()
    x, inputs = g.activate(g.conv("data", 3, 64, 3), 64), 64
    for count, channels in zip(units, (64, 128, 256, 512)):
        for unit in range(count):
            y = g.activate(g.conv(g.batch_norm(x, inputs), inputs, channels, 3), channels)
            y = g.batch_norm(g.conv(y, channels, channels, 3, 1 if unit else 2), channels)
            x, inputs = g.op("Add", y, x if unit else g.batch_norm(g.conv(x, inputs, channels, 1, 2), channels)), channels
    return g.finish(g.batch_norm(g.linear(g.op("Flatten", g.batch_norm(x, 512)), 512 * 49, 512), 512), 112, 512)


def tokens(g: Graph, width: int, patch: int) -> str:
    name = "vit.embeddings.patch_embeddings.projection"
    x = g.op("Conv", "data", g.weights(name + ".weight", (width, 3, patch, patch)), g.weights(name + ".bias", (width,)),
             kernel_shape=[patch] * 2, strides=[patch] * 2)
    return g.op("Transpose", g.op("Reshape", x, [1, width, -1]), perm=[0, 2, 1])


def attention(g: Graph, x: str, width: int, name: str) -> str:
    def heads(part: str, order: list[int]) -> str:
        return g.op("Transpose", g.op("Reshape", g.linear(x, width, width, name + part), [1, -1, width // 64, 64]), perm=order)

    scores = g.op("MatMul", heads("attention.query", [0, 2, 1, 3]), heads("attention.key", [0, 2, 3, 1]))
    y = g.op("MatMul", g.op("Softmax", g.op("Mul", scores, 0.125), axis=-1), heads("attention.value", [0, 2, 1, 3]))
    return g.linear(g.op("Reshape", g.op("Transpose", y, perm=[0, 2, 1, 3]), [1, -1, width]), width, width, name + "output.dense")


def encoder(g: Graph, x: str, count: int, width: int, depth: int) -> str:
    x = g.op("Add", x, g.weights("vit.embeddings.position_embeddings", (1, count, width)))
    for layer in range(depth):
        name = "vit.encoder.layer.%d." % layer
        x = g.op("Add", x, attention(g, g.layer_norm(x, width, name + "layernorm_before"), width, name + "attention."))
        y = g.linear(g.layer_norm(x, width, name + "layernorm_after"), width, 4 * width, name + "intermediate.dense")
        y = g.op("Mul", g.op("Mul", y, g.op("Add", g.op("Erf", g.op("Div", y, 2 ** 0.5)), 1.0)), 0.5)
        x = g.op("Add", x, g.linear(y, 4 * width, width, name + "output.dense"))
    return g.layer_norm(x, width, "vit.layernorm")


def vision_transformer(width: int, depth: int) -> bytes:
    """14 x 14 tokens, all of which make the template."""
    g = Graph()
    return g.finish(g.linear(g.op("Flatten", encoder(g, tokens(g, width, 8), 196, width, depth)), 196 * width, 512), 112, 512)


def trained_transformer() -> bytes:
    g = Graph("google/vit-base-patch16-224")
    x = g.op("Concat", g.weights("vit.embeddings.cls_token", (1, 1, 768)), tokens(g, 768, 16), axis=1)
    return g.finish(g.linear(g.op("Gather", encoder(g, x, 197, 768, 12), 0, axis=1), 768, 1000, "classifier"), 224, 1000)


def trained_resnet() -> bytes:
    """Up to its features: its logits share an offset, which would flatter a cosine."""
    g = Graph("timm/resnet50.a1_in1k")

    def layer(x: str, conv: str, norm: str, stride: int = 1) -> str:
        channels, inputs, taps, _ = g.trained[conv + ".weight"].shape
        return g.batch_norm(g.conv(x, inputs, channels, taps, stride, name=conv), channels, norm)

    x = g.op("MaxPool", g.op("Relu", layer("data", "conv1", "bn1", 2)), kernel_shape=[3, 3], strides=[2, 2], pads=[1] * 4)
    for stage, count in enumerate((3, 4, 6, 3)):
        for unit in range(count):
            name, stride = "layer%d.%d." % (stage + 1, unit), 2 if stage and not unit else 1
            y = g.op("Relu", layer(x, name + "conv1", name + "bn1"))
            y = layer(g.op("Relu", layer(y, name + "conv2", name + "bn2", stride)), name + "conv3", name + "bn3")
            x = g.op("Relu", g.op("Add", y, x if unit else layer(x, name + "downsample.0", name + "downsample.1", stride)))
    return g.finish(g.op("Flatten", g.op("GlobalAveragePool", x)), 224, 2048)


def trunk(network: bytes) -> bytes:
    """Its convolutions, up to the first node that takes in the whole face, for pictures of any height."""
    model = load_from_string(network)
    graph = model.graph
    end = next(i for i, node in enumerate(graph.node) if node.op_type in ("Flatten", "Reshape", "GlobalAveragePool")
               or any(each.name == "kernel_shape" and each.ints[0] > 3 for each in node.attribute))
    del graph.node[end:], graph.output[:], graph.value_info[:]
    graph.output.append(helper.make_tensor_value_info(graph.node[-1].output[0], TensorProto.FLOAT, None))
    graph.input[0].type.tensor_type.shape.dim[2].dim_param = "height"
    return bytes(model.SerializeToString())


NETWORKS: dict[str, Callable[[], bytes]] = {
    "mobile": mobile,
    "ir50": lambda: improved_resnet(3, 4, 14, 3),
    "ir100": lambda: improved_resnet(3, 13, 30, 3),
    "vit": lambda: vision_transformer(512, 12),
    "vit-large": lambda: vision_transformer(768, 26),
    "trained-resnet50": trained_resnet,
    "trained-vit": trained_transformer,
}
