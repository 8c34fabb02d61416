"""What tests need beyond `scripts/setup quick`, and how a test declares it.

A test declares its needs, its tier and its build in comments of their own, in any language:

    # Needs: postgres, root
    # Tier: quick
    # Build: release

`make test` runs the tier "quick". A test in C belongs to it unless it has needs or says "Tier: full"; an end-to-end test
belongs to it only if it says so. If only some cases in Python have a need, they get the decorator `@needs("root")`.

"Build: release" is for tests of pages, packages, clients, whole machines and accuracy, in which a sanitizer has little to
find, and for end-to-end tests that take long. The first job of CI runs them without one, and the job `sanitizers` runs most
of them with one.
"""
import collections
import functools
import glob
import os
import re
import shutil
import subprocess
import sys

from previous import PREVIOUS, ROOT

DATA = os.environ.get("BIOMATCH_DATA") or os.path.join(os.path.dirname(ROOT), "shared/data")
SETUP = "run: scripts/setup tests"

Declared = collections.namedtuple("Declared", "needs tier build")


def programs(*names):
    return lambda _: all(shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin") for name in names)


def files(*patterns):
    """Relative patterns begin at the top of the checkout."""
    return lambda _: all(glob.glob(os.path.join(glob.escape(ROOT), pattern)) for pattern in patterns)


def is_release(build):
    return os.path.basename(os.path.abspath(build)).startswith("release")


def has_user_namespaces(_):
    return subprocess.run(["unshare", "--mount", "--map-root-user", "true"], capture_output=True, check=False).returncode == 0


# For each need: whether it is met, and how to meet it.
NEEDS = {
    "activemq": (lambda build: programs("java")(build) and files("build/activemq")(build), SETUP),
    "analysers": (programs("clang-tidy", "cppcheck"), SETUP),
    "ansible": (programs("ansible-playbook"), SETUP),
    "artemis": (lambda build: programs("java")(build) and files("build/artemis")(build), SETUP),
    "browser": (programs("chromium", "certutil", "curl"), SETUP),
    "busybox": (programs("busybox"), SETUP),
    "data": (lambda _: os.path.isdir(DATA), "set BIOMATCH_DATA to the folder of outside files (CONTRIBUTING.md#data)"),
    "debian-python": (files(*("/usr/lib/python3/dist-packages/" + name for name in ("grpc", "google/protobuf", "numpy", "PIL"))), SETUP),
    "dlib": (files("build/dlib/models"), SETUP),
    "ffmpeg": (programs("ffmpeg"), SETUP),
    "fips": (files("/usr/lib/*/ossl-modules/fips.so"), "run make test-fips, or install openssl-provider-fips of Debian 13"),
    "former": (lambda _: os.path.exists(PREVIOUS + "/biomatchd"), "run: make former"),
    "go": (lambda build: programs("go")(build) and files("build/go")(build), SETUP),
    "grpc++": (files("/usr/bin/grpc_cpp_plugin", "/usr/include/grpcpp/grpcpp.h"), SETUP),
    "haproxy": (programs("haproxy"), SETUP),
    "maven": (lambda build: programs("mvn", "javac")(build) and files("build/maven")(build), SETUP),
    "mkdocs": (programs("mkdocs", "mandoc"), "run: scripts/setup docs"),
    "mono": (programs("mcs"), SETUP),
    "node": (lambda build: programs("node")(build) and files("build/node/node_modules")(build), SETUP),
    "patroni": (lambda build: programs("patroni", "ip")(build) and files("build/etcd")(build), SETUP),
    "postgres": (files("/usr/lib/postgresql/*/bin/initdb"), SETUP),
    "prometheus": (files("build/prometheus/usr/bin/promtool"), SETUP),
    "release": (is_release, "use the build without sanitizers"),
    "root": (lambda _: os.geteuid() == 0, "run it with sudo"),
    "rsyslog": (programs("rsyslogd"), SETUP),
    "rtsp": (files("/usr/lib/python3/dist-packages/gi", "/usr/lib/*/girepository-1.0/GstRtspServer-1.0.typelib",
                   "/usr/lib/*/gstreamer-1.0/libgstrtp.so", "/usr/bin/ffmpeg", "/usr/bin/curl"), SETUP),
    "sface": (files("build/test-packs/sface-1.0.0/manifest.yaml"), "run: scripts/setup sface"),
    "shells": (programs("fish", "zsh"), SETUP),
    "softhsm": (programs("softhsm2-util", "p11-kit"), SETUP),
    "sshd": (lambda build: programs("ssh")(build) and files("build/sshd/usr/sbin/sshd")(build), SETUP),
    "user-namespaces": (has_user_namespaces, "allow them in the kernel"),
}


def name_of(path):
    """The name of a test: its path below tests/, without the suffix of a source in C or the folder of an end-to-end test."""
    return "e2e/" + os.path.basename(path) if path.startswith("tests/e2e/") else path.removeprefix("tests/").removesuffix(".c")


@functools.cache
def source(name):
    """The file of the test that has this name."""
    if not name.startswith("e2e/"):
        return "tests/%s.c" % name
    file = os.path.basename(name)
    found = glob.glob("tests/e2e/*/" + file, root_dir=ROOT)
    if len(found) != 1 or os.path.exists(os.path.join(ROOT, "tests", name)):
        sys.exit("%s has to be in exactly one folder of tests/e2e; see tests/e2e/README.md" % file)
    return found[0]


@functools.cache
def declared(name):
    """The needs, the tier and the build of a test."""
    end_to_end, path = name.startswith("e2e/"), source(name)
    with open(os.path.join(ROOT, path), encoding="utf-8") as file:
        said = dict(re.findall(r"^(?:#|//|/\*) (Needs|Tier|Build): (.*?)(?: \*/)?$", file.read(), re.M))
    wanted = sorted(said.get("Needs", "").replace(",", " ").split())
    tier, build = said.get("Tier", "full" if end_to_end or wanted else "quick"), said.get("Build", "any")
    for word, known in [*((need, NEEDS) for need in wanted), (tier, ("quick", "full")), (build, ("any", "release"))]:
        if word not in known:
            sys.exit('%s declares "%s", which is none of: %s' % (path, word, ", ".join(known)))
    return Declared(wanted, tier, build)


def missing(wanted, build):
    """Returns the first need that is not met, with what to do about it, or None. Data comes first, as no other run will have it."""
    for need in sorted(wanted, key=lambda name: name != "data"):
        is_met, remedy = NEEDS[need]
        if not is_met(build):
            return "needs %s; %s" % (need, remedy)
    return None
