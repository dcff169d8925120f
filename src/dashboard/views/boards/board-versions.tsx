/** The card with the versions that one board runs. */
import { type BoardVersion, sortNotableFirst } from "#protocol/telemetry/board-versions.ts";
import { Sections } from "../../extension.tsx";
import { ApplicationLink } from "../../parts/application-link.tsx";
import { Age } from "../../parts/figures.tsx";
import { workloadsAndProjects } from "../../store.ts";
import { listedBoards } from "./listed-boards.ts";

export function BoardVersions({ node }: { readonly node: string }) {
  const row = listedBoards.value.find((each) => each.node === node);
  if (row === undefined || row.versions.length === 0) return null;
  return (
    <section class="card" aria-labelledby="board-versions">
      <h2 id="board-versions">{row.isCurrent ? "Versions" : "Last known versions"}</h2>
      <ul class="board-versions">
        {sortNotableFirst(row.versions).map((version) => {
          const place = version.workload;
          const key = `${place?.namespace}/${place?.resource}/${place?.name}`;
          const workload = workloadsAndProjects.value.get(key);
          return (
            <li key={`${key} ${version.name}`}>
              <span>{place === undefined ? "Bramble" : <ApplicationLink place={place} />}</span>
              <span class="version">
                <span>{version.name}</span> <VersionNote version={version} />
              </span>
              {workload && <Sections at="boardVersion" props={{ node, workload }} />}
            </li>
          );
        })}
      </ul>
    </section>
  );
}

/** A row has room for one note. A pin is the owner's wish, so it has no warning's colour. */
export function VersionNote({ version }: { readonly version: BoardVersion }) {
  const { isFailing, isBehind, pinnedSince } = version;
  if (isFailing) return <span class="version-note tone-bad">failing</span>;
  if (pinnedSince === undefined) return isBehind ? <span class="version-note tone-busy">behind</span> : null;
  const sinceMs = Date.parse(pinnedSince);
  return (
    <span class="version-note tone-quiet" title={`Pinned since ${new Date(sinceMs).toLocaleString()}`}>
      pinned <Age atMs={sinceMs} />
    </span>
  );
}
