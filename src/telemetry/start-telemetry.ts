/** Publishes the fleet's state from every voter: retained topics while there are readers, and events as they happen. */
import { findCondition } from "../api/meta/condition.ts";
import type { ApiClient } from "../client/api-client.ts";
import type { Environment } from "../client/controller.ts";
import type { Informer } from "../client/informer.ts";
import type { BoardTelemetryCarrier, VoterTelemetryCarrier } from "../protocol/telemetry/carriers.ts";
import type { TelemetryTopic } from "../protocol/telemetry/topics.ts";
import { AttentionWatch } from "./attention/attention-watch.ts";
import { BoardStates } from "./availability/board-states.ts";
import { FleetTopics, type FleetTopicsOptions, nodeTopics, place, scaledResource, workloads } from "./fleet-topics.ts";
import { followEvents } from "./follow-events.ts";
import type { TelemetryOutlet } from "./ports.ts";
import { discoveryMessage, discoveryTopic } from "./topics/discovery.ts";
import { eventNews } from "./topics/event-news.ts";
import { podOwner } from "./topics/pod.ts";

export interface TelemetryOptions extends Environment, FleetTopicsOptions {
  /** This voter's id. */
  readonly self: string;
  readonly client: ApiClient;
  readonly outlet: TelemetryOutlet;
  readonly boards: BoardTelemetryCarrier;
  readonly voters: VoterTelemetryCarrier;
  /** Whether boards are shown to Home Assistant; where not, what was shown there before is taken back. */
  readonly homeAssistant: boolean;
  /** Calls back whenever `facts` may answer differently. Returns a function that unsubscribes. */
  readonly onFactsChange: (listener: () => void) => () => void;
}

/** Changes are gathered for so long: a rollout touches a workload many times at once. */
const gatherMs = 50;

const historySeconds = 5 * 60;

interface Named {
  readonly metadata: { readonly name: string; readonly namespace?: string | undefined };
}

/** Must be called before the informers run. Publishes until the signal aborts. */
export function startTelemetry(options: TelemetryOptions, signal: AbortSignal): void {
  new Telemetry(options, signal).start();
}

class Telemetry {
  readonly #options: TelemetryOptions;
  readonly #signal: AbortSignal;
  readonly #topics: FleetTopics;
  readonly #boards: BoardStates;
  readonly #attention: AttentionWatch;
  /** By name, so that a topic that was touched several times is published once. */
  readonly #due = new Map<string, TelemetryTopic>();
  /** The second up to which the history of each board is published. */
  readonly #historyPublished = new Map<string, number>();
  #cancelFlush: (() => void) | undefined;
  #endEvents = () => {};

