/** `bramble set image` and `bramble set env`: change the containers of a workload's template. */

import { z } from "zod";
import {
  listContainers,
  setVariable,
  type TemplateContainer,
  type VariableSource,
} from "#api/rules/template-containers.ts";
import { UsageError } from "#lib/errors.ts";
import { findWorkloadTargets, requireOneEach, type WorkloadNeed, type WorkloadTarget } from "../application-targets.ts";
import { formatObjectName, type ObjectSession } from "../object-session.ts";
import { type OutputForm, printOutcome } from "../output-form.ts";
import { type PlainObject, parsePlainObject } from "../plain-object.ts";
import { type NamedTarget, type SelectionFlags, selectObjects, splitObjectsAndChanges } from "../select-objects.ts";
import { parseTarget } from "../targets.ts";
import { changeObject } from "./change-object.ts";
import { hideValues, type Variables } from "./hide-values.ts";
import { findSourceWarning } from "./source-warning.ts";

export interface SetFlags extends SelectionFlags {
  readonly dryRun: boolean;
  readonly output?: OutputForm;
}

export interface SetEnvFlags extends SetFlags {
  readonly env?: readonly string[];
  readonly containers?: string;
  readonly from?: string;
  readonly keys?: string;
  readonly prefix: string;
  readonly list: boolean;
}

export async function setImages(session: ObjectSession, words: readonly string[], flags: SetFlags): Promise<void> {
  const { objects, changes } = splitObjectsAndChanges(words);
  if (changes.size === 0 || !Array.from(changes.values()).every(Boolean))
    throw new UsageError("name a container and its image, as in `bramble set image deployment/web web=nginx:1.27`");
  const patterns = [...changes.keys()];
  const workloads = await findWorkloadsWith(session, objects, flags, patterns);
  for (const pattern of patterns)
    requireOneEach(workloads?.filter(({ workload }) => matchContainers(workload, pattern).length > 0) ?? []);
  const find = workloads === undefined ? findContainers : matchContainers;
  const targets = workloads ?? (await selectObjects(session, objects, flags));
  await changeWorkloads(session, targets, flags, "image updated", (workload) => {
    for (const [pattern, image] of changes)
      for (const container of find(workload, pattern)) container.image = image ?? "";
  });
}

export async function setVariables(session: ObjectSession, words: readonly string[], flags: SetEnvFlags) {
  const { objects, changes } = splitObjectsAndChanges([...words, ...(flags.env ?? [])]);
  const { containers: pattern = "*" } = flags;
  const workloads = await findWorkloadsWith(session, objects, flags, [pattern]);
  const targets = workloads ?? (await selectObjects(session, objects, flags));
  const references = await readReferences(session, flags, workloads?.[0]?.namespace);
  const variables = new Map<string, VariableSource | null>(references);
  for (const [name, value] of changes) variables.set(name, value === null ? null : { ...(value !== "" && { value }) });
  if (flags.list === variables.size > 0)
    throw new UsageError("give either changes or --list: `ROOM=attic` sets a variable, and `ROOM-` removes it");
  if (flags.list) {
    for (const target of targets) await listVariables(session, target, pattern);
    return;
  }
  if (flags.containers === undefined) requireOneEach(workloads ?? [], "choose containers with `-c NAME` or `-c '*'`");
  const hidden = new Map<string | undefined, Variables>();
  for (const target of targets) {
    const workload = parsePlainObject(await session.request({ method: "GET", path: session.pathOf(target) }));
    hidden.set(workload.metadata.uid, await hideValues(session, workload, variables, flags.dryRun));
  }
  await changeWorkloads(session, targets, flags, "env updated", (workload) => {
    const own = hidden.get(workload.metadata.uid);
    if (own === undefined) throw new UsageError(`${workload.metadata.name} was replaced meanwhile: try again`);
    for (const container of findContainers(workload, pattern))
      for (const [name, source] of own) setVariable(container, `${flags.prefix}${name}`, source);
  });
}

/**
 * Returns the applications' workloads in which one of the patterns finds a container; undefined if the words name other
 * objects. Throws `UsageError` for a pattern that finds none.
 */
