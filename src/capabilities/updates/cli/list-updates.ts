/** `bramble image updates` */

import { controllerOf } from "#api/meta/owner.ts";
import { listFacts } from "#cli/answer.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { textTable } from "#cli/output.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { type ContainerUpdates, type ImageUpdate, imageUpdateResource } from "../contract/image-update.ts";
import { canBeTaken, describeNewerImage, isLookPending, isSwitchedOff } from "../contract/newer-image.ts";
import { updatesAnnotation } from "../contract/update-settings.ts";

export interface ListFlags {
  readonly check: boolean;
}

const pollMs = 500;
const pollsMax = 600;

export async function listUpdates(session: ObjectSession, { check }: ListFlags): Promise<void> {
  const { io, namespace } = session;
  const client = new ApiClient(session.api);
  const list = async () => {
    const { items } = await client.list(imageUpdateResource, namespace === undefined ? {} : { namespace });
    return items.filter((state) => !isSwitchedOff(state));
  };
  let states = await list();
  if (check) {
    for (const { metadata, spec } of states)
      await client.mergePatch(imageUpdateResource, metadata, { spec: { lookRequest: spec.lookRequest + 1 } });
    states = await list();
    for (let polls = 0; states.some(isLookPending); polls += 1) {
      if (polls === pollsMax)
        throw new UsageError("the registries have not answered in 5 minutes: run `bramble image updates` later");
      await io.pause(pollMs);
      states = await list();
    }
  }
  const workloads = states.map(describeWorkload);
  const where = namespace === undefined ? "" : ` in ${namespace} (-A shows all namespaces)`;
  const none = `No workload${where} asks for updates: annotate one, or its namespace, with ${updatesAnnotation}=notify.\n`;
  const rows = workloads.flatMap(listRows);
  await io.show({
    text: states.length === 0 ? none : formatUpdates(workloads, rows),
    items: listFacts(rows, "namespace", "workload", "container", "image", "mode", "newer", "state"),
    json: workloads,
  });
}

function describeWorkload(state: ImageUpdate) {
  const { kind = "", name = "" } = controllerOf(state) ?? {};
  const { mode, problem, containers = [], data } = state.status;
  const workload = `${kind.toLowerCase()}/${name}`;
  return {
    namespace: state.metadata.namespace,
    workload,
    mode,
    problem,
    isLooking: isLookPending(state),
    containers,
    data,
  };
}

type Workload = ReturnType<typeof describeWorkload>;

function listRows({ namespace = "", workload, mode = "", isLooking, containers }: Workload) {
  return containers.flatMap((each) => {
    const start = { namespace, workload, container: each.name, image: (each.image ?? "").replace(/@.*/, ""), mode };
    return listFindings(each, isLooking).map((finding) => ({ ...start, ...finding }));
  });
}

function formatUpdates(workloads: readonly Workload[], findings: ReturnType<typeof listRows>): string {
  const rows = findings.map(({ namespace, workload, container, image, mode, newer, isUnknown, state }) => [
    namespace,
    workload,
    container,
    image,
    mode,
    newer ?? (isUnknown ? "?" : "-"),
    state,
  ]);
  const warnings = workloads.flatMap(({ workload, problem, containers, data }) => {
    const unkept = containers.some(({ newer }) => newer?.some(canBeTaken)) ? data?.unkept : undefined;
    return [problem, data?.undo, unkept].flatMap((text) => (text ? `${workload}: ${text}\n` : []));
  });
  const isAnyOffered = workloads.some(({ containers }) => containers.some(({ newer }) => newer?.some(canBeTaken)));
  return [
    textTable([["NAMESPACE", "WORKLOAD", "CONTAINER", "IMAGE", "MODE", "NEWER", "STATE"], ...rows]),
    ...warnings,
    ...(isAnyOffered ? ["To take one now: bramble image update WORKLOAD -n NAMESPACE [--to TAG]\n"] : []),
  ].join("");
}

interface Finding {
  readonly newer?: string;
  readonly isUnknown?: true;
  readonly state: string;
}

function listFindings({ newer = [], note, problem, problemSince }: ContainerUpdates, isLooking: boolean): Finding[] {
  const rows: Finding[] = newer.map((each) => ({
    newer: describeNewerImage(each),
    state: [each.state, each.message ?? []].flat().join(": "),
  }));
  if (note !== undefined) rows.push({ state: note });
  if (problem !== undefined)
    rows.push({ isUnknown: true, state: `Unknown${problemSince ? ` since ${problemSince}` : ""}: ${problem}` });
  return rows.length > 0 ? rows : [{ state: isLooking ? "Looking" : "Up to date" }];
}
