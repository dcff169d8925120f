/** The section of an application's page about the safety of its claims and of the folders that it writes to. */

import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { BoardLink } from "#dashboard/parts/board-link.tsx";
import { Ago } from "#dashboard/parts/figures.tsx";
import { Facts } from "#dashboard/parts/page.tsx";
import { useApplicationClaims } from "#dashboard/parts/use-application-claims.ts";
import { hrefOf } from "#dashboard/routes.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { ownedPods } from "#dashboard/state/workload-progress.ts";
import { podsByName } from "#dashboard/store.ts";
import { sortByName } from "#lib/by-name.ts";
import { ClaimSafety, Loss } from "./claim-safety.tsx";

/** Each claim that is shown asks the voter for its state, and an application may have one on each of 200 boards. */
const shownMax = 6;

export function ApplicationData({ workloads }: { readonly workloads: readonly WorkloadState[] }) {
  const pods = workloads.flatMap((workload) => ownedPods(podsByName.value, workload));
  const { used: claims, trouble } = useApplicationClaims(workloads);
  const used = claims.filter(({ name }) => !isBoardClaim(name));
  const written = pods.flatMap(({ node = "", hostPaths = [] }) =>
    hostPaths.map((each) => ({ ...each, node, key: `${node}:${each.path}` })),
  );
  const folders = Array.from(new Map(written.map((folder) => [folder.key, folder])).values());
  const hiddenCount = Math.max(used.length - shownMax, 0) + Math.max(folders.length - shownMax, 0);
  const areClaimsUnknown = trouble !== undefined;
  if (used.length + folders.length === 0 && !areClaimsUnknown) return null;
  return (
    <section class="card stack" aria-labelledby="data-safety">
      <h2 id="data-safety">Data safety</h2>
      {areClaimsUnknown && (
        <p class="notice tone-warning">
          The application cannot be read, so its claims are unknown. {trouble}{" "}
          <a href={hrefOf({ view: "added", name: "storage" })}>Storage</a> lists all claims.
        </p>
      )}
      {sortByName(used, (claim) => claim.key)
        .slice(0, shownMax)
        .map((claim) => (
          <ClaimSafety key={claim.key} claim={claim} isLinked />
        ))}
      {folders.slice(0, shownMax).map((folder) => (
        <FolderSafety {...folder} key={folder.key} />
      ))}
      {hiddenCount > 0 && (
        <p>
          <a href={hrefOf({ view: "added", name: "storage" })}>Storage</a> has {hiddenCount} more.
        </p>
      )}
    </section>
  );
}

interface FolderSafetyProps {
  readonly path: string;
  readonly node: string;
  readonly backupTime?: string | undefined;
}

function FolderSafety({ path, node, backupTime }: FolderSafetyProps) {
  const mayChange = useIsAllowed({ verb: "patch", group: "bramble.io", resource: "backupschedules" }) === true;
  return (
    <article class="stack safety" aria-label={`Folder ${path} on ${node}`}>
      <Facts
        facts={[
          ["Folder", path],
          ["Board", <BoardLink key="board" node={node} />],
          ["Last backup", <Ago key="backup" atMs={backupTime === undefined ? undefined : Date.parse(backupTime)} />],
        ]}
      />
      <Loss board={node} copies={[]} backupTime={backupTime} />
      {backupTime === undefined && mayChange && (
        <div class="actions">
          <a class="button" href={hrefOf({ view: "added", name: "backups" })}>
            Add it to a backup schedule
          </a>
        </div>
      )}
    </article>
  );
}
