/** The versions that each board runs, from the topics of workloads and pods. Pure. */
import { z } from "zod";
import { compareVersions, versionOfKubelet } from "#api/release-version.ts";
import { isOfVersion, nameImages } from "./describe-versions.ts";
import { isFailureStatus } from "./failure-status.ts";
import type { PodTelemetry, WorkloadTelemetry } from "./workload-telemetry.ts";

export const boardVersionSchema = z.object({
  /** Absent for Bramble's own release, which is listed only while it is older than that of another board. */
  workload: z.object({ namespace: z.string(), resource: z.string(), name: z.string() }).optional(),
  /** Such as `kiosk:2`. */
  name: z.string(),
  /** The board should run a newer version. A pinned board never should. */
  isBehind: z.boolean(),
  pinnedSince: z.string().optional(),
  /** A pod of the workload crashes on this board, or cannot start there. */
  isFailing: z.boolean().optional(),
});
export type BoardVersion = z.infer<typeof boardVersionSchema>;

interface Named {
  readonly namespace: string;
  readonly resource: string;
  readonly name: string;
}

type Workload = Named & Pick<WorkloadTelemetry, "versions" | "boards" | "project" | "application" | "revision">;
type Pod = Pick<Named, "namespace"> & Pick<PodTelemetry, "node" | "owner" | "version" | "phase" | "status">;

/** Returns each board's versions by its name. A Project among the `workloads` stands for its global services. */
export function listBoardVersions(
  workloads: readonly Workload[],
  pods: Iterable<Pod>,
): ReadonlyMap<string, readonly BoardVersion[]> {
  const podsOf = Map.groupBy(pods, ({ namespace, owner }) => `${namespace}/${owner?.resource}/${owner?.name}`);
  const byBoard = new Map<string, BoardVersion[]>();
  const keyOf = ({ namespace, resource, name }: Named) => `${namespace}/${resource}/${name}`;
  const parts = Map.groupBy(workloads, (each) =>
    keyOf(each.project === undefined ? each : { ...each, resource: "projects", name: each.project }),
  );
  for (const workload of workloads.filter(({ project }) => project === undefined)) {
    const own = parts.get(keyOf(workload))?.flatMap((each) => podsOf.get(keyOf(each)) ?? []) ?? [];
    for (const [board, version] of listOfWorkload(workload, own)) {
      const list = byBoard.get(board) ?? [];
      if (list.length === 0) byBoard.set(board, list);
      list.push(version);
    }
  }
  return byBoard;
}

function* listOfWorkload(workload: Workload, pods: readonly Pod[]): Iterable<[string, BoardVersion]> {
  const { namespace, resource, name, versions, boards = [] } = workload;
  if (versions === undefined) return;
  const pinTimes = new Map(boards.map(({ node, pinnedSince }) => [node, pinnedSince]));
  // A pod that has failed for good was replaced, and may stay listed for long.
  const failing = new Set(
    pods.flatMap(({ node, phase, status }) => (node && phase !== "Failed" && isFailureStatus(status) ? node : [])),
  );
  const describe = (board: string, text: string, isCurrent: boolean): [string, BoardVersion] => {
    const pinnedSince = pinTimes.get(board);
    const isBehind = !isCurrent && pinnedSince === undefined;
    const failure = failing.has(board) && { isFailing: true };
    return [board, { workload: { namespace, resource, name }, name: text, isBehind, pinnedSince, ...failure }];
  };
  if (workload.revision !== undefined) {
    const application = workload.application?.name ?? name;
    for (const { node, revision } of boards) {
      const own = versions.find((each) => revision !== undefined && each.revision === revision);
      yield describe(node, `${application} ${own?.name ?? "(not running)"}`, own?.current ?? false);
    }
    return;
  }
  const running = Map.groupBy(
    pods.filter(({ version }) => version !== undefined),
    ({ node = "" }) => node,
  );
  for (const [board, own] of running) {
    const named = new Map<string, boolean>();
    for (const { version } of own) {
      // The workload's topic may arrive after that of the first pod of a new version.
      const counted = version && versions.find((each) => isOfVersion(version, each));
      named.set(counted?.name ?? nameImages(version?.images ?? []), counted?.current ?? true);
    }
    for (const [text, isCurrent] of named) yield describe(board, text, isCurrent);
  }
  for (const board of new Set([...pinTimes.keys(), ...failing]))
    if (!running.has(board)) yield describe(board, `${name} (not running)`, false);
}

/** Returns a function that adds Bramble's release to a board's versions if another board has a newer one. */
export function createReleaseCheck(kubeletVersions: readonly string[]) {
  const releases = [...new Set(kubeletVersions)].flatMap((each) => versionOfKubelet(each) ?? []);
  const newest = releases.sort(compareVersions).at(-1);
  return (kubeletVersion: string | undefined, versions: readonly BoardVersion[] = []): readonly BoardVersion[] => {
    const own = releases.length > 1 ? versionOfKubelet(kubeletVersion ?? "") : undefined;
    return own === undefined || own === newest ? versions : [...versions, { name: `Bramble ${own}`, isBehind: true }];
  };
}

/** Puts the versions that fail, are behind or are pinned first, because a narrow column cuts off the last ones. */
export function sortNotableFirst(versions: readonly BoardVersion[]): readonly BoardVersion[] {
  const rank = ({ isFailing, isBehind, pinnedSince }: BoardVersion) =>
    [isFailing, isBehind, pinnedSince !== undefined, true].indexOf(true);
  return versions.toSorted((one, other) => rank(one) - rank(other) || (one.name < other.name ? -1 : 1));
}
