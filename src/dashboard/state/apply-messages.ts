/**
 * Computes the next fleet state from messages. Unchanged parts stay the same objects, so that nothing is redrawn for
 * them.
 */

import type { TelemetryTopic } from "#protocol/telemetry/topics.ts";
import { type BoardState, type FleetState, type NewsState, newsMax } from "./fleet-state.ts";
import { prependEarlierSamples, withSample } from "./metric-history.ts";
import { omitDefaultNamespace } from "./omit-default-namespace.ts";
import { type RawMessage, readMessage } from "./read-message.ts";
import type { TelemetryMessage } from "./telemetry-message.ts";

/** Applies messages to the state. `nowMs` is their time of arrival, by the browser's clock. */
export function applyMessages(
  state: FleetState,
  fleet: string,
  messages: readonly RawMessage[],
  nowMs: number,
): FleetState {
  const draft = new Draft(state);
  for (const message of messages) {
    const news = readMessage(fleet, message);
    if (news === undefined) draft.misunderstood += 1;
    else applyMessage(draft, news, message.isRetained, nowMs);
  }
  return messages.length === 0 ? state : draft.toState();
}

function applyMessage(draft: Draft, news: TelemetryMessage, isRetained: boolean, nowMs: number): void {
  switch (news.about) {
    case "fleet":
      draft.summary = news.content;
      return;
    case "availability":
    case "status":
    case "metrics":
    case "mesh":
    case "bridges":
    case "history": {
      const board = draft.boards.get(news.node) ?? { node: news.node, history: [] };
      draft.boards.set(news.node, applyBoardMessage(board, news, isRetained, nowMs));
      return;
    }
    case "pod": {
      const { namespace, name, content } = news;
      const key = `${namespace}/${name}`;
      draft.pods.set(key, { ...content, key, namespace, name });
      return;
    }
    case "workload": {
      const { namespace, resource, name, content } = news;
      const key = `${namespace}/${resource}/${name}`;
      draft.workloads.set(key, { ...content, key, namespace, resource, name });
      return;
    }
    case "claim": {
      const { namespace, name, content } = news;
      const key = `${namespace}/${name}`;
      draft.claims.set(key, { ...content, key, namespace, name });
      return;
    }
    case "event":
      draft.addNews({ ...news.content, namespace: news.namespace });
      return;
    case "attention": {
      const { title, impact } = news.content;
      const words = { title: omitDefaultNamespace(title), ...(impact && { impact: omitDefaultNamespace(impact) }) };
      draft.attention.set(news.id, { ...news.content, ...words, id: news.id });
      return;
    }
    case "historyEntry":
      draft.historyNews += 1;
      return;
    case "nothing":
      return;
    case "gone":
      removeTopicObject(draft, news.topic);
  }
}

type BoardNews = Extract<TelemetryMessage, { readonly node: string }>;

function applyBoardMessage(board: BoardState, news: BoardNews, isRetained: boolean, nowMs: number): BoardState {
  switch (news.about) {
    // A voter may publish availability and status for a node, so neither proves that the node is alive.
    case "availability":
      return { ...board, availability: news.content };
    case "status":
      return { ...board, status: news.content };
    case "mesh": {
      const atMs = isRetained ? Math.min(Date.parse(news.content.measured), nowMs) : nowMs;
      return { ...board, mesh: { content: news.content, atMs }, ...(!isRetained && { lastMessageMs: nowMs }) };
    }
    case "bridges":
      return { ...board, bridges: news.content };
    case "history":
      return { ...board, history: prependEarlierSamples(board.history, news.content, nowMs) };
    case "metrics": {
      if (isRetained) return { ...board, metrics: news.content };
      const rhythmMs = estimateIntervalMs(board, nowMs);
      return {
        ...board,
        metrics: news.content,
        lastMessageMs: nowMs,
        ...(rhythmMs !== undefined && { rhythmMs }),
        history: withSample(board.history, news.content, nowMs),
      };
    }
  }
}

const gapsMax = 4;

