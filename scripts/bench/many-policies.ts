/** Measures with 500 NetworkPolicies that select every pod, and without any. */
import { FleetApi } from "#test/lab/fleet-api.ts";
import type { Lab } from "#test/lab/lab.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import type { PathFigures } from "./measured-path.ts";

const count = 500;
/** Every request has a connection of its own. */
const requestsAtOnce = 10;
const checkEveryMs = 250;
/** The two states take turns twice: a change of all policies takes longer than a measurement. */
const turns = 2;
const path = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies";
/** No two are neighbours, which nftables would list as one range. */
const addressOf = (at: number) => `198.18.${Math.floor(at / 100)}.${(at % 100) * 2}`;

type States = Readonly<Record<"no policies" | "500 policies", readonly PathFigures[]>>;

export async function inPolicyStates(lab: Lab, rounds: number, measure: () => Promise<PathFigures>): Promise<States> {
  const [voter] = lab.record.boards;
  if (voter === undefined) throw new Error("a lab has boards");
  const api = new FleetApi(lab.record.name, voter);
  // Fails while there is no such table.
  const rules = () =>
    lab
      .on(voter.name)(["nft", "list", "table", "ip", "bramble-policies"])
      .catch(() => "");
  const without: PathFigures[] = [];
  const withAll: PathFigures[] = [];
  const measureInto = async (figures: PathFigures[]) => {
    for (let round = 0; round < rounds; round += 1) figures.push(await measure());
  };
  // Both follow a change of all policies, after which the board has work for some seconds.
  for (let turn = 0; turn < turns; turn += 1) {
    await createPolicies(api);
    const areInForce = async () => {
      const addresses = new Set((await rules()).match(/198\.18\.[\d.]+/g));
      return addresses.size === count;
    };
    await waitUntil("all policies are in force", 60_000, areInForce, checkEveryMs);
    await measureInto(withAll);
    await api.send("DELETE", path);
    await waitUntil("no policy is in force", 60_000, async () => (await rules()) === "", checkEveryMs);
    await measureInto(without);
  }
  return { "no policies": without, "500 policies": withAll };
}

async function createPolicies(api: FleetApi): Promise<void> {
  const create = async (first: number) => {
    for (let at = first; at < count; at += requestsAtOnce) await api.send("POST", path, policy(at));
  };
  await Promise.all(Array.from({ length: requestsAtOnce }, (_, first) => create(first)));
}

/** Each allows another address, and pods each other. */
function policy(at: number): object {
  const from = [{ ipBlock: { cidr: `${addressOf(at)}/32` } }, { podSelector: {} }];
  const spec = { podSelector: {}, policyTypes: ["Ingress"], ingress: [{ from }] };
  return { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: { name: `policy-${at}` }, spec };
}
