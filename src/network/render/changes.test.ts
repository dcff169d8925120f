/** What is rendered from a difference between what is and what should be; nothing from none. */
import { describe, expect, it } from "vitest";
import type { TunnelPeer } from "../ports.ts";
import { renderBridge, renderRoutes, renderServiceRoute } from "./links.ts";
import type { MeshPeer } from "./mesh.ts";
import { pathMtu } from "./path-mtu.ts";
import type { QuietPath } from "./paths.ts";
import { type PeerOrder, renderPeerChanges } from "./peer-changes.ts";
import { planPodLink, podLinkName } from "./pod-link.ts";
import { type Routes, readRoutes, renderRuleTable } from "./rule-table.ts";
import { attachedNetworks } from "./segment-sizes.ts";

const quiet: QuietPath = {
  isVoter: true,
  isOffline: false,
  newLan: undefined,
  shielded: undefined,
  hasRelay: false,
  isDirect: true,
  isNeighbour: true,
  isSeen: false,
};
const peer = (n: number, change: Partial<MeshPeer> = {}): MeshPeer => ({
  node: `b${n}`,
  publicKey: `key${n}`,
  endpoint: `10.99.0.${n}:51820`,
  podCidr: `10.42.${n}.0/24`,
  quiet,
  ...change,
});
const held = (n: number, change: Partial<TunnelPeer> = {}): TunnelPeer => ({
  publicKey: `key${n}`,
  endpoint: `10.99.0.${n}:51820`,
  allowedIps: [`10.42.${n}.0/24`],
  keepaliveSeconds: 25,
  handshakeSeconds: undefined,
  receivedBytes: 0,
  sentBytes: 0,
  ...change,
});
const declared = new Map([["key2", "10.99.0.2:51820"]]);

describe("peers", () => {
  const keepAlive = ({ node, publicKey }: MeshPeer): [string, PeerOrder] => [
    node,
    {
      publicKey,
      keepaliveSeconds: 25,
      resets: false,
      greets: false,
      ringsDoorbell: false,
      bypassesRelay: false,
      isLost: node === "b9",
    },
  ];
  const changes = (actual: TunnelPeer[], desired: MeshPeer[]) => {
    const orders = { byNode: new Map(desired.map(keepAlive)), doorbell: undefined };
    return renderPeerChanges(actual, desired, { declared, orders }).join(" ");
  };

  it("are added with endpoint, prefix and keepalive", () => {
    expect(changes([], [peer(2), peer(3, { endpoint: undefined })])).toBe(
      "peer key2 endpoint 10.99.0.2:51820 allowed-ips 10.42.2.0/24 persistent-keepalive 25 " +
        "peer key3 allowed-ips 10.42.3.0/24 persistent-keepalive 25",
    );
  });

  it("are left alone while nothing differs", () => {
    expect(changes([held(2)], [peer(2)])).toBe("");
  });

  it("are followed to a newly declared endpoint", () => {
    expect(changes([held(2)], [peer(2, { endpoint: "10.99.0.77:51820" })])).toBe("peer key2 endpoint 10.99.0.77:51820");
  });

  it("are left where a NAT router or WireGuard has already shown the way", () => {
    const moved = [peer(2, { endpoint: "10.99.0.77:51820" })];
    for (const endpoint of ["10.99.0.77:51820", "203.0.113.5:4711"]) {
      expect(changes([held(2, { endpoint })], moved)).toBe("");
    }
  });

  it("get a shorter keep-alive without waiting for the longer one", () => {
    expect(changes([held(3, { keepaliveSeconds: 300 })], [peer(3)])).toBe(
      "peer key3 persistent-keepalive 0 peer key3 persistent-keepalive 25",
    );
  });

  it("are known by their next key before they use it, and by both until their Node shows the change", () => {
    const rotating = [peer(2, { nextKey: "key2b" })];
    expect(changes([held(2)], rotating)).toBe("peer key2b");
    const standby = held(2, { publicKey: "key2b", allowedIps: [], keepaliveSeconds: undefined });
    expect(changes([held(2), standby], rotating)).toBe("");
    expect(changes([held(2, { handshakeSeconds: 7 }), { ...standby, handshakeSeconds: 9 }], rotating)).toBe(
      "peer key2b allowed-ips 10.42.2.0/24 persistent-keepalive 25",
    );
    expect(changes([held(2), standby], [peer(2, { publicKey: "key2b" })])).toBe(
      "peer key2 remove peer key2b allowed-ips 10.42.2.0/24 persistent-keepalive 25",
    );
  });

  it("are looked for at their declared endpoint once they are lost", () => {
    expect(changes([held(9, { endpoint: "203.0.113.5:4711" })], [peer(9)])).toBe("peer key9 endpoint 10.99.0.9:51820");
  });

  it("forward packets to boards without a direct path, which stay peers", () => {
    const relay = peer(2);
    const behind = peer(3, { via: "b2" });
    expect(changes([held(2), held(3)], [relay, behind])).toBe(
      "peer key2 allowed-ips 10.42.2.0/24,10.42.3.0/24 peer key3 allowed-ips ",
    );
    const relayed = [held(2, { allowedIps: ["10.42.3.0/24", "10.42.2.0/24"] }), held(3, { allowedIps: [] })];
    expect(changes(relayed, [relay, behind])).toBe("");
    expect(changes(relayed, [relay, peer(3)])).toBe(
      "peer key2 allowed-ips 10.42.2.0/24 peer key3 allowed-ips 10.42.3.0/24",
    );
  });

  it("are not pulled back from where WireGuard followed them", () => {
    expect(changes([held(2, { endpoint: "10.99.0.77:4711" })], [peer(2)])).toBe("");
  });

  it("hand a prefix on: the old key goes first", () => {
    expect(changes([held(2)], [peer(3, { podCidr: "10.42.2.0/24", endpoint: undefined })])).toBe(
      "peer key2 remove peer key3 allowed-ips 10.42.2.0/24 persistent-keepalive 25",
    );
  });
});

