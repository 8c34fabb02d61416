"""Cases of Walk, BulkEnrol, Backup and StreamChanges."""
import os
import signal
import subprocess
import time

from biomatch.v1.admin_service_pb2 import BackupRequest, BackupResponse, StreamChangesRequest
from biomatch.v1.enrolment_service_pb2 import BulkEnrolResponse
from biomatch.v1.lane_service_pb2 import WalkResponse

from .messages import LOST, UNKNOWN_FIELD, frame, item, verify
from .scene import LONG, SILENT, UNREACHABLE, Scene, case, parsed, require, same
from .tap import Plan

CHANGES = StreamChangesRequest(purpose="office")


def freeze(scene: Scene) -> None:
    scene.callback(scene.daemon.process.send_signal, signal.SIGCONT)
    scene.daemon.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, scene.daemon.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


@case()
def walk_answers_while_the_source_waits(scene: Scene) -> None:
    scene.open(scene.daemon)
    scene.stream(frame(rehearsal={"fault": "OVERLOADED"}), "await:answered", frame())
    responses = scene.receive(2)
    scene.release("answered")
    news = [parsed(WalkResponse, response) for response in responses + scene.finish()]
    same("the frames", [one.frame.number for one in news if one.HasField("frame")], [1, 2])
    same("the passages' errors", [one.passage.error.reason for one in news if one.HasField("passage")], ["OVERLOADED", ""])


@case()
def bulk_answers_every_item(scene: Scene) -> None:
    scene.open(scene.daemon)
    slow = item(rehearsal={"decision": "DECISION_NO_MATCH", "delay_ms": 50})
    scene.stream(item(request_id="mine", rehearsal={"fault": "STORE_FULL"}), *[slow] * 29)
    answers = sorted((parsed(BulkEnrolResponse, response) for response in scene.finish()), key=lambda answer: answer.item)
    same("the items' errors", [answer.error.reason for answer in answers], ["STORE_FULL"] + [""] * 29)
    same("the caller's own id", answers[0].request_id, "mine")
    same("different ids", len({answer.request_id for answer in answers}), 30)


@case()
def bulk_keeps_the_window(scene: Scene) -> None:
    arrived: list[int] = []  # how many requests had arrived before each response

    def narrow(response: bytes) -> bytes:
        call = tap.calls[0]
        while not call.ended.wait(0.03) and len(call.requests) < 8:
            continue
        arrived.append(len(call.requests))
        return response + BulkEnrolResponse(window=2).SerializeToString()

    tap = scene.tap(Plan(rewrite=narrow))
    scene.open(tap)
    scene.stream(*[item()] * 12)
    same("responses", len(scene.finish()), 12)
    for answered, count in enumerate(arrived):
        require(count <= max(8, answered + 2), f"{count} requests were sent after {answered} responses with a window of 2")


@case()
def unknown_field_of_an_item_is_sent(scene: Scene) -> None:
    request = item()
    request.MergeFromString(UNKNOWN_FIELD)
    scene.open(tap := scene.tap(Plan(mute=True)))
    scene.stream(request)
    refused = scene.driver.read().startswith("refused ")
    same("unknown fields that arrived", [call.requests[0].count(UNKNOWN_FIELD) for call in tap.calls], [] if refused else [1])


@case()
def backup_arrives_whole(scene: Scene) -> None:
    key = subprocess.check_output(["openssl", "x509", "-pubkey", "-noout"], input=scene.office.read("lane.pem"))
    scene.open(tap := scene.tap())
    scene.stream(BackupRequest(purpose="office", recipient_key=key))
    parts = [parsed(BackupResponse, response) for response in scene.finish()]
    require(parts and parts == [BackupResponse.FromString(response) for call in tap.calls for response in call.responses],
            "the parts differ from those that the daemon sent")


@case()
def stream_has_typed_errors_and_no_repeats_or_deadline(scene: Scene) -> None:
    scene.open(tap := scene.tap())
    for request in frame(), item(), CHANGES:
        for fault, line in (scene.fault("PURPOSE_DENIED"), "error 7 PURPOSE_DENIED - 0 0"), (LOST, UNREACHABLE):
            tap.plans.append(Plan(fault))
            scene.stream(request, limit=1)
            scene.finish(line)
    require(all(call.deadline > 10 * LONG for call in tap.calls), "a stream has a deadline")


@case(timed=True)
def idle_stream_stays_open(scene: Scene) -> None:
    scene.open(scene.daemon, one_try=scene.short, all_tries=scene.short)
    for request, responses in (frame(), 2), (item(), 1):
        scene.stream(request, f"await:idle{responses}", request)
        scene.receive(responses)
        time.sleep(1.5 * scene.short)
        scene.release(f"idle{responses}")
        same("responses after the idle time", len(scene.finish()), responses)


@case(timed=True)
def slow_stream_stays_open(scene: Scene) -> None:
    def slowly(response: bytes) -> bytes:
        time.sleep(scene.short / 4)
        return response

    scene.open(scene.tap(Plan(rewrite=slowly)), all_tries=scene.short)
    scene.stream(*[item()] * 6)
    same("responses", len(scene.finish()), 6)


@case(timed=True)
def frozen_daemon_ends_a_walk(scene: Scene) -> None:
    scene.open(scene.daemon, all_tries=scene.short)
    scene.stream(frame(), "await:frozen", frame(), "await:never")
    scene.receive(2)
    freeze(scene)
    scene.release("frozen")
    scene.finish(SILENT)


@case(timed=True)
def more_frames_do_not_hide_silence(scene: Scene) -> None:
    scene.open(scene.tap(Plan(mute=True, hang=True)), all_tries=scene.short)
    scene.stream(*(step for number in range(12) for step in (frame(), f"await:frame{number}")))
    for number in range(12):
        time.sleep(scene.short / 4)
        if noticed := scene.driver.has_printed():
            break
        scene.release(f"frame{number}")
    require(noticed, "the stream was still open after three times all_tries")
    scene.finish(SILENT)


@case(timed=True)
def silence_ends_every_kind_of_stream(scene: Scene) -> None:
    # The Walk gets all its responses, and only its end is missing.
    for steps, mute in ([item(), "await:never"], True), ([CHANGES], True), ([frame()], False):
        scene.open(tap := scene.tap(Plan(mute=mute, hang=True)), all_tries=scene.short)
        scene.stream(*steps)
        scene.finish(SILENT)
        same("streams", len(tap.calls), 1)
        scene.wait_for(tap.calls[0].ended.is_set, "the silent stream was not cancelled")


@case()
def source_reports_its_own_error(scene: Scene) -> None:
    scene.open(tap := scene.tap(Plan(hang=True), Plan(hang=True)))
    for request, responses in (frame(), 2), (item(), 1):
        scene.stream(request, f"await:broken{responses}", "fail")
        scene.receive(responses)
        scene.release(f"broken{responses}")
        scene.finish("source")
        scene.wait_for(lambda: all(call.ended.is_set() for call in tap.calls), "the stream was not cancelled")


@case()
def caller_who_stops_cancels(scene: Scene) -> None:
    scene.open(tap := scene.tap(*[Plan(hang=True)] * 3))
    for steps in [frame(), "await:never"], [item(), "await:never"], [CHANGES]:
        scene.stream(*steps, limit=1)
        same("responses", len(scene.finish()), 1)
        scene.wait_for(lambda: all(call.ended.is_set() for call in tap.calls), "the stream was not cancelled")
    scene.answer(verify())
