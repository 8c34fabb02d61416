"""Writes the number in VERSION into the manual pages and the Kubernetes manifest."""
import glob
import re

from text import Files, SourceError


def generate(files: Files) -> None:
    number = files["VERSION"].strip()
    places = {page: r'^\.(?:TH .* "|Os )biomatchd ' for page in sorted(glob.glob("docs/man/*.[158]"))}
    places["config/kubernetes/biomatchd.yaml"] = r"image: \S*biomatchd:"
    for path, before in places.items():
        files[path], count = re.subn(f"({before})[0-9.]+", rf"\g<1>{number}", files[path], flags=re.M)
        if not count:
            raise SourceError(f"{path} needs a version number after {before}")
