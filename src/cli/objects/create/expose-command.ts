/** `bramble expose`: creates a Service for the pods of a workload, or for one pod's labels. */
import { z } from "zod";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { UsageError } from "#lib/errors.ts";
import { findTarget } from "../application-targets.ts";
import type { ObjectSession } from "../object-session.ts";
import { type CreateFlags, createObject } from "./create-object.ts";

export interface ExposeFlags extends CreateFlags {
  readonly port?: number;
  readonly targetPort?: string;
  readonly protocol?: string;
  readonly type?: string;
  readonly name?: string;
}

const labelsSchema = z.record(z.string(), z.string());
const metadata = z.object({ namespace: z.string(), labels: labelsSchema.optional() });
const portSchema = z.object({ containerPort: z.number(), protocol: z.string() });
const podSpec = z.object({ containers: z.array(z.object({ ports: z.array(portSchema).default([]) })) });
/** A selector with `matchExpressions` does not pass, because a Service would select more pods than it does. */
const exposedSchema = z.union([
  z
    .object({
      metadata,
      spec: z.object({
        selector: z.object({ matchLabels: labelsSchema, matchExpressions: z.tuple([]).optional() }),
        template: z.object({ spec: podSpec }),
      }),
    })
    .transform(({ metadata, spec }) => ({ metadata, selector: spec.selector.matchLabels, pod: spec.template.spec })),
  z
    .object({ metadata: metadata.required(), spec: podSpec })
    .transform(({ metadata, spec }) => ({ metadata, selector: metadata.labels, pod: spec })),
]);

export async function exposeWorkload(opened: ObjectSession, words: readonly string[], flags: ExposeFlags) {
  const target = await findTarget(opened, words, flags);
  const session = target.namespace === undefined ? opened : opened.inNamespace(target.namespace);
  const exposed = exposedSchema.safeParse(await session.request({ method: "GET", path: session.pathOf(target) })).data;
  if (exposed === undefined)
    throw new UsageError(
      `${target.name} does not select pods by plain labels: name a workload that does, or write a Service`,
    );
  const isOfCompose = exposed.metadata.labels?.[composeProjectLabel] !== undefined;
  if (isOfCompose && flags.name === undefined && (await hasService(session, target.name)))
    throw new UsageError(adviseOnComposeService(target.name, exposed.metadata.namespace, flags));
  const declared = exposed.pod.containers.flatMap(({ ports }) => ports);
  const chosen =
    flags.port === undefined ? declared : [{ containerPort: flags.port, protocol: flags.protocol ?? "TCP" }];
  if (chosen.length === 0)
    throw new UsageError(`the containers of ${target.name} declare no port: give one with --port`);
  const targetPort = /^\d+$/.test(flags.targetPort ?? "") ? Number(flags.targetPort) : flags.targetPort;
  const ports = chosen.map(({ containerPort: port, protocol }, index) => ({
    ...(chosen.length > 1 && { name: `port-${index + 1}` }),
    port,
    protocol,
    targetPort: targetPort ?? port,
  }));
  const { labels } = exposed.metadata;
  const spec = { ...(flags.type && { type: flags.type }), selector: exposed.selector, ports };
  const draft = { apiVersion: "v1", kind: "Service", metadata: { ...(labels && { labels }) }, spec };
  await createObject(async () => session, session.io, draft, flags.name ?? target.name, flags, "exposed");
}

async function hasService(session: ObjectSession, name: string): Promise<boolean> {
  const path = session.pathOf({ kind: session.kinds.kindOfObject("v1", "Service"), name });
  return (await session.reply({ method: "GET", path })).status === 200;
}

function adviseOnComposeService(name: string, namespace: string, { targetPort, port }: ExposeFlags): string {
  const rule = `${name}.local/*=${name}:${targetPort ?? port ?? "PORT"}`;
  return `${name} is a Compose service, and has a Service already. To publish a port, add it to "ports" in the Compose file. To give it a host name, run: bramble create ingress ${name} -n ${namespace} --rule='${rule}'`;
}
