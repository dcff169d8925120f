/** Holds addresses on the LAN: the kernel answers ARP requests, and iputils' arping probes and announces. */

import { z } from "zod";
import { UsageError } from "#lib/errors.ts";
import { type Answerer, type LanAnswers, lanAddressLink } from "#network/lan-addresses/ports.ts";
import { createConnections } from "../../nftables/connections.ts";
import { CommandError, type RunCommand, runCommand } from "../run-command.ts";
import { createLinkCommands } from "./link-commands.ts";
import { parseIpListing } from "./parse-ip-listing.ts";
import { isRadio, setPromiscuousRadios } from "./promiscuous-radios.ts";

/** The kernel removes an address after this time unless bramble renews it, so a dead process holds none. */
const lifetimeSeconds = 120;
const announcements = 3;
/**
 * A script that sends two ARP probes in 0.9 s, because weak Wi-Fi may lose a broadcast. `arping` exits with 1 if a
 * machine has answered, and with 2 on an error; `timeout` exits with 124.
 */
const askScript = `timeout 0.9 arping -D -I "$1" "$2" &
sleep 0.4
code=0
timeout 0.5 arping -D -I "$1" "$2" || code=$?
wait
case $code in 0 | 1 | 124) ;; *) exit $code ;; esac`;

const linkSchema = z.object({ address: z.string() });
const neighbourSchema = z.object({ dst: z.string(), lladdr: z.string() });

/** Throws `UsageError` if `arping` is missing or is not the one from iputils, since the options differ. */
export async function createLanAnswers(run: RunCommand = runCommand, isWireless = isRadio): Promise<LanAnswers> {
  if (!(await run(["arping", "-V"]).catch(ignoreCommandError)).includes("iputils")) {
    throw new UsageError("The program arping is not that of iputils; install it with: apt-get install iputils-arping");
  }
  const links = createLinkCommands(run);
  const connections = createConnections(run);
  /** At first, an earlier process may have left some. */
  let mayHaveRadios = true;
  return {
    async held() {
      return ((await links.addressesOf(lanAddressLink)) ?? []).map((text) => text.slice(0, text.indexOf("/")));
    },

    async hold(addresses) {
      const held = await links.addressesOf(lanAddressLink);
      const isThere = held !== undefined;
      const times = `valid_lft ${lifetimeSeconds} preferred_lft ${lifetimeSeconds}`;
      await links.batch([
        ...(isThere ? [] : [`link add ${lanAddressLink} type bridge`, `link set ${lanAddressLink} addrgenmode none`]),
        `link set ${lanAddressLink} up`,
        ...addresses.map((address) => `address replace ${address}/32 dev ${lanAddressLink} ${times}`),
      ]);
      return addresses.filter((address) => !held?.includes(`${address}/32`));
    },

    async release(addresses) {
      const held = (await links.addressesOf(lanAddressLink)) ?? [];
      const lines = addresses
        .filter((address) => held.includes(`${address}/32`))
        .map((address) => `address del ${address}/32 dev ${lanAddressLink}`);
      if (lines.length > 0) await links.batch(lines);
    },

    async listenOn(wanted) {
      const radios = wanted.filter(isWireless);
      mayHaveRadios ||= radios.length > 0;
      if (mayHaveRadios) await setPromiscuousRadios(run, radios);
      mayHaveRadios = radios.length > 0;
    },

    cutOlderFlows: (addresses) => connections.cut(addresses.map((address) => ({ type: "movedLanAddress", address }))),

    async announce(address, link) {
      // Sends both ARP requests (-U) and replies (-A), as some machines learn a new MAC only from one kind.
      await Promise.all(
        ["-U", "-A"].map((kind) => run(["arping", "-q", kind, "-I", link, "-c", `${announcements}`, address])),
      );
    },

    async whoAnswers(address, link, boards): Promise<Answerer | undefined> {
      const heard = await run(["sh", "-c", askScript, "arping", link, address]);
      const answers = Array.from(heard.matchAll(/\[([0-9A-F:]{17})\]/gi), ([, text = ""]) => text.toLowerCase());
      if (answers.length === 0) return undefined;
      // A board with two interfaces on the same LAN receives its own replies.
      const own = parseIpListing(await run(["ip", "-json", "link", "show"]), linkSchema);
      const hardwareAddress = answers.find((answer) => own.every(({ address: mine }) => mine !== answer));
      if (hardwareAddress === undefined) return undefined;
      const known = parseIpListing(await run(["ip", "-json", "neighbour", "show", "dev", link]), neighbourSchema);
      return {
        hardwareAddress,
        isBoard: known.some(({ dst, lladdr }) => lladdr === hardwareAddress && boards.includes(dst)),
      };
    },
  };
}

/** Returns an empty version if `arping -V` fails, as it does for an `arping` that is not from iputils. */
function ignoreCommandError(error: unknown): string {
  if (error instanceof CommandError) return "";
  throw error;
}
