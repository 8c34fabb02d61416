"""How a release leaves a staged model and a gallery's calibration, for released_models_test.py."""
from __future__ import annotations

import json
import os
import random
import tarfile

from harness import wait_for
from released_store import Answer, ReleasedPlace, probe, unit
from turned import make_pack

PEOPLE = 70  # 60 are needed to say anything about searches
PURPOSES = """  - name: measuring
    legal_basis: test
    classes: [admin]
    operations: [calibrate]
    galleries: ["*"]
    priority: bulk
  - name: measured
    identify_for: admission
    pictures: files
    legal_basis: test
    classes: [lane]
    operations: [identify]
    galleries: ["*"]
    target_fpir: 0.2
    search_fmr: 0.1  # so few people cannot support the floor
    gallery_size: 8000000
    calibration: gallery
    max_candidates: 5
    priority: lane
"""
FILES = ("store/data.mdb", "store.key", "audit.key", "audit.pem", "models.json")


class Models(ReleasedPlace):
    """A place with both."""

    def configuration(self, more: str = "") -> str:
        if not os.path.exists(self.path("next")):
            make_pack(self.path("next"))
        return super().configuration(more).replace("  program:", "  staged: next\n  program:", 1)

    def add_purposes(self) -> None:
        with open(self.path("policy.yaml"), "a", encoding="utf-8") as file:
            file.write(PURPOSES)

    def models(self) -> Answer:
        """What is staged, and by which calibration the gallery is searched."""
        staged = self.call("Admin", "GetModels", "admin", purpose="office")["staged"]
        found = self.call("Matching", "Identify", purpose="measured", galleries=["residents"], probe=probe("ada/02.jpg"))
        return {"model": staged["model"], "references": staged["references"], "calibration": found["basis"]["calibration_id"],
                "found": [candidate["subject_id"] for candidate in found["candidates"]]}

    def load_crowd(self) -> None:
        """Makes the store anew: of the gallery and of ada as they were dumped, and people who do not exist."""
        chance = random.Random(1)
        people = {}
        for n in range(PEOPLE):
            face = [chance.gauss(0, 1) for _ in range(512)]
            people["person-%d" % n] = [unit([part + chance.gauss(0, 0.5) for part in face]) for _ in range(2)]
        self.load_residents(people, with_ada=True)

    def leave(self, archive: str) -> None:
        self.add_purposes()
        self.load_crowd()
        self.serve_restored()
        self.biomatch("calibrate", "--gallery=residents", purpose="measuring")
        self.biomatch("model", "stage")
        self.call("Enrolment", "Enrol", purpose="gate", request_id="staged", gallery="residents", subject_id="bea",
                  reference=probe("bea/01.jpg"))
        wait_for(lambda: self.call("Admin", "GetModels", "admin", purpose="office")["staged"].get("references") == "1",
                 "a template of each model")
        known = self.models()
        self.end()
        self.write("models.json", json.dumps(known))
        with tarfile.open(archive, "w:xz") as tar:
            for name in FILES:
                tar.add(self.path(name), name)