async function findWorkloadsWith(
  session: ObjectSession,
  words: readonly string[],
  flags: SetFlags,
  patterns: readonly string[],
): Promise<readonly WorkloadTarget[] | undefined> {
  const need: WorkloadNeed = { what: "workload whose template can change", suits: ({ kind }) => kind !== "Job" };
  const targets = await findWorkloadTargets(session, words, flags, need);
  if (targets === undefined) return undefined;
  for (const [application, own] of Map.groupBy(targets, (each) => each.application)) {
    const unknown = patterns.find((each) => own.every(({ workload }) => matchContainers(workload, each).length === 0));
    const names = own.flatMap(({ workload }) => listContainers(workload["spec"]).map(({ name }) => name));
    if (unknown !== undefined)
      throw new UsageError(`${application} has no container ${unknown}: name one of ${names.join(", ")}`);
  }
  return targets.filter(({ workload }) => patterns.some((each) => matchContainers(workload, each).length > 0));
}

/** `change` alters a copy of each workload in place. */
async function changeWorkloads(
  session: ObjectSession,
  targets: readonly NamedTarget[],
  flags: SetFlags,
  outcome: string,
  change: (workload: PlainObject) => void,
): Promise<void> {
  if (targets.length === 0) throw new UsageError("no objects match: see `bramble get`");
  const options = { fieldManager: "bramble-set", dryRun: flags.dryRun };
  for (const target of targets) {
    const { object, isChanged } = await changeObject(session, target, options, (current) => {
      const copy = structuredClone(current);
      change(copy);
      return copy;
    });
    const warning = isChanged ? findSourceWarning(object) : undefined;
    if (warning !== undefined) session.io.err(`Warning: ${warning}\n`);
    printOutcome(session.io, object, isChanged ? outcome : "unchanged", flags);
  }
}

/** Returns the containers of a pod or a workload whose names match. Throws `UsageError` if there are none. */
function findContainers(workload: PlainObject, pattern: string): readonly TemplateContainer[] {
  const shown = `the ${workload.kind} ${workload.metadata.name}`;
  const all = listContainers(workload["spec"]);
  if (all.length === 0) throw new UsageError(`${shown} has no containers: name a workload, as in deployment/web`);
  const found = matchContainers(workload, pattern);
  if (found.length > 0) return found;
  throw new UsageError(`${shown} has no container ${pattern}: name one of ${all.map(({ name }) => name).join(", ")}`);
}

function matchContainers({ spec }: PlainObject, pattern: string): readonly TemplateContainer[] {
  const parts = pattern.split("*").map(RegExp.escape);
  return listContainers(spec).filter(({ name }) => new RegExp(`^${parts.join(".*")}$`).test(name));
}

async function listVariables(session: ObjectSession, target: NamedTarget, pattern: string): Promise<void> {
  const workload = parsePlainObject(await session.request({ method: "GET", path: session.pathOf(target) }));
  for (const { name: container, env = [] } of findContainers(workload, pattern)) {
    session.io.out(`# ${formatObjectName(target.kind, target.name)}, container ${container}\n`);
    for (const { name, value = "", valueFrom } of env)
      session.io.out(valueFrom === undefined ? `${name}=${value}\n` : `# ${name} from ${JSON.stringify(valueFrom)}\n`);
  }
}

const dataSchema = z.object({ data: z.record(z.string(), z.string()).default({}) });

/** Returns a variable for each key of the ConfigMap or Secret of `--from`. The key `db.host` gives `DB_HOST`. */
async function readReferences(session: ObjectSession, { from, keys }: SetEnvFlags, namespace: string | undefined) {
  if (from === undefined) return [];
  const target = parseTarget(session.kinds, [from]);
  const field = { ConfigMap: "configMapKeyRef", Secret: "secretKeyRef" }[target.kind.kind];
  if (field === undefined) throw new UsageError("--from needs configmap/NAME or secret/NAME");
  const { data } = dataSchema.parse(await session.request({ method: "GET", path: session.pathOf(target, namespace) }));
  return (keys?.split(",") ?? Object.keys(data)).map((key) => {
    if (!Object.hasOwn(data, key)) throw new UsageError(`${from} has no key ${key}: correct --keys`);
    return [key.replaceAll(/\W/g, "_").toUpperCase(), { valueFrom: { [field]: { name: target.name, key } } }] as const;
  });
}
