/**
 * Traffic of pods on two boards: beside a bare WireGuard tunnel and Swarm's encrypted overlay network between the same
 * boards, through an Ingress beside the same proxy configured by hand, and with 500 NetworkPolicies beside none.
 */
import { type Lab, upLab } from "#test/lab/lab.ts";
import { podNetworks } from "#test/lab/probe-pods.ts";
import { removeLab } from "#test/lab/remove-lab.ts";
import type { BenchRun } from "./bench-run.ts";
import { type IngressRound, ingressRates } from "./ingress-rates.ts";
import { leaves } from "./leftovers.ts";
import { inPolicyStates } from "./many-policies.ts";
import { MeasuredPath, type Path, type PathFigures } from "./measured-path.ts";
import { podsForTraffic, type TrafficPod } from "./pods-for-traffic.ts";
import { keepBoardProfiles, profileFolders } from "./profile/profiles.ts";
import { median } from "./statistics.ts";
import { bareTunnel, encryptedOverlay, tunnelProcesses } from "./tunnels.ts";

const name = process.env["BRAMBLE_BENCH_LAB"] || "bench-network";
const goals = { tunnel: 0.97, swarm: 1, ingress: 0.9 };

interface Traffic {
  readonly lab: Lab;
  readonly pods: Awaited<ReturnType<typeof podsForTraffic>>;
  /** The pods' network namespaces, by the pods' names. */
  readonly networks: Readonly<Record<string, string>>;
  readonly rounds: number;
  readonly seconds: { readonly stream: number; readonly roundTrips: number };
}

/** Each prints its figures, and returns them. */
const parts = { boards: betweenBoards, ingress: throughIngress, policies: underPolicies } as const;

export async function network(bench: BenchRun): Promise<void> {
  const wanted = Object.entries(parts).filter(([part]) => bench.only === undefined || bench.only === part);
  if (wanted.length === 0) throw new Error(`--only is one of ${Object.keys(parts).join(", ")}`);
  const removed = leaves(() => removeLab(name));
  try {
    await removeLab(name);
    const lab = await upLab({
      name,
      boards: 2,
      voters: 1,
      bramble: true,
      systems: [],
      empty: true,
      shared: profileFolders(),
      say: (line) => console.error(line),
    });
    const pods = await podsForTraffic(lab);
    const networks = { ...(await podNetworks(lab, "b1")), ...(await podNetworks(lab, "b2")) };
    const length = bench.quick
      ? { rounds: 1, seconds: { stream: 2, roundTrips: 1 } }
      : { rounds: 6, seconds: { stream: 2, roundTrips: 1 } };
    const figures: Record<string, unknown> = {};
    for (const [part, measure] of wanted) figures[part] = await measure({ lab, pods, networks, ...length });
    await keepBoardProfiles(lab);
    bench.keep(figures);
  } finally {
    await removeLab(name);
    removed();
  }
}

async function betweenBoards({ lab, pods, networks, rounds, seconds }: Traffic): Promise<Figures> {
  const swarm = await encryptedOverlay(lab);
  const bare = await bareTunnel(lab);
  const figures = await compare(
    {
      "pod to pod": pathBetween(pods.near, pods.far, networks),
      "bare tunnel, namespaces": bare.namespaces,
      "bare tunnel, boards": bare.boards,
      ...(swarm !== undefined && { "Swarm, encrypted": swarm }),
    },
    tunnelProcesses(lab),
    rounds,
    seconds,
  );
  printPaths("between two boards", figures);
  for (const [path, figuresOfPath] of Object.entries(figures).filter(([name]) => name.startsWith("bare")))
    printRatio(`pod to pod : ${path}`, figures["pod to pod"], figuresOfPath, goals.tunnel);
  if (swarm === undefined) console.log("  Swarm's encrypted network carries no packets here: this kernel lacks ESP");
  else printRatio("pod to pod : Swarm, encrypted", figures["pod to pod"], figures["Swarm, encrypted"], goals.swarm);
  return figures;
}

