/** A real unbound before resolvers that are slow, silent or on IPv6. The tests mostly wait, so they run side by side. */

import { createSocket } from "node:dgram";
import { once } from "node:events";
import { decode, encode, type Packet } from "dns-packet";
import { describe, it, type TestContext, vi } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { silentLogger } from "#lib/logger.ts";
import { endProcess, isRunning } from "#platform/host/lasting-process.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";
import { renderServerConfig } from "../board/server-config.ts";
import { askNameServer } from "./ask-name-server.ts";
import { detectSupportedSettings, startServer } from "./server-process.ts";

/** A pod with musl waits so long, and one with glibc before it asks again. */
const podWaitsMs = 5_000;
const timeout = 60_000;
const known = await detectSupportedSettings();
let nextPort = 10_053;

/** Answers `slow…` after `slowMs`, `lost…` never, `missing…` with NXDOMAIN and other names at once, all for an hour. */
async function aResolver({ onTestFinished }: TestContext, address = "127.0.0.1") {
  const socket = createSocket(address.includes(":") ? "udp6" : "udp4").bind(0, address);
  await once(socket, "listening");
  const resolver = { forwarder: `${address}@${socket.address().port}`, isSilent: false, slowMs: 1_500 };
  onTestFinished(() => {
    resolver.isSilent = true;
    socket.close();
  });
  socket.on("message", (bytes, client) => {
    const { id = 0, questions = [] } = decode(bytes);
    const name = questions[0]?.name ?? "";
    if (name.startsWith("lost")) return;
    const data = { mname: "example.org", rname: "example.org", minimum: 3_600 };
    const content: Packet = name.startsWith("missing")
      ? { flags: 0x183, authorities: [{ name: "example.org", type: "SOA", ttl: 3_600, data }] }
      : { flags: 0x180, answers: [{ name, type: "A", ttl: 3_600, data: "192.0.2.80" }] };
    const reply = encode({ type: "response", id, questions, ...content });
    const send = () => resolver.isSilent || socket.send(reply, client.port, client.address);
    setTimeout(send, name.startsWith("slow") ? resolver.slowMs : 0);
  });
  return resolver;
}

async function aServer({ onTestFinished }: TestContext, ...resolvers: readonly { readonly forwarder: string }[]) {
  const place = { address: `${loopbackNetwork}.0.2`, port: nextPort++ };
  const forwarders = resolvers.map(({ forwarder }) => forwarder);
  const config = { ...place, clients: "127.0.0.0/8", zones: [], computedZone: "pod.", primaryPort: 1, forwarders };
  const started = await startServer(renderServerConfig(config, known), silentLogger);
  onTestFinished(() => endProcess(started));
  await vi.waitUntil(() => askNameServer(place, "localhost", "A", 200), { timeout: 20_000 });
  const answer = (label: string, waitMs = podWaitsMs) => askNameServer(place, `${label}.example.org`, "A", waitMs);
  const ask = async (label: string, waitMs?: number) =>
    ((await answer(label, waitMs)) as { readonly rcode?: string } | undefined)?.rcode ?? "silence";
  const askMany = async (label: string, count: number) =>
    new Set(await Promise.all(Array.from({ length: count }, (_, index) => ask(`${label}${index}`))));
  return { answer, ask, askMany };
}

const answered = new Set(["NOERROR"]);

describe.concurrent("names outside the fleet", { timeout }, () => {
  // The limit is 2.9 s for one resolver and 2.2 s for several. This process may be late on a busy machine.
  it.for([
    { count: 1, slowMs: 2_000 },
    { count: 2, slowMs: 1_500 },
  ])("are answered by $count resolvers that need $slowMs ms, also after quick answers", async (row, context) => {
    const resolvers = await Promise.all(Array.from({ length: row.count }, () => aResolver(context)));
    for (const resolver of resolvers) resolver.slowMs = row.slowMs;
    const { ask, askMany } = await aServer(context, ...resolvers);
    for (let index = 0; index < 30; index += 1) context.expect(await ask(`near${index}`)).toBe("NOERROR");
    for (const label of ["slow-a", "slow-b", "slow-c"]) context.expect(await askMany(label, 3)).toEqual(answered);
    context.expect(await ask("near")).toBe("NOERROR");
  });

  it("are answered right after others got no answer", async (context) => {
    const { ask, askMany } = await aServer(context, await aResolver(context));
    await Promise.all(["lost1", "lost2", "lost3"].map((label) => ask(label, 9_500)));
    context.expect(await askMany("near", 5)).toEqual(answered);
  });

  it("are answered by the second resolver if the first is dead, and soon without a wait", async (context) => {
    const dead = Object.assign(await aResolver(context), { isSilent: true });
    const { ask, askMany } = await aServer(context, dead, await aResolver(context));
    context.expect(await askMany("first", 20)).toEqual(answered);
    context.expect(await ask("slow")).toBe("NOERROR");
    for (let index = 0; index < 20; index += 1) context.expect(await ask(`near${index}`, 2_000)).toBe("NOERROR");
  });

  it.for([1, 2])("are answered again when %d resolvers return after an outage", async (count, context) => {
    const resolvers = await Promise.all(Array.from({ length: count }, () => aResolver(context)));
    const { ask, askMany } = await aServer(context, ...resolvers);
    for (const resolver of resolvers) resolver.isSilent = true;
    for (const label of ["one", "two"]) context.expect(await askMany(label, 4)).not.toContain("NOERROR");
    for (const resolver of resolvers) resolver.isSilent = false;
    let index = 0;
    await context.expect.poll(() => ask(`back${index++}`), { timeout: 25_000 }).toBe("NOERROR");
  });

  it("may be kept for 30 s at most, also those that do not exist", async (context) => {
    const { answer } = await aServer(context, await aResolver(context));
    const records = [(await answer("near"))?.answers?.[0], (await answer("missing"))?.authorities?.[0]];
    for (const record of records) context.expect(record).toMatchObject({ ttl: context.expect.toBeOneOf([29, 30]) });
  });

  it("are answered by a resolver on IPv6", async (context) => {
    const { ask } = await aServer(context, await aResolver(context, "::1"));
    context.expect(await ask("near")).toBe("NOERROR");
  });
});

it("a server that refuses a setting is named with its version, its reason and the remedy", async ({ expect }) => {
  // It may have ended even before its start has returned.
  const message = await startServer("server:\n  no-such-setting: 1\n", silentLogger).then(async (started) => {
    await vi.waitUntil(() => !isRunning(started), { timeout: 20_000 });
    return started.explain("ended");
  }, messageOf);
  expect(message).toMatch(/^unbound 1\.\d+\.\d+ ended (at once )?\(.*no-such-setting.*apt-get install/);
});
