/** Keeps users from writing the annotations of a pod that boards take as the fleet's own facts. */
import { isPod } from "../../api/kinds/kind-guards.ts";
import { mirrorAnnotation, staticPodAnnotation } from "../../api/kinds/mirror-pod.ts";
import { runtimeHandlerAnnotation } from "../../api/kinds/node/runtime-class.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { controllerOf } from "../../api/meta/owner.ts";
import type { MutatingStep, ObjectAdmissionRequest } from "./admission.ts";
import { authorMay } from "./author-may.ts";

/** A board never evicts a pod with these, and gives its status to the static pod that they name. */
const ofStaticPods = [mirrorAnnotation, staticPodAnnotation];

/** They are dropped and not refused, so that a template with a copied annotation still makes pods. */
export const protectFleetAnnotations: MutatingStep = (context, request) => {
  const { object, oldObject } = request;
  if (!isPod(object)) return object;
  if (oldObject !== undefined) return withStoredValues(request, object, [...ofStaticPods, runtimeHandlerAnnotation]);
  if (ofStaticPods.every((key) => object.metadata.annotations?.[key] === undefined)) return object;
  // Controllers have all rights, but their pods come from users' templates.
  if ((controllerOf(object)?.kind ?? "Node") !== "Node") return withStoredValues(request, object, ofStaticPods);
  return authorMay(context, request, { verb: "update", group: "", resource: "nodes" }).then((isAllowed) =>
    isAllowed ? object : withStoredValues(request, object, ofStaticPods),
  );
};

function withStoredValues({ oldObject, warn }: ObjectAdmissionRequest, pod: Pod, keys: readonly string[]): Pod {
  const stored = oldObject?.metadata.annotations;
  const changed = keys.filter((key) => pod.metadata.annotations?.[key] !== stored?.[key]);
  if (changed.length === 0) return pod;
  const annotations = { ...pod.metadata.annotations };
  for (const key of changed) {
    if (annotations[key] !== undefined) warn(`the annotation ${key} is ignored: only the fleet sets it`);
    const value = stored?.[key];
    if (value === undefined) delete annotations[key];
    else annotations[key] = value;
  }
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}
