"""python3 rest.py URL TOKEN CA CALLBACK PERSON DOCUMENT.jpg LIVE.jpg"""
import base64
import json
import ssl
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid

url, token, ca, callback, person, document, live = sys.argv[1:]
person = urllib.parse.quote(person, safe="")
tls = ssl.create_default_context(cafile=ca)


def ask(method, path, body=None, **query):
    """The answer, and why a verification did not decide."""
    query = urllib.parse.urlencode({"transactionId": uuid.uuid4(), **query})
    request = urllib.request.Request(
        f"{url}/v1/{path}?{query}", None if body is None else json.dumps(body).encode(),
        {"Authorization": "Bearer " + token, "Content-Type": "application/json"}, method=method)
    for pause in (0.2, 0.5, 1, 2, None):
        try:
            with urllib.request.urlopen(request, timeout=60, context=tls) as answer:
                return json.loads(answer.read() or "null"), answer.headers["Biomatch-Reason"]
        except urllib.error.HTTPError as error:
            again = error.headers["Retry-After"]
            if pause is None or not again:
                sys.exit(f"nothing was decided: {error.code} {error.headers['Biomatch-Reason']}")
            time.sleep(max(pause, int(again)))
        except OSError as error:  # no connection, or it was lost
            if pause is None:
                sys.exit(f"nothing was decided: {error}")
            time.sleep(pause)


def face(path):
    with open(path, "rb") as picture:
        return [{"biometricType": "FACE", "image": base64.b64encode(picture.read()).decode()}]


ask("POST", f"persons/{person}/encounters", {
    "status": "ACTIVE", "encounterType": "registration", "galleries": ["people"], "biometricData": face(document)})
answer, reason = ask("POST", f"verify/people/{person}", {"biometricData": face(live)})
print("match" if answer["decision"] else f"an officer looks: {reason}" if reason else "no match")
found, _ = ask("POST", "identify/people", {"filter": {}, "biometricData": face(live)})
print("looks like", *(candidate["personId"] for candidate in found))

# With a callback the answer comes at once, and the result is posted there.
task, _ = ask("POST", "identify/people", {"filter": {}, "biometricData": face(live)}, callback=callback)
while (state := ask("GET", f"tasks/{task['taskId']}/status")[0]) not in ("COMPLETED", "RESPONSE_ERROR"):
    time.sleep(0.5)
print("the callback", "has the result" if state == "COMPLETED" else "cannot be reached")
