import { afterAll, beforeAll, expect, it } from "vitest";
import { runCommand, runCommandWithPrefix } from "#platform/host/run-command.ts";
import { removeUplinkTable, renderUplinkTable, takeUplinkCounts } from "./uplink-counters.ts";

const namespace = `uplink-${process.pid}`;
const run = runCommandWithPrefix("ip", "netns", "exec", namespace);

beforeAll(async () => {
  await runCommand(["ip", "netns", "add", namespace]);
  const lines = [
    ...[
      "link add eth0 type veth peer name router",
      "address add 192.168.7.2/24 dev eth0",
      "link set eth0 up",
      "link set router up",
    ],
    "route add default via 192.168.7.1",
  ];
  await run(["ip", "-batch", "-"], `${lines.join("\n")}\n`);
});
afterAll(() => runCommand(["ip", "netns", "del", namespace]));

const send = (address: string, port: number) => run(["bash", "-c", `printf %972s >/dev/udp/${address}/${port}`]);

it("counts what leaves the LAN, by purpose, and each byte once", async () => {
  expect(await takeUplinkCounts(run)).toBeUndefined();
  const table = renderUplinkTable({
    link: "eth0",
    lans: ["192.168.7.0/24"],
    meshPort: 51820,
    controlPorts: [8883, 8883],
    brokers: [{ host: "198.51.100.2", port: 8883 }],
  });
  for (const _ of [1, 2]) await run(["nft", "-f", "-"], table);
  await Promise.all([
    send("192.168.7.9", 53),
    send("224.0.0.251", 5353),
    send("198.51.100.1", 53),
    send("198.51.100.1", 51820),
  ]);
  expect(await takeUplinkCounts(run)).toEqual({ own: 2_000, mesh: 1_000, control: 0, readings: 0, forwarded: 0 });
  for (const host of ["198.51.100.1", "198.51.100.2"])
    await run(["bash", "-c", `timeout 0.5 bash -c ': >/dev/tcp/${host}/8883' || true`]);
  expect(await takeUplinkCounts(run)).toEqual({ own: 120, mesh: 0, control: 60, readings: 60, forwarded: 0 });
  for (const _ of [1, 2]) await removeUplinkTable(run);
  expect(await run(["nft", "list", "tables"])).toBe("");
});
