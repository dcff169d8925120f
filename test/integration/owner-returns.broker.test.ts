/** Kubeconfigs that are about to expire, or have long expired, against a real voter. The tests build on each other. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { publicKeySha256 } from "#apiserver/joining/board-record.ts";
import { saveSnapshot } from "#daemon/commands/snapshot-files.ts";
import { fleetKeyKey } from "#daemon/voter/fleet-key.ts";
import { formatDay } from "#lib/format-day.ts";
import { kubeconfigUser } from "#platform/host/clients/administrator.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { writeKubeconfig } from "#platform/host/clients/kubeconfig.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { createFleetAuthority, type KeyPair, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { certificateId } from "#protocol/access/certificates.ts";
import { renewAdministratorPath } from "#protocol/certificates-exchange.ts";
import { overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import { type RunningVoter, runVoter } from "#test/support/running-voter.ts";

const dayMs = 86_400_000;
const patiently = { timeout: 30_000, interval: 50 };
let voter: RunningVoter;
let notices = "";

vi.setConfig({ testTimeout: 90_000 });
beforeAll(async () => {
  voter = await runVoter();
  await voter.keepAdministrator();
}, 90_000);
afterAll(() => voter.stop());
beforeEach(() => {
  notices = "";
  const write = vi.spyOn(process.stderr, "write").mockImplementation((text) => {
    notices += text;
    return true;
  });
  return () => write.mockRestore();
});

/** The fleet's CA, whose certificates end in so many days. As in earlier releases, nothing records them. */
async function openAuthority(days: number) {
  const caKeyPem = (await voter.store.reader.get(fleetKeyKey))?.value ?? "";
  return openFleetAuthority({ caPem: voter.place.caPem, caKeyPem }, Date.now, days);
}

const signAdmin = async (days: number) => (await openAuthority(days)).signAdmin();
const save = (name: string, pair: KeyPair) => voter.save(name, writeKubeconfig({ ...voter.place, ...pair }));
const endOf = (pem = "") => new X509Certificate(pem).validToDate.getTime();
const idOf = (pem = "") => certificateId(publicKeySha256(new X509Certificate(pem)));
const readUser = (kubeconfig: string) => kubeconfigUser({ dataDir: "", kubeconfig });
const daysLeft = async (path: string) =>
  Math.round((endOf((await readUser(path)).certificatePem) - Date.now()) / dayMs);
const use = (path: string) => voter.bramble(`get namespaces --kubeconfig ${path}`);

async function askForRenewal(pair: KeyPair): Promise<number> {
  const transport = new HttpsTransport({ ...voter.place, ...pair, server: new URL(voter.place.server).host });
  onTestFinished(() => transport.close());
  return (await transport.request({ method: "POST", path: renewAdministratorPath, body: {} })).status;
}

/** Sends a request as kubectl on another machine does, which renews nothing. */
async function requestFromLaptop({ certificatePem, keyPem }: KeyPair) {
  const options = { ca: voter.place.caPem, cert: certificatePem, key: keyPem, localAddress: "127.0.0.9", agent: false };
  const [response]: IncomingMessage[] = await once(get(`${voter.place.server}/api`, options), "response");
  response?.destroy();
  return { status: response?.statusCode, warning: response?.headers.warning };
}

async function listProblems(): Promise<string[]> {
  const { api } = await voter.connect(voter.directory.adminKubeconfigPath);
  const { body } = await api.request({ method: "GET", path: overviewPath });
  return overviewSchema.parse(body).attention.map(({ severity, title }) => `${severity}: ${title}`);
}

it.each([100, -2 * 365, -9 * 365])("a command renews a kubeconfig that has %i days left", async (days) => {
  const pair = await signAdmin(days);
  const path = await save(`laptop${days}`, pair);
  expect(await use(path)).toMatchObject({ code: 0, out: expect.stringContaining("kube-system") });
  expect(await daysLeft(path)).toBe(365);
  expect(notices).toContain(`The certificate in ${path} was renewed`);
  expect((await readUser(path)).keyPem).toBe(pair.keyPem);
  expect((await voter.bramble("access list")).out).toMatch(new RegExp(`${idOf(pair.certificatePem)} .* renews itself`));
});

it("leaves a kubeconfig alone that has most of its year", async () => {
  const path = await save("fresh", await signAdmin(200));
  expect((await use(path)).code).toBe(0);
  expect([await daysLeft(path), notices]).toEqual([200, ""]);
});

