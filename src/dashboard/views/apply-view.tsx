/** The page of the editor: for a new manifest, or for an existing object. */
import { type AddedPage, useAddedPages } from "../extension.tsx";
import { OriginNotice } from "../parts/origin-notice.tsx";
import { Page } from "../parts/page.tsx";
import type { ObjectPlace, Route } from "../routes.ts";
import { ManifestEditor } from "./manifest-editor.tsx";

export function ApplyView({ edited }: { readonly edited?: ObjectPlace }) {
  const pages = useAddedPages();
  if (edited === undefined) {
    return (
      <Page title="Apply YAML" back={{ to: { view: "workloads" }, label: "Applications" }}>
        <ManifestEditor format="yaml" />
      </Page>
    );
  }
  return (
    <Page title={`Edit ${edited.name}`} back={{ to: routeToObject(edited, pages), label: edited.name }}>
      <OriginNotice place={edited} isEditing />
      <ManifestEditor format="yaml" edited={edited} />
    </Page>
  );
}

function routeToObject({ resource, ...place }: ObjectPlace, pages: readonly AddedPage[]): Route {
  const own = pages.find(({ usedBy, hasObjectPages }) => hasObjectPages && usedBy === resource);
  if (own !== undefined) return { view: "added", name: own.name, path: [place.namespace, place.name] };
  if (resource === "manifestsources") return { view: "added", name: "sources" };
  if (resource === "mqttbridges") return { view: "added", name: "bridges" };
  if (resource === "persistentvolumeclaims")
    return { view: "added", name: "storage", path: [place.namespace, place.name] };
  if (resource === "services" || resource === "ingresses")
    return { view: resource, filter: `${place.namespace}/${place.name}` };
  return resource === "configmaps" || resource === "secrets"
    ? { view: "config", resource, ...place }
    : { view: "workload", resource, ...place };
}
