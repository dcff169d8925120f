/** The fields of the fleet's Upgrade that the dashboard shows and controls. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { UsageError } from "#lib/errors.ts";
import { type Steering, upgradeControlPatch } from "../contract/steering.ts";

const resource = "upgrades";
const name = "fleet";
export const steerAction = { verb: "patch", group: "bramble.io", resource, name };

const text = z.string().optional();
const flag = z.boolean().optional();
const names = z.array(z.string()).optional();
const boardSchema = z.object({
  name: z.string(),
  state: z.string(),
  stage: text,
  from: text,
  reason: text,
  message: text,
});
const upgradeSchema = z.object({
  metadata: z.object({ name: z.string(), uid: text, resourceVersion: text }),
  spec: z.object({
    version: z.string(),
    target: z.string(),
    list: z.string(),
    files: z.array(z.object({ architecture: z.string(), digest: z.string() })).default([]),
    policy: text,
    attempt: z.number().default(0),
    paused: flag,
    back: flag,
    skip: names,
    approved: names,
  }),
  status: z.object({ phase: text, message: text, approval: text, boards: z.array(boardSchema).default([]) }),
});
export type ShownUpgrade = z.infer<typeof upgradeSchema>;

/** Returns the fleet's Upgrade, or null if there is none. */
export async function readUpgrade(api: KubeApi): Promise<ShownUpgrade | null> {
  const { body } = await api.request({ method: "GET", path: apiPath({ resource }) });
  const { items } = z.object({ items: z.array(upgradeSchema) }).parse(body);
  return items.find(({ metadata }) => metadata.name === name) ?? null;
}

export async function controlUpgrade(api: KubeApi, upgrade: ShownUpgrade, how: Steering): Promise<void> {
  const patch = upgradeControlPatch(upgrade, how);
  if (typeof patch === "string") throw new UsageError(patch);
  await api.mergePatch(apiPath({ resource, name }), patch);
}
