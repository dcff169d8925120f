/** Simulated boards under the real planner of upgrades and reboots, with late messages and changing leaders. */

import { expect } from "vitest";
import type { Node } from "#api/kinds/node.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isKubeletBefore } from "#api/release-version.ts";
import type { Resource } from "#api/resource.ts";
import { outdatedReasons } from "#api/rules/outdated-board.ts";
import { type RolloutPolicy, rolloutPolicyResource } from "#capabilities/rollouts/contract/rollout-policy.ts";
import { generateKey, parseSecretKey, type SecretKey, signContent } from "#capabilities/upgrades/board/minisign.ts";
import { upgradeAnnotation } from "#capabilities/upgrades/contract/board-report.ts";
import { type Reboot, rebootResource } from "#capabilities/upgrades/contract/reboot.ts";
import {
  type KeyChange,
  type ReleaseTrust,
  releaseTrustResource,
} from "#capabilities/upgrades/contract/release-trust.ts";
import { type Steering, upgradeControlPatch } from "#capabilities/upgrades/contract/steering.ts";
import { type Upgrade, upgradeResource } from "#capabilities/upgrades/contract/upgrade.ts";
import { buildBoardOrders, fileToKeep } from "#capabilities/upgrades/leader/board-orders.ts";
import { planRestarts } from "#capabilities/upgrades/leader/plan-restarts.ts";
import { type Random, seededRandom } from "#lib/random.ts";
import { Stopwatches } from "#lib/stopwatches.ts";
import { makeNode } from "#test/support/client/objects.ts";
import { type Flaw, SimulatedBoard } from "./simulated-board.ts";

export const newKey = () => parseSecretKey(generateKey().secretFile);
export const ownerKey = newKey();

export function keyChange(serial: number, key: SecretKey, signer?: SecretKey): KeyChange {
  const list = JSON.stringify({ serial, keys: [key.publicKey.text] });
  return { list, signature: signer && signContent(Buffer.from(list), signer, "keys") };
}

const files = [
  { name: "for-arm64", kind: "program", architecture: "arm64" },
  { name: "for-amd64", kind: "program", architecture: "amd64" },
  { name: "for-pi-4", kind: "system", compatible: "pi-4" },
].map((file, index) => ({ ...file, size: 100e6, sha256: `${index}`.repeat(64) }));

/** The fields of an Upgrade's spec that describe a release. */
export function signedRelease(version: string, key = ownerKey) {
  const list = JSON.stringify({ version, files });
  const carried = files.map(({ name, sha256 }) => {
    const blob = { digest: `sha256:${sha256}`, size: 1 };
    return { name, architecture: "any", ...blob, layer: { ...blob, diffID: blob.digest } };
  });
  return { version, list, signature: signContent(Buffer.from(list), key, version), files: carried, receivedBy: "v1" };
}

export interface Restart {
  readonly board: string;
  readonly why: "upgrade" | "reboot";
  readonly atMs: number;
  readonly wasLeader: boolean;
}

export class SimulatedFleet {
  /** Thursday, 1 January 1970, 00:00. */
  nowMs = 0;
  isClockTrusted = true;
  readonly random: Random;
  /** `v1`… vote, `p1`… do not. */
  boards: readonly SimulatedBoard[];
  leader = "v1";
  /** Boards with an older release are outdated. */
  previousVersion = "1.0.0";
  readonly flaws = new Map<string, Flaw>();
  readonly restarts: Restart[] = [];
  /** Voters without a Node, and whether they answer. */
  readonly voterOnly = new Map<string, boolean>();
  readonly labels = new Map<string, Record<string, string>>();
  upgrades: readonly Upgrade[] = [];
  reboots: readonly Reboot[] = [];
  trust: ReleaseTrust = this.#object(releaseTrustResource, "fleet", { changes: [keyChange(1, ownerKey)] });
  #policy: RolloutPolicy | undefined;
  #stopwatches = new Stopwatches();
  readonly #nodes = new Map<string, Node>();
  readonly #heard = new Map<string, { readonly atMs: number; readonly text: string }>();
  readonly #forbidden: (readonly Restart[])[] = [];
  readonly #blank = makeNode("blank");

