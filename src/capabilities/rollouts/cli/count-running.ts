/** Counts the versions that a workload's pods run, as its topic does. */
import { resourceOfKind } from "#api/api-path.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { readRevisions } from "#api/requests/read-revisions.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { listContainers } from "#api/rules/template-containers.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { describeVersions, isUniform } from "#protocol/telemetry/describe-versions.ts";
import { countVersions, findPodVersion } from "#protocol/telemetry/running-versions.ts";
import { isPodOfRevision } from "../contract/history/revision-history.ts";
import type { PodProgress } from "./rollout-objects.ts";

/** Returns a text such as `kiosk:2 on 40, kiosk:3 on 8`; undefined if all boards run the current version. */
export async function describeRunningVersions(
  session: ObjectSession,
  workload: PlainObject,
  { pods, offline }: Pick<PodProgress, "pods" | "offline">,
  nowMs: number,
): Promise<string | undefined> {
  const images = [...new Set(listContainers(workload["spec"]).map(({ image = "" }) => image))];
  const versions = countVersions({
    pods,
    images,
    currentHash: await findCurrentHash(session, workload, pods),
    pins: readBoardPins(workload),
    isOffline: (board) => offline.includes(board),
  });
  return isUniform({ versions }) ? undefined : describeVersions([{ versions }], nowMs);
}

/** Empty if no pod runs the current revision; undefined if that is unknown. */
async function findCurrentHash(
  session: ObjectSession,
  { kind, metadata }: PlainObject,
  pods: readonly Pod[],
): Promise<string | undefined> {
  if (pods.length === 0) return undefined;
  const revisions = await readRevisions(session.request, resourceOfKind(kind), metadata).catch(
    ignoreStatus(httpStatus.forbidden),
  );
  const current = revisions?.at(-1);
  if (current === undefined) return undefined;
  const [version] = pods.filter((pod) => isPodOfRevision(pod, current)).flatMap((pod) => findPodVersion(pod) ?? []);
  return version?.hash ?? "";
}
