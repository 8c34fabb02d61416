# Read by `biomatch calibrate --new`. README.md says what is not checked.
name: sface
repository: opencv/face_recognition_sface
revision: 3d7082438a6e4551e840c9b2bb60b71e8da4b524
file: face_recognition_sface_2021dec.onnx
sha256: 0ba9fbfa01b5270c96627c4ef784da859931e02f04419c829e83484087c34e79
licence: Apache-2.0
note: The licence is the publisher's statement. Check the terms of the training data, too.
