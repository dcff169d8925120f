/** Checks the board's name, and looks for leftovers of a former fleet or another orchestrator. */
import { resetKeepingData } from "#lib/reset-advice.ts";
import type { HostFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";

/** The default host names of common OS images. */
const factoryNames =
  /^(localhost|raspberrypi|raspberry|pi|dietpi|debian|ubuntu|armbian|orangepi\w*|rock\w*|odroid\w*|bananapi\w*|nanopi\w*|jetson|alarm|fedora|(none))$/;
const label = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

export function checkIdentity(facts: HostFacts): readonly Finding[] {
  return [
    ...checkHostName(facts),
    ...checkMachineId(facts),
    ...checkDirectory(facts),
    ...checkOtherOrchestrators(facts),
  ];
}

function checkHostName({ system: { hostName }, wanted, fleet }: HostFacts): readonly Finding[] {
  const check = "host-name";
  // The host name does not matter if the board has joined already, or was given a name.
  if (fleet.identity !== undefined || wanted.name !== undefined) return [];
  const [name = ""] = hostName.toLowerCase().split(".");
  const fix = "hostnamectl set-hostname kitchen-1, or give the board a name at init and join with --name";
  if (!label.test(name)) {
    const why = "the board's name is also its Node's: it may contain lower-case letters, digits and hyphens";
    return [
      {
        check,
        severity: "error",
        what: `the host name ${JSON.stringify(hostName)} is not a valid board name`,
        why,
        fix,
      },
    ];
  }
  if (!factoryNames.test(name)) return [];
  const why = "other boards from the same image have the same name, and names must be unique in a fleet";
  return [{ check, severity: "warning", what: `the host name is still ${name}`, why, fix }];
}

function checkMachineId({ system: { machineId } }: HostFacts): readonly Finding[] {
  if (/^[0-9a-f]{32}$/.test(machineId)) return [];
  return [
    {
      check: "machine-id",
      severity: "note",
      what: "/etc/machine-id is missing or invalid",
      why: "DHCP leases and the journal depend on it; boards from one image must not share it",
      fix: "systemd-machine-id-setup, or: dbus-uuidgen > /etc/machine-id",
    },
  ];
}

function checkDirectory({ fleet, wanted: { dataDir } }: HostFacts): readonly Finding[] {
  const check = "former-fleet";
  const { identity, damage, files, links, processId } = fleet;
  if (damage !== undefined) {
    const why = "the board's fleet cannot be determined";
    const fix = `restore it from a backup; or start again with the volumes: ${resetKeepingData} --data-dir ${dataDir}, then bramble join`;
    return [{ check, severity: "error", what: damage, why, fix }];
  }
  if (identity !== undefined || processId !== undefined) return [];
  const rests = ["raft", "state", "slice", "pki", "voter.json"].filter((name) => files.includes(name));
  const found: Finding[] = [];
  if (rests.length > 0) {
    found.push({
      check,
      severity: "warning",
      what: `${dataDir} holds ${rests.join(", ")}, but belongs to no fleet`,
      why: "a new fleet would find the log and keys of the old one",
      fix: `check that the old fleet is no longer needed, then rm -r ${rests.map((name) => `${dataDir}/${name}`).join(" ")}`,
    });
  }
  if (files.includes("volumes")) {
    found.push({
      check,
      severity: "note",
      what: `${dataDir} holds the volumes of a former fleet`,
      why: "they stay when the board joins a fleet or founds one",
      fix: "join under the board's former name; or adopt them afterwards, from the list of bramble volume strays",
    });
  }
  if (links.length > 0) {
    found.push({
      check,
      severity: "warning",
      what: `${links.join(", ")} ${links.length === 1 ? "belongs" : "belong"} to another fleet, removed or running with another --data-dir`,
      why: "the interfaces of two fleets on one board have the same names",
      fix: `run ${resetKeepingData} with that --data-dir; if the directory is gone: ${links.map((name) => `ip link delete ${name}`).join("; ")}`,
    });
  }
  return found;
}

function checkOtherOrchestrators({ fleet: { others } }: HostFacts): readonly Finding[] {
  return others.map(({ name, path }) => ({
    check: "other-orchestrator",
    severity: "warning",
    what: `${name} is installed here (${path})`,
    why: "two orchestrators on one board compete for ports, memory and the packet filter",
    fix:
      name === "k3s" ? "k3s-uninstall.sh (k3s-agent-uninstall.sh on a worker)" : `remove ${name}, or use another board`,
  }));
}
