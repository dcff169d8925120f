/** Starts managing volume directories once the board has a volume in its slice, or a volumes directory. */

import { existsSync } from "node:fs";
import { Lazy } from "#lib/lazy.ts";
import { definePart } from "#platform/board/board-part.ts";
import { claimsService } from "../board/board-claims.ts";
import { searchOrderKind, volumeDisksAnnotation, volumeReportAnnotation } from "../contract/volume-names.ts";

export const volumesPart = definePart({
  name: "volumes",
  needs: { claims: claimsService },
  start(context) {
    const { node, desired, services, onError } = context;
    const { directories } = services.claims;
    const hasDirectory = existsSync(directories.volumesDirectory);
    const work = new Lazy(async () => (await import("./volume-work.ts")).startVolumeWork(context));
    directories.changes.subscribe(() => work.start(onError));
    desired.followSlice(({ view, objects }) => {
      const { annotations = {} } = view.node(node)?.metadata ?? {};
      const isAsked = Boolean(annotations[volumeReportAnnotation] || annotations[volumeDisksAnnotation]);
      const isSearched = objects.some(({ kind }) => kind === searchOrderKind);
      if (hasDirectory || isAsked || isSearched || view.persistentVolumes.length > 0) work.start(onError);
    });
    return work;
  },
});
