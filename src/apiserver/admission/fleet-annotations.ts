/** Keeps users from writing the pod annotations that only the fleet may set, because boards trust them. */
import { isPod } from "#api/kinds/kind-guards.ts";
import { mirrorAnnotation, staticPodAnnotation } from "#api/kinds/mirror-pod.ts";
import { runtimeHandlerAnnotation } from "#api/kinds/node/runtime-class.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { MutatingStep, ObjectAdmissionRequest } from "./admission.ts";
import { hasRight } from "./has-right.ts";

/** The annotations of static pods. A board never evicts such a pod, and gives it the named static pod's status. */
const ofStaticPods = [mirrorAnnotation, staticPodAnnotation];

/** Drops protected annotations instead of refusing the pod, so that a template that copied one still works. */
export const protectFleetAnnotations: MutatingStep = (context, request) => {
  const { object, oldObject } = request;
  if (!isPod(object)) return object;
  if (oldObject !== undefined) return withStoredValues(request, object, [...ofStaticPods, runtimeHandlerAnnotation]);
  if (ofStaticPods.every((key) => object.metadata.annotations?.[key] === undefined)) return object;
  // A controller may not set them either: it has all rights, but its pods come from users' templates.
  if ((controllerOf(object)?.kind ?? "Node") !== "Node") return withStoredValues(request, object, ofStaticPods);
  return hasRight(context, request, { verb: "update", group: "", resource: "nodes" }).then((isAllowed) =>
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
