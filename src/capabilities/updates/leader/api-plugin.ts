/** The additions of this capability to the API server. */
import { namespaceResource } from "#api/kinds/namespace.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { workloadResources } from "#api/rules/workload-kinds.ts";
import { getTemplate, type Workload, withTemplate } from "#api/rules/workload-template.ts";
import type { MutatingStep } from "#apiserver/admission/admission.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule } from "#apiserver/authorization/bootstrap/rules.ts";
import { toOneLine } from "#lib/one-line.ts";
import { isFromSource } from "../contract/is-from-source.ts";
import { readUpdateSettings } from "../contract/update-settings.ts";
import { listImages, withImages } from "../contract/workload-images.ts";

function isWorkload(object: ApiObject): object is Workload {
  return /^(apps|batch)\/v1$/.test(object.apiVersion) && workloadResources.some(({ kind }) => kind === object.kind);
}

function readOwnSettings(object: ApiObject) {
  if (isWorkload(object)) return readUpdateSettings([object.metadata, getTemplate(object).metadata]);
  return object.kind === "Namespace" ? readUpdateSettings([object.metadata]) : undefined;
}

/** The field managers of commands with which a person sets an image on purpose. */
const deliberateManagers = /^(kubectl|bramble)-(set|edit|patch|replace|rollout)$/;

/**
 * Keeps a taken update when a manifest with the image from before it is applied again. Otherwise any other change of the
 * file would downgrade the application. An undo is not affected, because it also restores the template's annotations.
 */
const keepTakenUpdates: MutatingStep = (_, { object, oldObject, subresource, query, warn }) => {
  const manager = query["fieldManager"];
  if (subresource !== undefined || manager === undefined || deliberateManagers.test(manager)) return object;
  if (oldObject === undefined || !isWorkload(oldObject) || !isWorkload(object) || isFromSource(object)) return object;
  const submitted = listImages(object);
  const reverted = listImages(oldObject)
    .flatMap(({ taken }) => taken ?? [])
    .filter((taken) =>
      submitted.some(({ container, image }) => container === taken.container && image === taken.written),
    );
  if (reverted.length === 0) return object;
  const images = new Map(reverted.map(({ container, image }) => [container, image]));
  const kept = withTemplate(object, withImages(getTemplate(object), images));
  if (listImages(kept).some(({ container, taken }) => images.has(container) && taken === undefined)) return object;
  for (const { container, written, image } of reverted) {
    const shown = toOneLine(`${container} keeps ${image.replace(/@.*/, "")}, its update of ${written}`, 400);
    warn(`${shown}: to go back, use \`bramble rollout undo\` or \`bramble set image\``);
  }
  return kept;
};

export const updatesApiPlugin: ApiPlugin = {
  kindRules: [...workloadResources, namespaceResource].map((resource) => ({
    resource,
    warnings: (object) => [readOwnSettings(object)?.problem ?? []].flat(),
  })),
  admission: { afterDefaults: [keepTakenUpdates] },
  clusterRoles: [
    clusterRole("bramble:image-update-reader", [rule(readVerbs, "bramble.io", "imageupdates")], ["view"]),
    // A patch can only ask for a look, or for an update that is offered. The results are in the status, which only the leader writes.
    clusterRole("bramble:image-update-requester", [rule(["patch"], "bramble.io", "imageupdates")], ["edit"]),
  ],
};
