/** One upgrade of 200 boards under the real planner, while canaries die or are removed and leaders change. */
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import { rolloutPolicyResource } from "#capabilities/rollouts/contract/rollout-policy.ts";
import { upgradeAnnotation } from "#capabilities/upgrades/contract/board-report.ts";
import type { UpgradeOrder } from "#capabilities/upgrades/contract/orders.ts";
import { type Steering, upgradeControlPatch } from "#capabilities/upgrades/contract/steering.ts";
import { type Upgrade, upgradeResource } from "#capabilities/upgrades/contract/upgrade.ts";
import { buildBoardOrders } from "#capabilities/upgrades/leader/board-orders.ts";
import { planRestarts } from "#capabilities/upgrades/leader/plan-restarts.ts";
import { seededRandom } from "#lib/random.ts";
import { Stopwatches } from "#lib/stopwatches.ts";
import { makeNode } from "#test/support/client/objects.ts";
import { releaseFlaws, UpgradingBoard } from "./upgrading-board.ts";

const tickMs = 30_000;
const stormTicks = 30;
const calmTicksMax = 150;
const names = Array.from({ length: 200 }, (_, index) => `b${`${index}`.padStart(3, "0")}`);
const voters = names.slice(0, 3);
const canaries = ["b007", "b063"];
const blankNodes = names.map((name) =>
  makeNode(name, { metadata: { labels: canaries.includes(name) ? { ring: "canary" } : {} } }),
);

const stages = [
  { name: "canary", nodeSelector: { matchLabels: { ring: "canary" } }, waitSeconds: 180 },
  { name: "some", count: "10%", waitSeconds: 60, approval: true },
  { name: "rest", waitSeconds: 0 },
];
const policy = rolloutPolicyResource.schema.parse({
  apiVersion: "bramble.io/v1",
  kind: "RolloutPolicy",
  metadata: { name: "careful" },
  spec: { stages },
});

export interface UpgradeOutcome {
  readonly violations: readonly string[];
  /** How often the rarer things happened, so that a test can tell that they are tried. */
  readonly seen: Readonly<Record<"completed" | "goneBack" | "killed" | "removed", number>>;
}

export function simulateUpgrade(seed: number): UpgradeOutcome {
  const fleet = new UpgradingFleet(seed);
  for (let tick = 0; tick < 3; tick += 1) fleet.tick();
  for (let tick = 0; tick < stormTicks; tick += 1) {
    fleet.disturb();
    fleet.tick();
  }
  return fleet.finish();
}

