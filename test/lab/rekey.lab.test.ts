/** A voter is stolen: the fleet is rekeyed while its pods run on, and the voter's data opens nothing afterwards. */
import { once } from "node:events";
import { cpSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { decodeJwt, decodeProtectedHeader, importPKCS8, SignJWT } from "jose";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { defaultServiceRange } from "#api/services/service-range.ts";
import { parseKeyring } from "#apiserver/encryption/keyring.ts";
import { decryptValue } from "#apiserver/encryption/value-cipher.ts";
import { HttpsTransport, type HttpsTransportOptions } from "#platform/host/clients/https-transport.ts";
import { LevelStateBackend } from "#platform/level/level-state-backend.ts";
import { createCsrForKey, createKeyAndCsr } from "#platform/pki/board-key.ts";
import { openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { defaultTelemetryPort, joinPath } from "#protocol/join-exchange.ts";
import { renewPath } from "#protocol/operations-exchange.ts";
import { rekeyPath } from "#protocol/rekey-exchange.ts";
import { brambleProcess } from "./bramble-process.ts";
import { FleetApi } from "./fleet-api.ts";
import { kubectlProgram } from "./kubectl.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, startBramble } from "./lab-board.ts";
import { joinAnew } from "./lab-fleet.ts";
import { writeLabKubeconfig } from "./lab-kubeconfig.ts";
import { boardPaths, kubeconfigPath, labDirectory } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-rekey";
const scratch = join(labDirectory(name), "scratch");
const stolen = join(scratch, "stolen");
const snapshot = join(scratch, "before.snapshot");
/** The `ca.crt` that a program in a pod has read when it started. */
const firstPodCa = join(scratch, "pod-ca.crt");
const accountFiles = "/var/run/secrets/kubernetes.io/serviceaccount";
const timeoutMs = 120_000;
let lab: Lab;

const dataOf = (board: string) => boardPaths(name, board).bramble;
const addressOf = (board: string) => boardNamed(lab.record, board).address;
const read = (directory: string, file: string) => readFileSync(join(directory, file), "utf8");
const caOf = (board: string) => read(dataOf(board), "pki/ca.crt");
const api = (board: string) => new FleetApi(name, boardNamed(lab.record, board), { isPatient: true });
const kubectl = (line: string) => lab.kubectl(line.split(" "));
const bramble = (line: string, board = "b1") => lab.on(board)([brambleProgram, ...line.split(" ")]);
const fromLaptop = (line: string) => bramble(`${line} --kubeconfig ${kubeconfigPath(name)}`, "b4");
const succeeds = (attempt: Promise<unknown>) => attempt.then(() => true).catch(() => false);
const eventually = (what: string, attempt: () => Promise<unknown>) =>
  waitUntil(what, timeoutMs, () => succeeds(attempt()), 1_000);

async function collect<T>(source: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = [];
  for await (const item of source) items.push(item);
  return items;
}

async function runPod(pod: string, nodeName: string, command?: readonly string[]): Promise<void> {
  const containers = [{ name: pod, image: "bramble/hello:1", command }];
  const spec = { nodeName, containers, tolerations: [{ operator: "Exists" }] };
  const body = { metadata: { name: pod, labels: { app: pod } }, spec };
  await api("b1").send("POST", "/api/v1/namespaces/default/pods", body);
  await kubectl(`wait --for=condition=Ready pod/${pod} --timeout=120s`);
}

async function containerOf(board: string, pod: string): Promise<string> {
  return (await lab.docker(board, "ps", "--quiet", "--filter", `label=bramble.io/container=${pod}`)).trim();
}

async function accountFile(board: string, pod: string, file: string): Promise<string> {
  return lab.docker(board, "exec", await containerOf(board, pod), "cat", `${accountFiles}/${file}`);
}

/** Like a program in the pod, kubectl uses the pod's network, its present token, and the CA from before any rekey. */
async function askApiFromPod(board: string, pod: string, host = defaultServiceRange.apiAddress): Promise<string> {
  const pid = await lab.docker(board, "inspect", "--format", "{{.State.Pid}}", await containerOf(board, pod));
  const token = await accountFile(board, pod, "token");
  const client = `${kubectlProgram()} --kubeconfig /dev/null --server https://${host} --certificate-authority ${firstPodCa}`;
  const line = `--target ${pid.trim()} --net ${client} --token ${token} --request-timeout 10s get --raw /api`;
  return lab.on(board)(["nsenter", ...line.split(" ")]);
}

/** Restarts a voter's program, which writes its state to LevelDB as it stops, and copies its data. */
async function copyVoter(board: string, copy: string): Promise<void> {
  const former = brambleProcess(name, board);
  process.kill(former, "SIGTERM");
  await eventually(`${board} has restarted`, async () => expect(brambleProcess(name, board)).not.toBe(former));
  await eventually(`${board} answers`, () => api(board).readiness());
  for (const part of ["pki", "state", "encryption.keys", "wireguard.key"]) {
    cpSync(join(dataOf(board), part), join(copy, part), { recursive: true });
  }
}

/** Decrypts a value in a copied state with the stolen keys. */
async function openWithStolenKeys(copy: string, storeKey: string): Promise<string> {
  const keys = parseKeyring(read(stolen, "encryption.keys"));
  const state = await LevelStateBackend.open(join(copy, "state"));
  const entries = await collect(state.scan({ from: "", to: "\uffff" })).finally(() => state.close());
  const header = entries.findLast(({ key, value }) => key.includes("/h/") && value.startsWith(`["${storeKey}",`));
  const value = entries.find(({ key }) => key === header?.key.replace("/h/", "/v/"))?.value;
  if (value === undefined) throw new Error(`the copy lacks ${storeKey}`);
  return decryptValue(storeKey, value, { find: (id) => keys.find((key) => key.id === id) });
}

/** Credentials that can be made from the stolen data. The board's has the name of b4, and a key of its own. */
async function forgeCredentials() {
  const caPem = read(stolen, "pki/ca.crt");
  const authority = openFleetAuthority({ caPem, caKeyPem: await openWithStolenKeys(stolen, "/bramble/ca") });
  const { keyPem, csrPem } = await createKeyAndCsr("b4");
  const certificatePem = await authority.signBoard({ csrPem, fleet: name, node: "b4", address: addressOf("b4") });
  const model = await accountFile("b4", "client", "token");
  const token = await new SignJWT({ ...decodeJwt(model), jti: "forged" })
    .setProtectedHeader({ ...decodeProtectedHeader(model), alg: "ES256" })
    .sign(await importPKCS8(await openWithStolenKeys(stolen, "/bramble/service-account-key"), "ES256"));
  return { administrator: await authority.signAdmin(), board: { keyPem, certificatePem }, token: { token } };
}

type Credential = Omit<HttpsTransportOptions, "server" | "caPem">;

async function statusAt(voter: string, credential: Credential, path: string, body?: unknown): Promise<number> {
  const transport = new HttpsTransport({ server: `${addressOf(voter)}:6443`, caPem: caOf(voter), ...credential });
  const request = { method: body === undefined ? "GET" : "POST", path, body } as const;
  return (await transport.request(request).finally(() => transport.close())).status;
}

/** Whether a broker of b1 accepts an MQTT CONNECT of the board b4 with this certificate. */
async function opensBroker({ certificatePem: cert, keyPem: key }: Credential, port = 8883): Promise<boolean> {
  const socket = connect({ host: addressOf("b1"), port, ca: caOf("b1"), cert, key });
  socket.write(Buffer.from("\x10\x14\x00\x04MQTT\x04\x02\x00\x04\x00\x08board/b4", "latin1"));
  const accepted = once(socket, "data").then(([answer]) => answer[3] === 0);
  const refused = once(socket, "close").then(() => false);
  return Promise.race([accepted, refused])
    .catch(() => false)
    .finally(() => socket.destroy());
}

/** Starts a board that has no power, with an empty data directory. */
async function startEmpty(board: string): Promise<void> {
  renameSync(dataOf(board), `${dataOf(board)}-old`);
  mkdirSync(dataOf(board));
  await lab.start(board);
}

describe("a fleet whose voter was stolen", { tags: "long", timeout: 300_000 }, () => {
  let forged: Awaited<ReturnType<typeof forgeCredentials>>;
  let joinToken = "";
  let containers: string[] = [];
  const runningContainers = () =>
    Promise.all([containerOf("b1", "web"), containerOf("b2", "reader"), containerOf("b4", "client")]);

  beforeAll(async () => {
    await removeLab(name);
    lab = await upLab({ name, boards: 5, voters: 3, bramble: true, shared: [scratch], say: () => {} });
    await Promise.all([runPod("web", "b1"), runPod("reader", "b2"), runPod("remote", "b5")]);
    await kubectl("expose pod web --port 8080");
    const ask = "wget -q -O /dev/null http://web.default.svc.cluster.local:8080";
    const loop = `until ${ask}; do sleep 1; done; while sleep 0.3; do ${ask} && echo answered || echo failed; done`;
    await runPod("client", "b4", ["sh", "-c", loop]);
    writeFileSync(firstPodCa, await accountFile("b4", "client", "ca.crt"));
    await kubectl("create secret generic before --from-literal=password=earlier");
    joinToken = (await bramble("token create")).split("\n")[0]?.split("::")[1] ?? "";
    await bramble(`snapshot save ${snapshot}`);
    await copyVoter("b3", stolen);
    forged = await forgeCredentials();
    await Promise.all([lab.kill("b3"), lab.kill("b5")]);
    await eventually("the other voters have a leader", () => kubectl("label node b1 --overwrite led=yes"));
  }, 600_000);

  afterAll(() => removeLab(name));

  it("is open to the thief, and is not rekeyed while that voter is a member", async () => {
    expect(await statusAt("b1", forged.administrator, "/api")).toBe(200);
    expect(await statusAt("b1", forged.token, "/api")).toBe(200);
    expect(await opensBroker(forged.board)).toBe(true);
    expect(await opensBroker(forged.administrator, defaultTelemetryPort)).toBe(true);
    expect(await openWithStolenKeys(stolen, "/registry/core/secrets/default/before")).toContain(btoa("earlier"));
    await expect(fromLaptop("rekey --yes")).rejects.toThrow(/the voter b3 does not answer.*boards remove b3/);
    await fromLaptop("boards remove b3 --stolen");
    await expect(fromLaptop("rekey")).rejects.toThrow(
      /b1, b2, b4, b5[\s\S]*every kubeconfig[\s\S]*nothing was changed/,
    );
    expect(caOf("b1").trim()).toBe(read(stolen, "pki/ca.crt").trim());
  });

  it("is rekeyed from a laptop, and ends the connections of the old CA", async () => {
    containers = await runningContainers();
    const thief = new HttpsTransport({ server: `${addressOf("b2")}:6443`, caPem: caOf("b2"), ...forged.administrator });
    const request = { method: "GET", path: "/api/v1/secrets", query: { watch: "true" } } as const;
    const watching = collect(thief.watch(request, new AbortController().signal));
    expect(await fromLaptop("rekey --yes")).toContain("is rekeyed");
    expect(await watching).toContainEqual(expect.objectContaining({ type: "ADDED" }));
    await kubectl("create secret generic after --from-literal=password=later");
    expect(await bramble("encryption status", "b2")).toMatch(/secrets +(\d+) of \1 with this key/);
  });

  it("keeps its pods running, and they still use the API", async () => {
    await eventually("a pod on a voter uses the API", () => askApiFromPod("b2", "reader"));
    await eventually("a pod on a plain board uses the API", () => askApiFromPod("b4", "client"));
    expect(await runningContainers()).toEqual(containers);
    expect(new Set((await kubectl("logs client")).match(/answered|failed/g))).toEqual(new Set(["answered"]));
  });

  it("refuses everything in the stolen data", async () => {
    const own = { certificatePem: read(stolen, "pki/board.crt"), keyPem: read(stolen, "pki/board.key") };
    const renewal = async ({ keyPem }: typeof own) => ({
      address: addressOf("b3"),
      csrPem: await createCsrForKey("b3", keyPem),
    });
    for (const voter of ["b1", "b2"]) {
      for (const credential of Object.values(forged)) expect(await statusAt(voter, credential, "/api")).toBe(401);
      expect(await statusAt(voter, own, "/api")).toBe(403);
      expect(await statusAt(voter, own, renewPath, await renewal(own))).toBe(403);
      expect(await statusAt(voter, forged.board, renewPath, await renewal(forged.board))).toBe(401);
      const joining = { ...(await renewal(own)), token: joinToken, node: "thief", role: "board" };
      expect(await statusAt(voter, {}, joinPath, joining)).toBe(401);
    }
    for (const credential of [own, forged.board]) expect(await opensBroker(credential)).toBe(false);
    for (const credential of [own, forged.administrator])
      expect(await opensBroker(credential, defaultTelemetryPort)).toBe(false);
    // Images and copies travel within the mesh, which no longer has the stolen key.
    const meshKey = (await lab.on("b1")(["sh", "-c", `wg pubkey < ${stolen}/wireguard.key`])).trim();
    for (const board of ["b1", "b2", "b4"]) {
      const peers = await lab.on(board)(["wg", "show", "all", "peers"]);
      expect(peers.trim().split("\n")).toHaveLength(3);
      expect(peers).not.toContain(meshKey);
    }
    const later = join(scratch, "later");
    await copyVoter("b2", later);
    for (const key of ["/registry/core/secrets/default/after", "/bramble/ca", "/bramble/service-account-key"]) {
      await expect(openWithStolenKeys(later, key)).rejects.toThrow("lacks the encryption key");
    }
  });

  it("takes one of two rekeys at once, and finishes it after both voters have lost power", async () => {
    await eventually("both voters work", () => kubectl("label node b1 --overwrite both=yes"));
    const former = caOf("b1");
    const lagging = brambleProcess(name, "b2");
    const requests = [1, 2].map(() => api("b1").send("POST", rekeyPath, {}));
    await Promise.any(requests);
    // Stopped at once, because cutting the power takes longer than following the rekey.
    process.kill(lagging, "SIGSTOP");
    await lab.kill("b2");
    const outcomes = await Promise.allSettled(requests);
    expect(outcomes.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected"]);
    await waitUntil("b1 has the next CA", timeoutMs, async () => caOf("b1") !== former);
    await lab.kill("b1");
    expect(caOf("b2")).toBe(former);
    await Promise.all([lab.start("b1"), lab.start("b2")]);
    for (const voter of ["b1", "b2"])
      await eventually(`root on ${voter} gets in`, () => bramble("get secret after", voter));
    writeLabKubeconfig(lab.record, join(dataOf("b1"), "admin.kubeconfig"));
    await eventually("the pod that saw both rekeys uses the API", () => askApiFromPod("b4", "client"));
  });

  it("takes back the board that missed both rekeys", async () => {
    await lab.start("b5");
    await eventually("a pod on b5 uses the API", () => askApiFromPod("b5", "remote"));
    expect(caOf("b5")).toBe(caOf("b1"));
    await kubectl("wait --for=condition=Ready node/b5 --timeout=60s");
  });

  it("gets a new voter, which also serves the earlier pods", async () => {
    await startEmpty("b3");
    await joinAnew(lab.record, boardNamed(lab.record, "b3"));
    const podCidr = await kubectl("get node b3 -o jsonpath={.spec.podCIDR}");
    await eventually("b3 serves a pod", () => askApiFromPod("b4", "client", podCidr.replace(/0\/\d+\s*$/, "1:6443")));
  });

  it("is restored from a snapshot of before", async () => {
    await lab.kill("b5");
    await startEmpty("b5");
    await bramble(`snapshot restore ${snapshot} --fleet earlier --name b5 --address ${addressOf("b5")}`, "b5");
    await startBramble(lab.record, boardNamed(lab.record, "b5"));
    await eventually("the restored fleet has the Secret", async () =>
      expect(await bramble("get secret before -o yaml", "b5")).toContain(btoa("earlier")),
    );
  });
});
