# Read by `biomatch calibrate --new`. README.md says what is not checked.
name: arcface
repository: onnxmodelzoo/arcfaceresnet100-8
file: arcfaceresnet100-8.onnx
sha256: f3a6bc281e72f88862f5748b53be3d76b3b48f8f1ab1f4a537941bdc4e1b01da
licence: Apache-2.0
note: The weights come from InsightFace, which limits its models to research. Clear this before you deploy.
