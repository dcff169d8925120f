/** Reads, creates and cancels the Reboot that `bramble reboot` uses, too. Each function throws `ApiError`. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { UsageError } from "#lib/errors.ts";
import { isRebootUnfinished, requestedRebootName } from "../contract/reboot-request.ts";

const resource = "reboots";
const text = z.string().optional();
const boardSchema = z.object({ name: z.string(), state: z.string(), bootID: text, message: text });
const rebootSchema = z.object({
  metadata: z.object({ name: z.string(), uid: z.string() }),
  spec: z.object({ nodeNames: z.array(z.string()).default([]), whenRequired: z.boolean().optional() }),
  status: z.object({ phase: text, message: text, boards: z.array(boardSchema).default([]) }).prefault({}),
});
export type ShownReboot = z.infer<typeof rebootSchema>;

const nodesSchema = z.object({
  items: z.array(z.object({ status: z.object({ nodeInfo: z.object({ bootID: text }) }) })),
});

export async function readReboot(api: KubeApi): Promise<ShownReboot | undefined> {
  const { body } = await api.request({ method: "GET", path: apiPath({ resource }) });
  const { items } = z.object({ items: z.array(rebootSchema) }).parse(body);
  return items.find(({ metadata }) => metadata.name === requestedRebootName);
}

/** It lists the Node, because the role `bramble:rebooter` may not get one. */
export async function readBootId(api: KubeApi, node: string): Promise<string | undefined> {
  const query = { fieldSelector: `metadata.name=${node}` };
  const { body } = await api.request({ method: "GET", path: apiPath({ resource: "nodes" }), query });
  return nodesSchema.parse(body).items[0]?.status.nodeInfo.bootID;
}

/** Resolves with the new Reboot's uid. Throws `UsageError` if an earlier reboot has not ended. */
export async function requestReboot(api: KubeApi, nodeNames: readonly string[]): Promise<string> {
  const before = await readReboot(api);
  if (before !== undefined && isRebootUnfinished(before))
    throw new UsageError("An earlier reboot has not ended. Wait for it, or cancel it.");
  if (before !== undefined) await cancelReboot(api, before);
  const body = { metadata: { name: requestedRebootName }, spec: { nodeNames } };
  return rebootSchema.parse((await api.request({ method: "POST", path: apiPath({ resource }), body })).body).metadata
    .uid;
}

export async function cancelReboot(api: KubeApi, { metadata: { name, uid } }: ShownReboot): Promise<void> {
  await api.request({ method: "DELETE", path: apiPath({ resource, name }), body: { preconditions: { uid } } });
}
