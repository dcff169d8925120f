/** The lab's sites and its registry, with boards that run no bramble. */
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runIn } from "./in-namespace.ts";
import { type Lab, upLab } from "./lab.ts";
import { lanNamespace, siteNamespace } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { labStatus } from "./lab-status.ts";
import { processesIn } from "./namespace-processes.ts";
import { ownRegistryHost } from "./own-registry.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

const name = "test-routers";
const probe = join(import.meta.dirname, "router-probe.py");
let lab: Lab;
/** The address of b1, on the main LAN. b2 is at the site s1, and b3 at s2. */
let server: string;

/** The address at which the server sees the board, or "silence". */
const ask = (board: string, protocol: "udp" | "tcp", { port = 7000, afterSeconds = 0, more = [] as string[] } = {}) =>
  lab.on(board)(["/usr/bin/python3", probe, protocol, server, String(port), String(afterSeconds), ...more]);
const askBoth = (board: string, options = {}) => Promise.all([ask(board, "udp", options), ask(board, "tcp", options)]);
const ping = (board: string, ...options: string[]) => lab.on(board)(["busybox", "ping", "-c1", "-W5", ...options]);
const roundTripMs = async (board: string, ...options: string[]) =>
  Number(/time=([\d.]+)/.exec(await ping(board, ...options, server))?.[1]);

beforeAll(async () => {
  await removeLab(name);
  const boards = { boards: 3, voters: 1, sites: 2, bramble: false, empty: true, systems: [] };
  lab = await upLab({ name, ...boards, ownRegistry: true, say: () => {} });
  server = boardNamed(lab.record, "b1").address;
  await lab.on("b1")(["sh", "-c", `setsid /usr/bin/python3 ${probe} serve >/dev/null 2>&1 </dev/null &`]);
  await eventually(async () => expect(await askBoth("b1")).toEqual([server, server]));
});
afterAll(() => removeLab(name));

it("hides boards of the same private address behind their routers, which let nothing in unasked", async () => {
  expect(boardNamed(lab.record, "b2").address).toBe(boardNamed(lab.record, "b3").address);
  expect(await askBoth("b2")).toEqual(["203.0.113.1", "203.0.113.1"]);
  expect(await askBoth("b3")).toEqual(["203.0.113.2", "203.0.113.2"]);
  expect(await ask("b2", "udp", { more: ["other"] })).toBe("silence");
});

it("forgets idle mappings after each router's own time", async () => {
  await lab.uplink("s1", { udpSeconds: 1, tcpSeconds: 1 });
  const late = await Promise.all(["b2", "b3"].map((board) => askBoth(board, { afterSeconds: 2 })));
  expect(late.flat()).toEqual(["silence", "silence", "203.0.113.2", "203.0.113.2"]);
  await lab.uplink("s1", { udpSeconds: 30, tcpSeconds: 300 });
});

it("counts the IP bytes of a board and of its uplink, also across a power cut", async () => {
  const before = [await lab.bytes("b3"), await lab.bytes("s2")];
  await ping("b3", "-s972", server);
  await lab.kill("b3");
  await lab.start("b3");
  await ping("b3", "-s472", server);
  const more = before.map(({ sent, received }) => ({ sent: sent + 1_500, received: received + 1_500 }));
  expect([await lab.bytes("b3"), await lab.bytes("s2")]).toEqual(more);
});

it("gives an uplink a delay, a rate and an MTU, and runs a program only for the delay", async () => {
  const programs = () => processesIn([lanNamespace(name), siteNamespace(name, "s1")]).length;
  const withoutDelay = programs();
  await lab.uplink("s1", { delayMs: 100 });
  expect(await roundTripMs("b2")).toBeGreaterThan(200);
  await lab.uplink("s1", { delayMs: 0, rateKbit: 400, mtu: 1_280 });
  expect(programs()).toBe(withoutDelay);
  // All but the first 3,200 bytes wait for their turn, in each direction.
  expect(await roundTripMs("b2", "-s8000")).toBeGreaterThan(150);
  await lab.on("b2")(["sh", "-c", `head -c 1400 /dev/zero | bash -c 'cat >/dev/udp/${server}/9'`]);
  await expect.poll(() => lab.on("b2")(["ip", "route", "get", server])).toContain("mtu 1280");
  await expect(lab.uplink("s1", { mtu: 9_000 })).rejects.toThrow("No uplink has such values");
  await lab.uplink("s1", { rateKbit: 0, mtu: 1_500 });
});

it("cuts one uplink, and restores it with another address", async () => {
  await lab.uplink("s1", { isCut: true });
  expect(await Promise.all([ask("b2", "udp"), ask("b3", "udp")])).toEqual(["silence", "203.0.113.2"]);
  expect(await labStatus(lab.record)).toMatch(/^s1 +203.0.113.1 +cut .* b2$/m);
  await lab.uplink("s1", { isCut: false });
  expect(await lab.changeAddress("s1")).toBe("203.0.113.51");
  expect(await askBoth("b2")).toEqual(["203.0.113.51", "203.0.113.51"]);
});

it("lets only TCP 443 out, which is enough for the lab's registry, and reaches no other", async () => {
  await lab.uplink("s2", { isOnly443: true });
  const answers = await Promise.all([askBoth("b3"), askBoth("b3", { port: 443 })]);
  expect(answers.flat()).toEqual(["silence", "silence", "silence", "203.0.113.2"]);
  const image = `${ownRegistryHost}/hello:2`;
  await lab.docker("b1", "tag", "bramble/hello:1", image);
  await lab.docker("b1", "push", image);
  await lab.docker("b3", "pull", image);
  // The only way out ends in the LAN's namespace, which has no route but to the lab's own addresses.
  expect(await runIn(lanNamespace(name))(["ip", "route", "show", "default"])).toMatch(/^blackhole default\s*$/);
});
