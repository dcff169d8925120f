"""Runs a program as systemd would run the packaged service: as-service.py UNIT CMD…

The unit's own settings are applied, so that a lab cannot allow what an installed board refuses. One that is unknown here
stops the lab: it is to be applied below, or named among those that restrict nothing. What seccomp refuses is what
systemd's src/shared/seccomp-util.c says; libseccomp comes with every container engine.
"""
import ctypes
import errno
import os
import resource
import sys

# About when and how the service runs, or about what a lab's board has none of.
UNRESTRICTING = {
    "Type", "NotifyAccess", "ExecStart", "KillMode", "KillSignal", "Restart", "RestartSec", "TimeoutStartSec",
    "TimeoutStopSec", "WatchdogSec", "WatchdogSignal", "OOMScoreAdjust", "OOMPolicy", "TasksMax", "KeyringMode",
}
# What the board itself says: where its engine is, and whether a benchmark records its profile.
INHERITED = ("DOCKER_HOST", "BRAMBLE_DATA_DIR", "NODE_OPTIONS")
SERVICE_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# A test of reboots puts programs here, in the board's own /run, that come before systemd's. Only then may bramble reboot.
SYSTEMD_STAND_INS = "/run/systemd-stand-ins"

ALLOW, REFUSE = 0x7FFF0000, 0x00050000
EQUAL, GREATER, MASKED_EQUAL = 4, 6, 7
NAMESPACES = {
    "mnt": 0x20000, "cgroup": 0x2000000, "uts": 0x4000000, "ipc": 0x8000000, "user": 0x10000000, "pid": 0x20000000,
    "net": 0x40000000,
}
FAMILIES = {"AF_UNIX": 1, "AF_INET": 2, "AF_INET6": 10, "AF_NETLINK": 16, "AF_PACKET": 17}
FAMILIES_COUNT = 46


class Comparison(ctypes.Structure):
    _fields_ = [("argument", ctypes.c_uint), ("how", ctypes.c_int), ("a", ctypes.c_uint64), ("b", ctypes.c_uint64)]


class Filter:
    """Refuses system calls, and lets all others pass."""

    def __init__(self):
        self.library = ctypes.CDLL("libseccomp.so.2")
        self.library.seccomp_init.restype = ctypes.c_void_p
        self.context = ctypes.c_void_p(self.library.seccomp_init(ALLOW))

    def refuse(self, call, *comparison, error=errno.EPERM):
        number = self.library.seccomp_syscall_resolve_name(call.encode())
        rule = Comparison(*comparison)
        add = self.library.seccomp_rule_add_array
        status = add(self.context, ctypes.c_uint32(REFUSE | error), number, 1 if comparison else 0, ctypes.byref(rule))
        if status != 0 and number >= 0:
            sys.exit(f"as-service.py: {call} cannot be refused: {os.strerror(-status)}")

    def load(self):
        status = self.library.seccomp_load(self.context)
        if status != 0:
            sys.exit(f"as-service.py: seccomp: {os.strerror(-status)}")


def restrict_address_families(rules, names):
    allowed = {FAMILIES[name] for name in names.split()}
    for family in set(range(FAMILIES_COUNT)) - allowed:
        rules.refuse("socket", 0, EQUAL, family, error=errno.EAFNOSUPPORT)


def restrict_namespaces(rules, names):
    # Its flags are in memory, where no filter looks.
    rules.refuse("clone3", error=errno.ENOSYS)
    rules.refuse("setns", 1, EQUAL, 0)
    for name, flag in NAMESPACES.items():
        if name not in names.split():
            for call, argument in ("unshare", 0), ("clone", 0), ("setns", 1):
                rules.refuse(call, argument, MASKED_EQUAL, flag, flag)


def restrict_realtime(rules, _):
    for policy in 1, 2, 6:
        rules.refuse("sched_setscheduler", 1, EQUAL, policy)


def restrict_suid_sgid(rules, _):
    for call, argument in ("chmod", 1), ("fchmod", 1), ("fchmodat", 2), ("mkdir", 1), ("mkdirat", 2):
        for bit in 0o4000, 0o2000:
            rules.refuse(call, argument, MASKED_EQUAL, bit, bit)


def lock_personality(rules, _):
    rules.refuse("personality", 0, GREATER, 0)


RULES = {
    "RestrictAddressFamilies": restrict_address_families,
    "RestrictNamespaces": restrict_namespaces,
    "RestrictRealtime": restrict_realtime,
    "RestrictSUIDSGID": restrict_suid_sgid,
    "LockPersonality": lock_personality,
    # What libseccomp does by itself.
    "SystemCallArchitectures": lambda rules, _: None,
}


def settings_of(unit):
    section = ""
    with open(unit, encoding="utf8") as lines:
        for line in map(str.strip, lines):
            if line.startswith("["):
                section = line
            elif section == "[Service]" and line and not line.startswith("#"):
                yield line.split("=", 1)


def main():
    unit, *command = sys.argv[1:]
    environment = {name: os.environ[name] for name in INHERITED if name in os.environ}
    environment["PATH"] = SERVICE_PATH
    if os.access(f"{SYSTEMD_STAND_INS}/systemctl", os.X_OK):
        environment["PATH"] = f"{SYSTEMD_STAND_INS}:{SERVICE_PATH}"
        environment["NOTIFY_SOCKET"] = f"{SYSTEMD_STAND_INS}/notify"
    privileges, capabilities, rules = [], [], Filter()
    for name, value in settings_of(unit):
        if name in RULES:
            RULES[name](rules, value)
        elif name == "Environment":
            environment.update(pair.split("=", 1) for pair in value.split())
        elif name == "UMask":
            os.umask(int(value, 8))
        elif name == "LimitNOFILE":
            # Root of a container may not raise it.
            files = min(int(value), resource.getrlimit(resource.RLIMIT_NOFILE)[1])
            resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        elif name == "LimitCORE":
            resource.setrlimit(resource.RLIMIT_CORE, (int(value), int(value)))
        elif name == "NoNewPrivileges":
            privileges.append("--no-new-privs")
        elif name == "CapabilityBoundingSet":
            capabilities += [f"+{each.removeprefix('CAP_').lower()}" for each in value.split()]
        elif name not in UNRESTRICTING:
            sys.exit(f"as-service.py: {name}= of {unit} is not applied in labs: teach it to test/lab/as-service.py")
    if capabilities:
        privileges.append(f"--bounding-set=-all,{','.join(capabilities)}")
    rules.load()
    os.execvpe("setpriv", ["setpriv", *privileges, "--", *command], environment)


main()
