# Read by `biomatch calibrate --new`. README.md says what is not checked.
name: auraface
repository: fal/AuraFace-v1
file: glintr100.onnx
sha256: a7933ea5330113b01c9b60351d8f4c33003f145d8470ac5f0e52ee2effe25c60
licence: Apache-2.0
note: The publisher offers the recogniser for commercial use. The repository's other networks are not used.
