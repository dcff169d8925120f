import { describe, expect, it } from "vitest";
import type { KnownAddress } from "../known-addresses.ts";
import { chooseAddress, type Links, updateKnownAddresses } from "./choose-address.ts";

const cable = "eth0 192.168.1.11/24 router";
const wifi = "wlan0 192.168.1.12/24 router";
const vpn = "tailscale0 100.101.7.1/32";
const lte = "wwan0 198.51.100.7/30 router";

/** Each text is an interface and its address. `router` gives it a default route; earlier ones have lower metrics. */
function linksOf(texts: readonly string[]): Links {
  const links = texts.map((text) => text.split(" "));
  const interfaces = Object.entries(Object.groupBy(links, ([link = ""]) => link)).map(([link, own = []]) => [
    link,
    own.map(([, cidr = ""]) => ({ address: cidr.split("/")[0], cidr, family: "IPv4", internal: false })),
  ]);
  const routes = links.flatMap(([link, , router], metric) =>
    router === undefined ? [] : `${link} 00000000 0101A8C0 0003 0 0 ${metric} 00000000`,
  );
  return { interfaces: Object.fromEntries(interfaces), routes: routes.join("\n") };
}

/** The interfaces that are up, and the address that the board then has. */
type Step = readonly [readonly string[], string];

/** The board begins at the address of the first step, unless `start` names another. */
function expectSteps(steps: readonly Step[], start: { known?: KnownAddress[]; current?: string } = {}): void {
  let current = start.current ?? steps[0]?.[1] ?? "";
  let known: readonly KnownAddress[] = start.known ?? [{ address: current }];
  for (const [texts, expected] of steps) {
    const links = linksOf(texts);
    // The board moves at most once for each change.
    for (let look = 0; look < 3; look += 1) {
      known = updateKnownAddresses(known, current, links);
      current = chooseAddress(known, current, links, true) ?? current;
      expect(current, texts.join(", ")).toBe(expected);
    }
    expect(known.length).toBeLessThanOrEqual(8);
  }
}

const atHome: Step = [[cable, vpn], "192.168.1.11"];
const onVpn: Step = [[vpn], "100.101.7.1"];
const onWifi: Step = [[wifi, vpn], "192.168.1.12"];

describe("a board's address", () => {
  it.each<[string, Step[]]>([
    ["returns from a VPN", [atHome, onVpn, atHome]],
    ["returns from Wi-Fi", [atHome, onWifi, [[cable, wifi], "192.168.1.11"]]],
    ["returns from a public one", [atHome, [[lte], "198.51.100.7"], [[cable, lte], "192.168.1.11"]]],
    ["returns step by step", [atHome, onWifi, onVpn, onWifi, [[cable, wifi, vpn], "192.168.1.11"]]],
    ["leaves a VPN for Wi-Fi that comes late", [atHome, onVpn, onWifi]],
    ["leaves a VPN for a new LAN without a router", [atHome, onVpn, [["end0 10.0.0.5/24", vpn], "10.0.0.5"]]],
    ["leaves Wi-Fi for a new lease", [atHome, onWifi, [[wifi, "eth0 10.0.0.5/24 router"], "10.0.0.5"]]],
    [
      "stays on Wi-Fi if the cable now leads to a camera",
      [atHome, onWifi, [[wifi, "eth0 10.0.0.1/24"], "192.168.1.12"]],
    ],
    ["stays on Wi-Fi if that is its own", [onWifi, [[cable, wifi], "192.168.1.12"]]],
    ["stays if another link gets the default route", [atHome, onWifi, [[lte, wifi], "192.168.1.12"]]],
    ["returns to a VPN that a person chose", [onVpn, [[cable], "192.168.1.11"], [[cable, vpn], "100.101.7.1"]]],
    [
      "returns from a second one of the same interface",
      [atHome, [["eth0 10.0.0.5/24"], "10.0.0.5"], [["eth0 10.0.0.5/24", cable], "192.168.1.11"]],
    ],
    [
      "follows a move for good, and returns there",
      [
        atHome,
        [["eth0 10.0.0.5/24 router", vpn], "10.0.0.5"],
        onVpn,
        [["eth0 10.0.0.5/24 router", "docker0 192.168.1.11/24", vpn], "10.0.0.5"],
      ],
    ],
    [
      "returns after many leases of a stopgap",
      [
        atHome,
        ...Array.from({ length: 20 }, (_, at): Step => [[`wlan0 10.0.0.${at + 2}/24 router`], `10.0.0.${at + 2}`]),
        [["wlan0 10.0.0.21/24 router", cable], "192.168.1.11"],
      ],
    ],
    [
      "returns to a public one that a router forwards",
      [
        [[cable], "203.0.113.5"],
        [[lte], "198.51.100.7"],
        [[cable, lte], "203.0.113.5"],
      ],
    ],
  ])("%s", (_, steps) => expectSteps(steps));
});

it("a board with an empty list keeps a VPN's address that may have been chosen, but does not return to it", () => {
  expectSteps([[[cable, vpn], "100.101.7.1"], [[cable], "192.168.1.11"], atHome], { known: [] });
});
