/** Collects what the containers of a project observe, in words that do not depend on the run. */

import { join as joinWords } from "shlex";
import { runCommand } from "#platform/host/run-command.ts";
import { busyboxPath } from "#scripts/write-image.ts";
import type { Lab } from "../lab.ts";
import { listParts } from "./pack-pairs.ts";
import { probeScript } from "./probe-images.ts";
import { askProbe, boardProcesses, type Probe, readAddress, readNamespace } from "./probes.ts";
import type { Project } from "./projects.ts";

export type Facts = Record<string, string>;
/** By service. A service that does not run has no entry. */
export type ProjectFacts = Record<string, Facts>;

export interface Moment {
  readonly lab: Lab;
  /** The probes of all projects. */
  readonly probes: readonly Probe[];
  /** The probes at the end of the previous stage. */
  readonly earlier: readonly Probe[];
}

/** The first three numbers of the addresses on the lab's LAN. */
export const lanPrefix = (lab: Lab): string => `10.99.${lab.record.subnet}`;

/** The probes of a project by service. Further replicas are called `web#2`, and so on. */
function nameProbes({ name }: Project, { probes }: Moment): [string, Probe][] {
  const own = probes.filter(({ project }) => project === name);
  return [...Map.groupBy(own, ({ service }) => service)].flatMap(([service, replicas]) =>
    replicas.map((probe, index): [string, Probe] => [index === 0 ? service : `${service}#${index + 1}`, probe]),
  );
}

/** Only the fact `state` of each service, for which no container is asked. */
export function observeStates(project: Project, moment: Moment): ProjectFacts {
  const isOld = (probe: Probe) => moment.earlier.some(({ folder }) => folder === probe.folder);
  return Object.fromEntries([
    ...nameProbes(project, moment).map(([name, probe]) => [name, { state: isOld(probe) ? "still runs" : "started" }]),
    ...["board", "lan"].filter((name) => name in project.reach).map((name) => [name, { state: "outside" }]),
  ]);
}

export async function observeProject(project: Project, moment: Moment): Promise<ProjectFacts> {
  const probes = new Map(nameProbes(project, moment));
  const ask = async (name: string): Promise<string> => {
    const probe = probes.get(name);
    if (probe === undefined) {
      const targets = resolveTargets(project.reach[name] ?? [], project, moment);
      const run = name === "board" ? moment.lab.on("b1") : runCommand;
      return run([busyboxPath, "sh", probeScript, "reach", ...targets]);
    }
    const names = ["*", probe.service, ...listParts(project.services[probe.service])];
    const wanted = ["LAN.254", ...names.flatMap((each) => project.reach[each] ?? [])];
    return askProbe(probe, joinWords(["observe", ...resolveTargets(wanted, project, moment)]));
  };
  const entries = Object.entries(observeStates(project, moment)).map(async ([name, state]) => [
    name,
    { ...state, ...parseFacts(await ask(name), name.replace(/#.*/, ""), project, moment) },
  ]);
  return Object.fromEntries(await Promise.all(entries));
}

/** Returns `LABEL=HOST` for each target. */
function resolveTargets(targets: readonly string[], project: Project, moment: Moment): string[] {
  return targets.map((target) => {
    const [, owner = project.name, service] = /^@(?:(.*)\/)?(.*)/.exec(target) ?? [];
    if (service === undefined) return `${target}=${target.replace("LAN", lanPrefix(moment.lab))}`;
    const probe = moment.probes.find((each) => each.project === owner && each.service === service);
    return `${target}=${probe === undefined ? "" : readAddress(probe)}`;
  });
}

function parseFacts(output: string, service: string, project: Project, moment: Moment): Facts {
  const general = output
    .replaceAll(`${lanPrefix(moment.lab)}.`, "LAN.")
    .replaceAll(`search ${project.name}.`, "search PROJECT.")
    .replaceAll(/\b(net|pid|ipc|uts):\[\d+\]/g, (namespace, kind) => describeNamespace(namespace, kind, moment))
    .replaceAll(new RegExp(`^((namespace|reaches) .*)\t${service}$`, "gm"), "$1\titself")
    .replaceAll(/^(host name|variable HOSTNAME)\t[0-9a-f]{12}$/gm, "$1\tthe container's id")
    .replaceAll(/^(host name|variable HOSTNAME)\t.*-[a-z0-9]{5}$/gm, "$1\tthe pod's name");
  const lines = general.matchAll(/^(.*?)\t(.*)$/gm);
  return Object.fromEntries(lines.map(([, name, value = ""]) => [name, value.replaceAll("\t", " ")]));
}

/** Describes a namespace by the services in it. */
function describeNamespace(namespace: string, kind: string, { lab, probes }: Moment): string {
  const isIn = (folder: string) => readNamespace(folder, kind) === namespace;
  if (isIn(`${boardProcesses(lab.record.name)}/1`)) return "board";
  const services = probes.filter(({ folder }) => isIn(folder)).map(({ service }) => service);
  return services.sort().join("+");
}
