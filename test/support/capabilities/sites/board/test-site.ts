/** Three boards with real agents and decisions, simulated engines, and one clock. b1 holds the pod, b2 is its standby. */
import { label } from "#agent/pod/observed-pod.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { sitesExtension } from "#capabilities/sites/board/agent-extension.ts";
import type { OpenDecisions, SiteNetwork } from "#capabilities/sites/board/decision/ports.ts";
import { SiteDecisions } from "#capabilities/sites/board/decision/site-decisions.ts";
import { standbyReport } from "#capabilities/sites/contract/standby-report.ts";
import { seededRandom } from "#lib/random.ts";
import { apiObject } from "#protocol/board-link.ts";
import { podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { makePolicy, makeService } from "#test/support/client/objects.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";

const names = ["b1", "b2", "b3"] as const;
type Name = (typeof names)[number];

const labels = { app: "web" };
const nodes = names.map((name, index) => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name },
  spec: { podCIDR: `10.42.${index + 1}.0/24` },
}));

/** The pod `web`. Its liveness probe fails on request, and its `preStop` hook then uses up its hour of grace. */
export function buildWebPod(nodeName: string, spec: object = {}) {
  const container = {
    name: "main",
    image: "web:1",
    livenessProbe: { exec: { command: ["probe"] }, periodSeconds: 1, failureThreshold: 1 },
    lifecycle: { preStop: { exec: { command: ["hang"] } } },
  };
  const usual = { nodeName, containers: [container], terminationGracePeriodSeconds: 3_600 };
  return podObject("web", { ...usual, ...spec }, { labels });
}

export function buildOrder(spec: object = {}) {
  return {
    apiVersion: "bramble.io/v1",
    kind: "Standby",
    metadata: { name: "web", namespace: "default" },
    spec: { podUid: "uid-web", epoch: 1, holder: "b1", standby: "b2", deciders: names, ...spec },
    pod: { labels, ports: [], podIP: "10.42.1.2" },
  };
}

function buildClaim(path: string) {
  const metadata = { name: "data", namespace: "default" };
  return [
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { volumeName: "data" } },
    {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: "data" },
      spec: { local: { path }, claimRef: metadata },
    },
  ];
}

const endpointSlice = {
  apiVersion: "discovery.k8s.io/v1",
  kind: "EndpointSlice",
  metadata: {
    name: "web",
    namespace: "default",
    resourceVersion: "1",
    labels: { "kubernetes.io/service-name": "web" },
  },
  addressType: "IPv4",
  ports: [{ name: "", port: 80 }],
  endpoints: [{ addresses: ["10.42.1.2"], nodeName: "b1" }],
};

class SiteBoard {
  readonly board: TestBoard;
  readonly engine: SimulatedRuntime;
  decisions: SiteDecisions | undefined;
  recordText: string | undefined;
  isCutOff = false;

  constructor(board: TestBoard, engine: SimulatedRuntime) {
    this.board = board;
    this.engine = engine;
  }

  /** The ids of the running containers of `web`, including its sandbox. */
  get running(): string[] {
    const isWeb = (labels: Readonly<Record<string, string>>) => labels[label.uid] === "uid-web";
    return this.engine.containers
      .filter(({ state, labels }) => state === "running" && isWeb(labels))
      .map(({ id }) => id);
  }

  get readyEndpoints(): string[] | undefined {
    const service = this.board.services.flatMap(({ upserts }) => upserts).at(-1);
    return service?.endpoints.filter(({ ready }) => ready).map(({ address }) => address);
  }

  get report() {
    const metadata = Object(this.board.voter.nodes.at(-1)).metadata ?? {};
    return standbyReport.read({ metadata }).value?.[0];
  }
}

export class TestSite implements AsyncDisposable {
  readonly clock = new VirtualClock();
  readonly #boards = new Map<string, SiteBoard>();
  /** The boards to which the registry refuses the image. */
  readonly withoutImage = new Set<string>();
  /** The boards on which the pod's liveness probe fails. */
  readonly failingProbes = new Set<string>();
  hasHookBegun = false;

