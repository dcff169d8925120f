/** Nodes without boards: they have space for every pod, but nothing runs there. */
import type { HttpsClient } from "./https-client.ts";

const capacity = { cpu: "10k", memory: "100Ti", pods: "100k", "ephemeral-storage": "100Ti" };
const merge = "application/merge-patch+json";

export async function addBareNodes(client: HttpsClient, count: number): Promise<void> {
  for (let at = 0; at < count; at += 1) {
    const name = `bare-${at}`;
    const labels = { "kubernetes.io/hostname": name };
    const node = { apiVersion: "v1", kind: "Node", metadata: { name, labels } };
    await client.text("POST", "/api/v1/nodes", JSON.stringify(node));
    const now = new Date().toISOString().replace(/\.\d+/, "");
    const times = { lastHeartbeatTime: now, lastTransitionTime: now };
    const ready = { type: "Ready", status: "True", reason: "Measured", message: "", ...times };
    const status = { capacity: capacity, allocatable: capacity, conditions: [ready] };
    await client.size("PATCH", `/api/v1/nodes/${name}/status`, JSON.stringify({ status }), merge);
    // A new Node has a taint until a controller finds it ready, and a bare API server has none.
    await client.size("PATCH", `/api/v1/nodes/${name}`, JSON.stringify({ spec: { taints: null } }), merge);
  }
}

/** Those of an earlier run, too. */
export async function removeBareNodes(client: HttpsClient): Promise<void> {
  const { items } = JSON.parse(await client.text("GET", "/api/v1/nodes"));
  for (const { metadata } of items)
    if (metadata.name.startsWith("bare-")) await client.text("DELETE", `/api/v1/nodes/${metadata.name}`);
}
