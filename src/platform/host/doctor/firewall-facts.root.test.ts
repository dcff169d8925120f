/** The doctor's advice on real firewalls: after its commands, real packets pass and the finding is gone. */
import { afterEach, expect, it } from "vitest";
import { checkFirewall } from "#doctor/checks/firewall.ts";
import { describeStep } from "#doctor/finding.ts";
import { healthyBoard } from "#test/support/doctor/healthy-board.ts";
import { type BareBoard, inSandbox, startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { answerIn, ask } from "#test/support/platform/host/traffic.ts";
import { readFirewall } from "./firewall-facts.ts";

const boards: BareBoard[] = [];
afterEach(async () => {
  for (const board of boards.splice(0)) await board.stop();
});

async function boardWith(script: string): Promise<BareBoard> {
  const board = await startBareBoard();
  boards.push(board);
  await board.run(["sh", "-ec", script]);
  return board;
}

const findingsOn = async (board: BareBoard) => checkFirewall({ ...healthyBoard, firewall: await readFirewall(board) });

const nftFirewall = `nft -f - <<END
table inet filter {
  chain input {
    type filter hook input priority 0; policy drop;
    ct state vmap { established : accept, related : accept, invalid : drop }
    iif lo accept
    icmp type echo-request limit rate 5/second accept
    ip6 saddr fe80::/10 accept
    tcp dport { 22, 80-443 } counter accept
  }
  chain forward { type filter hook forward priority 0; policy drop; }
}
END`;
const iptablesFirewall = `iptables -A INPUT -i lo -j ACCEPT
iptables -A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
iptables -A INPUT -p tcp -m multiport --dports 22,80:443 -m comment --comment "not -j DROP" -j ACCEPT
iptables -A INPUT -j REJECT
iptables -P FORWARD DROP`;

it.each([
  ["nftables, table inet filter", nftFirewall],
  ["iptables", iptablesFirewall],
])("the commands for %s let a pod reach the name server", async (name, script) => {
  const board = await boardWith(script);
  const pid = await board.sandbox();
  await board.run([
    "sh",
    "-ec",
    `ip link add bramble0 type veth peer name eth0 netns ${pid}; ip address add 10.42.0.1/24 dev bramble0; ip link set bramble0 up`,
  ]);
  await inSandbox(pid)(["sh", "-ec", "ip address add 10.42.0.2/24 dev eth0; ip link set eth0 up"]);
  await answerIn(board.pid, "names", 10_053);
  const answers = () => ask(inSandbox(pid), { protocol: "udp", at: "10.42.0.1:10053" });
  expect(await answers()).not.toContain("names 10.42.0.2");

  const [finding, ...others] = await findingsOn(board);
  expect(others).toEqual([]);
  expect(finding).toMatchObject({ severity: "error", what: `the firewall (${name}) drops packets that bramble needs` });
  expect(finding?.why).toContain("WireGuard (51820/udp)");
  expect(finding?.why).not.toContain("Ingresses");
  expect(finding?.steps, "rules that a reboot forgets are a person's job").toBeUndefined();
  await board.run(["sh", "-ec", finding?.fix ?? ""]);
  expect(await findingsOn(board)).toEqual([]);
  expect(await answers()).toContain("names 10.42.0.2");
});

it("ufw gets commands of its own, for what is still closed", async () => {
  const board = await boardWith(`iptables -P INPUT DROP; iptables -P FORWARD DROP
iptables -N ufw-user-input; iptables -A INPUT -j ufw-user-input
iptables -A ufw-user-input -s 192.168.1.0/24 -p tcp --dport 6443 -j ACCEPT
iptables -A ufw-user-input -d 224.0.0.251 -p udp --dport 5353 -j ACCEPT`);
  expect((await findingsOn(board)).flatMap(({ fix }) => fix.split(" && "))).toEqual([
    ...["ufw allow in on bramble0", "ufw allow in on bramble-wg"],
    ...["ufw route allow in on bramble0", "ufw route allow in on bramble-wg"],
    ...["ufw route allow out on bramble0", "ufw route allow out on bramble-wg"],
    ...["51820/udp", "8883/tcp", "8884/tcp", "80/tcp", "443/tcp", "8885/udp"].map((port) => `ufw allow ${port}`),
  ]);
  const steps = (await findingsOn(board)).flatMap(({ steps = [] }) => steps.map(describeStep));
  expect(steps.slice(5)).toEqual(["ufw route allow out on bramble-wg", "ufw allow 51820/udp", "ufw allow 8883/tcp"]);
});

it("Docker's own policy for forwarded packets is no finding", async () => {
  const board = await boardWith(
    "iptables -P FORWARD DROP; iptables -N DOCKER-USER; iptables -A FORWARD -j DOCKER-USER",
  );
  expect(await findingsOn(board)).toEqual([]);
});
