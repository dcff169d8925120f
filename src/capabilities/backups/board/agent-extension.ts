/** Makes a pod wait for a missing path that a backup has. The agent would create it empty. */
import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import { requireResponsive } from "#agent/volumes/host-path.ts";
import { pathExists } from "#agent/volumes/path-exists.ts";
import { failedMountError } from "#agent/volumes/volume-files.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { isWithin } from "#lib/is-within.ts";
import {
  describeMissingPath,
  listMountedHostPaths,
  savedPathsKind,
  savedPathsSchema,
} from "../contract/saved-paths.ts";

export function savedPathsExtension({ context }: ExtensionHost): AgentExtension {
  return {
    async checkVolumes(pod) {
      const slice = context.slice();
      const { paths } = slice.find(savedPathsSchema, savedPathsKind, "", context.node) ?? {};
      if (paths === undefined) return;
      const mounted = listMountedHostPaths(pod, (claim) =>
        volumeOfClaim(slice.claim(pod.metadata.namespace ?? "", claim), (name) => slice.persistentVolume(name)),
      );
      for (const saved of paths.filter(({ path }) => mounted.some((each) => isWithin(each, path)))) {
        await requireResponsive(saved.path, context.mounts);
        if (!(await pathExists(saved.path))) throw failedMountError(describeMissingPath(saved, context.node));
      }
    },
  };
}
