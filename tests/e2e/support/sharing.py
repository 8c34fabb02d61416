"""Lets the cases of a class share one place and its daemon."""
import functools


def own_daemon(case):
    """Marks a case that stops or damages its daemon, or changes what another case relies on."""
    case.has_own_daemon = True
    return case


def shares_daemon(kind):
    """Runs a class's setUp once, before the first case that shares it, and its tearDown after the last case.

    The cases must pass in any order, and none may rely on what another has left."""
    set_up, tear_down = kind.setUp, kind.tearDown

    def is_alone(case):
        return hasattr(getattr(case, case._testMethodName), "has_own_daemon")

    @functools.cache
    def share(cls):
        host = cls()
        host.addCleanup = cls.addClassCleanup
        before = set(vars(host))
        set_up(host)
        cls.addClassCleanup(tear_down, host)
        return {name: value for name, value in vars(host).items() if name not in before}

    kind.setUp = lambda case: set_up(case) if is_alone(case) else vars(case).update(share(type(case)))
    kind.tearDown = lambda case: tear_down(case) if is_alone(case) else None
    return kind