describe("bridge and routes", () => {
  const routed = { podCidr: "10.42.2.0/24", mtu: 1420 };

  it("are made with the first address of the board's prefix", () => {
    expect(renderBridge(undefined, "10.42.1.0/24")).toEqual([
      "link add bramble0 address 0a:b0:0a:2a:01:01 mtu 1420 type bridge forward_delay 0",
      "address add 10.42.1.1/24 dev bramble0",
      "link set bramble0 up",
    ]);
    expect(renderRoutes([], [routed], "10.42.1.0/24")).toEqual([
      "route replace 10.42.2.0/24 dev bramble-wg src 10.42.1.1",
    ]);
  });

  it("are left alone while nothing differs", () => {
    expect(renderBridge(["10.42.1.1/24"], "10.42.1.0/24")).toEqual([]);
    expect(renderRoutes([{ prefix: "10.42.2.0/24", source: "10.42.1.1" }], [routed], "10.42.1.0/24")).toEqual([]);
  });

  it("carry packets that fit through the whole path", () => {
    const own = [
      { link: "eth0", address: "192.168.1.7", bits: 24, mtu: 1500 },
      { link: "eth1", address: "172.16.0.7", bits: 12, mtu: 1450 },
    ];
    const mtus = ["192.168.1.9:51820", "172.20.0.1:51820", "203.0.113.5:4711", undefined].map((endpoint) =>
      pathMtu(endpoint, own),
    );
    expect(mtus).toEqual([1420, 1370, 1280, 1280]);
    const besideVpn = [...own, { link: "tailscale0", address: "100.64.0.7", bits: 32, mtu: 1280 }];
    expect(["192.168.1.9:51820", "100.64.0.9:51820"].map((endpoint) => pathMtu(endpoint, besideVpn))).toEqual([
      1420, 1200,
    ]);
    const distant = { ...routed, mtu: 1280 };
    const route = { prefix: "10.42.2.0/24", source: "10.42.1.1" };
    const wanted = "route replace 10.42.2.0/24 dev bramble-wg src 10.42.1.1";
    expect(renderRoutes([route], [distant], "10.42.1.0/24")).toEqual([`${wanted} mtu 1280`]);
    expect(renderRoutes([{ ...route, mtu: 1280 }], [distant], "10.42.1.0/24")).toEqual([]);
    expect(renderRoutes([{ ...route, mtu: 1280 }], [routed], "10.42.1.0/24")).toEqual([wanted]);
  });

  it("follow a board to another prefix, and drop routes of boards that left", () => {
    expect(renderBridge(["10.42.1.1/24"], "10.42.9.0/24")).toEqual([
      "address del 10.42.1.1/24 dev bramble0",
      "address add 10.42.9.1/24 dev bramble0",
      "link set bramble0 up",
    ]);
    expect(
      renderRoutes(
        [
          { prefix: "10.42.2.0/24", source: undefined },
          { prefix: "10.42.3.0/24", source: "10.42.1.1" },
        ],
        [routed],
        "10.42.9.0/24",
      ),
    ).toEqual(["route del 10.42.3.0/24 dev bramble-wg", "route replace 10.42.2.0/24 dev bramble-wg src 10.42.9.1"]);
  });
});

