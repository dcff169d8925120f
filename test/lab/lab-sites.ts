/**
 * The sites of a lab. Each is a namespace with a switch and a NAT router, whose uplink ends in the main LAN's namespace. That one
 * stands for the internet: it routes between the sites' public addresses and the main LAN, and drops everything else.
 */
import { parseAddress } from "#lib/ipv4.ts";
import { batchIn, runIn } from "./in-namespace.ts";
import {
  boardAddress,
  gatewayNumber,
  hardwareAddress,
  lanNamespace,
  publicAddress,
  siteAddress,
  siteNamespace,
  sitePaths,
  uplinkAddress,
} from "./lab-names.ts";
import {
  checkSiteRecord,
  type LabBoard,
  type LabRecord,
  readSiteRecord,
  type SiteRecord,
  writeSiteRecord,
} from "./lab-record.ts";
import { addVisitor, laySwitch } from "./lan.ts";
import { bridge, lanEnd, type Port, shapeLink, straightenLink } from "./link-shape.ts";

export type UplinkSettings = {
  readonly [Key in Exclude<keyof SiteRecord, "publicNumber">]?: SiteRecord[Key] | undefined;
};

/** Each site has five public addresses, so many apart, and takes them in turn. */
export const sitesMax = 50;
const publicNumbers = 5 * sitesMax;
const providerNumber = 254;
const provider = publicAddress(providerNumber);
/** The bridge at which all uplinks end. */
const internet = "internet";
const firstBoardNumber = 11;

/** The router forgets early, as those of mobile networks may. */
const plainUplink = {
  rateKbit: 0,
  delayMs: 0,
  mtu: 1500,
  isMtuSilent: false,
  isCut: false,
  isOnly443: false,
  udpSeconds: 30,
  tcpSeconds: 300,
};

/** Voters are on the main LAN. The other boards go to the sites in turn, so each site's first board has the same address. */
export function placeBoard(
  { subnet, sites, voters }: { readonly subnet: number; readonly sites: readonly string[]; readonly voters: number },
  index: number,
): Pick<LabBoard, "address" | "site"> {
  const turn = index - voters;
  if (turn < 0 || sites.length === 0) return { address: boardAddress(subnet, index + 1) };
  return { address: siteAddress(firstBoardNumber + Math.floor(turn / sites.length)), site: sites[turn % sites.length] };
}

export function uplinkOf(lab: LabRecord, site: string): Port {
  return { namespace: lanNamespace(lab.name), bridge: internet, name: site, logs: sitePaths(lab.name, site).logs };
}

export async function laySites(lab: LabRecord, settings: UplinkSettings): Promise<void> {
  if (lab.sites.length === 0) return;
  await layInternet(lab);
  for (const [index, site] of lab.sites.entries()) {
    const record = withSettings({ ...plainUplink, publicNumber: index + 1 }, settings);
    await layRouter(lab, site, record);
    await apply(lab, site, record, undefined);
  }
}

/** Throws `UsageError` for a value out of range, and changes nothing then. */
export async function setUplink(lab: LabRecord, site: string, settings: UplinkSettings): Promise<void> {
  const before = readSiteRecord(lab.name, site);
  await apply(lab, site, withSettings(before, settings), before);
}

export async function changePublicAddress(lab: LabRecord, site: string): Promise<string> {
  const before = readSiteRecord(lab.name, site);
  const after = { ...before, publicNumber: ((before.publicNumber + sitesMax - 1) % publicNumbers) + 1 };
  const router = siteNamespace(lab.name, site);
  await batchIn(lanNamespace(lab.name), [`route del ${publicAddress(before.publicNumber)}`]);
  await batchIn(router, ["address flush dev wan", ...renderAddress(after)]);
  await apply(lab, site, after, before);
  await runIn(router)(["conntrack", "--flush"]);
  return publicAddress(after.publicNumber);
}

function withSettings(record: SiteRecord, settings: UplinkSettings): SiteRecord {
  const given = Object.entries(settings).filter(([, value]) => value !== undefined);
  return checkSiteRecord({ ...record, ...Object.fromEntries(given) });
}

async function layInternet(lab: LabRecord): Promise<void> {
  const namespace = lanNamespace(lab.name);
  await addVisitor(lab);
  await batchIn(namespace, [
    `link add ${internet} address ${hardwareAddress(lab.subnet, providerNumber)} type bridge forward_delay 0`,
    `address add ${provider}/32 dev ${internet}`,
    `link set ${internet} up`,
    // What is sent to a private address, or to one that a site has given up, vanishes without an answer.
    "route add blackhole default",
  ]);
  const noRedirects = ["all", internet].map((link) => `net.ipv4.conf.${link}.send_redirects=0`);
  await runIn(namespace)(["sysctl", "-qw", "net.ipv4.ip_forward=1", ...noRedirects]);
  // The machine has no route to the sites, so its servers see their boards at the gateway's address.
  const [machine] = uplinkAddress(lab.subnet).split("/");
  const toMachine = `table ip machine {
    chain out {
      type nat hook postrouting priority srcnat
      ip daddr ${machine} snat to ${boardAddress(lab.subnet, gatewayNumber)}
    }
  }\n`;
  await runIn(namespace)(["nft", "-f", "-"], toMachine);
}