class UpgradingFleet {
  readonly #random;
  readonly #flaw;
  readonly #nodes = new Map(blankNodes.map((node) => [node.metadata.name, node]));
  readonly #boards: readonly UpgradingBoard[];
  readonly #violations: string[] = [];
  #upgrade: Upgrade;
  #stopwatches = new Stopwatches();
  #leader = voters[0];
  #nowMs = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.#flaw = releaseFlaws[this.#random.below(releaseFlaws.length + 1)];
    const countsRestarts = this.#chance(0.7);
    this.#boards = names.map((name) => new UpgradingBoard(name, this.#flaw, countsRestarts));
    this.#upgrade = upgradeResource.schema.parse({
      apiVersion: "bramble.io/v1",
      kind: "Upgrade",
      metadata: { name: "fleet", uid: "1" },
      spec: { version: "9.0.0", list: "{}", signature: "-", policy: "careful" },
    });
  }

  disturb(): void {
    for (const board of this.#boards) {
      const isCanary = canaries.includes(board.name);
      if (board.awayTicks === 0 && !voters.includes(board.name) && this.#chance(isCanary ? 0.04 : 0.002))
        board.awayTicks = isCanary && this.#chance(0.4) ? Number.POSITIVE_INFINITY : 1 + this.#random.below(8);
      if (isCanary && this.#chance(board.awayTicks === 0 ? 0.01 : 0.1)) this.#nodes.delete(board.name);
    }
    if (this.#chance(0.03)) this.#stopwatches = new Stopwatches();
    if (this.#chance(0.5)) this.#steer("approve");
  }

  tick(): void {
    this.#nowMs += tickMs;
    for (const board of this.#boards) this.#hear(board);
    const before = this.#upgrade;
    const state = {
      nodes: this.#nodes,
      voters: voters.map((node) => ({ node, isCaughtUp: true, isLeader: node === this.#leader })),
      policy: () => policy,
      timeMs: this.#nowMs,
    };
    const plan = planRestarts({ upgrades: [before], reboots: [] }, state, this.#stopwatches, this.#nowMs);
    this.#upgrade = plan.upgrades[0] ?? before;
    this.#leader = plan.handOverTo ?? this.#leader;
    this.#checkProofs(before);
  }

  /** With a good release, all boards return, and a person gives up a stage whose boards were removed. */
  finish(): UpgradeOutcome {
    const count = (holds: (board: UpgradingBoard) => boolean) => this.#boards.filter(holds).length;
    const killed = count(({ awayTicks }) => awayTicks === Number.POSITIVE_INFINITY);
    const isBehind = ({ name, hasRelease }: UpgradingBoard) => this.#nodes.has(name) && !hasRelease;
    if (this.#flaw === undefined) {
      for (const board of this.#boards) board.awayTicks = 0;
      for (let tick = 0; tick < calmTicksMax && this.#boards.some(isBehind); tick += 1) {
        this.tick();
        this.#steer(this.#upgrade.status.phase === "Stopped" ? "resume" : "approve");
      }
      if (this.#boards.some(isBehind)) this.#violations.push(`it did not end: ${this.#upgrade.status.message}`);
    } else if (this.#boards.some(({ name, hasStarted }) => hasStarted && !canaries.includes(name)))
      this.#violations.push(`a release with the flaw ${this.#flaw} left its stage`);
    const seen = {
      completed: Number(!this.#boards.some(isBehind)),
      goneBack: count(({ hasGoneBack }) => hasGoneBack),
      removed: names.length - this.#nodes.size,
      killed,
    };
    return { violations: this.#violations, seen };
  }

  #hear(board: UpgradingBoard): void {
    const node = this.#nodes.get(board.name);
    if (node === undefined) return;
    const [order] = buildBoardOrders(node, { upgrades: [this.#upgrade], reboots: [], trusts: [] });
    const answer = board.awayTicks === 0 ? board.act(order?.["spec"] as UpgradeOrder | undefined) : undefined;
    const isLinked = board.awayTicks === 0;
    if (!isLinked) {
      board.awayTicks -= 1;
      board.steadyTicks = 0;
    }
    const known = node.metadata.annotations?.[upgradeAnnotation] ?? "{}";
    const report = isLinked ? JSON.stringify({ answers: answer && [answer] }) : known;
    if (report !== known || isLinked !== isNodeReady(node))
      this.#nodes.set(board.name, withReport(node, report, isLinked));
  }

  /** Compares the planner's view with what the boards have really done. */
  #checkProofs(before: Upgrade): void {
    const { stages: now, boards = [], approval } = this.#upgrade.status;
    for (const { name, waitSeconds } of stages) {
      const isPassed = (stage: { name: string; passed?: boolean | undefined }) => stage.name === name && stage.passed;
      if (!now?.some(isPassed) || before.status.stages?.some(isPassed)) continue;
      const members = new Set(boards.filter(({ stage }) => stage === name).map((board) => board.name));
      const hasProof = this.#boards.some(
        (board) => members.has(board.name) && board.hasRelease && board.steadyTicks * tickMs >= waitSeconds * 1_000,
      );
      if (!hasProof) this.#violations.push(`the stage ${name} passed without proof`);
    }
    const isDeserted = now?.[0]?.name === "canary" && !canaries.some((name) => this.#nodes.has(name));
    if (approval !== undefined && isDeserted) this.#violations.push("an approval is open although no canary is left");
  }

  #steer(how: Steering): void {
    const patch = upgradeControlPatch(this.#upgrade, how);
    if (typeof patch !== "string") this.#upgrade = { ...this.#upgrade, spec: { ...this.#upgrade.spec, ...patch.spec } };
  }

  #chance(share: number): boolean {
    return this.#random.next() < share;
  }
}

function withReport(node: Node, report: string, isLinked: boolean): Node {
  return {
    ...node,
    metadata: { ...node.metadata, annotations: { [upgradeAnnotation]: report } },
    status: { ...node.status, conditions: [{ type: "Ready", status: isLinked ? "True" : "Unknown" }] },
  };
}
