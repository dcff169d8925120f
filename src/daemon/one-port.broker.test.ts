/** A real voter, and boards that reach only its API port: directly, or through a proxy with a password. */

import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ConnectionOptions, connect } from "node:tls";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from "vitest";
import { StreamAcceptor } from "#agent/streams/stream-acceptor.ts";
import { tokenSecret } from "#api/board-token.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { nodeResource, nodeSchema } from "#api/kinds/node.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { LinkWay } from "#api/link-way.ts";
import { collectBytes } from "#capabilities/images/board/bytes.ts";
import type { BlobService } from "#capabilities/images/board/ports.ts";
import { acceptRelay, createRelays } from "#capabilities/images/linux/blob-relay.ts";
import { meshNeighbours, serveBlobs } from "#capabilities/images/linux/mesh-blobs.ts";
import { assert } from "#lib/assert.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import { newTokenCredential } from "#lib/join-token.ts";
import { silentLogger } from "#lib/logger.ts";
import type { Board } from "#platform/board/board.ts";
import { BoardCredentials } from "#platform/board/board-credentials.ts";
import { listApiWays } from "#platform/host/api-ways.ts";
import { kubeconfigUser } from "#platform/host/clients/administrator.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { setProxy } from "#platform/host/proxy-environment.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import { MqttAgentLink } from "#platform/mqtt/mqtt-agent-link.ts";
import { createCsrForKey } from "#platform/pki/board-key.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import { linkProtocol } from "#protocol/board-link.ts";
import { renewPath } from "#protocol/operations-exchange.ts";
import { listen } from "#test/support/capabilities/images/board/test-registry.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";
import { proxyPassword, TestProxy } from "#test/support/test-proxy.ts";
import { askVoters } from "./board/ask-voters.ts";
import { probeWay } from "./board/link-way/probe-way.ts";
import { initFleet } from "./commands/init.ts";
import { joinFleet } from "./commands/join.ts";
import { readOwnNode } from "./commands/own-node.ts";
import { fetchSuccession } from "./rekey/fetch-succession.ts";
import { startVoter, type Voter } from "./voter/start-voter.ts";

const address = "127.0.0.1";
/** This machine too, but not exempt from proxies as loopback is. */
const outsideHost = "0.0.0.0";
const environment = { clock: systemClock, random: systemRandom, log: silentLogger };
const patiently = { timeout: 30_000 };
const stack = new AsyncDisposableStack();
const { signal } = new AbortController();
let founder: Board;
let voter: Voter;
let proxy: TestProxy;
let direct: LinkWay;
let proxied: LinkWay;
let shop: Board;

async function openBoard(directory: FleetDirectory): Promise<Board> {
  return {
    identity: await directory.readIdentity(),
    credentials: new BoardCredentials(await directory.readPki()),
    directory,
    environment,
    time: new FleetClock(systemClock, 0),
    history: { historyRevisions: 1_000, historyAgeMs: 60_000 },
    telemetry: { telemetryIntervalMs: 0, metered: false, homeAssistant: false, serverNames: [] },
    ingressPorts: { http: 0, https: 0 },
    staticPods: {},
  };
}

async function joinAt({ server }: LinkWay, name: string, isVoter = false): Promise<Board> {
  const credential = newTokenCredential(systemRandom);
  const terms = { expiresMs: Date.now() + 3_600_000, voter: isVoter, description: "" };
  await voter.client.create(secretResource, tokenSecret(credential, terms));
  const token = { ...credential, caSha256: certificateSha256(founder.credentials.current.caPem) };
  const dataDir = join(founder.directory.path, name);
  await joinFleet({ server, token, voter: isVoter, dataDir, ports: founder.identity.ports, name, address });
  await voter.client.create(nodeResource, nodeSchema.parse({ apiVersion: "v1", kind: "Node", metadata: { name } }));
  return openBoard(new FleetDirectory(dataDir));
}

function openLink({ identity, credentials }: Board, way: LinkWay): MqttAgentLink {
  const link = new MqttAgentLink({
    ...identity,
    ...environment,
    logger: silentLogger,
    credentials: () => credentials.current,
  });
  onTestFinished(() => link.close());
  link.setWays([way]);
  link.setVoters([]);
  return link;
}

const probe = (way: LinkWay) => probeWay(way, { credentials: () => shop.credentials.current, refused: [] });

