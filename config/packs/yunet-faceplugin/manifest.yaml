# The embedding of the default pack behind another detector, YuNet, whose own five points align the face: no landmark
# model. The detector is not fetched by the set-up; put it and the pack's fr_feature.onnx below model/.
name: yunet-faceplugin
version: 0.0.1
licence: MIT
dimension: 512

detector:
  kind: yunet
  file: model/face_detection_yunet.onnx
  sha256: ebafce4e3c118d6554634be5c27ab333b4c047a9a8c3faf1d7cf93101c22f0f0
  width: 640
  height: 640
  colour: bgr
  mean: 0
  scale: 1
  confidence: 0.7
  overlap: 0.3

embedding:
  file: model/fr_feature.onnx
  sha256: 87aacdfe57510db2af90c0251df680e8eec88f122ee94712121d09bcaaaf3581
  width: 112
  height: 112
  colour: bgr
  mean: 127
  scale: 128

# The last map of the embedding network. The pack has no gate: its detector is not fetched by the set-up, so nobody could
# make the gate again. `biomatch calibrate --gate` makes one where the models are (docs/accuracy.md).
recognisability:
  layer: "PRelu_92"

# The recogniser is the default pack's, and so is this section.
precisions:
  source: '300 pictures of Labeled Faces in the Wild'
  recogniser: 88e75f4972436c7fa68026d3d3e82a6079fc2114b023cce64f0ac5c42cb9848c
  allowed: [f32, int16, bf16]
  template: >-
    2dn2/Db4C/0ZyQr19Ncf2+jrCNLsNNjcFPQ0B98HPSk/FKoy9h/yTTIiKf4D5Qr3xxb/C+q5UCbcPc43GuEq/uYiYBIE2PE/3wG8LgMJ2fUE+CjT
    400aGQUhIvIFLukmyCAAc+MIF/QgvRwgCCwnHh4V40EhIt7bCuXZ+Ao1vSgJ3hgt9Ka04ynz7xfk5ysd+LX3FRnT7f/sFvnLzuitAqnhdsZKI8fo
    HRsaTcrd5PXLA+b1TPoE9U26FePr2/j8APwLtST78+8yYg7UPSrZ9dPnAwYhxRuvEi45I9wjxyelBvsozBwH5gkPwr1M3/0sZusUSvHzER/xIw63
    EBj9GRr60B7ksPLdzi2/G/XuXuAM5fo4PuhBFd7nRw0U97wh/vfq9ig/ZDwb3ArrA+zg/BH57Srx+xL1JOjd2Sc8uOf58v9eBsLQM80P7yoaHhcM
    GD3Ir00ULeXUSRrpZSbsRWUZAixN0gUv2eEoKvwQ+ALtMf1OPQEoE+fW6fRbChUFWNnMycYJSceSwhoc7fbfKazwrAlV/a0yNPXuxyPw1hAC1Qf1
    5BEZK/AX99oIGSARHua4BQg/6OrGgRbXTfAr9vU4+uYd1tO22vz+tEMtBRDCDezbGFkzwgHe6hldWinyCxJJAFQ1zsry7vUaA+njNu8SBunsxcAf
    syI+Bt7KJCA=

# Web photographs of adults in the news: no ageing, no children, no gates. Measure again on pictures of the deployment with
# `biomatch calibrate` before its rates are promised to anyone.
calibration:
  id: lfw-half-yunet-2
  source: all pairs of 5,901 of 6,288 pictures of 2,714 people, one half of Labeled Faces in the Wild (all others but two show several faces)
  mates: 52518
  non_mates: 17355432
  # After each point: the FMR measured at its score, and the FNMR, with 95 % intervals.
  points:
    - {fmr: 1e-01, score: 0.1307} # FMR 9.98e-02 (9.63e-02 to 1.04e-01), FNMR 0.0007 (0.0002 to 0.0026)
    - {fmr: 5e-02, score: 0.1688} # FMR 4.99e-02 (4.75e-02 to 5.25e-02), FNMR 0.0010 (0.0003 to 0.0034)
    - {fmr: 2e-02, score: 0.2135} # FMR 2.00e-02 (1.87e-02 to 2.14e-02), FNMR 0.0015 (0.0005 to 0.0050)
    - {fmr: 1e-02, score: 0.2446} # FMR 9.99e-03 (9.26e-03 to 1.08e-02), FNMR 0.0018 (0.0006 to 0.0058)
    - {fmr: 5e-03, score: 0.2737} # FMR 5.00e-03 (4.60e-03 to 5.42e-03), FNMR 0.0022 (0.0007 to 0.0069)
    - {fmr: 2e-03, score: 0.3098} # FMR 2.00e-03 (1.83e-03 to 2.19e-03), FNMR 0.0029 (0.0010 to 0.0085)
    - {fmr: 1e-03, score: 0.3356} # FMR 9.99e-04 (9.04e-04 to 1.10e-03), FNMR 0.0037 (0.0013 to 0.0105)
    - {fmr: 5e-04, score: 0.3602} # FMR 4.99e-04 (4.45e-04 to 5.59e-04), FNMR 0.0049 (0.0018 to 0.0135)
    - {fmr: 2e-04, score: 0.3903} # FMR 2.00e-04 (1.74e-04 to 2.29e-04), FNMR 0.0070 (0.0026 to 0.0187)
    - {fmr: 1e-04, score: 0.4110} # FMR 9.97e-05 (8.41e-05 to 1.18e-04), FNMR 0.0089 (0.0033 to 0.0235)
    - {fmr: 5e-05, score: 0.4311} # FMR 5.00e-05 (4.04e-05 to 6.17e-05), FNMR 0.0114 (0.0044 to 0.0297)
    - {fmr: 2e-05, score: 0.4555} # FMR 2.00e-05 (1.47e-05 to 2.72e-05), FNMR 0.0153 (0.0059 to 0.0390)
    - {fmr: 1e-05, score: 0.4740} # FMR 9.97e-06 (6.54e-06 to 1.52e-05), FNMR 0.0196 (0.0077 to 0.0488)
    - {fmr: 5e-06, score: 0.4975} # FMR 4.96e-06 (2.69e-06 to 9.11e-06), FNMR 0.0267 (0.0108 to 0.0647)
    - {fmr: 2e-06, score: 0.5492} # FMR 1.96e-06 (5.94e-07 to 6.46e-06), FNMR 0.0536 (0.0231 to 0.1196)
  band_stranger: 0.2446
  band_mate: 0.7250
