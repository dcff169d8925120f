import { execFileSync } from "node:child_process";
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decode, encode, type Packet, type RecordType } from "dns-packet";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { BoardService } from "#api/services/board-service.ts";
import { isRunning } from "#platform/host/lasting-process.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { anEndpoint, aService } from "#test/support/capabilities/names/board/services.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";
import { readFleetNames } from "../contract/fleet-names.ts";
import { askNameServer } from "./ask-name-server.ts";
import { readServerRecord } from "./server-record.ts";
import { type Names, removeNameServers, startNameResolution } from "./start-names.ts";
import type { NameServerAddress } from "./zone-primary.ts";

const address = `${loopbackNetwork}.0.1`;
const limit = { timeout: 20_000 };
const http = [{ name: "http", protocol: "TCP", port: 8_080 }] as const;
const services: readonly BoardService[] = [
  aService({ name: "web", clusterIP: "10.43.0.7", ports: [{ ...http[0], port: 80, nodePort: undefined }] }),
  aService({
    name: "db",
    clusterIP: undefined,
    endpoints: [
      anEndpoint({ address: "10.42.1.2", hostname: "db-0", ports: http }),
      anEndpoint({ address: "10.42.1.3" }),
    ],
  }),
  aService({ name: "outside", type: "ExternalName", clusterIP: undefined, externalName: "www.example.org" }),
  aService({
    name: "alias",
    type: "ExternalName",
    clusterIP: undefined,
    externalName: "web.default.svc.cluster.local",
  }),
];

let directory: string;
let recordPath: string;
let upstream: Socket;
let server: NameServerAddress | undefined;
let names: Names;

const settings = (forwarders: readonly string[]) => ({ address, clients: "127.0.0.0/8", forwarders });
const start = () =>
  startNameResolution({
    prefixes: ["10.42.0.0/16", "10.43.0.0/16"],
    ...partContext(systemClock),
    onServer: (next) => {
      server = next;
    },
    onTrust: () => {},
    recordPath,
  });
const upstreamAt = () => `127.0.0.1@${upstream.address().port}`;

async function ask(name: string, type: RecordType = "A"): Promise<string> {
  const answer = server && (await askNameServer(server, name, type, 3_000));
  if (answer === undefined) return "silence";
  const { rcode } = answer as unknown as { readonly rcode: string };
  const data = (answer.answers ?? []).map((record) => ("data" in record ? JSON.stringify(record.data) : ""));
  return [rcode, ...data.sort()].join(" ").replaceAll('"', "");
}
const inFleet = (name: string, type?: RecordType) => ask(`${name}.default.svc.cluster.local`, type);

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "names-"));
  recordPath = join(directory, "name-server.json");
  // The board's resolver: it knows one name.
  upstream = createSocket("udp4").bind(0, "127.0.0.1");
  upstream.on("message", (bytes, { port }) => {
    const { id, questions = [] } = decode(bytes);
    const [question] = questions;
    const isKnown = question?.name === "www.example.org" && question.type === "A";
    const answers = isKnown ? [{ name: question.name, type: "A", ttl: 60, data: "192.0.2.80" } as const] : [];
    const reply: Packet = { type: "response", id: id ?? 0, flags: 0x80 | (isKnown ? 0 : 3), questions, answers };
    upstream.send(encode(reply), port, "127.0.0.1");
  });
  await once(upstream, "listening");
  names = await start();
  names.setSettings(settings([upstreamAt()]));
  names.update({ upserts: services, removes: [] });
  await vi.waitUntil(() => server, limit);
});

afterAll(async () => {
  await names.stop();
  await removeNameServers(recordPath);
  upstream.close();
  await rm(directory, { recursive: true });
});

