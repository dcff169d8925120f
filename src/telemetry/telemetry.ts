/** Publishes the fleet's state from every voter: retained topics while there are readers, and events as they happen. */

import { findCondition } from "#api/meta/condition.ts";
import { parseVoterOnlyRecord } from "#api/rules/voter-only.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { Environment } from "#client/controller.ts";
import { nodeOfVoter } from "#lib/voter-id.ts";
import type { ListedBoard } from "#protocol/telemetry/board-list.ts";
import type { BoardTelemetry, BoardTelemetryCarrier, VoterTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import type { Overview } from "#protocol/telemetry/overview.ts";
import type { TelemetryTopic } from "#protocol/telemetry/topics.ts";
import { verdictText } from "#protocol/telemetry/verdict.ts";
import { type AttentionListener, type Attentions, AttentionWatch } from "./attention/attention-watch.ts";
import type { TroubleView } from "./attention/plan.ts";
import { ProblemAges } from "./attention/problem-ages.ts";
import { BoardStates } from "./availability/board-states.ts";
import { LeaderWatch } from "./availability/leader-watch.ts";
import type { LeaderContext } from "./extension.ts";
import { FleetTopics, type FleetTopicsOptions, nodeTopics } from "./fleet-topics.ts";
import { followEvents } from "./follow-events.ts";
import { listBoards } from "./list-boards.ts";
import { Outlets } from "./outlets.ts";
import { buildOverview } from "./overview.ts";
import { PacedTopics } from "./paced-topics.ts";
import { applicationDiscovery, boardDiscovery, discoveryTopic, fleetDiscovery } from "./topics/discovery.ts";
import { eventNews } from "./topics/event-news.ts";
import { claimTopic } from "./topics/topic-of.ts";
import { createFollow, followObjects } from "./touched-topics.ts";

export interface TelemetryOptions extends Environment, FleetTopicsOptions {
  readonly client: ApiClient;
  readonly boards: BoardTelemetryCarrier;
  readonly voters: VoterTelemetryCarrier;
  /** Calls the listener whenever `facts` may have changed. Returns a function that unsubscribes. */
  readonly onFactsChange: (listener: () => void) => () => void;
}

/** Changes are batched for this long, because a rollout changes a workload many times at once. */
const gatherMs = 50;

const historyEveryMs = 5 * 60_000;

/** Publishes the fleet's topics on its `outlets` until the signal aborts. Create it before the informers run. */
export class Telemetry {
  readonly outlets = new Outlets((begins) => this.#readersChanged(begins));
  readonly #options: TelemetryOptions;
  readonly #signal: AbortSignal;
  readonly #topics: FleetTopics;
  readonly #boards: BoardStates;
  readonly #attention: AttentionWatch;
  readonly #leaders: LeaderWatch;
  readonly #problemAges: ProblemAges;
  readonly #paced: PacedTopics;
  readonly #listeners = new Map<AttentionListener, { readonly isPatient: boolean }>();
  /** The topics to publish, by name, so that a topic with several changes is published once. */
  readonly #due = new Map<string, TelemetryTopic>();
  /** For each board, the monotonic time at which its history was last published. */
  readonly #historyPublished = new Map<string, number>();
  /** Each workload's status and number of running pods at the last check, by topic name. */
  #judged: ReadonlyMap<string, string> = new Map();
  #cancelFlush: (() => void) | undefined;
  #endEvents = () => {};

  constructor(options: TelemetryOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#paced = new PacedTopics(options.clock, (topic) => this.#schedulePublish([topic]));
    this.#leaders = new LeaderWatch(options.clock);
    this.#problemAges = new ProblemAges(
      options.clock,
      () => options.facts().leadership.node === nodeOfVoter(options.self),
    );
    const memory = { leaders: this.#leaders, problemAges: this.#problemAges };
    this.#boards = new BoardStates(
      {
        ...options,
        ...memory,
        onPresence: (node) => this.#presenceChanged(node),
        onTelemetry: (node, telemetry) => this.#onMeasurement(node, telemetry),
        onCopies: (copies) => this.#republishClaims(copies),
        onDownloads: (downloads) =>
          this.#schedulePublish(downloads.map(({ namespace, pod }) => ({ about: "pod", namespace, name: pod }))),
      },
      signal,
    );
    const touch = (touched: Iterable<TelemetryTopic>) => this.#schedulePublish(touched);
    this.#topics = new FleetTopics(
      options,
      { boards: this.#boards, ...memory },
      {
        follow: createFollow(options.informers, touch),
        republish: touch,
      },
    );
    this.#attention = new AttentionWatch({
      clock: options.clock,
      view: () => this.#topics.troubleView(),
      sources: this.#topics.additions,
      onCheck: (view, before, held) => this.#onAttentionChecked(view, before, held),
    });
    followObjects(this.#topics, touch);
    this.#followNodes();
    signal.addEventListener("abort", () => this.#readersChanged(false), { once: true });
  }

  /** Calls `listener` at once and after every change, even without readers. Returns a function that unsubscribes. */
  watchAttention(listener: AttentionListener, { isPatient = false } = {}): () => void {
    this.#listeners.set(listener, { isPatient });
    this.#attention.check();
    return () => {
      this.#listeners.delete(listener);
      this.#readersChanged(false);
    };
  }

  /** Returns the overview for `bramble status`; with `board`, only the entries that concern that board. */
  overview(board: string | undefined): Overview {
    return buildOverview(this.#topics, this.#attention.attentions, board);
  }

  /** Returns the list for `bramble boards list`; for a `board` that is no voter, only its own entry. */
  listBoards(board: string | undefined): ListedBoard[] {
    return listBoards(this.#topics, board);
  }

  /** Starts the work of the extensions that only the leader does. The signal must abort when the term ends. */
  startLeaderWork(
    leader: Pick<LeaderContext, "boardStreams" | "ownApi" | "clientAs" | "fail">,
    signal: AbortSignal,
  ): void {
    const { clock, random, log, fleet } = this.#options;
    const context = { ...leader, clock, random, log, fleet, telemetry: this };
    for (const each of this.#topics.additions) each.lead?.(context, signal);
  }

  get #hasReaders(): boolean {
    return this.outlets.hasReaders && !this.#signal.aborted;
  }

  #followNodes(): void {
    const { nodes, configMaps } = this.#topics.informers;
    configMaps.onChange(({ object }) => {
      if (parseVoterOnlyRecord(object) !== undefined) this.#schedulePublish([{ about: "fleet" }]);
    });
    nodes.onChange(({ type, object: { metadata, status } }) => {
      if (type === "deleted") {
        this.#boards.forget(metadata.name);
        this.#historyPublished.delete(metadata.name);
      } else this.#boards.setReady(metadata.name, findCondition(status.conditions, "Ready"));
      this.#schedulePublish([...nodeTopics(metadata.name), { about: "fleet" }]);
      this.#republishClaims(this.#boards.copyAges(metadata.name));
      this.#schedulePublish(
        Iterator.from(this.#topics.applications.workloadRefs())
          .filter(({ resource }) => resource === "daemonsets" || resource === "projects")
          .map((each) => ({ about: "workload", ...each })),
      );
    });
    const endFacts = this.#options.onFactsChange(() => {
      const lostMs = this.#leaders.see(this.#options.facts().leadership.node);
      if (lostMs !== undefined) this.#boards.doubtChangesSince(lostMs);
      this.#schedulePublish([{ about: "fleet" }]);
      for (const { metadata } of nodes.cache.values())
        this.#schedulePublish([{ about: "node", node: metadata.name, what: "status" }]);
    });
    this.#signal.addEventListener("abort", endFacts, { once: true });
  }

  #presenceChanged(node: string): void {
    this.#schedulePublish([...nodeTopics(node), { about: "fleet" }]);
    this.#schedulePublish(this.#topics.listAdded());
    // Counts and addresses depend on which boards are online.
    this.#schedulePublish(
      Iterator.from(this.#topics.applications.workloadRefs()).map((each) => ({ about: "workload", ...each })),
    );
  }

  #onMeasurement(node: string, telemetry: BoardTelemetry): void {
    for (const each of this.#topics.additions) each.measured?.(node, telemetry);
    const { volumes = [] } = this.#boards.telemetryOf(node) ?? {};
    this.#schedulePublish([
      { about: "node", node, what: "metrics" },
      { about: "node", node, what: "mesh" },
      { about: "node", node, what: "uplink" },
      { about: "node", node, what: "bridges" },
    ]);
    this.#republishClaims(volumes);
    // The history is published rarely: current readers have already received each measurement.
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - (this.#historyPublished.get(node) ?? Number.NEGATIVE_INFINITY) < historyEveryMs) return;
    this.#historyPublished.set(node, nowMs);
    this.#schedulePublish([{ about: "node", node, what: "history" }]);
  }

  #republishClaims(volumes: readonly { readonly volume: string }[]): void {
    for (const { volume } of volumes) {
      const { name, namespace } = this.#topics.informers.volumes.cache.get(volume)?.spec.claimRef ?? {};
      if (name !== undefined) this.#schedulePublish([claimTopic({ name, namespace })]);
    }
  }

  #readersChanged(begins: boolean): void {
    if (this.#hasReaders) {
      if (begins) this.#startPublishing();
      return;
    }
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    this.#due.clear();
    this.#paced.clear();
    this.#judged = new Map();
    this.#endEvents();
    if (this.#listeners.size === 0 || this.#signal.aborted) this.#attention.stop();
  }

  /** Called for new readers. Publishes every topic before it returns. */
  #startPublishing(): void {
    const { client, clock, random, log } = this.#options;
    this.#paced.clear();
    this.#markDue(this.#topics.all());
    this.#attention.check();
    this.#publishDue();
    this.#endEvents();
    const ending = new AbortController();
    this.#endEvents = () => ending.abort(new Error("the last reader has left"));
    void followEvents(
      client,
      { clock, random, log },
      (event) => {
        const topic = this.#topics.topicName({ about: "event", namespace: event.metadata.namespace ?? "" });
        this.outlets.publish(topic, JSON.stringify(eventNews(event)));
      },
      ending.signal,
    );
  }

  #onAttentionChecked(view: TroubleView, before: Attentions, held: Attentions): void {
    const { attentions } = this.#attention;
    this.#problemAges.update(attentions);
    for (const listener of this.#listeners.keys()) listener(attentions, view, held);
    if (!this.#hasReaders) return;
    this.#markDue([...before.keys(), ...attentions.keys()].map((id) => ({ about: "attention", id })));
    this.#markDue([{ about: "fleet" }]);
    // Publish each application whose verdict has changed. Time alone, or a CronJob's run, can change it.
    const judged = new Map<string, string>();
    for (const { resource, namespace, name, verdict, running } of [...view.applications, ...(view.projects ?? [])]) {
      const topic = { about: "workload", resource, namespace, name } as const;
      const key = this.#topics.topicName(topic);
      const text = `${running} ${verdictText(verdict)} ${verdict.since}`;
      if (this.#judged.get(key) !== text) this.#markDue([topic]);
      judged.set(key, text);
    }
    this.#judged = judged;
    this.#publishDue();
  }

  #schedulePublish(touched: Iterable<TelemetryTopic>): void {
    if (this.#signal.aborted) return;
    const isPatient = !this.#hasReaders && this.#listeners.values().every((each) => each.isPatient);
    if (this.#listeners.size > 0 || this.#hasReaders) this.#attention.scheduleCheck(isPatient);
    if (!this.#hasReaders) return;
    this.#markDue(touched);
    this.#cancelFlush ??= this.#options.clock.after(gatherMs, () => this.#publishDue());
  }

  #markDue(topics: Iterable<TelemetryTopic>): void {
    for (const topic of topics) this.#due.set(this.#topics.topicName(topic), topic);
  }

  #publishDue(): void {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    const payloadOf = this.#topics.createPayloadLookup(this.#attention.attentions);
    for (const [name, topic] of this.#due) {
      if (this.#paced.putOff(name)) continue;
      const payload = payloadOf(topic);
      this.#paced.notePublished(name, topic, payload ?? "");
      this.outlets.retain(name, payload);
      this.#publishDiscovery(topic, payload !== undefined);
    }
    this.#due.clear();
  }

  /** Publishes the Home Assistant discovery message for a topic's device. */
  #publishDiscovery(topic: TelemetryTopic, exists: boolean): void {
    const { fleet, version } = this.#options;
    const { nodes } = this.#topics.informers;
    if (topic.about === "fleetAvailability") {
      this.outlets.publishDiscovery(discoveryTopic(fleet), () => fleetDiscovery(fleet, version));
    } else if (topic.about === "node" && topic.what === "metrics") {
      const name = discoveryTopic(fleet, topic.node);
      const node = nodes.cache.get(topic.node);
      const metrics = this.#boards.telemetryOf(topic.node)?.metrics;
      if (node === undefined) this.outlets.retain(name, "");
      else
        this.outlets.publishDiscovery(name, ({ hasWill }) =>
          boardDiscovery(fleet, version, node, { metrics, hasWill }),
        );
    } else if (topic.about === "workload" && topic.resource !== "jobs" && topic.resource !== "projects") {
      // Jobs are short-lived, and Home Assistant would keep a history of each. A Project's services are announced.
      if (exists)
        this.outlets.publishDiscovery(discoveryTopic(fleet, topic), () =>
          applicationDiscovery(fleet, version, topic, this.#topics.applications.listUpdatedContainers(topic)),
        );
      else this.outlets.removeDiscovery(discoveryTopic(fleet, topic));
    }
  }
}
