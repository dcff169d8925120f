import { expect, it } from "vitest";
import { type ServiceAccount, serviceAccountResource } from "#api/kinds/service-account.ts";
import type { SendRequest } from "#api/send-request.ts";
import { seededRandom } from "#lib/random.ts";
import { createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { createInvitation } from "#protocol/access/sign-in-links.ts";
import type { TroubleView } from "#telemetry/attention/plan.ts";
import { Findings } from "#telemetry/attention/trouble.ts";
import type { ExtensionContext } from "#telemetry/extension.ts";
import { credentialsTelemetry } from "./credentials-telemetry.ts";

const dayMs = 86_400_000;
const foundedMs = Date.UTC(2027, 0, 1);
const pems = await createFleetAuthority("home", foundedMs);
const { certificatePem } = await openFleetAuthority(pems).signFrontProxy();

/** The record of a certificate of jane, between two days of the fleet's life. */
function recordOfJane(fromDay: number, untilDay: number) {
  const time = (day: number) => new Date(foundedMs + day * dayMs).toISOString();
  const times = { since: time(fromDay), expires: time(untilDay) };
  return { key: `${untilDay}`, user: "jane", groups: [], ...times, certificatePem, renews: false };
}

function findOnDay(
  day: number,
  records: readonly ReturnType<typeof recordOfJane>[] = [],
  hasSharedBroker = false,
  accounts: ReadonlyMap<string, ServiceAccount> = new Map(),
  secrets: readonly object[] = [],
) {
  const extension = credentialsTelemetry({ ...pems, hasSharedBroker, certificates: { listRecords: () => records } });
  const follow = (resource: unknown) => (resource === serviceAccountResource ? accounts : new Map(secrets.entries()));
  const context = { follow } as unknown as ExtensionContext;
  const nowMs = foundedMs + day * dayMs;
  const found = new Findings(new Map(), nowMs);
  extension(context).findInFleet?.(found, { nowMs } as TroubleView);
  return { troubles: Array.from(found.troubles.values()), recheckDays: found.recheckMs / dayMs };
}

it("warns a year before the end of the CA, which is critical in its last month", () => {
  expect(findOnDay(19 * 365 - 2)).toEqual({ troubles: [], recheckDays: 2 });
  const title = "The fleet's CA expires on 2046-12-27";
  expect(findOnDay(19 * 365)).toMatchObject({
    troubles: [{ severity: "warning", title, command: "bramble rekey" }],
    recheckDays: 335,
  });
  expect(findOnDay(20 * 365 - 30).troubles).toMatchObject([{ severity: "critical", title }]);
});

it("does not advise a rekey that would be refused", () => {
  expect(findOnDay(19 * 365, [], true).troubles).toMatchObject([{ advice: expect.stringContaining("a new fleet") }]);
});

it("warns a month before the end of a person's last certificate, unless it was given for a short time", () => {
  const year = recordOfJane(0, 365);
  expect(findOnDay(334, [year]).troubles).toEqual([]);
  expect(findOnDay(335, [year]).troubles).toMatchObject([{ title: "The certificate of jane expires on 2028-01-01" }]);
  expect(findOnDay(366, [year]).troubles).toEqual([]);
  expect(findOnDay(340, [year, recordOfJane(339, 704)]).troubles).toEqual([]);
  expect(findOnDay(1, [recordOfJane(0, 7)]).troubles).toEqual([]);
});

it("warns a month before the end of the token that the dashboard has given to a person", async () => {
  const accounts = new Map<string, ServiceAccount>();
  const send: SendRequest = async ({ method, path, body }) => {
    if (method === "PATCH" && path === "/api/v1/namespaces/bramble-access/serviceaccounts/jane") {
      const metadata = { ...(body as ServiceAccount).metadata, namespace: "bramble-access", name: "jane" };
      accounts.set(path, { apiVersion: "v1", kind: "ServiceAccount", metadata });
    }
    return { items: [], status: { token: "secret", expirationTimestamp: "2028-01-01T00:00:00Z" } };
  };
  await createInvitation(send, "jane", seededRandom(1));
  expect(findOnDay(334, [], false, accounts).troubles).toEqual([]);
  expect(findOnDay(335, [], false, accounts).troubles).toMatchObject([
    { severity: "warning", title: "The dashboard token of jane expires on 2028-01-01" },
  ]);
});

it("does not let a Secret in a user's namespace pass for another person's sign-in", () => {
  const annotations = { "bramble.io/device-name": "the owner's laptop", "bramble.io/expires": "2027-01-20T00:00:00Z" };
  const secrets = ["kube-system", "bramble-access", "team"].map((namespace) => ({
    metadata: { namespace, name: "dashboard-device-a", annotations, creationTimestamp: "2027-01-01T00:00:00Z" },
    type: "bramble.io/dashboard-device",
  }));
  expect(findOnDay(1, [], false, new Map(), secrets).troubles.map(({ title }) => title)).toEqual([
    "The sign-in of the owner's laptop expires on 2027-01-20",
    "The sign-in of the owner's laptop expires on 2027-01-20",
    "The sign-in of a browser in the namespace team expires on 2027-01-20",
  ]);
});