it("the board's own way to services is made where it is missing or goes by another address", () => {
  const wanted = ["route replace 10.43.0.0/16 dev bramble0 src 10.42.1.1"];
  const render = (...routes: { prefix: string; source: string | undefined }[]) =>
    renderServiceRoute(routes, "10.43.0.0/16", "10.42.1.0/24");
  expect(render({ prefix: "10.42.1.0/24", source: "10.42.1.1" })).toEqual(wanted);
  expect(render({ prefix: "10.43.0.0/16", source: "10.42.9.1" })).toEqual(wanted);
  expect(render({ prefix: "10.43.0.0/16", source: "10.42.1.1" })).toEqual([]);
});

it("the rule table hides pods from the outside only, and sizes their packets", () => {
  expect(
    renderRuleTable({
      podCidr: "10.42.1.0/24",
      flatCidrs: ["10.42.0.0/16", "10.43.0.0/16"],
      attachedCidrs: ["192.168.1.0/24"],
    }),
  ).toMatchInlineSnapshot(`
    "table ip bramble {
    }
    delete table ip bramble
    table ip bramble {
    	chain postrouting {
    		type nat hook postrouting priority srcnat; policy accept;
    		ip saddr 10.42.1.0/24 ip daddr != { 10.42.0.0/16, 10.43.0.0/16 } oifname != "bramble0" masquerade
    		ip saddr 10.42.1.0/24 ip daddr 10.42.0.0/24 oifname != "bramble-wg" masquerade
    	}
    	chain loopback {
    		type filter hook prerouting priority raw; policy accept;
    		iifname { "bramble0", "bramble-wg" } ip daddr 127.0.0.0/8 drop
    	}
    	chain redirects {
    		type filter hook output priority raw; policy accept;
    		oifname "bramble0" icmp type redirect drop
    	}
    	chain canary {
    		type filter hook output priority -300; policy accept;
    		ip daddr 127.66.0.1 drop
    	}
    	chain segments_from {
    		ip saddr 10.42.0.0/16 return
    		ip saddr 10.43.0.0/16 return
    		ip saddr 192.168.1.0/24 return
    		tcp option maxseg size set 1240
    	}
    	chain segments_to {
    		tcp option maxseg size set rt mtu
    		ip daddr 10.42.0.0/16 return
    		ip daddr 10.43.0.0/16 return
    		ip daddr 192.168.1.0/24 return
    		tcp option maxseg size set 1240
    	}
    	chain segments_in {
    		type filter hook prerouting priority mangle; policy accept;
    		tcp flags & (syn | rst) == syn jump segments_from
    	}
    	chain segments_out {
    		type filter hook postrouting priority mangle; policy accept;
    		tcp flags & (syn | rst) == syn jump segments_to
    	}
    }
    "
  `);
});

it("only networks without a router between count as attached, each once", () => {
  const at = (link: string, address: string, bits: number) => ({ link, address, bits, mtu: 1500 });
  const own = [at("bramble0", "10.42.1.1", 24), at("wwan0", "100.70.3.9", 32)];
  const lans = [at("wlan0", "192.168.1.12", 24), at("eth0", "192.168.1.11", 24), at("lo", "127.0.0.1", 8)];
  expect(attachedNetworks([...own, ...lans])).toEqual(["127.0.0.0/8", "192.168.1.0/24"]);
});

