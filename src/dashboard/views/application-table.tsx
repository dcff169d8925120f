/** A table of applications, or of the services or Jobs of one. Those with the worst verdict come first. */
import { describeVersions, listCounted, summarizeVersions } from "#protocol/telemetry/describe-versions.ts";
import { verdictStates } from "#protocol/telemetry/verdict.ts";
import { Age } from "../parts/figures.tsx";
import { LongName } from "../parts/long-name.tsx";
import { LongTable } from "../parts/long-table.tsx";
import type { Column } from "../parts/ordered-table.tsx";
import { OpenLink, VerdictLine } from "../parts/verdict.tsx";
import { hrefOf } from "../routes.ts";
import { type ApplicationState, nameKind, routeToApplication, sortWorstFirst } from "../state/applications.ts";
import { countReady } from "../state/workload-progress.ts";

const columns: readonly Column<ApplicationState>[] = [
  { key: "kind", words: "Kind", sortBy: describeKind },
  { key: "namespace", words: "Namespace", sortBy: ({ namespace }) => namespace },
  { key: "verdict", words: "Status", sortBy: ({ verdict }) => verdictStates.indexOf(verdict.state) },
  { key: "ready", words: "Ready", sortBy: (each) => countReady(listCounted(each))?.ready, isLargestFirst: true },
  { key: "image", words: "Version", sortBy: (each) => describeVersions(listCounted(each)) },
  { key: "age", words: "Age", sortBy: (application) => -findCreatedMs(application) },
  { key: "open", words: "Address" },
];
const cardHeight = 180;

export interface ApplicationTableProps {
  readonly applications: readonly ApplicationState[];
  readonly label?: string;
  /** The heading of the names. */
  readonly noun?: string;
}

export function ApplicationTable({
  applications,
  label = "Applications",
  noun = "Application",
}: ApplicationTableProps) {
  return (
    <LongTable<ApplicationState>
      name="workloads"
      label={label}
      columns={[{ key: "name", words: noun, sortBy: ({ name }) => name }, ...columns]}
      items={sortWorstFirst(applications)}
      cardHeight={cardHeight}
      row={(application) => <Row key={application.key} application={application} />}
    />
  );
}

function Row({ application }: { readonly application: ApplicationState }) {
  const { namespace, name, verdict, addresses } = application;
  const count = countReady(listCounted(application));
  const versions = summarizeVersions(listCounted(application), Date.now());
  return (
    <tr>
      <td class="cell-name">
        <a class="stretched" aria-label={name} href={hrefOf(routeToApplication(application))}>
          <LongName name={name} />
        </a>
      </td>
      <td class="cell-kind">{describeKind(application)}</td>
      <td class="cell-namespace" data-label="Namespace">
        {namespace}
      </td>
      <td class="cell-verdict">
        <VerdictLine verdict={verdict} />
      </td>
      <td class="cell-number cell-ready" data-label="Ready">
        {count && `${count.ready} / ${count.desired}`}
      </td>
      <td class="cell-image" title={versions}>
        <span class="two-lines">{versions}</span>
      </td>
      <td class="cell-number cell-age" data-label="Age">
        <Age atMs={findCreatedMs(application)} />
      </td>
      <td class="cell-open">
        <OpenLink name={name} urls={addresses} />
      </td>
    </tr>
  );
}

function describeKind({ type, workloads }: ApplicationState): string {
  return workloads.length > 1 ? `${workloads.length} services` : nameKind(type);
}

function findCreatedMs({ workloads }: ApplicationState): number {
  return Math.min(...workloads.map(({ created }) => Date.parse(created)));
}
