/** The objects that a source has applied, each with its file. */
import { hrefOf, type Route } from "#dashboard/routes.ts";
import { formatCount } from "#dashboard/state/format-values.ts";
import type { Source } from "./source-requests.ts";

type AppliedObject = Source["status"]["objects"][number];

const unfoldedMax = 10;
const applicationKinds = new Set(["CronJob", "DaemonSet", "Deployment", "Job", "StatefulSet"]);

export function SourceObjects({ source: { metadata, status } }: { readonly source: Source }) {
  const { objects } = status;
  if (objects.length === 0) return null;
  const isApplication = ({ kind }: AppliedObject) => Number(applicationKinds.has(kind));
  return (
    <details class="folded" open={objects.length <= unfoldedMax}>
      <summary>{formatCount(objects.length, "object")}</summary>
      <table class="rows listed" aria-label={`Objects of ${metadata.name}`}>
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col">Kind</th>
            <th scope="col">Namespace</th>
            <th scope="col">File</th>
          </tr>
        </thead>
        <tbody>
          {objects
            .toSorted((one, other) => isApplication(other) - isApplication(one))
            .map((object) => (
              <ObjectRow key={`${object.kind} ${object.namespace}/${object.name}`} object={object} />
            ))}
        </tbody>
      </table>
    </details>
  );
}

function ObjectRow({ object }: { readonly object: AppliedObject }) {
  const route = findPage(object);
  return (
    <tr>
      <td class="cell-name">{route === undefined ? object.name : <a href={hrefOf(route)}>{object.name}</a>}</td>
      <td data-label="Kind">{object.kind}</td>
      <td data-label="Namespace">{object.namespace}</td>
      <td data-label="File">{object.file}</td>
    </tr>
  );
}

function findPage({ kind, namespace = "", name }: AppliedObject): Route | undefined {
  const resource = `${kind.toLowerCase()}s`;
  if (resource === "configmaps" || resource === "secrets") return { view: "config", resource, namespace, name };
  return applicationKinds.has(kind) ? { view: "workload", resource, namespace, name } : undefined;
}
