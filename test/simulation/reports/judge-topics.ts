/** Compares what a voter's topics say with the truth, at a moment when the fleet has been calm for a while. */
import { isRolloutUrgent, workloadProgress } from "#dashboard/state/workload-progress.ts";
import { attentionSchema } from "#protocol/telemetry/news.ts";
import { workloadTelemetrySchema } from "#protocol/telemetry/workload-telemetry.ts";
import { bounds, wasUnwatched } from "./judge-history.ts";
import { images } from "./report-board.ts";
import type { ReportFleet } from "./report-fleet.ts";
import { boardNames } from "./story.ts";

type Topics = ReadonlyMap<string, string>;

/** The user's last release, and the image that the workload has now. */
export interface Release {
  readonly applied: string;
  readonly stored: string;
}

export class TopicJudge {
  readonly #fleet: ReportFleet;
  /** When each problem began, by the topic that first told of it. */
  readonly #beganMs = new Map<string, number>();

  constructor(fleet: ReportFleet) {
    this.#fleet = fleet;
  }

  /** Returns what is wrong. */
  *judge(voter: string, topics: Topics, release: Release): Generator<string> {
    const { truth, leader } = this.#fleet;
    const offline = boardNames.filter((board) => truth.outages.findOpen(board));
    const summary = JSON.parse(topics.get("fleet") ?? "{}");
    const shown = boardNames.filter((board) => topics.get(`nodes/${board}/availability`) !== "online");
    if (shown.join() !== offline.join() || summary.nodes?.offline !== offline.length)
      yield `false boards: ${shown.join()} instead of ${offline.join()}`;
    if (summary.leader !== leader?.member.node) yield `false leader: ${summary.leader}`;
    yield* this.#judgeProblems(voter, topics, offline, release);
    yield* this.#judgeApplication(topics, offline, release);
  }

  *#judgeProblems(voter: string, topics: Topics, offline: readonly string[], { applied }: Release): Generator<string> {
    const { truth, nowMs } = this.#fleet;
    const named = new Set<string>();
    for (const [topic, payload] of topics) {
      if (!topic.includes("attention/")) continue;
      const { node, nodes = [node ?? ""], title, since } = attentionSchema.parse(JSON.parse(payload));
      const beganMs = Date.parse(since) - (truth.clocks.at(-1)?.offsetMs ?? 0);
      if (/\.(offline|away)$/.test(topic)) {
        for (const board of nodes) named.add(board);
        const lostMs = Math.max(...nodes.map((board) => truth.outages.findOpen(board)?.fromMs ?? Number.NaN));
        // A voter that was away itself has only the date that a leader has written.
        const wasAway = truth.leaderless
          .of(voter)
          .some(({ fromMs, toMs }) => toMs - fromMs > 8_000 && toMs + 20_000 > lostMs);
        const hasFlapped = nodes.some((board) =>
          truth.outages.of(board).some(({ toMs }) => toMs <= lostMs && toMs > lostMs - bounds.noticedMs),
        );
        if (Number.isNaN(lostMs)) yield `invented problem: ${title}`;
        else if (Math.abs(beganMs - lostMs) > bounds.errorMs && !wasAway && !hasFlapped && !wasUnwatched(lostMs, truth))
          yield `false age: ${title} since ${beganMs} instead of ${lostMs}`;
      } else if (applied === images.first) yield `invented problem: ${title}`;
      else if (topic.includes("/version.")) {
        const firstMs = this.#beganMs.getOrInsert(`${topic} ${title}`, beganMs);
        // A leader may be lost before it has told the age to the other voters, or has run long enough to record it.
        const isUntold =
          wasUnwatched(firstMs, truth) ||
          truth.terms.some(({ toMs }) => toMs >= firstMs && toMs < firstMs + bounds.errorMs);
        if (Math.abs(beganMs - firstMs) > (isUntold ? bounds.startMs : 4_000))
          yield `changed age: ${title} since ${beganMs} instead of ${firstMs}`;
      }
    }
    // The rest of its site may still follow a board, or it may still follow its site.
    const isSettled = boardNames.every((board) =>
      truth.outages.of(board).every(({ fromMs, toMs }) => (Number.isFinite(toMs) ? toMs : fromMs) < nowMs - 110_000),
    );
    for (const board of offline)
      if (isSettled && truth.clocks.length === 1 && !named.has(board)) yield `missing problem: ${board} is offline`;
  }

  *#judgeApplication(topics: Topics, offline: readonly string[], { applied, stored }: Release): Generator<string> {
    const [topic = "", payload = "{}"] =
      topics.entries().find(([name]) => name.includes("/projects/")) ??
      topics.entries().find(([name]) => name.includes("/daemonsets/")) ??
      [];
    const [resource, name = ""] = topic.split("/").slice(-2);
    const told = workloadTelemetrySchema.parse(JSON.parse(payload));
    const page = {
      ...told,
      key: topic,
      namespace: "default",
      resource: resource === "projects" ? "projects" : "daemonsets",
      name,
    } as const;
    const { verdict, outcome } = told;
    const online = boardNames.filter((board) => !offline.includes(board));
    const running = online.map((board) => this.#fleet.machines.get(board)?.board?.images.join());
    const isUndone = applied !== stored;
    const state = `${verdict.state}: ${verdict.reason}; ${outcome?.result}; the boards run ${running.join(" ")}`;
    if (running.every((image) => image === stored) && stored !== images.bad) {
      const count = offline.length === 0 ? "" : `on ${online.length} of ${boardNames.length} boards`;
      if (verdict.state !== "Running" || !(verdict.reason ?? "").startsWith(count)) yield `false state: ${state}`;
    }
    if (verdict.state === "Running" && running.includes(images.bad)) yield `false state: ${state}`;
    if (isUndone !== (outcome?.result === "Undone" || outcome?.result === "Undoing")) yield `false outcome: ${state}`;
    if (outcome?.result === "Succeeded" && applied !== images.good) yield `false outcome: ${state}`;
    if (isUndone && !(isRolloutUrgent(page) && workloadProgress(page).words.includes("undone")))
      yield `hidden undo: the page says ${workloadProgress(page).words}`;
  }
}
