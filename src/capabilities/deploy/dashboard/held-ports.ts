/** Finds the ports and host names that are in use at the boards' addresses, as far as the user may see them. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { findObject } from "#api/requests/plain-objects.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { defaultPorts, reservedBoardPorts } from "#api/services/kept-ports.ts";
import { appNameLabel, projectLabel } from "#capabilities/compose/contract/annotations.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { listAll } from "#dashboard/link/list-objects.ts";
import { boardsByName, seenNamespaces, workloads } from "#dashboard/store.ts";
import { type HeldPorts, webPortHolder, webPorts } from "../contract/choose-ports.ts";
import { chooseApplicationName, type ImageForm } from "../contract/image-form.ts";

const metadata = z.object({
  namespace: z.string(),
  name: z.string(),
  labels: z.record(z.string(), z.string()).default({}),
});
const serviceSchema = z.object({
  metadata,
  spec: z.object({
    type: z.string(),
    ports: z.array(z.object({ port: z.number(), nodePort: z.number().optional(), protocol: z.string() })).default([]),
  }),
});
const ingressSchema = z.object({
  metadata,
  spec: z.object({ rules: z.array(z.object({ host: z.string().optional() })).default([]) }),
});
const rangeSchema = z.object({ data: z.object({ addresses: z.string().trim().min(1) }) });
const rangePlace = { resource: "configmaps", namespace: "kube-system", name: "load-balancer" };

export interface PortFacts {
  readonly services: readonly z.infer<typeof serviceSchema>[];
  readonly ingresses: readonly z.infer<typeof ingressSchema>[];
  readonly hasLanRange: boolean;
}

export async function readPortFacts(api: KubeApi): Promise<PortFacts> {
  const namespaces = seenNamespaces.peek();
  const unlessForbidden = ignoreStatus(httpStatus.forbidden);
  const [services = [], ingresses = [], range] = await Promise.all([
    listAll(api, "services", namespaces, serviceSchema).catch(unlessForbidden),
    listAll(api, "ingresses", namespaces, ingressSchema).catch(unlessForbidden),
    findObject(api.send, apiPath(rangePlace)).catch(unlessForbidden),
  ]);
  return { services, ingresses, hasLanRange: rangeSchema.safeParse(range).success };
}

/** Whether the form's last apply has made the object. */
function isApplied({ namespace, labels }: z.infer<typeof metadata>, form: ImageForm): boolean {
  const isOfService = projectLabel in labels && labels[appNameLabel] === chooseApplicationName(form);
  return isOfService && namespace === form.namespace.trim();
}

/** Returns the holder of each port of the Services, except of those that the form replaces. */
function listServicePorts({ services, hasLanRange }: PortFacts, form: ImageForm): Map<string, string> {
  const holders = new Map<string, string>();
  for (const { metadata, spec } of services) {
    const key = `${metadata.namespace}/${metadata.name}`;
    if (key === `${form.namespace.trim()}/${chooseApplicationName(form)}` || isApplied(metadata, form)) continue;
    for (const { port, nodePort, protocol } of spec.ports) {
      if (spec.type === "LoadBalancer" && !hasLanRange) holders.set(`${port}/${protocol}`, `the Service ${key}`);
      if (nodePort !== undefined) holders.set(`${nodePort}/${protocol}`, `the Service ${key}`);
    }
  }
  return holders;
}

/** `before` is the form of an edited application, which may keep its ports. */
export function listHeldPorts(facts: PortFacts, form: ImageForm, before: ImageForm | undefined): HeldPorts {
  const onEveryBoard = listServicePorts(facts, form);
  const onSomeBoards = new Map(findApplicationPorts(form));
  const holdWebPorts = () => {
    for (const port of webPorts) onEveryBoard.set(`${port}/TCP`, webPortHolder);
  };
  if (facts.ingresses.some((ingress) => !isApplied(ingress.metadata, form))) holdWebPorts();
  for (const port of reservedBoardPorts(defaultPorts))
    for (const protocol of ["TCP", "UDP"]) onEveryBoard.set(`${port}/${protocol}`, "the boards themselves");
  for (const { port, lanPort, protocol } of before === undefined || before.reach === "fleet" ? [] : before.ports)
    for (const holders of [onEveryBoard, onSomeBoards]) holders.delete(`${lanPort || port}/${protocol}`);
  if (form.hostName.trim() !== "") holdWebPorts();
  return { onEveryBoard, onSomeBoards, hasLanRange: facts.hasLanRange };
}

/** Names the Service that would keep the boards' proxy from serving the fleet's first Ingress. */
export function findWebPortHolder(facts: PortFacts, form: ImageForm): string | undefined {
  if (facts.ingresses.length > 0) return undefined;
  const holders = listServicePorts(facts, form);
  return webPorts.map((port) => holders.get(`${port}/TCP`)).find(Boolean);
}

export function listHeldNames({ ingresses }: PortFacts, form: ImageForm): ReadonlyMap<string, string> {
  const others = ingresses.filter((ingress) => !isApplied(ingress.metadata, form));
  return new Map(
    others.flatMap(({ metadata: { namespace, name }, spec }) =>
      spec.rules.map(({ host = "" }) => [host, `the Ingress ${namespace}/${name}`] as const),
    ),
  );
}

/** Finds the ports in other applications' addresses on boards. These include the host ports of their pods. */
function findApplicationPorts(form: ImageForm): ReadonlyMap<string, string> {
  const boardAddresses = new Set(boardsByName.peek().map(({ status }) => status?.address));
  const ports = new Map<string, string>();
  for (const { namespace, name, addresses = [] } of workloads.peek().values()) {
    if (namespace === form.namespace.trim() && name === chooseApplicationName(form)) continue;
    for (const address of addresses) {
      const [, scheme, host, port = scheme === "https" ? 443 : 80] =
        /^(\w+):\/\/([^:/]+)(?::(\d+))?/.exec(address) ?? [];
      if (host !== undefined && (boardAddresses.size === 0 || boardAddresses.has(host)))
        ports.set(`${port}/${scheme === "udp" ? "UDP" : "TCP"}`, `the application ${name}`);
    }
  }
  return ports;
}
