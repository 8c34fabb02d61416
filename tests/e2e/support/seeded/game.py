"""The steps of a game. A step is the name of a method and its arguments, and any sequence of steps can be played.

A new feature adds its steps here, their weights to chance.py, its rules to plain.py and its reads to reads.py.
"""
import contextlib
import hashlib
import os

from dumps import unseal
from messages import admin, audit, enrolment
from seeded.copies import Backups
from seeded.crowds import Crowds
from seeded.dials import ENDLESS, dials
from seeded.disks import Disks
from seeded.faces import CUT, PICTURES
from seeded.lanes import Lanes
from seeded.losses import Losses
from seeded.officers import Officers
from seeded.pages import Pages
from seeded.plain import Encounter, Gallery, Refused, Write
from seeded.reads import GALLERIES, decision
from seeded.settings import Settings
from seeded.table import ID_RULE, PERIOD, Table
from served import read

PEOPLE = GALLERIES[0]
FAR = 1000  # a period that no game reaches


class Writes(Table):
    def spell(self, subject):
        """The galleries' rule for ids makes these one."""
        return (subject, subject.lower(), "%s (%s)" % (subject[0], subject[1:]))[next(self.numbers) % 3]

    def to_subject(self, rpc, gallery, subject, **fields):
        return self.ask(rpc, gallery=gallery, subject_id=self.spell(subject), **fields)

    def facts(self, encounter, face, purpose, captured, **more):
        return {"purpose": purpose + ("-cut" if face == CUT else "-kept") * (face in PICTURES), "reference": self.faces.reference(face),
                "encounter": {"encounter_id": encounter, "captured_at": {"seconds": self.captured(captured)}, **more}}

    def enrol(self, gallery, subject, encounter, face, kind, captured, periods, purpose, unique, rpc):
        if len(self.model.galleries[gallery].encounters(subject)) > 3:
            return
        new = Encounter(encounter, self.faces.face(face), kind, captured, periods and self.period + periods)
        expiry = {"expires_at": {"seconds": self.end(new.expires)}} if periods else {}
        by_policy = unique and purpose == "plain"  # the purpose asks for the search, in place of the caller
        write = Write(subject, None, [new], unique)
        facts = self.facts(encounter, face, "searched" if by_policy else purpose, captured, encounter_type=kind, **expiry)
        # The model has no time for a picture that is stored as today's. So only a picture that stays out comes without its date.
        is_undated = rpc == "BulkEnrol" and captured >= 20 and self.stays_out_undated(gallery, write, purpose)
        if is_undated:
            del facts["encounter"]["captured_at"]
        answer = self.to_subject(rpc, gallery, subject, refuse_duplicates=unique and not by_policy, **facts)
        self.agree(answer, lambda model: model.galleries[gallery].enrol(getattr(answer, "case_id", ""), subject, write, purpose, is_undated))

    def stays_out_undated(self, gallery, write, purpose):
        with contextlib.suppress(Refused):
            return self.model.galleries[gallery].copy().enrol("", write.subject, write, purpose, True) == "NEWER_CAPTURE"
        return False

    def replace(self, gallery, subject, encounter, face, captured, purpose):
        """The model cannot name the copy of a picture that a case keeps. corrections_test.py has that."""
        held = self.model.galleries[gallery]
        if any(one.id == encounter and held.kept_until(subject, one) for one in held.encounters(subject)):
            return
        self.agree(self.to_subject("UpdateEncounter", gallery, subject, **self.facts(encounter, face, purpose, captured)),
                   lambda model: model.galleries[gallery].replace(subject, encounter, self.faces.face(face), captured, purpose))

    def set_expiry(self, gallery, subject, encounter, periods):
        facts = {"encounter_id": encounter, "expires_at": {"seconds": self.end(self.period + periods)}}
        self.agree(self.to_subject("UpdateEncounter", gallery, subject, encounter=facts),
                   lambda model: model.galleries[gallery].set_expiry(subject, encounter, self.period + periods))

    def set_status(self, gallery, subject, encounter, active, purpose):
        status = enrolment.ENCOUNTER_STATUS_ACTIVE if active else enrolment.ENCOUNTER_STATUS_INACTIVE
        self.agree(self.to_subject("UpdateEncounterStatus", gallery, subject, encounter_id=encounter, status=status, purpose=purpose),
                   lambda model: model.galleries[gallery].set_status(subject, encounter, active, purpose))

    def delete(self, gallery, subject, encounter):
        self.agree(self.to_subject("DeleteEncounter", gallery, subject, encounter_id=encounter),
                   lambda model: model.galleries[gallery].delete(subject, encounter))

    def erase(self, gallery, subject):
        self.agree(self.to_subject("DeleteSubject", gallery, subject), lambda model: model.galleries[gallery].erase(subject))

    def move(self, gallery, subject, encounter, target, purpose):
        self.agree(self.to_subject("MoveEncounter", gallery, subject, encounter_id=encounter, target_subject_id=self.spell(target), purpose=purpose),
                   lambda model: model.galleries[gallery].move(subject, encounter, target, purpose))

    def merge(self, gallery, subject, target, purpose):
        self.agree(self.to_subject("MergeSubjects", gallery, subject, target_subject_id=self.spell(target), purpose=purpose),
                   lambda model: model.galleries[gallery].merge(subject, target, purpose))

    def refer_merge(self, gallery, subject, target):
        """A merge of two people waits in a new case, unless one is open for the same encounters."""
        held = self.model.galleries[gallery]
        if subject == target or not held.differ(held.in_use(held.encounters(subject)), held.encounters(target)):
            return
        self.before_several_writes()
        answer = self.to_subject("MergeSubjects", gallery, subject, target_subject_id=target, purpose="careful")
        opened = {case.case_id for case in self.site().call("ListCases", gallery=gallery).cases} - {case.id for case in held.cases}
        write = Write(target, subject, held.encounters(subject))
        self.agree(answer, lambda model: model.galleries[gallery].refer_merge(min(opened, default=""), subject, target, write))

    def spread(self, gallery, subject, encounter, galleries, purpose):
        self.agree(self.to_subject("UpdateEncounterGalleries", gallery, subject, encounter_id=encounter, galleries=galleries, purpose=purpose),
                   lambda model: model.spread(gallery, subject, encounter, galleries, purpose))

    def hold(self, gallery, subject, matter):
        self.agree(self.to_subject("PlaceLegalHold", gallery, subject, matter=matter),
                   lambda model: model.galleries[gallery].hold(subject, matter))

    def release(self, gallery, subject, matter):
        self.agree(self.to_subject("ReleaseLegalHold", gallery, subject, matter=matter),
                   lambda model: model.galleries[gallery].release(subject, matter))

    def expect(self, name, subjects, periods, replace):
        ends = self.period + periods
        self.agree(self.ask("Expect", gallery=PEOPLE, name=name, subject_ids=[*map(self.spell, subjects)], replace=replace,
                            until={"seconds": self.end(ends)}),
                   lambda model: model.galleries[PEOPLE].expect(name, subjects, ends, replace))

    def intrude(self, name):
        """A list stays its writer's, whatever has happened to the store since."""
        if self.model.galleries[PEOPLE].lists.get(name, (0,))[0] > self.period:
            self.assertEqual(self.ask("Expect", gallery=PEOPLE, name=name, replace=True, who="second"), "PURPOSE_DENIED")

    def bring_morph(self, person, partner):
        """Opens a case that names two people."""
        held = self.model.galleries[PEOPLE]
        applicants, partners = (held.search(one, held.subjects) for one in (person, partner))
        left_out = {other for one in applicants for other in (one, *held.look_alikes(one))}
        if not applicants or not partners or left_out & set(partners):
            return
        self.before_several_writes()
        self.free_disk()
        answer = self.pair.leader.call("Compare", purpose="application", probe=self.faces.probes[person], reference=self.faces.morph(person, partner))
        case = self.pair.leader.call("GetCase", case_id=answer.case_id).found
        self.assertTrue(case.subject_id in applicants and case.candidates[0] in partners, case)
        held.open_case(case.case_id, case.subject_id, case.candidates, about="morph")

    def expect_many(self, first, count, cut_after):
        """One write of more changes than a message to a standby holds. The line may be cut in the middle of it."""
        if cut_after:
            self.heal()
            self.pair.cut(cut_after)
        _, replaced = self.model.galleries[PEOPLE].lists.get("many", (0, ()))  # the same write removes these
        self.largest_write = max(self.largest_write, count if count > 1000 else (count + len(replaced)) // 3)
        self.expect("many", ["M%d" % n for n in range(first, first + count)], FAR, True)

    def look_alikes(self, subject, other, withdraw):
        self.agree(self.to_subject("SetLookAlikes", PEOPLE, subject, other_id=self.spell(other), officer="Chan", withdraw=withdraw),
                   lambda model: model.galleries[PEOPLE].set_look_alikes(subject, other, withdraw))

    def wear(self, subject, renews):
        """Ever better probes, until one matches narrowly. The gate may then enrol a new reference, before the renewal is written."""
        gallery = self.model.galleries[PEOPLE]
        self.before_several_writes()
        self.free_disk()
        for one in gallery.in_use(gallery.encounters(subject))[:1]:
            for score in range(30, 60, 2):
                answer = self.pair.leader.call("Verify", purpose="worn", gallery=PEOPLE, subject_id=subject,
                                               probe=self.faces.faint(one.face.name, score / 100))
                if decision(answer) != "NO_MATCH":
                    break
            if answer.renew:
                gallery.note_renewal(subject, answer.encounter_id)
                if renews and not self.mishap:
                    dials.shift_ms += 1
                    self.enrol(PEOPLE, subject, "renewed", (one.face.person, renews), "arrival", 40, 0, "plain", False, "Enrol")
                self.pair.leader.tick()
                self.until(lambda: not self.pair.leader.has_backlog("renewals"), "the renewal")

    def export(self, gallery, subject):
        def shown(model):
            held = model.galleries[gallery]
            held.need_known(subject)
            return str((sorted(held.subjects.get(subject, ())), sorted(case.id for case in held.cases_of(subject)),
                        held.lists_of(subject), len(held.look_alikes(subject)), subject in held.renewals, held.held_against(subject)))
        key = read(self.path("pki/seal.pub"))
        answer = self.to_subject("ApproveSubjectExport", gallery, subject, recipient_key=key, who="second")
        if not isinstance(answer, str):
            answer = self.site().call("ExportSubject", gallery=gallery, subject_id=subject, recipient_key=key)
        if not isinstance(answer, str):
            held = admin.SubjectExport.FromString(unseal(answer.sealed, read(self.path("pki/seal.key"))))
            answer = str((sorted(one.encounter_id for one in held.encounters), sorted(one.case_id for one in held.cases),
                          sorted(one.name for one in held.expected), len(held.look_alikes), held.HasField("renewal"),
                          sorted(one.case_id for one in held.referrals)))
        self.agree(answer, shown)

    def set_id_rule(self, gallery, ignores_hyphens):
        self.agree(self.ask("SetIdRule", name=gallery, id_rule={**ID_RULE, "ignored": ID_RULE["ignored"] + "-" * ignores_hyphens}),
                   lambda model: setattr(model.galleries[gallery], "ignores_hyphens", ignores_hyphens))

    def renew_gallery(self, gallery):
        def delete(model):
            if model.galleries[gallery].subjects:
                raise Refused("GALLERY_NOT_EMPTY")
            model.galleries[gallery] = Gallery()
            model.galleries[gallery].now = self.period
        self.before_several_writes()
        answer = self.ask("DeleteGallery", name=gallery)
        self.agree(answer, delete)
        if not isinstance(answer, str):
            self.need("CreateGallery", name=gallery, id_rule=ID_RULE)

    def drop_gallery(self, gallery):
        """Deletes it with its subjects, and makes a new one while they are erased."""
        def delete(model):
            if any(model.galleries[gallery].holds.values()):
                raise Refused("LEGAL_HOLD")
            model.galleries[gallery] = Gallery()
            model.galleries[gallery].now = self.period
        self.before_several_writes()
        answer = self.ask("DeleteGallery", name=gallery, subjects=len(self.model.galleries[gallery].subjects))
        self.agree(answer, delete)
        if not isinstance(answer, str):
            self.need("CreateGallery", name=gallery, id_rule=ID_RULE)


class Upkeep(Table):
    def pass_time(self):
        self.before_several_writes()
        self.period += 1
        dials.shift_ms = self.period * PERIOD * 1000
        self.model = self.model.at(self.period)

    def mistime(self, days, step):
        """A write and all upkeep meet a wrong clock. The model knows nothing of that."""
        dials.wrong_ms = days * 86400 * 1000
        try:
            self.await_upkeep()
            getattr(self, step[0])(*step[1:])
        finally:
            dials.wrong_ms = 0

    def muster(self):
        """A cluster refuses a new key while a node cannot say that it has it."""
        if self.pair.kind == "log":
            if not self.pair.is_whole():
                self.heal()
            self.pair.retire_former()

    def rotate(self, gallery, moves):
        """If `moves` is a number, the rotation halts after so many steps, and the next writes find it half done."""
        if os.path.getsize(self.path("store.key")) < 16 * 32 and (gallery != "crowd" or self.model.has_crowd):
            self.muster()
            dials.moves = ENDLESS if moves is None else moves
            self.add_key()
            is_away = self.pair.kind == "log" and not self.pair.follower.daemon
            answer = self.ask("RotateGallery", name=gallery)
            if answer == "NODE_UNPREPARED" and is_away:  # it has not stopped in order
                self.heal()
                answer = self.ask("RotateGallery", name=gallery)
            self.agree(answer, lambda model: "MODEL_STAGED" if model.second_model in ("staged", "decides") else "")

    def stage(self):
        if not self.model.second_model:
            self.need("StageModel")
            self.model.second_model = "staged"

    def hold_second(self):
        """The next writes overtake the second model's jobs."""
        dials.holds_second = True

    def await_second(self):
        """Every kept picture that is in use gets a template of the second model, wherever its encounter has gone."""
        if self.model.second_model in ("staged", "decides"):
            self.await_templates(sum(one.face.has_picture for gallery in self.model.galleries.values()
                                     for subject in gallery.subjects for one in gallery.in_use(gallery.encounters(subject))))

    def await_templates(self, at_least):
        dials.holds_second = False
        self.free_disk()
        self.until(lambda: self.site().call("GetModels").staged.references >= at_least, "templates of the second model")

    def cut_over(self):
        """A daemon needs a moment to load the second model. A subject of another gallery shows when it has."""
        if self.model.second_model == "staged":
            self.disperse_crowd()
            self.before_several_writes()
            witness = {"gallery": "clock", "subject_id": "T2"}
            self.ask("Enrol", purpose="newest-kept", reference=self.faces.reference("P1"), **witness)
            self.await_templates(1)
            for who in ("admin", "second"):
                answer = self.need("CutOverModel", model="turned/2.0", coverage=1, officer=who, who=who)
            self.assertTrue(answer.decides)
            self.model.second_model = "decides"
            self.until(lambda: self.pair.leader.call("Verify", probe=self.faces.reference("P1"), **witness).basis.model == "turned/2.0",
                       "the second model to decide")

    def roll_back(self):
        if self.model.second_model == "decides":
            self.need("RollBackModel")
            self.model.second_model = "staged"

    def drop_second(self):
        if self.model.second_model == "staged":
            self.need("DropModel", model="turned/2.0")
            self.model.second_model = ""

    def drop_first(self):
        """As the manual says, references without a template of the second model are deleted before."""
        if self.model.second_model != "decides":
            return
        self.heal()  # no daemon could read both kinds of probes
        self.disperse_crowd()
        self.copies = []
        for name, gallery in self.model.galleries.items():
            for subject, matter in [(subject, matter) for subject, matters in gallery.holds.items() for matter in sorted(matters)]:
                self.release(name, subject, matter)
        self.await_upkeep()
        for name, gallery in self.model.galleries.items():
            for subject, one in [(subject, one) for subject in gallery.subjects for one in gallery.encounters(subject)]:
                if not (one.face.has_picture and one.active):
                    self.delete(name, subject, one.id)
        self.await_templates(self.site().call("GetModels").staged.all_references)
        self.need("DropModel", model=self.faces.seal.model)
        self.model.second_model = "alone"
        for site in self.pair.running():
            self.until(lambda: site.call("Extract", image={"data": self.faces.pictures["P0"]}).template.model == "turned/2.0", "the new model")
        self.faces = self.sites.faces(self.pair.leader, self.path("turned"))
        for gallery in self.model.galleries.values():
            gallery.change_model(self.faces.face)


class Audits(Table):
    def query(self, site, **question):
        pages = [site.call("QueryAudit", page_size=40, **question)]
        while pages[-1].next:
            pages.append(site.call("QueryAudit", page_size=40, first=pages[-1].next, **question))
        return [entry for page in pages for entry in page.entries], pages[0].pseudonyms

    def search_audit(self, gallery, subject):
        """Through the index, each daemon finds the same entries as a reader of its whole log."""
        for site in self.pair.running():
            page = site.call("ExportAudit")
            log = list(page.entries)
            while len(page.entries) > 100:
                page = site.call("ExportAudit", first=page.oldest_entry + len(log))
                log += page.entries
            known = set(log)
            spelt = self.spell(subject)
            found, names = self.query(site, gallery=gallery, subject_id=spelt)
            own = names[:1 + (spelt != subject)]  # the others are merged ids, which count only up to their merge
            self.assertEqual([entry for entry in found if entry in known and any(name in entry for name in own)],
                             [entry for entry in log if any(name in entry for name in own)])
            self.assertTrue(all(any(name in entry for name in names) for entry in found))
            found, _ = self.query(site, outcomes=["CREATED"])
            self.assertEqual([entry for entry in found if entry in known],
                             [entry for entry in log if b"CREATED" in entry and audit.AuditEntry.FromString(entry).outcome == "CREATED"])
        self.read_history(self.site(), gallery=gallery, subject_id=self.spell(subject))

    def read_history(self, site, **whose):
        """The newest event comes first. No match or enrolment outlives its person, whichever daemon has erased her."""
        is_gone = self.answer(site, "GetSubject", **whose) == "NO_REFERENCE"
        history = self.answer(site, "ListHistory", **whose)
        if history in ("GALLERY_UNKNOWN", "STORE_CORRUPT"):
            return
        for node in {event.node for event in history.events}:
            numbers = [event.sequence for event in history.events if event.node == node]
            self.assertEqual(numbers, sorted(set(numbers), reverse=True))
        if is_gone:
            self.assertFalse({"MATCH", "CREATED"} & {event.outcome for event in history.events if event.gallery == whose["gallery"]})

    def prune_audit(self):
        """One call, so that the pruning may stay unfinished."""
        packed = self.need("CreateAuditCheckpoint").checkpoint
        head = {"sequence": audit.AuditEntry.FromString(packed).sequence, "hash": hashlib.sha256(packed).digest()}
        self.need("PruneAudit", checkpoint=head, page_size=300)


class Game(Settings, Losses, Lanes, Writes, Officers, Upkeep, Backups, Disks, Pages, Crowds, Audits):
    pass
