# What a pod changes of the defaults in biomatchd.yaml(5).
ops:
  # The kubelet and Prometheus come from other addresses; the network policy says who may.
  listen: 0.0.0.0:8444
face:
  # A folder: the pod uses the pack of its store's model, and for a new store the best one in the image.
  pack: /usr/share/biomatch/packs
  program: /usr/libexec/biomatch-face
