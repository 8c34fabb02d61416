"""every_call.py TARGET CA ENDPOINT PICTURE METHOD...: a program that uses all of the Python package.

It makes each call with an empty request, and prints what the error says.
"""
import sys

import biomatch
from biomatch.errors import error_of, read_details  # noqa: F401 programs import them, too

KINDS = (biomatch.InvalidRequest, biomatch.Denied, biomatch.Refused, biomatch.Unavailable)
target, ca, endpoint, path, *methods = sys.argv[1:]
with open(path, "rb") as file:
    assert biomatch.picture(path) == biomatch.picture(file.read())
with biomatch.Client([target], ca, endpoint + ".pem", endpoint + ".key", one_try=60.0, all_tries=60.0) as client:
    for name in methods:
        try:
            getattr(client, name)()
            print(name, "answered")
        except biomatch.Error as error:
            # An empty request is valid for some calls, and then its purpose is denied.
            kind = biomatch.Denied if error.code.name in ("PERMISSION_DENIED", "UNAUTHENTICATED") else biomatch.InvalidRequest
            assert [each for each in KINDS if isinstance(error, each)] == [kind], (name, error)
            assert error.retry_after == 0 and not error.retryable and error.metadata == {}, name
            print(name, error.code.name, error.reason, error.field)