beforeAll(async () => {
  const [api = 0, mqtt = 0, telemetry = 0, closed = 0] = await freePorts(4, "0.0.0.0");
  const dataDir = await mkdtemp(join(tmpdir(), "bramble-one-port-"));
  stack.defer(() => rm(dataDir, { recursive: true }));
  const ports = { api, mqtt, telemetry, wireguard: 51820 };
  await initFleet({ dataDir, fleet: "home", podCidr: "10.42.0.0/16", name: "b1", address, ports });
  founder = await openBoard(new FleetDirectory(dataDir));
  assert(founder.identity.voterId !== undefined, "the founder is a voter");
  voter = await startVoter(founder, founder.identity.voterId, (error) => expect.unreachable(String(error)));
  stack.defer(() => voter.stop());
  const hasStarted = async () => (await voter.client.find(namespaceResource, { name: "kube-system" })) !== undefined;
  await eventually("the leader has made the first objects", hasStarted, 60_000);
  proxy = stack.use(await TestProxy.start());
  stack.defer(() => setProxy(undefined));
  direct = { kind: "apiPort", server: voter.addresses.api };
  proxied = { kind: "proxy", server: `${outsideHost}:${closed}`, proxy: proxy.host };
  useProxy();
  shop = await joinAt(proxied, "shop");
}, 120_000);
afterAll(() => stack.disposeAsync());
beforeEach(() => useProxy());

function useProxy(url = proxy.url, exceptions: readonly string[] = []): void {
  proxy.routes.set(proxied.server, direct.server);
  setProxy({ url, exceptions });
}

it("a board remembers the way by which it has joined, and asks the API through it", async () => {
  expect(await shop.directory.readVoterNames()).toMatchObject({ joinedThrough: outsideHost, way: proxied });
  proxy.asked.length = 0;
  const body = { address, csrPem: await createCsrForKey("shop", shop.credentials.current.keyPem) };
  const renewed = await askVoters(shop, [`${outsideHost}:8883`], { path: renewPath, body }, signal);
  expect(renewed).toHaveProperty("certificatePem");
  expect(await fetchSuccession(proxied.server, { isProxied: true })).toMatchObject({ succession: null });
  expect(proxy.asked).toEqual([`CONNECT ${proxied.server}`, `CONNECT ${proxied.server}`]);
  await readOwnNode(shop.directory.path);
  expect(proxy.asked).toHaveLength(3);
});

it.each(["apiPort", "proxy"])("the link works by the way %s", async (kind) => {
  const way = kind === "proxy" ? proxied : direct;
  expect(await probe(way)).toEqual({ answers: true });
  const link = openLink(shop, way);
  await expect.poll(() => link.home, patiently).toMatchObject({ node: "b1", way });
});

it("the API port gives the broker only boards of the fleet with TLS 1.3, and keeps its limits", async () => {
  const clientId = "board/shop";
  const hello = Buffer.from([0x10, 12 + clientId.length, 0, 4, ...Buffer.from("MQTT"), 4, 2, 0, 4, 0, clientId.length]);
  const isAnswered = (
    { certificatePem: cert, keyPem: key }: { readonly certificatePem?: string; readonly keyPem?: string },
    options: ConnectionOptions = {},
    packet = Buffer.concat([hello, Buffer.from(clientId)]),
  ) => {
    const place = { host: address, port: founder.identity.ports.api, ALPNProtocols: [linkProtocol] };
    const socket = connect({ ...place, cert, key, rejectUnauthorized: false, ...options });
    onTestFinished(() => void socket.destroy());
    socket.on("error", () => {}).write(packet);
    return new Promise((resolve) => socket.once("data", () => resolve(true)).once("close", () => resolve(false)));
  };
  const own = shop.credentials.current;
  expect(await isAnswered(own)).toBe(true);
  expect(await isAnswered({})).toBe(false);
  expect(await isAnswered(await (await TestFleet.create()).board("shop"))).toBe(false);
  expect(await isAnswered(await kubeconfigUser({ dataDir: founder.directory.path }))).toBe(false);
  expect(await isAnswered(own, { maxVersion: "TLSv1.2" })).toBe(false);
  expect(await isAnswered(own, {}, Buffer.from([0x10, 0xff, 0x7f]))).toBe(false);
});

it("a proxy that refuses is named, and its password is not", async () => {
  useProxy(proxy.url.replace("farm", "guest"));
  const refusal = `the proxy ${proxy.host} refuses the login: check the user and the password in its address`;
  await expect(joinAt(proxied, "refused")).rejects.toThrow(new RegExp(`^${refusal}$`));
  expect(await probe(proxied)).toEqual({ answers: false, hindrance: refusal });
  useProxy();
  proxy.routes.clear();
  const { hindrance } = await probe(proxied);
  expect(hindrance).toContain(`the proxy ${proxy.host} cannot connect to ${proxied.server} (status 502)`);
  expect(hindrance).not.toContain(proxyPassword.slice(-8));
});

