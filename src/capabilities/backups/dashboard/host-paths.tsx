/** The paths of boards that pods and BoardJobs write to, with their backups. */

import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { BoardLink } from "#dashboard/parts/board-link.tsx";
import { Ago } from "#dashboard/parts/figures.tsx";
import { LongName } from "#dashboard/parts/long-name.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { formatCount } from "#dashboard/state/format-values.ts";
import { pods, seenNamespaces } from "#dashboard/store.ts";
import { sortByName } from "#lib/by-name.ts";
import { sharePath } from "#protocol/namespace-share.ts";
import { overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";

const refreshMs = 30_000;

/** Only the overview has the paths of BoardJobs, because their runs have no topics. */
async function readPaths(api: KubeApi) {
  const routes = seenNamespaces.value?.map((namespace) => sharePath(namespace, overviewPath)) ?? [overviewPath];
  const answers = await Promise.all(routes.map((path) => api.request({ method: "GET", path })));
  const paths = answers.flatMap(({ body }) => overviewSchema.parse(body).paths ?? []);
  return paths.map(({ path, node, backupAgeMs }) => ({
    path,
    node,
    key: `${path} ${node}`,
    backupTime: backupAgeMs === undefined ? undefined : new Date(Date.now() - backupAgeMs).toISOString(),
  }));
}

export function HostPaths() {
  const { value: listed = [] } = useAnswer(readPaths, String(seenNamespaces.value), refreshMs);
  const written = Array.from(pods.value.values()).flatMap(({ node = "", hostPaths = [] }) =>
    hostPaths.map((each) => ({ ...each, node, key: `${each.path} ${node}` })),
  );
  const rows = sortByName(new Map([...listed, ...written].map((row) => [row.key, row])).values(), ({ key }) => key);
  if (rows.length === 0) return null;
  return (
    <section class="card" aria-labelledby="host-paths">
      <h2 id="host-paths">{formatCount(rows.length, "writable host path")}</h2>
      <table class="rows claims" aria-labelledby="host-paths">
        <thead>
          <tr>
            <th scope="col">Path</th>
            <th scope="col">Board</th>
            <th scope="col">Backup</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ key, path, node, backupTime }) => (
            <tr key={key}>
              <td class="cell-name">
                <LongName name={path} />
              </td>
              <td class="cell-board" data-label="Board">
                <BoardLink node={node} />
              </td>
              <td class="cell-backup" data-label="Backup">
                {backupTime === undefined ? (
                  "none: everything is lost with the board"
                ) : (
                  <Ago atMs={Date.parse(backupTime)} />
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