  constructor(voters: number, plain: number, seed = 1) {
    const named = (letter: string, length: number) => Array.from({ length }, (_, index) => `${letter}${index + 1}`);
    this.random = seededRandom(seed);
    this.boards = [...named("v", voters), ...named("p", plain)].map((name) => new SimulatedBoard(name, this));
  }

  get status(): Upgrade["status"] {
    return this.upgrades[0]?.status ?? {};
  }

  get versions(): string {
    return this.boards.map(({ installed }) => installed.running).join(" ");
  }

  board(name: string): SimulatedBoard {
    return this.boards.find((board) => board.name === name) ?? expect.unreachable(`no board ${name}`);
  }

  remove(name: string): void {
    this.boards = this.boards.filter((board) => board.name !== name);
    this.#nodes.delete(name);
  }

  flawOf(version: string): Flaw | undefined {
    return this.flaws.get(version);
  }

  /** Only notes what is forbidden: the board would take an exception for a failure of its slots. */
  onRestart({ name }: SimulatedBoard, why: Restart["why"]): void {
    const restart = { board: name, why, atMs: this.nowMs, wasLeader: this.leader === name };
    const busy = this.boards
      .filter(({ isRestarting }) => isRestarting)
      .flatMap((other) => this.restarts.findLast(({ board }) => board === other.name) ?? []);
    const goesAlone = [restart, ...busy].some((each) => each.why === "reboot" || isVoter(each.board));
    const quarter = Math.floor(this.boards.filter((each) => !isVoter(each.name)).length / 4);
    if (busy.length >= (goesAlone ? 1 : Math.max(1, quarter))) this.#forbidden.push([restart, ...busy]);
    this.restarts.push(restart);
  }

  setPolicy(spec: object): void {
    this.#policy = this.#object(rolloutPolicyResource, "careful", spec);
  }

  deletePolicy(): void {
    this.#policy = undefined;
  }

  upgrade(spec: object, name = "fleet"): void {
    this.upgrades = [
      this.#object(upgradeResource, name, { ...signedRelease("1.1.0"), policy: this.#policy?.metadata.name, ...spec }),
    ];
  }

