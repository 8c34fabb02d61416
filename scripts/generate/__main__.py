"""Writes tables, manual pages and shipped files from their sources. Run it at the top of a checkout: `make generated`."""
import argparse
import pathlib
import sys

import yaml

import alerts
import commands
import configuration
import guards
import metrics
import policy
import reasons
import records
import version
from text import Files, SourceError


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/generate", description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a file differs")
    check = parser.parse_args().check
    files = Files()
    try:
        for part in (commands, configuration, policy, guards, metrics, alerts, records, reasons, version):
            part.generate(files)
    except (SourceError, OSError, yaml.YAMLError) as error:
        sys.exit(str(error))
    stale = [path for path in map(pathlib.Path, files) if not path.exists() or path.read_text(encoding="utf-8") != files[str(path)]]
    if check and stale:
        sys.exit("\n".join(f"{path} differs from its source; run make generated" for path in stale))
    for path in stale:
        path.write_text(files[str(path)], encoding="utf-8")
        print("  WROTE  ", path)


main()
