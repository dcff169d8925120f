/** Finds data that a Compose project's services no longer mount after an apply. The data stays, but is unused. */
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { namePerBoardClaim } from "#api/rules/volumes/per-board-claims.ts";
import { appNameLabel } from "./annotations.ts";
import { normalizePath, readImageVolumeRecord } from "./image-volumes.ts";
import { type DataWorkload, isClaimObject, parseWorkloads, readProjectLabel } from "./workload-data.ts";

interface Change {
  readonly key: string;
  readonly objects: readonly PlainObject[];
  /** The Compose services that are missing from `objects`, but are not removed. */
  readonly inactive: readonly string[];
  /** The claims and workloads of the namespace. */
  readonly live: readonly PlainObject[];
}

/** Returns one message per finding, with the affected service and the remedy. */
export function findAbandonedData({
  key,
  objects,
  inactive,
  live,
}: Change): readonly { service: string; text: string }[] {
  const next = parseWorkloads(objects);
  return parseWorkloads(live).flatMap((before) => {
    const { service } = before;
    const after = next.find((each) => each.service === service);
    if (after === undefined && (before.project !== key || inactive.includes(service))) return [];
    const texts = after === undefined ? [] : describeChangedMounts(before, after);
    return [...texts, ...describeAbandonedImageVolumes(before, after, live)].map((text) => ({ service, text }));
  });
}

/** Returns the workload's mounts, keyed by container and path. */
function mountsByPath({ containers, volumes, perBoard }: DataWorkload) {
  const mounts = containers.flatMap(({ name: container, volumeMounts = [] }) =>
    volumeMounts.map(({ name, mountPath, subPath, readOnly }) => {
      const { persistentVolumeClaim: claim, hostPath } = volumes.find((volume) => volume.name === name) ?? {};
      const claims =
        claim &&
        (perBoard.has(claim.claimName)
          ? `the claims ${namePerBoardClaim(claim.claimName, "BOARD")}`
          : `the claim ${claim.claimName}`);
      const whole = claims ?? (hostPath && `${hostPath.path} of its board`);
      const place = whole && subPath ? `the folder ${subPath} in ${whole}` : whole;
      return [`${normalizePath(mountPath)} of ${container}`, { place, isWritten: readOnly !== true }] as const;
    }),
  );
  return new Map<string, (typeof mounts)[number][1]>(mounts);
}

function describeChangedMounts(before: DataWorkload, after: DataWorkload): readonly string[] {
  const next = mountsByPath(after);
  const isStillMounted = (place: string) => next.values().some((mount) => mount.place === place);
  return [...mountsByPath(before)].flatMap(([path, { place, isWritten }]) => {
    if (place === undefined || !isWritten || isStillMounted(place)) return [];
    const now = next.get(path)?.place;
    const change = now === undefined ? "is no longer kept" : `is now ${now}`;
    return `${path} ${change}. Its data stays in ${place}: copy it, or mount that again`;
  });
}

function describeAbandonedImageVolumes(
  before: DataWorkload,
  after: DataWorkload | undefined,
  live: readonly PlainObject[],
) {
  return live.filter(isClaimObject).flatMap((claim) => {
    const kept = readImageVolumeRecord(claim);
    const { name, labels } = claim.metadata;
    if (kept === undefined || readProjectLabel(claim) !== before.project || labels?.[appNameLabel] !== before.service)
      return [];
    const path = `${kept.path} of ${kept.container}`;
    if (mountsByPath(before).has(path) || (after !== undefined && !mountsByPath(after).has(path))) return [];
    const change = after === undefined ? "has left the project" : "has a mount now";
    return `${path} ${change}. Its data stays in the claim ${name}: copy it with \`bramble volume save\` and \`bramble volume restore\`, or delete that claim`;
  });
}