  reboot(spec: object): void {
    this.reboots = [...this.reboots, this.#object(rebootResource, `r${this.reboots.length}`, spec)];
  }

  /** Does nothing where the command would refuse. */
  steer(how: Steering, skip?: readonly string[], evenIfBusy?: readonly string[]): void {
    this.upgrades = this.upgrades.map((upgrade) => {
      const patch = upgradeControlPatch(upgrade, how, skip, evenIfBusy);
      return typeof patch === "string" ? upgrade : { ...upgrade, spec: { ...upgrade.spec, ...patch.spec } };
    });
  }

  elect(voter: string): void {
    this.leader = voter;
    this.#stopwatches = new Stopwatches();
  }

  async run(seconds: number): Promise<void> {
    for (let left = seconds; left > 0; left -= 1) await this.#tick();
  }

  /** For at least one second. */
  async until(holds: () => boolean, secondsMax = 7_200): Promise<void> {
    for (let left = secondsMax; left > 0; left -= 1) {
      await this.#tick();
      if (holds()) return;
    }
    expect.unreachable(
      `not within ${secondsMax} s: ${JSON.stringify([this.status, this.reboots.map(({ status }) => status)])}`,
    );
  }

  untilPhase(phase: Upgrade["status"]["phase"], secondsMax?: number): Promise<void> {
    return this.until(() => this.status.phase === phase, secondsMax);
  }

  async #tick(): Promise<void> {
    this.nowMs += 1_000;
    for (const board of this.boards) await board.tick();
    if (this.#forbidden.length > 0) expect.unreachable(`restarts at the same time: ${JSON.stringify(this.#forbidden)}`);
    const voters = this.boards.filter(({ name }) => isVoter(name));
    const present = voters.filter(({ isConnected }) => isConnected);
    const votes = present.length + [...this.voterOnly.values()].filter(Boolean).length;
    if (2 * votes <= voters.length + this.voterOnly.size) return;
    if (!present.some(({ name }) => name === this.leader))
      this.elect(present[this.random.below(present.length)]?.name ?? "");
    for (const board of this.boards) this.#hear(board);
    const all = [...voters.map(({ name, isConnected }) => [name, isConnected] as const), ...this.voterOnly];
    const state = {
      nodes: this.#nodes,
      voters: all.map(([node, isCaughtUp]) => ({ node, isCaughtUp, isLeader: node === this.leader })),
      policy: () => this.#policy,
      timeMs: this.isClockTrusted ? this.nowMs : undefined,
    };
    const plan = planRestarts(this, state, this.#stopwatches, this.nowMs);
    ({ upgrades: this.upgrades, reboots: this.reboots } = plan);
    if (plan.handOverTo !== undefined) this.elect(plan.handOverTo);
    for (const board of this.boards) this.#tell(board);
  }

  #isLate(): boolean {
    return this.random.below(3) === 0;
  }

  /** A board counts as away a few seconds after it was last heard. */
  #hear(board: SimulatedBoard): void {
    const { name, isConnected, boots, architecture, installed } = board;
    const last = this.#heard.get(name);
    const known = this.#nodes.get(name);
    if (known && !isConnected && this.nowMs - (last?.atMs ?? 0) > 5_000 && last?.text !== "") {
      this.#nodes.set(name, {
        ...known,
        status: { ...known.status, conditions: [{ type: "Ready", status: "Unknown" }] },
      });
      this.#heard.set(name, { atMs: 0, text: "" });
    }
    if (known && (!isConnected || this.#isLate())) return;
    const report = JSON.stringify(board.report);
    const text = `${report} ${board.isReady} ${boots} ${installed.running}`;
    this.#heard.set(name, { atMs: this.nowMs, text });
    if (text === last?.text) return;
    const { metadata, status } = this.#blank;
    const kubeletVersion = `v1.34.0+bramble.${installed.running}`;
    this.#nodes.set(name, {
      ...this.#blank,
      metadata: {
        ...metadata,
        name,
        labels: this.labels.get(name) ?? {},
        annotations: { [upgradeAnnotation]: report },
      },
      status: {
        ...status,
        ...(!board.isReady && { conditions: [{ type: "Ready", status: "False" }] }),
        ...(isKubeletBefore(kubeletVersion, this.previousVersion) && {
          conditions: [{ type: "Ready", status: "Unknown", reason: outdatedReasons.ready }],
        }),
        nodeInfo: { ...status.nodeInfo, architecture, kubeletVersion, bootID: `boot-${boots}` },
      },
    });
  }

  #tell(board: SimulatedBoard): void {
    const node = this.#nodes.get(board.name);
    if (node === undefined || !board.isConnected || this.#isLate()) return;
    board.slice = buildBoardOrders(node, { upgrades: this.upgrades, reboots: this.reboots, trusts: [this.trust] });
    board.isInStep = true;
    const file = this.upgrades[0] && fileToKeep(this.upgrades[0], board.name);
    if (file !== undefined && this.random.below(5) === 0) board.blobs.add(file.layer.digest);
  }

  #object<T extends ApiObject>({ kind, schema }: Resource<T>, name: string, spec: object): T {
    return schema.parse({ apiVersion: "bramble.io/v1", kind, metadata: { name, uid: `${name}-${this.nowMs}` }, spec });
  }
}

const isVoter = (board: string) => board.startsWith("v");
