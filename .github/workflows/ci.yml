# Runs the five jobs of .ci/run side by side. A job that is named skips no stage.
# CONTRIBUTING.md describes them.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    name: ${{ matrix.job }}
    strategy:
      fail-fast: false
      matrix:
        job: [tests, sanitizers, analysis, packages, endurance]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      # The tests make network namespaces, boot containers, and keep stores in /dev/shm.
      options: --privileged --init --shm-size=4g
    steps:
      - name: Install what the checkout and the caches need
        run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates ccache git make zstd
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The previous release is built from the history.
          persist-credentials: false
      - name: Keep the compilers' caches
        uses: actions/cache@v4
        with:
          path: /var/cache/biomatch-ci
          key: ${{ matrix.job }}-${{ github.sha }}
          restore-keys: ${{ matrix.job }}-
      - name: Install micromamba, which fetches Python, and the oldest supported libraries and compilers
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # The Python of actions/setup-python is built for the runner's Ubuntu, and not for this container.
      - name: Install Python
        run: |
          micromamba create --yes --prefix /opt/python --override-channels --channel conda-forge python=3.15 pip
          ln -s /opt/python/bin/python3 /opt/python/bin/python3.15 /usr/local/bin/
      # Without its dependencies, conda-forge's gcc has no C library of its own, and builds against Debian's. The specs
      # name Debian's multiarch folders. The programs need this gcc's libstdc++ and sanitizers when they run.
      - name: Install GCC
        run: |
          micromamba create --yes --prefix /opt/gcc --override-channels --channel conda-forge --no-deps \
            gcc_impl_linux-64=16 gxx_impl_linux-64=16 libgcc-devel_linux-64=16 libstdcxx-devel_linux-64=16 \
            libsanitizer=16 libgcc=16 libstdcxx=16 libgomp=16 binutils_impl_linux-64 ld_impl_linux-64
          for name in cc c++ cpp gcc g++; do
            printf '#!/bin/sh\nexec /opt/gcc/bin/x86_64-conda-linux-gnu-%s --sysroot=/ "$@"\n' "$name" >"/usr/local/bin/$name"
            chmod 755 "/usr/local/bin/$name"
          done
          specs=$(dirname "$(gcc -print-libgcc-file-name)")/specs
          rm -f "$specs"
          { gcc -dumpspecs; printf '*multilib:\n.:../lib:x86_64-linux-gnu ;\n\n'; } >"$specs"
          echo /opt/gcc/lib >/etc/ld.so.conf.d/00-gcc.conf
          ldconfig
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - name: Run the job
        run: chown -R root . && .ci/run ${{ matrix.job }}
