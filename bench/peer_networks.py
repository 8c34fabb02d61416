"""Runs a network in ONNX Runtime and OpenVINO on one thread, in every precision that they have on this processor."""
import itertools
import logging
import math
import os
import tempfile
import time
from pathlib import Path
from typing import Any, Callable, Sequence

# A measurement reports to nobody.
os.environ["ORT_DISABLE_TELEMETRY"] = "1"

import numpy as np  # noqa: E402
import onnx  # noqa: E402
import onnxruntime  # noqa: E402
import openvino  # noqa: E402
from onnxruntime import quantization  # noqa: E402

from peer_choice import Trial, list_hints  # noqa: E402

VERSIONS = "ONNX Runtime %s, OpenVINO %s" % (onnxruntime.__version__, openvino.__version__.split("-")[0])
# A small network runs several times in its turn, so that it finds its weights in the cache.
TURN_SECONDS = 0.03
# Only the inputs of these are quantised, so that the peers can fuse the activations.
PRODUCTS = ["Conv", "Gemm", "MatMul"]
CALIBRATION_FACES = 16

Run = Callable[[np.ndarray], Any]

logging.disable(logging.WARNING)
onnxruntime.set_default_logger_severity(3)
onnxruntime.disable_telemetry_events()


def load_tidy(path: Path) -> onnx.ModelProto:
    """Older files list their weights as inputs, which keeps ONNX Runtime from fusing layers."""
    model = onnx.load(path)
    constants = {each.name for each in model.graph.initializer}
    inputs = [each for each in model.graph.input if each.name not in constants]
    del model.graph.input[:]
    model.graph.input.extend(inputs)
    model.ir_version = max(model.ir_version, 4)
    return model


class Calibration(quantization.CalibrationDataReader):
    def __init__(self, name: str, tensors: list[np.ndarray]) -> None:
        self.left = ({name: each} for each in tensors)

    def get_next(self) -> dict | None:
        return next(self.left, None)


def quantise(model: onnx.ModelProto, tensors: list[np.ndarray], folder: Path) -> Path:
    """ONNX Runtime's static quantisation, which both peers run in int8. Without VNNI, their weights need seven bits."""
    version = next(each.version for each in model.opset_import if not each.domain)
    onnx.save(model if version >= 13 else onnx.version_converter.convert_version(model, 13), folder / "newer.onnx")
    quantization.quant_pre_process(folder / "newer.onnx", folder / "fused.onnx", skip_symbolic_shape=True)
    quantization.quantize_static(folder / "fused.onnx", folder / "int8.onnx", Calibration(model.graph.input[0].name, tensors[:CALIBRATION_FACES]),
                                 per_channel=True, activation_type=quantization.QuantType.QUInt8, op_types_to_quantize=PRODUCTS,
                                 extra_options={"OpTypesToExcludeOutputQuantization": PRODUCTS, "QuantizeBias": False},
                                 reduce_range="vnni" not in Path("/proc/cpuinfo").read_text(encoding="ascii"))
    return folder / "int8.onnx"


def open_onnxruntime(model: onnx.ModelProto) -> Run:
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = options.inter_op_num_threads = 1
    options.log_severity_level = 3
    options.add_session_config_entry("session.set_denormal_as_zero", "1")
    session = onnxruntime.InferenceSession(model.SerializeToString(), options, providers=["CPUExecutionProvider"])
    name = session.get_inputs()[0].name
    return lambda tensor: session.run(None, {name: tensor})


def open_openvino(core: openvino.Core, path: Path, shape: Sequence[int], hint: str) -> Run:
    model = core.read_model(path)
    model.reshape(list(shape))
    request = core.compile_model(model, "CPU", {"INFERENCE_NUM_THREADS": 1, "NUM_STREAMS": 1, "ENABLE_CPU_PINNING": False,
                                                "CPU_DENORMALS_OPTIMIZATION": True, "INFERENCE_PRECISION_HINT": hint}).create_infer_request()
    return lambda tensor: request.infer({0: tensor}, share_inputs=True, share_outputs=True).to_tuple()


def best_times(runs: list[tuple[Run, list[np.ndarray]]], turns: int) -> list[float]:
    """Milliseconds of the whole process, since a peer may compute on a thread of its own: the mean of each face's best."""
    best = [[math.inf] * len(faces) for _, faces in runs]
    for _, ((run, faces), times) in itertools.product(range(turns), zip(runs, best)):
        end = time.process_time() + TURN_SECONDS
        while time.process_time() < end:
            for i, face in enumerate(faces):
                start = time.process_time()
                run(face)
                times[i] = min(times[i], 1000 * (time.process_time() - start))
    return [sum(times) / len(times) for times in best]


def run_all(run: Run, faces: list[np.ndarray]) -> list[np.ndarray]:
    """Returns a matrix for each of the network's outputs, with a row for each face."""
    return [np.array(rows) for rows in zip(*([output.ravel().astype(float) for output in run(face)] for face in faces))]


def unit(outputs: np.ndarray) -> np.ndarray:
    return outputs / np.linalg.norm(outputs, axis=1, keepdims=True)


def worst_error(outputs: np.ndarray, exact: np.ndarray) -> float:
    """Returns 1 - cosine of the face that is furthest from its exact output."""
    return float(1 - (unit(outputs) * unit(exact)).sum(axis=1).min())


class Peers:
    """Every way to run a network, with its worst error on the tensors. They also calibrate int8, which flatters the peers."""

    def __init__(self, path: Path, tensors: list[np.ndarray]) -> None:
        model, core, shape = load_tidy(path), openvino.Core(), tensors[0].shape
        self.runs = {"ONNX Runtime f32": open_onnxruntime(model)}
        for hint in list_hints(core.get_property("CPU", "OPTIMIZATION_CAPABILITIES")):
            self.runs["OpenVINO " + hint] = open_openvino(core, path, shape, hint)
        with tempfile.TemporaryDirectory() as folder:
            int8 = quantise(model, tensors, Path(folder))
            self.runs["ONNX Runtime int8"] = open_onnxruntime(onnx.load(int8))
            self.runs["OpenVINO int8"] = open_openvino(core, int8, shape, "f32")
        outputs = [run_all(run, tensors) for run in self.runs.values()]
        self.errors = [abs(float(np.max(list(map(worst_error, each, outputs[0]))))) for each in outputs]

    def try_all(self, tensors: list[np.ndarray], turns: int, *others: tuple[Run, list[np.ndarray]]) -> tuple[list[Trial], list[float]]:
        """Returns the peers' trials, and the milliseconds of other runs that took turns with them."""
        times = best_times([*((run, tensors) for run in self.runs.values()), *others], turns)
        return list(map(Trial, self.runs, times, self.errors)), times[len(self.runs):]
