# What `biomatch packs` lists. Each name is a folder beside this file.
#
# A pack with a directory has a manifest, and is ready to use. The others have only a recipe, and their sizes are their
# publishers'. The rates come from `make accuracy-packs`.
default: sface
# This pack has the detector, the landmarks and the liveness network of the others. It is used if the default one is missing.
base: faceplugin
measured: |-
  Missed: the share of true claims that fail at a promised false match rate, in press photographs of 1,021 adults.
packs:
  sface:
    title: SFace
    directory: sface-1.0.0
    licence: Apache-2.0 AND MIT
    megabytes: 43
    fnmr_1e-3: 0.010
    fnmr_1e-4: 0.020
    fnmr_1e-4_women: 0.033
  faceplugin:
    directory: faceplugin-0.0.1
    licence: MIT
    megabytes: 9
    fnmr_1e-3: 0.016
    fnmr_1e-4: 0.025
    fnmr_1e-4_women: 0.044
  auraface:
    recogniser: fal/AuraFace-v1
    licence: Apache-2.0
    megabytes: 261
  arcface:
    recogniser: onnxmodelzoo/arcfaceresnet100-8
    licence: research only
    megabytes: 261
