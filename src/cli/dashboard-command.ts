import { renderUnicodeCompact } from "uqr";
import { z } from "zod";
import type { ApiTransport } from "#api/exchange.ts";
import { collectionPath } from "#api/resource-path.ts";
import { createSender, successBody } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { createSignIn, deleteSignInRecord, linkMinutes, listSignInRecords } from "#protocol/access/sign-in-links.ts";
import { dashboardAccount, deviceSecretType } from "#protocol/dashboard-sign-in.ts";
import { listFacts } from "./answer.ts";
import type { CliContext, FleetConnection } from "./cli-actions.ts";
import { textTable } from "./output.ts";

const { namespace, name } = dashboardAccount;
const alreadyExists = 409;

const nodesSchema = z.object({
  items: z.array(
    z.object({
      status: z.object({
        addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
        nodeInfo: z.object({ containerRuntimeVersion: z.string().optional() }).optional(),
      }),
    }),
  ),
});

/** Prints the token on the first line, for scripts, followed by instructions. */
export async function showDashboard(
  { api, server }: FleetConnection,
  { ttlMs }: { readonly ttlMs: number },
  io: CliContext,
): Promise<void> {
  const voters = await voterAddresses(api);
  await ensureAdministrator(api);
  const { token, expires, code } = await createSignIn(createSender(api), dashboardAccount, ttlMs, io.random);
  const [, port = "6443"] = /:(\d+)$/.exec(server) ?? [];
  const hosts = voters.length > 0 ? voters : [server.replace(/:\d+$/, "")];
  const pages = hosts.map((host) => `https://${host.includes(":") ? `[${host}]` : host}:${port}/dashboard/`);
  const link = `${pages[0]}#code=${code}`;
  io.out(`${token}

Sign in with this token at any of:

${pages.map((page) => `    ${page}`).join("\n")}

Or open this link, or scan it with a phone. It works once, within ${linkMinutes} minutes:

${link}

${renderUnicodeCompact(link, { border: 2 })}

Browsers warn about the certificate, because it is signed by the fleet's own CA.
Anyone with the token or the link is an administrator until ${expires}. To revoke it earlier, together with all
remembered devices:

    bramble access revoke dashboard/administrator
`);
}

export async function listDevices({ api }: FleetConnection, io: CliContext): Promise<void> {
  const devices = await listSignInRecords(createSender(api), deviceSecretType, io.nowMs());
  const rows = devices.map((each) => [each.id, each.device, each.since, each.expires]);
  await io.show({
    text: textTable([["ID", "DEVICE", "SINCE", "EXPIRES"], ...rows]),
    ifEmpty: 'No browser stays signed in. Tick "Remember this device" when you sign in.\n',
    items: listFacts(devices, "id", "device", "since", "expires"),
  });
}

/** Signs a browser out. Its token is revoked at once; an open page follows within 5 s. Throws `UsageError`. */
export async function revokeDevice({ api }: FleetConnection, id: string, io: CliContext): Promise<void> {
  const device = (await listSignInRecords(createSender(api), deviceSecretType, io.nowMs())).find(
    (each) => each.id === id,
  );
  if (device === undefined)
    throw new UsageError(`there is no device ${JSON.stringify(id)}: see \`bramble dashboard devices\``);
  await deleteSignInRecord(createSender(api), device);
  io.out(`${device.device} is signed out\n`);
}

async function voterAddresses(api: ApiTransport): Promise<readonly string[]> {
  const path = collectionPath({ group: "", version: "v1", plural: "nodes" });
  const query = { labelSelector: "node-role.kubernetes.io/voter" };
  const { items } = nodesSchema.parse(successBody(await api.request({ method: "GET", path, query })));
  // The addresses of the demo's boards lead nowhere.
  const real = items.filter(({ status }) => !status.nodeInfo?.containerRuntimeVersion?.startsWith("simulated:"));
  return real.flatMap(({ status }) => status.addresses.find(({ type }) => type === "InternalIP")?.address ?? []);
}

/** Creates the dashboard's ServiceAccount on first use, so that a fleet without dashboard users has none. */
export async function ensureAdministrator(api: ApiTransport): Promise<void> {
  await createIfMissing(api, collectionPath(accounts, namespace), { metadata: { name } });
  await createIfMissing(api, collectionPath({ group: rbac, version: "v1", plural: "clusterrolebindings" }), {
    metadata: { name },
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "ServiceAccount", name, namespace }],
  });
}

const accounts = { group: "", version: "v1", plural: "serviceaccounts" };
const rbac = "rbac.authorization.k8s.io";

async function createIfMissing(api: ApiTransport, path: string, body: unknown): Promise<void> {
  const reply = await api.request({ method: "POST", path, body });
  if (reply.status !== alreadyExists) successBody(reply);
}