describe("the board's name server", () => {
  it.each([
    ["web", "A", "NOERROR 10.43.0.7"],
    ["WEB", "A", "NOERROR 10.43.0.7"],
    ["web", "AAAA", "NOERROR"],
    ["_http._tcp.web", "SRV", "NOERROR {priority:0,weight:100,port:80,target:web.default.svc.cluster.local}"],
    ["db", "A", "NOERROR 10.42.1.2 10.42.1.3"],
    ["db-0.db", "A", "NOERROR 10.42.1.2"],
    ["10-42-1-3.db", "A", "NOERROR 10.42.1.3"],
    ["_http._tcp.db", "SRV", "NOERROR {priority:0,weight:100,port:8080,target:db-0.db.default.svc.cluster.local}"],
    ["outside", "A", "NOERROR 192.0.2.80 www.example.org"],
    ["outside", "CNAME", "NOERROR www.example.org"],
    ["alias", "A", "NOERROR 10.43.0.7 web.default.svc.cluster.local"],
    ["nobody", "A", "NXDOMAIN"],
    [`${"x".repeat(63)}`, "A", "NXDOMAIN"],
  ] as const)("answers %s %s", async (name, type, expected) => {
    expect(await inFleet(name, type)).toBe(expected);
  });

  it.each([
    ["7.0.43.10.in-addr.arpa", "PTR", "NOERROR web.default.svc.cluster.local"],
    ["2.1.42.10.in-addr.arpa", "PTR", "NOERROR db-0.db.default.svc.cluster.local"],
    ["10-42-9-9.default.pod.cluster.local", "A", "NOERROR 10.42.9.9"],
    ["dns-version.cluster.local", "TXT", "NOERROR [{type:Buffer,data:[49,46,49,46,48]}]"],
    ["www.example.org", "A", "NOERROR 192.0.2.80"],
    ["nobody.example.org", "A", "NXDOMAIN"],
  ] as const)("answers %s %s", async (name, type, expected) => {
    expect(await ask(name, type)).toBe(expected);
  });

  it("says of a message that is none, or has two questions, that it is malformed, and goes on", async () => {
    const question = { name: "web.default.svc.cluster.local", type: "A" } as const;
    const whole = encode({ type: "query", id: 7, questions: [question] });
    for (const bytes of [whole.subarray(0, 20), encode({ type: "query", id: 7, questions: [question, question] })]) {
      const socket = createSocket("udp4");
      socket.send(bytes, server?.port ?? 0, address);
      const [reply] = (await once(socket, "message")) as [Buffer];
      expect([reply.readUInt16BE(), reply.readUInt16BE(2) & 15]).toEqual([7, 1]);
      socket.close();
    }
    expect(await inFleet("web")).toBe("NOERROR 10.43.0.7");
  });

  it("answers as before while the process behind it is away, and takes up the next one's changes", async () => {
    const [before] = (await readServerRecord(recordPath))?.servers ?? [];
    await names.stop();
    expect(await inFleet("db")).toBe("NOERROR 10.42.1.2 10.42.1.3");
    names = await start();
    names.setSettings(settings([upstreamAt()]));
    expect(await inFleet("web")).toBe("NOERROR 10.43.0.7");
    names.update({ upserts: services.slice(1), removes: [] });
    await expect.poll(() => inFleet("web"), limit).toBe("NXDOMAIN");
    expect(await inFleet("db")).toBe("NOERROR 10.42.1.2 10.42.1.3");
    expect((await readServerRecord(recordPath))?.servers).toEqual([before]);
  });

  it("loses one of several addresses and never the others", async () => {
    const [, db] = services;
    if (db === undefined) throw new Error("the second Service has endpoints");
    const answers = new Set<string>();
    for (let round = 0; round < 20; round += 1) {
      const endpoints = db.endpoints.slice(0, 1 + (round % 2));
      names.update({ upserts: [{ ...db, endpoints }], removes: [] });
      for (let asked = 0; asked < 10; asked += 1) answers.add(await inFleet("db"));
    }
    expect(Array.from(answers).sort()).toEqual(["NOERROR 10.42.1.2", "NOERROR 10.42.1.2 10.42.1.3"]);
  });

  it("is started again when it ends", async () => {
    const [killed] = (await readServerRecord(recordPath))?.servers ?? [];
    if (killed === undefined) throw new Error("a server runs");
    const before = server;
    process.kill(killed.pid, "SIGKILL");
    await expect.poll(() => server, limit).not.toBe(before);
    await expect.poll(() => inFleet("db-0.db"), limit).toBe("NOERROR 10.42.1.2");
    expect(isRunning(killed)).toBe(false);
  });

  it("gives way to one that knows the board's new resolver, which answers before the old one ends", async () => {
    const old = server;
    names.setSettings(settings([]));
    await expect.poll(() => server, limit).not.toBe(old);
    expect(await inFleet("db-0.db")).toBe("NOERROR 10.42.1.2");
    // Nobody to ask: other names fail, and at once.
    expect(await ask("www.example.org")).toBe("SERVFAIL");
    expect((await readServerRecord(recordPath))?.servers).toHaveLength(2);
  });
});

describe("on a busy board, a new Service gets its name", () => {
  it("when the name server was slow to answer the next process of bramble", async () => {
    const [slow] = (await readServerRecord(recordPath))?.servers ?? [];
    if (slow === undefined) throw new Error("a server runs");
    await names.stop();
    process.kill(slow.pid, "SIGSTOP");
    names = await start().finally(() => process.kill(slow.pid, "SIGCONT"));
    names.setSettings(settings([]));
    expect(await inFleet("db-0.db")).toBe("NOERROR 10.42.1.2");
    names.update({ upserts: [...services, aService({ name: "late", clusterIP: "10.43.0.8" })], removes: [] });
    await expect.poll(() => inFleet("late"), limit).toBe("NOERROR 10.43.0.8");
    await expect.poll(() => isRunning(slow), limit).toBe(false);
  });

  it("when bramble was slow to answer the name server", async () => {
    names.update({ upserts: [aService({ name: "later", clusterIP: "10.43.0.9" })], removes: [] });
    // The notice leaves in the next tick. unbound gives up the transfer after 10 s.
    await new Promise((resolve) => process.nextTick(resolve));
    execFileSync("sleep", ["12"]);
    await expect.poll(() => inFleet("later"), limit).toBe("NOERROR 10.43.0.9");
  });
});

describe("the fleet's own names", () => {
  it("are those of boards, of hosts and of stub domains", async () => {
    const hosts =
      "\uFEFF192.0.2.1 NAS.example.org. nas.home.arpa # disks\r\n192.0.2.2 *.example.org\nfd00::1 nas.example.org\n192.0.2.3 *.test";
    const forward = `www.example.org ${upstreamAt().replace("@", ":")}`;
    const { names: own, faults } = readFleetNames({ hosts, forward }, []);
    expect(faults).toEqual([]);
    const before = server;
    names.setBoards([
      { node: "b2", address: "192.168.1.12" },
      { node: "web.default.svc", address: "192.168.1.13" },
    ]);
    names.setSettings({ ...settings([]), own });
    await vi.waitUntil(() => server !== before, limit);
    const asked = [
      "b2.cluster.local",
      "nas.example.org",
      "nas.home.arpa",
      "a.b.example.org",
      "a.test",
      "www.example.org",
    ];
    expect(await Promise.all(asked.map((name) => ask(name)))).toEqual(
      ["192.168.1.12", "192.0.2.1", "192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.80"].map(
        (address) => `NOERROR ${address}`,
      ),
    );
    expect(await ask("nas.example.org", "AAAA")).toBe("NOERROR fd00::1");
    expect(await inFleet("web")).not.toContain("192.168.1.13");
  });
});