  constructor(options: TelemetryOptions, signal: AbortSignal) {
    const { outlet, clock } = options;
    this.#options = options;
    this.#signal = signal;
    this.#topics = new FleetTopics(options, () => this.#boards);
    this.#boards = new BoardStates(
      {
        ...options,
        onPresence: (board) => this.#touchNode(board),
        onTelemetry: (node) => {
          this.#touch({ about: "node", node, what: "metrics" }, { about: "node", node, what: "mesh" });
          this.#touchHistory(node);
          this.#discover(node);
        },
      },
      signal,
    );
    this.#attention = new AttentionWatch({
      clock,
      view: () => this.#troubleView(),
      publish: (id, attention) =>
        outlet.retain(this.#topics.name({ about: "attention", id }), attention && JSON.stringify(attention)),
    });
  }

  start(): void {
    const { outlet, onFactsChange } = this.#options;
    this.#followObjects();
    const endFacts = onFactsChange(() => {
      this.#touch({ about: "fleet" });
      for (const { metadata } of this.#topics.informers.nodes.cache.values()) {
        this.#touch({ about: "node", node: metadata.name, what: "status" });
      }
    });
    outlet.onReadersChange((hasReaders) => {
      if (hasReaders && !this.#signal.aborted) this.#begin();
      else this.#pause();
    });
    this.#signal.addEventListener(
      "abort",
      () => {
        this.#pause();
        endFacts();
      },
      { once: true },
    );
  }

  #followObjects(): void {
    const { nodes, pods, claims, volumes, storageClasses, autoscalers } = this.#topics.informers;
    nodes.onChange(({ type, object: { metadata, status } }) => {
      if (type === "deleted") {
        this.#boards.forget(metadata.name);
        this.#historyPublished.delete(metadata.name);
      } else this.#boards.setReady(metadata.name, findCondition(status.conditions, "Ready")?.status);
      this.#touchNode(metadata.name);
      this.#discover(metadata.name);
    });
    pods.onChange(({ object: pod }) => {
      this.#touch({ about: "pod", ...place(pod.metadata) }, { about: "fleet" });
      const owner = podOwner(pod);
      if (owner !== undefined) {
        this.#touch({ about: "workload", namespace: pod.metadata.namespace ?? "", ...owner });
      }
    });
    claims.onChange(({ object }) => this.#touch({ about: "claim", ...place(object.metadata) }));
    storageClasses.onChange(() => {
      for (const { metadata } of claims.cache.values()) this.#touch({ about: "claim", ...place(metadata) });
    });
    volumes.onChange(({ object: { spec } }) => {
      const { name, namespace } = spec.claimRef ?? {};
      if (name !== undefined) this.#touch({ about: "claim", ...place({ name, namespace }) });
    });
    autoscalers.onChange((change) => {
      // The target may have changed.
      for (const { metadata, spec } of change.type === "updated" ? [change.old, change.object] : [change.object]) {
        const { kind, name } = spec.scaleTargetRef;
        const resource = scaledResource(kind);
        if (resource !== undefined) this.#touch({ about: "workload", resource, ...place({ ...metadata, name }) });
      }
    });
    for (const resource of workloads) {
      const informer: Informer<Named> = this.#topics.informers[resource];
      informer.onChange(({ object }) => this.#touch({ about: "workload", resource, ...place(object.metadata) }));
    }
  }

  /** There are readers: publishes every topic before it returns. */
  #begin(): void {
    const { client, outlet, homeAssistant: _, ...environment } = this.#options;
    for (const topic of this.#topics.all()) this.#due.set(this.#topics.name(topic), topic);
    this.#flush();
    this.#attention.look();
    for (const { metadata } of this.#topics.informers.nodes.cache.values()) this.#discover(metadata.name);
    this.#endEvents();
    const ending = new AbortController();
    this.#endEvents = () => ending.abort(new Error("the last reader has left"));
    void followEvents(
      client,
      environment,
      (event) => {
        const topic = this.#topics.name({ about: "event", namespace: event.metadata.namespace ?? "" });
        outlet.publish(topic, JSON.stringify(eventNews(event)));
      },
      ending.signal,
    );
  }

  #pause(): void {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    this.#due.clear();
    this.#attention.stop();
    this.#endEvents();
  }

  #touch(...touched: readonly TelemetryTopic[]): void {
    const { outlet, clock } = this.#options;
    if (!outlet.hasReaders || this.#signal.aborted) return;
    for (const topic of touched) this.#due.set(this.#topics.name(topic), topic);
    this.#attention.touch();
    this.#cancelFlush ??= clock.after(gatherMs, () => this.#flush());
  }

  /** Seldom: those who listen have heard each measurement as it came. */
  #touchHistory(node: string): void {
    const samples = this.#boards.telemetry(node)?.history?.samples ?? [];
    const last = samples.at(-1)?.[0] ?? 0;
    const published = this.#historyPublished.get(node) ?? 0;
    if (last - published < historySeconds) return;
    this.#historyPublished.set(node, last);
    this.#touch({ about: "node", node, what: "history" });
  }

  #touchNode(node: string): void {
    this.#touch(...nodeTopics(node), { about: "fleet" });
    for (const { metadata } of this.#topics.informers.daemonsets.cache.values()) {
      this.#touch({ about: "workload", resource: "daemonsets", ...place(metadata) });
    }
  }

  #flush(): void {
    this.#cancelFlush = undefined;
    const view = this.#topics.view();
    for (const [name, topic] of this.#due) this.#options.outlet.retain(name, this.#topics.payload(topic, view));
    this.#due.clear();
  }

  #discover(name: string): void {
    const { outlet, homeAssistant, fleet, version } = this.#options;
    if (!outlet.hasReaders || this.#signal.aborted) return;
    const node = this.#topics.informers.nodes.cache.get(name);
    const message =
      node !== undefined && homeAssistant
        ? JSON.stringify(discoveryMessage(fleet, version, node, this.#boards.telemetry(name)?.metrics))
        : "";
    outlet.retain(discoveryTopic(fleet, name), message);
  }

  #troubleView() {
    const { pods, cronjobs, jobs, volumes } = this.#topics.informers;
    const view = this.#topics.view();
    return {
      nodes: view.nodes,
      presence: view.presence,
      metrics: (node: string) => {
        const { metrics, heardMs = 0 } = this.#boards.telemetry(node) ?? {};
        return metrics && { metrics, heardMs };
      },
      isVoter: (node: string) => view.voters.some((voter) => voter.node === node),
      pods: Array.from(pods.cache.values()),
      workloads: Array.from(this.#topics.workloads(view)),
      cronJobs: Array.from(cronjobs.cache.values()),
      jobs: Array.from(jobs.cache.values()),
      volumes: Array.from(volumes.cache.values()),
      nowMs: this.#options.clock.nowMs(),
    };
  }
}
