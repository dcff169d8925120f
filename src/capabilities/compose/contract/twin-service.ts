/** Finds the service that a renamed project would run a second time, on the same files. That destroys a database. */

import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { repositoryOf } from "#api/rules/images/image-name.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { type DataWorkload, parseWorkloads } from "./workload-data.ts";

interface Twin {
  readonly object: PlainObject;
  readonly text: string;
}

/**
 * A twin is another project's service with the same name and image, which writes to the same claim at the same path.
 * `objects` have their final claims. A service that runs already stays, and `external` claims are shared on purpose.
 */
export function findTwinService(
  objects: readonly PlainObject[],
  live: readonly PlainObject[],
  external: readonly string[],
): Twin | undefined {
  const running = parseWorkloads(live);
  for (const own of parseWorkloads(objects)) {
    if (running.some(({ service }) => service === own.service)) continue;
    for (const { service, claim, signature } of listWrites(own)) {
      const isTwin = (other: DataWorkload) =>
        other.project !== own.project && listWrites(other).some((write) => write.signature === signature);
      const project = external.includes(claim) ? undefined : running.find(isTwin)?.project;
      if (project === undefined) continue;
      const text = `the project ${projectNameFromKey(project)} runs ${service} on the claim ${claim} already, and two servers on the same files can destroy them. To share them on purpose, declare the volume as external`;
      return { object: own.object, text };
    }
  }
  return undefined;
}

function listWrites({ containers, volumes }: DataWorkload) {
  return containers.flatMap(({ name: service, image = "", volumeMounts = [] }) =>
    volumeMounts.flatMap(({ name, mountPath, subPath, readOnly }) => {
      const claim = volumes.find((volume) => volume.name === name)?.persistentVolumeClaim?.claimName;
      if (claim === undefined || readOnly === true) return [];
      return { service, claim, signature: JSON.stringify([service, repositoryOf(image), claim, mountPath, subPath]) };
    }),
  );
}
