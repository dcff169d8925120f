import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { fleetDate } from "#lib/dates.ts";
import { createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { accessGrants, buildGrant } from "#protocol/access/account-grants.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";
import { recordCertificate } from "./certificate-records.ts";
import { endCredentials } from "./end-credentials.ts";

async function restore({ store }: TestApi): Promise<void> {
  await store.transact({ compares: [], mutations: await endCredentials(store.reader, [], 0) });
}

it("ends the tokens of a grant, and keeps its role and the accounts of pods", async () => {
  const fleet = await TestApi.open();
  const home = `/api/v1/namespaces/${accessGrants.namespace}`;
  const { namespace, account, secret, binding } = buildGrant(accessGrants, "anna", {
    kind: "ClusterRole",
    name: "view",
  });
  await fleet.send("POST", "/api/v1/namespaces", namespace);
  await fleet.send("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", binding);
  for (const each of [account, { metadata: { name: "of-pods" } }])
    await fleet.send("POST", `${home}/serviceaccounts`, each);
  await fleet.send("POST", `${home}/secrets`, { ...secret, stringData: { token: "old" } });
  const paths = ["serviceaccounts/anna", "secrets/anna-token", "serviceaccounts/of-pods"].map(
    (path) => `${home}/${path}`,
  );
  paths.push("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/bramble:access:anna");
  const readUids = () => Promise.all(paths.map(async (path) => (await fleet.get(path)).body.metadata.uid));
  const before = await readUids();
  await restore(fleet);
  expect((await readUids()).map((uid, index) => uid === before[index])).toEqual([false, false, true, true]);
  expect((await fleet.get(`${home}/secrets/anna-token`)).body.data?.token).toBeUndefined();
});

it("ends the certificates that the state knows and those that it lacks, but not later ones", async () => {
  const fleet = await TestApi.open();
  const authority = openFleetAuthority(await createFleetAuthority("test"));
  const sign = async () => new X509Certificate((await authority.signAdmin()).certificatePem);
  const options = { store: fleet.store, clock: { now: () => fleetDate(Date.now()) } };
  const known = await sign();
  await recordCertificate(options, known, { isNew: true });
  await restore(fleet);
  expect(await recordCertificate(options, known, { isNew: false, isCopy: true })).toBe(false);
  expect(await recordCertificate(options, await sign(), { isNew: false })).toBe(false);
  expect(await recordCertificate(options, await sign(), { isNew: true })).toBe(true);
});