async function layRouter(lab: LabRecord, site: string, record: SiteRecord): Promise<void> {
  const router = siteNamespace(lab.name, site);
  await laySwitch(router);
  await batchIn(lanNamespace(lab.name), [
    `link add ${site} type veth peer name wan netns ${router}`,
    `link set ${site} master ${internet} up`,
  ]);
  await batchIn(router, [
    `link set ${bridge} address ${hardwareAddress(lab.subnet, gatewayNumber)}`,
    `address add ${siteAddress(1)}/24 dev ${bridge}`,
    "link set lo up",
    "link set wan up",
    ...renderAddress(record),
  ]);
}

/** Also the way to another site leads through the provider, which knows the MTU of each uplink. */
const renderAddress = ({ publicNumber }: SiteRecord) => [
  `address add ${publicAddress(publicNumber)}/32 dev wan`,
  `route replace default via ${provider} dev wan onlink`,
];

async function apply(lab: LabRecord, site: string, after: SiteRecord, before: SiteRecord | undefined): Promise<void> {
  const router = siteNamespace(lab.name, site);
  const uplink = uplinkOf(lab, site);
  await runIn(router)(["nft", "-f", "-"], renderRouterRules(after));
  await runIn(router)(["sysctl", "-qw", "net.ipv4.ip_forward=1", ...renderTimeouts(after)]);
  await runIn(uplink.namespace)(["nft", "-f", "-"], renderCut(site, after) + renderProviderSilence(site, after));
  await batchIn(router, [`link set wan mtu ${after.mtu}`]);
  await batchIn(uplink.namespace, [
    `route replace ${publicAddress(after.publicNumber)} dev ${internet} mtu ${after.mtu}`,
  ]);
  if (after.rateKbit !== (before?.rateKbit ?? 0)) {
    await limitRate(router, "wan", after.rateKbit);
    await limitRate(uplink.namespace, site, after.rateKbit);
  }
  if (after.delayMs === 0) await straightenLink(uplink);
  else if (after.delayMs !== before?.delayMs)
    await shapeLink(uplink, { delayMs: after.delayMs, jitterMs: 0, lossPercent: 0 });
  writeSiteRecord(lab.name, site, after);
}

/** Limits what an interface sends. 0 ends the limit. */
async function limitRate(namespace: string, link: string, rateKbit: number): Promise<void> {
  // What passes in 20 ms, and at least two packets.
  const burstBytes = Math.max(3_200, Math.round(rateKbit * 2.5));
  const limit = `replace dev ${link} root tbf rate ${rateKbit}kbit burst ${burstBytes} latency 200ms`;
  await runIn(namespace)(["tc", "-batch", "-"], `qdisc ${rateKbit === 0 ? `del dev ${link} root` : limit}\n`);
}

function renderTimeouts({ udpSeconds, tcpSeconds }: SiteRecord): string[] {
  return [
    `udp_timeout=${udpSeconds}`,
    `udp_timeout_stream=${udpSeconds}`,
    `tcp_timeout_established=${tcpSeconds}`,
    // Otherwise the next packet of a forgotten connection would bring its mapping back.
    "tcp_loose=0",
  ].map((setting) => `net.netfilter.nf_conntrack_${setting}`);
}

/** As home routers do, it keeps a connection's port if that is free, and tells TCP which packets fit. */
function renderRouterRules({ isOnly443, isMtuSilent }: SiteRecord): string {
  const only443 = `meta l4proto != tcp ct state != related drop
      iifname "${bridge}" tcp dport != 443 drop
      iifname "wan" tcp sport != 443 drop`;
  return `flush ruleset ip
  table ip router {
    chain out {
      type nat hook postrouting priority srcnat
      oifname "wan" masquerade
    }
    chain through {
      type filter hook forward priority filter; policy drop
      ${isOnly443 ? only443 : ""}
      ${isMtuSilent ? "" : "tcp flags syn / syn,rst tcp option maxseg size set rt mtu"}
      ct state established,related accept
      iifname "${bridge}" ct state new accept
    }
    chain in {
      type filter hook input priority filter
      iifname "wan" drop
    }
    ${isMtuSilent ? renderSilence("") : ""}
  }\n`;
}

/** A chain that drops the messages "fragmentation needed" that match `condition`. */
const renderSilence = (condition: string) => `chain silence {
  type filter hook output priority filter
  icmp type destination-unreachable icmp code frag-needed ${condition} drop
}`;

function renderProviderSilence(site: string, { isMtuSilent, publicNumber }: SiteRecord): string {
  const table = `table ip silence_${site}`;
  // The message quotes the header of the packet that was too large, with its destination at this offset.
  const isForSite = `@th,192,32 ${parseAddress(publicAddress(publicNumber))}`;
  return `add ${table}\ndelete ${table}\n${isMtuSilent ? `${table} {\n${renderSilence(isForSite)}\n}\n` : ""}`;
}

/** Before the counters. ARP passes, or the router would tell its boards that the uplink is gone. */
function renderCut(site: string, { isCut }: SiteRecord): string {
  const table = `table bridge cut_${site}`;
  const chain = (hook: string, key: string) => `chain ${hook} {
    type filter hook ${hook} priority 0
    ${key} { "${site}", "${lanEnd(site)}" } meta protocol ip drop
  }`;
  const cut = `${table} {\n${chain("prerouting", "iifname")}\n${chain("postrouting", "oifname")}\n}\n`;
  return `add ${table}\ndelete ${table}\n${isCut ? cut : ""}`;
}
