/** `bramble values set` and `unset` for the variables of an application. They plan as the dashboard's form does. */

import { pathOfObject } from "#api/api-path.ts";
import { type ObjectChange, planWorkloadChange } from "#api/requests/object-change.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { listContainers } from "#api/rules/template-containers.ts";
import { changeObject } from "#cli/objects/edit/change-object.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { parsePlainObject } from "#cli/objects/plain-object.ts";
import { UsageError } from "#lib/errors.ts";
import { decodeUtf8 } from "../../contract/values/family.ts";
import { formatValuesRef } from "../../contract/values/stamped-copies.ts";
import type { ValueChanges } from "../../contract/values/value-change.ts";
import { type Application, findOrigins } from "../../contract/variables/list-variables.ts";
import {
  decideVariable,
  mayBeShared,
  planVariable,
  type VariableEdit,
  type VariablePlanInput,
} from "../../contract/variables/plan-variable.ts";
import { announceChange } from "./announce-change.ts";
import { formatKindAndName } from "./read-families.ts";
import { type NamedWorkloads, readVariableSources } from "./read-variables.ts";

export interface VariableFlags {
  readonly container?: string;
  readonly secret?: boolean;
}

type Update = Extract<ObjectChange, { type: "update" }>;

/** Decides all before it changes any. Each workload is changed once, at the end, so that it starts one rollout. */
export async function changeVariables(
  { session, workloads }: NamedWorkloads,
  selector: string,
  changes: ValueChanges,
  flags: VariableFlags,
): Promise<void> {
  let families = await readVariableSources(session);
  const steps = Array.from(changes).flatMap(([name, bytes]) => {
    const text = bytes && decodeUtf8(bytes);
    if (bytes !== undefined && text === undefined)
      throw new UsageError(`${name} is a variable, so its value must be text`);
    const places = chooseContainers(workloads, families, name, text !== undefined, flags.container);
    return places.map(({ object, container }) => {
      const edit: VariableEdit = { container, name, selector, text, isSecret: flags.secret === true };
      const decision = decideVariable({ object, families }, edit);
      if (edit.isSecret && decision.stored?.ref.kind !== "Secret")
        throw new UsageError(
          `${name} is not in a Secret for the other boards: move it there first, or leave out --secret`,
        );
      return { object, edit, decision };
    });
  });
  const updates = new Map<PlainObject, Update[]>();
  const written = new Set<string>();
  const send = async (change: ObjectChange) => {
    const shown = await sendChange(session, change);
    if (shown === undefined) return;
    // Several variables may change one object.
    if (change.type !== "update" || !written.has(shown)) session.io.out(`${shown} ${outcomes[change.type]}\n`);
    written.add(shown);
  };
  for (const step of steps) {
    const ref = step.decision.stored?.ref;
    const absent = ref && { ...ref, namespace: session.namespace ?? "", base: undefined, variants: [] };
    const family = ref && (families.get(formatValuesRef(ref)) ?? absent);
    for (const change of planVariable({ ...step, family })) {
      if (change.type === "update" && change.target.kind === step.object.kind)
        updates.set(step.object, [...(updates.get(step.object) ?? []), change]);
      else await send(change);
    }
    if (step !== steps.at(-1)) families = await readVariableSources(session);
  }
  for (const [workload, own] of updates) await send(combineUpdates(workload, own));
  if (written.size > 0) {
    for (const warning of new Set(steps.flatMap(listWarnings))) session.io.err(`Warning: ${warning}\n`);
    // A workload that has just got the annotation for restarts must be described with it.
    const read = (object: PlainObject) =>
      updates.has(object) ? readObject(session.request, pathOfObject(object)) : object;
    return announceChange(
      session,
      await Promise.all(Array.from(new Set(steps.map(({ object }) => object)), read)),
      selector,
    );
  }
  const isRemoval = steps.some(({ edit }) => edit.text === undefined);
  session.io.out(`unchanged: these boards have ${isRemoval ? "no such value of their own" : "these values already"}\n`);
}

/** The effects beyond the chosen boards and containers, which the dashboard's form also tells. */
function listWarnings({ object, edit, decision }: Pick<VariablePlanInput, "object" | "edit" | "decision">): string[] {
  const { stored } = decision;
  // Each Compose service has objects of its own.
  if (stored === undefined || findGroup(object.metadata)?.type === "compose") return [];
  const source = formatKindAndName(stored.ref.kind, stored.ref.name);
  return mayBeShared(object, edit, stored.ref) ? [`other containers that read ${source} get this change, too`] : [];
}

const outcomes = { create: "created", update: "changed", delete: "deleted" };

/** Returns the containers that have the variable, or for a new one the only container. Throws `UsageError`. */
function chooseContainers(
  workloads: readonly PlainObject[],
  families: Application["families"],
  variable: string,
  mayBeNew: boolean,
  wanted: string | undefined,
) {
  const all = workloads.flatMap((object) =>
    listContainers(object["spec"]).map((each) => ({
      object,
      container: each.name,
      hasVariable: findOrigins({ object, families }, each).has(variable),
    })),
  );
  const names = all.map(({ container }) => container).join(", ");
  const chosen = all.filter(({ container }) => container === (wanted ?? container));
  if (chosen.length === 0) throw new UsageError(`there is no container ${wanted}: name one of ${names}`);
  const having = chosen.filter(({ hasVariable }) => hasVariable);
  if (having.length > 0) return having;
  if (!mayBeNew) throw new UsageError(`no container has the variable ${variable}: see \`bramble values show\``);
  if (chosen.length === 1) return chosen;
  throw new UsageError(`no container has the variable ${variable} yet: choose one of ${names} with -c`);
}

function combineUpdates(workload: PlainObject, updates: readonly Update[]): ObjectChange {
  return planWorkloadChange(workload, (current) =>
    updates.reduce((object, { change }) => parsePlainObject(change(object)), current),
  );
}

/**
 * Returns the object's name, unless nothing has changed. Uses the field managers of `bramble create` and `bramble set`, so
 * that the next apply has no conflict.
 */
async function sendChange(session: ObjectSession, change: ObjectChange): Promise<string | undefined> {
  const { apiVersion, kind, name = "" } = change.type === "create" ? nameObject(change.object) : change.target;
  const target = { kind: session.kinds.kindOfObject(apiVersion, kind), name };
  if (change.type === "create") {
    const path = session.pathOf({ ...target, name: undefined });
    await session.request({ method: "POST", path, query: { fieldManager: "bramble-create" }, body: change.object });
  } else if (change.type === "delete") await session.request({ method: "DELETE", path: session.pathOf(target) });
  else {
    const update = (current: PlainObject) => parsePlainObject(change.change(structuredClone(current)));
    const { isChanged } = await changeObject(session, target, { fieldManager: "bramble-set", dryRun: false }, update);
    if (!isChanged) return undefined;
  }
  return formatKindAndName(kind, name);
}

function nameObject(object: object) {
  const { apiVersion, kind, metadata } = parsePlainObject(object);
  return { apiVersion, kind, name: metadata.name };
}
