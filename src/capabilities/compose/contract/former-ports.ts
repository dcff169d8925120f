/** Keeps the ports of a global service's Services for the boards that run an earlier revision. Pure. */

import { z } from "zod";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { podTargets } from "#api/services/pod-targets.ts";
import { ownValue } from "#lib/own-value.ts";
import { appNameLabel } from "./annotations.ts";

const portSchema = z.object({
  name: z.string().default(""),
  port: z.number(),
  targetPort: z.union([z.number(), z.string()]).optional(),
  protocol: z.string().optional(),
  appProtocol: z.string().optional(),
});
const specSchema = z.object({ type: z.string().default("ClusterIP"), ports: z.array(portSchema).default([]) });

/**
 * Adds the ports to a Service that it has lost, and that a pod still serves. They lead only to such pods, by `podTargets`.
 * `wanted` are the project's objects, and `live` are its stored Services and pods.
 */
export function withFormerPorts(
  object: PlainObject,
  wanted: readonly PlainObject[],
  live: readonly PlainObject[],
): PlainObject {
  const { name = "", labels } = object.metadata;
  const before =
    object.kind === "Service" && live.find((each) => each.kind === "Service" && each.metadata.name === name);
  if (!before) return object;
  const listOwn = (objects: readonly PlainObject[], kind: string) =>
    objects.filter((each) => each.kind === kind && each.metadata.labels?.[appNameLabel] === labels?.[appNameLabel]);
  const readTargets = (pod: PlainObject) => ownValue(podTargets.read(pod).value, name);
  // Otherwise a former port would lead to the new pods, too.
  if (!listOwn(wanted, "DaemonSet").some(({ spec }) => readTargets(Object(spec).template))) return object;
  const { type } = specSchema.parse(object["spec"]);
  const old = specSchema.parse(before["spec"]);
  // A port that was not published must not become so.
  if (old.type !== type) return object;
  const rivals = wanted.filter(
    (each) => each === object || (type === "LoadBalancer" && Object(each["spec"]).type === type),
  );
  const taken = new Set(rivals.flatMap(({ spec }) => specSchema.parse(spec).ports.map((port) => port.name)));
  const isServed = (port: string) => listOwn(live, "Pod").some((pod) => ownValue(readTargets(pod), port) !== undefined);
  const former = old.ports.filter((port) => !taken.has(port.name) && isServed(port.name));
  const spec = Object(object["spec"]);
  return former.length === 0 ? object : { ...object, spec: { ...spec, ports: [...spec.ports, ...former] } };
}
