/**
 * Parts of one board are broken as on real boards. The board repairs what it can, and says what it cannot.
 *
 * @module-tag long
 */
import { dirname } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { nodeSchema } from "#api/kinds/node.ts";
import { healthOf } from "#api/rules/board-health.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardPaths } from "./lab-names.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-healing";
const timeoutMs = 90_000;
let lab: Lab;
let lan = "";

const big = "busybox head -c 100000 /dev/zero >/www/big; exec httpd -f -p 0.0.0.0:8080 -h /www";
const pod = (app: string, board: string) => `# Otherwise kubectl takes this for JSON.
{apiVersion: v1, kind: Pod, metadata: {name: ${app}, labels: {app: ${app}}}, spec: {nodeName: ${board},
  terminationGracePeriodSeconds: 1, containers: [{name: main, image: "bramble/hello:1", command: [sh, -c, "${big}"]}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: ${app}}, spec: {selector: {app: ${app}}, ports: [{port: 80, targetPort: 8080}]}}`;
const manifest = [
  pod("near", "b2"),
  pod("vault", "b2"),
  pod("far", "b1"),
  "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: vault}, spec: {podSelector: {matchLabels: {app: vault}}}}",
  "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: near}, spec: {defaultBackend: {service: {name: near, port: {number: 80}}}}}",
].join("\n---\n");

const shell = (board: string, script: string) =>
  lab.on(board)(["bash", "-ec", `PATH=$PATH:${dirname(brambleProgram)}; ${script}`]);
const succeeds = (work: Promise<unknown>) =>
  work.then(
    () => true,
    () => false,
  );
const containers = (board: string, app = "") =>
  lab.docker(board, "ps", "-q", "--no-trunc", "-f", `label=bramble.io/pod-name${app && `=${app}`}`);
const nearGets = (url: string) =>
  succeeds(lab.kubectl(["exec", "near", "--", "busybox", "timeout", "2", "wget", "-qO", "/dev/null", url]));
const node = async () => nodeSchema.parse(JSON.parse(await lab.kubectl(["get", "node", "b2", "-o", "json"])));
const warnings = () =>
  lab.kubectl(["get", "events", "--field-selector", "type=Warning", "-o", "jsonpath={.items[*].message}"]);
const ingressAddresses = () =>
  lab.kubectl(["get", "ingress", "near", "-o", "jsonpath={.status.loadBalancer.ingress[*].ip}"]);
const recordedPid = (file: string) => `$(grep -o '"pid":[0-9]*' /run/bramble/${file} | head -n 1 | cut -d: -f2)`;
const firewall = (rules: string) =>
  `nft 'table inet own { chain input { type filter hook input priority 0; ${rules}; }; }'`;

async function untilItWorks(): Promise<void> {
  await waitUntil("a pod of b2 loads a large file from b1, by name", timeoutMs, () => nearGets("http://far/big"), 500);
  const visit = () => succeeds(shell("b1", `busybox timeout 2 busybox wget -qO /dev/null http://${lan}.2/`));
  await waitUntil("b2 serves the Ingress", timeoutMs, visit, 500);
}

async function untilRows(...expected: readonly string[]): Promise<void> {
  const rows = async () => healthOf(await node()).map(({ part, reason }) => `${part} ${reason}`);
  await expect.poll(async () => (await rows()).sort(), { timeout: timeoutMs, interval: 1_500 }).toEqual(expected);
}

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 1, bramble: true, systems: [], say: () => {} });
  await lab.kill("b3");
  await lab.kubectl(["delete", "node", "b3"]);
  await lab.load("hello");
  await lab.kubectl(["apply", "-f", "-"], manifest);
  await lab.kubectl(["wait", "pods", "--all", "--for=condition=Ready", "--timeout=120s"]);
  lan = ((await node()).status.addresses?.[0]?.address ?? "").replace(/\.\d+$/, "");
  await untilItWorks();
}, 300_000);
afterAll(() => lab?.down(), 120_000);

it("repairs its links, rules and frozen programs, restarts no pod for it, and says so", async () => {
  const before = await containers("b2");
  const proxy = recordedPid("ingress/process.json");
  await shell(
    "b2",
    `kill -STOP ${recordedPid("name-server.json")} ${proxy} $(pgrep -P ${proxy}) $(cat /run/docker.pid)`,
  );
  await shell(
    "b2",
    "ip link del bramble0; ip link set bramble-wg down; sysctl -qw net.ipv4.ip_forward=0; nft flush ruleset",
  );
  const repaired = [
    /mesh: the bridge/,
    /pod-links: /,
    /names: the name server was frozen/,
    // A change of pods may meet the frozen proxy before the probe does.
    /ingress: haproxy was frozen|haproxy .* did not load its configuration/,
    /engine: /,
  ];
  const untold = async () => {
    const told = await warnings();
    return repaired.filter((text) => !text.test(told)).map((text) => `"${text}" is not in: ${told}`);
  };
  await expect.poll(untold, { timeout: timeoutMs, interval: 2_000 }).toEqual([]);
  await untilItWorks();
  expect(await nearGets("http://vault/")).toBe(false);
  expect(await containers("b2")).toBe(before);
  await untilRows();
}, 240_000);

