/** What the stories on Wi-Fi expect again and again. */
import { expect } from "vitest";
import { eventually } from "./fleet.ts";
import { nodePortOf } from "./manifests.ts";
import type { System } from "./systems.ts";
import type { WifiHome } from "./wifi-home.ts";
import { wifiSystem as board } from "./wifi-system.ts";

/** The lab's board, as far as the manifests need it. */
export const voter = { ...board, name: "b1", host: 1 };
/** The last parts of the board's second address, and of a Service's. */
export const nextHost = board.host + 1;
export const serviceHost = 240;

export async function apply({ lab }: WifiHome, manifest: string): Promise<void> {
  await lab.kubectl(["apply", "-f", "-"], manifest);
}

export function inPodOn({ fleet }: WifiHome, { name }: System, line: string): Promise<string> {
  return fleet.inPod(`deployment/web-${name}`, line);
}

/** Each board's pod reaches the other's Service through the mesh, and the LAN reaches both at the address of the board. */
export async function expectServices(home: WifiHome, host: number): Promise<void> {
  await eventually(() => home.fleet.kubectl(`get node ${board.name}`), " Ready ");
  for (const [from, to] of [
    [board, voter],
    [voter, board],
  ] as const) {
    const hello = ` on ${to.name}, to `;
    await eventually(() => inPodOn(home, from, `busybox timeout 30 wget -qO- http://web-${to.name}/`), hello);
    await eventually(() => home.fleet.curl(`http://${home.addressOf(host)}:${nodePortOf(to)}/`), hello);
  }
}

/** Unlike the simulated radio, a Raspberry Pi's passes on the ARP requests for that address only while it is promiscuous. */
export async function expectLanService({ fleet, addressOf, onBoard }: WifiHome): Promise<void> {
  await eventually(() => fleet.curl(`http://${addressOf(serviceHost)}/`), ` on ${board.name}, to `);
  await eventually(() => onBoard("ip -brief link show wlan0"), "PROMISC");
}

export async function expectNoFault(onBoard: WifiHome["onBoard"]): Promise<void> {
  await eventually(() => onBoard("bramble status"), /^(?!.*This board has).*and Ready\./s);
}

/** Expects the same containers with the same processes after `work`, and no fault. */
export async function keepingPods({ onBoard }: WifiHome, work: () => Promise<void>): Promise<void> {
  const containers = () => onBoard("podman ps --format '{{.ID}} {{.Pid}}' | sort");
  const before = await containers();
  expect(before).toMatch(/^\w{12} \d+$/m);
  await work();
  await expectNoFault(onBoard);
  expect(await containers()).toBe(before);
}
