"""A real OpenID provider (npm's oidc-provider), and a person who fills in its pages."""
import html
import json
import os
import re
import ssl
import subprocess
import urllib.parse
import urllib.request

from harness import ROOT, WAIT

OIDC = """  oidc:
    issuer: https://localhost:%d
    client_id: biomatch
    client_secret: %s
    ca: pki/ca.pem
    rank_claim: realm_access.roles
"""
RANKS = "ranks: {Immigration Officer: 1, Senior Immigration Officer: 3}\n"


def account(name, *roles):
    return {"name": name, "realm_access": {"roles": ["offline_access", "99", *roles]}}


ACCOUNTS = {"chan": account("陳大文", "Immigration Officer", "Senior Immigration Officer"),
            "wong": account("Wong Siu Ming", "Immigration Officer"), "cook": account("Lee the cook")}


def configure(place, port):
    """Writes the client's secret, and returns the lines below `officers:`."""
    place.write("secret", "s3cret & more\r\n")
    return OIDC % (port, place.path("secret"))


def start(place, port, page):
    place.write("accounts.json", json.dumps(ACCOUNTS))
    node = subprocess.Popen(["node", os.path.join(ROOT, "tests/e2e/support/provider.mjs"), place.dir, str(port), page],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    place.addCleanup(node.communicate)
    place.assertIn("listening\n", node.stdout)
    return node


class StopAtPage(urllib.request.HTTPRedirectHandler):
    """Follows the provider's redirects, but not the one that leaves it."""

    def http_error_303(self, req, fp, code, msg, headers):
        if "code=" in headers["location"] or headers["location"].endswith("/"):
            return fp
        return super().http_error_303(req, fp, code, msg, headers)


def visit(place, url, login, cookies=None, **typed):
    """Submits form after form. Returns the query with which the browser would come back, if it would."""
    browser = urllib.request.build_opener(
        urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=place.path("pki/ca.pem"))),
        urllib.request.HTTPCookieProcessor(cookies), StopAtPage)
    data = None
    for _ in range(8):
        with browser.open(url, data, WAIT) as answer:
            page, url, location = answer.read().decode(), answer.url, answer.headers["location"]
        action = re.search(r'<form[^>]* action="([^"]+)"', page)
        if location or not action:
            return dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(location or "").query))
        fields = dict(re.findall(r'<input type="hidden" name="(\w+)" value="([^"]*)"', page))
        url = urllib.parse.urljoin(url, html.unescape(action[1]))
        data = urllib.parse.urlencode({"login": login, "password": "any", **typed, **fields}).encode()
    raise AssertionError(page)
