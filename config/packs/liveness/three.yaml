# The liveness of a new pack. `biomatch packs` installs it as liveness.yaml, which replaces that section of the manifest.
# The first network is Faceplugin's (MIT). The others are Minivision's (Apache-2.0), converted to ONNX.
cut: square
light: balanced
lenient: 0.27
networks:
  - file: model/fr_liveness.onnx
    sha256: afa783b7e902fdfcf323a7240cac2a1c580c25314ea4161129dc1b0d100dc32d
    width: 128
    height: 128
    colour: bgr
    mean: 0
    scale: 1
    margin: 2.7
    live: 0
  - file: model/minifasnet-v2.onnx
    sha256: cd32c195dd824628847643652622ec57d662cbb409bb1483a28e7ad3f8c14091
    width: 80
    height: 80
    colour: bgr
    mean: 0
    scale: 1
    margin: 2.7
    live: 1
  - file: model/minifasnet-v1se.onnx
    sha256: 35da0c46295727ff7df39de11afc28722a0304383a422e869d4c2b9343c11cb9
    width: 80
    height: 80
    colour: bgr
    mean: 0
    scale: 1
    margin: 4
    live: 1