it("gives a pod its network back after a person has restarted its containers", async () => {
  await lab.docker("b2", "restart", "-t", "0", ...(await containers("b2", "near")).trim().split("\n"));
  await untilItWorks();
}, 240_000);

it("finds a path that loses large packets, and sends smaller ones", async () => {
  // Newer versions of wireguard-go send packets in batches, which a virtual cable would pass on as one large packet.
  await shell("b1", "ip link set eth0 gso_max_segs 1");
  await shell("b2", firewall("udp dport 51820 meta length > 1400 drop"));
  await untilItWorks();
  expect(await shell("b1", "ip route show dev bramble-wg")).toContain("mtu 1328");
  expect(await warnings()).toContain("the path to b2 loses large packets");
  await shell("b2", "nft delete table inet own");
}, 240_000);

it("names what it cannot repair wherever people look, gets no pods or visitors meanwhile, and clears that again", async () => {
  await shell(
    "b2",
    `echo nameserver ${lan}.53 >/etc/resolv.conf; mount --bind /dev/null "$(readlink -f "$(type -P conntrack)")"`,
  );
  await shell("b2", firewall("udp dport 51820 drop"));
  await lab.kubectl([
    "exec",
    "near",
    "--",
    "sh",
    "-c",
    "(for i in $(busybox seq 9); do wget -q http://printer.home.arpa./; sleep 1; done & wget -qO /dev/null http://far/) >/dev/null 2>&1 &",
  ]);
  await untilRows(
    "firewall FirewallDrops",
    "programs ProgramMissing",
    "resolvers ResolverSilent",
    "tunnel TunnelBlocked",
  );
  const { spec, status } = await node();
  const bad = status.conditions?.filter(({ type, status }) => (status === "True") !== (type === "Ready"));
  expect(bad?.map(({ type }) => type).sort()).toEqual(["Degraded", "NetworkUnavailable"]);
  expect(spec.taints?.map(({ key }) => key)).toEqual(["node.kubernetes.io/network-unavailable"]);
  await expect.poll(ingressAddresses, { timeout: timeoutMs }).toBe(`${lan}.1`);
  const command = "nft insert rule inet own input udp dport 51820 accept";
  expect(await shell("b2", "bramble status")).toMatch(new RegExp(`and Ready.*4 faults.*${command}`, "s"));
  expect(await shell("b2", "bramble doctor || true")).toContain("the part tunnel reports TunnelBlocked");
  expect(await lab.kubectl(["get", "--raw", "/api/v1/nodes/b2/proxy/metrics"])).toContain('reason="TunnelBlocked"');

  await shell("b2", `${command}; umount "$(grep -o '[^ ]*/conntrack' /proc/mounts | tail -n 1)"`);
  const resolver = `server:\ninterface: ${lan}.1\nchroot: ""\npidfile: ""`;
  await shell("b1", `echo '${resolver}' >/etc/unbound/lan.conf; unbound -c /etc/unbound/lan.conf >/dev/null 2>&1`);
  await shell("b2", `echo nameserver ${lan}.1 >/etc/resolv.conf`);
  await untilRows();
  await expect.poll(ingressAddresses, { timeout: timeoutMs }).toBe(`${lan}.1 ${lan}.2`);
  expect((await node()).spec.taints ?? []).toEqual([]);
}, 240_000);

it("keeps its place when its card is cloned; the copy stops its pods, and both say what to do", async () => {
  const before = await containers("b2");
  const copy = boardPaths(name, "b3").bramble;
  await runTool(["rm", "-r", copy]);
  await runTool(["cp", "-a", boardPaths(name, "b2").bramble, copy]);
  await lab.start("b3");
  await untilRows("identity IdentityCopied");
  const status = () => shell("b3", "bramble status 2>&1 || echo failed");
  await expect
    .poll(status, { timeout: timeoutMs, interval: 1_500 })
    .toMatch(/copy of the board b2 at .*bramble reset.*failed/s);
  await waitUntil("the copy runs nothing", timeoutMs, async () => (await containers("b3")) === "", 500);
  await untilItWorks();
  expect((await node()).status.addresses?.[0]?.address).toBe(`${lan}.2`);
  expect(await containers("b2")).toBe(before);
}, 240_000);