  /** `spec` replaces or adds fields of the pod. Both of its boards get the claim `data`, which `spec` may use. */
  async start(spec: object = {}): Promise<void> {
    for (const name of names) await this.#addBoard(name);
    for (const { board } of [this.get("b1"), this.get("b2")])
      board.voter.put(buildWebPod("b1", spec), ...buildClaim(board.dataDir));
    const policy = makePolicy("inbox", {
      podSelector: {},
      ingress: [{ from: [{ podSelector: { matchLabels: labels } }] }],
    });
    this.get("b3").board.voter.put(policy);
    for (const { board } of this.#boards.values()) {
      await board.startAgent();
      board.voter.connect();
    }
  }

  get(name: Name): SiteBoard {
    const found = this.#boards.get(name);
    if (found === undefined) throw new Error("the site has not started");
    return found;
  }

  cutUplink(): void {
    for (const { board } of this.#boards.values()) board.voter.disconnect();
  }

  /** Lets time pass in small steps until `check` holds. Throws if the pod runs on two boards meanwhile. */
  async advanceUntil(what: string, check: () => boolean): Promise<void> {
    let hasRunTwice = false;
    const runsTwice = () => this.get("b1").running.length > 0 && this.get("b2").running.length > 0;
    await eventually(what, async () => {
      hasRunTwice ||= runsTwice();
      await passTime(this.clock, 250);
      hasRunTwice ||= runsTwice();
      return check();
    });
    if (hasRunTwice) throw new Error(`the pod has run twice before this: ${what}`);
  }

  /** Lets minutes pass quickly. */
  async advanceTo(monotonicMs: number): Promise<void> {
    await passTime(this.clock, monotonicMs - this.clock.monotonicMs(), 250);
  }

  async advanceDuring(what: string, work: Promise<void>): Promise<void> {
    let isOver = false;
    await Promise.all([work.finally(() => (isOver = true)), this.advanceUntil(what, () => isOver)]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { board } of this.#boards.values()) await this.advanceDuring("the board is removed", board.remove());
  }

  async #addBoard(node: Name): Promise<void> {
    const { clock } = this;
    const engine: SimulatedRuntime = new SimulatedRuntime({
      clock,
      registry: () => !this.withoutImage.has(node),
      exec: async (_, [program]) => {
        if (program === "probe") return { exitCode: this.failingProbes.has(node) ? 1 : 0, output: "" };
        this.hasHookBegun = true;
        await eventually("the container has ended", () => own.running.length === 0);
        return { exitCode: 137, output: "" };
      },
    });
    const board = await TestBoard.make(engine, clock);
    const own = new SiteBoard(board, engine);
    this.#boards.set(node, own);
    const openDecisions = async ({ onChange }: { readonly onChange: () => void }) =>
      this.#openDecisions(node, onChange);
    const options = { claims: undefined, lacksLeader: () => false, openDecisions };
    board.options = { node, furtherExtensions: [(host) => sitesExtension(host, options)] };
    board.voter.put(...nodes, buildOrder());
    const upserts = [makeService("web"), endpointSlice].map((object) => apiObject.parse(object));
    board.store.keepFleet({ upserts, removes: [] });
    await board.store.writeFleet();
  }

  #openDecisions(node: Name, onChange: () => void): OpenDecisions {
    const { clock } = this;
    const own = this.get(node);
    const isReached = (other: string) => !own.isCutOff && this.#boards.get(other)?.isCutOff === false;
    const network: SiteNetwork = {
      ask: (other, question, done) =>
        void clock.after(1, () =>
          done(isReached(other) ? (this.#boards.get(other)?.decisions?.reply(node, question) ?? "refused") : "failed"),
        ),
      probe: (other, done) => void clock.after(1, () => done(isReached(other))),
      hasLan: () => true,
    };
    const write = (text: string, done: () => void) => {
      own.recordText = text;
      clock.after(1, done);
    };
    const file = { text: own.recordText, write };
    const site = new SiteDecisions({
      node,
      clock,
      random: seededRandom(clock.monotonicMs()),
      network,
      file,
      onChange: () => queueMicrotask(onChange),
    });
    own.decisions = site;
    return {
      get decisions() {
        return site.decisions;
      },
      update: (pods) => site.update(pods),
      announceStop: (endedPods) => new Promise((resolve) => site.announceStop(endedPods, resolve)),
      async stop() {
        own.decisions = undefined;
        site.stop();
      },
    };
  }
}
