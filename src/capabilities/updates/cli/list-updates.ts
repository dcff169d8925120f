/** `bramble image updates` */
import { controllerOf } from "#api/meta/owner.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { type OutputFormat, textTable } from "#cli/output.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { type ContainerUpdates, type ImageUpdate, imageUpdateResource } from "../contract/image-update.ts";
import { canBeTaken, describeNewerImage, isLookPending, isSwitchedOff } from "../contract/newer-image.ts";
import { updatesAnnotation } from "../contract/update-settings.ts";

export interface ListFlags {
  readonly check: boolean;
  readonly output: OutputFormat;
}

const pollMs = 500;
const pollsMax = 600;

export async function listUpdates(session: ObjectSession, { check, output }: ListFlags): Promise<void> {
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
  if (output === "json") return io.verbatim.out(`${JSON.stringify(workloads, null, 2)}\n`);
  if (states.length > 0) return io.out(formatUpdates(workloads));
  const where = namespace === undefined ? "" : ` in ${namespace} (-A shows all namespaces)`;
  io.out(`No workload${where} asks for updates: annotate one, or its namespace, with ${updatesAnnotation}=notify.\n`);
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

function formatUpdates(workloads: readonly ReturnType<typeof describeWorkload>[]): string {
  const rows = workloads.flatMap(({ namespace = "", workload, mode = "", isLooking, containers }) =>
    containers.flatMap((container) => {
      const start = [namespace, workload, container.name, (container.image ?? "").replace(/@.*/, ""), mode];
      return listFindings(container, isLooking).map((cells) => [...start, ...cells]);
    }),
  );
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

/** Returns the cells NEWER and STATE of a container's rows. */
function listFindings({ newer = [], note, problem, problemSince }: ContainerUpdates, isLooking: boolean): string[][] {
  const rows = newer.map((each) => [describeNewerImage(each), [each.state, each.message ?? []].flat().join(": ")]);
  if (note !== undefined) rows.push(["-", note]);
  if (problem !== undefined) rows.push(["?", `Unknown${problemSince ? ` since ${problemSince}` : ""}: ${problem}`]);
  return rows.length > 0 ? rows : [["-", isLooking ? "Looking" : "Up to date"]];
}