it("warns kubectl and the fleet a month ahead, until the copy is renewed", async () => {
  expect(await requestFromLaptop(await signAdmin(31))).toEqual({ status: 200, warning: undefined });
  const pair = await signAdmin(29);
  const day = formatDay(endOf(pair.certificatePem));
  const warning = `299 - "your certificate expires on ${day}: to renew it, run \`bramble status\` with this kubeconfig"`;
  expect(await requestFromLaptop(pair)).toEqual({ status: 200, warning });
  const problem = `warning: The certificate in a copy of the administrator's kubeconfig expires on ${day}`;
  await expect.poll(listProblems, patiently).toEqual([problem]);

  const path = await save("ending", pair);
  await use(path);
  const { certificatePem = "" } = await readUser(path);
  expect(await requestFromLaptop({ ...pair, certificatePem })).toEqual({ status: 200, warning: undefined });
  await expect.poll(listProblems, patiently).toEqual([]);
});

it("tells kubectl the day on which its certificate has expired", async () => {
  const pair = await signAdmin(-1);
  const warning = expect.stringContaining(`expired on ${formatDay(endOf(pair.certificatePem))}: to renew it, run`);
  expect(await requestFromLaptop(pair)).toEqual({ status: 401, warning });
});

it("warns a month before a remembered browser is signed out", async () => {
  const endMs = Date.now() + 20 * dayMs;
  const annotations = { "bramble.io/device-name": "Firefox", "bramble.io/expires": new Date(endMs).toISOString() };
  const body = { metadata: { name: "dashboard-device-abc", annotations }, type: "bramble.io/dashboard-device" };
  await voter.client.transport.request({ method: "POST", path: "/api/v1/namespaces/kube-system/secrets", body });
  await expect
    .poll(listProblems, patiently)
    .toEqual([`warning: The sign-in of Firefox expires on ${formatDay(endMs)}`]);
  await voter.bramble("access revoke browser/abc");
});

it("renews no other certificate: not a board's, one of another user, or one of another CA", async () => {
  const authority = await openAuthority(-1);
  const { keyPem, csrPem } = await createKeyAndCsr("b2");
  const certificatePem = await authority.signBoard({ csrPem, fleet: "home", node: "b2", address: "127.0.0.2" });
  // After a rekey, the former CA has the fleet's name too.
  const former = openFleetAuthority(await createFleetAuthority("home"));
  const pairs = [{ keyPem, certificatePem }, await authority.signFrontProxy(), await former.signAdmin()];
  expect(await Promise.all(pairs.map(askForRenewal))).toEqual([401, 401, 401]);
});

it("revokes a key with all its certificates, and gives the date and a remedy", async () => {
  const pair = await signAdmin(-400);
  const stolen = await save("stolen", pair);
  const renewed = await save("renewed", pair);
  await use(renewed);
  expect((await voter.bramble(`access revoke ${idOf(pair.certificatePem)}`)).code).toBe(0);
  const { code, err } = await use(stolen);
  expect([code, await daysLeft(stolen)]).toEqual([1, -400]);
  expect(err).toContain(`expired on ${formatDay(endOf(pair.certificatePem))}, and was not renewed`);
  expect(err).toContain("was revoked: as root on a voter");
  await expect.poll(async () => (await use(renewed)).err, patiently).toContain("this certificate was revoked");
});

it("renews a voter's own file for the same key, so that one revocation ends all its copies", async () => {
  const before = await readUser(voter.directory.adminKubeconfigPath);
  await expect.poll(() => voter.keepAdministrator({ isDue: true }), patiently).toBe(true);
  const after = await readUser(voter.directory.adminKubeconfigPath);
  expect(after.keyPem).toBe(before.keyPem);
  expect(after.certificatePem).not.toBe(before.certificatePem);
});

it("accepts no certificate from before a restore, which has lost a later revocation", async () => {
  const folder = await mkdtemp(join(tmpdir(), "bramble-owner-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const recorded = await signAdmin(-30);
  const unknown = await signAdmin(-30);
  const ending = await signAdmin(60);
  expect(await askForRenewal(recorded)).toBe(200);
  const snapshot = join(folder, "home.snapshot");
  await saveSnapshot({ dataDir: voter.directory.path }, snapshot, () => {});
  await voter.bramble("access revoke user/admin --yes");
  expect([await askForRenewal(recorded), await askForRenewal(unknown)]).toEqual([403, 403]);
  await voter.stop();

  voter = await runVoter({ snapshot });
  expect([await askForRenewal(recorded), await askForRenewal(unknown)]).toEqual([403, 403]);
  const path = await save("ending", ending);
  expect(await use(path)).toMatchObject({ code: 1, err: expect.stringContaining("revoked") });
  expect(await askForRenewal(ending)).toBe(403);

  const { adminKubeconfigPath } = voter.directory;
  const { certificatePem = "", keyPem = "" } = await readUser(adminKubeconfigPath);
  await voter.keepAdministrator();
  expect(await readFile(adminKubeconfigPath, "utf8")).toContain(btoa(keyPem));
  expect(await askForRenewal({ certificatePem, keyPem })).toBe(200);
});