it("a board that has lost the setting of its proxy says so", async () => {
  useProxy(proxy.url, [outsideHost]);
  const advice = `this board has no proxy for ${proxied.server}: set httpProxy`;
  const ways = listApiWays([`${outsideHost}:8883`], await shop.directory.readVoterNames(), founder.identity.ports.api);
  expect(ways).toContainEqual(proxied);
  expect((await probe(proxied)).hindrance).toContain(advice);
});

it("an exception keeps a voter from the proxy, and a new voter may not use one", async () => {
  await expect(joinAt(proxied, "voter", true)).rejects.toThrow("voters must reach each other directly");
  useProxy(proxy.url, [outsideHost]);
  await expect(joinAt(proxied, "excepted")).rejects.toThrow(`${proxied.server} cannot be reached (connect`);
});

it("tells a proxy that inspects TLS from a server that takes no links", async () => {
  const serve = async (pki: Board["credentials"]["current"], options = {}) => {
    const server = createServer({ cert: `${pki.certificatePem}\n${pki.caPem}`, key: pki.keyPem, ...options });
    onTestFinished(() => void server.close());
    return listen(server);
  };
  const foreign = await (await TestFleet.create()).board("proxy");
  proxy.routes.set(proxied.server, await serve(foreign, { ALPNProtocols: [linkProtocol] }));
  const inspection = `the proxy ${proxy.host} may inspect TLS`;
  expect((await probe(proxied)).hindrance).toContain(inspection);
  await expect(joinAt(proxied, "inspected")).rejects.toThrow(inspection);
  const other = await probe({ kind: "apiPort", server: await serve(founder.credentials.current) });
  expect(other.hindrance).toContain("takes no links of boards");
});

it("a voter relays blobs between sites, and the holder learns truly who asks", async () => {
  const blob = randomBytes(3_000_000);
  const asked: string[] = [];
  const service: BlobService = {
    offer: async () => ({ bytes: blob.length, state: "idle", isBusy: false }),
    reportWrongBytes: async () => {},
    prepareDifference: async (asker, _, body) => ({
      state: "failed",
      why: `${asker} ${(await collectBytes(body)).subarray(-blob.length).equals(blob)}`,
    }),
    async read(asker, { proofs }, from) {
      asked.push(`${asker} ${proofs}`);
      return (async function* () {
        // One buffer for all chunks, as the store has.
        const chunk = Buffer.alloc(50_000);
        for (let at = from; at < blob.length; at += chunk.length) yield chunk.subarray(0, blob.copy(chunk, 0, at));
      })();
    },
  };
  using listener = await serveBlobs(service, address, 0);
  const link = openLink(await joinAt(direct, "holder"), direct);
  new StreamAcceptor({
    ...environment,
    node: "holder",
    carrier: link,
    async handle(stream, request, ended) {
      const name = request.type === "blobs" ? request.from : "";
      await acceptRelay(stream, listener, { name, address: `address of ${name}`, isOnSite: false }, ended);
    },
  });
  await expect.poll(() => link.home, patiently).toBeDefined();
  const neighboursOf = (node: string) => {
    const relays = createRelays({
      node,
      clock: systemClock,
      credentials: () => shop.credentials.current,
      linkWay: () => proxied,
      findApiWay: async () => undefined,
      isInMesh: async () => false,
    });
    return meshNeighbours(() => undefined, 0, relays);
  };
  const holder = { name: "holder", address, isOnSite: false };
  const question = { digest: `sha256:${"0".repeat(64)}`, proofs: ["proof"] };
  const read = (node: string, peer = holder) => collectBytes(neighboursOf(node).read(peer, question, 7, signal));

  expect((await read("shop")).equals(blob.subarray(7))).toBe(true);
  expect(await neighboursOf("shop").ask(holder, question, false, signal)).toMatchObject({ bytes: blob.length });
  const request = { size: 1, diffID: question.digest };
  const answer = await neighboursOf("shop").askForDifference(holder, question, request, blob, signal);
  expect(answer).toMatchObject({ why: "address of shop true" });
  await expect(read("holder")).rejects.toThrow(/forbidden/);
  await expect(read("shop", { ...holder, name: "away" })).rejects.toThrow("away answers neither in the mesh nor");
  expect(asked).toEqual(["address of shop proof"]);
});