async function throughIngress({ lab, pods, networks, rounds }: Traffic): Promise<readonly IngressRound[]> {
  // Many short rounds: other load then falls on both proxies alike.
  const figures = await ingressRates(lab, { ...pods, networks }, rounds * 5);
  const middle = (of: (round: IngressRound) => number, digits = 0) => median(figures.map(of)).toFixed(digits);
  const ours = middle(({ ours }) => ours.requestsASecond);
  const byHand = middle(({ byHand }) => byHand.requestsASecond);
  console.log(`\nrequests a second: Ingress ${ours}, the same proxy by hand ${byHand}`);
  const ratio = middle(({ ours, byHand }) => ours.requestsASecond / byHand.requestsASecond, 2);
  console.log(`  ratio ${ratio} (goal ≥ ${goals.ingress})`);
  const costs = [middle(({ ours }) => ours.microseconds, 1), middle(({ byHand }) => byHand.microseconds, 1)];
  console.log(`  processor time of the proxy for each: ${costs.join(" and ")} µs`);
  return figures;
}

async function underPolicies({ lab, pods, networks, rounds }: Traffic): Promise<Figures> {
  const path = await MeasuredPath.open(pathBetween(pods.near, pods.nearby, networks));
  let figures: Figures;
  try {
    figures = await inPolicyStates(lab, Math.ceil(rounds / 2), () => path.measure({ stream: 1, roundTrips: 1 }));
  } finally {
    // Its servers would keep this process running.
    path.close();
  }
  printPaths("between two pods of one board", figures);
  printRatio("500 policies : none", figures["500 policies"], figures["no policies"], 1);
  return figures;
}

function pathBetween(client: TrafficPod, server: TrafficPod, networks: Traffic["networks"]): Path {
  return { client: networks[client.name] ?? "", server: networks[server.name] ?? "", address: server.address };
}

type Figures = Readonly<Record<string, readonly PathFigures[]>>;

/** In turns, so that whatever else the machine does slows all of them. */
async function compare(
  paths: Readonly<Record<string, Path>>,
  tunnels: readonly number[],
  rounds: number,
  seconds: { readonly stream: number; readonly roundTrips: number },
): Promise<Figures> {
  const open = await Promise.all(
    Object.entries(paths).map(async ([name, path]) => ({
      name,
      path: await MeasuredPath.open(path, tunnels),
      figures: [] as PathFigures[],
    })),
  );
  try {
    for (let round = 0; round < rounds; round += 1) {
      for (const { path, figures } of open) figures.push(await path.measure(seconds));
    }
  } finally {
    for (const { path } of open) path.close();
  }
  return Object.fromEntries(open.map(({ name, figures }) => [name, figures]));
}

function printPaths(title: string, paths: Figures): void {
  const hasTunnels = Object.values(paths).some((rounds) => rounds.some(({ tunnelMsPerMb }) => tunnelMsPerMb));
  console.log(`\n${title.padEnd(34)}Mbit/s    p50 ms    p99 ms${hasTunnels ? "  tunnel, processor ms/MB" : ""}`);
  for (const [path, figures] of Object.entries(paths)) {
    const of = (part: keyof PathFigures) => median(figures.map((round) => round[part] ?? 0));
    const cells = [of("megabits").toFixed(0), of("p50Ms").toFixed(3), of("p99Ms").toFixed(3)];
    if (hasTunnels) cells.push(of("tunnelMsPerMb").toFixed(1));
    console.log(`  ${path.padEnd(28)}${cells.map((cell) => cell.padStart(10)).join("")}`);
  }
}

/** The middle one of the rounds' ratios. Of times, the inverse: more is better everywhere. */
function printRatio(
  title: string,
  ours: readonly PathFigures[] = [],
  theirs: readonly PathFigures[] = [],
  goal: number,
): void {
  const ratio = (of: (own: PathFigures, other: PathFigures) => number) =>
    median(ours.flatMap((own, round) => theirs.slice(round, round + 1).map((other) => of(own, other))));
  const throughput = ratio((own, other) => own.megabits / other.megabits).toFixed(2);
  const p99 = ratio((own, other) => other.p99Ms / own.p99Ms).toFixed(2);
  console.log(`  ${title}: throughput ${throughput}, p99 ${p99} (goal ≥ ${goal})`);
}
