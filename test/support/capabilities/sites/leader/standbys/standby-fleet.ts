/** A real API, controllers and slices, with simulated boards that confirm their orders and report takeovers on request. */
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import type { AnyResource } from "#api/resource.ts";
import { type Standby, standbyResource } from "#capabilities/sites/contract/standby.ts";
import { standbyAnnotation } from "#capabilities/sites/contract/standby-annotation.ts";
import { standbyOrderKind, standbyOrderSchema } from "#capabilities/sites/contract/standby-order.ts";
import { type StandbyReportEntry, standbyReport } from "#capabilities/sites/contract/standby-report.ts";
import type { WorkloadCondition } from "#capabilities/sites/leader/standbys/workload-conditions.ts";
import type { SimulatedBoard } from "#test/support/boards/simulated-board.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

export const web = { name: "web", namespace: "default" };
const kinds = { Deployment: deploymentResource, StatefulSet: statefulSetResource };
const stepMs = 250;

export class StandbyFleet {
  /** Changes that each board makes to its reports. */
  readonly amendments = new Map<string, (entry: StandbyReportEntry) => StandbyReportEntry>();
  readonly small: SmallFleet;
  readonly resource: AnyResource;
  readonly #reported = new Map<string, string>();

  private constructor(small: SmallFleet, resource: AnyResource) {
    this.small = small;
    this.resource = resource;
  }

  /** The boards `barn` form a site, and are the only ones with the label `cows`. `b9` is at home. */
  static async start(barn: readonly string[], kind: keyof typeof kinds = "Deployment"): Promise<StandbyFleet> {
    const fleet = new StandbyFleet(await SmallFleet.start([...barn, "b9"]), kinds[kind]);
    const { client } = fleet.small;
    const countReady = async () => (await client.list(nodeResource)).items.filter(isNodeReady).length;
    await fleet.until("the boards are Ready", async () => (await countReady()) === barn.length + 1);
    for (const name of barn)
      await client.mergePatch(
        nodeResource,
        { name },
        { metadata: { labels: { "bramble.io/site": "barn", cows: "y" } } },
      );
    return fleet;
  }

  /** Creates the workload `web`, which prefers the barn. Its pod asks for most of a board's memory. */
  async create(podSpec: object = {}): Promise<void> {
    const { kind, schema } = this.resource;
    const labels = { app: "web" };
    const preference = { matchExpressions: [{ key: "cows", operator: "Exists" }] };
    const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] };
    const container = {
      name: "main",
      image: "v1",
      envFrom: [{ secretRef: { name: "key" } }],
      resources: { requests: { memory: "600Mi" } },
    };
    const template = {
      metadata: { labels },
      spec: { affinity: { nodeAffinity }, containers: [container], ...podSpec },
    };
    const metadata = { ...web, annotations: { [standbyAnnotation]: "1" } };
    const spec = { selector: { matchLabels: labels }, template };
    const secret = { metadata: { name: "key" }, stringData: { key: "first" } };
    await this.small.test.send("POST", "/api/v1/namespaces/default/secrets", secret);
    await this.small.client.create(this.resource, schema.parse({ apiVersion: "apps/v1", kind, metadata, spec }));
  }

  board(name: string | undefined): SimulatedBoard {
    const board = this.small.boards.get(name ?? "");
    if (board === undefined) throw new Error(`the fleet has no board ${name}`);
    return board;
  }

  async pods(): Promise<readonly Pod[]> {
    return (await this.small.client.list(podResource)).items;
  }

  async orders(): Promise<readonly Standby[]> {
    return (await this.small.client.list(standbyResource)).items;
  }

  async condition(type = "StandbyReady"): Promise<WorkloadCondition | undefined> {
    const workload = await this.small.client.get(this.resource, web);
    return findCondition((workload as { status?: { conditions?: WorkloadCondition[] } }).status?.conditions, type);
  }

  /** Waits until the condition `StandbyReady` has this reason, and returns the first Standby. */
  async reaches(reason: string): Promise<Standby> {
    await this.until(`the reason is ${reason}`, async () => (await this.condition())?.reason === reason);
    const [order] = await this.orders();
    if (order === undefined) throw new Error("no pod has a Standby");
    return order;
  }

  /** Makes the boards report that the order's standby runs the pod. */
  takeOver({ spec }: Standby, boards: readonly (string | undefined)[]): void {
    const taken = { holder: spec.standby ?? "", since: "2026-03-04T05:06:07Z" };
    for (const board of boards)
      this.amendments.set(board ?? "", (entry) => (entry.epoch === spec.epoch ? { ...entry, ...taken } : entry));
  }

  unplug(boards: readonly (string | undefined)[]): void {
    for (const name of boards) this.board(name).cable.unplug();
  }

  plug(boards: readonly (string | undefined)[]): void {
    for (const name of boards) this.board(name).cable.plugInto(this.small.socket);
  }

  async until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    for (let passedMs = 0; !(await condition()); passedMs += stepMs) {
      if (passedMs > 200_000) throw new Error(`never happened: ${what}`);
      await this.pass(stepMs);
    }
  }

  async pass(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += stepMs) {
      for (const [name, board] of this.small.boards) this.#report(name, board);
      this.small.test.clock.advance(stepMs - 40);
      await this.small.pass(40);
    }
  }

  #report(name: string, board: SimulatedBoard): void {
    const amend = this.amendments.get(name) ?? ((entry: StandbyReportEntry) => entry);
    const orders = Array.from(board.slice.values()).filter(({ kind }) => kind === standbyOrderKind);
    const entries = orders.map((object) => {
      const { podUid, epoch, holder } = standbyOrderSchema.parse(object).spec;
      return amend({ podUid, epoch, holder });
    });
    const text = standbyReport.text(entries);
    if (text !== (this.#reported.get(name) ?? "[]")) board.reportNode({}, standbyReport.entry(entries));
    this.#reported.set(name, text);
  }
}
