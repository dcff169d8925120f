import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { resolversPart } from "#capabilities/names/linux/resolvers-part.ts";
import { runPart } from "#lib/parts/part-loop.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { type BoardResolvers, readBoardResolvers } from "./board-resolvers.ts";

let root: string;
beforeEach(async () => {
  root = `${await mkdtemp(join(tmpdir(), "bramble-resolvers-"))}/`;
  await mkdir(join(root, "etc"));
  await mkdir(join(root, "run/systemd/resolve"), { recursive: true });
});
afterEach(() => rm(root, { recursive: true }));

const write = (path: string, text: string) => writeFile(join(root, path), text);

it("are those of a lease that comes after the board has started", async () => {
  await write("etc/resolv.conf", "# No DNS servers known.\n");
  const clock = new VirtualClock();
  const heard: BoardResolvers[] = [];
  const names = { isWaiting: () => false, forwarders: [] };
  const known = readBoardResolvers(root);
  const stopping = new AbortController();
  const part = resolversPart({ clock, known, names, onChange: (next) => heard.push(next), root });
  const running = runPart(part, partContext(clock), stopping.signal);
  const lease = "nameserver 192.0.2.1\n";
  await write("etc/resolv.conf", lease);
  await eventually("the lease is seen", () => {
    clock.advance(5_000);
    return heard.length > 0;
  });
  stopping.abort();
  await running;
  expect(heard).toEqual([{ own: lease, forPods: lease, interfaces: [] }]);
});

it("are for pods the servers behind a stub on loopback, once it has some", async () => {
  const stub = "nameserver 127.0.0.53\n";
  await write("etc/resolv.conf", stub);
  expect(readBoardResolvers(root)).toEqual({ own: stub, forPods: stub, interfaces: [] });
  await write("run/systemd/resolve/resolv.conf", "nameserver 192.0.2.1\n");
  expect(readBoardResolvers(root)).toEqual({ own: stub, forPods: "nameserver 192.0.2.1\n", interfaces: [] });
});
