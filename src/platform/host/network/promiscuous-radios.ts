/**
 * Lets a radio pass on ARP requests for Services' addresses. A Raspberry Pi's radio answers ARP itself, and drops requests
 * for addresses of other interfaces unless it is promiscuous. The alias of the addresses' interface lists the radios that
 * Bramble has switched: like their flags, it outlasts this process and ends with a reboot.
 */
import { z } from "zod";
import { lanAddressLink } from "#network/lan-addresses/ports.ts";
import { readKernelFile } from "../measurements/kernel-text.ts";
import type { RunCommand } from "../run-command.ts";
import { createLinkCommands } from "./link-commands.ts";
import { parseIpListing } from "./parse-ip-listing.ts";

const linkSchema = z.object({ ifname: z.string(), flags: z.array(z.string()), ifalias: z.string().optional() });

export function isRadio(link: string): boolean {
  return /^DEVTYPE=wlan$/m.test(readKernelFile(`/sys/class/net/${link}/uevent`));
}

/** Whether a radio is promiscuous for Bramble. Starts no program. */
export function hasPromiscuousRadios(): boolean {
  return readKernelFile(`/sys/class/net/${lanAddressLink}/ifalias`).trim() !== "";
}

/** Makes these radios promiscuous, and restores the others. One that somebody else has made promiscuous stays so. */
export async function setPromiscuousRadios(run: RunCommand, radios: readonly string[]): Promise<void> {
  const listed = parseIpListing(await run(["ip", "-json", "link", "show"]), linkSchema);
  const links = new Map(listed.map((link) => [link.ifname, link]));
  const switched = links.get(lanAddressLink)?.ifalias?.split(",") ?? [];
  const begun = radios.filter((radio) => links.get(radio)?.flags.includes("PROMISC") === false);
  const ended = switched.filter((radio) => !radios.includes(radio));
  if (begun.length + ended.length === 0) return;
  const own = radios.filter((radio) => switched.includes(radio) || begun.includes(radio));
  // In this order, the alias lists every switched radio at each moment.
  await createLinkCommands(run).batch([
    ...ended.filter((radio) => links.has(radio)).map((radio) => `link set dev ${radio} promisc off`),
    `link set dev ${lanAddressLink} alias "${own.join(",")}"`,
    ...begun.map((radio) => `link set dev ${radio} promisc on`),
  ]);
}
