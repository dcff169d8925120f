/** Finds out whether a board is on a cable or on Wi-Fi. Only a board on Wi-Fi starts a program for it. */
import { join } from "node:path";
import type { ConnectionGauge } from "#agent/telemetry/ports.ts";
import type { Clock } from "#lib/clock.ts";
import { mainLink } from "../network/default-link.ts";
import { readKernelFile } from "./kernel-text.ts";
import type { WifiReading } from "./read-wifi.ts";

const wifiValidMs = 120_000;
/** ARPHRD_ETHER. Modems and VPNs mostly have other types. */
const ethernetType = "1";

/** `root` is `/` except in tests. */
export function connectionGauge(clock: Clock, root = "/"): ConnectionGauge {
  let last: { readonly association: string; readonly untilMs: number; readonly wifi: WifiReading } | undefined;
  return async () => {
    const name = mainLink(readKernelFile(join(root, "proc/net/route")));
    if (name === undefined) return undefined;
    const read = (file: string) => readKernelFile(join(root, "sys/class/net", name, file)).trim();
    const deviceType = /^DEVTYPE=(.*)$/m.exec(read("uevent"))?.[1];
    if (deviceType !== "wlan")
      return { kind: deviceType !== "wwan" && read("type") === ethernetType ? "cable" : "other", interface: name };
    // The carrier drops between two networks.
    const association = `${name} ${read("carrier_changes")}`;
    if (last?.association !== association || clock.monotonicMs() >= last.untilMs) {
      const { readWifi } = await import("./read-wifi.ts");
      last = { association, untilMs: clock.monotonicMs() + wifiValidMs, wifi: await readWifi(name) };
    }
    const { megahertz: _, ...wifi } = last.wifi;
    return { kind: "wifi", interface: name, ...wifi };
  };
}