/** Estimates a node's measurement interval as the longest recent gap, since it measures faster just after connecting. */
function estimateIntervalMs({ history }: BoardState, nowMs: number): number | undefined {
  const times = [...history.slice(-gapsMax).map(({ atMs }) => atMs), nowMs];
  const gaps = times.slice(1).map((time, index) => time - (times[index] ?? time));
  return gaps.length === 0 ? undefined : Math.max(...gaps);
}

function removeTopicObject(draft: Draft, topic: TelemetryTopic): void {
  switch (topic.about) {
    case "node": {
      const board = draft.boards.get(topic.node);
      // Only the topic of bridges ends while its node stays. The others are removed when the node leaves the fleet.
      if (topic.what === "bridges" && board !== undefined)
        draft.boards.set(topic.node, { ...board, bridges: undefined });
      else draft.boards.delete(topic.node);
      return;
    }
    case "pod":
      draft.pods.delete(`${topic.namespace}/${topic.name}`);
      return;
    case "workload":
      draft.workloads.delete(`${topic.namespace}/${topic.resource}/${topic.name}`);
      return;
    case "claim":
      draft.claims.delete(`${topic.namespace}/${topic.name}`);
      return;
    case "attention":
      draft.attention.delete(topic.id);
      return;
    case "fleet":
    case "fleetAvailability":
    case "boardJob":
    case "event":
    case "history":
      return;
  }
}

/** The next state while it is being built. Each map is copied on its first change. */
class Draft {
  readonly #before: FleetState;
  summary: FleetState["summary"];
  misunderstood: number;
  historyNews: number;
  readonly boards: LazyMap<BoardState>;
  readonly pods: LazyMap<NonNullable<ReturnType<FleetState["pods"]["get"]>>>;
  readonly workloads: LazyMap<NonNullable<ReturnType<FleetState["workloads"]["get"]>>>;
  readonly claims: LazyMap<NonNullable<ReturnType<FleetState["claims"]["get"]>>>;
  readonly attention: LazyMap<NonNullable<ReturnType<FleetState["attention"]["get"]>>>;
  readonly #latestNews: NewsState[] = [];

  constructor(before: FleetState) {
    this.#before = before;
    this.summary = before.summary;
    this.misunderstood = before.misunderstood;
    this.historyNews = before.historyNews;
    this.boards = new LazyMap(before.boards);
    this.pods = new LazyMap(before.pods);
    this.workloads = new LazyMap(before.workloads);
    this.claims = new LazyMap(before.claims);
    this.attention = new LazyMap(before.attention);
  }

  addNews(news: Omit<NewsState, "number">): void {
    const last = this.#latestNews[0] ?? this.#before.news[0];
    this.#latestNews.unshift({ ...news, number: (last?.number ?? 0) + 1 });
  }

  toState(): FleetState {
    const { summary, misunderstood } = this;
    const latest = this.#latestNews.slice(0, newsMax);
    return {
      ...(summary !== undefined && { summary }),
      historyNews: this.historyNews,
      boards: this.boards.current,
      pods: this.pods.current,
      workloads: this.workloads.current,
      claims: this.claims.current,
      attention: this.attention.current,
      news: latest.length === 0 ? this.#before.news : [...latest, ...this.#before.news].slice(0, newsMax),
      misunderstood,
    };
  }
}

class LazyMap<V> {
  readonly #before: ReadonlyMap<string, V>;
  #changed: Map<string, V> | undefined;

  constructor(before: ReadonlyMap<string, V>) {
    this.#before = before;
  }

  get current(): ReadonlyMap<string, V> {
    return this.#changed ?? this.#before;
  }

  get(key: string): V | undefined {
    return this.current.get(key);
  }

  set(key: string, value: V): void {
    this.#changed ??= new Map(this.#before);
    this.#changed.set(key, value);
  }

  delete(key: string): void {
    if (!this.current.has(key)) return;
    this.#changed ??= new Map(this.#before);
    this.#changed.delete(key);
  }
}