function routeChains(routes: Routes): string {
  const table = renderRuleTable({ podCidr: "10.42.1.0/24", flatCidrs: ["10.42.0.0/16"], ...routes });
  return table.slice(table.indexOf("\tchain prerouting"));
}

it("the rule table leads the API's address to one voter", () => {
  const api = { service: { address: "10.43.0.1", port: 443 }, voter: { address: "10.99.0.2", port: 6443 } };
  expect(routeChains({ api })).toMatchInlineSnapshot(`
    "	chain prerouting {
    		type nat hook prerouting priority dstnat; policy accept;
    		ip daddr 10.43.0.1 tcp dport 443 dnat to 10.99.0.2:6443
    	}
    	chain output {
    		type nat hook output priority -100; policy accept;
    		ip daddr 10.43.0.1 tcp dport 443 dnat to 10.99.0.2:6443
    	}
    }
    "
  `);
});

it("the rule table leads the name server's address to what answers on the board", () => {
  const dns = { address: "10.43.0.10", listener: { address: "10.42.1.1", port: 5053 } };
  expect(routeChains({ dns })).toMatchInlineSnapshot(`
    "	chain prerouting {
    		type nat hook prerouting priority dstnat; policy accept;
    		ip daddr 10.43.0.10 meta l4proto { tcp, udp } th dport 53 dnat to 10.42.1.1:5053
    	}
    	chain output {
    		type nat hook output priority -100; policy accept;
    		ip daddr 10.43.0.10 meta l4proto { tcp, udp } th dport 53 dnat to 10.42.1.1:5053
    	}
    }
    "
  `);
});

it("where a table leads is read back from it", () => {
  const api = { service: { address: "10.43.0.1", port: 443 }, voter: { address: "10.99.0.2", port: 6443 } };
  const dns = { address: "10.43.0.10", listener: { address: "10.42.1.1", port: 5053 } };
  const table = (routes: Routes) =>
    renderRuleTable({ podCidr: "10.42.1.0/24", flatCidrs: ["10.42.0.0/16"], ...routes });
  for (const routes of [
    { api, dns },
    { api, dns: undefined },
    { api: undefined, dns },
  ]) {
    expect(readRoutes(table(routes))).toEqual(routes);
    const inOtherWords = table(routes)
      .replaceAll("dnat to", "counter dnat ip to")
      .replaceAll("meta l4proto", "ip protocol");
    expect(readRoutes(inOtherWords)).toEqual(routes);
  }
});

describe("a pod's link", () => {
  const hostLink = podLinkName("4f1c2d3e-aaaa-bbbb-cccc-0123456789ab");
  const request = { hostLink, netns: 4711, address: "10.42.1.7", podCidr: "10.42.1.0/24" };

  it("has a name that Linux takes", () => {
    expect(hostLink).toBe("pod4f1c2d3eaaaa");
    expect(hostLink.length).toBe(15);
  });

  it("is made from outside, then addressed from inside", () => {
    const nothing = { hostLinkExists: false, sandboxAddresses: ["127.0.0.1"], sandboxHasDefaultRoute: false };
    expect(planPodLink(request, nothing)).toEqual({
      outside: [
        "link add pod4f1c2d3eaaaa mtu 1420 type veth peer name eth0 address 0a:b0:0a:2a:01:07 mtu 1420 netns 4711",
        "link set pod4f1c2d3eaaaa master bramble0 up",
        "link set pod4f1c2d3eaaaa type bridge_slave hairpin on",
      ],
      inside: [
        "address add 10.42.1.7/32 dev eth0",
        "link set eth0 up",
        "route add 10.42.1.1 dev eth0",
        "route add default via 10.42.1.1",
      ],
    });
  });

  it("is left alone where it stands, and made anew where half of it does", () => {
    const whole = { hostLinkExists: true, sandboxAddresses: ["127.0.0.1", "10.42.1.7"], sandboxHasDefaultRoute: true };
    expect(planPodLink(request, whole)).toEqual({ outside: [], inside: [] });
    expect(planPodLink(request, { ...whole, sandboxHasDefaultRoute: false }).outside[0]).toBe(
      "link del pod4f1c2d3eaaaa",
    );
  });
});
